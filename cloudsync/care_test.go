package cloudsync_test

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"skerry/cloudsync"
	"skerry/cloudsync/delta"
	"skerry/cloudsync/target"
	"skerry/fsm"
)

const day = 24 * time.Hour

// filesIn are the data files of a table that are in the bucket, in it or not.
func filesIn(tb testing.TB, root, table string) []string {
	tb.Helper()
	return glob(tb, root, "demo", table, "data", "*", "*.parquet")
}

// days ships n files a day.
func days(tb testing.TB, s *site, y *cloudsync.Syncer, count, n int) {
	tb.Helper()
	for range count {
		for range n {
			s.post(10)
			s.snap(1)
			s.cut()
			synced(tb, y)
		}
		s.later += day
	}
}

func TestSmallFilesOfADateThatIsOverBecomeOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		bucket, root := bucketIn(t)
		y := newSyncer(s, "n1", aged{bucket})
		leading(s, y)
		days(t, s, y, 3, 5)
		after(time.Hour)
		r := sound(t, root)
		for _, stream := range []fsm.Stream{fsm.Readings, fsm.Frames} {
			if got := r.Tables[stream].Files; got != 1+1+5 {
				t.Errorf("%s have %d files, want one for each date that is over and five of today", stream, got)
			}
		}
		if got := len(filesIn(t, root, "readings")); got != 15+2 {
			t.Errorf("%d files are there, want also those that readers may still need", got)
		}
		after(8 * day)
		if got := len(filesIn(t, root, "readings")); got != 1+1+5 {
			t.Errorf("%d files are there after eight days, want those in the table", got)
		}
		s.post(10)
		synced(t, y)
		sound(t, root)
	})
}

// thin is a bucket over a link so slow that nobody merges.
type thin struct{ target.Target }

func (thin) Limit() int64 { return 1 }

// A leader puts small files into one and ends before its commit. The next one, which merges nothing,
// removes that file, and its request arrives when a third one has done the same work again.
func TestALateDeleteTakesNothingThatAnotherLeaderCommitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		bucket, root := bucketIn(t)
		stopped := false
		var stop func()
		first := newSyncer(s, "n1", seam{aged{bucket}, func(name string, put func() error) error {
			if stopped {
				return errLost
			}
			if err := put(); err != nil {
				return err
			}
			stopped = strings.Contains(name, "readings/data/2026-11-21/1-30-")
			return nil
		}})
		stop = leading(s, first)
		days(t, s, first, 2, 3)
		after(time.Hour)
		stop()
		if !stopped {
			t.Fatal("no small files were put into one")
		}
		s.elect()
		late := make(chan struct{})
		second := newSyncer(s, "n2", thin{watched{Target: aged{bucket}, remove: func(_ string, remove func() error) error {
			<-late
			return remove()
		}}})
		stop = leading(s, second)
		after(time.Hour)
		s.elect()
		third := newSyncer(s, "n3", aged{bucket})
		leading(s, third)
		after(time.Hour)
		close(late)
		stop()
		if r := sound(t, root); r.Tables[fsm.Readings].Files != 4 {
			t.Errorf("the table has %d files, want one of the first date and three of today", r.Tables[fsm.Readings].Files)
		}
	})
}

func TestALeaderBeginsAtACheckpointWhereTheLogWasCut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		bucket, root := bucketIn(t)
		y := newSyncer(s, "n1", aged{bucket})
		stop := leading(s, y)
		days(t, s, y, 3, 40)
		after(time.Hour)
		log := filepath.Join(root, "demo/readings")
		hint, err := os.ReadFile(filepath.Join(log, delta.LastCheckpoint))
		if err != nil {
			t.Fatal(err)
		}
		commits, err := filepath.Glob(filepath.Join(log, "_delta_log", "*.json"))
		if err != nil {
			t.Fatal(err)
		}
		r := sound(t, root)
		cut := 0
		for _, c := range commits {
			if checkpoint := only(t, log, "_delta_log", "*.checkpoint.parquet"); filepath.Base(c) < filepath.Base(checkpoint)[:20] {
				remove(t, c)
				cut++
			}
		}
		if cut < 100 {
			t.Fatalf("%d commits are before the checkpoint that %s names", cut, hint)
		}
		if again := sound(t, root); again.Tables[fsm.Readings].Rows != r.Tables[fsm.Readings].Rows || again.Tables[fsm.Readings].Files != r.Tables[fsm.Readings].Files {
			t.Errorf("the table has %+v, before its log was cut %+v", again.Tables[fsm.Readings], r.Tables[fsm.Readings])
		}
		stop()
		for _, marks := range []string{"known", "lost"} {
			if marks == "lost" {
				s.forget(fsm.Readings, nil, 0)
			}
			s.elect()
			y = newSyncer(s, "n2", aged{bucket})
			stop := leading(s, y)
			s.post(10)
			synced(t, y)
			after(time.Hour)
			stop()
			sound(t, root)
		}
	})
}

func commitOf(tb testing.TB, root, table string, n int64) *delta.Commit {
	tb.Helper()
	b, err := os.ReadFile(filepath.Join(root, "demo", table, delta.Name(n)))
	if err != nil {
		tb.Fatal(err)
	}
	c, err := delta.Decode(b)
	if err != nil {
		tb.Fatal(err)
	}
	return c
}

func glob(tb testing.TB, pattern ...string) []string {
	tb.Helper()
	found, err := filepath.Glob(filepath.Join(pattern...))
	if err != nil {
		tb.Fatal(err)
	}
	return found
}

func TestAFileThatIsGoneDoesNotKeepTheOthersFromBeingLookedAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		bucket, root := bucketIn(t)
		var gets atomic.Int32
		y := newSyncer(s, "n1", counted{aged{bucket}, "/data/", &gets})
		leading(s, y)
		days(t, s, y, 3, 5)
		remove(t, only(t, root, "demo/readings/data/2026-11-21/11-20-*.parquet"))
		s.eraseUpTo("pump-1", 150, 0)
		after(time.Hour)
		if got := verify(t, root).Tables[fsm.Readings].Files; got != 3+1+5 {
			t.Errorf("the table has %d files, want the one that is gone and those beside it, one of the second day and five of today", got)
		}
		for _, path := range inTable(t, root, "readings") {
			if !exists(t, path) {
				continue
			}
			for _, row := range rowsIn(t, path) {
				if row.Device != nil && *row.Device == "pump-1" {
					t.Fatalf("reading %d is still in %s", row.Seq, path)
				}
			}
		}
		if s.clean[fsm.Readings] != 0 {
			t.Error("the site was told that no erased row is left")
		}
		if st, err := y.Status(t.Context()); err != nil || !strings.Contains(st.Tables[fsm.Readings].CareError, "cannot be read: 1") {
			t.Errorf("status = %+v, %v, want what keeps the erasure from its end", st, err)
		}
		before := gets.Load()
		after(5 * time.Hour)
		if n := gets.Load() - before; n > 2 {
			t.Errorf("data files were read %d times in five hours in which nothing came", n)
		}
	})
}

// counted counts what is read of objects with a word in their name.
type counted struct {
	target.Target
	word string
	gets *atomic.Int32
}

func (c counted) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if strings.Contains(name, c.word) {
		c.gets.Add(1)
	}
	return c.Target.Get(ctx, name)
}

// inTable are the files that a table's log adds up to.
func inTable(tb testing.TB, root, table string) []string {
	tb.Helper()
	files := map[string]bool{}
	for n := range glob(tb, root, "demo", table, "_delta_log", "*.json") {
		c := commitOf(tb, root, table, int64(n))
		for _, r := range c.Removes {
			delete(files, r.Path)
		}
		for _, a := range c.Adds {
			files[a.Path] = true
		}
	}
	var paths []string
	for path := range files {
		paths = append(paths, filepath.Join(root, "demo", table, path))
	}
	return paths
}

func TestReplacedFilesStayForAWeekWhateverTheClockSaid(t *testing.T) {
	for name, clock := range map[string]time.Time{
		"never set": time.Unix(1000, 0), "years ahead": time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(start)) // a bubble begins in the year 2000
				s := newSite(t)
				bucket, root := bucketIn(t)
				y := newSyncer(s, "n1", aged{bucket})
				leading(s, y)
				s.post(10)
				synced(t, y)
				old := commitOf(t, root, "readings", 1).Adds[0].Path
				putCommit(t, bucket, 2, &delta.Commit{
					Info:    &delta.CommitInfo{Operation: "OPTIMIZE"},
					Removes: []delta.Remove{{Path: old, DeletionTimestamp: clock.UnixMilli()}}, Adds: []delta.Add{{Path: "part-0.parquet"}},
				})
				after(6 * day)
				if !exists(t, filepath.Join(root, "demo/readings", old)) {
					t.Error("it was removed, and somebody may be reading the table as it was")
				}
				after(2 * day)
				if exists(t, filepath.Join(root, "demo/readings", old)) {
					t.Error("it is still there")
				}
			})
		})
	}
}

func TestWhatTheCareFindsOfOneTableLeavesTheOthersAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		bucket, root := bucketIn(t)
		y := newSyncer(s, "n1", bucket)
		leading(s, y)
		s.post(10)
		synced(t, y)
		file := commitOf(t, root, "readings", 1).Adds[0]
		putCommit(t, bucket, 2, &delta.Commit{Info: &delta.CommitInfo{Operation: "DELETE"}, Removes: []delta.Remove{{Path: file.Path, DataChange: true}}})
		after(11 * time.Minute)
		s.snap(1)
		s.cut()
		after(time.Minute)
		st, err := y.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if frames := st.Tables[fsm.Frames]; frames.Synced != 1 || frames.LastError != "" || !st.Tables[fsm.Readings].Stopped {
			t.Errorf("the tables say %+v", st.Tables)
		}
	})
}

func TestALogThatBeginsAtACheckpointOfSeveralPartsGoesOn(t *testing.T) {
	s := newSite(t)
	bucket, root := bucketIn(t)
	y := newSyncer(s, "n1", bucket)
	stop := leading(s, y)
	for range 3 {
		s.post(10)
		synced(t, y)
	}
	stop()
	first := commitOf(t, root, "readings", 0)
	var adds []delta.Add
	for n := range int64(4) {
		adds = append(adds, commitOf(t, root, "readings", n).Adds...)
	}
	log := filepath.Join(root, "demo/readings")
	part := func(part int, actions ...delta.Action) {
		f, err := os.Create(filepath.Join(log, delta.Part{Version: 3, Part: part, Parts: 2}.Name()))
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		w := delta.NewCheckpointWriter(f)
		for _, a := range actions {
			if err := w.Write(a); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
	}
	txn := delta.Txn{AppID: "demo", Version: 3}
	part(1, delta.Action{Protocol: first.Protocol}, delta.Action{MetaData: first.MetaData}, delta.Action{Txn: &txn}, delta.Action{Add: &adds[0]})
	part(2, delta.Action{Add: &adds[1]}, delta.Action{Add: &adds[2]})
	if err := os.WriteFile(filepath.Join(log, delta.LastCheckpoint), []byte(`{"version":3,"size":6,"parts":2}`), 0o644); err != nil {
		t.Fatal(err)
	}
	for n := range int64(4) {
		remove(t, filepath.Join(log, delta.Name(n)))
	}
	s.forget(fsm.Readings, nil, 0)
	s.elect()
	y = newSyncer(s, "n2", bucket)
	leading(s, y)
	s.post(10)
	synced(t, y)
	if got := sound(t, root).Tables[fsm.Readings].Rows; got != 40 {
		t.Errorf("the table has %d rows, want 40", got)
	}
}
