package api

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"net/http"
	"strconv"
	"sync"

	"skerry/cluster/wait"
	"skerry/fsm"
)

const (
	maxThumbnailWidth = 1920     // pixels
	maxDecodedPixels  = 16 << 20 // as many as a camera may send
	maxThumbnailBytes = 4 << 20  // of all that are kept
	// maxCostlyPixels is for pictures that are progressive, RGB or CMYK: a pixel of them takes up to
	// eight times the memory.
	maxCostlyPixels    = 2 << 20
	maxThumbnailPixels = 4 << 20
	maxScans           = 100 // passes over a picture
	// thumbnailSamples bounds the pixels, across and down, of which one pixel of a thumbnail is the mean.
	thumbnailSamples = 4
)

// thumbnails makes frames smaller, one at a time, and keeps some. They are found by the content of
// a frame alone: who has not found the frame, as it was erased, cannot ask for them.
type thumbnails struct {
	turn wait.Turn // held while one is made

	mu    sync.Mutex
	kept  map[thumbnailKey][]byte
	bytes int // of kept
}

type thumbnailKey struct {
	sha256 [32]byte
	width  int
}

func newThumbnails() *thumbnails {
	return &thumbnails{turn: wait.NewTurn(), kept: map[thumbnailKey][]byte{}}
}

// of is a frame as a JPEG of a width. The bytes are shared.
func (t *thumbnails) of(ctx context.Context, view View, frame *fsm.Frame, width int) ([]byte, error) {
	key := thumbnailKey{frame.SHA256, width}
	if small := t.find(key); small != nil {
		return small, nil
	}
	if err := t.turn.Await(ctx); err != nil {
		return nil, err
	}
	defer t.turn.Unlock()
	if small := t.find(key); small != nil { // all open pages ask for a new frame at once
		return small, nil
	}
	whole, err := view.JPEG(ctx, frame.Seq)
	if err != nil {
		return nil, err
	}
	small, err := shrink(whole, width)
	if err != nil {
		return nil, problemf(http.StatusUnprocessableEntity, "no-thumbnail", "frame %d cannot be made smaller (%s): ask without width", frame.Seq, err)
	}
	t.keep(key, small)
	return small, nil
}

func (t *thumbnails) find(key thumbnailKey) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.kept[key]
}

// keep adds a thumbnail, and drops any until they fit.
func (t *thumbnails) keep(key thumbnailKey, small []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.kept[key], t.bytes = small, t.bytes+cap(small)
	for other, b := range t.kept {
		if t.bytes <= maxThumbnailBytes {
			return
		}
		delete(t.kept, other)
		t.bytes -= cap(b)
	}
}

// shrink makes a JPEG no wider than width.
func shrink(whole []byte, width int) ([]byte, error) {
	size, err := jpeg.DecodeConfig(bytes.NewReader(whole))
	if err != nil {
		return nil, err
	}
	width = min(width, size.Width)
	if err := checkCost(whole, size, width); err != nil {
		return nil, err
	}
	picture, err := jpeg.Decode(bytes.NewReader(whole))
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = jpeg.Encode(&out, scaled(picture.(image.RGBA64Image), width), nil) // all of package image are such
	return out.Bytes(), err
}

// checkCost refuses a picture that would take too much memory or time: any device may have sent it.
// Bytes that only look like a marker count as one.
func checkCost(whole []byte, size image.Config, width int) error {
	const progressive, startOfScan = "\xff\xc2", "\xff\xda"
	most := int64(maxDecodedPixels)
	if bytes.Contains(whole, []byte(progressive)) || size.ColorModel != color.YCbCrModel && size.ColorModel != color.GrayModel {
		most = maxCostlyPixels
	}
	switch pixels := int64(size.Width) * int64(size.Height); {
	case pixels == 0 || pixels > most:
		return fmt.Errorf("it has %d x %d pixels", size.Width, size.Height)
	case bytes.Count(whole, []byte(startOfScan)) > maxScans:
		return fmt.Errorf("it has more than %d scans", maxScans)
	case size.Height*width/size.Width*width > maxThumbnailPixels:
		return fmt.Errorf("it is too high for a width of %d", width)
	}
	return nil
}

// scaled is a picture at a smaller width.
func scaled(from image.RGBA64Image, width int) *image.RGBA {
	size := from.Bounds().Size()
	height, n := max(1, size.Y*width/size.X), min((size.X+width-1)/width, thumbnailSamples)
	across, down := float64(size.X)/float64(width*n), float64(size.Y)/float64(height*n)
	to := image.NewRGBA(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			var r, g, b int
			for i := range n * n {
				c := from.RGBA64At(int(float64(x*n+i%n)*across), int(float64(y*n+i/n)*down))
				r, g, b = r+int(c.R>>8), g+int(c.G>>8), b+int(c.B>>8)
			}
			to.SetRGBA(x, y, color.RGBA{R: uint8(r / (n * n)), G: uint8(g / (n * n)), B: uint8(b / (n * n)), A: 255})
		}
	}
	return to
}

// width reads that of a thumbnail, in pixels; 0 is for none.
func (q *query) width() int {
	s := q.values.Get("width")
	if s == "" {
		return 0
	}
	n, err := strconv.Atoi(s)
	if err != nil || n < 1 || n > maxThumbnailWidth {
		q.fail("width is %q: give a number of pixels from 1 to %d", s, maxThumbnailWidth)
	}
	return n
}
