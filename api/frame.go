package api

import (
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"skerry/cluster"
	"skerry/fsm"
)

// sumPrefix is enough of a SHA-256 to name one picture.
var sumPrefix = regexp.MustCompile(`^[0-9a-f]{16,64}$`)

// getFrame answers with a frame's own bytes, as the camera sent them, or with a smaller picture.
// A frame may be erased, and after a restore its seq may be another's: so who keeps it asks again each
// time, unless he has named its content.
func (d *door) getFrame(w http.ResponseWriter, r *http.Request) error {
	q := parseQuery(r, "width", "sha256", "consistency")
	_ = q.consistency() // is judged with the rest
	width, sum := q.width(), strings.ToLower(q.values.Get("sha256"))
	if sum != "" && !sumPrefix.MatchString(sum) {
		q.fail("sha256 is %q: give the first 16 to 64 hex digits of the frame's", sum)
	}
	seq, err := strconv.ParseUint(r.PathValue("seq"), 10, 64)
	if err != nil || seq == 0 {
		q.fail("frame %q is not a seq: see /v1/frames for those that exist", r.PathValue("seq"))
	}
	if err := q.err(); err != nil {
		return err
	}
	view, alone, err := d.frameView(r.Context(), q)
	if err != nil {
		return err
	}
	frame, found, err := frameAt(r.Context(), view, fsm.Seq(seq))
	switch {
	case err != nil:
		return err
	case !found && alone: // this node may not have heard of it
		return cluster.ErrNoLeader
	case !found:
		return problemf(http.StatusNotFound, "no-such-frame", "there is no frame %d: see /v1/frames for those that exist", seq)
	case !strings.HasPrefix(hex.EncodeToString(frame.SHA256[:]), sum):
		return problemf(http.StatusNotFound, "no-such-frame", "frame %d has another sha256: see /v1/frames for it", seq)
	}
	w.Header().Set("Cache-Control", "private, no-cache")
	if sum != "" {
		w.Header().Set("Cache-Control", "private, max-age=86400, immutable")
	}
	return d.writePicture(w, r, view, &frame, width)
}

// writePicture sends a frame, no wider than width unless that is 0.
func (d *door) writePicture(w http.ResponseWriter, r *http.Request, view View, frame *fsm.Frame, width int) (err error) {
	h, tag := w.Header(), hex.EncodeToString(frame.SHA256[:])
	smaller := width > 0 && uint32(width) < frame.Width
	if smaller {
		tag += "-" + strconv.Itoa(width)
	}
	h.Set("ETag", strconv.Quote(tag))
	if isCurrent(r, strconv.Quote(tag)) {
		w.WriteHeader(http.StatusNotModified)
		return nil
	}
	var jpeg []byte
	size := int(frame.Size)
	if smaller {
		jpeg, err = d.thumbnails.of(r.Context(), view, frame, width)
		size = len(jpeg)
	} else if r.Method != http.MethodHead {
		jpeg, err = view.JPEG(r.Context(), frame.Seq)
	}
	if err != nil {
		return err
	}
	h.Set("Content-Type", "image/jpeg")
	h.Set("Content-Length", strconv.Itoa(size))
	_, err = w.Write(jpeg)
	return err
}

// electionTime is how long a frame waits for a site to find a leader.
const electionTime = time.Second

// frameView is the view that a frame is looked up in. Who asks for no consistency
// gets what this node has where there is no leader; alone tells that. A frame does
// not change, but only with a leader is it sure that it is not erased.
func (d *door) frameView(ctx context.Context, q *query) (view View, alone bool, err error) {
	if q.values.Get("consistency") != "" {
		view, err = d.view(ctx, q.consistency())
		return view, false, err
	}
	soon, cancel := ctx, func() {}
	if d.Site.Status().Leader == "" {
		soon, cancel = context.WithTimeout(ctx, electionTime)
	}
	defer cancel()
	view, err = d.view(soon, cluster.Linearizable)
	if errors.Is(err, cluster.ErrNoLeader) || err != nil && soon.Err() != nil && ctx.Err() == nil {
		view, err = d.view(ctx, cluster.Local)
		return view, true, err
	}
	return view, false, err
}

// frameAt is the frame of a seq, unless it was dropped or erased.
func frameAt(ctx context.Context, view View, seq fsm.Seq) (f fsm.Frame, found bool, err error) {
	list, err := view.FramesAfter(ctx, seq-1, 1)
	if err != nil || len(list) == 0 || list[0].Seq != seq {
		return fsm.Frame{}, false, err
	}
	return list[0], true, nil
}
