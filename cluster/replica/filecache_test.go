package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"skerry/fsm"
)

func TestACacheKeepsWhatFitsWhileItIsAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, reads := fileCache[int]{most: 10 * bytesOfEntry}, 0
		ask := func(files fsm.Seq) {
			for first := range files {
				_, _ = c.get(cacheKey{cut: fsm.Cut{First: first}}, func() (int, int, error) { reads++; return 0, bytesOfEntry, nil })
			}
		}
		ask(5)
		if ask(20); reads != 20 || len(c.kept) != 5 {
			t.Errorf("%d reads and %d kept, want 20 and 5", reads, len(c.kept))
		}
		time.Sleep(cachedFor) // of the bubble's clock
		if synctest.Wait(); len(c.kept) != 0 {
			t.Errorf("%d are kept though nobody asks", len(c.kept))
		}
	})
}
