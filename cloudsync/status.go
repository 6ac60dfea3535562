package cloudsync

import (
	"context"
	"os"
	"time"

	"skerry/cluster"
	"skerry/fsm"
)

// State is what a syncer does at the moment.
type State string

const (
	Following State = "following" // this node does not lead, so another ships
	Claiming  State = "claiming"  // reading and claiming the tables
	Idle      State = "idle"      // all that is closed is in the bucket
	Shipping  State = "shipping"
	Waiting   State = "waiting"  // for this node to write or fetch a segment
	Retrying  State = "retrying" // after an error, see LastError
	Stopped   State = "stopped"  // until somebody mends what LastError says
)

// Status is what a node knows of the bucket.
type Status struct {
	URL         string        `json:"url"`
	Node        string        `json:"node"`
	State       State         `json:"state"`
	Tables      []TableStatus `json:"tables"` // readings, frames, gaps
	LastError   string        `json:"last_error"`
	LastErrorAt *fsm.Time     `json:"last_error_at,omitempty"`
}

// TableStatus is the state of one table. What is in the bucket is known at
// every node; the time of the last commit only where it was made or read.
type TableStatus struct {
	Table        string    `json:"table"`
	Last         uint64    `json:"last"`          // last seq of the site
	Synced       uint64    `json:"synced"`        // 1..Synced are in the table, or dropped and in gaps
	BacklogRows  uint64    `json:"backlog_rows"`  // not in the table, closed or not
	BacklogBytes int64     `json:"backlog_bytes"` // of this node's files of closed rows not in the table
	LagSeconds   float64   `json:"lag_seconds"`   // age of the oldest row not in the table, by its received
	LeftSeconds  float64   `json:"left_seconds"`  // until the backlog is there, at the leader's last pace; 0 where that is not known
	Commit       int64     `json:"commit"`        // last commit with rows, 0 for none
	LastCommit   *fsm.Time `json:"last_commit,omitempty"`

	// OrphansRemoved counts files that are not in the table and that this node
	// removed since it leads.
	OrphansRemoved uint64 `json:"orphans_removed,omitempty"`

	// LastError is why nothing is shipped into this table; only the leader knows. Stopped tells
	// that somebody has to mend that.
	LastError string `json:"last_error,omitempty"`
	Stopped   bool   `json:"stopped,omitempty"`

	// CareError is why the leader cannot look after the table: then what was erased may still be in
	// the bucket.
	CareError string `json:"care_error,omitempty"`
}

// maxStatusFiles bounds the files that a Status looks at.
const maxStatusFiles = 1000

// progress is what the duty tells about itself.
type progress struct {
	state    State
	trouble         // that concerns all tables
	attempts uint64 // failures and quiet ends of a round so far
	tables   [3]tableProgress
}

// trouble is why nothing is shipped; err is nil where all is well.
type trouble struct {
	err     error
	at      time.Time
	stopped bool // until somebody mends it
}

type tableProgress struct {
	trouble
	committed time.Time
	removed   uint64 // files
	care      error  // of the last look after the table

	tried bool // to open it, in this term
	lost  bool // from an error that says so until it is opened again

	bytes float64       // of the files shipped last
	took  time.Duration // for these
}

// left is how long the rest will take at the pace of the last files, 0 where that is not known.
func (p *tableProgress) left(rest int64) time.Duration {
	if p.bytes == 0 {
		return 0
	}
	return time.Duration(float64(rest) / p.bytes * float64(p.took))
}

// of is why nothing is shipped into one table.
func (p *progress) of(stream fsm.Stream) trouble {
	if p.err != nil {
		return p.trouble
	}
	return p.tables[stream].trouble
}

// worst is the trouble to tell of first.
func (p *progress) worst() trouble {
	worst := p.trouble
	for _, t := range p.tables {
		if worst.err == nil || t.stopped && !worst.stopped {
			worst = t.trouble
		}
	}
	return worst
}

// enter notes a new state.
func (s *Syncer) enter(state State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.state = state
	if state == Idle {
		s.well(&s.progress.trouble)
		s.looked()
	}
}

// well notes the end of a trouble. The caller holds s.mu.
func (s *Syncer) well(t *trouble) {
	if t.err != nil {
		s.cfg.Log.Info("the bucket takes rows again", "url", s.cfg.URL)
		*t = trouble{}
	}
}

// failed notes an error that concerns all tables.
func (s *Syncer) failed(state State, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.state = state
	s.note(&s.progress.trouble, state, err)
	for i := range s.progress.tables {
		s.progress.tables[i].doubt(err)
	}
}

// tableFailed notes an error of one table, tableFine that it took what it was given.
func (s *Syncer) tableFailed(stream fsm.Stream, state State, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.note(&s.progress.tables[stream].trouble, state, err)
	s.progress.tables[stream].doubt(err)
}

func (s *Syncer) tableFine(stream fsm.Stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.well(&s.progress.tables[stream].trouble)
}

// note notes an error, and logs it unless it is the one before. The caller holds s.mu.
func (s *Syncer) note(t *trouble, state State, err error) {
	if t.err == nil || t.err.Error() != err.Error() {
		s.cfg.Log.Warn("shipping to the bucket", "url", s.cfg.URL, "state", string(state), "err", err)
	}
	*t = trouble{err, time.Now(), state == Stopped}
	s.looked()
}

// follow notes the end of leading.
func (s *Syncer) follow() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress = progress{state: Following, attempts: s.progress.attempts}
	s.looked()
}

// looked tells waiters that the duty came to a rest. The caller holds s.mu.
func (s *Syncer) looked() {
	s.progress.attempts++
	close(s.changed)
	s.changed = make(chan struct{})
}

// shipped notes a table's last commit.
func (s *Syncer) shipped(t *table) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.tables[t.stream].committed = t.committed
}

// sent notes how long a file took. Each one counts half as much as the next.
func (s *Syncer) sent(t *table, bytes int64, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := &s.progress.tables[t.stream]
	p.bytes, p.took = p.bytes/2+float64(bytes), p.took/2+took
}

// lookedAfter notes how a look after a table ended.
func (s *Syncer) lookedAfter(t *table, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.tables[t.stream].care = err
}

// swept counts a removed file.
func (s *Syncer) swept(t *table) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.tables[t.stream].removed++
}

func (s *Syncer) now() (progress, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.progress, s.changed
}

// Status is this node's own view; it needs no leader. It reads one row of each
// stream for the lag and looks at the sizes of files.
func (s *Syncer) Status(ctx context.Context) (Status, error) {
	view, err := s.node.View(ctx, cluster.Local)
	if err != nil {
		return Status{}, err
	}
	p, _ := s.now()
	out := Status{URL: s.cfg.URL, Node: s.node.Name(), State: p.state}
	if worst := p.worst(); worst.err != nil {
		out.LastError, out.LastErrorAt = worst.err.Error(), &fsm.Time{Time: worst.at}
		if out.State = Retrying; worst.stopped {
			out.State = Stopped
		}
	}
	for _, stream := range []fsm.Stream{fsm.Readings, fsm.Frames, fsm.Gaps} {
		t := s.tableStatus(ctx, view, stream)
		if at := p.tables[stream].committed; !at.IsZero() {
			t.LastCommit = &fsm.Time{Time: at}
		}
		t.OrphansRemoved, t.LeftSeconds = p.tables[stream].removed, p.tables[stream].left(t.BacklogBytes).Seconds()
		if err := p.tables[stream].care; err != nil {
			t.CareError = err.Error()
		}
		if trouble := p.of(stream); trouble.err != nil {
			t.LastError, t.Stopped = trouble.err.Error(), trouble.stopped
		}
		out.Tables = append(out.Tables, t)
	}
	return out, nil
}

func (s *Syncer) tableStatus(ctx context.Context, view View, stream fsm.Stream) TableStatus {
	_, version := view.Synced(stream)
	done := settled(view, stream)
	last := view.Last(stream)
	left := minus(upTo(last), done)
	t := TableStatus{
		Table: stream.String(), Last: uint64(last), Synced: uint64(done.Prefix()), BacklogRows: rows(left), Commit: int64(version),
	}
	if len(left) == 0 || stream == fsm.Gaps {
		return t
	}
	oldest := left[0].First
	t.BacklogBytes = s.backlogBytes(stream, view.Cuts(stream, oldest), done)
	if received := s.oldestReceived(ctx, view, stream, oldest); received >= fsm.ClockSet { // else no node knew the time
		t.LagSeconds = max(0, time.Since(time.UnixMicro(received)).Seconds())
	}
	return t
}

// backlogBytes is the size of this node's files of those cuts that are not done.
func (s *Syncer) backlogBytes(stream fsm.Stream, cuts []fsm.Cut, done fsm.IntervalSet) (bytes int64) {
	for files := 0; files < maxStatusFiles && len(cuts) > 0; files++ {
		file := s.node.Together(stream, cuts)
		for len(cuts) > 0 && cuts[0].Last <= file.Last {
			cuts = cuts[1:]
		}
		if path, ok := s.node.SegmentFile(stream, file); ok && !done.Contains(fsm.Interval{First: file.First, Last: file.Last}) {
			if info, err := os.Stat(path); err == nil {
				bytes += info.Size()
			}
		}
	}
	return bytes
}

// datedRow is a row and when it was received.
type datedRow struct {
	seq      fsm.Seq
	received int64
}

// oldestReceived is receivedOf the oldest row of a backlog, 0 where that is not known. It is read
// once: through an outage it stays the same, lies in a file, and is asked for every few seconds.
func (s *Syncer) oldestReceived(ctx context.Context, view View, stream fsm.Stream, seq fsm.Seq) int64 {
	if row := s.oldest[stream].Load(); row != nil && row.seq == seq {
		return row.received
	}
	received, ok := receivedOf(ctx, view, stream, seq)
	if ok {
		s.oldest[stream].Store(&datedRow{seq, received})
	}
	return received
}

// settled are the rows of a stream that are in its table, or dropped for good.
func settled(view View, stream fsm.Stream) fsm.IntervalSet {
	synced, _ := view.Synced(stream)
	done := fsm.IntervalSet(synced)
	for _, r := range droppedOf(view.Gaps(0), stream) {
		done = done.With(r)
	}
	return done
}

// receivedOf is when a reading or frame was received, microseconds since 1970
// UTC, if this node has it at hand.
func receivedOf(ctx context.Context, view View, stream fsm.Stream, seq fsm.Seq) (int64, bool) {
	if stream == fsm.Frames {
		frames, err := view.FramesAfter(ctx, seq-1, 1)
		if err != nil || len(frames) == 0 {
			return 0, false
		}
		return frames[0].Received, true
	}
	readings, err := view.After(ctx, seq-1, 1)
	if err != nil || len(readings) == 0 {
		return 0, false
	}
	return readings[0].Received, true
}
