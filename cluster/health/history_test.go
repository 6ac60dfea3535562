package health_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"skerry/cluster/health"
	"skerry/cluster/health/language"
)

func TestAHistorySaysWhatBeganAndEnded(t *testing.T) {
	var h health.History
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	wrongClock := func(s *health.Site) { s.Gateways[0].Report.Clock = "off by 3m" }
	var v health.Verdict
	for minute, change := range []func(*health.Site){
		func(*health.Site) {},
		wrongClock,
		func(s *health.Site) { silence(s, 0); s.Gateways[1].Report.State = "leader" }, // nobody knows of its clock
		func(s *health.Site) { silence(s, 0, 2) },
		wrongClock,
	} {
		s := site(3)
		change(s)
		v = health.Judge(*s)
		h.Follow(&v, start.Add(time.Duration(minute)*time.Minute))
	}
	var got []string
	for _, e := range h.Events() {
		got = append(got, fmt.Sprint(e.Time.Minute(), " ", e.Code, ": ", e.Text))
	}
	want := []string{
		"0 leader: gw-1 leads",
		"1 clock-wrong: the clock of gw-1 is wrong",
		"2 gateway-down: gw-1 does not answer",
		"2 leader: gw-2 leads",
		"3 gateway-down: gw-3 does not answer",
		"3 no-majority: only 1 of 3 gateways answers",
		"4 no-majority: over after 60 s: only 1 of 3 gateways answers",
		"4 gateway-down: over after 2 min: gw-1 does not answer",
		"4 gateway-down: over after 60 s: gw-3 does not answer",
		"4 leader: gw-1 leads",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
	if got := v.Reasons[0].Since; got.Minute() != 1 {
		t.Errorf("the clock is wrong since %s, want minute 1", got)
	}
}

func TestAFullHistoryForgetsTheOldestEvent(t *testing.T) {
	var h health.History
	for i := range health.MaxEvents + 1 {
		h.Add(fmt.Sprint(i), language.Phrase{})
	}
	if got := h.Events(); len(got) != health.MaxEvents || got[0].Code != "1" {
		t.Errorf("%d events from %s on, want %d from 1 on", len(got), got[0].Code, health.MaxEvents)
	}
}
