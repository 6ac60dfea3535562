package rowstore

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"
	"time"

	"skerry/cluster/disk"
	"skerry/cluster/wait"
	"skerry/fsm"
	"skerry/fsm/segment"
)

const (
	// maxOpenSegments bounds the segment files held open.
	maxOpenSegments = 64
	// RetiredFor is how long a file stays after one that covers it took its
	// place: whoever has just listed the history still reads it.
	RetiredFor = time.Minute
	// maxRotten bounds the files set aside that wait for their rows.
	maxRotten = 16
)

// Segments are this node's durable segment files. Each holds one cut or several
// neighbours, whole.
//
// What a name says is believed until the file is opened: then its footer must
// say the same. So a start does not wait for thousands of footers.
type Segments struct {
	disk disk.Disk
	Site string

	files wait.Turn // held while names on the disk change

	mu      sync.Mutex
	lists   [2][]*File // by stream; ascending, not overlapping
	retired []*File    // covered by one of lists, the longest first
	rotten  int        // files set aside, see SetAside
	open    map[*File]*OpenFile
	idle    []disk.File // to be closed by unlock
	tick    uint64

	dropped [len(Streams)]fsm.Seq // of Drop alone: nothing before it is on the disk
}

// File is a file of this node.
type File struct {
	Stream      fsm.Stream
	First, Last fsm.Seq

	// Guarded by Segments.mu.
	Known   bool    // the footer was read and agrees with the name
	Cut     fsm.Cut // of the footer
	stats   segment.Stats
	retired time.Time
}

func (h *File) Name() string { return Name(h.Stream, fsm.Cut{First: h.First, Last: h.Last}) }

func (h *File) same(o *File) bool {
	return h.Stream == o.Stream && h.First == o.First && h.Last == o.Last
}

func (h *File) Covers(c fsm.Cut) bool { return h.First <= c.First && c.Last <= h.Last }

// OpenFile is a file in use or kept open for the next use.
type OpenFile struct {
	*segment.Segment
	File disk.File
	Size int64

	// Guarded by Segments.mu.
	users  int
	used   uint64 // tick of the last use
	closed bool   // not in Segments.open any more: the last user closes the file
}

func Dir(s fsm.Stream) string { return "segments/" + s.String() }

func Name(s fsm.Stream, c fsm.Cut) string {
	return fmt.Sprintf("%s/%020d-%020d%s", Dir(s), c.First, c.Last, segmentSuffix)
}

const (
	segmentSuffix = ".parquet"
	rottenSuffix  = ".rotten"
	tempSuffix    = ".tmp"
)

// parseSegmentName is the inverse of Name without its directory.
func parseSegmentName(name string) (first, last fsm.Seq, ok bool) {
	if _, err := fmt.Sscanf(name, "%020d-%020d"+segmentSuffix, &first, &last); err != nil {
		return 0, 0, false
	}
	return first, last, first <= last && name == path.Base(Name(fsm.Readings, fsm.Cut{First: first, Last: last}))
}

// Open lists what the disk has, and removes what a power cut left of
// writing and of merging.
func Open(d disk.Disk, site string) (*Segments, error) {
	s := &Segments{disk: d, Site: site, files: wait.NewTurn(), open: map[*File]*OpenFile{}}
	for _, stream := range []fsm.Stream{fsm.Readings, fsm.Frames} {
		names, err := d.List(Dir(stream))
		if err != nil {
			return nil, err
		}
		var found []*File
		for _, name := range names {
			switch path.Ext(name) {
			case tempSuffix:
				if err := d.Remove(Dir(stream) + "/" + name); err != nil {
					return nil, err
				}
			case rottenSuffix:
				s.rotten++
			case segmentSuffix:
				if first, last, ok := parseSegmentName(name); ok {
					found = append(found, &File{Stream: stream, First: first, Last: last})
				}
			}
		}
		if err := s.sift(stream, found); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// sift lists files, and removes those that a larger one covers which is whole.
func (s *Segments) sift(stream fsm.Stream, found []*File) error {
	slices.SortFunc(found, func(a, b *File) int { return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(b.Last, a.Last)) })
	for _, h := range found {
		list := s.lists[stream]
		if len(list) == 0 || list[len(list)-1].Last < h.First {
			s.lists[stream] = append(list, h)
			continue
		}
		larger := list[len(list)-1]
		if err := s.Know(larger); err != nil || h.Last > larger.Last {
			// It is damaged, or two files overlap, which nothing here makes:
			// what is set aside is fetched again.
			if err := s.SetAside(larger); err != nil {
				return err
			}
			s.lists[stream] = append(s.lists[stream], h)
			continue
		}
		if err := s.disk.Remove(h.Name()); err != nil {
			return err
		}
	}
	return nil
}

// Know reads the footer of a file, unless that was done.
func (s *Segments) Know(h *File) error {
	s.mu.Lock()
	known := h.Known
	s.mu.Unlock()
	if known {
		return nil
	}
	f, _, seg, err := s.Read(h)
	if err != nil {
		return err
	}
	_ = f.Close() // read only
	s.learn(h, seg)
	return nil
}

func (s *Segments) learn(h *File, seg *segment.Segment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h.Known, h.Cut, h.stats = true, seg.Cut(), seg.Stats()
}

// StatsOf is what the footer of a file says of its rows.
func (s *Segments) StatsOf(h *File) (segment.Stats, error) {
	if err := s.Know(h); err != nil {
		return segment.Stats{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return h.stats, nil
}

// CutOf is the cut in the footer of a file; known is false while that was not read.
func (s *Segments) CutOf(h *File) (cut fsm.Cut, known bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return h.Cut, h.Known
}

// CheckCut compares the footer of a file, where it was read, with the cut that its
// rows are to be. Errors: segment.ErrDamaged.
func (s *Segments) CheckCut(f *File, cut fsm.Cut) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.Known && f.Cut != cut {
		return fmt.Errorf("%w: its rows are not those of the cuts", segment.ErrDamaged)
	}
	return nil
}

// Read opens a file, whose footer must be as its name says.
func (s *Segments) Read(h *File) (disk.File, int64, *segment.Segment, error) {
	f, err := s.disk.Open(h.Name())
	if err != nil {
		return nil, 0, nil, err
	}
	size, err := f.Size()
	if err == nil {
		var seg *segment.Segment
		if seg, err = segment.Open(f, size); err == nil {
			if c := seg.Cut(); c.First == h.First && c.Last == h.Last && seg.Stream() == h.Stream {
				return f, size, seg, nil
			}
			err = fmt.Errorf("%w: its footer is of %s %d to %d", segment.ErrDamaged, seg.Stream(), seg.Cut().First, seg.Cut().Last)
		}
	}
	_ = f.Close()
	return nil, 0, nil, fmt.Errorf("segment %s: %w", h.Name(), err)
}

// Adopt reports that the disk has the rows of a cut, in a file of its own whose
// footer says so or in one of several cuts.
func (s *Segments) Adopt(stream fsm.Stream, c fsm.Cut) bool {
	h := s.Covering(stream, c)
	if h == nil || s.Know(h) != nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return h.First != c.First || h.Last != c.Last || h.Cut == c
}

// Use opens a file; release must be called after.
func (s *Segments) Use(h *File) (seg *OpenFile, release func(), err error) {
	s.mu.Lock()
	o := s.open[h]
	if o == nil {
		s.mu.Unlock()
		f, size, seg, err := s.Read(h)
		if err != nil {
			return nil, nil, err
		}
		s.learn(h, seg)
		s.mu.Lock()
		if o = s.open[h]; o != nil {
			s.idle = append(s.idle, f) // somebody was faster
		} else {
			o = &OpenFile{Segment: seg, File: f, Size: size, closed: !s.wanted(h)}
		}
		if !o.closed {
			s.open[h] = o
		}
	}
	s.tick++
	o.users, o.used = o.users+1, s.tick
	s.unlock()
	return o, func() { s.release(o) }, nil
}

func (s *Segments) release(o *OpenFile) {
	s.mu.Lock()
	defer s.unlock()
	o.users--
	if o.closed && o.users == 0 {
		s.idle = append(s.idle, o.File)
	}
	for len(s.open) > maxOpenSegments {
		var oldest *File
		var found *OpenFile
		for h, c := range s.open {
			if c.users == 0 && (found == nil || c.used < found.used) {
				oldest, found = h, c
			}
		}
		if found == nil {
			return
		}
		delete(s.open, oldest)
		s.idle = append(s.idle, found.File)
	}
}

// shut has unlock close a file that is not wanted any more, or its last reader:
// a removed file takes its room until then. The caller holds mu.
func (s *Segments) shut(h *File) {
	o, ok := s.open[h]
	if !ok {
		return
	}
	delete(s.open, h)
	o.closed = true
	if o.users == 0 {
		s.idle = append(s.idle, o.File)
	}
}

// unlock lets go of mu and then closes what is idle: the last close of a removed
// file waits for the disk.
func (s *Segments) unlock() {
	idle := s.idle
	s.idle = nil
	s.mu.Unlock()
	for _, f := range idle {
		_ = f.Close() // read only
	}
}

// Close closes what is kept open.
func (s *Segments) Close() {
	s.mu.Lock()
	defer s.unlock()
	for h := range s.open {
		s.shut(h)
	}
}

var Streams = [...]fsm.Stream{fsm.Readings, fsm.Frames}

// ErrMissing: this node does not hold the rows and no peer gave them.
var ErrMissing = errors.New("this node does not hold these readings, or not yet: ask another node")
