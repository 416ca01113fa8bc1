//go:build !seaworthy_native

package client

import (
	"context"
	"maps"
	"slices"
	"time"

	"seaworthy/internal/process"
	"seaworthy/internal/wire"
)

// The kinds of frame. The simulator's file server/frames.rs has their fields.
const (
	toDescribe = 0
	toFounders = 14
	toTask     = 15

	fromDescription = 0
	fromResult      = 14
	fromEvent       = 15
	fromAssertion   = 16
)

// A lock does nothing on the Go engine: goroutines switch only where they block.
type lock struct{}

func (*lock) Lock()   {}
func (*lock) Unlock() {}

func serve[C any](c Client[C]) {
	connections := &pool[C]{client: &c, open: map[route]*connection[C]{}}
	process.Handle(func(kind int, r *wire.Reader) {
		switch kind {
		case toDescribe:
			c.describe()
		case toFounders:
			for _, index := range r.Numbers() {
				founders = append(founders, nodeAt(index))
			}
		case toTask:
			t := task{r.Number(), r.Text(), r.Number(), time.Duration(r.Number()), r.Text(), r.Text(), r.Text(), r.Numbers()}
			go c.run(t, connections)
		}
	})
}

func (c *Client[C]) describe() {
	fields := map[string]bool{
		"Setup": c.Setup != nil, "Put": c.Put != nil, "Get": c.Get != nil, "CompareAndSwap": c.CompareAndSwap != nil,
		"Delete": c.Delete != nil, "Append": c.Append != nil, "Read": c.Read != nil, "Watch": c.Watch != nil,
		"State": c.State != nil, "Leader": c.Leader != nil, "Join": c.Join != nil, "Remove": c.Remove != nil,
		"StaleReads": c.StaleReads, "Consecutive": c.Consecutive,
	}
	maps.DeleteFunc(fields, func(_ string, isSet bool) bool { return !isSet })

	set, administration := slices.Sorted(maps.Keys(fields)), slices.Sorted(maps.Keys(c.Administer))
	process.Emit(process.Frame(fromDescription, 2).Texts(set).Texts(administration))
}

func (c *Client[C]) watch(to C, t task) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()

	return c.Watch(ctx, to, func(event Event) {
		process.Emit(process.Frame(fromEvent, 4).Number(t.number).Number(int(event.Position)).Text(event.Key).Text(event.Value))
	})
}

func reportResult(t task, status int, r result) {
	frame := process.Frame(fromResult, 4).Number(t.number).Number(status).Texts(r.values)
	if r.hasPosition {
		process.Emit(frame.Number(int(r.position)))
	} else {
		process.Emit(frame.None())
	}
}

func reportAssertion(name, details string) {
	process.Emit(process.Frame(fromAssertion, 2).Text(name).Text(details))
}
