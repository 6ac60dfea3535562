package demo

import (
	"time"

	"skerry/device/sim"
)

// Picture is the line that says how a site is.
var Picture = picture

// JPEG is what the camera shows at a time.
func JPEG(visits sim.Visits, at time.Time) []byte { return camera{visits}.picture(at) }
