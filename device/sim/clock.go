package sim

import (
	"math/rand/v2"
	"time"
)

// clock is a device's idea of the time.
type clock struct {
	none   bool
	offset time.Duration // from the true time
	last   int64         // microseconds; the clock only goes forward
}

// tick is the resolution of a clock, in microseconds.
const tick = 1000

// newClock gives a device a fair clock, but one in forty a clock that is hours ahead: it shows
// local time for UTC.
func newClock(r *rand.Rand, index int) clock {
	if index%40 == 7 {
		return clock{offset: time.Duration(1+r.IntN(11)) * time.Hour}
	}
	return clock{offset: time.Duration(r.NormFloat64() * float64(200*time.Millisecond))}
}

// at is what the clock shows at a true time: microseconds since 1970, later
// than ever before; 0 without a clock.
func (c *clock) at(now time.Time) int64 {
	if c.none {
		return 0
	}
	shown := now.Add(c.offset).UnixMicro()
	c.last = max(shown-shown%tick, c.last+tick)
	return c.last
}
