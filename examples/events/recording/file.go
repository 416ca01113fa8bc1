// Package recording has what both programs share: the event file, the state machine, and the steps of a run.
package recording

import (
	"bytes"
	"encoding/json"
	"fmt"
	"sync"
	"time"
)

// Fields are the fields of a line. A nil value counts as absent.
type Fields map[string]any

// A File collects the events of one run. Any goroutine may report.
type File struct {
	mutex sync.Mutex
	lines bytes.Buffer
	now   func() time.Duration
}

// Begin writes the header. The function now returns the time since the start of the run.
func (f *File) Begin(tells, differences []string, now func() time.Duration) {
	f.now = now
	f.write(Fields{
		"format": "seaworthy-events", "version": 1, "unit": "ms",
		"nodes": Names(Nodes), "voters": Names(Founders), "tells": tells, "differences": differences,
	})
}

// Report writes an event. The lock gives the lines of all nodes one order, in which causes come first.
func (f *File) Report(node uint64, event string, fields Fields) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	fields["at"] = f.now().Milliseconds()
	fields["node"] = Name(node)
	fields["event"] = event
	f.write(fields)
}

func (f *File) write(fields Fields) {
	Check(json.NewEncoder(&f.lines).Encode(fields))
}

// Name returns the name of a node.
func Name(id uint64) string { return fmt.Sprintf("n%d", id) }

// Names returns the names of nodes.
func Names(ids []uint64) []string {
	names := []string{}
	for _, id := range ids {
		names = append(names, Name(id))
	}
	return names
}

// Check panics for an error. Nothing can fail in memory.
func Check(err error) {
	if err != nil {
		panic(err)
	}
}

// Must returns a value, and panics for an error.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}
