package target_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"skerry/cloudsync/target"
)

func TestS3PutsOnceWhateverTheAnswer(t *testing.T) {
	for _, c := range []struct {
		name     string
		puts     int // that the store gets
		troubles []trouble
	}{
		{"no trouble", 1, nil},
		{"the answer is lost", 1, []trouble{{1, http.MethodPut, losesAnswer}}},
		{"the answer is cut short", 1, []trouble{{1, http.MethodPut, cutsAnswer}}},
		{"a proxy sends twice and brings the refusal", 1, []trouble{{1, http.MethodPut, sendsTwice}}},
		{"the connection breaks before the store has it", 3, []trouble{{2, http.MethodPut, hangUp}}},
		{"the store is busy", 4, []trouble{{3, http.MethodPut, isBusy}}},
		{"the store is silent", 2, []trouble{{1, http.MethodPut, isSilent}}},
		{"a portal answers instead of the store", 2, []trouble{{1, http.MethodPut, isPortal}}},
		{"the answer is lost, then the store is busy", 1, []trouble{{1, http.MethodPut, losesAnswer}, {2, http.MethodHead, isBusy}}},
	} {
		for _, encrypts := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, encrypted %t", c.name, encrypts), func(t *testing.T) {
				s, b := newStore(t, "")
				target.Patience(b, 200*time.Millisecond)
				s.encrypts = encrypts
				s.meets(c.troubles...)
				if err := put(t, b, "log/1.json", "mine"); err != nil {
					t.Errorf("put = %v, want nil", err)
				}
				if got := string(s.object("log/1.json")); got != "mine" {
					t.Errorf("object = %q, want what was put", got)
				}
				if n := s.asked("PUT log/1.json"); n != c.puts {
					t.Errorf("the store got %d puts, want %d", n, c.puts)
				}
			})
		}
	}
}

func TestS3TellsWhoComesLate(t *testing.T) {
	for _, c := range []struct {
		name     string
		troubles []trouble
	}{
		{"no trouble", nil},
		{"the answer is lost", []trouble{{1, http.MethodPut, losesAnswer}}},
		{"the store is busy", []trouble{{1, http.MethodPut, isBusy}}},
	} {
		for _, late := range []string{"late", "later", "a late writer", strings.Repeat("late", 100_000)} {
			t.Run(fmt.Sprintf("%s, %d bytes", c.name, len(late)), func(t *testing.T) {
				s, b := newStore(t, "")
				if err := put(t, b, "log/1.json", "mine"); err != nil {
					t.Fatal(err)
				}
				s.meets(c.troubles...)
				if err := put(t, b, "log/1.json", late); !errors.Is(err, target.ErrExists) {
					t.Errorf("put = %v, want ErrExists", err)
				}
				if got := string(s.object("log/1.json")); got != "mine" {
					t.Errorf("object = %q, want the first writer's", got)
				}
			})
		}
	}
}

func TestS3DoesNotJudgeByHalfAnObject(t *testing.T) {
	s, b := newStore(t, "")
	s.encrypts = true
	s.meets(trouble{1, http.MethodPut, losesAnswer}, trouble{always, http.MethodGet, cutsAnswer})
	if err := put(t, b, "log/1.json", "mine"); err == nil || errors.Is(err, target.ErrExists) {
		t.Errorf("put = %v, want an error that leaves it open", err)
	}
}

func TestS3DoesNotSendALargeObjectThatIsThere(t *testing.T) {
	s, b := newStore(t, "")
	large := strings.Repeat("row", 200_000)
	for range 2 {
		if err := put(t, b, "data/1.parquet", large); err != nil {
			t.Fatal(err)
		}
	}
	if n := s.asked("PUT data/1.parquet"); n != 1 {
		t.Errorf("it was sent %d times, want once", n)
	}
}

func TestS3TellsWhatSomebodyHasToMend(t *testing.T) {
	for _, c := range []struct {
		status int
		code   string
		want   string
	}{
		{403, "InvalidAccessKeyId", "does not know this access key"},
		{404, "XAdminUserNotFound", "does not know this access key"},
		{403, "SignatureDoesNotMatch", "a proxy on the way"},
		{403, "AccessDenied", "s3:PutObject"},
		{400, "ExpiredToken", "not valid any more"},
		{404, "NoSuchBucket", "create the bucket bucket"},
		{403, "QuotaExceeded", "make room in the store"},
		{507, "XMinioStorageFull", "make room in the store"},
		{501, "NotImplemented", "newer version"},
		{400, "", "may not be an S3 server"},
		{301, "PermanentRedirect", "region=eu-central-1"},
	} {
		t.Run(c.code, func(t *testing.T) {
			s, b := newStore(t, "")
			no := func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
				if c.status == http.StatusMovedPermanently {
					w.Header().Set("X-Amz-Bucket-Region", "eu-central-1")
				}
				refuse(w, c.status, c.code)
			}
			s.meets(trouble{always, http.MethodPut, no}, trouble{always, http.MethodHead, no})
			err := put(t, b, "x", "y")
			if !errors.Is(err, target.ErrRefused) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("put = %v, want ErrRefused with %q", err, c.want)
			}
			if n := s.asked("PUT x"); n != 1 {
				t.Errorf("it was sent %d times, want once", n)
			}
		})
	}
}

func TestS3FindsCredentials(t *testing.T) {
	home := t.TempDir()
	in := func(text string) string {
		path := filepath.Join(t.TempDir(), "credentials")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	const process = `echo '{"Version": 1, "AccessKeyId": "gateway", "SecretAccessKey": "verysecret"}'`
	for _, c := range []struct {
		name, file string
		env        map[string]string
		says       string // the error, "" for none
	}{
		{"in the file of the URL", in("[default]\naws_access_key_id=gateway\naws_secret_access_key=verysecret"), nil, ""},
		{"under another profile", in("[default]\n[site]\naws_access_key_id=gateway\naws_secret_access_key=verysecret"), map[string]string{"AWS_PROFILE": "site"}, ""},
		{"after a byte order mark", in("\ufeff[default]\r\naws_access_key_id=gateway\r\naws_secret_access_key=verysecret"), nil, ""},
		{"in quotes", in("[default]\naws_access_key_id=\"gateway\"\naws_secret_access_key='verysecret'"), nil, ""},
		{"from a program", in("[default]\ncredential_process = " + process), nil, ""},
		{"in the environment", "", map[string]string{"AWS_ACCESS_KEY_ID": "gateway", "AWS_SECRET_ACCESS_KEY": "verysecret"}, ""},
		{"in the usual file", "", map[string]string{"AWS_SHARED_CREDENTIALS_FILE": keys(t)}, ""},
		{"a file without keys", in("[default]\nregion=x"), nil, "has no aws_access_key_id"},
		{"a program that says half of it", in("[default]\ncredential_process = echo verysecret"), nil, "run that by hand"},
		{"nowhere", "", map[string]string{"AWS_EC2_METADATA_DISABLED": "true"}, "set AWS_ACCESS_KEY_ID"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_PROFILE", "AWS_SHARED_CREDENTIALS_FILE"} {
				t.Setenv(name, c.env[name])
			}
			t.Setenv("HOME", home)
			t.Setenv("AWS_EC2_METADATA_DISABLED", c.env["AWS_EC2_METADATA_DISABLED"])
			_, b := newStoreWith(t, c.file, "")
			err := put(t, b, "x", "y")
			if c.says == "" && err != nil {
				t.Errorf("put = %v, want nil", err)
			}
			if c.says != "" && (!errors.Is(err, target.ErrRefused) || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), "verysecret")) {
				t.Errorf("put = %v, want ErrRefused with %q and no secret", err, c.says)
			}
		})
	}
}

func TestS3TakesANewSecretOfTheSameKeyAtOnce(t *testing.T) {
	file := keys(t)
	s, b := newStoreWith(t, file, "&region=us-east-1")
	s.meets(trouble{always, http.MethodGet, func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
		if signedWith(r, "newsecret") {
			serve(w, r)
		} else {
			refuse(w, http.StatusForbidden, "SignatureDoesNotMatch")
		}
	}})
	list := func() error {
		return b.List(t.Context(), "", "", func(target.Object) error { return nil })
	}
	if err := list(); !errors.Is(err, target.ErrRefused) {
		t.Fatalf("List with the old secret = %v, want ErrRefused", err)
	}
	if err := os.WriteFile(file, []byte("[default]\naws_access_key_id = gateway\naws_secret_access_key = newsecret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := list(); err != nil {
		t.Errorf("List with the new secret = %v, want nil", err)
	}
}

// signedWith reports whether a request without a body was signed with a secret of the key gateway.
func signedWith(r *http.Request, secret string) bool {
	at, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
	if err != nil {
		return false
	}
	again := &http.Request{Method: r.Method, Host: r.Host, URL: &url.URL{
		Scheme: "http", Host: r.Host, Path: r.URL.Path, RawPath: r.URL.RawPath, RawQuery: r.URL.RawQuery,
	}, Header: http.Header{}}
	sum := r.Header.Get("X-Amz-Content-Sha256")
	again.Header.Set("X-Amz-Content-Sha256", sum)
	signer := v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })
	err = signer.SignHTTP(r.Context(), aws.Credentials{AccessKeyID: "gateway", SecretAccessKey: secret}, again, sum, "s3", "us-east-1", at)
	return err == nil && again.Header.Get("Authorization") == r.Header.Get("Authorization")
}

func TestS3GoesByTheClockOfTheStore(t *testing.T) {
	s, b := newStore(t, "")
	s.meets(trouble{always, http.MethodPut, func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
		now := time.Now().Add(26 * time.Hour)
		w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
		signed, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
		if err == nil && now.Sub(signed).Abs() < 15*time.Minute {
			serve(w, r)
		} else {
			refuse(w, http.StatusForbidden, "RequestTimeTooSkewed")
		}
	}})
	if err := put(t, b, "x", "y"); err != nil {
		t.Errorf("put = %v, want nil", err)
	}
}

func TestS3ReadsWholeObjectsOnly(t *testing.T) {
	s, b := newStore(t, "")
	if err := put(t, b, "x", "y"); err != nil {
		t.Fatal(err)
	}
	s.meets(trouble{1, http.MethodGet, cutsAnswer})
	r, err := b.Get(t.Context(), "x")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if got, err := io.ReadAll(r); err == nil {
		t.Errorf("read %q without an error, want one: the answer was cut short", got)
	}
}

func TestProbeOfS3(t *testing.T) {
	for _, c := range []struct {
		name     string
		hasty    bool
		troubles []trouble
		want     error
		says     string
	}{
		{"a sound store", false, nil, nil, ""},
		{"a sound store behind a bad link", false, []trouble{{3, http.MethodPut, losesAnswer}, {1, http.MethodGet, hangUp}}, nil, ""},
		{"a store that looks before the body has come", true, nil, target.ErrUnsafe, "two writers"},
		{"a proxy that drops the condition", false, []trouble{{always, http.MethodPut, func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
			r.Header.Del("If-None-Match")
			serve(w, r)
		}}}, target.ErrUnsafe, "a proxy on the way drops it"},
		{"a store whose listings begin at the start", false, []trouble{{always, http.MethodGet, func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
			r.URL.RawQuery = strings.ReplaceAll(r.URL.RawQuery, "start-after", "ignored")
			serve(w, r)
		}}}, target.ErrUnsafe, "after a name"},
		{"no such bucket", false, []trouble{{always, http.MethodGet, func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
			refuse(w, http.StatusNotFound, "NoSuchBucket")
		}}}, target.ErrRefused, "create the bucket"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, b := newStore(t, "")
			s.hasty = c.hasty
			s.meets(c.troubles...)
			err := target.Probe(t.Context(), b)
			if !errors.Is(err, c.want) || err != nil && !strings.Contains(err.Error(), c.says) {
				t.Errorf("Probe = %v, want %v with %q", err, c.want, c.says)
			}
			if s.meets(); len(names(t, b, "", "")) > 0 {
				t.Errorf("the probe left %v", names(t, b, "", ""))
			}
		})
	}
}

func TestS3URL(t *testing.T) {
	file := url.QueryEscape(keys(t))
	for _, c := range []struct{ name, url, want string }{
		{"a bucket alone", "s3://bucket", ""},
		{"all parameters", "s3://bucket/a/b?endpoint=http://host:7071&region=eu-central-1&path-style=false&limit=64kbit/s&credentials=" + file, ""},
		{"no bucket", "s3:///prefix", "names no bucket"},
		{"a server in the place of the bucket", "s3://host:9000/bucket", "?endpoint=http://HOST:PORT"},
		{"an unknown parameter", "s3://bucket?zone=1", "credentials, endpoint, limit, path-style, region"},
		{"a parameter twice", "s3://bucket?region=a&region=b", "more than once"},
		{"a limit without a unit", "s3://bucket?limit=64", "64kbit/s"},
		{"a limit too low to work with", "s3://bucket?limit=1kbit/s", "at least 8kbit/s"},
		{"an endpoint without a scheme", "s3://bucket?endpoint=host:9000", "http://HOST:PORT"},
		{"a path style that is none", "s3://bucket?path-style=maybe", "true nor false"},
		{"no such file of credentials", "s3://bucket?credentials=/nowhere", "no such file"},
		{"a prefix that leaves the bucket", "s3://bucket/a/../../b", "not allowed"},
		{"a secret as a user", "s3://key:verysecret@bucket/x", "credentials belong"},
		{"a secret with a slash", "s3://key:very/secret@bucket/x", "no URL"},
		{"a secret as a parameter", "s3://bucket?secret=verysecret", "only credentials"},
		{"a secret in the endpoint", "s3://bucket?endpoint=http://key:verysecret@host", "http://HOST:PORT"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := target.Open(c.url)
			switch {
			case c.want == "" && err != nil:
				t.Errorf("Open(%q) = %v, want nil", c.url, err)
			case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
				t.Errorf("Open(%q) = %v, want an error with %q", c.url, err, c.want)
			case c.want != "" && strings.Contains(err.Error(), "secret@"), c.want != "" && strings.Contains(err.Error(), "verysecret"):
				t.Errorf("the error shows the secret: %v", err)
			}
		})
	}
}

func TestS3FindsTheBucket(t *testing.T) {
	t.Setenv("AWS_REGION", "")
	t.Setenv("AWS_DEFAULT_REGION", "")
	for _, c := range []struct{ url, want string }{
		{"s3://bucket", "https://bucket.s3.us-east-1.amazonaws.com/x"},
		{"s3://bucket/a/b/?region=eu-west-1", "https://bucket.s3.eu-west-1.amazonaws.com/a/b/x"},
		{"s3://my.bucket?region=cn-north-1", "https://s3.cn-north-1.amazonaws.com.cn/my.bucket/x"},
		{"s3://bucket?endpoint=http://host:9000/", "http://host:9000/bucket/x"},
		{"s3://bucket/a?endpoint=https://host/s3", "https://host/s3/bucket/a/x"},
		{"s3://bucket?endpoint=https://host&path-style=false", "https://bucket.host/x"},
	} {
		b, err := target.Open(c.url)
		if err != nil {
			t.Fatal(err)
		}
		if got := target.URLOf(b, "x"); got != c.want {
			t.Errorf("%s has x at %s, want %s", c.url, got, c.want)
		}
	}
}

func TestS3DoesNotTakeAPortalForTheStore(t *testing.T) {
	s, b := newStore(t, "")
	s.meets(trouble{always, http.MethodGet, isPortal}, trouble{always, http.MethodHead, isPortal})
	_, getErr := b.Get(t.Context(), "x")
	_, sizeErr := b.Size(t.Context(), "x")
	listErr := b.List(t.Context(), "", "", func(target.Object) error { return nil })
	for what, err := range map[string]error{"get": getErr, "size": sizeErr, "list": listErr} {
		if err == nil || errors.Is(err, target.ErrNotFound) || errors.Is(err, target.ErrRefused) {
			t.Errorf("%s = %v, want an error that passes", what, err)
		}
	}
}

func TestLimit(t *testing.T) {
	_, limited := newStore(t, "&limit=2Mbit/s")
	if got := target.Limit(limited); got != 250_000 {
		t.Errorf("Limit = %d bytes a second, want 250,000", got)
	}
	dir, _ := openDir(t)
	if got := target.Limit(dir); got != 0 {
		t.Errorf("Limit of a folder = %d, want none", got)
	}
}

func TestAConnectionKeepsToItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rate, sent = 8000, 100_000
		here, there := net.Pipe()
		began := time.Now()
		go func() {
			_, _ = io.Copy(there, io.LimitReader(there, sent)) // both ways
			_ = there.Close()
		}()
		c := target.Paced(here, rate)
		go func() { _, _ = c.Write(make([]byte, sent)) }()
		if n, err := io.Copy(io.Discard, c); n != sent || err != nil {
			t.Fatalf("%d bytes came back, %v", n, err)
		}
		want := 2 * sent / rate * time.Second
		if took := time.Since(began); took < want*95/100 || took > want*105/100 {
			t.Errorf("%d bytes there and back took %s at %d bytes/s, want %s", sent, took, rate, want)
		}
	})
}
