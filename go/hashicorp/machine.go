//go:build seaworthy

package hashicorp

import (
	"encoding/binary"
	"hash/fnv"
	"io"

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
	// afterCommand is the hash of the user's state after the last command. Nodes are compared by it.
	afterCommand uint64
}

// head begins a snapshot. The two hashes differ if a configuration has changed the user's state since the last command.
type head struct{ Index, StoreLength, AfterCommand, AtSnapshot uint64 }

// The library takes other paths for a state machine that has one of its optional interfaces.
type (
	batchingMachine struct{ *machine }
	storingMachine  struct{ *machine }
)

// fsm returns the machine with the optional interfaces of the user's. Ours alone is a [raft.ConfigurationStore].
func (m *machine) fsm() raft.FSM {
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

func (m *machine) applied(entry *raft.Log) {
	m.afterCommand = m.ownState()
	sim.Applied(int(entry.Index), string(entry.Extensions))
}

func (m *machine) Apply(entry *raft.Log) (result any) {
	if m.own != nil {
		result = m.own.Apply(withoutOurs(entry))
	}
	m.applied(entry)
	return result
}

// ApplyBatch hands over one entry at a time, so that the state can be compared after each.
func (m batchingMachine) ApplyBatch(entries []*raft.Log) (results []any) {
	for _, entry := range entries {
		results = append(results, m.own.(raft.BatchingFSM).ApplyBatch([]*raft.Log{withoutOurs(entry)})...)
		if entry.Type == raft.LogCommand {
			m.applied(entry)
		}
	}
	return results
}

func (m storingMachine) StoreConfiguration(index uint64, configuration raft.Configuration) {
	if own, ok := m.own.(raft.ConfigurationStore); ok {
		own.StoreConfiguration(index, configuration)
	}
}

func (m *machine) Snapshot() (_ raft.FSMSnapshot, err error) {
	s := &machineSnapshot{store: sim.Snapshot(), head: head{AfterCommand: m.afterCommand, AtSnapshot: m.ownState()}}
	if m.own != nil {
		s.own, err = m.own.Snapshot()
	}
	return s, err
}

func (m *machine) Restore(from io.ReadCloser) error {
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
			return err
		}
	}
	if m.afterCommand = m.ownState(); m.afterCommand == head.AtSnapshot {
		m.afterCommand = head.AfterCommand
	}
	sim.Restored(int(head.Index), store)
	return nil
}

type machineSnapshot struct {
	head  head
	store []byte
	own   raft.FSMSnapshot
}

func (s *machineSnapshot) Persist(to raft.SnapshotSink) error {
	s.head.Index, s.head.StoreLength = to.(interface{ index() uint64 }).index(), uint64(len(s.store))
	if _, err := to.Write(append(must(binary.Append(nil, binary.BigEndian, s.head)), s.store...)); err != nil {
		return err
	}
	if s.own != nil {
		return s.own.Persist(to)
	}
	return to.Close()
}

func (s *machineSnapshot) Release() {
	if s.own != nil {
		s.own.Release()
	}
}

func hash(text string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(text))
	// The low bits of FNV follow the last bytes too closely.
	return h.Sum64() ^ h.Sum64()>>32
}
