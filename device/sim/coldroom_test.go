package sim_test

import (
	"testing"
	"time"

	"skerry/device/sim"
)

// start is when virtual time begins.
var start = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

func TestVisitsAreFortyToNinetySecondsApart(t *testing.T) {
	visits := sim.Visits{Seed: 1, Start: start}
	times := visits.Between(start, start.Add(24*time.Hour))
	for i, at := range times[1:] {
		if gap := at.Sub(times[i]); gap < 40*time.Second || gap > 90*time.Second {
			t.Fatalf("got %s after visit %d", gap, i)
		}
		if stayed, ok := visits.Inside(at.Add(time.Second)); !ok || stayed != time.Second {
			t.Fatalf("got %s, %t a second after %s, want somebody inside", stayed, ok, at)
		}
	}
}

func TestTheColdRoomWarmsUpAfterVisitsOnly(t *testing.T) {
	s, visits := newSite(7), sim.Visits{Seed: 7, Start: start}
	simulateWithPast(t, s, sim.Config{Seed: 7, Devices: 1, Every: time.Second, Visits: visits}, time.Hour, 5*time.Minute)
	opened := make(map[time.Time]bool) // by visit
	var at time.Time
	for _, r := range s.history {
		at = time.UnixMicro(r.Time)
		earlier := visits.Between(at.Add(-time.Hour), at)
		visit := earlier[len(earlier)-1]
		since, v := at.Sub(visit), r.Value.Number
		switch {
		case r.Resource == "door" && r.Value.Flag:
			opened[visit] = since < sim.Stay
		case r.Resource != "temperature":
		case since > 10*time.Second && since < 25*time.Second && v < -16, since > 2*time.Minute && (v < -19 || v > -17):
			t.Fatalf("got %v degrees %s after a visit", v, since)
		}
	}
	if at.Before(start) {
		t.Fatalf("got the last reading at %s, want it after the start", at)
	}
	for _, visit := range visits.Between(start.Add(-time.Hour), start) {
		if !opened[visit] {
			t.Errorf("the door was not open for just the visit at %s", visit)
		}
	}
}
