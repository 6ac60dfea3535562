// Package target is the bucket as skerry needs it: a flat store of named
// objects that are written once and never changed.
//
// Everything above rests on one promise: of several writers of one name exactly
// one wins, its object appears whole and durable or not at all, and all others
// are told ErrExists. Probe tries a store for it, because some stores accept
// the condition and ignore it.
package target

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"
)

var (
	// ErrExists: an object of that name is there; nothing was written.
	ErrExists = errors.New("the object exists")
	// ErrNotFound: there is no object of that name.
	ErrNotFound = errors.New("the object does not exist")
	// ErrUnsafe: the store breaks the promise that puts of one name have one
	// winner, so that two gateways could both believe to have committed.
	ErrUnsafe = errors.New("the store does not keep put-if-absent")
	// ErrRefused: the store does not do what is asked of it until somebody mends
	// its settings or ours. The error says what.
	ErrRefused = errors.New("the store refuses")
	// ErrNoBucket is the ErrRefused of a store that has no such bucket.
	ErrNoBucket = fmt.Errorf("%w", ErrRefused)
)

// MaxName bounds the bytes of an object's name.
const MaxName = 512

// Object is one entry of a listing.
type Object struct {
	Name     string
	Size     int64     // bytes
	Modified time.Time // when it was written, by the store's clock
}

// Target is a store of objects. Names are relative, made of parts joined by
// '/', as "readings/_delta_log/00000000000000000000.json".
//
// An error other than ErrExists and ErrNotFound leaves the outcome of a call
// unknown: a put that returned one may have happened.
type Target interface {
	// PutIfAbsent writes an object of exactly size bytes read from body, unless
	// the name is taken (ErrExists). When it returns nil the object is durable.
	// An error of body itself prevents the write. It may go back to the start of
	// body, and nowhere else, to read it again.
	PutIfAbsent(ctx context.Context, name string, body io.ReadSeeker, size int64) error
	// Replace writes an object, whether or not the name is taken. Of several
	// writers the last one wins, so it is for hints that nothing rests on.
	Replace(ctx context.Context, name string, body []byte) error
	// Get opens an object (ErrNotFound). The caller closes it.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// List calls f for each object whose name starts with prefix and sorts
	// after `after` ("" for all), by name, until f returns an error.
	List(ctx context.Context, prefix, after string, f func(Object) error) error
	// Delete removes an object; a name that is not there is no error.
	Delete(ctx context.Context, name string) error
	// Size is an object's size in bytes (ErrNotFound).
	Size(ctx context.Context, name string) (int64, error)
}

// Open returns the target at a URL: file:///directory, or s3://BUCKET/PREFIX with
// the parameters that docs/cloud.md names. It does not speak with the store.
func Open(rawURL string) (Target, error) {
	t, err := open(rawURL)
	if err != nil {
		return nil, fmt.Errorf("cloud URL %q: %w", shown(rawURL), err)
	}
	return t, nil
}

func open(rawURL string) (Target, error) {
	u, err := url.Parse(rawURL)
	if err != nil {
		return nil, errors.New("it is no URL: write s3://BUCKET/PREFIX or file:///directory")
	}
	if u.User != nil {
		return nil, errors.New("it has a user or a password, which others could read: docs/cloud.md says where credentials belong")
	}
	switch u.Scheme {
	case "file":
		if u.Host != "" && u.Host != "localhost" {
			return nil, fmt.Errorf("it names the host %q: write file:///%s%s for a folder of this machine", u.Host, u.Host, u.Path)
		}
		if u.Path == "" || u.Path[0] != '/' {
			return nil, errors.New("it has no absolute path: write file:///directory")
		}
		return OpenDir(u.Path)
	case "s3":
		return openS3(u)
	case "hdfs":
		return nil, errors.New("hdfs: comes with a later version, this one writes to s3://BUCKET/PREFIX and file:///directory")
	case "":
		return nil, errors.New("it has no scheme: write s3://BUCKET/PREFIX or file:///directory")
	}
	return nil, fmt.Errorf("the scheme %q is not known: write s3://BUCKET/PREFIX or file:///directory", u.Scheme)
}

// shown is a URL without what may be a secret that does not belong there.
func shown(rawURL string) string {
	rawURL, _, _ = strings.Cut(rawURL, "?")
	if scheme, rest, ok := strings.Cut(rawURL, "://"); ok {
		return scheme + "://" + rest[strings.LastIndexByte(rest, '@')+1:]
	}
	return rawURL
}

// Limit is the bandwidth that a target keeps to, in bytes a second; 0 for none.
func Limit(t Target) int64 {
	if l, ok := t.(interface{ Limit() int64 }); ok {
		return l.Limit()
	}
	return 0
}

// checkName refuses names that could leave the target or hide in it.
func checkName(name string) error {
	if len(name) == 0 || len(name) > MaxName {
		return fmt.Errorf("object name has %d bytes, 1 to %d are allowed", len(name), MaxName)
	}
	for part := range strings.SplitSeq(name, "/") {
		if part == "" || part == "." || part == ".." || part == tempDir || strings.ContainsAny(part, "\x00\\") {
			return fmt.Errorf("object name %q is not allowed", name)
		}
	}
	return nil
}
