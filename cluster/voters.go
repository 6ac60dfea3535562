package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"skerry/cluster/survey"
	"skerry/cluster/transport"
	"skerry/cluster/wait"
	"skerry/fsm"
)

const (
	// maxVoters is how many servers vote at most: each more makes an entry wait for more disks.
	maxVoters = 5
	// lostAfter is how long a voter is away until another one votes in its place. A gateway that
	// starts again, or gets a new version, is back sooner.
	lostAfter = 5 * time.Minute
	// settledAfter is how long a server is there until it can make a majority larger.
	settledAfter = 10 * time.Second
)

// VotersAmong is how many vote in a site of so many gateways: an odd number, since of an even
// one no more can be missing, and one more has to answer.
func VotersAmong(gateways int) int { return max(min((gateways-1)|1, maxVoters), 1) }

func majority(voters int) int { return voters/2 + 1 }

// standing is what the choice of who votes knows of a server.
type standing struct {
	id      raft.ServerID
	votes   bool
	leads   bool
	demoted bool // an operator wants it to have no vote
	alive   bool
	lost    bool // it has been away for lostAfter
	ready   bool // it is alive and has all data
	settled bool // it has been alive for settledAfter
}

// nextVote returns the server that is to get a vote next, or to lose it if it has one; ok is
// false where all is well. Each change leaves as many voters that may fail as there were, where
// that can be, and the last one of a row leaves an odd number.
func nextVote(list []standing) (next standing, ok bool) {
	var voters, demoted, lost, ready []standing
	gateways, settled, up := 0, 0, 0
	for _, s := range list {
		if !s.demoted {
			gateways++
		}
		switch {
		case s.votes:
			voters = append(voters, s)
			if s.alive {
				up++
			}
			if s.demoted {
				demoted = append(demoted, s)
			} else if s.lost {
				lost = append(lost, s)
			}
		case s.ready && !s.demoted:
			ready = append(ready, s)
			if s.settled {
				settled++
			}
		}
	}
	n, want := len(voters), VotersAmong(gateways)
	even := n%2 == 0
	switch {
	// One that is away is taken out first: with its successor beside it more would have to answer.
	case len(lost) > 0 && (len(ready) > 0 || majority(n-len(lost)-len(demoted)) < majority(n)):
		return lost[0], true
	// One that is there goes after its successor has come, and after those that are away.
	case len(demoted) > 0 && n > 1:
		first := dispensable(demoted)
		switch {
		case first.alive && len(ready) > 0 && !even:
			return ready[0], true
		case first.alive && n-1 > want && !dispensable(voters).alive:
			return dispensable(voters), true
		}
		return first, !first.alive || up-1 >= majority(n-1) // else others have to come back first
	case len(demoted) > 0 && len(ready) > 0:
		return ready[0], true
	// An odd number grows by two at once. The first of them makes the majority larger, so both are
	// to be there to stay; but nothing protects the readings of a site with one voter.
	case n < want && len(ready) > 0 && (even || settled > 1 || n == 1 && len(ready) > 1):
		return ready[0], true
	case n > want:
		return dispensable(voters), true
	}
	return standing{}, false
}

// dispensable is the voter that is missed least.
func dispensable(voters []standing) standing {
	if i := slices.IndexFunc(voters, func(s standing) bool { return !s.alive }); i >= 0 {
		return voters[i]
	}
	last := len(voters) - 1
	if voters[last].leads && last > 0 {
		last--
	}
	return voters[last]
}

// attendance is since when servers have been there, or away, as a leader has seen it.
type attendance map[raft.ServerID]presence

type presence struct {
	alive bool
	since time.Time
}

// note takes how a server stands now, and returns since when it does.
func (a attendance) note(id raft.ServerID, alive bool) time.Duration {
	p, known := a[id]
	if !known || p.alive != alive {
		p = presence{alive, time.Now()}
		a[id] = p
	}
	return time.Since(p.since)
}

// chooseVoters gives votes to servers and takes them, one change after the other, until nextVote
// wants none.
func (l *leadership) chooseVoters(ctx context.Context, seen attendance) error {
	servers, err := l.peers.servers()
	if err != nil {
		return err
	}
	list := l.standings(ctx, servers, seen)
	for ctx.Err() == nil {
		s, ok := nextVote(list)
		if !ok || !l.allKnow(ctx, servers) {
			return nil // or the next round does it
		}
		if s.leads { // and the next leader takes its vote
			l.log.Info("hands the lead on, as this node is to have no vote")
			return l.handover.handLeadOn(ctx, "")
		}
		i := slices.IndexFunc(list, func(o standing) bool { return o.id == s.id })
		if err := l.revise(servers, func() raft.IndexFuture { return l.changeVote(servers[i], s) }); err != nil {
			return err
		}
		list[i].votes = !s.votes
		was := servers
		if servers, err = l.peers.servers(); err != nil || len(servers) != len(was) || servers[i].ID != s.id || (servers[i].Suffrage == raft.Voter) == s.votes {
			return err // somebody else has changed them: the next round sees it
		}
	}
	return nil
}

// allKnow waits a short time until all servers that are up have the newest configuration. raft
// elects nobody whose vote the others do not know of: where two changes came at once, and the
// leader was lost, there could be a majority without a leader.
func (l *leadership) allKnow(ctx context.Context, servers []raft.Server) bool {
	ctx, cancel := context.WithTimeout(ctx, survey.Timeout)
	defer cancel()
	future := l.raft.GetConfiguration()
	if future.Error() != nil {
		return false
	}
	for _, s := range servers {
		for l.peers.alive(s.ID) && l.hear(ctx, s).Report.Servers < future.Index() {
			if wait.Pause(ctx, retryPause) != nil {
				return false
			}
		}
	}
	return true
}

// changeVote has raft give a server a vote, or take it.
func (l *leadership) changeVote(server raft.Server, s standing) raft.IndexFuture {
	name := transport.NodeName(s.id)
	if !s.votes {
		l.log.Info("a node becomes a voter", "peer", name, "id", s.id)
		server.Suffrage = raft.Voter
		return l.set(server)
	}
	l.log.Info("a node loses its vote", "peer", name, "id", s.id, "alive", s.alive, "by an operator", s.demoted)
	return l.raft.DemoteVoter(s.id, 0, memberTimeout)
}

// demoted are the names of the nodes that are to have no vote.
func (l *leadership) demoted() (names []string) {
	l.replica.Read(func(s *fsm.State) { names = s.Demoted() })
	return names
}

// standings are those of the servers of the configuration, in its order.
func (l *leadership) standings(ctx context.Context, servers []raft.Server, seen attendance) []standing {
	demoted := l.demoted()
	list := make([]standing, len(servers))
	for i, server := range servers {
		s := standing{
			id: server.ID, votes: server.Suffrage == raft.Voter, leads: server.ID == l.id.ID,
			demoted: slices.Contains(demoted, transport.NodeName(server.ID)), alive: l.peers.alive(server.ID),
		}
		since := seen.note(s.id, s.alive)
		s.lost, s.settled = !s.alive && since >= lostAfter, s.alive && since >= settledAfter
		s.ready = s.alive && !s.votes && !s.demoted && l.hasAll(ctx, server)
		list[i] = s
	}
	return list
}
