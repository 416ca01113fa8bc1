package main

import (
	"encoding/json"
	"errors"
	"io"
	"sync"

	"example.com/seaworthy/httpstore/api"
	"github.com/hashicorp/raft"
)

// state is all that is replicated.
type state struct {
	Values  map[string]string
	History []api.Change
	Bytes   int // of all values that were ever written
}

// machine implements raft.FSM.
type machine struct {
	lock    sync.Mutex
	state   state
	changed chan struct{} // closed and replaced at each change
}

func newMachine() *machine {
	return &machine{state: state{Values: map[string]string{}}, changed: make(chan struct{})}
}

func (m *machine) Apply(entry *raft.Log) any {
	var c api.Command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		panic(err)
	}

	m.lock.Lock()
	defer m.lock.Unlock()

	value := m.state.Values[c.Key]
	switch {
	case c.Operation == "put", c.Operation == "swap" && value == c.Expected:
		m.write(c.Key, c.Value)
	case c.Operation == "delete":
		m.write(c.Key, "")
	case c.Operation == "history" && 0 < c.Revision && c.Revision <= m.revision():
		value = m.state.History[c.Revision-1].Value
	}
	return api.Result{Value: value, Revision: m.revision(), Index: entry.Index}
}

func (m *machine) revision() uint64 { return uint64(len(m.state.History)) }

func (m *machine) write(key, value string) {
	m.state.Values[key] = value
	if value == "" {
		delete(m.state.Values, key)
	}

	m.state.History = append(m.state.History, api.Change{Revision: m.revision() + 1, Key: key, Value: value})
	m.state.Bytes += len(value)
	m.wakeWatchers()
}

func (m *machine) wakeWatchers() {
	close(m.changed)
	m.changed = make(chan struct{})
}

// changesAfter returns the changes after a revision, and a channel that is closed when there are more.
func (m *machine) changesAfter(revision uint64) ([]api.Change, <-chan struct{}) {
	m.lock.Lock()
	defer m.lock.Unlock()
	return m.state.History[min(revision, m.revision()):], m.changed
}

// peek reads a key of this replica, which may be behind.
func (m *machine) peek(key string) string {
	m.lock.Lock()
	defer m.lock.Unlock()
	return m.state.Values[key]
}

// dump returns the state of this replica as JSON.
func (m *machine) dump() ([]byte, error) {
	m.lock.Lock()
	defer m.lock.Unlock()
	return json.Marshal(m.state)
}

func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	data, err := m.dump()
	return snapshot(data), err
}

func (m *machine) Restore(from io.ReadCloser) error {
	var restored state
	if err := json.NewDecoder(from).Decode(&restored); err != nil {
		return err
	}

	switch bug {
	case shortSnapshot:
		restored.History = restored.History[:max(len(restored.History)-1, 0)]
	case forgottenCount:
		restored.Bytes = 0
	}

	m.lock.Lock()
	defer m.lock.Unlock()
	m.state = restored
	m.wakeWatchers()
	return nil
}

// snapshot implements raft.FSMSnapshot.
type snapshot []byte

func (s snapshot) Persist(to raft.SnapshotSink) error {
	if _, err := to.Write(s); err != nil {
		return errors.Join(err, to.Cancel())
	}
	return to.Close()
}

func (snapshot) Release() {}
