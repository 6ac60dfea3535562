package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"skerry/cluster/rowstore"
	"skerry/cluster/space"
	"skerry/cluster/survey"
	"skerry/cluster/transport"
	"skerry/fsm"
)

const (
	// leadPause is how long a leader that is not fit waits before it tries again
	// to hand the lead on.
	leadPause = 30 * time.Second
	// lackPatience is how long a leader may lack rows before it hands the lead on:
	// most come from a peer sooner.
	lackPatience = 10 * time.Second
)

// fitness is what a leader remembers of its own: it leads on only with room on its
// disk, and with all rows, which it is to ship and to read.
type fitness struct {
	lacks  time.Time // since when rows are missing; zero for none
	handed time.Time // when it tried last to hand the lead on
}

// leaveLead hands the lead to a fitter voter, if there is one.
func (l *leadership) leaveLead(ctx context.Context, f *fitness, list []survey.Answer) {
	lacks := l.replica.MissingCount() > 0 || l.cannotShip(l.id.ID)
	switch {
	case !lacks:
		f.lacks = time.Time{}
	case f.lacks.IsZero():
		f.lacks = time.Now()
	}
	var to raft.ServerID
	why := "room on its disk"
	switch {
	case time.Since(f.handed) < leadPause:
		return
	case l.room.State() != space.OK:
		to = l.fittest(list, func(a survey.Answer) bool { return a.Report.Room == space.OK })
	case lacks && time.Since(f.lacks) >= lackPatience:
		why = "all rows"
		to = l.fittest(list, func(a survey.Answer) bool {
			return a.Report.Room == space.OK && a.Report.Missing == 0 && !l.cannotShip(a.Server.ID)
		})
	}
	if to != "" {
		f.handed = time.Now()
		l.handOn(ctx, to, why)
	}
}

// cannotShip reports whether there is a bucket, and it lacks rows of which a server has let go.
func (l *leadership) cannotShip(id raft.ServerID) (cannot bool) {
	l.replica.Read(func(s *fsm.State) {
		for _, of := range rowstore.Streams {
			cannot = cannot || l.bucketClean[of].Load() > 0 && s.CopiesFrom(string(id), of) > s.Settled(of)+1
		}
	})
	return cannot
}

// handOn hands the lead to a voter that has what this one lacks.
func (l *leadership) handOn(ctx context.Context, to raft.ServerID, lacks string) {
	l.log.Info("hands the lead to a node that has what this one lacks", "lacks", lacks, "peer", transport.NodeName(to))
	if err := l.handover.handLeadOn(ctx, to); err != nil {
		l.log.Warn("the lead was not handed on", "err", err)
	}
}

// fittest is the voter, of the others that are as wished, that has applied most;
// "" for none.
func (l *leadership) fittest(list []survey.Answer, wished func(survey.Answer) bool) raft.ServerID {
	var best survey.Answer
	for _, h := range list {
		if h.Server.Suffrage == raft.Voter && h.Server.ID != l.id.ID && h.Fresh() && wished(h) &&
			(best.At.IsZero() || h.Report.Applied > best.Report.Applied) {
			best = h
		}
	}
	return best.Server.ID
}
