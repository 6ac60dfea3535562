package cloudsync_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"skerry/cloudsync"
	"skerry/cloudsync/delta"
	"skerry/cloudsync/target"
	"skerry/fsm"
)

// reship gives the order at a follower, whose leader is in trouble.
func reship(s *site, bucket target.Target) error {
	cfg := cloudsync.Config{Leader: func(context.Context) (string, bool) { return "gone", true }}
	return cloudsync.New(cfg, node{s, "n2"}, bucket).Reship(s.tb.Context())
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// logsIn are the files of all tables' logs.
func logsIn(root string) []string {
	names, _ := filepath.Glob(filepath.Join(root, "demo/*/_delta_log/*"))
	return names
}

func TestReshipFillsAnEmptyBucketWhereverAnEarlierOrderBrokeOff(t *testing.T) {
	for _, table := range []string{"readings", "frames", "gaps"} {
		synctest.Test(t, func(t *testing.T) {
			s, _, _ := old(t, "n1")
			s.cuts[fsm.Readings] = s.cuts[fsm.Readings][1:] // dropped
			bucket, root := bucketIn(t)
			err := reship(s, seam{bucket, func(name string, put func() error) error {
				if err := put(); !isCommit(name, table, 0) {
					return err
				}
				return errLost
			}})
			if !errors.Is(err, errLost) {
				t.Fatalf("Reship = %v, want %v", err, errLost)
			}
			s.elect()
			y := newSyncer(s, "n1", bucket)
			leading(s, y)
			if st := waitFor(t, y, "a stop", inState(cloudsync.Stopped)); !strings.Contains(st.LastError, "skerry cloud reship") {
				t.Errorf("the leader says %q, want the command", st.LastError)
			}
			must(t, reship(s, bucket))
			if err := reship(s, bucket); !errors.Is(err, cloudsync.ErrNoReship) {
				t.Errorf("the order again = %v, want %v", err, cloudsync.ErrNoReship)
			}
			after(time.Second) // nobody has to wake the leader
			if r := sound(t, root); r.Tables[fsm.Readings].Rows != 10 || r.Dropped != 10 {
				t.Errorf("after a break at %s: %+v, want 10 rows and 10 dropped", table, r)
			}
		})
	}
}

func TestReshipIsRefused(t *testing.T) {
	s, _, root := old(t, "n1")
	refused := func(what string, err error) {
		t.Helper()
		if !errors.Is(err, cloudsync.ErrNoReship) || s.edition != 0 {
			t.Errorf("%s: Reship = %v at edition %d, want %v at 0", what, err, s.edition, cloudsync.ErrNoReship)
		}
	}
	bucket, err := target.OpenDir(root)
	must(t, err)
	refused("tables", reship(s, bucket))
	for _, name := range logsIn(root) {
		must(t, os.Remove(name))
	}
	refused("files without a log", reship(s, bucket))
	empty, _ := bucketIn(t)
	refused("a follower of a leader without trouble", newSyncer(s, "n2", empty).Reship(t.Context()))
}

func TestAfterAReshipALeaderWithTheOldURLStops(t *testing.T) {
	for _, c := range []struct {
		name string
		gone string // of each log
		want error
	}{
		{"the old tables are there", "none", cloudsync.ErrEdition},
		{"the log of readings begins at a checkpoint", "*.json", cloudsync.ErrEdition},
		{"nothing is there", "*", cloudsync.ErrGone},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t)
				bucket, root := bucketIn(t)
				y := newSyncer(s, "n1", bucket)
				leading(s, y)
				for i := 0; i == 0 || c.gone == "*.json" && i < 100; i++ {
					s.post(1)
					synced(t, y)
				}
				after(time.Hour)
				for _, name := range logsIn(root) {
					if gone, _ := filepath.Match(c.gone, filepath.Base(name)); gone {
						must(t, os.Remove(name))
					}
				}
				before := logsIn(root)
				empty, _ := bucketIn(t)
				must(t, reship(s, empty))
				s.post(1)
				if err := y.Sync(t.Context()); !errors.Is(err, c.want) {
					t.Errorf("Sync = %v, want %v", err, c.want)
				}
				if got, _ := s.marks(fsm.Readings); len(got) > 0 || !slices.Equal(logsIn(root), before) {
					t.Errorf("synced %v and logs %v, want none and %v", got, logsIn(root), before)
				}
			})
		})
	}
}

func TestAfterAReshipAnOldTableIsNotTakenForTheNewOneByAForeignCommit(t *testing.T) {
	s, syncer, root := old(t, "n1")
	must(t, os.WriteFile(filepath.Join(root, "demo/readings", delta.Name(3)), []byte(`{"commitInfo":{}}`), 0o600))
	s.edition, s.version[fsm.Readings] = 7, 3
	y := syncer(s)
	leading(s, y)
	st := waitFor(t, y, "a stop", inState(cloudsync.Stopped))
	if want := fmt.Sprint("commit 3 of demo/readings/: ", cloudsync.ErrEdition); st.LastError != want {
		t.Errorf("the leader says %q, want %q", st.LastError, want)
	}
}

func TestACommitIntoTheOldTablesDuringAReshipMarksNothing(t *testing.T) {
	s := newSite(t)
	bucket, root := bucketIn(t)
	empty, _ := bucketIn(t)
	y := newSyncer(s, "n1", seam{bucket, func(name string, put func() error) error {
		if isCommit(name, "readings", 1) {
			return errors.Join(put(), reship(s, empty))
		}
		return put()
	}})
	leading(s, y)
	s.post(10)
	if err := y.Sync(t.Context()); !errors.Is(err, cloudsync.ErrEdition) {
		t.Errorf("Sync = %v, want %v", err, cloudsync.ErrEdition)
	}
	sound(t, root)
}
