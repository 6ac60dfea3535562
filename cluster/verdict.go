package cluster

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"skerry/cluster/health"
	"skerry/cluster/transport"
	"skerry/cluster/wait"
	"skerry/fsm"
)

const (
	// healthFor is how long a verdict or a report is given again, so that many who ask cost
	// little.
	healthFor = time.Second
	// healthCall bounds the wait for the other gateways. Who asks for a node's status may wait
	// for a second in all.
	healthCall = 700 * time.Millisecond
)

// recent is what was found out last, and is found out again once it is older than healthFor.
type recent[T any] struct {
	turn wait.Turn // is held meanwhile, and guards the rest
	last T
	at   time.Time
}

func newRecent[T any]() recent[T] { return recent[T]{turn: wait.NewTurn()} }

func (r *recent[T]) get(find func() T) T {
	r.turn.Lock()
	defer r.turn.Unlock()
	if r.at.IsZero() || time.Since(r.at) >= healthFor {
		r.last = find()
		r.at = time.Now()
	}
	return r.last
}

// Verdict is how the site does, by what all its gateways say of themselves now. It needs no
// leader, and waits a second at most for those that do not answer. What it returns is
// shared: it is not to be changed.
func (n *Node) Verdict() health.Verdict { return n.verdict.get(n.judgeSite) }

func (n *Node) judgeSite() health.Verdict {
	site := health.Site{Name: n.cfg.Site, Asked: n.cfg.Name, Secured: n.cfg.Secured}
	var demoted []string
	n.replica.Read(func(s *fsm.State) { demoted = s.Demoted() })
	for _, m := range n.Members() {
		if n.admission.removed() {
			if m.ID != string(n.id.ID) {
				continue // it is none of its business any more
			}
			m.Role = "joining"
		}
		site.Gateways = append(site.Gateways, health.Gateway{
			Name: m.Name, ID: m.ID, Address: m.Address, HTTP: m.Door(), Role: m.Role, Demoted: slices.Contains(demoted, m.Name),
		})
	}
	n.askHealth(site.Gateways)
	v := health.Judge(site)
	now, _ := n.Time()
	n.cfg.History.Follow(&v, now)
	return v
}

// LeaderHealth is what the leader says of itself. Errors: ErrNoLeader, those of the way to it.
func (n *Node) LeaderHealth(ctx context.Context) (r health.Report, err error) {
	to, ok := n.leader.now()
	switch {
	case !ok:
		return r, ErrNoLeader
	case to.self:
		return n.healthReport.get(n.health), nil
	}
	b, err := n.peers.Call(ctx, to.peer, callHealth, nil)
	if err != nil {
		return r, err
	}
	return r, json.Unmarshal(b, &r)
}

// askHealth has each gateway say how it does.
func (n *Node) askHealth(gateways []health.Gateway) {
	ctx, cancel := context.WithTimeout(context.Background(), healthCall)
	defer cancel()
	var others []*health.Gateway
	for i := range gateways {
		if g := &gateways[i]; g.ID == string(n.id.ID) {
			own := n.healthReport.get(n.health)
			g.Report = &own
		} else {
			others = append(others, g)
		}
	}
	type answer struct {
		of     *health.Gateway
		report *health.Report
	}
	for got := range askAll(&n.work, others, func(g *health.Gateway) answer {
		b, err := n.peers.Call(ctx, transport.Peer{ID: raft.ServerID(g.ID), Address: raft.ServerAddress(g.Address)}, callHealth, nil)
		report := &health.Report{}
		if err != nil || json.Unmarshal(b, report) != nil {
			report = nil
		}
		return answer{g, report}
	}) {
		got.of.Report = got.report
	}
}

// health is what this node says of itself to who makes a verdict.
func (n *Node) health() health.Report {
	s := n.Status()
	r := health.Report{
		State: s.State, Term: s.Term, Unready: s.Unready, Version: s.Version, Level: uint32(n.knows), Uptime: time.Since(n.opened).Seconds(),
		Clock: s.Clock, Disk: health.Disk{State: s.Disk.State, Free: s.Disk.Free, Total: s.Disk.Total, DaysUntilFull: s.Disk.DaysUntilFull},
		Applied: s.AppliedIndex, Missing: s.Missing, Refusing: s.Refusing, NamesFull: s.Names.Full(), Exposed: s.ExposedDevices, Diverged: s.Alarm != "", OtherHistory: s.OtherHistory,
	}
	if l := n.leadership.Load(); l != nil {
		r.PerSecond = l.rate.PerSecond(s.LastSeq)
	}
	if n.cfg.Parts != nil {
		r.Parts = n.cfg.Parts()
	}
	return r
}
