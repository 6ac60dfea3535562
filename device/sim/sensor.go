package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"skerry/device"
	"skerry/fsm"
)

// maxKept bounds the readings a device keeps while its radio is out; the newest
// ones are dropped beyond.
const maxKept = 200

// How often things happen, per measurement.
const (
	outageChance = 0.004
	repeatChance = 0.02 // the answer gets lost: the message comes twice
)

// channel is a resource of a sensor.
type channel struct {
	resource, unit string
	signal         signal
}

// sensor is one device. It belongs to one goroutine.
type sensor struct {
	name     string
	home     int // gateway asked first
	rand     *rand.Rand
	clock    clock
	channels []channel
	packs    bool          // sends packs, and keeps readings over an outage
	batch    int           // measurements a message holds, 1 unless it packs
	wired    bool          // has no outages
	logEvery time.Duration // between two measurements before the simulation runs

	outage int // measurements left until the radio is back
	kept   []kept
}

// kept is a reading that waits to be sent.
type kept struct {
	reading device.Reading
	taken   time.Time
}

// names are those of the first devices; later ones get a number, too. Each column is one kind.
var names = [...]string{
	ColdRoom, "water-meter", "seawater-pump", "loading-door",
	"packing-hall", "power-meter", "washdown-pump", "north-gate",
	"office", "gas-meter", "coolant-pump", "staff-door",
	"workshop", "diesel-meter", "drain-pump", "quay-gate",
	"dry-store", "heat-meter", "fire-pump", "roof-hatch",
}

func nameOf(index int) string {
	if index < len(names) {
		return names[index]
	}
	again := names[4:] // there is only one cold room
	return fmt.Sprintf("%s-%d", again[(index-4)%len(again)], (index-4)/len(again)+1)
}

// newSensor makes the sensor of an index: the cold room's, then four kinds in turn.
func newSensor(c *Config, index int) *sensor {
	r := rand.New(rand.NewPCG(c.Seed, uint64(index)))
	s := &sensor{name: nameOf(index), home: index, rand: r, clock: newClock(r, index), packs: r.IntN(3) == 0, batch: 1, logEvery: time.Minute}
	if index == 0 {
		s.channels, s.clock = coldRoom(r, c.Visits), clock{}
		s.packs, s.wired, s.logEvery = true, true, Stay // so it misses no visit
		return s
	}
	switch index % 4 {
	case 0:
		s.channels = []channel{
			{"temperature", "Cel", quantity(r, daily(16+r.Float64()*5, 2+r.Float64(), 14), 0.2, 2)},
			{"humidity", "%RH", quantity(r, daily(45+r.Float64()*15, -5-r.Float64()*5, 14), 1, 1)},
		}
	case 1:
		s.clock = clock{none: true}
		s.channels = []channel{{"pulses", "", counter(r)}}
	case 2:
		s.channels = []channel{
			{"pressure", "kPa", quantity(r, daily(250+r.Float64()*50, 8, 19), 2, 1)},
			{"current", "A", quantity(r, daily(4+r.Float64()*6, 0.5, 19), 0.1, 2)},
			{"status", "", mostly(r, fsm.TextValue("ok"), fsm.TextValue("radio weak"))},
		}
	case 3:
		s.channels = []channel{{"open", "", mostly(r, fsm.FlagValue(false), fsm.FlagValue(true))}}
	}
	if s.packs {
		s.batch = 1 + r.IntN(5)
	}
	return s
}

// measure takes one reading of each channel, and reports whether it is time to
// send.
func (s *sensor) measure(now time.Time) (send bool) {
	if s.outage > 0 {
		s.outage--
	} else if !s.wired && s.rand.Float64() < outageChance {
		s.outage = 5 + s.rand.IntN(25)
	}
	if s.outage > 0 && !s.packs {
		return false // nothing to keep it in
	}
	if len(s.kept)+len(s.channels) <= maxKept {
		s.keep(now)
	}
	return s.outage == 0 && len(s.kept) >= s.batch*len(s.channels)
}

// keep adds one reading of each channel to those that wait.
func (s *sensor) keep(now time.Time) {
	at := s.clock.at(now)
	for _, c := range s.channels {
		s.kept = append(s.kept, kept{device.Reading{
			Device: s.name, Resource: c.resource, Unit: c.unit, Time: at, Value: c.signal(now),
		}, now})
	}
}

// next takes as many of the kept readings as go into one message; none when nothing is
// kept. Every device sends more than one measurement as a pack.
func (s *sensor) next(now time.Time) (m device.Message, readings []device.Reading, err error) {
	if len(s.kept) == 0 {
		return m, nil, nil
	}
	readings = make([]device.Reading, len(s.kept))
	for i, k := range s.kept {
		readings[i] = k.reading
		if s.clock.none {
			readings[i].Ago = now.Sub(k.taken).Microseconds()
		}
	}
	n := 1
	if s.packs || len(readings) > len(s.channels) {
		m, n, err = device.Pack(readings)
	} else {
		m, err = device.Single(readings[0])
	}
	s.kept = append(s.kept[:0], s.kept[n:]...)
	return m, slices.Clone(readings[:n]), err
}
