package demo

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/jpeg"
	"net"
	"net/http"
	"time"

	"skerry/device"
	"skerry/device/sim"
)

// cameraName is the device that watches the demo's pictures.
const cameraName = "cold-room-aisle"

// patch is a rectangle of one colour.
type patch struct {
	x, y, width, height int
	colour              color.RGBA
}

var (
	wall, floor = color.RGBA{R: 172, G: 186, B: 196, A: 255}, color.RGBA{R: 112, G: 122, B: 132, A: 255}
	door, steel = color.RGBA{R: 226, G: 232, B: 236, A: 255}, color.RGBA{R: 58, G: 92, B: 136, A: 255}
	crate, vest = color.RGBA{R: 196, G: 152, B: 98, A: 255}, color.RGBA{R: 232, G: 118, B: 38, A: 255}
	skin, cloth = color.RGBA{R: 214, G: 166, B: 132, A: 255}, color.RGBA{R: 34, G: 42, B: 54, A: 255}
)

// store is a room with shelves, and a worker as somebody who stands at its left edge.
var (
	store  = append([]patch{{0, 0, 320, 180, wall}, {0, 180, 320, 60, floor}, {130, 60, 64, 120, door}}, append(shelf(8), shelf(222)...)...)
	worker = []patch{{6, 70, 28, 10, steel}, {8, 80, 24, 18, skin}, {0, 98, 40, 56, vest}, {4, 154, 13, 50, cloth}, {23, 154, 13, 50, cloth}}
)

func shelf(x int) (patches []patch) {
	for y := 40; y < 180; y += 46 {
		patches = append(patches, patch{x, y + 26, 90, 5, steel})
		for i := range 3 {
			patches = append(patches, patch{x + 5 + 28*i, y + 4 + 4*i, 24, 22 - 4*i, crate})
		}
	}
	return append(patches, patch{x, 30, 4, 160, steel}, patch{x + 86, 30, 4, 160, steel})
}

// camera shows the cold room, and a worker during each visit.
type camera struct{ visits sim.Visits }

// picture is the JPEG of a moment. The worker walks from the door to a shelf and back.
func (c camera) picture(at time.Time) []byte {
	picture := image.NewRGBA(image.Rect(0, 0, 320, 240))
	paint(picture, store, 0)
	if stayed, ok := c.visits.Inside(at); ok {
		paint(picture, worker, 142+int(140*min(stayed, sim.Stay-stayed)/sim.Stay))
	}
	var b bytes.Buffer
	_ = jpeg.Encode(&b, picture, &jpeg.Options{Quality: 90}) // a buffer takes all
	return b.Bytes()
}

// ServeHTTP answers with the picture of the moment. The gateway finds the motion itself.
func (c camera) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "image/jpeg")
	_, _ = w.Write(c.picture(time.Now())) // a node that is gone asks again
}

// sendPast posts a picture of each earlier visit with its time, as a camera does that has kept them.
func (c camera) sendPast(ctx context.Context, courier *device.Courier) error {
	now := time.Now()
	for _, visit := range c.visits.Between(now.Add(-past), now.Add(-sim.Stay)) {
		at := visit.Add(sim.Stay / 3).Truncate(time.Second)
		delivery, err := courier.Prepare(device.Message{
			Path: []string{"r", cameraName, "frame"}, Query: []string{fmt.Sprint("time=", at.Unix())},
			Format: device.FormatJPEG, Payload: c.picture(at),
		}, nil, 0)
		if err == nil {
			err = delivery.Deliver(ctx)
		}
		if err != nil {
			return fmt.Errorf("post an earlier picture: %w", err)
		}
	}
	return nil
}

func paint(on draw.Image, patches []patch, right int) {
	for _, p := range patches {
		at := image.Rect(p.x, p.y, p.x+p.width, p.y+p.height).Add(image.Pt(right, 0))
		draw.Draw(on, at, image.NewUniform(p.colour), image.Point{}, draw.Src)
	}
}

// start serves the camera on this machine until stop is called.
func (c camera) start() (address string, stop func(), err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	server := &http.Server{Handler: c, ReadHeaderTimeout: time.Second}
	ended := make(chan struct{})
	go func() { defer close(ended); _ = server.Serve(l) }()
	return "http://" + l.Addr().String(), func() { _ = server.Close(); <-ended }, nil
}
