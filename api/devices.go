package api

import (
	"bufio"
	"context"
	"iter"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"skerry/fsm"
)

// Device is a device as a list shows it.
type Device struct {
	Device     string   `json:"device"`
	Resources  []string `json:"resources"`
	Received   fsm.Time `json:"received,omitzero"`  // of its last reading or frame
	Reported   bool     `json:"reported,omitempty"` // it has a document of that kind
	Registered bool     `json:"registered"`
	Keys       int      `json:"keys"`
	Note       string   `json:"note,omitempty"`
}

// getDevices answers with devices by name: those that have posted or reported
// and those that are registered. Beside them are the strangers at this node's doors, as one
// may be a device that is not found in the list. Neither the state nor memory is
// held for the whole list.
func (d *door) getDevices(w http.ResponseWriter, r *http.Request) error {
	q := parseQuery(r, "find", "limit", "cursor", "consistency")
	limit, consistency := math.MaxInt, q.consistency()
	if q.values.Get("limit") != "" {
		limit = q.limit()
	}
	if err := q.err(); err != nil {
		return err
	}
	view, err := d.view(r.Context(), consistency)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	out := bufio.NewWriterSize(w, 64<<10)
	enc := newEncoder(out)
	n, before := 0, `{"devices":[`
	var last, next string
	for row := range deviceRows(r.Context(), view, q.values.Get("cursor"), words(q.values.Get("find"))) {
		if n == limit {
			next = last
			break
		}
		if n%chunk == 0 {
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(chunkTimeout))
		}
		_, _ = out.WriteString(before) // Encode returns its error
		if err := enc.Encode(&row); err != nil {
			return err
		}
		n, before, last = n+1, ",", row.Device
	}
	if n == 0 {
		_, _ = out.WriteString(before)
	}
	_, _ = out.Write(appendText([]byte(`],"next":`), next))
	if d.Strangers != nil {
		_, _ = out.WriteString(`,"not_let_in":`)
		if err := enc.Encode(d.Strangers()); err != nil {
			return err
		}
	}
	_, _ = out.WriteString("}\n")
	return out.Flush()
}

// askedView is the view for a request whose one parameter is the consistency.
func (d *door) askedView(r *http.Request) (View, error) {
	q := parseQuery(r, "consistency")
	consistency := q.consistency()
	if err := q.err(); err != nil {
		return nil, err
	}
	return d.view(r.Context(), consistency)
}

// deviceRows are the devices that have posted with those that the site knows
// otherwise, by name: those after a name that have all words in theirs.
func deviceRows(ctx context.Context, view View, after string, words []string) iter.Seq[Device] {
	pick := func(name string) bool {
		return name > after && !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(strings.ToLower(name), word) })
	}
	return func(yield func(Device) bool) {
		others := slices.DeleteFunc(otherRows(view), func(row Device) bool { return !pick(row.Device) })
		for dev := range view.DevicesAfter(ctx, after, pick) {
			for len(others) > 0 && others[0].Device < dev.Name {
				if !yield(others[0]) {
					return
				}
				others = others[1:]
			}
			row := Device{Device: dev.Name}
			if len(others) > 0 && others[0].Device == dev.Name {
				row, others = others[0], others[1:]
			}
			row.Resources, row.Received = dev.Resources, moment(dev.Received)
			if !yield(row) {
				return
			}
		}
		for _, row := range others {
			if !yield(row) {
				return
			}
		}
	}
}

// otherRows are the devices that are registered or have reported, by name, without
// what they have posted.
func otherRows(view View) []Device {
	reporters := view.Reporters()
	rows := make([]Device, 0, len(reporters))
	for _, name := range reporters {
		rows = append(rows, Device{Device: name, Resources: []string{}, Reported: true})
	}
	for _, dev := range view.RegisteredDevices() {
		row := Device{Device: dev.Name, Resources: []string{}, Registered: true, Keys: len(dev.Keys), Note: dev.Note}
		if i, reported := slices.BinarySearch(reporters, dev.Name); reported {
			row.Reported = true
			rows[i] = row
		} else {
			rows = append(rows, row)
		}
	}
	slices.SortFunc(rows, func(a, b Device) int { return strings.Compare(a.Device, b.Device) })
	return rows
}

// deviceCard is one device as JSON shows it.
type deviceCard struct {
	Device     string        `json:"device"`
	Registered *Registration `json:"registered"` // nil for a device that is not
	Latest     []Reading     `json:"latest"`
	Seen       any           `json:"seen"` // the asked node's diary, nil for none
}

// Registration is a device's record in the registry. It has no secrets: a
// key is shown once, when it is made.
type Registration struct {
	Note    string      `json:"note"`
	Writes  []string    `json:"writes"` // patterns of further names that it may write
	Created fsm.Time    `json:"created"`
	Keys    []DeviceKey `json:"keys"`
}

// DeviceKey is a key without its secret.
type DeviceKey struct {
	Identity string   `json:"identity"`
	Created  fsm.Time `json:"created"`
	// ExpiresIn is how long the key is still taken, in seconds of the site's
	// clock; nil for ever.
	ExpiresIn *float64 `json:"expires_in,omitempty"`
	// Exposed says that the key was on the disk of a gateway that was stolen.
	Exposed bool `json:"exposed,omitempty"`
}

func cardOf(dev *fsm.DeviceRecord, now fsm.LogTime) *Registration {
	card := &Registration{Note: dev.Note, Writes: append([]string{}, dev.Writes...), Created: moment(dev.Created), Keys: []DeviceKey{}}
	for _, k := range dev.Keys {
		key := DeviceKey{Identity: k.Identity, Created: moment(k.Created), Exposed: k.Exposed}
		if k.Expires != 0 {
			left := (time.Duration(max(0, k.Expires-now)) * time.Microsecond).Seconds()
			key.ExpiresIn = &left
		}
		card.Keys = append(card.Keys, key)
	}
	return card
}

// getDevice answers with all there is about one device: its registration, the
// latest reading of each of its resources, and what this node's door noted.
func (d *door) getDevice(w http.ResponseWriter, r *http.Request) error {
	view, err := d.askedView(r)
	if err != nil {
		return err
	}
	name := r.PathValue("device")
	card := deviceCard{Device: name, Latest: rowsOf(view.LatestOf(name))}
	dev, known := view.Registered(name)
	if known {
		card.Registered = cardOf(&dev, view.LogTime())
	}
	if d.Diary != nil {
		if entry, heard := d.Diary(name); heard {
			card.Seen, known = entry, true
		}
	}
	if _, reported := view.Document(name, fsm.Reported); reported {
		known = true
	}
	if !known && len(card.Latest) == 0 {
		return problemf(http.StatusNotFound, "no-such-device", "no reading of device %q is stored, it is not registered, and this node has not heard it: see /v1/devices for the names", name)
	}
	return writeJSON(w, http.StatusOK, card)
}
