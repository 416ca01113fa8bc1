//go:build !seaworthy_native

package client

import (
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
	fromProgress    = 17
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
			users = r.Texts()
		case toTask:
			go c.run(readTask(r), connections)
		}
	})
}

func readTask(r *wire.Reader) task {
	t := task{number: r.Number(), operation: r.Text(), node: r.Number(), limit: time.Duration(r.Number())}
	t.key, t.expected, t.value = r.Text(), r.Text(), r.Text()
	t.numbers = r.Numbers()
	t.transaction = Transaction{Reads: r.Texts(), Conditions: readPairs(r), Writes: readPairs(r)}
	t.writeID = r.Text()
	return t
}

func readPairs(r *wire.Reader) (pairs []Pair) {
	for pair := range slices.Chunk(r.Texts(), 2) {
		pairs = append(pairs, Pair{Key: pair[0], Value: pair[1]})
	}
	return pairs
}

func (c *Client[C]) describe() {
	promises := namesOfSet(map[string]bool{
		"StaleReads": c.StaleReads, "Consecutive": c.Consecutive, "Redelivers": c.Redelivers, "Deduplicates": c.Deduplicates,
		"Ordered": c.Ordered, "Cumulative": c.Cumulative, "Detaches": c.Detaches,
	})
	administration := slices.Sorted(maps.Keys(c.Administer))
	set := append(c.operations(), promises...)
	process.Emit(process.Frame(fromDescription, 3).Texts(set).Texts(administration).Number(max(c.ValueMax, 0)))
}

func reportEvent(task int, event Event) {
	process.Emit(process.Frame(fromEvent, 4).Number(task).Number(int(event.Position)).Text(event.Key).Text(event.Value))
}

func reportProgress(task int, position uint64) {
	process.Emit(process.Frame(fromProgress, 2).Number(task).Number(int(position)))
}

func reportResult(t task, status int, r result) {
	var found []string
	for _, key := range slices.Sorted(maps.Keys(r.found)) {
		found = append(found, key, r.found[key])
	}

	frame := process.Frame(fromResult, 5).Number(t.number).Number(status).Texts(r.values)
	if r.hasPosition {
		frame = frame.Number(int(r.position))
	} else {
		frame = frame.None()
	}
	process.Emit(frame.Texts(found))
}

func reportAssertion(name, details string) {
	process.Emit(process.Frame(fromAssertion, 2).Text(name).Text(details))
}
