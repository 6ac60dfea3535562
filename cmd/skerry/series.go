package main

import (
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"
)

// splitSeries splits DEVICE/RESOURCE at the last '/'. Without one, or with
// nothing after it, all of it is the device and resource is "": so a device
// whose name has a '/' is written with one more at its end.
func splitSeries(s string) (device, resource string) {
	i := strings.LastIndexByte(s, '/')
	if i < 0 {
		return s, ""
	}
	return s[:i], s[i+1:]
}

// seriesOperand splits a command's one operand, which may be left out.
func seriesOperand(c *cli.Context) (device, resource string, err error) {
	if _, err := operands(c, "[DEVICE[/RESOURCE]]"); err != nil {
		return "", "", err
	}
	device, resource = splitSeries(c.Args().First())
	return device, resource, nil
}

// pick adds patterns to a query, "" for none.
func pick(query url.Values, device, resource string) {
	if device != "" {
		query.Set("device", device)
	}
	if resource != "" {
		query.Set("resource", resource)
	}
}

// parseTime reads a time as people write it here: RFC 3339 or Unix seconds.
func parseTime(flag, s string) (time.Time, error) {
	if t, err := time.Parse(time.RFC3339Nano, s); err == nil {
		return t, nil
	}
	seconds, err := strconv.ParseFloat(s, 64)
	if err != nil || !(seconds >= -1<<33 && seconds <= 1<<38) { // NaN is neither
		return time.Time{}, usagef("--%s %s is not a time: write 2026-01-31T12:00:00Z or Unix seconds", flag, s)
	}
	return time.UnixMicro(int64(seconds * 1e6)).UTC(), nil
}

// boundForms are the ways to write an end of a range.
const boundForms = "2026-01-31T12:00:00Z, a day in UTC as 2026-01-31, how long ago as 2h or 7d, or Unix seconds"

// parseBound reads an end of a range, in one of boundForms.
func parseBound(flag, s string) (time.Time, error) {
	if t, err := parseTime(flag, s); err == nil {
		return t, nil
	}
	if t, err := time.Parse(time.DateOnly, s); err == nil {
		return t, nil
	}
	if ago, err := parseAge(strings.TrimPrefix(s, "-")); err == nil && ago < 1<<33 { // what a Duration holds
		return time.Now().Add(-time.Duration(ago * float64(time.Second))), nil
	}
	return time.Time{}, usagef("--%s %s is not a time: write %s", flag, s, boundForms)
}
