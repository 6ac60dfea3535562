package cloudsync_test

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"skerry/cloudsync/target"
	"skerry/fsm"
)

func TestShippedRowsAreInDoubtWhileTheirTableIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, syncer, root := old(t, "n1")
		y := syncer(s)
		check := func(when string, want bool) {
			t.Helper()
			after(6 * time.Minute)
			if got := y.InDoubt(fsm.Readings); got != want {
				t.Errorf("%s: InDoubt = %v, want %v", when, got, want)
			}
		}
		check("before a look", true)
		s.elect()
		leading(s, y)
		check("with the table", false)
		log, away := filepath.Join(root, "demo/readings/_delta_log"), filepath.Join(root, "away")
		must(t, os.Rename(log, away))
		s.post(1)
		s.cut()
		check("without it", true)
		must(t, os.Rename(away, log))
		check("when it is back", false)
	})
}

func TestABucketThatIsOnlyOutOfReachIsNotInDoubt(t *testing.T) {
	for err, want := range map[error]bool{errLost: false, target.ErrRefused: false, target.ErrNoBucket: true} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t)
			bucket, _ := bucketIn(t)
			y := newSyncer(s, "n1", seam{bucket, func(string, func() error) error { return err }})
			leading(s, y)
			after(time.Minute)
			if got := y.InDoubt(fsm.Readings); got != want {
				t.Errorf("after %q: InDoubt = %v, want %v", err, got, want)
			}
		})
	}
}
