//go:build seaworthy

package hashicorp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"seaworthy/sim"
)

// machine passes entries and snapshots to the simulator's key-value store, and to the user's state machine if there is one.
//
// A snapshot is a [head], the store's part, and then the user's part.
type machine struct {
	own raft.FSM
	// state is [Setup.State].
	state func(raft.FSM) string
	// timeout is [Setup.FSMTimeout].
	timeout time.Duration
	// takesBatches makes it a [raft.BatchingFSM] if the user has no state machine.
	takesBatches bool
	// shown is the result of [sim.Program.State] for the next report.
	shown string
	// lastIndex is the index of the last command or snapshot that it has got.
	lastIndex uint64
}

// head begins a snapshot. State is the hash of the user's state.
type head struct{ Index, StoreLength, State uint64 }

// The library takes other paths for a state machine that has one of its optional interfaces.
type (
	batchingMachine struct{ *machine }
	storingMachine  struct{ *machine }
)

// fsm returns the machine with the optional interfaces of the user's. Ours alone is a [raft.ConfigurationStore], or
// takes batches.
func (m *machine) fsm() raft.FSM {
	if m.own == nil && m.takesBatches {
		return batchingMachine{m}
	}

	switch m.own.(type) {
	case raft.BatchingFSM:
		return batchingMachine{m}
	case raft.ConfigurationStore, nil:
		return storingMachine{m}
	}
	return m
}

// ownState returns the hash of the user's state.
func (m *machine) ownState() uint64 {
	if m.state == nil {
		return 0
	}
	return hash(m.state(m.own))
}

// withoutOurs returns an entry as the user's program would have proposed it.
func withoutOurs(entry *raft.Log) *raft.Log {
	plain := *entry
	plain.Extensions = nil
	return &plain
}

// watch begins a call of the user's state machine, and returns the function that ends it.
func (m *machine) watch(method string) (end func()) {
	if m.own == nil {
		return func() {}
	}
	return sim.Watch("the FSM's "+method, m.timeout)
}

// checked ends the node for an error of the user's state machine, which the library would only log. It returns an error of the disk.
func checked(method string, err error) error {
	if err != nil && !hasCause(err, syscall.EIO) && !hasCause(err, syscall.ENOSPC) {
		panic(fmt.Sprintf("the FSM's %s returned an error: %v", method, err))
	}
	return err
}

// hasCause is [errors.Is] that also finds a cause of which %v has kept only the text.
func hasCause(err, cause error) bool {
	return errors.Is(err, cause) || strings.Contains(err.Error(), cause.Error())
}

// applied reports a command. The user's state is that after the command only if it was the last entry of its batch.
func (m *machine) applied(entry *raft.Log, isLast bool) {
	m.shown = sim.UnknownState
	if isLast && m.state != nil {
		m.shown = fmt.Sprintf("%s (after the command %.60q)", m.state(m.own), entry.Data)
	}
	sim.Applied(int(entry.Index), string(entry.Extensions))
	m.lastIndex = entry.Index
	noteApplied(entry.Index)
}

func (m *machine) Apply(entry *raft.Log) (result any) {
	defer m.watch("Apply")()
	if m.own != nil {
		result = m.own.Apply(withoutOurs(entry))
	}
	m.applied(entry, true)
	return result
}

func (m batchingMachine) ApplyBatch(entries []*raft.Log) []any {
	defer m.watch("ApplyBatch")()
	plain := make([]*raft.Log, len(entries))
	for i, entry := range entries {
		plain[i] = withoutOurs(entry)
	}
	results := make([]any, len(entries))
	if m.own != nil {
		results = m.own.(raft.BatchingFSM).ApplyBatch(plain)
	}

	for i, entry := range entries {
		if entry.Type == raft.LogCommand {
			m.applied(entry, i == len(entries)-1)
		}
	}
	return results
}

func (m storingMachine) StoreConfiguration(index uint64, configuration raft.Configuration) {
	if own, ok := m.own.(raft.ConfigurationStore); ok {
		defer m.watch("StoreConfiguration")()
		own.StoreConfiguration(index, configuration)
	}
}

func (m *machine) Snapshot() (_ raft.FSMSnapshot, err error) {
	defer m.watch("Snapshot")()
	s := &machineSnapshot{machine: m, store: sim.Snapshot(), head: head{State: m.ownState()}}
	if m.own != nil {
		s.own, err = m.own.Snapshot()
	}

	// That is how a state machine declines.
	if errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return nil, err
	}
	return s, checked("Snapshot", err)
}

func (m *machine) Restore(from io.ReadCloser) error {
	defer m.watch("Restore")()
	var head head
	if err := binary.Read(from, binary.BigEndian, &head); err != nil {
		return err
	}
	store := make([]byte, head.StoreLength)
	if _, err := io.ReadFull(from, store); err != nil {
		return err
	}

	if m.own != nil {
		if err := m.own.Restore(from); err != nil {
			return checked("Restore", err)
		}
	}

	// Nodes are compared after commands, and a configuration may have changed the state since. So the snapshot is the measure.
	m.shown = sim.UnknownState
	// The author of the snapshot may be another version, which has a State.
	if m.state != nil && m.ownState() != head.State {
		m.shown = m.state(m.own) + " (after Restore)"
	}
	sim.Restored(int(head.Index), store)
	m.lastIndex = head.Index
	return nil
}

// knownSink is a sink of a stand-in, or the wrapper of a real one.
type knownSink interface {
	raft.SnapshotSink
	// index returns the last index of the snapshot.
	index() uint64
	// hasFailed returns whether the store has returned an error.
	hasFailed() bool
}

type machineSnapshot struct {
	machine *machine
	head    head
	store   []byte
	own     raft.FSMSnapshot
}

func (s *machineSnapshot) Persist(to raft.SnapshotSink) error {
	defer s.machine.watch("Persist")()
	s.head.Index = to.(knownSink).index()
	s.head.StoreLength = uint64(len(s.store))
	if _, err := to.Write(append(must(binary.Append(nil, binary.BigEndian, s.head)), s.store...)); err != nil {
		return err
	}
	if s.own == nil {
		return to.Close()
	}

	err := s.own.Persist(to)
	if to.(knownSink).hasFailed() {
		return err
	}
	return checked("Persist", err)
}

func (s *machineSnapshot) Release() {
	if s.own != nil {
		defer s.machine.watch("Release")()
		s.own.Release()
	}
}

func hash(text string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(text))
	// The low bits of FNV follow the last bytes too closely.
	return h.Sum64() ^ h.Sum64()>>32
}
