package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"skerry/cluster"
	"skerry/cluster/health"
	"skerry/cluster/pki"
	"skerry/fsm"
)

// Config joins the door to the other parts of a node. Fields without "optional"
// must be set.
type Config struct {
	Site  Site
	Packs Packs
	// Names bounds the new names that an address brings. Optional.
	Names  Names
	Logger *slog.Logger
	// Secured has the door ask for tokens, and record who changes the site. Without it whoever
	// reaches the door may do all.
	Secured bool
	// Registry is served at /metrics; the door adds its own collectors and
	// those of Samples.
	Registry *prometheus.Registry
	Samples  []func() []Sample // optional: counters of other packages
	// Cloud is the node's bucket; nil where it has none.
	Cloud Cloud
	// Cameras is what the node's cameras do, as a value for encoding/json, nil
	// where it has none. Optional.
	Cameras func() any
	// Progress is what a task's saved state tells people, as a value for
	// encoding/json. Optional.
	Progress func(*fsm.Task) (any, error)
	// Diary is what this node noted of a device at its door, as a value for
	// encoding/json; ok is false where it heard nothing. Optional.
	Diary func(device string) (entry any, ok bool)
	// Strangers are those whom this node's doors for devices did not let in, as a
	// value for encoding/json. Optional.
	Strangers func() any
	// Events are what this node saw happen, in any order. Optional.
	Events func() []health.Event
	// CoAPSPort is where this node takes devices with keys, for the page to say. Optional.
	CoAPSPort int
	// Hosts are further names or addresses under which the door may be asked, with
	// or without a port. Where it is not nil, no others are taken than these, those
	// of the loopback, and the address that a connection came to.
	Hosts []string
	// Leave takes the node out of its site and returns when it has left; the
	// program ends after it. Optional.
	Leave func(context.Context) error
	// Backup is how the nightly snapshot files stand, as a value for encoding/json. Optional.
	Backup func() any
	// Rescue has the node go on where the others of its site are lost. Optional.
	Rescue Rescue
	// Renew makes a new recovery key, and with stolen all that was on the disk of a gateway
	// that was stolen; nil where the site is not secured.
	Renew func(ctx context.Context, stolen bool) (pki.RecoveryKey, error)
	// Vacate has the node forget its site and begin anew in none. Optional.
	Vacate func() error
	// LetIn takes a gateway into the site; nil where the site is not secured.
	LetIn func(context.Context, cluster.Newcomer) (cluster.Welcome, error)
	// Save writes a file of the whole site, and returns what that says of itself. Optional.
	Save func(context.Context, io.Writer) (cluster.Summary, error)
}

// Rescue has a node go on alone.
type Rescue interface {
	// Remains is what the node would go on with. Errors: cluster.ErrNotLost.
	Remains(context.Context) (cluster.Remains, error)
	// Recover decides it; the program starts the node again after it. Errors: as Remains.
	Recover(context.Context) error
}

// Names tells new names from those that the site has; *cluster.Node does.
type Names interface {
	// NewNames is how many series of records the site does not have.
	NewNames(records []fsm.Record) int
	// TakeNames counts new names to their sender, and a negative count gives them
	// back; see cluster.Node.TakeNames.
	TakeNames(device string, from netip.Addr, count int) (wait time.Duration)
}

// Packs is how the devices' door reads, names and writes SenML (RFC 8428).
type Packs struct {
	// Decode reads a pack; contentType is one of PackTypes. An error tells the
	// sender what is wrong; ErrTooLarge is wrapped where the pack is too large.
	Decode func(contentType string, body []byte) ([]fsm.Record, error)
	// Item gives records the key of a message that names itself: by id, or, where
	// id is "", because every record has a time of its own. named is false where it
	// does neither; the door then draws a key. Errors: cluster.ErrNoLeader
	// where the site's secret is not known yet.
	Item func(id string, records []fsm.Record) (item fsm.Item, named bool, err error)
	// Encode writes readings as one SenML JSON pack.
	Encode func(readings []fsm.Reading) ([]byte, error)
}

// Cloud is the site's bucket as seen from this node. Results are values for
// encoding/json.
type Cloud interface {
	// Status does not block on the bucket.
	Status() any
	// Sync cuts, ships, and returns when the bucket has all that was committed
	// at the call.
	Sync(ctx context.Context) (any, error)
	// Reship has the site ship all that it holds into this node's empty bucket, and does not wait
	// for that. refused tells that err is no fault, but the reason not to do it.
	Reship(ctx context.Context) (refused bool, err error)
}

// ErrTooLarge: a message is over its bound in bytes or records.
var ErrTooLarge = errors.New("the message is too large")

func (c *Config) validate() error {
	switch {
	case c.Site == nil:
		return fmt.Errorf("api: Config.Site must be set")
	case c.Packs.Decode == nil || c.Packs.Item == nil || c.Packs.Encode == nil:
		return fmt.Errorf("api: Config.Packs must have Decode, Item and Encode")
	case c.Logger == nil || c.Registry == nil:
		return fmt.Errorf("api: Config.Logger and Config.Registry must be set")
	}
	return nil
}
