package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"

	"skerry/cluster/replica"
	"skerry/cluster/survey"
)

// Replicas that applied the same commands print the same digest. Each notes its
// digest at the first command at or after every 1,024th entry, so that all note
// them at the same commands. The leader compares what the servers noted
// and tells those that differ from a majority of the voters: such a server has
// computed or kept something wrong, and goes into quarantine. Where no
// majority has one digest nobody knows who is right: an alarm is raised, and
// nothing is shipped.
var (
	errDiffers = errors.New("the state of this node differs from that of a majority")
	// ErrDiverged: the states of the nodes differ and no majority has the same.
	ErrDiverged = errors.New("the states of the nodes differ, and no majority has the same one: nothing is shipped to the bucket; keep all data directories, compare skerry status of all nodes, and restore the site from a snapshot file")
)

// compareDigests tells the servers what a comparison of their digests found.
func (l *leadership) compareDigests(ctx context.Context, answers []survey.Answer) {
	v := survey.JudgeDigests(answers)
	switch {
	case v.Split > 0:
		l.digests.raise(v.Split)
	case v.Matched:
		l.digests.alarm.Store(nil)
	}
	for _, h := range answers {
		d, differs := v.Differ[h.Server.ID]
		if !differs {
			d = replica.DigestNote{Index: v.Split}
		}
		switch {
		case d.Index == 0 || h.At.IsZero():
		case h.Server.ID == l.id.ID:
			l.digests.hear(d)
		default:
			b, err := json.Marshal(d)
			if err == nil {
				_, err = l.peers.Call(ctx, peerOf(h.Server), callDigest, b)
			}
			if err != nil {
				l.log.Warn("a node was not told that digests differ", "of", h.Server.ID, "index", d.Index, "err", err)
			}
		}
	}
}

// digests compares this node's state with what the leader says of the others'.
type digests struct {
	replica *replica.Replica
	log     *slog.Logger
	wrong   func(error)           // this node's state is not that of a majority
	alarm   atomic.Pointer[error] // ErrDiverged
}

// hear takes the digest of a majority, which this node's is to be. One without a digest says
// that there is no majority.
func (d *digests) hear(right replica.DigestNote) {
	if right.Digest == "" {
		d.raise(right.Index)
		return
	}
	for _, own := range d.replica.Digests() {
		if own.Index == right.Index && own.Digest != right.Digest {
			d.log.Error("this node's digest is not the others'", "index", own.Index, "own", own.Digest, "others", right.Digest)
			d.wrong(fmt.Errorf("%w at entry %d: %s, not %s", errDiffers, own.Index, own.Digest, right.Digest))
			return
		}
	}
}

func (d *digests) raise(index uint64) {
	err := fmt.Errorf("%w (entry %d)", ErrDiverged, index)
	if d.alarm.Swap(&err) == nil {
		d.log.Error("alarm", "err", err)
	}
}

// diverged is ErrDiverged, or nil.
func (d *digests) diverged() error {
	if err := d.alarm.Load(); err != nil {
		return *err
	}
	return nil
}

// Alarm is why nothing of this site may be shipped now: ErrDiverged, another history, or nil.
func (n *Node) Alarm() error {
	if err := n.digests.diverged(); err != nil {
		return err
	}
	return n.rival(true)
}
