//go:build seaworthy

package hashicorp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"

	"seaworthy/sim"
)

const logPrefix = "log/"

// The keys of the library in its stable store.
const (
	currentTerm   = "CurrentTerm"
	voteTerm      = "LastVoteTerm"
	voteCandidate = "LastVoteCand"
)

// errNotFound has the text by which the library recognises a missing key.
var errNotFound = errors.New("not found")

// store is the stand-in for the log store and the stable store. It behaves like the Bolt store: one atomic write at a time, readers see the state
// before it, and the log may have gaps.
type store struct {
	*contents
	// save is [sim.Write], or [sim.Wrote] for the record of what a real store has promised.
	save func(...sim.Part)
	// turn holds a value during a write.
	turn chan struct{}
	// batch collects writes for atOnce.
	batch *[]sim.Part
}

// contents is what a store has in memory.
type contents struct {
	entries map[uint64]raft.Log
	// term is the term that the library has in memory.
	term uint64
}

func openStore() *store {
	s := &store{contents: &contents{entries: map[uint64]raft.Log{}}, save: sim.Write, turn: make(chan struct{}, 1)}
	for _, key := range sim.Keys() {
		if strings.HasPrefix(key, logPrefix) {
			var entry raft.Log
			sim.Decode(sim.Read(key), &entry)
			s.entries[entry.Index] = entry
		}
	}
	s.term, _ = s.GetUint64([]byte(currentTerm))
	return s
}

// instant returns a store with the same contents, whose writes take no time and never touch the disk.
func (s *store) instant() *store {
	return &store{contents: s.contents, save: sim.Wrote, turn: make(chan struct{}, 1)}
}

// atOnce makes all writes of a function one.
func (s *store) atOnce(writes func()) {
	s.batch = new([]sim.Part)
	writes()
	s.save(*s.batch...)
	s.batch = nil
}

// write makes the parts durable. They are computed when it is their turn.
func (s *store) write(parts func() []sim.Part) {
	if s.batch != nil {
		*s.batch = append(*s.batch, parts()...)
		return
	}
	s.turn <- struct{}{}
	s.save(parts()...)
	<-s.turn
}

func logKey(index uint64) string { return logPrefix + strconv.FormatUint(index, 10) }

func (s *store) FirstIndex() (first uint64, _ error) {
	for index := range s.entries {
		if first == 0 || index < first {
			first = index
		}
	}
	return first, nil
}

func (s *store) LastIndex() (last uint64, _ error) {
	for index := range s.entries {
		last = max(last, index)
	}
	return last, nil
}

func (s *store) GetLog(index uint64, to *raft.Log) error {
	sim.Stall()
	entry, ok := s.entries[index]
	if !ok {
		return raft.ErrLogNotFound
	}
	*to = entry
	return nil
}

func (s *store) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

func (s *store) StoreLogs(entries []*raft.Log) error {
	s.write(func() (parts []sim.Part) {
		for _, entry := range entries {
			parts = append(parts, sim.Put(logKey(entry.Index), sim.Encode(entry)), meaningOf(entry))
		}
		return parts
	})
	for _, entry := range entries {
		s.entries[entry.Index] = *entry
	}
	return nil
}

func meaningOf(entry *raft.Log) sim.Part {
	if entry.Type != raft.LogConfiguration {
		return sim.Entry(int(entry.Index), int(entry.Term), string(entry.Extensions))
	}
	var voters, learners []int
	for _, server := range raft.DecodeConfiguration(entry.Data).Servers {
		if server.Suffrage == raft.Voter {
			voters = append(voters, nodeOf(server.ID))
		} else {
			learners = append(learners, nodeOf(server.ID))
		}
	}
	return sim.Configuration(int(entry.Index), int(entry.Term), voters, learners)
}

func (s *store) DeleteRange(first, last uint64) error {
	var removed []uint64
	s.write(func() []sim.Part {
		parts := []sim.Part{sim.Removal(int(first), int(last))}
		for index := range s.entries {
			if first <= index && index <= last {
				removed, parts = append(removed, index), append(parts, sim.Delete(logKey(index)))
			}
		}
		return parts
	})
	for _, index := range removed {
		delete(s.entries, index)
	}
	return nil
}

func (s *store) Set(key, value []byte) error {
	s.write(func() []sim.Part {
		parts := []sim.Part{sim.Put(string(key), value)}
		// The library writes the term of a vote first, and then its candidate.
		if string(key) == voteCandidate {
			term, _ := s.GetUint64([]byte(voteTerm))
			parts = append(parts, sim.Vote(int(term), nodeOf(string(value))))
		}
		return parts
	})
	return nil
}

func (s *store) SetUint64(key []byte, value uint64) error {
	parts := []sim.Part{sim.Put(string(key), binary.BigEndian.AppendUint64(nil, value))}
	isTerm := string(key) == currentTerm
	if isTerm {
		parts = append(parts, sim.Term(int(value)))
	}
	s.write(func() []sim.Part { return parts })
	if isTerm {
		s.term = value
	}
	return nil
}

func (*store) Get(key []byte) ([]byte, error) {
	if value := sim.Read(string(key)); value != nil {
		return value, nil
	}
	return nil, errNotFound
}

func (s *store) GetUint64(key []byte) (uint64, error) {
	value, err := s.Get(key)
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(value), nil
}

// monotonicLog makes the stand-in behave like raft-wal: it has no gaps, and overwrites nothing.
type monotonicLog struct{ *store }

func (monotonicLog) IsMonotonic() bool { return true }

func (l monotonicLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l monotonicLog) StoreLogs(entries []*raft.Log) error {
	if last := must(l.LastIndex()); last > 0 && entries[0].Index != last+1 {
		return fmt.Errorf("non-monotonic log entries: tried to append index %d after %d", entries[0].Index, last)
	}
	return l.store.StoreLogs(entries)
}
