package cloudsync

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"skerry/cloudsync/delta"
	"skerry/cloudsync/target"
	"skerry/cluster"
	"skerry/fsm"
)

// pauses are how long the duty waits for what.
type pauses struct {
	retryFirst time.Duration // after the first error in a row
	retryMost  time.Duration // after many
	stopRetry  time.Duration // after an error that somebody must mend
	between    time.Duration // between two looks at the state
	file       time.Duration // for a segment that is being written

	look  time.Duration // between two looks after one table, and before a term's first
	sweep time.Duration // between two searches for leftovers, hence listings of all files
	// orphan is how old a file must be that no commit names. It is for people who look for
	// the cause.
	orphan time.Duration
	// replaced is how long a file stays that was taken out of the table: somebody may be
	// reading the table as it was.
	replaced time.Duration
}

const day = 24 * time.Hour

var usualPauses = pauses{
	retryFirst: 500 * time.Millisecond, retryMost: time.Minute, stopRetry: 5 * time.Minute,
	between: 100 * time.Millisecond, file: 250 * time.Millisecond,
	look: 10 * time.Minute, sweep: 6 * time.Hour, orphan: day, replaced: 7 * day,
}

// Config says where a site's tables are.
type Config struct {
	URL     string // as target.Open takes it
	Version string // of this program, for the tables' history
	Log     *slog.Logger
	// Leader tells what keeps the leader from shipping, "" for nothing or where it does not say;
	// stopped is so until somebody mends it. It is asked where another node leads. nil never knows.
	Leader func(ctx context.Context) (why string, stopped bool)
}

// Syncer ships a site's closed rows while its node leads.
type Syncer struct {
	cfg      Config
	node     Node
	bucket   target.Target
	kick     chan struct{} // one waiting wish to look again now
	probed   bool          // the duty's own, as the next
	pauses   pauses
	upkeep   [3]upkeep // of each table
	attempts uint64    // to write rows into another file

	oldest [2]atomic.Pointer[datedRow] // of the backlog of readings, and of frames

	mu       sync.Mutex
	progress progress // guarded by mu
	changed  chan struct{}
}

// Open returns the syncer of a node for the bucket at cfg.URL. It does not
// touch the bucket; the duty does, and reports what is wrong with it.
func Open(cfg Config, node Node) (*Syncer, error) {
	bucket, err := target.Open(cfg.URL)
	if err != nil {
		return nil, err
	}
	return New(cfg, node, bucket), nil
}

// New is Open for a bucket that is open.
func New(cfg Config, node Node, bucket target.Target) *Syncer {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	for _, stream := range []fsm.Stream{fsm.Readings, fsm.Frames} {
		node.BucketClean(stream, 0) // as long as nobody has looked
	}
	if cfg.Leader == nil {
		cfg.Leader = func(context.Context) (string, bool) { return "", false }
	}
	return &Syncer{
		pauses: usualPauses,
		cfg:    cfg, node: node, bucket: bucket, kick: make(chan struct{}, 1),
		progress: progress{state: Following}, changed: make(chan struct{}),
	}
}

// Duty ships while this node leads. It is a cluster.Duty.
func (s *Syncer) Duty(ctx context.Context, lead *cluster.Lead) { s.Lead(ctx, lead.Term, lead) }

// Lead is Duty with the term's parts by themselves. It returns when ctx is done.
func (s *Syncer) Lead(ctx context.Context, term uint64, lead Proposer) {
	for ctx.Err() == nil {
		edition := s.edition(ctx)
		shipping, stop := context.WithCancel(ctx)
		var watcher sync.WaitGroup
		watcher.Go(func() {
			defer stop()
			s.awaitReship(ctx, edition)
		})
		s.leadEdition(shipping, edition, term, lead)
		watcher.Wait()
	}
}

// leadEdition ships until ctx is done, or the site has given up the tables of an edition.
func (s *Syncer) leadEdition(ctx context.Context, edition fsm.Edition, term uint64, lead Proposer) {
	defer s.follow()
	for stream := range s.upkeep {
		s.upkeep[stream] = upkeep{look: time.Now().Add(s.pauses.look)}
	}
	next := backoff{pauses: &s.pauses}
	for ctx.Err() == nil && s.edition(ctx) <= edition {
		err := s.session(ctx, term, lead)
		if ctx.Err() != nil || s.edition(ctx) > edition {
			return
		}
		if termIsOver(err) {
			s.failed(Stopped, err)
			<-ctx.Done()
			return
		}
		state, pause := next.after(err)
		s.failed(state, err)
		s.sleep(ctx, pause)
	}
}

// backoff is how long to wait after errors that come again and again.
type backoff struct {
	*pauses
	last  time.Duration
	ended time.Time // of the last wait
}

// after is the state and the wait after an error. The waits begin anew when all went well for as
// long as the longest one.
func (b *backoff) after(err error) (State, time.Duration) {
	if needsPeople(err) {
		return Stopped, b.stopRetry
	}
	if b.last = min(2*b.last, b.retryMost); b.last == 0 || time.Since(b.ended) > b.retryMost {
		b.last = b.retryFirst
	}
	b.ended = time.Now().Add(b.last)
	// Between half of it and all of it, so that sites which lost the same bucket do not come
	// back at the same moment.
	return Retrying, b.last/2 + rand.N(b.last/2)
}

// termIsOver reports whether an error means that another node leads.
func termIsOver(err error) bool {
	return errors.Is(err, ErrFenced) || errors.Is(err, cluster.ErrNotLeader) ||
		errors.Is(err, cluster.ErrClosed) || errors.Is(err, fsm.Refusal(fsm.WrongTerm))
}

// needsPeople reports whether an error stays until somebody mends its cause.
func needsPeople(err error) bool {
	for _, e := range []error{ErrHistory, ErrParted, ErrForeign, ErrGone, ErrEdition, ErrLog, ErrAhead, target.ErrUnsafe, target.ErrRefused, delta.ErrNewer, cluster.ErrDiverged} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// ofOneTable reports whether an error leaves the other tables alone.
func ofOneTable(err error) bool {
	for _, e := range []error{ErrHistory, ErrParted, ErrGone, ErrEdition, ErrAhead, target.ErrUnsafe, target.ErrRefused, cluster.ErrDiverged} {
		if errors.Is(err, e) {
			return false
		}
	}
	return !termIsOver(err)
}

// session claims the tables and ships until something fails that concerns all of them.
func (s *Syncer) session(ctx context.Context, term uint64, lead Proposer) error {
	s.enter(Claiming)
	x, err := s.begin(ctx, term, lead)
	if err != nil {
		return err
	}
	for {
		applied := s.node.Applied()
		state, next, err := x.round(ctx)
		if err != nil {
			return err
		}
		s.enter(state)
		wait, err := x.care(ctx, state != Idle)
		if err != nil {
			return err
		}
		next = min(next, wait)
		if next > 0 && s.wait(ctx, applied, next) {
			x.wake()
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

// begin tries the store once in a life, and opens and claims the three tables.
func (s *Syncer) begin(ctx context.Context, term uint64, lead Proposer) (*session, error) {
	if !s.probed {
		if err := target.Probe(ctx, s.bucket); err != nil {
			return nil, fmt.Errorf("bucket %s: %w", s.cfg.URL, err)
		}
		s.probed = true
	}
	if err := s.node.Alarm(); err != nil { // nor is anything claimed then
		return nil, err
	}
	view, err := s.node.View(ctx, cluster.Local)
	if err != nil {
		return nil, err
	}
	me, err := s.writer(view, term)
	if err != nil {
		return nil, err
	}
	x := &session{s: s, lead: lead, pauses: &s.pauses, me: me}
	for stream := range x.tables {
		x.parked[stream].pauses = x.pauses
		if err := x.park(fsm.Stream(stream), x.open(ctx, view, fsm.Stream(stream))); err != nil {
			return nil, err
		}
	}
	for stream := range x.tables { // once all of them are found to be this site's
		if err := x.park(fsm.Stream(stream), x.claim(ctx, fsm.Stream(stream))); err != nil {
			return nil, err
		}
	}
	s.cfg.Log.Info("shipping to the bucket", "url", s.cfg.URL, "node", x.me.node, "term", term)
	return x, nil
}

// writer is this node in a term.
func (s *Syncer) writer(view View, term uint64) (writer, error) {
	epoch, ok := epochOf(view, term)
	if !ok {
		return writer{}, fsm.Refusal(fsm.NoGenesis)
	}
	return writer{
		site: s.node.Site(), node: s.node.Name(), engine: "skerry/" + s.cfg.Version, url: s.cfg.URL,
		epoch: epoch, edition: view.Edition(), shared: view.SharedUpTo,
	}, nil
}

// wait returns at the next wish or application of a command, after a pause
// at the earliest and about most at the latest. It reports whether there was a wish.
func (s *Syncer) wait(ctx context.Context, applied <-chan struct{}, most time.Duration) (wished bool) {
	least := time.NewTimer(s.pauses.between)
	defer least.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-s.kick:
		return true
	case <-least.C:
	}
	end := time.NewTimer(most)
	defer end.Stop()
	select {
	case <-ctx.Done():
	case <-s.kick:
		return true
	case <-applied:
	case <-end.C:
	}
	return false
}

// sleep returns after d, or at a wish.
func (s *Syncer) sleep(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-s.kick:
	case <-timer.C:
	}
}

// wish makes a sleeping duty look again now.
func (s *Syncer) wish() {
	select {
	case s.kick <- struct{}{}:
	default:
	}
}
