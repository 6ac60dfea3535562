package replica

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sort"
	"sync/atomic"

	"skerry/cluster/rowstore"
	"skerry/cluster/wait"
	"skerry/fsm"
	"skerry/fsm/segment"
)

// encodeClosed writes a cut's segment, erased rows erased.
func encodeClosed(w io.Writer, site string, c *fsm.Closed, e fsm.Erasures) error {
	if c.Stream == fsm.Readings {
		rows, names := segment.EraseRows(e, &c.Rows, &c.Names)
		_, err := segment.Write(w, site, c.Cut, rows, names)
		return err
	}
	list := slices.Clone(c.Frames) // readers have those of c
	for i := range list {
		if f := &list[i]; e.Erased(fsm.Frames, f.Device, f.Seq) {
			segment.EraseFrame(f)
		}
	}
	_, err := segment.WriteFrames(w, site, c.Cut, list, func(i int) ([]byte, error) {
		if segment.IsErased(list[i].Device) {
			return nil, nil
		}
		return c.JPEGs[i], nil
	})
	return err
}

// part is a piece of a stream's history: a cut in memory, a file of one or more
// cuts, or a cut whose rows are not here.
type part struct {
	cut    fsm.Cut     // of several cuts, what one of them all would be
	memory *fsm.Closed // nil: in a file, or missing
	// until is the last seq that the state has closed of it. A file may have
	// more: one that was written before this node started again from a snapshot
	// and has not yet applied what came after it.
	until fsm.Seq
}

// history is a stream's readings or frames at one moment: closed parts, then
// what is open.
type history struct {
	closed []part
	head   fsm.Rows // of readings
	names  fsm.Names
	Frames []fsm.Frame // open
	erased fsm.Erasures
	kept   fsm.Seq // the site has dropped what is before, also where a file has it
}

// gone reports that a row was erased, in its file or not yet.
func (h *history) gone(of fsm.Stream, device string, seq fsm.Seq) bool {
	return segment.IsErased(device) || len(h.erased) > 0 && h.erased.Erased(of, device, seq)
}

// History begins with the part that holds seq from.
func (r *Replica) History(s fsm.Stream, from fsm.Seq) history {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var h history
	memory := map[fsm.Seq]*fsm.Closed{}
	for _, c := range r.pending {
		if c.Stream == s {
			memory[c.Cut.First] = c
		}
	}
	cuts := r.state.Cuts(s)
	files := r.Segments.Listed(s, from)
	i := sort.Search(len(cuts), func(i int) bool { return cuts[i].Last >= from })
	if len(files) > 0 {
		// The first file may begin with cuts before from.
		i = min(i, sort.Search(len(cuts), func(i int) bool { return cuts[i].First >= files[0].First }))
	}
	h.closed = make([]part, 0, len(files)+len(memory))
	for i < len(cuts) {
		p := part{cut: cuts[i], memory: memory[cuts[i].First], until: cuts[i].Last}
		i++
		for len(files) > 0 && files[0].Last < p.cut.First {
			files = files[1:]
		}
		if len(files) > 0 && p.memory == nil && files[0].Covers(p.cut) {
			covered := cuts[i-1:]
			covered = covered[:sort.Search(len(covered), func(i int) bool { return covered[i].Last > files[0].Last })]
			p.cut, p.until = r.cutOf(files[0], covered), covered[len(covered)-1].Last
			i += len(covered) - 1
		}
		h.closed = append(h.closed, p)
	}
	h.head, h.names = r.state.Head()
	h.Frames = r.state.OpenFrames()
	h.erased, _ = r.state.Erasures()
	h.kept = r.state.RetainedFrom(s)
	return h
}

// cutOf is the cuts in a file as one. A year has up to half a million, and who posts waits while they are
// joined: so the file's footer is taken where it is known.
func (r *Replica) cutOf(file *rowstore.File, cuts []fsm.Cut) fsm.Cut {
	cut, known := r.Segments.CutOf(file)
	if !known || len(cuts) == 1 {
		cut, _ = Together(cuts, file.Last)
		cut.First, cut.Last = file.First, file.Last
	}
	return cut
}

// maxDecoded bounds the segments that are kept decoded beside the one that was read
// last, in bytes.
const maxDecoded = 2 << 20

// decodedCache keeps segments that were read whole lately: pages in seq order come
// from the same ones again and again, and small ones share a page.
type decodedCache struct {
	erased atomic.Uint64 // raised when erasures change: what was read before may have rows that are in no file now
	turn   wait.Turn     // held while decoding, so that one is decoded at a time; guards all
	kept   []decoded     // by when they were read, the latest last
}

// decoded are the rows of a segment in seq order.
type decoded struct {
	erased uint64 // of decodedCache, before they were read
	cut    fsm.Cut
	rows   *fsm.Rows
	names  *fsm.Names
}

// find returns a segment's rows, and counts it as read last. The caller has the turn.
func (c *decodedCache) find(cut fsm.Cut) (d decoded, ok bool) {
	i := slices.IndexFunc(c.kept, func(d decoded) bool { return d.cut == cut && d.erased == c.erased.Load() })
	if i < 0 {
		return d, false
	}
	d = c.kept[i]
	c.kept = append(slices.Delete(c.kept, i, i+1), d)
	return d, true
}

// keep takes a segment's rows in, and lets go of those read longest ago. The caller
// has the turn.
func (c *decodedCache) keep(d decoded) {
	room, first := maxDecoded, len(c.kept)
	for first > 0 && c.kept[first-1].rows.Bytes() <= room {
		first--
		room -= c.kept[first].rows.Bytes()
	}
	c.kept = append(slices.Delete(c.kept, 0, first), d)
}

// rows returns a part's rows in seq order; they are shared. Errors: as withSegment.
func (r *Replica) rows(ctx context.Context, p part) (rows *fsm.Rows, names *fsm.Names, err error) {
	if p.memory != nil {
		return &p.memory.Rows, &p.memory.Names, nil
	}
	c := &r.decoded
	if err := c.turn.Await(ctx); err != nil {
		return nil, nil, err
	}
	defer c.turn.Unlock()
	if d, ok := c.find(p.cut); ok {
		return d.rows, d.names, nil
	}
	erased := c.erased.Load()
	err = r.withSegment(ctx, fsm.Readings, p.cut, func(seg *segment.Segment) error {
		rows, names, err = seg.All()
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	c.keep(decoded{erased, p.cut, rows, names})
	return rows, names, nil
}

// after returns up to limit readings with seq > after, in seq order.
func (r *Replica) after(ctx context.Context, after fsm.Seq, limit int) ([]fsm.Reading, error) {
	h := r.History(fsm.Readings, after+1)
	after = max(after, h.kept-1)
	var out []fsm.Reading
	if last := h.head.Last(); last > after {
		out = make([]fsm.Reading, 0, min(fsm.Seq(limit), last-after))
	}
	take := func(rows *fsm.Rows, names *fsm.Names, until fsm.Seq) {
		i := 0
		if after+1 > rows.First {
			i = int(after + 1 - rows.First)
		}
		for ; i < rows.Len() && rows.First+fsm.Seq(i) <= until && len(out) < limit; i++ {
			if device := names.Series[rows.Series[i]].Device; !h.gone(fsm.Readings, device, rows.First+fsm.Seq(i)) {
				out = append(out, rows.Reading(i, names))
			}
		}
	}
	for _, p := range h.closed {
		if len(out) >= limit {
			return out, nil
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		rows, names, err := r.rows(ctx, p)
		if err != nil {
			return nil, fmt.Errorf("readings %d to %d: %w", p.cut.First, p.cut.Last, err)
		}
		take(rows, names, p.until)
	}
	take(&h.head, &h.names, h.head.Last())
	return out, nil
}

func (r *Replica) framesOf(ctx context.Context, p part) (frames []fsm.Frame, err error) {
	if p.memory != nil {
		return p.memory.Frames, nil
	}
	err = r.withSegment(ctx, fsm.Frames, p.cut, func(seg *segment.Segment) error {
		frames, err = seg.Frames()
		return err
	})
	return frames, err
}

// FrameBytes returns a frame's JPEG from memory or a segment.
func (r *Replica) FrameBytes(seq fsm.Seq) (b []byte, err error) {
	r.Read(func(s *fsm.State) { b = s.OpenJPEG(seq) })
	if b != nil {
		return b, nil
	}
	h := r.History(fsm.Frames, seq)
	if len(h.closed) == 0 || seq < max(h.kept, h.closed[0].cut.First) {
		return nil, rowstore.ErrMissing
	}
	if c := h.closed[0].memory; c != nil {
		return c.JPEGs[seq-c.Cut.First], nil
	}
	file := r.Segments.Exact(fsm.Frames, h.closed[0].cut)
	if file == nil {
		return nil, rowstore.ErrMissing // who asks asks others: a frame alone is less than a file
	}
	err = r.WithFile(file, func(s *rowstore.OpenFile) error {
		b, err = s.JPEG(seq)
		return err
	})
	return b, err
}
