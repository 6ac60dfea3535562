package api

import (
	"context"
	"iter"
	"time"

	"skerry/cluster"
	"skerry/cluster/health"
	"skerry/fsm"
)

// Site is what the door needs of the node behind it. See At.
type Site interface {
	Propose(ctx context.Context, cmd fsm.Command) (fsm.Result, error)
	View(ctx context.Context, c cluster.Consistency) (View, error)
	// Await returns when the node has applied what was decided at an index.
	Await(ctx context.Context, index uint64) error
	Guard
	Orders
	Self
}

// Guard is what a secured site lets people in by, as the node has applied it.
type Guard interface {
	Secrets() fsm.Secrets
	Tokens() []fsm.Token
	// Allows is the lasting token with a hash.
	Allows(hash fsm.TokenHash) (fsm.Token, bool)
}

// Orders change who is in the site and who votes; see *cluster.Node.
type Orders interface {
	RemoveMember(ctx context.Context, name string) error
	SetVote(ctx context.Context, name string, may bool) error
	TransferLead(ctx context.Context, to string) (leader string, err error)
}

// Self is the node's own view of itself, which never blocks, and the verdict on the site.
type Self interface {
	Status() cluster.Status
	// Verdict waits a second at most for nodes that do not answer.
	Verdict() health.Verdict
	Members() []cluster.Member
	// Time is the site's time; known is false while the node cannot tell it.
	Time() (now time.Time, known bool)
}

// View is the state as of a moment or later, as *cluster.View has it; see At.
type View interface {
	// The history of one series by time, and of all by seq.
	Range(ctx context.Context, q cluster.Query) (cluster.Page, error)
	Windows(ctx context.Context, q cluster.WindowQuery) (cluster.WindowPage, error)
	Curves(ctx context.Context, series []fsm.SeriesName, q cluster.WindowQuery) ([]cluster.Curve, error)
	Scan(q cluster.ScanQuery) Scanner
	Last(s fsm.Stream) fsm.Seq
	// Applied returns a channel that is closed when something is applied.
	Applied() <-chan struct{}

	// The devices that have posted, and their latest values.
	DevicesAfter(ctx context.Context, after string, pick func(device string) bool) iter.Seq[cluster.Device]
	Attention(ctx context.Context, now int64) (cluster.Attention, error)
	LatestOf(device string) []fsm.Reading
	LatestPage(q cluster.LatestQuery) (cluster.Page, error)

	// The devices that are registered, with their keys, and the documents of all.
	RegisteredDevices() []fsm.DeviceRecord
	Registered(device string) (fsm.DeviceRecord, bool)
	Identity(identity string) (device string, key fsm.DeviceKey, ok bool)
	Document(device string, kind fsm.DocumentKind) (fsm.Document, bool)
	Reporters() []string

	Cameras() []fsm.Frame
	Frames(ctx context.Context, q cluster.FrameQuery) ([]fsm.Frame, error)
	FramesAfter(ctx context.Context, after fsm.Seq, limit int) ([]fsm.Frame, error)
	JPEG(ctx context.Context, seq fsm.Seq) ([]byte, error)

	// The tasks, and the clock of their leases.
	Tasks() []fsm.Task
	Task(id string) (fsm.Task, bool)
	LogTime() fsm.LogTime

	// Retention is what the site keeps, and the version of these settings.
	Retention() (r fsm.Retention, version uint64)
}

// Scanner reads the history by seq; *cluster.Scanner is one.
type Scanner interface {
	Next(ctx context.Context, last fsm.Seq, limit int) ([]fsm.Reading, error)
	At() fsm.Seq
	Skipped() fsm.Interval
	Close()
}

// At is the Site of a cluster node. A node that has nothing to answer from says so.
func At(n *cluster.Node) Site { return site{n} }

type site struct{ *cluster.Node }

func (s site) View(ctx context.Context, c cluster.Consistency) (View, error) {
	if c == cluster.Local {
		if err := s.Serves(); err != nil {
			return nil, err
		}
	}
	v, err := s.Node.View(ctx, c)
	if err != nil {
		return nil, err
	}
	return view{v}, nil
}

// view is the View of a node.
type view struct{ *cluster.View }

func (v view) Scan(q cluster.ScanQuery) Scanner { return v.View.Scan(q) }
