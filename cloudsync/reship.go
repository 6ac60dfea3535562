package cloudsync

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"skerry/cloudsync/delta"
	"skerry/cloudsync/target"
	"skerry/cluster"
	"skerry/fsm"
)

// maxEditionStep keeps editions exact for readers of JSON, and two equal ones unlikely.
const maxEditionStep = 1 << 40

// ErrNoReship: the bucket is not empty, or the leader has a good one.
var ErrNoReship = errors.New("the site does not begin new tables")

// Reship has the site give up its tables and ship all that it holds into this node's bucket,
// which must have nothing of the site. It works at any node, and returns before the rows are there.
// After an error it may be called again. Errors: ErrNoReship, those of the store and of Propose.
//
// The tables are made first and the site is told then. So no leader has to make them, and one
// that looks into another bucket finds that out, even where that is empty.
func (s *Syncer) Reship(ctx context.Context) error {
	view, err := s.node.View(ctx, cluster.Linearizable)
	if err != nil {
		return err
	}
	me, err := s.writer(view, 0) // a term before that of any leader
	if err != nil {
		return err
	}
	from := me.edition
	if me.edition, err = s.nextEdition(ctx, me); err != nil {
		return err
	}
	if p, _ := s.now(); p.state == Following { // this node alone may lack a mount
		if why, _ := s.cfg.Leader(ctx); why == "" {
			return fmt.Errorf("%w: the leader reports no trouble with its bucket: give all gateways the same --cloud, or ask the leader", ErrNoReship)
		}
	}
	if err := target.Probe(ctx, s.bucket); err != nil {
		return fmt.Errorf("bucket %s: %w", s.cfg.URL, err)
	}
	for stream := range fsm.Gaps + 1 {
		if err := newTable(s.bucket, stream, me).claim(ctx, time.Now()); err != nil {
			return err
		}
	}
	if err := propose(ctx, s.node, fsm.ReshipCommand{From: from, To: me.edition}); err != nil {
		return fmt.Errorf("begin new tables: %w", err)
	}
	s.cfg.Log.Info("the site ships all that it holds into new tables", "url", s.cfg.URL, "edition", me.edition)
	return nil
}

// nextEdition is a new edition, or that of the empty tables which an order left that broke off.
// Any other object is ErrNoReship, also a file without a log: it may be the last copy of its rows,
// and would be removed as a leftover.
func (s *Syncer) nextEdition(ctx context.Context, me writer) (next fsm.Edition, err error) {
	for stream := range fsm.Gaps + 1 {
		prefix := tablePrefix(me.site, stream)
		err := s.bucket.List(ctx, prefix, "", func(o target.Object) error {
			if o.Name == prefix+delta.Name(0) {
				body, err := readCommit(ctx, s.bucket, prefix, 0)
				if err != nil {
					return err
				}
				if e := editionBy(me.epoch, body); e > me.edition && (next == 0 || next == e) {
					next = e
					return nil
				}
			}
			return fmt.Errorf("%w: %s is not empty, it has %s: if skerry cloud status shows an error, give all gateways an empty bucket or prefix as --cloud",
				ErrNoReship, s.cfg.URL, o.Name)
		})
		if err != nil {
			return 0, err
		}
	}
	if next == 0 {
		next = me.edition + 1 + rand.N[fsm.Edition](maxEditionStep)
	}
	return next, nil
}

// editionBy is the edition of a commit that was made in an epoch, 0 for all other bytes.
func editionBy(epoch delta.Epoch, body []byte) fsm.Edition {
	c, err := delta.Decode(body)
	if err != nil || c.Own() == nil || c.Own().Epoch != epoch {
		return 0
	}
	return fsm.Edition(c.Own().Edition)
}

// edition is that of the site's tables, 0 where this node cannot tell.
func (s *Syncer) edition(ctx context.Context) fsm.Edition {
	view, err := s.node.View(ctx, cluster.Local)
	if err != nil {
		return 0
	}
	return view.Edition()
}

// awaitReship returns when the site has given up an edition, or ctx is done.
func (s *Syncer) awaitReship(ctx context.Context, edition fsm.Edition) {
	for applied := s.node.Applied(); s.edition(ctx) <= edition; applied = s.node.Applied() {
		select {
		case <-ctx.Done():
			return
		case <-applied:
		}
		select { // not for each entry
		case <-ctx.Done():
			return
		case <-time.After(s.pauses.between):
		}
	}
}

// current is ErrEdition once the site has given up the session's tables. No edition comes back,
// so after nil all that was read of the state before is about these tables.
func (x *session) current(view View) error {
	if view.Edition() != x.me.edition {
		return ErrEdition
	}
	return nil
}
