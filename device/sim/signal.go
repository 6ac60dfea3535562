package sim

import (
	"math"
	"math/rand/v2"
	"time"

	"skerry/fsm"
)

// signal is one thing that a sensor measures. It is asked in the order of time, and changes
// at the same pace however often it is asked.
type signal func(now time.Time) fsm.Value

// level is a quantity without its noise.
type level func(now time.Time) float64

// daily follows the day: it is mean+swing at the hour peak, UTC.
func daily(mean, swing, peak float64) level {
	return func(now time.Time) float64 {
		hour := now.Sub(now.Truncate(24 * time.Hour)).Hours()
		return mean + swing*math.Cos(2*math.Pi*(hour-peak)/24)
	}
}

// quantity is a level with slow noise of a standard deviation, rounded to the decimals of
// the sensor.
func quantity(r *rand.Rand, l level, deviation float64, decimals int) signal {
	var noise float64
	var last time.Time
	return func(now time.Time) fsm.Value {
		stays := remains(now.Sub(last), 15*time.Minute)
		noise, last = stays*noise+math.Sqrt(1-stays*stays)*deviation*r.NormFloat64(), now
		return fsm.NumberValue(math.Round((l(now)+noise)*math.Pow10(decimals)) / math.Pow10(decimals))
	}
}

// counter counts pulses and never shows the same number twice.
func counter(r *rand.Rand) signal {
	count := float64(r.IntN(900_000))
	var last time.Time
	return func(now time.Time) fsm.Value {
		if !last.IsZero() {
			count += 1 + math.Floor(4*r.Float64()*now.Sub(last).Seconds())
		}
		last = now
		return fsm.NumberValue(count)
	}
}

// mostly has its usual value, but for a minute or so now and then.
func mostly(r *rand.Rand, usual, rare fsm.Value) signal {
	value := usual
	var last time.Time
	return func(now time.Time) fsm.Value {
		if r.Float64() >= remains(now.Sub(last), time.Minute) {
			value = usual
			if r.IntN(10) == 0 {
				value = rare
			}
		}
		last = now
		return value
	}
}

// remains is the share that is left after some time of what decays with a mean lifetime.
func remains(after, lifetime time.Duration) float64 {
	return math.Exp(-after.Seconds() / lifetime.Seconds())
}
