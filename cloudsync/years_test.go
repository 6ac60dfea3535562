package cloudsync_test

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"skerry/cloudsync"
	"skerry/cloudsync/target"
	"skerry/cluster"
	"skerry/fsm"
	"skerry/internal/clustertest"
)

func TestCutterDoesNotTakeDroppedRowsForOpenOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := clustertest.Open(t, 1, func(m *clustertest.Member) []cluster.Duty {
			ages := cloudsync.Ages{Rows: 1000, Soon: 20 * time.Second, Latest: 20 * time.Second}
			return []cluster.Duty{cloudsync.NewCutter(ages, cloudsync.OfNode(m.Node), slog.New(slog.DiscardHandler)).Duty}
		}).Leader()
		n.MustPropose(fsm.SetRetentionCommand{Retention: fsm.Retention{Frames: fsm.Keep{Age: 1}, Unshipped: true}})
		n.MustPropose(&fsm.FrameCommand{Device: "gate", Resource: "frame", Relative: true, Width: 1, Height: 1, JPEG: []byte{0xff, 0xd8, 0xff, 0xd9}})
		n.MustPropose(fsm.CutCommand{})
		n.Of().Wait("drop of the last picture", func() bool { return n.Status().RetainedFrame == 2 })
		n.Stop()
		n.Start()
		n.Of().Leader()
		for range 60 {
			n.MustPropose(clustertest.Reading(t, "pump", "temperature", 1, 20))
			after(time.Second)
		}
		if cuts := n.Status().Cuts; cuts < 2 || cuts > 3 {
			t.Errorf("%d cuts in a minute, want one every 20 seconds", cuts)
		}
	})
}

// longHistory is a bucket in which each file of readings takes an hour to read, as those of months do.
type longHistory struct{ target.Target }

func (l longHistory) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if strings.Contains(name, "readings/data/") {
		select {
		case <-time.After(time.Hour):
		case <-ctx.Done():
		}
	}
	return l.Target.Get(ctx, name)
}

func TestTheErasureOfALongHistoryEnds(t *testing.T) {
	for name, disturb := range map[string]func(s *site, fail *atomic.Bool){
		"though the link breaks again and again": func(s *site, fail *atomic.Bool) {
			fail.Store(true)
			s.post(1)
			s.cut()
		},
		"though other erasures follow": func(s *site, _ *atomic.Bool) { s.eraseUpTo("pump-1", 100, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t)
				bucket, root := bucketIn(t)
				var fail atomic.Bool
				y := newSyncer(s, "n1", seam{longHistory{bucket}, func(name string, put func() error) error {
					if strings.Contains(name, "readings/_delta_log") && fail.Swap(false) {
						return errLost
					}
					return put()
				}})
				stop := leading(s, y)
				days(t, s, y, 10, 1)
				s.eraseUpTo("pump-1", 100, 0)
				for range 5 {
					after(5 * time.Hour)
					disturb(s, &fail)
				}
				stop()
				if s.clean[fsm.Readings] == 0 {
					t.Error("the work of ten hours is not done after a day")
				}
				wantErased(t, root, "pump-1", 100)
			})
		})
	}
}

func TestAnErasureThatComesDuringAnotherTakesItsRowsFromAllFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		bucket, root := bucketIn(t)
		y := newSyncer(s, "n1", longHistory{bucket})
		stop := leading(s, y)
		days(t, s, y, 4, 1)
		for _, device := range []string{"pump-1", "pump-2"} {
			if _, err := s.propose(0, fsm.EraseCommand{Device: device, UpTo: &[2]fsm.Seq{40}}); err != nil {
				t.Fatal(err)
			}
			after(2 * time.Hour)
		}
		after(5 * time.Hour)
		stop()
		if got := s.clean[fsm.Readings]; got != 2 {
			t.Errorf("the table has been through %d erasures, want 2", got)
		}
		wantErased(t, root, "pump-1", 40)
		wantErased(t, root, "pump-2", 40)
	})
}

func wantErased(t *testing.T, root, device string, upTo int64) {
	t.Helper()
	for _, path := range inTable(t, root, "readings") {
		for _, row := range rowsIn(t, path) {
			if row.Device != nil && *row.Device == device && row.Seq <= upTo {
				t.Fatalf("reading %d of %s is still in %s", row.Seq, device, path)
			}
		}
	}
}

// limited is a bucket over a link of 64 kbit/s.
type limited struct{ target.Target }

func (limited) Limit() int64 { return 8000 }

func TestSmallFilesBecomeOneOverALimitedLinkToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		bucket, root := bucketIn(t)
		var slow atomic.Bool
		y := newSyncer(s, "n1", limited{seam{bucket, func(name string, put func() error) error {
			if slow.Load() && strings.Contains(name, "frames/data") {
				<-time.After(25 * time.Minute)
			}
			return put()
		}}})
		leading(s, y)
		days(t, s, y, 2, 3)
		slow.Store(true)
		for range 6 {
			s.snap(1)
			s.cut()
		}
		after(2 * time.Hour)
		if got := len(inTable(t, root, "readings")); got != 3+3 {
			t.Errorf("the table has %d files while pictures wait for the link, want all six", got)
		}
		slow.Store(false)
		after(time.Hour)
		if got := sound(t, root).Tables[fsm.Readings].Files; got != 1+3 {
			t.Errorf("the table has %d files, want one of the first date and three of today", got)
		}
	})
}
