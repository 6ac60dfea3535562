package api

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"mime"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"skerry/cluster"
	"skerry/fsm"
)

const (
	// maxPack is the largest pack in a request, in bytes.
	maxPack = 128 << 10
	// maxID is the longest ?id=, in bytes.
	maxID = 64
)

// PackTypes are the media types of a pack, RFC 8428 section 12.
var PackTypes = []string{
	"application/senml+json", "application/senml+cbor",
	"application/sensml+json", "application/sensml+cbor",
}

// postReadings stores a pack, all of it or nothing.
func (d *door) postReadings(w http.ResponseWriter, r *http.Request) error {
	q := parseQuery(r, "id")
	id := q.values.Get("id")
	if len(id) > maxID {
		q.fail("id has %d bytes, at most %d are taken", len(id), maxID)
	}
	if q.values.Has("id") && id == "" {
		q.fail("id is empty: give a key of your own for this message, or leave it out")
	}
	if err := q.err(); err != nil {
		return err
	}
	records, err := d.readPack(w, r)
	if err != nil {
		return err
	}
	item, err := d.item(id, records)
	if err != nil {
		return err
	}
	count := 0
	if d.Names != nil {
		count = d.Names.NewNames(item.Records)
	}
	if err := d.mayName(r, count); err != nil {
		return err
	}
	outcome, err := d.propose(r.Context(), &fsm.Batch{Items: []fsm.Item{item}})
	if err != nil {
		_ = d.mayName(r, -count)
		return err
	}
	return writeJSON(w, http.StatusOK, struct {
		FirstSeq fsm.Seq `json:"first_seq"`
		Count    int     `json:"count"`
	}{outcome.First, len(records)})
}

// mayName counts new names to the address that brings them.
func (d *door) mayName(r *http.Request, count int) error {
	if count == 0 {
		return nil
	}
	from, _ := netip.ParseAddrPort(r.RemoteAddr) // none of a socket in the file system
	wait := d.Names.TakeNames("", from.Addr(), count)
	if wait == 0 {
		return nil
	}
	p := problemf(http.StatusTooManyRequests, "new-names", "too many new names from %s: keep one for each sensor, without a time or a count in it", from.Addr())
	p.retryAfter = int(math.Ceil(wait.Seconds()))
	return p
}

// errOwnName refuses what would be said in the site's name.
var errOwnName = problemf(http.StatusForbidden, "own-name", "%s is the site's own name: take another one", fsm.SiteDevice)

// readPack reads and checks the body of a request.
func (d *door) readPack(w http.ResponseWriter, r *http.Request) ([]fsm.Record, error) {
	mediaType, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if err != nil || !slices.Contains(PackTypes, mediaType) {
		return nil, problemf(http.StatusUnsupportedMediaType, "content-type",
			"Content-Type is %q: send a SenML pack as %s", r.Header.Get("Content-Type"), strings.Join(PackTypes[:2], " or "))
	}
	body, err := readBody(w, r, maxPack)
	if err != nil {
		return nil, err
	}
	records, err := d.Packs.Decode(mediaType, body)
	if errors.Is(err, ErrTooLarge) {
		return nil, err
	}
	if err != nil {
		return nil, problemf(http.StatusBadRequest, "pack", "%s", err)
	}
	if len(records) == 0 {
		return nil, problemf(http.StatusBadRequest, "pack", "the pack has no value: give at least one record with v, vs, vb or vd")
	}
	for i := range records {
		if records[i].Device == fsm.SiteDevice {
			return nil, errOwnName
		}
		if err := records[i].Validate(); err != nil {
			return nil, problemf(http.StatusBadRequest, "pack", "value %d of the pack: %s", i+1, err)
		}
	}
	return records, nil
}

// item keys a message: by its id or content where these name it, else by chance,
// so that nothing else has its key.
func (d *door) item(id string, records []fsm.Record) (fsm.Item, error) {
	item, named, err := d.Packs.Item(id, records)
	if err == nil && !named {
		item.Key = randomKey()
	}
	return item, err
}

func randomKey() (key fsm.Key) {
	// It never fails: the program ends where the system has no randomness.
	_, _ = rand.Read(key[:])
	return key
}

// propose gives a command to the site and returns its one outcome, or its
// refusal as the error.
func (d *door) propose(ctx context.Context, cmd fsm.Command) (fsm.Outcome, error) {
	_, outcome, err := d.proposeAt(ctx, cmd)
	return outcome, err
}

// decide is propose for what the devices' doors go by. When it returns this node
// has applied it, unless that takes long: a device that comes here next is let
// in, or kept out.
func (d *door) decide(ctx context.Context, cmd fsm.Command) (fsm.Outcome, error) {
	index, outcome, err := d.proposeAt(ctx, cmd)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, appliedWithin)
		defer cancel()
		_ = d.Site.Await(ctx, index) // it fails by its time only
	}
	return outcome, err
}

// proposeAt is propose, and the index of the log where it was decided.
func (d *door) proposeAt(ctx context.Context, cmd fsm.Command) (uint64, fsm.Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	res, err := d.Site.Propose(ctx, cmd)
	if errors.Is(err, cluster.ErrClosed) {
		// The node stops with the command under way; it may be stored.
		return 0, fsm.Outcome{}, fmt.Errorf("%w: %w", cluster.ErrUnknown, err)
	}
	if err != nil {
		return 0, fsm.Outcome{}, err
	}
	if len(res.Outcomes) != 1 {
		return 0, fsm.Outcome{}, fmt.Errorf("%T has %d outcomes, want 1", cmd, len(res.Outcomes))
	}
	return res.Index, res.Outcomes[0], res.Outcomes[0].Code.Err()
}
