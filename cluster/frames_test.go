package cluster_test

import (
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"skerry/cluster"
	"skerry/fsm"
	"skerry/internal/clustertest"
)

func TestFramesAreThinnedToOneOfEachCameraAndStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := clustertest.Open(t, 1, nil).Nodes[0]
		time.Sleep(m.Wall().Truncate(time.Minute).Add(61 * time.Second).Sub(m.Wall())) // of the bubble's clock
		begin := m.Wall().UnixMicro() - 1e6
		for i := range byte(18) { // six a minute, of two cameras in turn
			m.MustPropose(&fsm.FrameCommand{Key: fsm.Key{i + 1}, Device: fmt.Sprint("cam-", i%2), Resource: "motion", Width: 1, Height: 1, JPEG: []byte{i}})
			if i%4 == 3 {
				m.MustPropose(&fsm.CutCommand{})
			}
			time.Sleep(10 * time.Second)
		}
		view, err := m.View(t.Context(), cluster.Linearizable)
		if err != nil {
			t.Fatal(err)
		}
		second, _ := fsm.NewFilter("*-1", "")
		for want, q := range map[string]cluster.FrameQuery{
			"[1 2 7 8 13 14]":   {Step: 60e6},
			"[18 17 12 11 6 5]": {Step: 60e6, Descending: true},
			"[8 14]":            {Step: 60e6, Filter: second, From: begin + 60e6},
			"[18 16 14 12 10]":  {Filter: second, After: 8, Descending: true},
		} {
			var got []fsm.Seq
			for q.To, q.Limit = math.MaxInt64, 1; ; {
				page, err := view.Frames(t.Context(), q)
				if err != nil {
					t.Fatal(err)
				}
				if len(page) == 0 {
					break
				}
				got, q.Cursor = append(got, page[0].Seq), page[0].Seq
			}
			if fmt.Sprint(got) != want {
				t.Errorf("%+v: %v, want %s", q, got, want)
			}
		}
	})
}
