package replica

import "time"

// Lengths of time in microseconds.
const (
	second int64 = 1_000_000
	minute       = 60 * second
	day          = 24 * 60 * minute
)

// bounds is the window of a time: start <= at < until, in microseconds since 1970 UTC.
func (q *WindowQuery) bounds(at int64) (start, until int64) {
	start = floor(at, q.Step)
	if q.Zone == nil || q.Step%day != 0 {
		return start, start + q.Step
	}
	// No zone is a whole day away from UTC, so the window is this one or a neighbour.
	if at < midnight(start, q.Zone) {
		start -= q.Step
	} else if at >= midnight(start+q.Step, q.Zone) {
		start += q.Step
	}
	return midnight(start, q.Zone), midnight(start+q.Step, q.Zone)
}

// midnight is the first moment in a zone of the date that begins at utc in UTC.
func midnight(utc int64, zone *time.Location) int64 {
	y, m, d := time.UnixMicro(utc).UTC().Date()
	t := time.Date(y, m, d, 0, 0, 0, 0, zone)
	if t.Hour() == 23 { // clocks went forward at midnight, so that there was none
		_, t = t.ZoneBounds()
	}
	if before := t.Add(-time.Second); before.Day() == d { // they went back to midnight, and t is the second one
		_, offset := before.Zone()
		return utc - int64(offset)*second
	}
	return t.UnixMicro()
}

// floor is the greatest multiple of step that is not above at.
func floor(at, step int64) int64 { return at - (at%step+step)%step }
