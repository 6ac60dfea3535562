package target

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// maxSkew is how far clocks may be apart: stores mind from 15 minutes on.
const maxSkew = 10 * time.Minute

// passes reports whether a request that ended with err may go well later.
func passes(err error) bool { return !errors.Is(err, ErrRefused) && !errors.Is(err, ErrNotFound) }

// refusal is the body of an answer that is no success.
type refusal struct {
	Code, Message, Region string
}

// fault makes an error of an answer that is no success, to a request that was
// signed at the time signed. Who can mend it finds there what to do.
func (c *client) fault(answer *http.Response, signed time.Time) error {
	if answer.StatusCode/100 == 2 {
		return errors.New("something on the way answers instead of the store")
	}
	var r refusal
	// There is none after HEAD, nor from a proxy.
	_ = xml.NewDecoder(io.LimitReader(answer.Body, maxAnswer)).Decode(&r)
	r.Region = cmp.Or(r.Region, answer.Header.Get("X-Amz-Bucket-Region"))
	said := fmt.Sprintf("%d %s", answer.StatusCode, cmp.Or(r.Code, http.StatusText(answer.StatusCode)))
	if r.Message != "" {
		said += ": " + strings.TrimRight(r.Message, ". ")
	}
	if skew, ok := skewOf(answer, signed); ok {
		c.skew.Store(int64(time.Until(signed.Add(skew))))
		return fmt.Errorf("the clocks of the store and of this machine are %s apart (%s)", skew.Abs().Round(time.Second), said)
	}
	if answer.StatusCode == http.StatusNotFound && (r.Code == "NoSuchKey" || answer.Request.Method == http.MethodHead) {
		return ErrNotFound
	}
	if advice := c.advice(answer.StatusCode, r); advice != "" {
		refused := ErrRefused
		if r.Code == "NoSuchBucket" {
			refused = ErrNoBucket
		}
		return fmt.Errorf("%w (%s): %s", refused, said, advice)
	}
	return fmt.Errorf("the store answers %s", said)
}

// skewOf is how far the store's clock is ahead of the time of a request that it
// refuses, where that is enough to be the reason.
func skewOf(answer *http.Response, signed time.Time) (time.Duration, bool) {
	date, err := http.ParseTime(answer.Header.Get("Date"))
	skew := date.Sub(signed)
	return skew, err == nil && answer.StatusCode == http.StatusForbidden && skew.Abs() > maxSkew
}

// passingCodes are errors of a request that was damaged or late on its way.
var passingCodes = []string{"BadDigest", "IncompleteBody", "RequestTimeout", "XAmzContentSHA256Mismatch"}

// advice says what somebody has to do before the store will take such a request,
// "" where nobody has to do anything.
func (c *client) advice(status int, r refusal) string {
	const look = "look at the credentials"
	switch {
	case r.Code == "NoSuchBucket":
		return fmt.Sprintf("create the bucket %s, or mend its name in the cloud URL", c.bucket)
	case r.Region != "" && r.Region != c.region:
		return fmt.Sprintf("the bucket is in another region: write region=%s in the cloud URL", r.Region)
	case r.Code == "InvalidAccessKeyId", r.Code == "XAdminUserNotFound": // versitygw's word
		return look + ": the store does not know this access key"
	case r.Code == "SignatureDoesNotMatch":
		return look + ": the secret key is another one. Or a proxy on the way changes the Host or drops a header"
	case r.Code == "ExpiredToken", r.Code == "InvalidToken":
		return look + ": their session token is not valid any more"
	case status == http.StatusInsufficientStorage, strings.Contains(r.Code, "Quota"), strings.Contains(r.Code, "StorageFull"):
		return "make room in the store, or raise its quota"
	case status == http.StatusForbidden, status == http.StatusUnauthorized:
		return look + ": they have to allow s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject in the bucket " + c.bucket
	case status == http.StatusNotImplemented:
		return "the server lacks what skerry needs: take a newer version, or another server of the list in docs/cloud.md"
	case status/100 == 3:
		return "the answer leads elsewhere: look at the endpoint and the region in the cloud URL"
	case status/100 == 5, slices.Contains(passingCodes, r.Code), slices.Contains([]int{
		http.StatusRequestTimeout, http.StatusConflict, http.StatusPreconditionFailed, http.StatusTooManyRequests}, status):
		return ""
	}
	return "look at the cloud URL: its endpoint may not be an S3 server"
}

// lineFault makes an error of a request that got no answer, or half of one.
func lineFault(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	var asked *url.Error
	if errors.As(err, &asked) {
		err = asked.Err // the rest is the URL of the object
	}
	var untrusted *tls.CertificateVerificationError
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired: // until the clock is set, or it is renewed
		return fmt.Errorf("by the clock of this machine the store's certificate is not valid: %w", err)
	case errors.As(err, &untrusted):
		return fmt.Errorf("%w: the store's certificate is not trusted here: add its authority to those of this machine: %w", ErrRefused, err)
	case strings.Contains(err.Error(), "server gave HTTP response to HTTPS client"):
		return fmt.Errorf("%w: the server does not speak TLS: write endpoint=http://.. in the cloud URL", ErrRefused)
	case errors.Is(err, io.EOF):
		return fmt.Errorf("the store hangs up without an answer, as one may that speaks TLS where the endpoint is http://..: %w", err)
	}
	return err
}
