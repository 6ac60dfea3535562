package main

import (
	"cmp"
	"context"
	"log/slog"

	"skerry/cluster/health"
	"skerry/cluster/health/language"
)

// maxRefusals is of how many devices, and of how many strangers, the last refusal is an event.
const maxRefusals = 50

// events are what the node saw happen. Refusals are not kept with the rest, so that nobody can
// push that out by being refused.
func (p *parts) events() []health.Event {
	events := p.history.Events()
	for _, r := range p.devices.Refusals(maxRefusals) {
		events = append(events, health.Event{Time: r.At.Time, Code: "refused", Device: r.Device, Text: language.Say("{0} was refused: {1}", r.Device, r.Text)})
	}
	strangers := p.devices.Strangers()
	for _, s := range strangers[:min(len(strangers), maxRefusals)] {
		events = append(events, health.Event{Time: s.At.Time, Code: "refused", Text: language.Say("{0} was refused: {1}", cmp.Or(s.Name, s.Address), s.Why)})
	}
	return events
}

// errorEvents is a slog.Handler that makes events of errors: work that was given up, files that
// are damaged. Every viewer reads events, so the attributes stay in the log.
type errorEvents struct{ history *health.History }

func (errorEvents) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelError }
func (e errorEvents) WithAttrs([]slog.Attr) slog.Handler         { return e }
func (e errorEvents) WithGroup(string) slog.Handler              { return e }

func (e errorEvents) Handle(_ context.Context, r slog.Record) error {
	e.history.Add("error", language.Say("in the gateway's log: {0}", r.Message))
	return nil
}
