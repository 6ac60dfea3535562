package sim

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"skerry/device"
)

// MaxDevices bounds a simulation; each device is a goroutine.
const MaxDevices = 10_000

// Config is what is simulated.
type Config struct {
	Seed    uint64
	Devices int           // 1 to MaxDevices
	Every   time.Duration // between two measurements of a device
	Visits  Visits        // to the cold room; without a Start they start now
	Log     *slog.Logger  // nil is slog.Default
}

func (c *Config) validate() error {
	if c.Devices < 1 || c.Devices > MaxDevices {
		return fmt.Errorf("sim: %d devices, want 1 to %d", c.Devices, MaxDevices)
	}
	if c.Every < time.Millisecond {
		return fmt.Errorf("sim: a measurement every %s, want 1ms or more", c.Every)
	}
	if c.Visits.Start.IsZero() {
		c.Visits.Start = time.Now()
	}
	if c.Log == nil {
		c.Log = slog.Default()
	}
	return nil
}

// Sim is a number of simulated sensors.
type Sim struct {
	config  Config
	courier *device.Courier
	sensors []*sensor
}

// New makes a simulation whose messages the courier delivers.
func New(c Config, courier *device.Courier) (*Sim, error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	s := &Sim{config: c, courier: courier}
	for i := range c.Devices {
		s.sensors = append(s.sensors, newSensor(&c, i))
	}
	return s, nil
}

// SendPast has the first twenty sensors send what they measured in the time up to now, as
// devices do that found no gateway for so long. It may be called once, before Run, and
// returns when all is answered, or 30 s after ctx is done.
func (s *Sim) SendPast(ctx context.Context, past time.Duration) error {
	sending, cut := drain(ctx)
	defer cut()
	now := time.Now()
	var g errgroup.Group
	for _, sensor := range s.sensors[:min(len(s.sensors), len(names))] {
		for ago := past.Truncate(sensor.logEvery); ago >= 0; ago -= sensor.logEvery {
			sensor.keep(now.Add(-ago))
		}
		g.Go(func() error { return s.send(sending, sensor) })
	}
	return g.Wait()
}

// Run simulates until ctx is done, then lets messages under way come to their
// answer for up to 30 s and returns nil. It stops by itself with
// device.ErrLedgerFull.
func (s *Sim) Run(ctx context.Context) error {
	measuring, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	sending, cut := drain(measuring)
	defer cut()

	var wg sync.WaitGroup
	for _, sensor := range s.sensors {
		wg.Go(func() {
			if err := s.live(measuring, sending, sensor); err != nil {
				stop(err)
			}
		})
	}
	wg.Wait()
	if err := context.Cause(measuring); errors.Is(err, device.ErrLedgerFull) {
		return err
	}
	return nil
}

// live is the life of one sensor. Measurements whose time comes while a message
// is under way are left out.
func (s *Sim) live(measuring, sending context.Context, sensor *sensor) error {
	select { // spread the sensors over the first interval
	case <-measuring.Done():
		return nil
	case <-time.After(time.Duration(sensor.rand.Float64() * float64(s.config.Every))):
	}
	tick := time.NewTicker(s.config.Every)
	defer tick.Stop()
	for {
		if sensor.measure(time.Now()) {
			if err := s.send(sending, sensor); err != nil {
				return err
			}
		}
		select {
		case <-measuring.Done():
			return nil
		case <-tick.C:
		}
	}
}

// send delivers what the sensor has kept, message by message.
func (s *Sim) send(ctx context.Context, sensor *sensor) error {
	for {
		m, readings, err := sensor.next(time.Now())
		if err != nil || len(readings) == 0 {
			return err
		}
		d, err := s.courier.Prepare(m, readings, sensor.home)
		if err != nil {
			return err
		}
		switch err := d.Deliver(ctx); {
		case errors.Is(err, device.ErrRefused):
			s.config.Log.Warn("gateway refused a reading", "device", sensor.name, "err", err)
		case err != nil:
			return nil // the simulation is over
		case sensor.rand.Float64() < repeatChance:
			_, _ = d.Repeat(ctx) // whatever is answered, the first answer counts
		}
	}
}

// drainTime is how long a message under way may still wait for its answer when
// its sender stops.
const drainTime = 30 * time.Second

// drain returns a context that ends 30 s after ctx does, or with cancel: under
// it the messages that are under way when a sender stops come to their answer.
func drain(ctx context.Context) (draining context.Context, cancel context.CancelFunc) {
	draining, cut := context.WithCancel(context.WithoutCancel(ctx))
	unwatch := context.AfterFunc(ctx, func() {
		late := time.AfterFunc(drainTime, cut)
		context.AfterFunc(draining, func() { late.Stop() })
	})
	return draining, func() {
		unwatch()
		cut()
	}
}
