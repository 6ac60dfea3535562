package cloudsync_test

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/parquet-go/parquet-go"

	"skerry/cloudsync"
	"skerry/cloudsync/delta"
	"skerry/fsm"
	"skerry/fsm/segment"
)

func TestACutOfALargerFileGoesUpByItself(t *testing.T) {
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	s := newSite(t)
	bucket, root := bucketIn(t)
	y := newSyncer(s, "n1", bucket)
	s.merged = true
	stop := leading(s, y)
	s.post(100)
	s.snap(3)
	synced(t, y)
	for _, c := range []struct{ local, shipped string }{
		{"readings-1-100.parquet", "demo/readings/data/2026-11-21/1-100-*.parquet"},
		{"frames-1-3.parquet", "demo/frames/data/2026-11-21/1-3-*.parquet"},
	} {
		want, err := os.ReadFile(filepath.Join(s.dir, c.local))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(only(t, root, c.shipped)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s has other rows than the cut (%v)", c.shipped, err)
		}
	}
	stop() // its last file is removed after the commit
	if left, err := os.ReadDir(temp); err != nil || len(left) != 0 {
		t.Errorf("%d files are left in the temporary directory (%v)", len(left), err)
	}
	sound(t, root)
}

func TestCutsOfOneFileGoUpAsOne(t *testing.T) {
	s := newSite(t)
	bucket, root := bucketIn(t)
	y := newSyncer(s, "n1", bucket)
	s.merged = true
	const cuts = 20
	for range cuts {
		s.post(10)
		s.cut()
	}
	leading(s, y)
	synced(t, y)
	if got := sound(t, root).Tables[fsm.Readings]; got.Rows != 10*cuts || got.Files != 1 {
		t.Errorf("%d rows in %d files, want %d in one", got.Rows, got.Files, 10*cuts)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.taken != 1 {
		t.Errorf("the file was read %d times for its %d cuts, want once", s.taken, cuts)
	}
}

func TestADamagedFileIsNotShippedAndTheNodeLooksAtIt(t *testing.T) {
	s := newSite(t)
	bucket, root := bucketIn(t)
	y := newSyncer(s, "n1", bucket)
	s.post(100)
	s.cut()
	cut := s.cuts[fsm.Readings][0]
	path := s.file(fsm.Readings, cut)
	sound, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rotten := bytes.Clone(sound)
	rotten[len(rotten)/3] ^= 1
	if err := os.WriteFile(path, rotten, 0o600); err != nil {
		t.Fatal(err)
	}
	leading(s, y)
	waitFor(t, y, "an error", inState(cloudsync.Retrying))
	if r := verify(t, root); r.Tables[fsm.Readings].Files != 0 {
		t.Errorf("table = %+v, want no file", r.Tables[fsm.Readings])
	}
	s.mu.Lock()
	suspects := len(s.suspects)
	s.mu.Unlock()
	if suspects == 0 || s.suspects[0] != cut {
		t.Errorf("the node was asked to look at %v, want %v", s.suspects, cut)
	}
	if err := os.WriteFile(path, sound, 0o600); err != nil {
		t.Fatal(err)
	}
	synced(t, y)
}

func TestRowsOfAnOlderSkerryGetTheirDay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, err := os.ReadFile("../fsm/segment/testdata/readings-1.parquet")
		if err != nil {
			t.Fatal(err)
		}
		seg, err := segment.Open(bytes.NewReader(file), int64(len(file)))
		if err != nil {
			t.Fatal(err)
		}
		rows, names, err := seg.All()
		if err != nil {
			t.Fatal(err)
		}
		s := newSite(t)
		for i := range rows.Len() {
			s.readings = append(s.readings, rows.Reading(i, names))
		}
		slices.SortFunc(s.readings, func(a, b fsm.Reading) int { return cmp.Compare(a.Seq, b.Seq) })
		s.cuts[fsm.Readings] = []fsm.Cut{seg.Cut()}
		if err := os.WriteFile(s.file(fsm.Readings, seg.Cut()), file, 0o600); err != nil {
			t.Fatal(err)
		}
		bucket, root := bucketIn(t)
		old := &delta.Commit{
			Info: &delta.CommitInfo{Operation: "CREATE TABLE", Skerry: &delta.Info{
				Format: 1, Site: "demo", Stream: "readings", Epoch: delta.Epoch{Incarnation: 1, Lineage: "abcd" + strings.Repeat("0", 28)},
			}},
			Protocol: &delta.Protocol{MinReaderVersion: 1, MinWriterVersion: 2},
			MetaData: &delta.MetaData{ID: "of old", Format: delta.Format{Provider: "parquet"}, SchemaString: delta.SchemaString(delta.ReadingsColumns[:10])},
		}
		putCommit(t, bucket, 0, old)
		y := newSyncer(s, "n1", bucket)
		leading(s, y)
		synced(t, y)
		shipped, err := parquet.ReadFile[struct {
			Day int32 `parquet:"day,date"`
		}](only(t, root, "demo/readings/data/*/*.parquet"))
		if err != nil || len(shipped) == 0 || shipped[0].Day != seg.Cut().Day {
			t.Errorf("the rows say %v, %v, want day %d", shipped, err, seg.Cut().Day)
		}
		after(time.Hour)
		c := commitOf(t, root, "readings", 3)
		if c.MetaData == nil || c.MetaData.ID != "of old" || c.MetaData.Lacks(delta.ReadingsColumns) {
			t.Errorf("the table has %+v", c.MetaData)
		}
	})
}

// oneFile is a node that has merged 30 readings into a file.
type oneFile struct {
	node
	path string
}

func (n oneFile) SegmentFile(_ fsm.Stream, c fsm.Cut) (string, bool) {
	return n.path, c.First == 1 && c.Last == 30
}

func TestMergedFilesCountInTheBacklog(t *testing.T) {
	s := newSite(t)
	for range 3 {
		s.post(10)
		s.cut()
	}
	s.merged = true
	n := oneFile{node{s, "n1"}, filepath.Join(t.TempDir(), "merged")}
	if err := os.WriteFile(n.path, make([]byte, 700), 0o600); err != nil {
		t.Fatal(err)
	}
	y, err := cloudsync.Open(cloudsync.Config{URL: "file://" + t.TempDir()}, n)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := y.Status(t.Context()); err != nil || got.Tables[0].BacklogBytes != 700 {
		t.Errorf("got %+v, %v; want a backlog of 700 bytes", got.Tables, err)
	}
}
