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
// A snapshot is the index, the length of the store's part, that part, and then the user's part.
type machine struct{ own raft.FSM }

// batchingMachine keeps the library's other way of applying entries for a state machine that asks for it.
type batchingMachine struct{ *machine }

// fsm returns the machine with the optional interfaces of the user's.
func (m *machine) fsm() raft.FSM {
	if _, ok := m.own.(raft.BatchingFSM); ok {
		return batchingMachine{m}
	}
	return m
}

// withoutOurs returns an entry as the user's program would have proposed it.
func withoutOurs(entry *raft.Log) *raft.Log {
	plain := *entry
	plain.Extensions = nil
	return &plain
}

func (m *machine) Apply(entry *raft.Log) (result any) {
	if m.own != nil {
		result = m.own.Apply(withoutOurs(entry))
	}
	sim.Applied(int(entry.Index), string(entry.Extensions))
	return result
}

// ApplyBatch hands over one entry at a time, so that the state can be compared after each.
func (m batchingMachine) ApplyBatch(entries []*raft.Log) (results []any) {
	for _, entry := range entries {
		results = append(results, m.own.(raft.BatchingFSM).ApplyBatch([]*raft.Log{withoutOurs(entry)})...)
		if entry.Type == raft.LogCommand {
			sim.Applied(int(entry.Index), string(entry.Extensions))
		}
	}
	return results
}

func (m *machine) StoreConfiguration(index uint64, configuration raft.Configuration) {
	if own, ok := m.own.(raft.ConfigurationStore); ok {
		own.StoreConfiguration(index, configuration)
	}
}

func (m *machine) Snapshot() (_ raft.FSMSnapshot, err error) {
	s := &machineSnapshot{store: sim.Snapshot()}
	if m.own != nil {
		s.own, err = m.own.Snapshot()
	}
	return s, err
}

func (m *machine) Restore(from io.ReadCloser) error {
	var head [2]uint64
	if err := binary.Read(from, binary.BigEndian, &head); err != nil {
		return err
	}
	store := make([]byte, head[1])
	if _, err := io.ReadFull(from, store); err != nil {
		return err
	}
	if m.own != nil {
		if err := m.own.Restore(from); err != nil {
			return err
		}
	}
	sim.Restored(int(head[0]), store)
	return nil
}

type machineSnapshot struct {
	store []byte
	own   raft.FSMSnapshot
}

func (s *machineSnapshot) Persist(to raft.SnapshotSink) error {
	head := [2]uint64{to.(*sink).Meta.Index, uint64(len(s.store))}
	must(0, binary.Write(to, binary.BigEndian, head))
	must(to.Write(s.store))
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
