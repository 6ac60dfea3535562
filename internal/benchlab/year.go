package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"skerry/cluster/disk"
	"skerry/cluster/replica"
	"skerry/cluster/rowstore"
	"skerry/cluster/sitefile"
	"skerry/fsm"
	"skerry/fsm/segment"
)

const (
	yearDevices   = 10_000 // each posts once a day
	yearResources = 10     // of each
	yearMinutely  = 10     // further series, with a value a minute
	dayMinutes    = 24 * 60
)

// year is the past of a site. No node can be made to live a year quickly, so entries with the stamps of
// that year are applied to a state. It has a cut and a frame every quarter of an hour, and for each
// day the one file that merging leaves.
type year struct {
	state  *fsm.State
	files  *rowstore.Segments
	random *rand.Rand
	index  uint64
	header fsm.Header
	days   [2]*fsm.Closed // by stream: the cuts of the day so far, as one
}

// liveYear makes dir/n1 the data directory of a node that has a year behind it.
func liveYear(ctx context.Context, dir string, seed uint64) (err error) {
	scratch := filepath.Join(dir, "year")
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	if err := os.MkdirAll(scratch, 0o755); err != nil {
		return err
	}
	y := year{state: fsm.NewStateAs(fsm.NewestLevel), random: rand.New(rand.NewPCG(seed, 0))}
	if y.files, err = rowstore.Open(disk.NewOS(scratch), siteName); err != nil {
		return err
	}
	defer y.files.Close()
	if err := y.live(ctx); err != nil {
		return err
	}
	var state, saved bytes.Buffer
	if _, err := y.state.Snapshot().WriteTo(&state); err != nil {
		return err
	}
	r := replica.New(slog.New(slog.DiscardHandler), y.files, fsm.NewestLevel, func(error) {})
	if err := r.Restore(io.NopCloser(&state)); err != nil {
		return err
	}
	source := sitefile.Source{Replica: r, Site: siteName, Name: "n1", Now: time.Now()}
	if _, err := source.Save(ctx, &saved); err != nil {
		return err
	}
	_, err = sitefile.Restore(bytes.NewReader(saved.Bytes()), int64(saved.Len()), sitefile.RestoreConfig{Dir: filepath.Join(dir, "n1"), Name: "n1"})
	// The others would fetch the files so gently that their start takes minutes.
	for _, other := range []string{"n2", "n3"} {
		err = errors.Join(err, os.CopyFS(filepath.Join(dir, other, "segments"), os.DirFS(filepath.Join(scratch, "segments"))))
	}
	return err
}

func (y *year) live(ctx context.Context) error {
	var picture bytes.Buffer
	y.header.Received = time.Now().AddDate(0, 0, -365).UnixMicro()
	err := errors.Join(
		jpeg.Encode(&picture, image.NewGray(image.Rect(0, 0, 320, 240)), nil),
		y.apply(&fsm.Genesis{Site: siteName, CutRows: 1 << 20, CutBytes: 16 << 20, WindowBytes: 256 << 20, Lineage: [16]byte{1}, Secret: [16]byte{1}}),
	)
	for minute := 1; minute <= 365*dayMinutes && err == nil; minute++ {
		y.header.Received += time.Minute.Microseconds()
		y.header.LogTime += fsm.LogTime(time.Minute.Microseconds())
		err = y.apply(&fsm.Batch{Born: y.header.LogTime, Items: []fsm.Item{{Key: y.key(), Records: y.records(minute)}}})
		if minute%15 == 0 {
			frame := fsm.FrameCommand{
				Born: y.header.LogTime, Key: y.key(), Device: "camera", Resource: "motion",
				Time: y.header.Received, Width: 320, Height: 240, JPEG: picture.Bytes(),
			}
			err = errors.Join(err, y.apply(&frame), y.apply(fsm.CutCommand{}), ctx.Err())
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(y.write(y.days[fsm.Readings]), y.write(y.days[fsm.Frames]))
}

func (y *year) key() (key fsm.Key) {
	binary.LittleEndian.PutUint64(key[:], y.random.Uint64())
	return key
}

// records are those of one minute.
func (y *year) records(minute int) (list []fsm.Record) {
	post := func(device int, resources ...string) {
		name, at := fmt.Sprintf("meter-%04d", device), y.header.Received-y.random.Int64N(1000)*1000
		for _, resource := range resources {
			value := math.Round(200+50*math.Sin(float64(minute)/229)+5*y.random.NormFloat64()) / 10
			list = append(list, fsm.Record{Device: name, Resource: resource, Unit: "Cel", Time: at, Value: fsm.NumberValue(value)})
		}
	}
	for i := range yearMinutely {
		post(500+i*yearDevices/yearMinutely, "temperature")
	}
	daily := [yearResources]string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"}
	for device := minute % dayMinutes; device < yearDevices; device += dayMinutes {
		post(device, daily[:]...)
	}
	return list
}

func (y *year) apply(cmd fsm.Command) error {
	op, body := fsm.Encode(cmd)
	y.header.Op = op
	y.index++
	applied, err := y.state.Apply(y.index, 1, fsm.AppendEntry(nil, y.header, body))
	if err != nil {
		return err
	}
	if code := applied.Outcomes[0][0].Code; code != fsm.Stored {
		return fsm.Refusal(code)
	}
	for _, c := range applied.Cuts {
		day := y.days[c.Stream]
		if day != nil && day.Cut.Day == c.Cut.Day {
			join(day, &c)
			continue
		}
		if y.days[c.Stream] = &c; day != nil {
			err = errors.Join(err, y.write(day))
		}
	}
	return err
}

// join adds a cut of numbers or of frames to those before it.
func join(day, c *fsm.Closed) {
	day.Cut, day.Names = rowstore.Joined(day.Cut, c.Cut), c.Names
	day.Frames, day.JPEGs = append(day.Frames, c.Frames...), append(day.JPEGs, c.JPEGs...)
	to, from := &day.Rows, &c.Rows
	for _, stamp := range from.Stamps {
		stamp.Row += uint32(to.Len())
		to.Stamps = append(to.Stamps, stamp)
	}
	to.Series, to.Unit, to.Time = append(to.Series, from.Series...), append(to.Unit, from.Unit...), append(to.Time, from.Time...)
	to.Kind, to.Bits = append(to.Kind, from.Kind...), append(to.Bits, from.Bits...)
}

func (y *year) write(day *fsm.Closed) error {
	return y.files.Write(day.Stream, day.Cut, func(w io.Writer) (err error) {
		if day.Stream == fsm.Readings {
			_, err = segment.Write(w, siteName, day.Cut, &day.Rows, &day.Names)
		} else {
			_, err = segment.WriteFrames(w, siteName, day.Cut, day.Frames, func(i int) ([]byte, error) { return day.JPEGs[i], nil })
		}
		return err
	})
}
