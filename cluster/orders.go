package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"skerry/cluster/datadir"
	"skerry/cluster/transport"
	"skerry/cluster/wait"
	"skerry/fsm"
)

// What operators order of the members may be ordered at any node: the leader does it.

// orderTimeout is how long a leader may take: it may have to hand the lead on first.
const orderTimeout = 20 * time.Second

// order has the leader serve a call, whoever that is by then.
func (n *Node) order(ctx context.Context, method string, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	for {
		to, err := n.leader.await(ctx, time.Now().Add(leaderPatience))
		if err != nil {
			return err
		}
		if to.self {
			_, err = n.serve(ctx, method, body)
		} else {
			_, err = n.peers.request(ctx, to.peer, method, body)
			err = fromWire(err)
		}
		if !errors.Is(err, ErrNotLeader) { // its leadership has not begun, or is over
			return err
		}
		if err := wait.Pause(ctx, retryPause); err != nil {
			return err
		}
	}
}

// Leave takes this node out of the site for good: it hands the lead over and
// asks the leader to remove it. The node is then to be stopped; its data
// directory will not start again. It is refused where the nodes that stay
// would have no majority.
func (n *Node) Leave(ctx context.Context) (err error) {
	n.leaving.Store(true) // so that nobody adds it again, and it does not wonder why it was removed
	defer func() { n.leaving.Store(err == nil) }()
	n.handover.handOver()
	if err := n.order(ctx, callLeave, []byte(n.id.ID)); err != nil {
		return err
	}
	return n.id.Change(func(id *datadir.Identity) { id.Left = true })
}

// RemoveMember takes a node out of the site for good, whether it is up or not. What it holds
// counts nowhere from then on. Errors: ErrNoMember; ErrNoMajority where the nodes that stay
// would have none.
func (n *Node) RemoveMember(ctx context.Context, name string) error {
	return n.order(ctx, callRemove, []byte(name))
}

// SetVote says whether a node may have a vote. One that may not loses it, and gets none until this
// is taken back or it is removed. One that may has it as soon as there is a place: see
// VotersAmong. Errors: ErrNoMember; ErrNoMajority where those that keep a vote would have none.
func (n *Node) SetVote(ctx context.Context, name string, may bool) error {
	body, err := json.Marshal(voteOrder{name, may})
	if err != nil {
		return err
	}
	return n.order(ctx, callVote, body)
}

type voteOrder struct {
	Name string `json:"name"`
	May  bool   `json:"may"`
}

// TransferLead gives the lead to a node, "" for the one that is closest to the leader. It returns
// who leads then. Errors: ErrNoMember, and ErrNoVote where there is nobody to take it.
func (n *Node) TransferLead(ctx context.Context, to string) (leader string, err error) {
	was, err := n.leader.await(ctx, time.Now().Add(leaderPatience))
	if err != nil {
		return "", err
	}
	if err := n.order(ctx, callLead, []byte(to)); err != nil {
		return "", err
	}
	deadline := time.Now().Add(leaderPatience)
	for {
		now, err := n.leader.await(ctx, deadline)
		if err != nil {
			return "", err
		}
		leader = transport.NodeName(now.peer.ID)
		if leader == to || to == "" && now.term > was.term {
			return leader, nil
		}
		if time.Now().After(deadline) {
			return "", fmt.Errorf("%w: %s leads, as another was elected meanwhile: try again", ErrNotHanded, leader)
		}
		if err := wait.Pause(ctx, retryPause); err != nil {
			return "", err
		}
	}
}

// named is the server of a name in the configuration.
func named(servers []raft.Server, name string) (raft.Server, error) {
	i := slices.IndexFunc(servers, func(s raft.Server) bool { return transport.NodeName(s.ID) == name })
	if i < 0 {
		return raft.Server{}, fmt.Errorf("%s: %w", name, ErrNoMember)
	}
	return servers[i], nil
}

// removeMember is RemoveMember where this node leads.
func (l *leadership) removeMember(ctx context.Context, name string) error {
	servers, err := l.peers.servers()
	if err != nil {
		return err
	}
	s, err := named(servers, name)
	if err != nil {
		return err
	}
	l.log.Info("removes a node, as an operator wants it", "peer", name, "id", s.ID)
	return l.removeServer(ctx, s.ID)
}

// removeServer removes a server from the configuration, where mayLose allows it.
func (l *leadership) removeServer(ctx context.Context, id raft.ServerID) error {
	err := l.takeOut(ctx, id)
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return ErrNotLeader // the lead was handed over just now
	case errors.Is(err, raft.ErrLeadershipLost):
		return ErrUnknown
	case err != nil:
		return err
	}
	if name := transport.NodeName(id); slices.Contains(l.demoted(), name) { // the next node of this name is another one
		l.warn(ctx, "the node is removed, and one of its name will have no vote until it is promoted", l.commit(ctx, fsm.DemoteCommand{Node: name}))
	}
	return nil
}

func (l *leadership) takeOut(ctx context.Context, id raft.ServerID) error {
	l.revising.Lock()
	defer l.revising.Unlock()
	servers, err := l.peers.servers()
	if err != nil {
		return err
	}
	heir, err := l.mayLose(ctx, servers, id)
	if err != nil {
		return err
	}
	if id != l.id.ID {
		return l.raft.RemoveServer(id, 0, memberTimeout).Error()
	}
	if heir != nil {
		if err := l.set(*heir).Error(); err != nil {
			return err
		}
	}
	if err := l.handover.handLeadOn(ctx, ""); err != nil {
		return err
	}
	return ErrNotLeader // the next leader removes this one
}

// mayLose is mayRemove of a server that may have the only vote. Then heir is a server that is to
// get one first.
func (l *leadership) mayLose(ctx context.Context, servers []raft.Server, id raft.ServerID) (heir *raft.Server, err error) {
	if slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID != id && s.Suffrage == raft.Voter }) {
		if err := l.mayRemove(servers, id); err != nil {
			return nil, err
		}
		return nil, l.majorityAnswers(ctx, servers, id)
	}
	demoted := l.demoted()
	for _, s := range servers {
		if s.ID != id && !slices.Contains(demoted, transport.NodeName(s.ID)) && l.peers.alive(s.ID) && l.hasAll(ctx, s) {
			s.Suffrage = raft.Voter
			return &s, nil
		}
	}
	return nil, fmt.Errorf("%w: %s has the only vote, and no other node is up that may have one and has all data: add or promote one first, or wait until it has all", ErrNoMajority, transport.NodeName(id))
}

// majorityAnswers is nil where most of the voters without one server answer now. Gossip takes
// seconds to notice a death, and raft goes by a new configuration at once: without a majority in
// it, nobody can take it back.
func (l *leadership) majorityAnswers(ctx context.Context, servers []raft.Server, without raft.ServerID) error {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	stay := slices.DeleteFunc(slices.Clone(servers), func(s raft.Server) bool { return s.ID == without || s.Suffrage != raft.Voter })
	answers := askAll(l.reads.jobs, stay, func(s raft.Server) (err error) {
		if s.ID != l.id.ID {
			_, err = l.peers.request(ctx, peerOf(s), callTerm, nil)
		}
		return err
	})
	up := 0
	for err := range answers {
		if err == nil {
			up++
		}
		if up >= majority(len(stay)) {
			return nil
		}
	}
	return fmt.Errorf("%w: of the %d voters that would stay %d answer: bring the others back first", ErrNoMajority, len(stay), up)
}

// setVote is SetVote where this node leads. The duty does what follows from it.
func (l *leadership) setVote(ctx context.Context, o voteOrder) error {
	servers, err := l.peers.servers()
	if err != nil {
		return err
	}
	s, err := named(servers, o.Name)
	if err != nil {
		return err
	}
	if !o.May && s.Suffrage == raft.Voter {
		if _, err := l.mayLose(ctx, servers, s.ID); err != nil {
			return err
		}
	}
	return l.commit(ctx, fsm.DemoteCommand{Node: o.Name, Demoted: !o.May})
}

// handLeadTo is TransferLead where this node leads.
func (l *leadership) handLeadTo(ctx context.Context, name string) error {
	servers, err := l.peers.servers()
	if err != nil {
		return err
	}
	var to raft.ServerID
	if name != "" {
		s, err := named(servers, name)
		switch {
		case err != nil:
			return err
		case s.ID == l.id.ID:
			return nil
		case s.Suffrage != raft.Voter:
			return fmt.Errorf("%w: %s has none: skerry members shows who has", ErrNoVote, name)
		}
		to = s.ID
	}
	if len(l.peers.otherVoters()) == 0 {
		return fmt.Errorf("%w: no other node has one yet", ErrNoVote)
	}
	if err := l.handover.handLeadOn(ctx, to); err != nil {
		return fmt.Errorf("%w: %w", ErrNotHanded, err)
	}
	return nil
}
