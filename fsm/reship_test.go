package fsm_test

import (
	"fmt"
	"testing"

	"skerry/fsm"
)

func TestReship_MakesGapsOfWhatWasDroppedAndKeepsTheRestUntilItIsShippedAgain(t *testing.T) {
	r := stack(t)
	r.one(fsm.RaiseLevel{Level: fsm.NewestLevel}.InTerm(r.term))
	r.one(fsm.RetainCommand{From: 11, Reason: "full"}.InTerm(r.term))
	r.synced(fsm.Readings, 11, 30)
	r.synced(fsm.Frames, 1, 4)
	r.one(fsm.RetainCommand{From: 21}.InTerm(r.term))
	r.one(fsm.RetainCommand{Stream: fsm.Frames, From: 3}.InTerm(r.term))
	for _, c := range []struct {
		name   string
		cmd    fsm.Command
		want   fsm.Code
		synced string
	}{
		{"the order", fsm.ReshipCommand{To: 7}, fsm.Stored, "[]"},
		{"a late mark of the old tables", fsm.SyncedCommand{Term: r.term, First: 21, Last: 30, Version: 9}, fsm.Precondition, "[]"},
		{"a late drop of what only they have", fsm.RetainCommand{Term: r.term, From: 31}, fsm.BadRange, "[]"},
		{"a mark of the new tables", fsm.SyncedCommand{Term: r.term, First: 21, Last: 30, Version: 2, Edition: 7}, fsm.Stored, "[{21 30}]"},
		{"the order again", fsm.ReshipCommand{To: 7}, fsm.Stored, "[{21 30}]"},
		{"another order that comes late", fsm.ReshipCommand{To: 8}, fsm.Precondition, "[{21 30}]"},
	} {
		if got, synced := r.one(c.cmd).Code, fmt.Sprint(r.a.Synced(fsm.Readings)); got != c.want || synced != c.synced {
			t.Errorf("%s: code %d and synced %s, want %d and %s", c.name, got, synced, c.want, c.synced)
		}
		r.reopen()
	}
	const why = "dropped before these tables began"
	want := []fsm.Gap{{Seq: 1, First: 1, Last: 20, Count: 20, Reason: why}, {Seq: 2, Stream: fsm.Frames, First: 1, Last: 2, Count: 2, Reason: why}}
	if got := r.b.Gaps(); !equal(got, want) || r.b.Lost(fsm.Readings) != 20 {
		t.Errorf("gaps %+v with %d readings, want %+v", got, r.b.Lost(fsm.Readings), want)
	}
	golden(t, "reshipped", snapshot(t, r.b)[:512]) // the single values
}
