package cluster

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"skerry/cluster/datadir"
	"skerry/cluster/disk"
	"skerry/cluster/gossip"
	"skerry/cluster/health"
	"skerry/cluster/logstore"
	"skerry/cluster/replica"
	"skerry/cluster/space"
	"skerry/cluster/survey"
	"skerry/cluster/transport"
	"skerry/cluster/upkeep"
	"skerry/cluster/wait"
	"skerry/fsm"
)

// Node is one member of a site. Open it, Run it beside whatever uses it, Close
// it.
type Node struct {
	cfg     Config
	profile profile
	knows   fsm.Level // the newest
	log     *slog.Logger

	// The disk.
	id      *datadir.Owner
	disk    disk.Disk // with the reserve
	reserve *disk.Reserve
	room    *space.Room
	lock    func() error // releases the data directory
	replica *replica.Replica
	files   *upkeep.Upkeep

	// Raft, and what it is given.
	raft    *raft.Raft
	notify  chan bool // whether this node was elected
	logs    *logstore.Store
	logCare *logCare
	intake  *intake
	replay  *replay

	// The other nodes.
	network   transport.Network
	filter    *transport.Filter
	gossip    gossip.Gossip
	peers     *peers
	founding  founding
	admission *admission
	access    access
	clock     survey.ClockView
	digests   *digests

	// Leading, and finding who leads.
	leader     *leaderFinder
	election   election
	leadership atomic.Pointer[leadership] // nil while this node does not lead
	handover   *handover
	committer  *committer
	reads      *readIndexes
	namers     namers
	// bucketClean is 1 more than BucketClean was told, by stream.
	bucketClean [3]atomic.Uint64

	// How the site does.
	opened       time.Time
	verdict      recent[health.Verdict]
	healthReport recent[health.Report]

	announcing wait.Turn   // of announce alone
	revising   wait.Turn   // of changes of the configuration
	leaving    atomic.Bool // Leave has begun, or succeeded

	runs      sync.WaitGroup // run, which Close awaits
	work      wait.Jobs      // that Close awaits
	closed    chan struct{}
	closeOnce sync.Once
	failed    chan error // capacity 1: why the node cannot go on
}

// stopPatience is how long a node that stops waits for the entries that are
// under way. Where the others take none, as on full disks, they would be under way
// for as long as it leads: then nobody hears it any more, so it loses the lead, and
// their fate is not known. (Shut down, raft would leave requests unanswered that
// wait in its channels.)
const stopPatience = 2 * time.Second

// Run takes part in the site until ctx is done, and runs duties while this
// node leads. It returns an error only when the node cannot go on: then the
// process is to end at once, without Close, so that nothing is kept behind an
// error. Goroutines of Run may then still hang in a write to the disk.
func (n *Node) Run(ctx context.Context, duties ...Duty) error {
	ended, failing := make(chan struct{}), make(chan struct{})
	n.runs.Go(func() {
		defer close(ended)
		n.run(ctx, failing, duties)
	})
	select {
	case <-ended:
		return nil
	case err := <-n.failed:
		close(failing)
		n.handover.resign()
		return err
	}
}

// run returns when all that it started has returned, after ctx is done or
// failing is closed.
func (n *Node) run(ctx context.Context, failing <-chan struct{}, duties []Duty) {
	// Workers outlive ctx by the time it takes to hand the lead over.
	inner, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	// raft's main loop waits until its notifications are taken, and workers
	// wait for raft: so they are taken until the last worker has returned.
	watching, unwatch := context.WithCancel(context.WithoutCancel(ctx))
	var watch, wg sync.WaitGroup
	watch.Go(func() { n.election.watch(watching, n.notify, n.loseLead) })
	defer watch.Wait()
	defer unwatch()
	for _, work := range []func(context.Context){
		func(ctx context.Context) { n.runDuties(ctx, duties) },
		n.leader.watch, n.leader.logFirst, n.handover.watchApplying,
		n.founding.joinSite, n.access.keep, n.greetVoters, n.followLevel, n.announceHistory, n.admission.earnTrust, n.letIn(n.admission.watchPlace), n.letIn(n.admission.watchSeen),
		n.replay.run, n.committer.run, n.letIn(n.logCare.keepSnapshots), n.replica.WriteSegments,
		n.files.MindRoom, n.files.RemoveDropped, n.letIn(n.files.FetchMissing), n.letIn(n.files.MergeSegments), n.letIn(n.files.KeepScrubbed), n.letIn(n.files.EraseRows),
	} {
		wg.Go(func() { work(inner) })
	}
	n.network.Serve(n.serve)
	defer func() {
		cancel()
		late := time.AfterFunc(stopPatience, func() { n.goSilent(failing) })
		defer late.Stop()
		wg.Wait()
	}()
	select {
	case <-failing:
	case <-ctx.Done():
		n.handover.handOver()
	}
}

// goSilent has nobody hear this node any more, so that it loses the lead and raft
// answers what waits for it. Where the node fails raft's main loop may be gone; then
// what waits for that is let go.
func (n *Node) goSilent(failing <-chan struct{}) {
	n.filter.Mute()
	select {
	case <-failing:
		n.raft.Shutdown()
	default:
	}
}

// letIn has work wait until the node takes part: a data directory that the site
// refuses stays as it is. What makes room on a full disk does not wait: to take
// part a node has to write.
func (n *Node) letIn(work func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		for n.filter.Stance() == transport.Apart {
			if wait.Pause(ctx, trustPause) != nil {
				return
			}
		}
		work(ctx)
	}
}

// loseLead is called as soon as raft says that this node does not lead.
func (n *Node) loseLead() {
	n.leadership.Store(nil)
	n.leader.changed.Notify()
}

// fail ends Run with the first reason.
func (n *Node) fail(err error) {
	select {
	case n.failed <- err:
	default:
	}
}

// Close stops a node whose Run has returned, or never ran.
func (n *Node) Close() error {
	var err error
	n.closeOnce.Do(func() {
		close(n.closed)
		n.runs.Wait() // where Run has failed it may go on for a while
		// raft blocks until its notifications are taken.
		drained := make(chan struct{})
		go func() {
			for {
				select {
				case <-n.notify:
				case <-drained:
					return
				}
			}
		}()
		n.replica.EndWriting() // also of a node that never ran
		err = errors.Join(n.gossip.Close(), n.filter.Close(), n.network.Close())
		n.work.Close() // what still waits for raft is answered before it ends
		err = errors.Join(err, n.raft.Shutdown().Error())
		close(drained)
		n.replica.Segments.Close()
		err = errors.Join(err, n.logs.Close(), n.lock())
	})
	return err
}

// Applied returns a channel that is closed when something is applied after the
// call. Read what you wait for after taking the channel.
func (n *Node) Applied() <-chan struct{} { return n.replica.Applied.Next() }

// Name is the node's name.
func (n *Node) Name() string { return n.cfg.Name }

// Site is the site's name.
func (n *Node) Site() string { return n.cfg.Site }

// KeySecrets are what each fsm.Key is made with, nil until the site has begun. They take no
// lock and do not change: after a change there are others.
func (n *Node) KeySecrets() *fsm.KeySecrets { return n.replica.KeySecrets.Load() }

// Known is the answer that this node's replica remembers for a message with
// this key and content, or the former ones, nil for none. It never blocks; ok
// false says nothing.
func (n *Node) Known(key fsm.Key, content uint64, former *fsm.FormerKey) (o fsm.Outcome, ok bool) {
	n.replica.Read(func(s *fsm.State) { o, ok = s.Known(key, content, former) })
	return o, ok
}

// Snapshot takes a snapshot now.
func (n *Node) Snapshot() error {
	if err := n.logCare.snapshot(); !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return err
	}
	return nil
}

// Await returns when this node has applied the command with a fsm.Result's
// index: what was proposed here is in a Local view from then on. Errors: ctx's.
func (n *Node) Await(ctx context.Context, index uint64) error { return n.replica.Await(ctx, index) }

// RegistryVersion grows with each change of the device registry that this node
// has applied. It takes no lock: ask it for every message, and the registry only
// when it has grown.
func (n *Node) RegistryVersion() uint64 { return n.replica.Registry.Load() }
