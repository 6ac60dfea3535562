package cloudsync

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"skerry/cloudsync/delta"
	"skerry/fsm"
)

// maxFiles bounds the files that a book holds, about 200 bytes each.
const maxFiles = 1 << 17

var errManyFiles = fmt.Errorf("the table has more than %d files, so nobody looks after them: have another engine compact it and write a checkpoint", maxFiles)

// book is what a table's log adds up to, for who looks after the table: which files are in it, and
// which were taken out of it lately. It is read from the last checkpoint on, where there is one.
type book struct {
	begun bool
	next  int64  // number of the commit to read next
	sum   string // SHA-256 of the commit before, "" where that was not read

	files    map[string]held  // in the table, by path
	gone     map[string]int64 // taken out: when, in milliseconds since 1970 UTC
	txns     map[string]delta.Txn
	metaData *delta.MetaData
	protocol *delta.Protocol

	from  int64       // number of the checkpoint that it knows, -1 for none
	fresh []delta.Add // came after it
}

// held is what a book knows of a file.
type held struct {
	fileParts        // of another writer's the rows alone, and these only where they have no holes
	own         bool // by its name it is one of skerry's
	size        int64
	first, last string // of its devices; both "" where the log does not say
}

// read takes up to `most` commits into account. whole reports whether it came
// to the end of the log as t knows it; then that end is t's own, by its sum.
func (b *book) read(ctx context.Context, t *table, most int) (whole bool, err error) {
	if !b.begun {
		if err := b.begin(ctx, t); err != nil {
			return false, err
		}
	}
	for ; b.next <= t.version; most-- {
		if most == 0 {
			return false, nil
		}
		body, err := readCommit(ctx, t.bucket, t.prefix, b.next)
		if err != nil {
			return false, fmt.Errorf("commit %d of %s: %w", b.next, t.prefix, err)
		}
		if err := b.apply(body); err != nil {
			return false, fmt.Errorf("commit %d of %s: %w", b.next, t.prefix, err)
		}
	}
	if b.sum != "" && b.sum != t.sum {
		return false, fmt.Errorf("%w: commit %d of %s has changed since it was made", ErrLog, t.version, t.prefix)
	}
	return true, nil
}

// begin takes the last checkpoint, if there is one.
func (b *book) begin(ctx context.Context, t *table) error {
	*b = book{files: map[string]held{}, gone: map[string]int64{}, txns: map[string]delta.Txn{}, from: -1}
	last, err := lastCheckpoint(ctx, t.bucket, t.prefix, t.version)
	if err != nil {
		return err
	}
	if last >= 0 {
		err = readCheckpoint(ctx, t.bucket, t.prefix, last, b.take)
	}
	b.next, b.from, b.begun = last+1, last, err == nil
	return err
}

// take adds an action of a checkpoint.
func (b *book) take(a *delta.Action) error {
	switch {
	case a.Add != nil:
		return b.add(a.Add)
	case a.Remove != nil:
		b.remove(a.Remove)
	case a.Txn != nil:
		b.txns[a.Txn.AppID] = *a.Txn
	case a.MetaData != nil:
		b.metaData = a.MetaData
	case a.Protocol != nil:
		b.protocol = a.Protocol
	}
	return nil
}

func (b *book) add(a *delta.Add) error {
	if len(b.files) == maxFiles {
		return errManyFiles
	}
	path := plain(a.Path)
	f := held{size: a.Size}
	f.fileParts, f.own = parseFileName(path)
	if stats, err := delta.DecodeStats(a.Stats); err == nil {
		f.first, _ = stats.MinValues["device"].(string)
		f.last, _ = stats.MaxValues["device"].(string)
		if r, ok := stats.Range("seq"); ok && !f.own && r.Last-r.First+1 == uint64(stats.NumRecords) {
			f.rows = fsm.Interval{First: fsm.Seq(r.First), Last: fsm.Seq(r.Last)}
		}
	}
	b.files[path] = f
	delete(b.gone, path)
	return nil
}

func (b *book) remove(r *delta.Remove) {
	path := plain(r.Path)
	delete(b.files, path)
	at, now := r.DeletionTimestamp, time.Now().UnixMilli()
	if at < fsm.ClockSet/1000 || at > now { // by a clock that was wrong, or not said
		at = now
	}
	b.gone[path] = at
}

// apply takes the next commit into account.
func (b *book) apply(body []byte) error {
	c, err := delta.Decode(body)
	if err != nil {
		return err
	}
	if own := c.Own(); own != nil && (own.Commit != b.next || b.sum != "" && own.Previous != b.sum) {
		return fmt.Errorf("%w: it does not follow the commit before", ErrLog)
	}
	for i := range c.Removes {
		b.remove(&c.Removes[i])
	}
	for i := range c.Adds {
		if err := b.add(&c.Adds[i]); err != nil {
			return err
		}
	}
	for _, x := range c.Txns {
		b.txns[x.AppID] = x
	}
	if c.MetaData != nil {
		b.metaData = c.MetaData
	}
	if c.Protocol != nil {
		b.protocol = c.Protocol
	}
	b.fresh = append(b.fresh, c.Adds...)
	b.next, b.sum = b.next+1, delta.Sum(body)
	return nil
}

// plain is a path as skerry writes it: other engines may write it as a URL.
func plain(path string) string {
	if p, err := url.PathUnescape(path); err == nil {
		return p
	}
	return path
}

// holds reports whether a file is in the table.
func (b *book) holds(path string) bool { _, ok := b.files[path]; return ok }
