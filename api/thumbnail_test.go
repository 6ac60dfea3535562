package api_test

import (
	"bytes"
	"image"
	"image/draw"
	"image/jpeg"
	"net/http"
	"testing"

	"skerry/fsm"
)

func TestAFrameIsMadeSmaller(t *testing.T) {
	d, node := openNode(t, nil)
	scene := image.NewRGBA(image.Rect(0, 0, 640, 480))
	draw.Draw(scene, image.Rect(320, 240, 640, 480), image.White, image.Point{}, draw.Src)
	var whole bytes.Buffer
	if err := jpeg.Encode(&whole, scene, nil); err != nil {
		t.Fatal(err)
	}
	huge := bytes.Replace(whole.Bytes(), []byte{480 >> 8, 480 & 255, 640 >> 8, 640 & 255}, []byte{255, 255, 255, 255}, 1)
	for i, b := range [][]byte{whole.Bytes(), huge} {
		node.MustPropose(&fsm.FrameCommand{Key: fsm.Key{byte(i + 1)}, Device: "cam", Resource: "motion", Width: 640, Height: 480, JPEG: b})
	}
	small, err := jpeg.Decode(bytes.NewReader(d.get("/v1/frames/1?width=100").body))
	if err != nil {
		t.Fatal(err)
	}
	dark, _, _, _ := small.At(45, 45).RGBA()
	light, _, _, _ := small.At(55, 45).RGBA()
	if size := small.Bounds().Size(); size != image.Pt(100, 75) || dark > 0x2000 || light < 0xe000 {
		t.Errorf("size %v, dark %#x, light %#x: want the scene in 100 x 75", size, dark, light)
	}
	if !bytes.Equal(d.get("/v1/frames/1?width=800").body, whole.Bytes()) {
		t.Error("a frame that is narrow enough was changed")
	}
	d.get("/v1/frames/2?width=100").problem(t, http.StatusUnprocessableEntity, "no-thumbnail", "65535 x 65535")
	node.MustPropose(fsm.EraseCommand{Device: "cam"})
	d.get("/v1/frames/1?width=100").problem(t, http.StatusNotFound, "no-such-frame", "")
}
