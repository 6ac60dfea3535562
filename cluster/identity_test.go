package cluster_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"skerry/cluster"
	"skerry/internal/clustertest"
	"skerry/internal/memdisk"
)

// rotAll flips a bit of each copy in a file.
func rotAll(tb testing.TB, d *memdisk.Disk, name string) {
	tb.Helper()
	b, err := memdisk.ReadFile(d, name, 1<<20)
	if err != nil {
		tb.Fatal(err)
	}
	for at := range int64(len(b)) {
		if at%4096 == 30 {
			d.Corrupt(name, at, 3)
		}
	}
}

func TestANodeWithoutIdentityComesBackAsAnotherByItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 3, nil)
		post(t, s, 0, 30)
		noted(s)
		m := s.Followers()[0]
		was := id(t, m)
		m.Stop()
		rotAll(t, m.Disk, "identity")
		m.Start()
		s.Wait("another server in its place", func() bool {
			members := s.Leader().Members()
			for _, member := range members {
				if member.ID == string(was) || (member.Role != "voter" && member.Role != "leader") {
					return false
				}
			}
			return len(members) == 3
		})
		wantCount(t, s, 30)
		if got := m.Disk.Names("aside/" + string(was) + "/"); len(got) == 0 {
			t.Error("nothing was set aside")
		}
	})
}

func TestTheOnlyServerWithoutIdentityIsRefusedAndNotTouched(t *testing.T) {
	d := memdisk.New()
	n, err := cluster.Open(inMemory(d))
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	rotAll(t, d, "identity")
	before := strings.Join(d.Names(""), " ")
	wantRefused(t, inMemory(d), "move the directory away and restore the site from a snapshot file")
	if after := strings.Join(d.Names(""), " "); after != before {
		t.Errorf("the files are %s, and were %s", after, before)
	}
}

func TestADamagedListOfServersIsWrittenAnew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clustertest.Open(t, 3, nil)
		post(t, s, 0, 3)
		noted(s)
		m := s.Followers()[0]
		m.Stop()
		rotAll(t, m.Disk, "seen")
		rotten := string(content(t, m, "seen"))
		m.Start()
		s.Wait("a list that is right again", func() bool {
			return string(content(t, m, "seen")) != rotten && m.Status().Scrub.Rot.Identity == cluster.RotCount{Found: 1, Repaired: 1}
		})
	})
}
