package sim

import (
	"math"
	"math/rand/v2"
	"time"

	"skerry/fsm"
)

const (
	// ColdRoom is the name of the first device.
	ColdRoom = "cold-room"
	// Stay is how long a visitor keeps its door open.
	Stay = 5 * time.Second
)

// Visits says when somebody enters the cold room: some seconds after Start, and from then on
// every 40 to 90 s. Before Start there are minutes between two visits. Equal values give
// equal times, so a camera can show what the sensor measures.
type Visits struct {
	Seed  uint64
	Start time.Time
}

// The mean time between two visits.
const (
	beforeStart = 4 * time.Minute
	afterStart  = 65 * time.Second
)

// Between returns the times of the visits after from and up to to, in order.
func (v Visits) Between(from, to time.Time) (times []time.Time) {
	since := from.Sub(v.Start)
	for n := int(max(since/beforeStart, since/afterStart)) - 1; ; n++ {
		at := v.at(n)
		if at.After(to) {
			return times
		}
		if at.After(from) {
			times = append(times, at)
		}
	}
}

// at is the time of a visit. The first one after Start has the number 0.
func (v Visits) at(n int) time.Time {
	if n == 0 {
		return v.Start.Add(10 * time.Second) // a gateway has learned the empty room by then
	}
	every := afterStart
	if n < 0 {
		every = beforeStart
	}
	late := 0.38 * rand.New(rand.NewPCG(v.Seed, uint64(n))).Float64()
	return v.Start.Add(time.Duration((float64(n) + late) * float64(every)))
}

// Inside reports whether somebody is in the room, and for how long already.
func (v Visits) Inside(now time.Time) (stayed time.Duration, ok bool) {
	if times := v.Between(now.Add(-Stay), now); len(times) > 0 {
		return now.Sub(times[0]), true
	}
	return 0, false
}

// warmAir is how much air from outside is at the sensor. One visit brings it to about 1
// within 20 s; then the cooler takes it away.
func (v Visits) warmAir(now time.Time) (sum float64) {
	const mixing, cooling = 10, 35 // time constants, seconds
	for _, at := range v.Between(now.Add(-10*cooling*time.Second), now) {
		age := now.Sub(at).Seconds()
		amount := 1.8 + 1.4*rand.New(rand.NewPCG(v.Seed, uint64(at.Sub(v.Start).Milliseconds()))).Float64()
		sum += amount * (math.Exp(-age/cooling) - math.Exp(-age/mixing))
	}
	return sum
}

// coldRoom is what the sensor of the cold room measures.
func coldRoom(r *rand.Rand, v Visits) []channel {
	air := func(usual, rise float64) level {
		return func(now time.Time) float64 { return usual + rise*v.warmAir(now) }
	}
	return []channel{
		{"temperature", "Cel", quantity(r, air(-18, 3.5), 0.15, 2)},
		{"humidity", "%RH", quantity(r, air(68, 12), 0.8, 1)},
		{"door", "", func(now time.Time) fsm.Value {
			_, open := v.Inside(now)
			return fsm.FlagValue(open)
		}},
	}
}
