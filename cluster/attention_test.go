package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"skerry/cluster"
	"skerry/fsm"
	"skerry/internal/clustertest"
)

func TestADeviceIsSilentByItsOwnRhythm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.UnixMicro(fsm.ClockSet))) // the clock of a bubble begins in 2000
		m := clustertest.Open(t, 1, nil).Nodes[0]
		post := func(devices ...string) {
			for _, device := range devices {
				m.MustPropose(clustertest.Reading(t, device, "t", m.Wall().UnixMicro(), 1))
			}
		}
		m.MustPropose(&fsm.FrameCommand{Key: fsm.Key{1}, Device: "camera", Resource: "motion", Width: 1, Height: 1, JPEG: []byte{1}})
		m.MustPropose(&fsm.CreateTaskCommand{ID: "count", Spec: fsm.TaskSpec{Kind: "count", Device: "quick", Resource: "t", Every: 60e6, OutputDevice: "counts", OutputResource: "t"}})
		post("once")
		for i := range 63 {
			if post("quick", "camera", "counts", fsm.SiteDevice); i%60 < 3 { // a burst every ten minutes
				post("slow")
			}
			time.Sleep(10 * time.Second) // of the bubble's clock
		}
		m.MustPropose(&fsm.CutCommand{})
		check := func() {
			t.Helper()
			view, err := m.View(t.Context(), cluster.Linearizable)
			if err != nil {
				t.Fatal(err)
			}
			for later, want := range map[time.Duration]string{0: "", 20 * time.Minute: "quick ", time.Hour: "quick slow ", 80 * time.Hour: "quick slow once "} {
				a, err := view.Attention(t.Context(), m.Wall().Add(later).UnixMicro())
				got := ""
				for _, c := range a.Concerns {
					got += c.Device + " "
				}
				if err != nil || got != want || a.Devices != 6 {
					t.Errorf("after %s: %+v (%v), want %q of 6", later, a, err, want)
				}
			}
		}
		check()
		if err := m.Snapshot(); err != nil { // so that the rows are in a file alone
			t.Fatal(err)
		}
		m.Stop()
		m.Start()
		m.Of().Leader()
		check()
	})
}
