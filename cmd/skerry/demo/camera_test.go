package demo_test

import (
	"testing"
	"time"

	"skerry/cmd/skerry/demo"
	"skerry/device/camera"
	"skerry/device/sim"
)

func TestAGatewayKeepsOnePictureOfEachVisit(t *testing.T) {
	visits := sim.Visits{Seed: 1, Start: time.Unix(1_800_000_000, 0)}
	var detector camera.Detector
	var tracker camera.Tracker
	got, end := 0, visits.Start.Add(2*time.Minute)
	for at := visits.Start; at.Before(end); at = at.Add(500 * time.Millisecond) {
		picture, err := camera.Decode(demo.JPEG(visits, at))
		if err != nil {
			t.Fatal(err)
		}
		if event, over := tracker.Observe(camera.Frame{Time: at}, detector.Look(camera.Shrink(picture))); over {
			got++
			if _, ok := visits.Inside(event.Key.Time); !ok {
				t.Errorf("got a picture of the empty room at %s", event.Key.Time)
			}
		}
	}
	if want := len(visits.Between(visits.Start, end)); got != want {
		t.Errorf("got %d pictures, want %d", got, want)
	}
}
