package cluster_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"skerry/cluster"
	"skerry/internal/clustertest"
	"skerry/internal/memdisk"
)

// voting are the names of the nodes with a vote, as the leader has it.
func voting(s *clustertest.Site) (names []string) {
	for _, m := range s.Leader().Members() {
		if m.Votes() {
			names = append(names, m.Name)
		}
	}
	return names
}

func awaitVotes(s *clustertest.Site, names ...string) {
	s.Wait("votes of "+strings.Join(names, ", "), func() bool { return slices.Equal(voting(s), names) })
}

// wantVotes wants that nodes vote and that this stays so.
func wantVotes(t *testing.T, s *clustertest.Site, names ...string) {
	t.Helper()
	awaitVotes(s, names...)
	<-time.After(time.Minute)
	if got := voting(s); !slices.Equal(got, names) {
		t.Errorf("a minute later %q vote, want %q", got, names)
	}
}

func order(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestASiteGrowsFromOneToThreeToFiveAndBackUnderLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 1, nil)
		stop := loading(t, s.Nodes[0])
		s.Add("n2")
		wantVotes(t, s, "n1")
		s.Add("n3")
		wantVotes(t, s, "n1", "n2", "n3")
		n4 := s.Add("n4")
		wantVotes(t, s, "n1", "n2", "n3")
		n5 := s.Add("n5")
		wantVotes(t, s, "n1", "n2", "n3", "n4", "n5")

		order(t, n5.RemoveMember(t.Context(), "n5"))
		order(t, s.Nodes[1].RemoveMember(t.Context(), "n4"))
		wantVotes(t, s, "n1", "n2", "n3")
		for _, m := range []*clustertest.Member{n4, n5} {
			if st := m.Status(); st.State != "removed" || !strings.Contains(st.Unready, "start it with an empty --data") {
				t.Errorf("%s is %s: %s; want that it was removed, and what to do", m.Name, st.State, st.Unready)
			}
			m.Stop()
		}
		wantAtLeast(t, s, stop())
	})
}

func TestALostVoterIsReplacedAndOneThatStartsAgainIsNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 3, nil)
		s.Add("n4")
		post(t, s, 0, 3)
		lead, lost := s.Leader(), s.Followers()[0]
		if lost.Name == "n4" {
			lost = s.Followers()[1]
		}
		lost.Crash()
		<-time.After(4 * time.Minute)
		if got := voting(s); slices.Contains(got, "n4") {
			t.Errorf("after 4 minutes %q vote, want that a gateway may be away so long", got)
		}
		<-time.After(2 * time.Minute)
		if got := voting(s); slices.Contains(got, lost.Name) || !slices.Contains(got, "n4") || len(got) != 3 {
			t.Errorf("after 6 minutes %q vote, want n4 in the place of %s", got, lost.Name)
		}
		lead.Crash() // which the site survives only if the lost one counts no more
		post(t, s, 3, 3)
		lead.Start()
		lost.Start()
		s.Agree()
		wantCount(t, s, 6)
		if got := voting(s); slices.Contains(got, lost.Name) || len(got) != 3 {
			t.Errorf("%q vote, want that %s waits for a place", got, lost.Name)
		}
	})
}

func TestWhatAnOperatorSaysOfVotesHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 3, nil)
		s.Add("n4")
		wantVotes(t, s, "n1", "n2", "n3")
		any := s.Nodes[3]
		order(t, any.SetVote(t.Context(), s.Leader().Name, false)) // which gives the lead away first
		order(t, any.SetVote(t.Context(), "n1", false))
		was := voting(s)
		for len(was) != 3 || slices.Contains(was, "n1") {
			<-time.After(time.Second)
			was = voting(s)
		}
		order(t, any.SetVote(t.Context(), "n1", true))
		order(t, any.SetVote(t.Context(), "n2", true))
		order(t, any.SetVote(t.Context(), "n3", true))
		order(t, any.SetVote(t.Context(), "n4", false))
		wantVotes(t, s, "n1", "n2", "n3")
		order(t, any.RemoveMember(t.Context(), "n4"))
		any.Stop()
		any.Disk = memdisk.New()
		any.Start() // of its name, and nobody has ordered anything of it
		s.Add("n5")
		wantVotes(t, s, "n1", "n2", "n3", "n4", "n5")
	})
}

func TestAnOrderThatWouldEndTheSiteIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 1, nil)
		one := s.Nodes[0]
		refused := func(what string, err, want error) {
			t.Helper()
			if !errors.Is(err, want) {
				t.Errorf("%s: %v, want %v", what, err, want)
			}
		}
		ctx := t.Context()
		refused("demote the only node", one.SetVote(ctx, "n1", false), cluster.ErrNoMajority)
		refused("remove the only node", one.RemoveMember(ctx, "n1"), cluster.ErrNoMajority)
		refused("remove who is not there", one.RemoveMember(ctx, "n7"), cluster.ErrNoMember)
		refused("promote who is not there", one.SetVote(ctx, "n7", true), cluster.ErrNoMember)
		_, err := one.TransferLead(ctx, "")
		refused("hand the lead to nobody", err, cluster.ErrNoVote)
		s.Add("n2")
		s.Add("n3")
		wantVotes(t, s, "n1", "n2", "n3")
		down := s.Followers()[0]
		down.Stop()
		for _, m := range s.Up() {
			refused("demote one of two that are up", one.SetVote(ctx, m.Name, false), cluster.ErrNoMajority)
			refused("remove one of two that are up", one.RemoveMember(ctx, m.Name), cluster.ErrNoMajority)
		}
		down.Start()
		wantVotes(t, s, "n1", "n2", "n3")
	})
}

func TestTheLeadGoesWhereAnOperatorWantsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 3, nil)
		s.Add("n4")
		wantVotes(t, s, "n1", "n2", "n3")
		for _, m := range s.Nodes {
			for _, to := range []string{"n3", "n1", "n1", "n2"} {
				if got, err := m.TransferLead(t.Context(), to); err != nil || got != to || s.Leader().Name != to {
					t.Errorf("%s gives the lead to %s: %s leads (%v)", m.Name, to, s.Leader().Name, err)
				}
			}
			was := s.Leader().Name
			if got, err := m.TransferLead(t.Context(), ""); err != nil || got == was || s.Leader().Name != got {
				t.Errorf("%s gives the lead to any: %s leads after %s (%v)", m.Name, got, was, err)
			}
			if _, err := m.TransferLead(t.Context(), "n4"); !errors.Is(err, cluster.ErrNoVote) {
				t.Errorf("%s gives the lead to one without a vote: %v", m.Name, err)
			}
		}
	})
}

func TestANodeThatWasRemovedWhileItWasOffStaysOutAndSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 3, nil)
		post(t, s, 0, 3)
		off := s.Followers()[0]
		off.Stop()
		order(t, s.Leader().RemoveMember(t.Context(), off.Name))
		for range 2 {
			off.Start()
			awaitRemoved(s, off)
			<-time.After(time.Minute)
			if members := s.Leader().Members(); slices.ContainsFunc(members, func(m cluster.Member) bool { return m.Name == off.Name && m.Role != "joining" }) {
				t.Errorf("it is among %+v", members)
			}
			off.Stop()
		}
		off.Disk = memdisk.New()
		off.Start()
		s.Wait("three voters", func() bool { return len(voting(s)) == 3 })
		wantCount(t, s, 3)
	})
}

// Nobody else can know what the only voter has acknowledged, so it waits for nobody.
func TestASiteOfTwoComesBackWithItsVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 1, nil)
		first, second := s.Nodes[0], s.Add("n2")
		s.Wait("second", func() bool { return second.Status().Ready })
		post(t, s, 0, 3)
		s.Agree()
		<-time.After(5 * time.Second)
		was := first.Image()
		for _, order := range [][]*clustertest.Member{{first}, {second}, {first, second}, {second, first}} {
			for _, m := range order {
				m.Crash()
			}
			for _, m := range order {
				m.Start()
				<-time.After(3 * time.Second)
			}
			s.Wait("both", func() bool { return first.Status().Ready && second.Status().Ready })
			wantCount(t, s, 3)
		}
		// Its directory of now is an old copy once others have a vote.
		s.Add("n3")
		wantVotes(t, s, "n1", "n2", "n3")
		post(t, s, 3, 3)
		s.Agree()
		for _, m := range s.Nodes {
			m.Crash()
		}
		first.Put(was)
		first.Start()
		<-time.After(time.Minute)
		second.Start()
		s.Nodes[2].Start()
		wantForkEnds(t, s, first, 6)
	})
}

func TestTheOnlyVoterOfTwoLeavesAndTheOtherGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 1, nil)
		post(t, s, 0, 3)
		gone, heir := s.Nodes[0], s.Add("n2")
		s.Wait("all data at the other", func() bool { return heir.Status().LastSeq == 3 })
		order(t, gone.Leave(context.Background()))
		gone.Stop()
		s.Wait("the other to lead alone", func() bool { st := heir.Status(); return st.State == "leader" && st.Ready && len(heir.Members()) == 1 })
		heir.MustPropose(clustertest.Reading(t, "pump-7", "temperature", 1, 1))
	})
}

func TestAVoterThatFailedJustNowCountsForNoMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 3, nil)
		wantVotes(t, s, "n1", "n2", "n3")
		lead, others := s.Leader(), s.Followers()
		s.Network.Isolate(others[0].Address, true) // gossip has not noticed
		defer s.Network.Isolate(others[0].Address, false)
		if err := lead.RemoveMember(t.Context(), others[1].Name); !errors.Is(err, cluster.ErrNoMajority) {
			t.Fatalf("remove one of two that answer: %v, want ErrNoMajority", err)
		}
		lead.MustPropose(clustertest.Reading(t, "pump-7", "temperature", 1, 1))
	})
}
