package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"skerry/cluster/gossip"
	"skerry/cluster/pki"
	"skerry/cluster/transport"
	"skerry/cluster/wait"
)

const (
	membersEvery  = time.Second
	memberTimeout = 10 * time.Second
	promoteBehind = 256 // entries a non-voter may lack when it becomes a voter
)

// membership is the duty that makes raft's configuration follow what gossip brings.
func (l *leadership) membership(ctx context.Context) {
	seen := attendance{}
	wait.Repeat(ctx, membersEvery, l.gossip.Changed(), func() {
		l.warn(ctx, "the members were not revised", l.reviseMembers(ctx))
		l.warn(ctx, "the votes were not changed", l.chooseVoters(ctx, seen))
		// Here, so that no server is added while the level rises.
		l.warn(ctx, "the site's level was not raised", l.raiseLevel(ctx))
		l.warn(ctx, "it was not noted how the servers stand", l.noteServers(ctx))
		l.warn(ctx, "the keys of gossip were not renewed", l.renewGossip(ctx))
	})
}

// reviseMembers makes at most one change of the configuration. What keeps one node from being
// changed keeps no other.
func (l *leadership) reviseMembers(ctx context.Context) error {
	servers, err := l.peers.servers()
	if err != nil {
		return err
	}
	var refused error
	for _, p := range l.peers.heard() {
		if !p.Alive {
			continue
		}
		changed, err := l.reviseMember(ctx, servers, p)
		if changed || ctx.Err() != nil {
			return err
		}
		refused = errors.Join(refused, err)
	}
	return refused
}

// reviseMember makes the change of the configuration that a node needs, if any: a new server
// enters as a non-voter, and has the address that gossip knows.
func (l *leadership) reviseMember(ctx context.Context, now []raft.Server, p gossip.Peer) (changed bool, err error) {
	s := raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(p.Cluster), Suffrage: raft.Nonvoter}
	i := slices.IndexFunc(now, func(o raft.Server) bool { return o.ID == s.ID })
	if i < 0 {
		return l.addMember(ctx, now, s)
	}
	s.Suffrage = now[i].Suffrage
	if s.Address == now[i].Address {
		return false, nil
	}
	// raft takes no address twice. Where two servers exchange theirs, the other one gets a
	// placeholder until its turn comes; connections are made to where gossip has it.
	if j := slices.IndexFunc(now, func(o raft.Server) bool { return o.Address == s.Address }); j >= 0 {
		s = now[j]
		s.Address = raft.ServerAddress("nowhere:" + s.ID)
	} else {
		l.log.Info("a node moved", "peer", p.Name, "address", s.Address)
	}
	return true, l.revise(now, func() raft.IndexFuture { return l.set(s) })
}

// addMember adds a new server. Where a node came back as another server, the old one is removed
// at once before, as both may have one address.
func (l *leadership) addMember(ctx context.Context, now []raft.Server, s raft.Server) (changed bool, err error) {
	name := transport.NodeName(s.ID)
	i := slices.IndexFunc(now, func(o raft.Server) bool { return transport.NodeName(o.ID) == name })
	if l.cfg.Secured && (i < 0 || !pki.SameKey(string(now[i].ID), string(s.ID))) {
		return false, nil // only a token lets it in; see LetIn
	}
	// What it says itself counts: gossip may not have told yet that it has been in the site.
	r, err := l.mayJoin(ctx, s)
	switch {
	case errors.Is(err, errStaysOut):
		return false, nil // it says so itself
	case err != nil:
		return false, err
	case i >= 0 && l.peers.alive(now[i].ID):
		return false, fmt.Errorf("two nodes are named %q: stop one or give it another --name and an empty --data", name)
	case r.Log: // it was removed: see judgePlace
		return false, nil
	case i < 0:
		l.log.Info("adds a node", "peer", name, "id", s.ID)
		return true, l.revise(now, func() raft.IndexFuture { return l.set(s) })
	}
	if err := l.mayRemove(now, now[i].ID); err != nil {
		return false, err
	}
	l.log.Info("replaces a server that came back as another", "peer", name, "was", now[i].ID, "id", s.ID)
	return true, l.revise(now, func() raft.IndexFuture { return l.replace(now[i].ID, s) })
}

// revise makes a change of the configuration if that is still servers, and waits
// until it is committed. Changes take turns: while this node leads all are its own.
func (l *leadership) revise(servers []raft.Server, change func() raft.IndexFuture) error {
	l.revising.Lock()
	defer l.revising.Unlock()
	now, err := l.peers.servers()
	if err != nil || !slices.Equal(now, servers) {
		return err // the next round sees it
	}
	return change().Error()
}

// replace removes a server and adds the one that takes its place, in one turn: else there would
// be fewer gateways for a moment, and another one would lose its vote.
func (l *leadership) replace(was raft.ServerID, s raft.Server) raft.IndexFuture {
	if removed := l.raft.RemoveServer(was, 0, memberTimeout); removed.Error() != nil {
		return removed
	}
	return l.set(s)
}

// set has raft add a server to the configuration, or change what that says of it.
func (l *leadership) set(s raft.Server) raft.IndexFuture {
	if s.Suffrage == raft.Voter {
		return l.raft.AddVoter(s.ID, s.Address, 0, memberTimeout)
	}
	return l.raft.AddNonvoter(s.ID, s.Address, 0, memberTimeout)
}

// mayRemove refuses the removal of a server after which the voters that stay and
// are alive were no majority of the voters that stay.
func (l *leadership) mayRemove(servers []raft.Server, id raft.ServerID) error {
	stay, alive := 0, 0
	for _, s := range servers {
		if s.ID == id || s.Suffrage != raft.Voter {
			continue
		}
		stay++
		if l.peers.alive(s.ID) {
			alive++
		}
	}
	if alive < majority(stay) {
		return fmt.Errorf("%w: of the %d voters that would stay %d are alive: bring the others back first", ErrNoMajority, stay, alive)
	}
	return nil
}

// hasAll reports that a server lacks neither entries nor rows.
func (l *leadership) hasAll(ctx context.Context, s raft.Server) bool {
	a := l.hear(ctx, s)
	r := a.Report
	return a.Fresh() && r.Missing == 0 && r.Applied > 0 && r.Applied+promoteBehind >= l.replica.AppliedIndex()
}
