package fsm

import (
	"iter"
	"slices"

	"skerry/fsm/shared"
)

// Bounds of what a site keeps of its series. A message that would pass one is refused with
// SeriesFull, unless names can be given up for it: see names.go.
const (
	MaxSeries      = 1 << 18  // pairs of device and resource
	MaxUnits       = 1 << 14  // units of the latest readings
	MaxLatestBytes = 64 << 20 // bytes of texts and data in the latest readings
)

// series is what the state keeps of the readings and frames of one device and resource.
type series struct {
	hash   uint64 // HashSeries of its names
	before uint32 // 1 + the id of the same device's series before this one; 0 for none
	last   [2]Seq // the last reading and the last frame, whatever their times; 0 after an erasure
	latest latest
	frame  *Frame // the latest frame, nil for none; it never changes
}

// latest is the latest reading of a series: supersedes says which one that is. Its Seq is 0
// where there is none.
type latest struct {
	Seq      Seq    `cbor:"1,keyasint"`
	Time     int64  `cbor:"2,keyasint"`
	Received int64  `cbor:"3,keyasint"`
	Unit     uint32 `cbor:"4,keyasint"` // unit id
	Kind     Kind   `cbor:"5,keyasint"`
	Bits     uint64 `cbor:"6,keyasint,omitempty"` // of a number or a flag, as in Rows.Bits
	Payload  []byte `cbor:"7,keyasint,omitempty"` // of a text or of data; it never changes
	digest   RowDigest
}

func (l *latest) value() Value {
	switch l.Kind {
	case Number, Flag:
		return rowValue(l.Kind, l.Bits, nil)
	case Text:
		return TextValue(string(l.Payload))
	case Data:
		return DataValue(l.Payload)
	}
	return Value{}
}

// hasData is false for a series whose readings and frames were all erased.
func (s *series) hasData() bool { return s.latest.Seq > 0 || s.frame != nil }

// unit is a unit of readings.
type unit struct {
	hash uint64 // HashString of its name
	uses int    // latest readings that have it
}

// seriesTable numbers the series and the units of a site from 0 on. A number keeps its
// meaning until another table takes the place of this one.
type seriesTable struct {
	names   Names                // by series id and by unit id
	all     shared.Array[series] // by series id
	ids     map[string]uint32
	newest  map[string]uint32 // the id of each device's newest series
	units   []unit            // by unit id; unit 0 is none
	unitIDs map[string]uint32
	framed  []uint32 // the ids of the series that have or had a frame, ascending

	// What follows is summed up over all series.

	erased      int       // series without data
	unitsInUse  int       // unit 0 among them
	latestBytes int       // of the payloads of latest readings
	digest      RowDigest // of the latest readings and frames

	key []byte // reused by find
}

func newSeriesTable() seriesTable {
	return seriesTable{
		names:  Names{Units: []string{""}},
		ids:    make(map[string]uint32),
		newest: make(map[string]uint32),
		units:  []unit{{hash: HashString(""), uses: 1}}, unitIDs: map[string]uint32{"": 0}, unitsInUse: 1,
	}
}

// seriesKey appends the key of a series in ids. Names have no byte 0.
func seriesKey[T string | []byte](b []byte, device, resource T) []byte {
	return append(append(append(b, device...), 0), resource...)
}

// lookup finds a series by its names. It only reads, so several readers may call it at once.
func (t *seriesTable) lookup(device, resource string) (id uint32, ok bool) {
	var buf [MaxDevice + 1 + MaxResource]byte
	id, ok = t.ids[string(seriesKey(buf[:0], device, resource))]
	return id, ok
}

// find is lookup for Apply, which has the names as bytes and calls it for every reading.
func (t *seriesTable) find(device, resource []byte) (id uint32, ok bool) {
	t.key = seriesKey(t.key[:0], device, resource)
	id, ok = t.ids[string(t.key)]
	return id, ok
}

// intern returns the id of a series and adds the series if it is new.
func (t *seriesTable) intern(device, resource []byte) uint32 {
	id, ok := t.find(device, resource)
	if ok {
		return id
	}
	key := string(t.key) // both names share its memory
	name := SeriesName{Device: key[:len(device)], Resource: key[len(device)+1:]}
	id = uint32(len(t.names.Series))
	s := t.all.Grow()
	s.hash = HashSeries(name.Device, name.Resource)
	if before, ok := t.newest[name.Device]; ok {
		s.before = before + 1
	}
	t.names.Series = append(t.names.Series, name)
	t.ids[key], t.newest[name.Device] = id, id
	t.erased++ // until it is given a reading or a frame
	return id
}

// internUnit returns the id of a unit and adds the unit if it is new.
func (t *seriesTable) internUnit(name []byte) uint32 {
	id, ok := t.unitIDs[string(name)]
	if !ok {
		id = uint32(len(t.units))
		t.names.Units = append(t.names.Units, string(name))
		t.units = append(t.units, unit{hash: HashString(string(name))})
		t.unitIDs[string(name)] = id
	}
	return id
}

// of are the series of a device, the newest first.
func (t *seriesTable) of(device string) iter.Seq[uint32] {
	return func(yield func(id uint32) bool) {
		id, ok := t.newest[device]
		for ok && yield(id) {
			before := t.all.At(int(id)).before
			id, ok = before-1, before > 0
		}
	}
}

// fits reports whether a message keeps the bounds. A new name that stands in it twice counts
// twice, so near a bound it may be refused early, by every replica alike.
func (t *seriesTable) fits(v *batchView, it *viewItem) bool {
	records := it.end - it.start
	names, units, bytes := len(t.names.Series), len(t.units), t.latestBytes
	if names+records <= MaxSeries && units+records <= MaxUnits && (it.payload == 0 || bytes+it.payload <= MaxLatestBytes) {
		return true // even if all is new
	}
	for i := it.start; i < it.end; i++ {
		more := len(v.payload(i))
		if id, ok := t.find(v.names[v.device[i]].bytes, v.names[v.resource[i]].bytes); ok {
			more -= len(t.all.At(int(id)).latest.Payload)
		} else {
			names++
		}
		bytes += max(more, 0)
		if _, ok := t.unitIDs[string(v.names[v.unit[i]].bytes)]; !ok {
			units++
		}
	}
	// What makes nothing longer is taken also where the texts and data are at their bound.
	return names <= MaxSeries && units <= MaxUnits && (bytes == t.latestBytes || bytes <= MaxLatestBytes)
}

// setLatest replaces the latest reading of a series. The table keeps the payload.
func (t *seriesTable) setLatest(id uint32, l latest) {
	t.change(id, func(s *series) { s.latest = l })
}

// setFrame replaces the latest frame of a series. The table keeps f.
func (t *seriesTable) setFrame(id uint32, f *Frame) {
	t.change(id, func(s *series) { s.frame = f })
}

// erase forgets what a series has; its names stay.
func (t *seriesTable) erase(id uint32) {
	t.change(id, func(s *series) { s.last, s.latest, s.frame = [2]Seq{}, latest{}, nil })
}

// change changes a series and keeps the sums over all of them.
func (t *seriesTable) change(id uint32, change func(s *series)) {
	s := t.all.Edit(int(id))
	t.count(s, -1)
	change(s)
	t.count(s, 1)
	if s.frame != nil {
		if i, listed := slices.BinarySearch(t.framed, id); !listed {
			t.framed = slices.Insert(t.framed, i, id)
		}
	}
}

// count adds a series to the sums, or takes it out of them where n is -1.
func (t *seriesTable) count(s *series, n int) {
	if !s.hasData() {
		t.erased += n
		return
	}
	digest := s.latest.digest
	if s.frame != nil {
		digest.Add(HashFrame(s.frame))
	}
	if n < 0 {
		digest = RowDigest{-digest[0], -digest[1]}
	}
	t.digest.Add(digest)
	t.latestBytes += n * len(s.latest.Payload)
	if s.latest.Seq > 0 {
		u := &t.units[s.latest.Unit]
		was := u.uses
		if u.uses += n; was == 0 || u.uses == 0 {
			t.unitsInUse += n
		}
	}
}

// hashRow is the digest of a reading of a series.
func (t *seriesTable) hashRow(id uint32, l *latest) RowDigest {
	value := HashBits(l.Kind, l.Bits)
	if l.Kind == Text || l.Kind == Data {
		value = HashBytes(l.Kind, l.Payload)
	}
	return HashRow(l.Seq, t.all.At(int(id)).hash, t.units[l.Unit].hash, l.Time, l.Received, value)
}

// reading is the latest reading of a series; ok is false where there is none.
func (t *seriesTable) reading(id uint32) (r Reading, ok bool) {
	l, name := &t.all.At(int(id)).latest, t.names.Series[id]
	return Reading{
		Seq: l.Seq, Device: name.Device, Resource: name.Resource, Unit: t.names.Units[l.Unit],
		Time: l.Time, Received: l.Received, Value: l.value(),
	}, l.Seq > 0
}
