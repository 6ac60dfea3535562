package camera_test

import (
	"bytes"
	"cmp"
	"crypto/md5"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"skerry/device/camera"
)

// digestCamera answers with a picture who knows alice's password by RFC 7616
// section 3.4, and takes each nonce twice.
type digestCamera struct {
	challenge string // what stands beside the nonce
	hash      func(string) string
	picture   []byte

	contentType string // "" is image/jpeg
	served      atomic.Int64
	uses        atomic.Int64
}

func md5Hash(s string) string {
	sum := md5.Sum([]byte(s))
	return hex.EncodeToString(sum[:])
}

var digestParameter = regexp.MustCompile(`(\w+)=(?:"([^"]*)"|([^\s,]*))`)

func (c *digestCamera) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	said := make(map[string]string)
	for _, m := range digestParameter.FindAllStringSubmatch(r.Header.Get("Authorization"), -1) {
		said[m[1]] = m[2] + m[3]
	}
	nonce := fmt.Sprint("nonce-", c.uses.Load()/2)
	middle := said["nonce"]
	if said["qop"] != "" {
		middle += ":" + said["nc"] + ":" + said["cnonce"] + ":" + said["qop"]
	}
	want := c.hash(c.hash("alice:cam:s3cret/@") + ":" + middle + ":" + c.hash("GET:"+r.URL.RequestURI()))
	switch {
	case said["response"] != want || said["uri"] != r.URL.RequestURI():
		w.Header().Add("WWW-Authenticate", `Digest realm="cam", nonce="`+nonce+`"`+c.challenge)
		w.WriteHeader(http.StatusUnauthorized)
	case said["nonce"] != nonce:
		w.Header().Add("WWW-Authenticate", `Digest realm="cam", stale=true, nonce="`+nonce+`"`+c.challenge)
		w.WriteHeader(http.StatusUnauthorized)
	default:
		c.uses.Add(1)
		c.served.Add(1)
		w.Header().Set("Content-Type", cmp.Or(c.contentType, "image/jpeg"))
		_, _ = w.Write(c.picture)
	}
}

func TestACameraIsToldNameAndPasswordAsItAsks(t *testing.T) {
	picture := scene(t, 2)[0]
	sha := func(s string) string { sum := sha256.Sum256([]byte(s)); return hex.EncodeToString(sum[:]) }
	basic := func(challenge string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if user, password, _ := r.BasicAuth(); user == "alice" && password == "s3cret/@" {
				w.Header().Set("Content-Type", "image/jpeg")
				_, _ = w.Write(picture)
				return
			}
			if challenge != "" {
				w.Header().Set("WWW-Authenticate", challenge)
			}
			w.WriteHeader(http.StatusUnauthorized)
		})
	}
	for _, c := range []struct {
		name   string
		camera http.Handler
	}{
		{"Digest with MD5", &digestCamera{challenge: `, qop="auth"`, hash: md5Hash, picture: picture}},
		{"Digest with SHA-256", &digestCamera{challenge: `, qop="auth", algorithm=SHA-256`, hash: sha, picture: picture}},
		{"Digest of old cameras, without qop", &digestCamera{hash: md5Hash, picture: picture}},
		{"Digest and Basic offered in one line", &digestCamera{challenge: `, qop="auth", Basic realm="cam"`, hash: md5Hash, picture: picture}},
		{"Basic", basic(`Basic realm="cam"`)},
		{"Basic that the camera does not ask for", basic("")},
	} {
		t.Run(c.name, func(t *testing.T) {
			url := serve(t, "", func(_ int, w http.ResponseWriter, r *http.Request) {
				w.Header().Del("Content-Type")
				c.camera.ServeHTTP(w, r)
			})
			url = strings.Replace(url, "http://", "http://alice:s3cret%2F%40@", 1) + "/snap.jpg?channel=1&pwd=x"
			readStream(t, url, 3) // the third needs another nonce
		})
	}
}

func TestAStreamBehindDigestIsRead(t *testing.T) {
	frames := scene(t, 4)
	var stream bytes.Buffer
	for _, b := range frames {
		fmt.Fprintf(&stream, "--b\r\n\r\n%s\r\n", b)
	}
	stream.WriteString("--b\r\n")
	door := &digestCamera{challenge: `, qop="auth"`, hash: md5Hash, contentType: "multipart/x-mixed-replace; boundary=b", picture: stream.Bytes()}
	url := serve(t, "", func(_ int, w http.ResponseWriter, r *http.Request) {
		if door.ServeHTTP(w, r); door.served.Load() > 0 {
			hold(w, r)
		}
	})
	readStream(t, strings.Replace(url, "http://", "http://alice:s3cret%2F%40@", 1), len(frames))
}

func TestAnAddressIsShownWithoutWhatMayBeAPassword(t *testing.T) {
	for _, c := range []struct{ address, want string }{
		{"http://cam/video", "http://cam/video"},
		{"http://admin:secret@10.0.0.7:8080/cgi/video?usr=a&pwd=secret", "http://10.0.0.7:8080/cgi/video?..."},
		{"rtsp://user:secret@[fd00::7]/x", "rtsp://[fd00::7]/x"},
		{"http://admin:se#cret@cam/", "(not shown)"},
		{"http://admin:#secret@cam/", "(not shown)"},
		{"http://admin:12/secret@cam/", "(not shown)"},
		{"http://admin:12?secret@cam/", "(not shown)"},
		{"http://admin:a@secret/b@cam/", "(not shown)"},
		{"http://cam:88/video?pwd=se@cret", "http://cam:88/video?..."},
		{"admin:secret@cam/video", "(not shown)"},
		{"secret", "(not shown)"},
	} {
		if got := camera.Shown(c.address); got != c.want {
			t.Errorf("%s: got %s, want %s", c.address, got, c.want)
		}
		_, err := camera.New(camera.Config{Name: "gate", Source: c.address, Key: testKey, Log: slog.New(slog.DiscardHandler)}, new(site))
		if err != nil && strings.Contains(err.Error(), "cret") {
			t.Errorf("%s: the error tells the password: %v", c.address, err)
		}
	}
}
