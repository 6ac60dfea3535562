package replica

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"skerry/cluster/disk"
	"skerry/cluster/gentle"
	"skerry/cluster/rowstore"
	"skerry/cluster/wait"
	"skerry/fsm"
	"skerry/fsm/segment"
)

const (
	// SegmentPause is the wait before a segment is written again that found no
	// room.
	SegmentPause = 5 * time.Second
)

// segmentKey names a cut: one cut of a stream begins at first.
type segmentKey struct {
	stream fsm.Stream
	first  fsm.Seq
}

// Replica is the state and this node's files of it: the raft.FSM. It holds the
// one lock on the state.
type Replica struct {
	log      *slog.Logger
	Segments *rowstore.Segments
	knows    fsm.Level   // the newest level that this program applies
	fail     func(error) // ends the node
	Self     string      // ServerID, set before raft starts
	Alone    func() bool // no other server has what this one has; nil in tests

	Applied        wait.Signal   // after each batch of entries
	FilesChanged   wait.Signal   // after the files that there are, or are to be, may have changed
	Leveled        wait.Signal   // after level rose
	ServersChanged wait.Signal   // after lineage or servers changed
	cutMade        chan struct{} // something is pending; capacity 1

	// What follows can be read without mu, or has a lock of its own.

	at             atomic.Uint64                  // index
	level          atomic.Uint32                  // state.Level
	Registry       atomic.Uint64                  // state.RegistryVersion
	KeySecrets     atomic.Pointer[fsm.KeySecrets] // state.KeySecrets, nil before genesis; another one after each change
	Batches        atomic.Uint64                  // of entries, begun and ended: odd while one is being applied
	Configurations configurations
	Borrows        borrows
	Scrubbed       Counts
	awaited        awaited
	decoded        decodedCache
	runs           *fileCache[*segment.Run]
	frameLists     *fileCache[[]fsm.Frame]
	order          nameOrder
	rhythms        rhythms       // since this node started
	recalled       rhythms       // before that
	queries        chan struct{} // holds one of each query that runs
	scans          chan struct{} // holds one of each scan that holds a file's rows

	mu sync.RWMutex // guards all that follows

	state *fsm.State
	// index is of the last command applied. Entries that are raft's own do not
	// count: they change nothing here.
	index uint64
	// replayed is the last entry that was applied before raft brought it; 0 once it has.
	replayed uint64
	// broken is why entries are no longer applied: one could not be, and the
	// state after it would not be the site's.
	broken error

	idsVersion uint64       // raised when series get other ids: by a snapshot, or as names were given up
	lineage    [16]byte     // of the site's history, as last published
	servers    []fsm.Seen   // as the site saw them, as last published
	notes      []DigestNote // see noteDigest

	// pending are cuts of this node's own log that are not yet durable, in the
	// order of cutting. They stay readable from memory.
	pending []*fsm.Closed
	stopped bool                   // nobody makes cuts durable any more
	missing map[segmentKey]fsm.Cut // whose rows are on their way from other nodes
	told    Floors                 // what another server told whose state is further
	erasing erasing

	// installed is called before a leader's snapshot replaces the state; nil does
	// nothing. Until the node has started, what is restored is its own.
	installed  func() error
	keepLog    func(from uint64) error // keeps raft's log back to an index when a snapshot was written
	grown      int64                   // bytes of entries applied since the last snapshot
	snapshotAt uint64                  // index of the last snapshot that was kept
}

func New(log *slog.Logger, segs *rowstore.Segments, knows fsm.Level, fail func(error)) *Replica {
	r := &Replica{
		log: log, Segments: segs, fail: fail, knows: knows, state: fsm.NewStateAs(knows),
		cutMade: make(chan struct{}, 1), queries: make(chan struct{}, maxQueries), scans: make(chan struct{}, maxScans),
		missing: map[segmentKey]fsm.Cut{},
		runs:    &fileCache[*segment.Run]{most: maxCachedRuns}, frameLists: &fileCache[[]fsm.Frame]{most: maxCachedFrames},
		decoded: decodedCache{turn: wait.NewTurn()}, Borrows: borrows{turn: wait.NewTurn()},
	}
	r.publish()
	return r
}

// publish lets readers without mu see what the state is at. The caller holds mu.
func (r *Replica) publish() {
	r.at.Store(r.index)
	r.Registry.Store(r.state.RegistryVersion())
	if now, begun := r.state.KeySecrets(); begun {
		if was := r.KeySecrets.Load(); was == nil || *was != now {
			r.KeySecrets.Store(new(now))
		}
	}
	if level := uint32(r.state.Level()); r.level.Swap(level) != level {
		r.Leveled.Notify()
	}
	genesis, _ := r.state.Genesis()
	servers, _ := r.state.Seen()
	if genesis.Lineage != r.lineage || !slices.Equal(servers, r.servers) {
		r.lineage, r.servers = genesis.Lineage, servers
		r.ServersChanged.Notify()
	}
}

// SiteLevel is the level of the site as far as this replica has applied.
func (r *Replica) SiteLevel() fsm.Level { return fsm.Level(r.level.Load()) }

// Apply is raft.FSM's.
func (r *Replica) Apply(l *raft.Log) any { return r.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch is raft.BatchingFSM's. Each response is a [][]fsm.Outcome. An
// entry that cannot be applied ends the node: its response and those of all
// later entries are the error.
func (r *Replica) ApplyBatch(logs []*raft.Log) []any {
	r.Batches.Add(1)
	defer r.Batches.Add(1)
	r.awaitRoom()
	responses := make([]any, len(logs))
	r.mu.Lock()
	defer r.Applied.Notify()
	defer r.mu.Unlock()
	for i, l := range logs {
		responses[i] = r.apply(l)
	}
	if logs[len(logs)-1].Index >= r.replayed {
		r.replayed = 0
	}
	r.publish()
	return responses
}

// apply applies one entry. The caller holds mu, and calls publish after.
func (r *Replica) apply(l *raft.Log) (response any) {
	switch {
	case l.Type != raft.LogCommand:
		r.noteConfiguration(l)
		return nil
	case r.broken != nil:
		return r.broken
	case l.Index <= r.index: // it was replayed, and nobody waits for the answer
		return [][]fsm.Outcome(nil)
	}
	a, err := r.state.Apply(l.Index, l.Term, l.Data)
	if err != nil {
		r.broken = fmt.Errorf("the log cannot be applied: %w", err)
		r.fail(r.broken)
		return r.broken
	}
	r.keep(&a)
	if a.Erased {
		r.noteErasure(l.Index)
	}
	r.noteDigest(l.Index)
	r.index = l.Index
	r.grown += int64(len(l.Data))
	return a.Outcomes
}

// keep takes what an entry handed to the node, into memory: WriteSegments has the
// disk. The caller holds mu.
func (r *Replica) keep(a *fsm.Applied) {
	if a.Retained {
		r.reconsider()
	}
	if a.Renamed {
		r.idsVersion++
	}
	if a.Erased {
		r.readAnew()
	}
	if a.Retained || a.Erased {
		r.FilesChanged.Notify()
	}
	for i := range a.Cuts {
		r.pending = append(r.pending, &a.Cuts[i])
		select {
		case r.cutMade <- struct{}{}:
		default:
		}
	}
}

// readAnew makes nothing of what was read of files before: it may have rows that
// are in no file now, and that no erasure hides.
func (r *Replica) readAnew() {
	r.decoded.erased.Add(1)
	r.Borrows.erased.Add(1)
}

// lost notes that the rows of a file are not here any more, but for those that
// others hold. The caller holds mu.
func (r *Replica) lost(h *rowstore.File) {
	pending := r.isPending()
	cuts := r.state.Cuts(h.Stream)
	for i := sort.Search(len(cuts), func(i int) bool { return cuts[i].Last >= h.First }); i < len(cuts) && cuts[i].First <= h.Last; i++ {
		if key := (segmentKey{h.Stream, cuts[i].First}); !pending[key] && !r.Segments.Has(h.Stream, cuts[i]) {
			r.missing[key] = cuts[i]
		}
	}
}

// isPending tells which cuts are in memory. The caller holds mu.
func (r *Replica) isPending() map[segmentKey]bool {
	pending := map[segmentKey]bool{}
	for _, c := range r.pending {
		pending[segmentKey{c.Stream, c.Cut.First}] = true
	}
	return pending
}

// WriteSegments makes cuts durable until ctx is done.
func (r *Replica) WriteSegments(ctx context.Context) {
	defer r.EndWriting()
	for {
		c := r.nextPending()
		if c == nil {
			select {
			case <-ctx.Done():
				return
			case <-r.cutMade:
				continue
			}
		}
		err := r.writeSegment(ctx, c)
		if disk.IsFull(err) { // it stays in memory, and so does the log
			r.log.Warn("a segment waits for room on the disk", "stream", c.Stream, "first", c.Cut.First, "err", err)
			if wait.Pause(ctx, SegmentPause) != nil {
				return
			}
			continue
		}
		if err != nil {
			r.fail(err) // the disk does not keep what it is given
			return
		}
		r.mu.Lock()
		r.pending[0] = nil // its rows are many
		r.pending = r.pending[1:]
		delete(r.missing, segmentKey{c.Stream, c.Cut.First})
		r.mu.Unlock()
		r.FilesChanged.Notify()
		if ctx.Err() != nil {
			return
		}
	}
}

// writeSegment writes the file of a cut, unless this node is not to hold it.
func (r *Replica) writeSegment(ctx context.Context, c *fsm.Closed) error {
	if c.Stream == fsm.Readings { // while they are in memory
		r.rhythms.learn(&c.Rows, &c.Names, gentle.Begin(ctx, r.Behind))
	}
	r.mu.RLock()
	unwanted := r.unwanted(c.Stream, c.Cut)
	erasures, _ := r.state.Erasures()
	r.mu.RUnlock()
	if unwanted || r.Segments.Adopt(c.Stream, c.Cut) { // the entry was replayed, or a peer's file was faster
		return nil
	}
	if h := r.Segments.Covering(c.Stream, c.Cut); h != nil { // damaged: these rows are written again
		if err := r.Segments.SetAside(h); err != nil {
			return err
		}
		r.mu.Lock()
		r.lost(h)
		r.mu.Unlock()
	}
	return r.Segments.Write(c.Stream, c.Cut, func(w io.Writer) error {
		return encodeClosed(gentle.Begin(ctx, r.Behind).Writer(w), r.Segments.Site, c, erasures)
	})
}

// EndWriting lets go of those who wait for cuts that nobody writes any more.
func (r *Replica) EndWriting() {
	r.mu.Lock()
	r.stopped = true
	r.mu.Unlock()
	r.FilesChanged.Notify()
}

func (r *Replica) nextPending() *fsm.Closed {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if len(r.pending) == 0 {
		return nil
	}
	return r.pending[0]
}

// Restore is raft.FSM's: it replaces everything by a snapshot and lists the
// rows that this node has to fetch. Reads go on meanwhile, from the state before.
func (r *Replica) Restore(rc io.ReadCloser) error {
	defer func() { _ = rc.Close() }()
	state, err := fsm.RestoreAs(rc, r.knows)
	if err != nil {
		return fmt.Errorf("the snapshot cannot be restored: %w", err)
	}
	r.mu.RLock()
	installed := r.installed
	r.mu.RUnlock()
	if installed != nil {
		if err := installed(); err != nil {
			r.fail(fmt.Errorf("a leader's snapshot was not put in place: %w", err))
			return err
		}
	}
	r.mu.Lock()
	defer r.Applied.Notify()
	defer r.FilesChanged.Notify()
	defer r.mu.Unlock()
	r.replace(state)
	return nil
}

// replace takes a restored state for the present one. The caller holds mu.
func (r *Replica) replace(state *fsm.State) {
	r.missing = map[segmentKey]fsm.Cut{}
	pending := r.isPending()
	for _, s := range []fsm.Stream{fsm.Readings, fsm.Frames} {
		for _, c := range state.Cuts(s) {
			if key := (segmentKey{s, c.First}); !pending[key] && !r.Segments.Has(s, c) {
				r.missing[key] = c
			}
		}
	}
	r.state = state
	r.readAnew()
	r.reconsider()
	r.idsVersion++
	r.index, _ = state.Digest()
	r.erasing.noted, r.erasing.logged = 0, nil
	r.noteErasure(r.index)
	r.replayed = 0
	r.publish()
	r.notes = nil
	r.snapshotAt, r.grown = r.index, 0
}

// Await returns when the command at index is applied.
func (r *Replica) Await(ctx context.Context, index uint64) error {
	for {
		changed := r.Applied.Next()
		if r.AppliedIndex() >= index {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Start tells that from now on a snapshot to restore is a leader's.
func (r *Replica) Start(installed func() error, keepLog func(from uint64) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.installed, r.keepLog = installed, keepLog
}

// AppliedIndex is of the last command applied. It waits for nobody.
func (r *Replica) AppliedIndex() uint64 { return r.at.Load() }

func (r *Replica) LogTime() (now fsm.LogTime) {
	r.Read(func(s *fsm.State) { now = s.LogTime() })
	return now
}

func (r *Replica) Genesis() (g fsm.Genesis, ok bool) {
	r.Read(func(s *fsm.State) { g, ok = s.Genesis() })
	return g, ok
}

func (r *Replica) MissingCount() int {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return len(r.missing)
}
