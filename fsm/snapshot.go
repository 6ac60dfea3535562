package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"io"
	"slices"

	"skerry/fsm/shared"
	"skerry/fsm/window"
)

// Layout of a snapshot. Its number is the site's level, so any server of the site can read it. Equal
// states have equal snapshots. An integer has the size that is given, little-endian, or is a uvarint.
// A string is its length and its bytes; an element is a string that holds the CBOR of a value; a list
// is its length and its elements.
//
//	8 bytes  "skerry\x00S"
//	4        level
//	element  single values: snapshotValues
//	list     units by id, without unit 0: string
//	list     series by id: savedSeries
//	3 lists  synced ranges of readings, frames, gaps: Interval
//	2 x      of readings, then of frames:
//	         list  cuts: Cut
//	         list  log times at which they were closed: LogTime
//	list     gaps that their table lacks: Gap
//	length   number of open frames, and for each: element Frame, string JPEG
//	list     tasks by ID: Task
//	list     registered devices by name: DeviceRecord
//	2 lists  documents by device, desired and reported: storedDocument
//	list     registrations of the resource directory by ID: Registration
//	list     leases by name: Lease
//	list     servers without some of their copies: copies
//	list     erasures by device: Erasure
//	list     restores: origin
//	list     stamps of the open rows: Stamp
//	length   number of open rows, and for each: 4 series, 4 unit, 8 time, 1 kind; 8 bits, or string
//	         for texts and data
//	length   number of periods of the window, and for each: 8 number, length, entries by key as
//	         window.Entry.Append writes them
//	32       SHA-256 of all before
const snapshotMagic = "skerry\x00S"

// snapshotValues are the single values of a state.
type snapshotValues struct {
	Genesis      Genesis         `cbor:"1,keyasint"`
	Begun        bool            `cbor:"2,keyasint"`
	Incarnation  uint64          `cbor:"3,keyasint"`
	LogTime      LogTime         `cbor:"4,keyasint"`
	Received     int64           `cbor:"5,keyasint"`
	ClockUnknown bool            `cbor:"6,keyasint"`
	DigestIndex  uint64          `cbor:"7,keyasint"`
	Digest       [32]byte        `cbor:"8,keyasint"`
	Versions     [streams]uint64 `cbor:"9,keyasint"` // ship counters

	RegistryVersion uint64 `cbor:"10,keyasint"`
	DocumentVersion uint64 `cbor:"11,keyasint"`

	Seen   []Seen  `cbor:"12,keyasint,omitempty"` // servers by ID
	SeenAt LogTime `cbor:"13,keyasint,omitempty"`

	Retention        Retention `cbor:"14,keyasint"`
	RetentionVersion uint64    `cbor:"15,keyasint"`
	RetainedFrom     [2]Seq    `cbor:"16,keyasint"` // of readings, of frames
	Lost             [2]uint64 `cbor:"17,keyasint"` // likewise
	LastGap          Seq       `cbor:"18,keyasint"`
	ClosedGap        Seq       `cbor:"19,keyasint"`
	ErasedVersion    uint64    `cbor:"20,keyasint"` // of the last erasure

	Secrets *Secrets `cbor:"21,keyasint,omitempty"` // nil for none
	Tokens  []Token  `cbor:"22,keyasint,omitempty"`
	Demoted []string `cbor:"23,keyasint,omitempty"` // nodes by name

	KeySecrets *KeySecrets `cbor:"24,keyasint,omitempty"` // nil while there is that of Genesis alone

	Edition Edition `cbor:"25,keyasint,omitempty"` // of ReshipLevel

	Trial string `cbor:"255,keyasint,omitempty"` // of TrialLevel
}

// savedSeries is a series with its names, as a snapshot has it.
type savedSeries struct {
	Device   string  `cbor:"1,keyasint"`
	Resource string  `cbor:"2,keyasint"`
	Last     [2]Seq  `cbor:"3,keyasint"` // reading, frame
	Latest   *latest `cbor:"4,keyasint,omitempty"`
	Frame    *Frame  `cbor:"5,keyasint,omitempty"`
}

// Snapshot is a state as it was. It does not change and is safe for concurrent
// use beside the state it was taken of.
type Snapshot struct {
	level  Level
	values snapshotValues
	names  Names
	series shared.Array[series]
	synced [streams]IntervalSet
	cuts   [2][]Cut
	closed [2][]LogTime
	gaps   []Gap
	frames frameHead
	tasks  []Task

	devices       shared.Map[DeviceRecord]
	documents     [kinds]shared.Map[storedDocument]
	registrations shared.Map[Registration]
	leases        shared.Map[Lease]
	copies        shared.Map[copies]

	erasures Erasures
	origins  []origin
	rows     Rows
	window   []window.Frozen
}

// Snapshot returns the state as it is now. It takes time by the number of
// pages of series and of tasks, not by what they hold.
func (s *State) Snapshot() *Snapshot {
	r := &s.retained
	snap := &Snapshot{
		level: s.level,
		values: snapshotValues{
			Genesis: s.genesis, Begun: s.begun, Incarnation: s.incarnation,
			LogTime: s.logTime, Received: s.received, ClockUnknown: s.clockUnknown,
			DigestIndex: s.chain.index, Digest: s.chain.sum, Versions: s.versions, Edition: s.edition,
			RegistryVersion: s.registry.version, DocumentVersion: s.documents.version,
			Seen: s.seen, SeenAt: s.seenAt, Demoted: s.demoted, Trial: s.trial, Tokens: s.tokens,
			Retention: r.settings, RetentionVersion: r.version, RetainedFrom: r.from, Lost: r.lost,
			LastGap: r.lastGap, ClosedGap: r.closedGap, ErasedVersion: s.erased,
		},
		names: s.series.names, series: s.series.all.Share(),
		synced: s.synced, cuts: s.cuts, closed: r.closed, gaps: s.gaps, frames: s.frames, tasks: slices.Clone(s.tasks),
		devices: s.registry.devices.Share(), registrations: s.directory.entries.Share(), leases: s.leases.Share(), copies: r.copies.Share(),
		erasures: s.erasures, origins: s.origins, rows: s.head.rows, window: s.window.Freeze(),
	}
	for kind := range snap.documents {
		snap.documents[kind] = s.documents.kinds[kind].Share()
	}
	if secrets := s.secrets; secrets.Version > 0 {
		snap.values.Secrets = &secrets
	}
	if k := s.keySecrets; k.Renewed > 0 {
		snap.values.KeySecrets = &k
	}
	return snap
}

// Level is State.Level as of the snapshot.
func (s *Snapshot) Level() Level { return s.level }

// Digest is State.Digest as of the snapshot.
func (s *Snapshot) Digest() (index uint64, sum [32]byte) {
	return s.values.DigestIndex, s.values.Digest
}

// Cuts is State.Cuts as of the snapshot.
func (s *Snapshot) Cuts(of Stream) []Cut {
	if of > Frames {
		return nil
	}
	return slices.Clip(s.cuts[of])
}

// RetainedFrom is State.RetainedFrom as of the snapshot.
func (s *Snapshot) RetainedFrom(of Stream) Seq { return s.values.RetainedFrom[of] }

// WriteTo writes the snapshot for Restore. Errors are w's.
func (s *Snapshot) WriteTo(w io.Writer) (int64, error) {
	p := &snapshotWriter{w: w, hash: sha256.New(), rest: RestOf(w)}
	p.b = append(p.b, snapshotMagic...)
	p.uint32(uint32(s.level))
	p.element(&s.values)
	s.writeSeries(p)
	for _, synced := range s.synced {
		writeList(p, synced)
	}
	for stream := range s.cuts {
		writeList(p, s.cuts[stream])
		writeList(p, s.closed[stream])
	}
	writeList(p, s.gaps)
	p.count(len(s.frames.frames))
	for i := range s.frames.frames {
		p.element(&s.frames.frames[i])
		p.string(s.frames.jpegs[i])
	}
	writeList(p, s.tasks)
	writeOrdered(p, &s.devices)
	for kind := range s.documents {
		writeOrdered(p, &s.documents[kind])
	}
	writeOrdered(p, &s.registrations)
	writeOrdered(p, &s.leases)
	writeOrdered(p, &s.copies)
	writeList(p, s.erasures)
	writeList(p, s.origins)
	s.writeRows(p)
	s.writeWindow(p)
	p.flush()
	p.b = p.hash.Sum(p.b)
	p.flush()
	return p.n, p.err
}

func (s *Snapshot) writeSeries(p *snapshotWriter) {
	p.count(len(s.names.Units) - 1)
	for _, unit := range s.names.Units[1:] {
		p.string([]byte(unit))
	}
	p.count(len(s.names.Series))
	for id, name := range s.names.Series {
		of := s.series.At(id)
		saved := savedSeries{Device: name.Device, Resource: name.Resource, Last: of.last, Frame: of.frame}
		if of.latest.Seq > 0 {
			saved.Latest = &of.latest
		}
		p.element(&saved)
	}
}

func (s *Snapshot) writeRows(p *snapshotWriter) {
	r := &s.rows
	writeList(p, r.Stamps)
	p.count(r.Len())
	for i, kind := range r.Kind {
		p.uint32(r.Series[i])
		p.uint32(r.Unit[i])
		p.uint64(uint64(r.Time[i]))
		p.b = append(p.b, byte(kind))
		if kind == Text || kind == Data {
			p.string(r.payload(i))
		} else {
			p.uint64(r.Bits[i])
		}
	}
}

func (s *Snapshot) writeWindow(p *snapshotWriter) {
	p.count(len(s.window))
	for i := range s.window {
		g := &s.window[i]
		p.uint64(uint64(g.Number))
		p.count(g.Len)
		g.Each(func(e *window.Entry) { p.b = e.Append(p.b); p.full() }, p.rest)
	}
}

func writeList[V any](p *snapshotWriter, list []V) {
	p.count(len(list))
	for i := range list {
		p.element(&list[i])
	}
}

func writeOrdered[V any](p *snapshotWriter, o *shared.Map[V]) {
	p.count(o.Len())
	for _, v := range o.All() {
		p.element(v)
	}
}

// snapshotWriter packs, hashes and writes in pieces of about pieceSize. After
// the first error it writes nothing.
type snapshotWriter struct {
	w    io.Writer
	rest func() // see Rester
	hash hash.Hash
	b    []byte
	n    int64
	err  error
}

const pieceSize = 64 << 10

func (p *snapshotWriter) flush() {
	p.hash.Write(p.b)
	if p.err == nil {
		var n int
		n, p.err = p.w.Write(p.b)
		p.n += int64(n)
	}
	p.b = p.b[:0]
}

func (p *snapshotWriter) full() {
	if len(p.b) >= pieceSize {
		p.flush()
	}
}

func (p *snapshotWriter) uint32(v uint32) { p.b = binary.LittleEndian.AppendUint32(p.b, v); p.full() }
func (p *snapshotWriter) uint64(v uint64) { p.b = binary.LittleEndian.AppendUint64(p.b, v); p.full() }
func (p *snapshotWriter) count(n int)     { p.b = binary.AppendUvarint(p.b, uint64(n)) }
func (p *snapshotWriter) string(v []byte) { p.count(len(v)); p.b = append(p.b, v...); p.full() }
func (p *snapshotWriter) element(v any)   { p.string(appendCBOR(nil, v)) }
