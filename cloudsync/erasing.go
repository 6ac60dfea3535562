package cloudsync

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"skerry/cloudsync/delta"
	"skerry/cluster"
	"skerry/fsm"
	"skerry/fsm/segment"
)

// eraseNext writes one file again that may hold what was erased, and commits that there is none
// any more when it has been through all of them. Erasures that come meanwhile get a pass of their own
// after that: to begin again for each might never end.
func (x *session) eraseNext(ctx context.Context, t *table) (more bool, err error) {
	view, err := x.s.node.View(ctx, cluster.Local)
	if err != nil {
		return false, err
	}
	erasures, version := view.Erasures()
	if err := x.current(view); err != nil {
		return false, err
	}
	x.s.node.BucketClean(t.stream, t.erased)
	if t.erased >= version {
		return false, nil
	}
	if t.checked.version <= t.erased {
		*t.checked = checked{version, map[string]bool{}}
	}
	left := false
	for path, f := range t.book.files {
		if t.checked.files[path] || !f.may(erasures, t.stream, t.erased) {
			continue
		}
		if _, aside := t.aside[path]; aside {
			left = true
			continue
		}
		done, err := t.erase(ctx, path, erasures, x.s.maker(t))
		t.checked.files[path] = done
		return true, err
	}
	if left && t.checked.version < version { // later erasures do not wait for a file that cannot be read
		*t.checked = checked{}
		return true, nil
	}
	if left {
		return false, nil
	}
	c := t.commit(time.Now(), "ERASED")
	c.Info.Skerry.Erased = t.checked.version
	for _, e := range erasures {
		if e.Version > t.erased {
			c.Info.Skerry.Erasures = append(c.Info.Skerry.Erasures, delta.Erasure{
				Device: e.Device, Before: e.Before, Readings: uint64(e.UpTo[fsm.Readings]), Frames: uint64(e.UpTo[fsm.Frames]),
			})
		}
	}
	if _, err = t.put(ctx, c); err != nil {
		err = &endError{err}
	}
	return true, err
}

// checked are the files that have none of the rows of erasures up to a version.
type checked struct {
	version uint64
	files   map[string]bool
}

// may reports whether a file may have rows of erasures that are newer than a version.
func (f *held) may(e fsm.Erasures, stream fsm.Stream, newer uint64) bool {
	return slices.ContainsFunc(e.Within(stream, f.rows.First, newer), func(x fsm.Erasure) bool {
		return f.last == "" || x.Meets(f.first, f.last)
	})
}

// errNotHeld: a file has none of the rows that are to go.
var errNotHeld = errors.New("nothing of it is in the file")

// erase writes a file again without the rows of devices that are erased. done is false where
// another writer was faster.
func (t *table) erase(ctx context.Context, path string, e fsm.Erasures, by maker) (done bool, err error) {
	if !t.book.files[path].own {
		return t.eraseForeign(ctx, path, e, by)
	}
	f, err := t.rewrite(ctx, []string{path}, by, func(w io.Writer, _ fsm.Cut, files []*segment.Segment) error {
		held, err := files[0].Holds(ctx, e)
		if err == nil && !held {
			err = errNotHeld
		}
		if err != nil {
			return err
		}
		_, err = segment.Erase(ctx, w, t.me.site, files[0], e)
		return err
	})
	if errors.Is(err, errNotHeld) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	return t.replace(ctx, []string{path}, f, "DELETE", true)
}
