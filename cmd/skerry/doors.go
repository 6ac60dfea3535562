package main

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"skerry/api"
	"skerry/cloudsync"
	"skerry/cluster"
	"skerry/coap"
	"skerry/coap/key"
	"skerry/coap/senml"
	"skerry/fsm"
	"skerry/task"
)

// listenCoAP binds the devices' door.
func listenCoAP(s settings, p *parts) (*coap.Server, error) {
	cfg := coap.DefaultConfig()
	if err := s.doors.open(&cfg); err != nil {
		return nil, err
	}
	cfg.Store, cfg.Names, cfg.Logger = p.node, p.node, p.log
	cfg.View = func(ctx context.Context) (coap.View, error) {
		if err := p.node.Serves(); err != nil {
			return nil, err
		}
		v, err := p.node.View(ctx, cluster.Local)
		if err != nil {
			return nil, err
		}
		return v, nil
	}
	cfg.Heir, cfg.Now = p.heir, p.node.Time
	cfg.Await = p.node.Await
	cfg.Gateways = func() []coap.Gateway { return gateways(p.node.Name(), p.node.Members()) }
	return coap.Listen(cfg)
}

// listenHTTP binds the operators' door, and the node's own socket.
func listenHTTP(s settings, p *parts) (err error) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	cfg := api.Config{
		Site: api.At(p.node), Names: p.node, Logger: p.log, Registry: registry,
		Packs: api.Packs{Decode: decodePack, Item: packItem(p.node), Encode: encodePack},
		Samples: []func() []api.Sample{
			func() []api.Sample { return coapSamples(p.devices.Stats()) },
			func() []api.Sample { return floatingSamples(p.floating) },
			func() []api.Sample { return cameraSamples(p.cameras) },
		},
		Cameras:   func() any { return cameraStats(p.cameras) },
		Progress:  func(t *fsm.Task) (any, error) { return task.ProgressOf(t) },
		Diary:     func(device string) (any, bool) { return p.devices.Diary(device) },
		Strangers: func() any { return p.devices.Strangers() },
		Events:    p.events,
		Save:      p.node.Save,
		Rescue:    rescue{p},
		Leave: func(ctx context.Context) error {
			if err := p.node.Leave(ctx); err != nil {
				return err
			}
			if !s.dev {
				return p.vacate()
			}
			p.leave()
			return nil
		},
	}
	if dtls, _, _ := p.devices.DoorAddrs(); dtls != nil {
		cfg.CoAPSPort = dtls.(*net.UDPAddr).Port
	}
	var proof *tls.Config
	if s.dev { // nobody needs a token
		cfg.Hosts = []string{s.advertise, s.http}
	} else {
		cfg.Secured, cfg.LetIn = true, p.node.LetIn
		cfg.Renew, cfg.Vacate = p.node.Renew, p.vacate
		certificates := &api.Certificates{Site: cfg.Site, Name: s.name, CertFile: s.httpCert, KeyFile: s.httpKey, Logger: p.log}
		proof = certificates.TLS()
	}
	if p.backups != nil {
		cfg.Backup = func() any { return p.backups.State() }
	}
	if p.bucket != nil {
		cfg.Cloud = bucketDoor{p.bucket, p.leadersBucket}
		cfg.Samples = append(cfg.Samples, func() []api.Sample { return bucketSamples(p.bucket) })
	}
	handler, err := api.New(cfg)
	if err != nil {
		return err
	}
	if p.operators, err = api.Listen(s.http, proof, handler, p.log); err != nil {
		return err
	}
	// A full disk has no room for a socket, and the node is to start all the same.
	if p.local, err = api.ListenLocal(s.data, handler, p.log); err != nil {
		p.log.Warn("root cannot ask this node without a token: its socket does not open", "err", err)
	}
	return nil
}

// vacate has the agent wait for a site again.
func (p *parts) vacate() error {
	err := p.node.Vacate()
	if err == nil {
		p.again.Store(true)
		p.leave()
	}
	return err
}

// rescue is the operators' way to have the node go on alone.
type rescue struct{ p *parts }

func (r rescue) Remains(ctx context.Context) (cluster.Remains, error) { return r.p.node.Remains(ctx) }

func (r rescue) Recover(ctx context.Context) error {
	err := r.p.node.Recover(ctx)
	if err == nil {
		r.p.again.Store(true)
		r.p.leave()
	}
	return err
}

// bucketDoor is the bucket as the operators' door shows it.
type bucketDoor struct {
	syncer *cloudsync.Syncer
	leader func(context.Context) (why string, stopped bool)
}

// Status is this node's own view, with what the leader says where that is another node.
func (b bucketDoor) Status() any {
	status, err := b.syncer.Status(context.Background())
	if err != nil {
		status.LastError = err.Error()
	}
	if status.State == cloudsync.Following {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		status.LastError, _ = b.leader(ctx)
	}
	return status
}

func (b bucketDoor) Sync(ctx context.Context) (any, error) {
	if err := b.syncer.Sync(ctx); err != nil {
		return nil, err
	}
	return b.syncer.Status(ctx)
}

func (b bucketDoor) Reship(ctx context.Context) (refused bool, err error) {
	err = b.syncer.Reship(ctx)
	return errors.Is(err, cloudsync.ErrNoReship), err
}

// decodePack reads a SenML pack as the devices' door does.
func decodePack(contentType string, body []byte) ([]fsm.Record, error) {
	format := senml.JSON
	if strings.HasSuffix(contentType, "cbor") {
		format = senml.CBOR
	}
	records, err := senml.Decode(format, body, senml.Split)
	if errors.Is(err, senml.ErrTooLarge) {
		return nil, fmt.Errorf("%w: %w", api.ErrTooLarge, err)
	}
	return records, err
}

// packItem makes the items of packs that name themselves.
func packItem(site interface{ KeySecrets() *fsm.KeySecrets }) func(string, []fsm.Record) (fsm.Item, bool, error) {
	return func(id string, records []fsm.Record) (it fsm.Item, named bool, err error) {
		it.Records = records
		secrets := site.KeySecrets()
		if secrets == nil {
			return it, false, cluster.ErrNoLeader
		}
		if it.Key, it.Content, named, err = packKeyBy(&secrets.Now, id, records); !named || err != nil {
			return it, named, err
		}
		it.Secret = secrets.Number()
		if secrets.Former == nil {
			return it, true, nil
		}
		it.Former = new(fsm.FormerKey)
		it.Former.Key, it.Former.Content, named, err = packKeyBy(secrets.Former, id, records)
		return it, named, err
	}
}

// packKeyBy is what a pack is known by; named is false where it does not name itself.
func packKeyBy(secret *[16]byte, id string, records []fsm.Record) (k fsm.Key, content uint64, named bool, err error) {
	maker := key.NewMaker(*secret)
	if id != "" {
		k, content, err = maker.OfName(records[0].Device, id, records)
		return k, content, true, err
	}
	k, named = maker.OfContent(records)
	return k, 0, named, nil
}

// encodePack writes readings of any devices as one SenML JSON pack.
func encodePack(readings []fsm.Reading) ([]byte, error) {
	pack, _ := senml.Encode(senml.JSON, readings, math.MaxInt)
	return pack, nil
}

// cameraDomain keeps cameras' keys apart from those of package key.
const cameraDomain = 'p'

// cameraKey makes the keys of cameras' events: the same parts, the same key. Only the gateway
// that saw an event repeats it, with the key that it made at first: it needs no former one, and
// counts however old its secret is.
func cameraKey(node *cluster.Node) func(parts ...[]byte) (fsm.Key, error) {
	return func(parts ...[]byte) (fsm.Key, error) {
		secrets := node.KeySecrets()
		if secrets == nil {
			return fsm.Key{}, cluster.ErrNoLeader
		}
		said := []byte{cameraDomain}
		for _, part := range parts {
			said = binary.LittleEndian.AppendUint64(said, uint64(len(part)))
			said = append(said, part...)
		}
		return key.Sum128(&secrets.Now, said), nil
	}
}
