package health

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"skerry/cluster/health/language"
)

func say(text string, args ...any) language.Phrase { return language.Say(text, args...) }

// Age is a time in seconds as people say it.
func Age(seconds float64) language.Phrase {
	const minute, hour, day = 60, 3600, 86400
	switch {
	case seconds < 2*minute:
		return say("{0} s", math.Round(seconds))
	case seconds < 2*hour:
		return say("{0} min", math.Round(seconds/minute))
	case seconds < 2*day:
		return say("{0} h", math.Round(seconds/hour))
	}
	return say("{0} days", math.Round(seconds/day))
}

// rate is readings per second: with a fraction where they are few.
func rate(perSecond float64) string {
	if perSecond > 0 && perSecond < 9.95 {
		return strings.TrimSuffix(fmt.Sprintf("%.1f", max(perSecond, 0.1)), ".0") + " readings/s"
	}
	return thousands(int(perSecond+0.5)) + " readings/s"
}

// thousands writes 1204 as 1,204.
func thousands(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// and joins names.
func and(names []string) language.Phrase {
	if len(names) < 2 {
		return language.Verbatim(strings.Join(names, ""))
	}
	last := len(names) - 1
	return say("{0} and {1}", strings.Join(names[:last], ", "), names[last])
}

// form is what is said of a number of things.
func form(n int, one, more language.Phrase) language.Phrase {
	if n == 1 {
		return one
	}
	return more
}
