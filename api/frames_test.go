package api_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"slices"
	"testing"

	"skerry/api"
	"skerry/cluster"
	"skerry/fsm"
	"skerry/internal/clustertest"
)

// picture stores a frame and returns its ETag.
func picture(node *clustertest.Member, key byte) (jpeg []byte, etag string) {
	jpeg = append([]byte{0xff, 0xd8, 0xff, key}, bytes.Repeat([]byte{7}, 5000)...)
	node.MustPropose(&fsm.FrameCommand{Key: fsm.Key{key}, Device: "cam", Resource: "motion", Time: 1e15, Width: 4, Height: 3, JPEG: jpeg})
	sum := sha256.Sum256(jpeg)
	return jpeg, `"` + hex.EncodeToString(sum[:]) + `"`
}

func TestAFrameIsNotSentToWhoHasIt(t *testing.T) {
	d, node := openNode(t, nil)
	jpeg, tag := picture(node, 1)
	for _, c := range []struct {
		name   string
		has    []string
		status int
	}{
		{"nothing", nil, http.StatusOK},
		{"this one", []string{tag}, http.StatusNotModified},
		{"this one, as a proxy that packs weakens it", []string{"W/" + tag}, http.StatusNotModified},
		{"this one among others", []string{`"1", ` + tag + `,"2"`}, http.StatusNotModified},
		{"this one in a second line", []string{`"1"`, tag}, http.StatusNotModified},
		{"any", []string{"*"}, http.StatusNotModified},
		{"others", []string{`"1", "2"`}, http.StatusOK},
	} {
		for _, method := range []string{"GET", "HEAD"} {
			t.Run(method+" by who has "+c.name, func(t *testing.T) {
				res := d.with(method, "/v1/frames/1", http.Header{"If-None-Match": c.has}, "")
				if res.StatusCode != c.status || res.Header.Get("ETag") != tag || res.Header.Get("Cache-Control") != "private, no-cache" {
					t.Errorf("status %d and header %v, want %d and the ETag", res.StatusCode, res.Header, c.status)
				}
				if want := c.status == http.StatusOK && method == "GET"; want != bytes.Equal(res.body, jpeg) {
					t.Errorf("%d bytes came", len(res.body))
				}
				if c.status == http.StatusOK && res.ContentLength != int64(len(jpeg)) {
					t.Errorf("the length is %d, want %d", res.ContentLength, len(jpeg))
				}
			})
		}
	}
}

func TestFramesArePickedByWhenTheyWereReceived(t *testing.T) {
	d, node := openNode(t, nil)
	for key := range byte(9) {
		picture(node, key+1)
	}
	type list struct {
		Frames []struct {
			Seq      int
			Received string
		}
		Next string
	}
	var all list
	d.get("/v1/frames").want(t, http.StatusOK, &all)
	at := func(seq int) string { return all.Frames[seq-1].Received }
	for _, c := range []struct {
		query string
		want  []int
		next  string
	}{
		{"from=" + at(4) + "&to=" + at(7), []int{4, 5, 6}, ""},
		{"from=" + at(4) + "&to=" + at(7) + "&limit=2", []int{4, 5}, "5"},
		{"from=" + at(4) + "&to=" + at(7) + "&cursor=5", []int{6}, ""},
		{"order=desc&limit=2&cursor=8&device=c*", []int{7, 6}, "6"},
		{"device=other&step=1m", nil, ""},
		{"to=" + at(3), []int{1, 2}, ""},
		{"from=2100-01-01T00:00:00Z", nil, ""},
	} {
		var got list
		d.get("/v1/frames?"+c.query).want(t, http.StatusOK, &got)
		var seqs []int
		for _, f := range got.Frames {
			seqs = append(seqs, f.Seq)
		}
		if !slices.Equal(seqs, c.want) || got.Next != c.next {
			t.Errorf("%s: %v, next %q; want %v, next %q", c.query, seqs, got.Next, c.want, c.next)
		}
	}
}

// cutOff is a node whose site has no leader.
type cutOff struct{ api.Site }

func (c cutOff) View(ctx context.Context, as cluster.Consistency) (api.View, error) {
	if as != cluster.Local {
		return nil, cluster.ErrNoLeader
	}
	return c.Site.View(ctx, as)
}

func TestAFrameIsServedWithoutALeaderUnlessItIsErased(t *testing.T) {
	node := clustertest.Open(t, 1, nil).Nodes[0]
	d := open(t, cutOff{api.At(node.Node)}, nil)
	jpeg, tag := picture(node, 1)
	if res := d.get("/v1/frames/1"); res.StatusCode != http.StatusOK || !bytes.Equal(res.body, jpeg) {
		t.Errorf("status %d and %d bytes, want the frame", res.StatusCode, len(res.body))
	}
	d.get("/v1/frames/1?consistency=linearizable").problem(t, http.StatusServiceUnavailable, "no-leader", "")
	d.get("/v1/frames/2").problem(t, http.StatusServiceUnavailable, "no-leader", "")
	node.MustPropose(fsm.EraseCommand{Device: "cam"})
	for _, has := range []string{"", tag} {
		d.with("GET", "/v1/frames/1", http.Header{"If-None-Match": {has}}, "").problem(t, http.StatusServiceUnavailable, "no-leader", "")
	}
	whole := open(t, api.At(node.Node), nil)
	whole.with("GET", "/v1/frames/1", http.Header{"If-None-Match": {tag}}, "").problem(t, http.StatusNotFound, "no-such-frame", "")
}

func TestAFrameThatIsNamedByItsContentMayBeKept(t *testing.T) {
	d, node := openNode(t, nil)
	_, tag := picture(node, 1)
	if got := d.get("/v1/frames/1?sha256=" + tag[1:17]).Header.Get("Cache-Control"); got != "private, max-age=86400, immutable" {
		t.Errorf("Cache-Control = %q", got)
	}
	d.get("/v1/frames/1?sha256="+tag[2:18]).problem(t, http.StatusNotFound, "no-such-frame", "another sha256")
	d.get("/v1/frames/1?sha256="+tag[1:16]).problem(t, http.StatusBadRequest, "parameter", "16 to 64")
}

func TestCamerasAreListedUntilTheyAreErased(t *testing.T) {
	d, node := openNode(t, nil)
	picture(node, 1)
	picture(node, 2)
	d.stored("", `[{"n":"a/t","v":1}]`)
	if got := d.get("/v1/cameras").body; !bytes.HasPrefix(got, []byte(`{"cameras":[{"device":"cam","latest":{"seq":2,`)) {
		t.Errorf("got %s, want the second frame of cam", got)
	}
	node.MustPropose(fsm.EraseCommand{Device: "cam"})
	if got := string(d.get("/v1/cameras").body); got != `{"cameras":[]}`+"\n" {
		t.Errorf("got %s, want none", got)
	}
}
