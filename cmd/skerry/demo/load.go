package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"skerry/coap/client"
	"skerry/device"
	"skerry/device/sim"
	"skerry/task"
)

// past is for how long the devices have measured when the site begins.
const past = time.Hour

// The count that runs beside the load.
const (
	taskID      = "too-warm"
	taskWhere   = "> -16"
	taskEvery   = 3 * time.Second
	derivedName = "counts" // device of its output
)

// load is everything that posts.
type load struct {
	clients []*client.Conn
	courier *device.Courier
	sensors *sim.Sim
}

// newLoad connects the devices to all gateways.
func (d *demo) newLoad() (*load, error) {
	l := &load{}
	var gateways []device.Sender
	for _, n := range d.site.Nodes {
		conn, err := client.Dial(n.Addresses.CoAP, client.Config{})
		if err != nil {
			return nil, errors.Join(err, l.close())
		}
		l.clients = append(l.clients, conn)
		gateways = append(gateways, &sender{conn, &d.meter})
	}
	var err error
	l.courier, err = device.NewCourier(rand.Text(), &d.ledger, gateways...)
	if err == nil {
		quiet := slog.New(slog.DiscardHandler) // the report tells what was refused
		l.sensors, err = sim.New(sim.Config{Seed: d.cfg.Seed, Devices: d.cfg.Sensors, Every: d.cfg.Every, Visits: d.camera.visits, Log: quiet}, l.courier)
	}
	if err != nil {
		return nil, errors.Join(err, l.close())
	}
	return l, nil
}

func (l *load) close() error {
	var err error
	for _, c := range l.clients {
		err = errors.Join(err, c.Close())
	}
	return err
}

// prepare gives the page something to show: the devices' past, and a task.
func (d *demo) prepare(ctx context.Context, l *load) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	if err := l.sensors.SendPast(ctx, past); err != nil {
		return err
	}
	if err := d.camera.sendPast(ctx, l.courier); err != nil {
		return err
	}
	return d.startTask(ctx)
}

// startTask has the site count the cold room's warm readings while it runs.
func (d *demo) startTask(ctx context.Context) error {
	spec, err := task.NewCount(sim.ColdRoom, "temperature", taskWhere, taskEvery, derivedName+"/"+taskID)
	if err != nil {
		return err
	}
	if _, err := d.site.Nodes[0].Client().CreateTask(ctx, taskID, spec); err != nil {
		return fmt.Errorf("start the count: %w", err)
	}
	return nil
}
