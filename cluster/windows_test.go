package cluster_test

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"skerry/cluster"
	"skerry/fsm"
	"skerry/internal/clustertest"
)

// Windows over files and memory are what a search of all readings gives, for
// all aggregates, whatever the order of times, for any size of page.
func TestWindowsAreWhatTheReadingsSay(t *testing.T) {
	const readings, parts = 800, 5
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	synctest.Test(t, func(t *testing.T) {
		random := rand.New(rand.NewPCG(seed, 0))
		m := clustertest.Open(t, 1, nil).Nodes[0]
		for part := range parts {
			for i := range readings / parts {
				// From before 1970, mostly as devices send, with late and equal times.
				micros := (int64(part*400+random.IntN(800)) - 300) * 1e6
				kind := random.IntN(6)
				if part%2 == 1 { // files of flags alone, and of numbers alone
					kind = 2 * (part - 1)
				}
				m.MustPropose(valued(t, random, kind, fmt.Sprint(part, i), micros))
				time.Sleep(100 * time.Millisecond) // of the bubble's clock
			}
			if part < parts-1 {
				m.MustPropose(&fsm.CutCommand{})
			}
		}
		view, err := m.View(context.Background(), cluster.Linearizable)
		if err != nil {
			t.Fatal(err)
		}
		all, err := view.After(context.Background(), 0, readings)
		if err != nil || len(all) != readings {
			t.Fatalf("%d readings (%v)", len(all), err)
		}
		lists := [][]cluster.Aggregate{{cluster.Avg, cluster.Min, cluster.Max}, {cluster.Avg, cluster.Last}, {cluster.Increase, cluster.Count}}
		for a := range cluster.Aggregates {
			lists = append(lists, []cluster.Aggregate{cluster.Aggregate(a)})
		}
		for _, q := range []cluster.WindowQuery{
			{From: -200_500_000, To: 1_200_500_000},
			{From: all[250].Received, To: all[700].Received, ByReceived: true},
		} {
			q.Device, q.Resource = "pump-7", "temperature"
			series := inOrder(all, q.ByReceived)
			checkChanges(t, view, q, series)
			for _, q.Aggregates = range lists {
				for _, q.Step = range []int64{1_000_000, 7_000_000, 60_000_000, 3600_000_000} {
					q.Limit = 1 + random.IntN(40)
					checkWindows(t, view, q, series)
				}
			}
		}
	})
}

// valued is one random reading: by kind a flag, a text, bytes, or else a number.
func valued(tb testing.TB, random *rand.Rand, kind int, id string, micros int64) fsm.Command {
	tb.Helper()
	value := fsm.NumberValue(random.NormFloat64())
	switch kind {
	case 0:
		value = fsm.FlagValue(random.IntN(2) == 1)
	case 1:
		value = fsm.TextValue(id)
	case 2:
		value = fsm.DataValue([]byte(id))
	}
	return clustertest.Valued(tb, "pump-7", "temperature", micros, value)
}

func allWindows(tb testing.TB, view *cluster.View, q cluster.WindowQuery) (list []cluster.Window) {
	tb.Helper()
	for {
		page, err := view.Windows(context.Background(), q)
		if err != nil {
			tb.Fatal(err)
		}
		if len(page.Windows) > q.Limit || len(page.Windows) < q.Limit && page.Next != "" {
			tb.Fatalf("a page of %d windows, limit %d, next %q", len(page.Windows), q.Limit, page.Next)
		}
		for _, w := range page.Windows {
			if n := len(list); n > 0 && list[n-1].Start >= w.Start {
				tb.Fatalf("window %d after %d", w.Start, list[n-1].Start)
			}
			list = append(list, w)
		}
		if q.Cursor = page.Next; q.Cursor == "" {
			return list
		}
	}
}

// inOrder sorts readings that are in seq order by their time, or by when they were received.
func inOrder(all []fsm.Reading, byReceived bool) []fsm.Reading {
	all = slices.Clone(all)
	for i := range all {
		if byReceived {
			all[i].Time = all[i].Received
		}
	}
	slices.SortStableFunc(all, func(a, b fsm.Reading) int { return cmp.Compare(a.Time, b.Time) })
	return all
}

// plainWindow is all that a window has.
type plainWindow struct {
	values   []fsm.Value
	numbers  []float64
	increase float64
}

// windowsOf does what the documentation says, one reading after the other.
func windowsOf(series []fsm.Reading, q cluster.WindowQuery) map[int64]plainWindow {
	allKinds := slices.Contains(q.Aggregates, cluster.Count) || slices.Contains(q.Aggregates, cluster.Last)
	windows, before := map[int64]plainWindow{}, math.NaN()
	for _, r := range series {
		start := int64(math.Floor(float64(r.Time)/float64(q.Step))) * q.Step
		w, x := windows[start], r.Value.Number
		if r.Value.Flag {
			x = 1
		}
		number := r.Value.Kind == fsm.Number || r.Value.Kind == fsm.Flag
		if number {
			if x >= before {
				w.increase += x - before
			} else if x < before {
				w.increase += max(x, 0)
			}
			w.numbers, before = append(w.numbers, x), x
		}
		if q.From <= r.Time && r.Time < q.To && (number || allKinds) {
			w.values = append(w.values, r.Value)
			windows[start] = w
		}
	}
	return windows
}

func (w plainWindow) value(a cluster.Aggregate) fsm.Value {
	all := map[cluster.Aggregate]fsm.Value{cluster.Count: fsm.NumberValue(float64(len(w.values))), cluster.Last: w.values[len(w.values)-1]}
	if len(w.numbers) > 0 {
		sum := new(big.Float).SetPrec(500)
		for _, x := range w.numbers {
			sum.Add(sum, big.NewFloat(x))
		}
		mean, _ := sum.Quo(sum, big.NewFloat(float64(len(w.numbers)))).Float64()
		all[cluster.Avg], all[cluster.Increase] = fsm.NumberValue(mean), fsm.NumberValue(w.increase)
		all[cluster.Min], all[cluster.Max] = fsm.NumberValue(slices.Min(w.numbers)), fsm.NumberValue(slices.Max(w.numbers))
	}
	return all[a]
}

func checkWindows(tb testing.TB, view *cluster.View, q cluster.WindowQuery, series []fsm.Reading) {
	tb.Helper()
	got, want := allWindows(tb, view, q), windowsOf(series, q)
	if len(got) != len(want) || len(got) == 0 {
		tb.Fatalf("%+v: %d windows, want %d", q, len(got), len(want))
	}
	for _, w := range got {
		for _, a := range q.Aggregates {
			if said := want[w.Start]; w.Count != len(said.values) || !sameValue(w.Value(a), said.value(a)) {
				tb.Fatalf("%+v: %+v, want %s of %+v", q, w, cluster.Aggregates[a], said)
			}
		}
	}
}

func checkChanges(tb testing.TB, view *cluster.View, q cluster.WindowQuery, series []fsm.Reading) {
	tb.Helper()
	curves, err := view.Curves(tb.Context(), []fsm.SeriesName{{Device: q.Device, Resource: q.Resource}}, q)
	if err != nil {
		tb.Fatal(err)
	}
	var got, want []string
	for _, w := range curves[0].Windows {
		got = append(got, fmt.Sprint(w.Start, w.Value(cluster.Last)))
	}
	for i, r := range series {
		if r.Time < q.From {
			want = []string{fmt.Sprint(q.From, r.Value)}
		} else if r.Time < q.To && (i == 0 || !sameValue(r.Value, series[i-1].Value)) {
			want = append(want, fmt.Sprint(r.Time, r.Value))
		}
	}
	if !slices.Equal(got, want) {
		tb.Fatalf("%+v: changes %v, want %v", q, got, want)
	}
}

func sameValue(a, b fsm.Value) bool {
	near := math.Abs(a.Number-b.Number) <= 1e-15*math.Abs(b.Number)+1e-18
	a.Number = b.Number
	return near && reflect.DeepEqual(a, b)
}

func TestTheMeanOfHugeNumbersIsFinite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := clustertest.Open(t, 1, nil).Nodes[0]
		for i, x := range []float64{math.MaxFloat64, math.MaxFloat64, -math.MaxFloat64, 8} {
			m.MustPropose(clustertest.Reading(t, "d", "r", int64(i), x))
		}
		view, err := m.View(context.Background(), cluster.Local)
		if err != nil {
			t.Fatal(err)
		}
		list := allWindows(t, view, cluster.WindowQuery{Device: "d", Resource: "r", To: 3, Step: cluster.MinStep, Limit: 1})
		if want := math.MaxFloat64 / 3; math.Abs(list[0].Value(cluster.Avg).Number-want) > 1e-12*want {
			t.Errorf("mean = %g, want %g", list[0].Value(cluster.Avg).Number, want)
		}
	})
}

// Pages of a file end anywhere among readings of one time.
func TestTheLastOfOneMomentIsTheOneThatEnteredLast(t *testing.T) {
	const packs, records = 6, 1000 // more than a page of a file has
	synctest.Test(t, func(t *testing.T) {
		site := clustertest.Open(t, 1, nil)
		m := site.Nodes[0]
		for pack := range packs {
			batch := clustertest.Reading(t, "d", "r", 0, 0)
			list := &batch.Items[0].Records
			for len(*list) < records {
				*list = append(*list, fsm.Record{Device: "d", Resource: "r", Value: fsm.NumberValue(float64(pack*records + len(*list)))})
			}
			m.MustPropose(batch)
		}
		m.MustPropose(&fsm.CutCommand{})
		view, err := m.View(context.Background(), cluster.Local)
		if err != nil {
			t.Fatal(err)
		}
		site.Wait("the cut's file", func() bool { return len(m.Disk.Names("segments/readings/")) == 1 })
		synctest.Wait() // until it is listed
		list := allWindows(t, view, cluster.WindowQuery{Device: "d", Resource: "r", To: 1, Step: cluster.MinStep, Aggregates: []cluster.Aggregate{cluster.Last}, Limit: 1})
		if len(list) != 1 || list[0].Value(cluster.Last).Number != packs*records-1 || list[0].Count != packs*records {
			t.Errorf("windows %+v, want the last of %d", list, packs*records)
		}
	})
}
