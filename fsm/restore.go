package fsm

import (
	"errors"
	"fmt"
	"io"

	"skerry/fsm/window"
)

// Restore is RestoreAs for this program.
func Restore(r io.Reader) (*State, error) { return RestoreAs(r, NewestLevel) }

// RestoreAs reads a state that Snapshot.WriteTo wrote, as a program that knows a
// level. It reads r to its end. The checksum at the end finds damage; what is checked on
// the way keeps the state usable whoever wrote it. Errors: ErrNewer, ErrCorrupt.
func RestoreAs(r io.Reader, knows Level) (*State, error) {
	p := newSnapshotReader(r)
	if magic := string(p.fixed(len(snapshotMagic))); magic != snapshotMagic {
		p.fail("it does not begin as one")
	}
	level := Level(p.uint32())
	if p.err == nil && level > knows {
		return nil, fmt.Errorf("snapshot has format %d, this program reads up to %d: %w", level, knows, ErrNewer)
	}
	if level < FirstLevel {
		p.fail("format %d", level)
	}
	s := NewStateAs(knows)
	s.level = level
	s.restoreValues(p)
	s.restoreSeries(p)
	s.restoreStreams(p)
	s.restoreTasks(p)
	s.restoreDevices(p)
	s.restoreNamed(p)
	s.restoreErasures(p)
	s.restoreRows(p)
	s.restoreWindow(p)
	s.checkSeqs(p)
	p.end()
	if p.err != nil {
		return nil, p.err
	}
	return s, nil
}

func (s *State) restoreValues(p *snapshotReader) {
	var v snapshotValues
	p.element("single values", &v)
	if p.err != nil {
		return
	}
	err := errors.Join(v.Retention.validate(), validateSeen(v.Seen), validateDemoted(v.Demoted), validateTokens(v.Tokens))
	if v.Secrets != nil {
		err = errors.Join(err, v.Secrets.validate())
		s.secrets = *v.Secrets
	}
	s.keySecrets.Now = v.Genesis.Secret
	if v.KeySecrets != nil {
		err = errors.Join(err, v.KeySecrets.validate())
		s.keySecrets = *v.KeySecrets
	}
	if v.Begun {
		err = errors.Join(err, v.Genesis.validate())
	}
	if err != nil || v.LogTime < 0 || v.LogTime > maxLogTime || v.RetainedFrom[Readings] < 1 || v.RetainedFrom[Frames] < 1 {
		p.fail("single values: log time %d, rows retained from %d on: %v", v.LogTime, v.RetainedFrom, err)
		return
	}
	s.genesis, s.begun, s.incarnation = v.Genesis, v.Begun, v.Incarnation
	s.logTime, s.received, s.clockUnknown = v.LogTime, v.Received, v.ClockUnknown
	s.chain.index, s.chain.sum, s.versions, s.edition = v.DigestIndex, v.Digest, v.Versions, v.Edition
	s.registry.version, s.documents.version = v.RegistryVersion, v.DocumentVersion
	s.seen, s.seenAt, s.demoted, s.trial, s.tokens = v.Seen, v.SeenAt, v.Demoted, v.Trial, v.Tokens
	r := &s.retained
	r.settings, r.version, r.from, r.lost = v.Retention, v.RetentionVersion, v.RetainedFrom, v.Lost
	r.lastGap, r.closedGap, s.erased = v.LastGap, v.ClosedGap, v.ErasedVersion
	s.window.SetLimit(int(v.Genesis.WindowBytes / window.KeyBytes))
}

func (s *State) restoreSeries(p *snapshotReader) {
	t := &s.series
	for i := range p.count("units", MaxUnits) {
		name := p.bytes(p.count("bytes of a unit", MaxUnit))
		if id := t.internUnit(name); p.err == nil && int(id) != i+1 {
			p.fail("unit %q is named twice", name)
			return
		}
	}
	each(p, "series", MaxSeries, func(saved *savedSeries) error {
		r := Record{Device: saved.Device, Resource: saved.Resource, Value: FlagValue(true)}
		var l latest
		if saved.Latest != nil {
			if l = *saved.Latest; l.Seq < 1 || int(l.Unit) >= len(t.units) {
				return fmt.Errorf("its latest reading is %d with unit %d", l.Seq, l.Unit)
			}
			r.Unit, r.Time, r.Value = t.names.Units[l.Unit], l.Time, l.value()
		}
		if err := r.Validate(); err != nil {
			return err
		}
		if f := saved.Frame; f != nil && (f.Seq < 1 || f.Device != r.Device || f.Resource != r.Resource || f.Size > MaxFrame) {
			return fmt.Errorf("its latest frame is %d of %q %q", f.Seq, f.Device, f.Resource)
		}
		if _, twice := t.lookup(r.Device, r.Resource); twice {
			return fmt.Errorf("%q %q is there twice", r.Device, r.Resource)
		}
		id := t.intern([]byte(r.Device), []byte(r.Resource))
		if l.Seq > 0 {
			l.digest = t.hashRow(id, &l)
		}
		t.change(id, func(to *series) { to.last, to.latest, to.frame = saved.Last, l, saved.Frame })
		return nil
	})
}

func (s *State) restoreStreams(p *snapshotReader) {
	r := &s.retained
	for stream := range s.synced {
		s.synced[stream] = restoreList[Interval](p, "synced ranges", maxRanges, nil)
	}
	next := r.from
	for stream := range s.cuts {
		s.cuts[stream] = restoreList(p, "cuts", maxRanges, func(c *Cut) error {
			if c.First != next[stream] || c.Last < c.First {
				return fmt.Errorf("it has %d to %d, and %d should be its first", c.First, c.Last, next[stream])
			}
			next[stream] = c.Last + 1
			return nil
		})
		r.closed[stream] = restoreList[LogTime](p, "times of cuts", maxRanges, nil)
		if len(r.closed[stream]) != len(s.cuts[stream]) {
			p.fail("%d cuts were closed at %d times", len(s.cuts[stream]), len(r.closed[stream]))
		}
	}
	s.head, s.frames = newHead(next[Readings]), frameHead{first: next[Frames]}
	for stream, set := range s.synced {
		if !set.valid(s.LastClosed(Stream(stream))) {
			p.fail("synced ranges of %s are not in order", Stream(stream))
		}
	}
	before := Seq(0)
	s.gaps = restoreList(p, "gaps", MaxGaps, func(g *Gap) error {
		if g.Stream > Frames || g.Seq <= before || g.Seq > r.lastGap || g.First < 1 || g.Last < g.First || g.Last >= r.from[g.Stream] ||
			s.synced[Gaps].Contains(Interval{g.Seq, g.Seq}) {
			return fmt.Errorf("it is gap %d, of %d to %d", g.Seq, g.First, g.Last)
		}
		before = g.Seq
		return nil
	})
	each(p, "open frames", FrameCutRows, func(f *Frame) error {
		jpeg := p.bytes(p.count("bytes of a frame", MaxFrame))
		if f.Seq != s.frames.next() || int(f.Size) != len(jpeg) {
			return fmt.Errorf("it is frame %d of %d bytes, and %d should come", f.Seq, f.Size, s.frames.next())
		}
		s.frames.add(f, jpeg)
		return nil
	})
}

func (s *State) restoreTasks(p *snapshotReader) {
	before := ""
	s.tasks = restoreList(p, "tasks", MaxTasks, func(t *Task) error {
		if t.ID <= before || t.Start > t.Cursor || t.State < TaskActive || t.State > TaskCancelled {
			return fmt.Errorf("%q comes after %q, at reading %d", t.ID, before, t.Cursor)
		}
		before = t.ID
		return nil
	})
}

func (s *State) restoreDevices(p *snapshotReader) {
	each(p, "devices", MaxDeviceRecords, func(d *DeviceRecord) error {
		if err := (PutDeviceCommand{Name: d.Name, Note: d.Note, Writes: d.Writes}).validate(); err != nil {
			return err
		}
		if s.registry.devices.Get(d.Name) != nil || len(d.Keys) > MaxDeviceKeys {
			return fmt.Errorf("%q is there twice or has %d keys", d.Name, len(d.Keys))
		}
		for i := range d.Keys {
			k := &d.Keys[i]
			if _, twice := s.registry.identities[k.Identity]; twice {
				return fmt.Errorf("key %q is there twice", k.Identity)
			}
			if err := k.validate(); err != nil {
				return err
			}
			s.registry.identities[k.Identity] = d.Name
		}
		s.registry.take(d)
		return nil
	})
	for kind := range s.documents.kinds {
		each(p, "documents", MaxDocuments-s.documents.count(), func(d *storedDocument) error {
			s.documents.set(DocumentKind(kind), d.Device, d)
			if len(d.Body) > MaxDocument || d.Version < 1 || d.Version > s.documents.version || s.documents.bytes > MaxDocumentBytes {
				return fmt.Errorf("version %d has %d bytes", d.Version, len(d.Body))
			}
			return validateDevice("device", d.Device)
		})
	}
}

// restoreNamed restores registrations, leases and servers without some of their copies.
func (s *State) restoreNamed(p *snapshotReader) {
	each(p, "registrations", MaxRegistrations, func(r *Registration) error {
		_, twice := s.directory.endpoints[endpointKey(r.Endpoint, r.Sector)]
		if twice || s.directory.entries.Get(r.ID) != nil {
			return fmt.Errorf("%q is there twice", r.ID)
		}
		s.directory.set(r)
		return r.validate()
	})
	each(p, "leases", MaxLeases, func(l *Lease) error {
		s.leases.Set(l.Name, l)
		return LeaseCommand{Name: l.Name, Holder: l.Holder}.validate()
	})
	each(p, "servers", MaxServers, func(c *copies) error {
		if c.From[Readings] > s.LastClosed(Readings)+1 || c.From[Frames] > s.LastClosed(Frames)+1 {
			return fmt.Errorf("%q has copies from %d on", c.Server, c.From)
		}
		s.retained.copies.Set(c.Server, c)
		return nil
	})
}

func (s *State) restoreErasures(p *snapshotReader) {
	end := ""
	s.erasures = restoreList(p, "erasures", mostErasures, func(e *Erasure) error {
		if e.Device < end || e.Device == "" || e.Before != "" && e.Before <= e.Device || e.Version < 1 || e.Version > s.erased ||
			e.UpTo[Readings] > s.LastClosed(Readings) || e.UpTo[Frames] > s.LastClosed(Frames) {
			return fmt.Errorf("version %d is from %q to before %q", e.Version, e.Device, e.Before)
		}
		end = e.end()
		return nil
	})
	s.origins = restoreList[origin](p, "restores", maxOrigins, nil)
	if uint64(len(s.origins)) >= max(s.incarnation, 1) {
		p.fail("%d restores in incarnation %d", len(s.origins), s.incarnation)
	}
}

func (s *State) restoreRows(p *snapshotReader) {
	stamps := restoreList[Stamp](p, "stamps", maxCutRows+MaxBatchRecords, nil)
	for i := range p.count("rows", maxCutRows+MaxBatchRecords) {
		if len(stamps) > 0 && int(stamps[0].Row) == i {
			if i > 0 && day(stamps[0].Received) != s.head.day {
				p.fail("open rows are of several days")
			}
			s.head.stamp(stamps[0].Received, stamps[0].ClockUnknown)
			stamps = stamps[1:]
		}
		id := p.uint32()
		l := latest{Unit: p.uint32(), Time: int64(p.uint64()), Kind: Kind(p.fixed(1)[0])}
		if l.Kind == Text || l.Kind == Data {
			l.Payload = p.bytes(p.count("bytes of a row", MaxData))
		} else {
			l.Bits = p.uint64()
		}
		v := l.value()
		if err := v.validate(); p.err == nil &&
			(err != nil || int(id) >= s.SeriesCount() || int(l.Unit) >= len(s.series.units) || len(s.head.rows.Stamps) == 0) {
			p.fail("open row %d has series %d and unit %d: %v", i, id, l.Unit, err)
		}
		if p.err != nil {
			return
		}
		l.Received = s.head.rows.Stamps[len(s.head.rows.Stamps)-1].Received
		l.Seq = s.head.add(id, &l)
		s.head.digest.Add(s.series.hashRow(id, &l))
	}
	if len(stamps) > 0 {
		p.fail("%d stamps are of no row", len(stamps))
	}
}

func (s *State) restoreWindow(p *snapshotReader) {
	next := func() (window.Entry, bool) {
		e := window.Decode(p.fixed(window.Bytes))
		return e, p.err == nil
	}
	for range p.count("periods", 1<<16) {
		number, n := int64(p.uint64()), p.count("keys", maxWindowBytes/window.KeyBytes)
		if !s.window.Restore(number, n, int64(s.logTime), next) {
			p.fail("period %d of %d keys is out of order", number, n)
			return
		}
	}
}

// checkSeqs makes sure that nothing is said of rows that the site does not have.
func (s *State) checkSeqs(p *snapshotReader) {
	readings, frames := s.LastSeq(Readings), s.LastSeq(Frames)
	for id := range s.series.all.Len() {
		if of := s.series.all.At(id); max(of.latest.Seq, of.last[Readings]) > readings || of.last[Frames] > frames {
			p.fail("series %d has rows up to %d, the latest is %d", id, of.last, of.latest.Seq)
			return
		}
	}
	for i := range s.tasks {
		if s.tasks[i].Cursor > readings {
			p.fail("task %q is at %d", s.tasks[i].ID, s.tasks[i].Cursor)
		}
	}
}
