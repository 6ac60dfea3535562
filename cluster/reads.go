package cluster

import (
	"context"
	"errors"
	"io"

	"skerry/cluster/archive"
	"skerry/cluster/replica"
	"skerry/cluster/sitefile"
	"skerry/cluster/upkeep"
)

// What reads of the state and of the history ask for and answer; see package replica.
type (
	View        = replica.View
	Device      = replica.Device
	Query       = replica.Query
	Page        = replica.Page
	LatestQuery = replica.LatestQuery
	ScanQuery   = replica.ScanQuery
	Scanner     = replica.Scanner
	WindowQuery = replica.WindowQuery
	WindowPage  = replica.WindowPage
	Window      = replica.Window
	Aggregate   = replica.Aggregate
	Curve       = replica.Curve
	FrameQuery  = replica.FrameQuery
	Attention   = replica.Attention
	Concern     = replica.Concern
	Upkeep      = upkeep.Upkeep
	ScrubStatus = replica.ScrubStatus
	RotStatus   = replica.RotStatus
	RotCount    = replica.RotCount
	Summary     = archive.Summary
)

// Aggregates and bounds of queries.
const (
	Avg      = replica.Avg
	Min      = replica.Min
	Max      = replica.Max
	Count    = replica.Count
	Last     = replica.Last
	Increase = replica.Increase

	MaxLimit = replica.MaxLimit
	MinStep  = replica.MinStep
	MaxStep  = replica.MaxStep
)

// Aggregates are the names of the aggregates, by number.
var Aggregates = replica.Aggregates

// Files are this node's own files of the history: what ships them reads them there.
func (n *Node) Files() *Upkeep { return n.files }

// Save writes the whole site to w, with every reading acknowledged before the call: see
// sitefile.Source. Where the site has no leader it writes what this node has, and the file
// says so. It returns what the file says of itself. Errors: ErrNotReady, ErrDropped, ErrMissing, ErrClosed, w's.
func (n *Node) Save(ctx context.Context, w io.Writer) (Summary, error) {
	_, err := n.View(ctx, Linearizable)
	leaderless := errors.Is(err, ErrNoLeader)
	if leaderless {
		err = n.Serves()
	}
	if err != nil {
		return Summary{}, err
	}
	src := sitefile.Source{
		Replica: n.replica, Site: n.cfg.Site, Name: n.cfg.Name, Version: n.cfg.Version, Now: n.cfg.Seams.Wall(),
		Leaderless: leaderless, Closed: n.closed,
	}
	return src.Save(ctx, w)
}
