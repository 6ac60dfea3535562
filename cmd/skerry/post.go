package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	operators "skerry/cmd/skerry/client"
	"skerry/coap/block"
	"skerry/coap/client"
	"skerry/coap/message"
	"skerry/coap/senml"
	"skerry/coap/single"
	"skerry/fsm"
)

const (
	// tryTimeout is how long one node may take before the next is asked.
	tryTimeout = 5 * time.Second
	// retryPause is the wait before the next try, where the answer names none;
	// longestPause bounds what it names.
	retryPause   = time.Second
	longestPause = 10 * time.Second
	// timePerBlock is what tryTimeout is longer by for each block of a body.
	timePerBlock = 50 * time.Millisecond
)

// CoAP's content formats.
const (
	formatJPEG   = 22
	formatOctets = 42
)

func postCommand() *cli.Command {
	return &cli.Command{
		Name:      "post",
		Usage:     "post one reading, until it is stored",
		ArgsUsage: "DEVICE/RESOURCE VALUE",
		Description: "Who is logged in, and root on a gateway, posts to the gateways that other commands ask. With --to,\n" +
			"which --file needs, and without a login it goes over plain CoAP, which a gateway takes only where --coap is\n" +
			"open. There it is posted again, to one node of --to after the other, until it is stored, refused, or\n" +
			"--timeout is over. It is stored once however often it goes out: by its --time, by its --id, or\n" +
			"by an id made up here.",
		Flags: []cli.Flag{
			toFlag(),
			&cli.StringFlag{Name: "unit", Usage: "`UNIT` of the value, as Cel or %RH (RFC 8428)"},
			&cli.StringFlag{Name: "time", Usage: "`TIME` of the reading, RFC 3339 or Unix seconds; below 2^28 it counts from now (default: now)"},
			&cli.PathFlag{Name: "file", Usage: "post the bytes of `FILE` instead of a VALUE; a JPEG is a frame"},
			&cli.StringFlag{Name: "id", Usage: "`KEY` of the message: the same key and content is the same message"},
			&cli.DurationFlag{Name: "timeout", Value: time.Minute, Usage: "how long, `D`, to try"},
		},
		Action: post,
	}
}

// posting is what became of a post.
type posting struct {
	Device   string  `json:"device"`
	Resource string  `json:"resource"`
	ID       string  `json:"id,omitempty"`
	Code     string  `json:"code"`  // of the answer, "" for none
	Node     string  `json:"node"`  // that answered last over CoAP, as host:port
	Tries    int     `json:"tries"` // exchanges, each with its retransmissions
	Millis   float64 `json:"ms"`    // until the answer
}

func post(c *cli.Context) error {
	given, err := postOperands(c)
	if err != nil {
		return err
	}
	if _, err := wantsJSON(c); err != nil {
		return err
	}
	targets, err := coapTargets(c)
	if err != nil {
		return err
	}
	p := posting{ID: c.String("id")}
	if p.Device, p.Resource = splitSeries(given[0]); p.Resource == "" {
		return usagef("%q names no resource: write DEVICE/RESOURCE", given[0])
	}
	var request client.Request
	if file := c.Path("file"); file != "" {
		request, err = fileReading(&p, file)
	} else {
		request, err = reading(&p, given[1], c.String("unit"), c.String("time"))
	}
	if err != nil {
		return err
	}
	cfg, err := clientConfig(c)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.Context, c.Duration("timeout"))
	defer cancel()
	began := time.Now()
	switch known := cfg.Token != "" || strings.HasPrefix(cfg.Addr, "unix:"); {
	case !known || c.String("to") != "":
		err = p.deliver(ctx, targets, request, c.App.ErrWriter)
	case c.Path("file") != "":
		err = usagef("a file goes over plain CoAP only: give --to coap://GATEWAY, of one that runs with --coap, or send it as a device with a key does (skerry device add)")
	default:
		err = p.hand(ctx, c, given[1])
	}
	p.Millis = math.Round(float64(time.Since(began).Microseconds())) / 1000
	if err != nil {
		return err
	}
	return show(c, p, func(t *table) {
		how := fmt.Sprintf("%.1f ms", p.Millis)
		if p.Node != "" {
			how = fmt.Sprintf("%s from %s, try %d, %s", p.Code, p.Node, p.Tries, how)
		}
		t.line(fmt.Sprintf("stored: %s/%s = %s (%s)", p.Device, p.Resource, given[1], how))
	})
}

// postOperands are DEVICE/RESOURCE and a VALUE, or what stands for the value in
// the answer: the file's name.
func postOperands(c *cli.Context) ([]string, error) {
	file := c.Path("file")
	if file == "" {
		return operands(c, "DEVICE/RESOURCE", "VALUE")
	}
	if c.String("unit") != "" || c.String("time") != "" {
		return nil, usagef("--file takes neither --unit nor --time: bytes and frames have the time at which they come in")
	}
	given, err := operands(c, "DEVICE/RESOURCE")
	return append(given, file), err
}

// fileReading is the request that posts a file: a frame where it is a JPEG, else
// bytes.
func fileReading(p *posting, name string) (client.Request, error) {
	body, err := os.ReadFile(name)
	if err != nil {
		return client.Request{}, fmt.Errorf("post: %w", err)
	}
	r := client.Request{Payload: body, Format: formatOctets, Typed: true}
	if http.DetectContentType(body) == "image/jpeg" {
		r.Format = formatJPEG
	}
	p.address(&r, false)
	return r, nil
}

// reading is the request that posts a value: as text, with its unit and time in the query.
func reading(p *posting, value, unit, at string) (client.Request, error) {
	r, timed := client.Request{Payload: []byte(value)}, false
	if unit != "" {
		r.Query = append(r.Query, "unit="+unit)
	}
	if at != "" {
		t, err := parseTime("time", at)
		if err != nil {
			return r, err
		}
		r.Query = append(r.Query, "time="+at)
		// One that counts from now does not tell one reading from another.
		_, relative, _ := senml.ParseTime(float64(t.Unix())) // what is out of range the gateway refuses
		timed = !relative
	}
	p.address(&r, timed)
	return r, nil
}

// address completes a post. A message that neither has a time of its own nor an
// id gets one, so that it can go to several nodes and be stored once.
func (p *posting) address(r *client.Request, timed bool) {
	r.Method, r.Path = message.POST, client.ReadingPath(p.Device, p.Resource)
	if p.ID == "" && !timed {
		p.ID = rand.Text()
	}
	if p.ID != "" {
		r.Query = append(r.Query, "id="+p.ID)
	}
}

// hand posts a value at the operators' door, where the site knows who does it.
func (p *posting) hand(ctx context.Context, c *cli.Context, value string) error {
	rec, err := single.Decode(message.FormatText, []byte(value))
	if err != nil {
		return usageError{err}
	}
	r := fsm.Reading{Device: p.Device, Resource: p.Resource, Unit: c.String("unit"), Value: rec.Value}
	if at := c.String("time"); at != "" {
		t, err := parseTime("time", at)
		if err != nil {
			return err
		}
		r.Time = t.UnixMicro()
	}
	node, err := connect(c)
	if err != nil {
		return err
	}
	pack, _ := senml.Encode(senml.JSON, []fsm.Reading{r}, math.MaxInt)
	p.Tries = 1
	err = node.Post(ctx, pack, p.ID)
	if code := operators.StatusCode(err); err == nil || code >= 400 && code < 500 || code == http.StatusServiceUnavailable || errors.Is(err, operators.ErrNoNode) {
		return err
	}
	return fmt.Errorf("it is not known whether it was stored (%w): post it again with %s", err, p.same())
}

// same is what has the site know the reading again.
func (p *posting) same() string {
	if p.ID != "" {
		return "--id " + p.ID
	}
	return "the same --time"
}

// deliver posts until the reading is stored or refused, or ctx is done. What
// fails in between is told, a line each.
func (p *posting) deliver(ctx context.Context, targets []string, r client.Request, say io.Writer) error {
	for {
		p.Node = targets[p.Tries%len(targets)]
		p.Tries++
		response, err := exchange(ctx, p.Node, r)
		pause := retryPause
		if err == nil {
			p.Code = response.Code.String()
			if err = response.Err(); err == nil {
				return nil
			}
			if !worthRetry(response.Code) {
				return fmt.Errorf("%s refused the reading: %w", p.Node, err)
			}
			if response.MaxAge > 0 {
				pause = min(response.MaxAge, longestPause)
			}
		}
		if p.Tries == 1 && p.Code == "" && len(targets) == 1 {
			_, _ = fmt.Fprintf(say, "nobody answers plain CoAP at %s: name a node with --to; for a secured site leave that out, and use sudo or skerry login GATEWAY TOKEN\n", p.Node)
		}
		if ctx.Err() == nil {
			_, _ = fmt.Fprintf(say, "%s: %s; tries again in %s\n", p.Node, oneLine(err), pause)
			err = sleep(ctx, pause, err)
		}
		if ctx.Err() != nil {
			return fmt.Errorf("it is not known whether it was stored, after %d tries (%w): post it again with %s", p.Tries, err, p.same())
		}
	}
}

// exchange asks one node once, with the retransmissions of RFC 7252.
func exchange(ctx context.Context, target string, r client.Request) (client.Response, error) {
	conn, err := client.Dial(target, client.Config{})
	if err != nil {
		return client.Response{}, err
	}
	blocks := len(r.Payload) / block.MaxSize
	try, cancel := context.WithTimeout(ctx, tryTimeout+time.Duration(blocks)*timePerBlock)
	defer cancel()
	response, err := conn.Do(try, r)
	if errors.Is(err, context.DeadlineExceeded) {
		err = client.ErrTimeout
	}
	return response, errors.Join(err, conn.Close())
}

// worthRetry tells answers that say "later" from refusals for good.
func worthRetry(code message.Code) bool {
	return code == message.TooManyRequests || code == message.Incomplete || code.Class() == 5
}

// sleep waits for d and returns nil, or last when ctx is done before.
func sleep(ctx context.Context, d time.Duration, last error) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return last
	}
}
