package cloudsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"skerry/cloudsync/delta"
	"skerry/cloudsync/target"
	"skerry/cluster/gentle"
	"skerry/fsm"
	"skerry/fsm/segment"
)

// Small files of a date that is over become few. A row is written again only into a file at
// least twice as large as the one it lay in, so a few times at most.
const (
	mergedRows  = 1 << 20
	mergedBytes = 32 << 20
	mergeMost   = 32 // files at once: each needs a page of every column in memory

	// Over a limited link a merged file has at most thinBytes, and goes up in thinSeconds. Each file
	// costs about half of thinBytes a year in listings and checkpoints, so merging smaller ones pays.
	thinBytes   = 1 << 20
	thinSeconds = 120
)

// mergeBound is how many bytes of files may become one now. A limited link is left to a backlog.
func mergeBound(bucket target.Target, backlog bool) int64 {
	limit := target.Limit(bucket)
	switch {
	case limit == 0:
		return mergedBytes
	case backlog:
		return 0
	}
	return min(thinBytes, limit*thinSeconds)
}

// maker is who put rows into another file. Its name holds that, so that it is never used again: a
// late delete of a leader that was deposed takes nothing that another one has committed.
type maker struct {
	incarnation, term uint64
	attempt           uint64
}

// rename is the name of a file that it made.
func (m maker) rename(name string) string {
	return fmt.Sprintf("%s-%d.%d.%d.parquet", strings.TrimSuffix(name, ".parquet"), m.incarnation, m.term, m.attempt)
}

// compare is the order in which leaders are elected.
func (m maker) compare(o maker) int {
	return cmp.Or(cmp.Compare(m.incarnation, o.incarnation), cmp.Compare(m.term, o.term))
}

// smallFiles are neighbours of one date that are worth one file, in order; none where there are
// none. The newest date is left alone, as more of it comes, and so is what is set aside.
func (b *book) smallFiles(aside map[string]time.Time, mostBytes int64) []string {
	var paths []string
	newest := ""
	for path, f := range b.files {
		if _, skip := aside[path]; f.own && f.date != "" && !skip {
			paths, newest = append(paths, path), max(newest, f.date)
		}
	}
	slices.SortFunc(paths, func(x, y string) int { return cmp.Compare(b.files[x].rows.First, b.files[y].rows.First) })
	for i := range paths {
		if b.files[paths[i]].date == newest {
			continue
		}
		if run := b.runFrom(paths[i:], mostBytes); len(run) > 1 {
			return run
		}
	}
	return nil
}

// runFrom are the first of some files and those after it that fit into one; none where that would
// write the largest of them again for little.
func (b *book) runFrom(paths []string, mostBytes int64) []string {
	var all, largest uint64
	var size int64
	n := 0
	for ; n < min(len(paths), mergeMost); n++ {
		f := b.files[paths[n]]
		count := rows([]fsm.Interval{f.rows})
		if n > 0 {
			before := b.files[paths[n-1]]
			if f.rows.First != before.rows.Last+1 || f.date != before.date {
				break
			}
		}
		if all+count > mergedRows || size+f.size > mostBytes {
			break
		}
		all, size, largest = all+count, size+f.size, max(largest, count)
	}
	if 2*largest > all {
		return nil
	}
	return paths[:n]
}

// merge puts the rows of some files into one. done is false where another writer was faster.
func (t *table) merge(ctx context.Context, paths []string, by maker) (done bool, err error) {
	f, err := t.rewrite(ctx, paths, by, func(w io.Writer, cut fsm.Cut, files []*segment.Segment) error {
		if t.stream == fsm.Frames {
			_, err := segment.MergeFrames(ctx, w, t.me.site, cut, files)
			return err
		}
		_, err := segment.Merge(ctx, w, t.me.site, cut, files)
		return err
	})
	if err != nil {
		return false, err
	}
	return t.replace(ctx, paths, f, "OPTIMIZE", false)
}

// fetch opens a file of the table.
func (t *table) fetch(ctx context.Context, path string) (*object, error) {
	body, err := fetch(ctx, t.bucket, t.prefix+path)
	if errors.Is(err, target.ErrNotFound) {
		return nil, &fileError{err, path}
	}
	if err != nil {
		return nil, fmt.Errorf("%s%s: %w", t.prefix, path, err)
	}
	return body, nil
}

// rewrite makes a file of others that are in the table, by way of write, and uploads it.
func (t *table) rewrite(ctx context.Context, paths []string, by maker, write func(w io.Writer, cut fsm.Cut, files []*segment.Segment) error) (*file, error) {
	var cut fsm.Cut
	var files []*segment.Segment
	for i, path := range paths {
		body, err := t.fetch(ctx, path)
		if err != nil {
			return nil, err
		}
		defer body.Close()
		seg, err := segment.Open(body, body.size)
		if err == nil && !strings.HasPrefix(body.sum, t.book.files[path].sum) {
			err = segment.ErrDamaged
		}
		if err != nil {
			return nil, &fileError{fmt.Errorf("it is not the file that was shipped: %w", err), path}
		}
		if c := seg.Cut(); i == 0 {
			cut = c
		} else {
			cut.Last = c.Last
			cut.Digest.Add(c.Digest)
		}
		files = append(files, seg)
	}
	temp, err := newTemp("rewrite")
	if err != nil {
		return nil, err
	}
	defer temp.Close()
	if err := write(gentle.Begin(ctx, nil).Writer(temp), cut, files); err != nil {
		return nil, err
	}
	f, err := segmentFile(ctx, temp.Name(), t.stream, cut)
	if err != nil {
		return nil, err
	}
	f.name = by.rename(f.name)
	return f, f.upload(ctx, t.bucket, t.prefix)
}

// replace commits a file in the place of others, if all of them are still in the table.
func (t *table) replace(ctx context.Context, paths []string, f *file, operation string, change bool) (done bool, err error) {
	if err := t.advance(ctx); err != nil {
		return false, &endError{err}
	}
	if whole, err := t.book.read(ctx, t, careCommits); err != nil || !whole {
		return false, err
	}
	now := time.Now()
	c := t.commit(now, operation)
	c.Info.IsBlindAppend = false
	c.Info.Skerry.Rewrites = &delta.Range{First: uint64(f.first), Last: uint64(f.last)}
	for _, path := range paths {
		if !t.book.holds(path) {
			return false, nil
		}
		c.Removes = append(c.Removes, delta.Remove{Path: path, DeletionTimestamp: now.UnixMilli(), DataChange: change, Size: t.book.files[path].size})
	}
	add, err := f.add()
	if err != nil {
		return false, err
	}
	add.DataChange = change
	c.Adds = []delta.Add{add}
	won, err := t.put(ctx, c)
	if err != nil {
		return false, &endError{err}
	}
	if won && t.checked.files != nil { // it was made of files without erased rows, or without these rows
		t.checked.files[f.name] = true
	}
	return won, nil
}
