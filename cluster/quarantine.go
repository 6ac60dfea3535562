package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"skerry/cluster/replica"
	"skerry/cluster/transport"
	"skerry/fsm"
)

// A server whose directory can no longer be trusted (its votes are damaged, its
// log is gone, its state differs from that of the others) must not go on under
// its name in raft's configuration: it may have promised what it no longer
// knows. It leaves a mark, durably, and ends. At the next start what the
// directory holds is set aside, and the node enters its site as a new server,
// to which the others bring the data; the leader removes the old one.

// ErrQuarantined: this server's directory is marked. It is set aside when the
// node starts again.
var ErrQuarantined = errors.New("this server can no longer be trusted: when it is started again its data is set aside, and the others bring it back")

// errStaysOut is of a server that is not to be added yet.
var errStaysOut = errors.New("it was replaced several times and stays out for a while")

// quarantine marks the directory and returns the reason as ErrQuarantined. The
// only voter of a site is not marked: nobody could bring its data back.
func (a *admission) quarantine(reason error) error {
	if a.onlyVoter() {
		return fmt.Errorf("%w: this is the only node of its site with a vote, so nobody can bring its data back: move the directory away and restore the site from a snapshot file", reason)
	}
	faulty := !errors.Is(reason, errRemoved)
	if err := a.id.Mark(reason, faulty, a.cfg.Seams.Wall()); err != nil {
		return errors.Join(reason, err)
	}
	return fmt.Errorf("%w (%w)", ErrQuarantined, reason)
}

// onlyVoter tells that nobody else votes in its site, as far as this node
// knows: by its configuration, or before there is one by what it wrote down.
func (a *admission) onlyVoter() bool {
	if a.raft != nil {
		servers, err := a.peers.servers()
		others := func(s raft.Server) bool { return s.Suffrage == raft.Voter && s.ID != a.id.ID }
		return err == nil && replica.Has(servers, a.id.ID) && !slices.ContainsFunc(servers, others)
	}
	seen := a.id.Seen
	if len(seen) == 0 {
		return a.founding.begins()
	}
	return VotersAmong(len(seen)) == 1 && slices.ContainsFunc(seen, func(s fsm.Seen) bool { return transport.NodeName(raft.ServerID(s.ID)) == a.cfg.Name })
}

// stayOut has a new server in the place of an earlier one wait, if the directory was
// replaced several times.
func (a *admission) stayOut() {
	if a.cfg.NoReplaceWait || a.id.Replaces == "" || a.id.InSite {
		return
	}
	r := a.id.Replaced()
	if wait := r.Wait(); wait > 0 {
		a.enterAt = time.Now().Add(wait)
		a.log.Warn("this node was replaced several times, and stays out of its site for a while: look after its disk and its memory",
			"times", r.Times, "wait", wait)
	}
}

// staysOut reports that the leader is not to add this server yet.
func (a *admission) staysOut() bool { return !a.enterAt.IsZero() && time.Now().Before(a.enterAt) }
