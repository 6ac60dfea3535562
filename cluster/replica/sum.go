package replica

import "math"

// sum adds numbers with the error of one rounding, in whatever order they come
// (Neumaier, ZAMM 54, 1974), and does not overflow below 2^40 of them.
type sum struct {
	total, lost float64
	huge        float64 // sum of those beyond hugeNumber, divided by hugeUnit
}

const (
	hugeNumber = 0x1p900
	hugeUnit   = 0x1p40
)

func (s *sum) add(x float64) {
	if math.Abs(x) >= hugeNumber {
		s.huge += x / hugeUnit
		return
	}
	t := s.total + x
	if math.Abs(s.total) >= math.Abs(x) {
		s.lost += (s.total - t) + x
	} else {
		s.lost += (x - t) + s.total
	}
	s.total = t
}

func (s *sum) mean(n int) float64 {
	return (s.total+s.lost)/float64(n) + s.huge/float64(n)*hugeUnit
}
