package api

import (
	"encoding/hex"
	"math"
	"net/http"
	"strconv"

	"skerry/cluster"
	"skerry/fsm"
)

// frameRow is a frame as JSON shows it; its bytes are at /v1/frames/{seq}.
type frameRow struct {
	Seq      fsm.Seq `json:"seq"`
	Device   string  `json:"device"`
	Resource string  `json:"resource"`
	Time     string  `json:"time"`
	Received string  `json:"received"`
	Width    uint32  `json:"width"` // pixels
	Height   uint32  `json:"height"`
	Size     uint32  `json:"size"` // bytes
	SHA256   string  `json:"sha256"`
}

func frameRowOf(f *fsm.Frame) frameRow {
	return frameRow{
		Seq: f.Seq, Device: f.Device, Resource: f.Resource, Time: fsm.FormatTime(f.Time), Received: fsm.FormatTime(f.Received),
		Width: f.Width, Height: f.Height, Size: f.Size, SHA256: hex.EncodeToString(f.SHA256[:]),
	}
}

// maxFrameRows bounds a list of frames: it is held whole.
const maxFrameRows = 10_000

// getFrames answers with a list of frames, without their bytes.
func (d *door) getFrames(w http.ResponseWriter, r *http.Request) error {
	q := parseQuery(r, "device", "after", "from", "to", "order", "step", "limit", "cursor", "consistency")
	limit, consistency := min(q.limit(), maxFrameRows), q.consistency()
	ask := cluster.FrameQuery{
		Filter: q.filter(), After: q.seq("after"), From: q.time("from", math.MinInt64), To: q.time("to", math.MaxInt64),
		Descending: q.oneOf("order", "asc", "desc") == "desc", Limit: limit + 1, Cursor: q.seq("cursor"),
	}
	if q.values.Has("step") {
		ask.Step = q.step()
	}
	if err := q.err(); err != nil {
		return err
	}
	view, err := d.view(r.Context(), consistency)
	if err != nil {
		return err
	}
	frames, err := view.Frames(r.Context(), ask)
	if err != nil {
		return err
	}
	rows, next := []frameRow{}, ""
	if len(frames) > limit {
		frames, next = frames[:limit], strconv.FormatUint(uint64(frames[limit-1].Seq), 10)
	}
	for i := range frames {
		rows = append(rows, frameRowOf(&frames[i]))
	}
	return writeJSON(w, http.StatusOK, struct {
		Frames []frameRow `json:"frames"`
		Next   string     `json:"next"`
	}{rows, next})
}

// getCameras answers with the latest frame of each device that has one, maxFrameRows at most.
func (d *door) getCameras(w http.ResponseWriter, r *http.Request) error {
	view, err := d.askedView(r)
	if err != nil {
		return err
	}
	type camera struct {
		Device string   `json:"device"`
		Latest frameRow `json:"latest"`
	}
	latest := view.Cameras()
	cameras := make([]camera, min(len(latest), maxFrameRows))
	for i := range cameras {
		cameras[i] = camera{latest[i].Device, frameRowOf(&latest[i])}
	}
	return writeJSON(w, http.StatusOK, map[string][]camera{"cameras": cameras})
}
