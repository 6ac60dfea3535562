package fsm_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"pgregory.net/rapid"

	"skerry/fsm"
	"skerry/fsm/segment"
	"skerry/fsm/window"
)

// model is what a site should be, in plain maps and slices.
type model struct {
	g        fsm.Genesis
	now      fsm.LogTime
	received int64
	rows     []fsm.Reading // all of them; row i has seq i+1
	latest   map[fsm.SeriesName]fsm.Reading
	closed   int // rows[:closed] are cut
	frames   []fsm.Frame
	shut     int // frames[:shut] are cut
	keys     map[fsm.Key]modelKey
	synced   [3]map[fsm.Seq]bool // of readings, frames and gaps
	from     fsm.Seq             // of readings: those before are dropped everywhere
	gaps     []fsm.Gap           // all there ever were
	told     int                 // gaps[:told] are closed
	counted  map[fsm.Seq]int     // by reading: which gap counts it
	tasks    map[string]*fsm.Task
	homes    homes
	edition  fsm.Edition
}

type modelKey struct {
	outcome    fsm.Outcome
	content    uint64
	frame      bool
	generation fsm.LogTime // its number
}

const span = 31 * second

func newModel(g fsm.Genesis) *model {
	return &model{g: g, from: 1, latest: map[fsm.SeriesName]fsm.Reading{}, counted: map[fsm.Seq]int{}, keys: map[fsm.Key]modelKey{}, tasks: map[string]*fsm.Task{},
		homes: newHomes(), synced: [3]map[fsm.Seq]bool{{}, {}, {}}}
}

func (m *model) begin(h fsm.Header) {
	m.now, m.received = max(m.now, h.LogTime), h.Received
	maps.DeleteFunc(m.keys, func(_ fsm.Key, k modelKey) bool { return (k.generation+1)*span+window.KnownFor <= m.now })
	if open := m.rows[m.closed:]; len(open) > 0 && open[0].Received/dayMicros != m.received/dayMicros {
		m.closed = len(m.rows)
	}
	if open := m.frames[m.shut:]; len(open) > 0 && open[0].Received/dayMicros != m.received/dayMicros {
		m.shut = len(m.frames)
	}
}

func (m *model) end() {
	if len(m.rows)-m.closed >= int(m.g.CutRows) {
		m.closed = len(m.rows)
	}
}

// admit is the window as the documents tell it.
func (m *model) admit(k fsm.Key, content uint64, former *fsm.FormerKey, born fsm.LogTime, frame bool) (fsm.Outcome, bool) {
	known, ok := m.keys[k]
	more := 1
	if former != nil {
		if more = 2; !ok {
			known, ok = m.keys[former.Key]
			content = former.Content
		}
	}
	if ok {
		if known.frame != frame || known.content != content && known.content != 0 && content != 0 {
			return fsm.Outcome{Code: fsm.Conflict}, false
		}
		known.outcome.Known = true
		return known.outcome, false
	}
	if born > m.now || m.now-born > window.BornWithin {
		return fsm.Outcome{Code: fsm.Expired}, false
	}
	for len(m.keys)+more > int(m.g.WindowBytes/window.KeyBytes) {
		oldest := m.now
		for _, known := range m.keys {
			oldest = min(oldest, known.generation)
		}
		if (oldest+1)*span+window.BornWithin > m.now {
			return fsm.Outcome{Code: fsm.WindowFull}, false
		}
		maps.DeleteFunc(m.keys, func(_ fsm.Key, known modelKey) bool { return known.generation == oldest })
	}
	return fsm.Outcome{}, true
}

func (m *model) remember(k fsm.Key, content uint64, former *fsm.FormerKey, o fsm.Outcome, frame bool) {
	m.keys[k] = modelKey{o, content, frame, m.now / span}
	if former != nil {
		m.keys[former.Key] = modelKey{o, former.Content, frame, m.now / span}
	}
}

func (m *model) store(records []fsm.Record, waited int64) fsm.Seq {
	first := fsm.Seq(len(m.rows) + 1)
	for _, r := range records {
		t := r.Time
		if r.Relative {
			t += m.received - waited
		}
		x := fsm.Reading{Seq: fsm.Seq(len(m.rows) + 1), Device: r.Device, Resource: r.Resource,
			Unit: r.Unit, Time: t, Received: m.received, Value: r.Value}
		m.rows = append(m.rows, x)
		name := fsm.SeriesName{Device: r.Device, Resource: r.Resource}
		if was, ok := m.latest[name]; !ok || m.newer(x, was, waited) {
			m.latest[name] = x
		}
	}
	return first
}

// newer is how the latest reading is found, as the documents tell it. The
// leader always knows the time here.
func (m *model) newer(x, was fsm.Reading, waited int64) bool {
	counts := func(r fsm.Reading) int64 {
		if time.UnixMicro(r.Time).UTC().Year() <= 2000 || r.Time > r.Received {
			return r.Received
		}
		return r.Time
	}
	return counts(x) >= counts(was) || counts(x) >= m.received-waited || counts(was) > m.received+2*minute
}

func (m *model) apply(cmd fsm.Command, term uint64) []fsm.Outcome {
	switch c := cmd.(type) {
	case *fsm.Batch:
		var out []fsm.Outcome
		for _, it := range c.Items {
			o, ok := m.admit(it.Key, it.Content, it.Former, c.Born, false)
			if ok && c.If != nil && !m.met(*c.If) {
				o, ok = fsm.Outcome{Code: fsm.Precondition}, false
			}
			if ok {
				o = fsm.Outcome{Code: fsm.Stored, First: m.store(it.Records, c.Waited)}
				m.remember(it.Key, it.Content, it.Former, o, false)
			}
			out = append(out, o)
		}
		return out
	case *fsm.FrameCommand:
		o, ok := m.admit(c.Key, c.Content, c.Former, c.Born, true)
		if ok {
			m.frames = append(m.frames, fsm.Frame{Seq: fsm.Seq(len(m.frames) + 1), Received: m.received})
			o = fsm.Outcome{Code: fsm.Stored, First: fsm.Seq(len(m.frames))}
			m.remember(c.Key, c.Content, c.Former, o, true)
		}
		return []fsm.Outcome{o}
	}
	return []fsm.Outcome{m.rare(cmd, term)}
}

func (m *model) rare(cmd fsm.Command, term uint64) fsm.Outcome {
	switch c := cmd.(type) {
	case fsm.CutCommand:
		known := m.closed == len(m.rows) && m.shut == len(m.frames)
		m.closed, m.shut = len(m.rows), len(m.frames)
		return fsm.Outcome{Code: fsm.Stored, Known: known}
	case fsm.SyncedCommand:
		closed := []int{m.closed, m.shut, m.told}[c.Stream]
		if c.Term != term {
			return fsm.Outcome{Code: fsm.WrongTerm}
		}
		if c.Edition != m.edition {
			return fsm.Outcome{Code: fsm.Precondition}
		}
		if c.First < 1 || c.First > c.Last || int(c.Last) > closed {
			return fsm.Outcome{Code: fsm.BadRange}
		}
		for seq := c.First; seq <= c.Last; seq++ {
			if i, ok := m.counted[seq]; ok && c.Stream == fsm.Readings {
				m.gaps[i].Count-- // no gap was told to the bucket
				delete(m.counted, seq)
			}
			m.synced[c.Stream][seq] = true
			for row := range m.counted {
				if c.Stream == fsm.Gaps && m.counted[row] == int(seq)-1 {
					m.synced[fsm.Readings][row] = true
					delete(m.counted, row)
				}
			}
		}
		return fsm.Outcome{Code: fsm.Stored, First: c.First}
	case fsm.CloseGapsCommand:
		if c.Term != term {
			return fsm.Outcome{Code: fsm.WrongTerm}
		}
		known := m.told == len(m.gaps) || len(m.synced[fsm.Gaps]) < m.told
		if !known {
			m.told = len(m.gaps)
		}
		return fsm.Outcome{Code: fsm.Stored, First: fsm.Seq(m.told), Known: known}
	case fsm.ReshipCommand:
		return m.reship(c)
	case fsm.RetainCommand:
		return m.retain(c, term)
	case fsm.CreateTaskCommand:
		if t := m.tasks[c.ID]; t != nil {
			if t.State == fsm.TaskCancelled || t.Spec != c.Spec {
				return fsm.Outcome{Code: fsm.TaskExists}
			}
			return fsm.Outcome{Code: fsm.Stored, Known: true}
		}
		last := fsm.Seq(len(m.rows))
		m.tasks[c.ID] = &fsm.Task{ID: c.ID, Spec: c.Spec, State: fsm.TaskActive, Created: m.received, Start: last, Cursor: last}
		return fsm.Outcome{Code: fsm.Stored}
	}
	if o, ok := m.homes.apply(cmd, m.now, m.received); ok {
		return o
	}
	return m.run(cmd, term)
}

// met finds a series' last reading by looking at all.
func (m *model) met(c fsm.Condition) bool {
	last := m.latest[fsm.SeriesName{Device: c.Device, Resource: c.Resource}].Seq
	switch {
	case c.Exists:
		return last > 0
	case c.Missing:
		return last == 0
	}
	return last > 0 && slices.Contains(c.Seqs, last)
}

// retain drops the readings before c.From, which must be where a cut begins:
// the model knows the cuts by where it closed.
func (m *model) retain(c fsm.RetainCommand, term uint64) fsm.Outcome {
	switch {
	case c.Term != term:
		return fsm.Outcome{Code: fsm.WrongTerm}
	case c.From <= m.from:
		return fsm.Outcome{Code: fsm.Stored, First: m.from, Known: true}
	case int(c.From) > m.closed+1:
		return fsm.Outcome{Code: fsm.BadRange}
	}
	g := fsm.Gap{Seq: fsm.Seq(len(m.gaps) + 1), Reason: c.Reason}
	for seq := m.from; seq < c.From; seq++ {
		if m.synced[fsm.Readings][seq] {
			continue
		}
		if g.Count++; g.Count == 1 {
			g.First = seq
		}
		g.Last = seq
	}
	if g.Count > 0 && c.Reason == "" {
		return fsm.Outcome{Code: fsm.BadRange}
	}
	if last := len(m.gaps) - 1; g.Count > 0 && last >= m.told && m.gaps[last].Reason == g.Reason {
		m.gaps[last].Last = g.Last
		m.gaps[last].Count += g.Count
	} else if g.Count > 0 {
		m.gaps = append(m.gaps, g)
	}
	for seq := g.First; g.Count > 0 && seq <= g.Last; seq++ {
		if !m.synced[fsm.Readings][seq] {
			m.counted[seq] = len(m.gaps) - 1
		}
	}
	m.from = c.From
	return fsm.Outcome{Code: fsm.Stored, First: c.From}
}

// reship is as if nothing had ever been shipped, and all was dropped at once.
func (m *model) reship(c fsm.ReshipCommand) fsm.Outcome {
	if c.To == m.edition {
		return fsm.Outcome{Code: fsm.Stored, Known: true}
	}
	if c.From != m.edition {
		return fsm.Outcome{Code: fsm.Precondition}
	}
	drop := fsm.RetainCommand{From: m.from, Reason: "dropped before these tables began"}
	m.edition, m.from, m.gaps, m.told = c.To, 1, nil, 0
	m.synced, m.counted = [3]map[fsm.Seq]bool{{}, {}, {}}, map[fsm.Seq]int{}
	m.retain(drop, 0)
	return fsm.Outcome{Code: fsm.Stored}
}

func (m *model) run(cmd fsm.Command, term uint64) fsm.Outcome {
	stored, stale, none := fsm.Outcome{Code: fsm.Stored}, fsm.Outcome{Code: fsm.StaleRun}, fsm.Outcome{Code: fsm.NoSuchTask}
	switch c := cmd.(type) {
	case fsm.CancelTaskCommand:
		t := m.tasks[c.ID]
		if t == nil {
			return none
		}
		stored.Known = t.State == fsm.TaskCancelled
		t.State = fsm.TaskCancelled
		return stored
	case fsm.AssignRunCommand:
		t := m.tasks[c.Task]
		switch {
		case c.Term != term:
			return fsm.Outcome{Code: fsm.WrongTerm}
		case t == nil:
			return none
		case t.State == fsm.TaskCancelled:
			return stale
		case c.Attempt == t.Attempt && c.Node == t.Node:
			return fsm.Outcome{Code: fsm.Stored, Known: true}
		case c.Attempt != t.Attempt+1 || t.Attempt > 0 && t.Lease > m.now && t.Node != c.Node:
			return stale
		}
		t.Attempt, t.Node, t.Lease = c.Attempt, c.Node, m.now+fsm.LogTime(c.Lease)
		return stored
	case fsm.AdvanceRunCommand:
		t := m.tasks[c.Task]
		switch {
		case t == nil:
			return none
		case t.State == fsm.TaskCancelled || t.Attempt == 0 || c.Attempt != t.Attempt || c.Node != t.Node || c.From != t.Cursor:
			return stale
		case c.To < c.From || int(c.To) > len(m.rows):
			return fsm.Outcome{Code: fsm.BadRange}
		}
		t.Cursor, t.Saved, t.Lease = c.To, c.State, max(t.Lease, m.now+fsm.LogTime(c.Lease))
		if len(c.Output) > 0 {
			stored.First = m.store(c.Output, 0)
		}
		return stored
	}
	panic(fmt.Sprintf("the model does not know %T", cmd))
}

// compare checks a state against the model and its own cuts.
func (m *model) compare(t *rapid.T, s *fsm.State) {
	t.Helper()
	rows, names := s.Head()
	if int(s.LastSeq(fsm.Readings)) != len(m.rows) || int(rows.First) != m.closed+1 || s.Remembered() != len(m.keys) {
		t.Fatalf("last seq %d, head from %d, %d keys, want %d, %d, %d",
			s.LastSeq(fsm.Readings), rows.First, s.Remembered(), len(m.rows), m.closed+1, len(m.keys))
	}
	for i, want := range m.rows {
		if i >= m.closed {
			if got := rows.Reading(i-m.closed, &names); !equal(got, want) {
				t.Fatalf("row %d is %+v, want %+v", i+1, got, want)
			}
		}
	}
	for name, want := range m.latest {
		id, ok := s.Series(name.Device, name.Resource)
		if got, has := s.Latest(id); !ok || !has || !equal(got, want) {
			t.Fatalf("latest of %v is %+v, want %+v", name, got, want)
		}
	}
	next := m.from
	if got := s.RetainedFrom(fsm.Readings); got != m.from {
		t.Fatalf("readings are retained from %d, want %d", got, m.from)
	}
	for _, cut := range s.Cuts(fsm.Readings) {
		if cut.First != next {
			t.Fatalf("a cut begins at %d, want %d", cut.First, next)
		}
		next = cut.Last + 1
		var sum fsm.RowDigest
		for i := cut.First; i <= cut.Last; i++ {
			sum.Add(segment.HashReading(&m.rows[i-1]))
		}
		if sum != cut.Digest {
			t.Fatalf("cut %+v has digest %x, want %x", cut, cut.Digest, sum)
		}
	}
	if got := len(s.OpenFrames()); got != len(m.frames)-m.shut {
		t.Fatalf("%d frames are open, want %d", got, len(m.frames)-m.shut)
	}
	for stream, want := range m.synced {
		var got int
		for _, iv := range s.Synced(fsm.Stream(stream)) {
			got += int(iv.Last - iv.First + 1)
			if !want[iv.First] || !want[iv.Last] || want[iv.First-1] || want[iv.Last+1] {
				t.Fatalf("synced has %v", iv)
			}
		}
		if got != len(want) {
			t.Fatalf("%d rows are synced, want %d", got, len(want))
		}
	}
	waiting := slices.DeleteFunc(slices.Clone(m.gaps), func(g fsm.Gap) bool { return m.synced[fsm.Gaps][g.Seq] })
	if got := s.Gaps(); !equal(got, waiting) {
		t.Fatalf("gaps are %v, want %v", got, waiting)
	}
	for _, id := range slices.Sorted(maps.Keys(m.tasks)) {
		if got, ok := s.Task(id); !ok || !equal(got, *m.tasks[id]) {
			t.Fatalf("task is %+v, want %+v", got, *m.tasks[id])
		}
	}
	m.homes.compare(t, s, m.now)
}
