//go:build seaworthy

package hashicorp

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"seaworthy/sim"
)

// Stores has the stores of a node. Seaworthy supplies those that are nil.
type Stores struct {
	Log      raft.LogStore
	Stable   raft.StableStore
	Snapshot raft.SnapshotStore
}

// Each real store, the user's or the library's, has a record of what it has promised to keep: a write reaches the record last, and
// a removal first. The simulator learns from the record what the writes mean. After a restart, the store must have all that the
// record has. What it has beyond that becomes a promise too, because the library acts on it without writing it again. That
// happens only after the library's first write, that of its term, which may sync the rest.

// broken ends the node because a store or the library has broken its promise.
func broken(format string, values ...any) { panic(fmt.Sprintf(format, values...)) }

// shownPrefix begins the keys that mark a promise for which no write has returned.
const shownPrefix = "shown/"

// markShown records that a store has shown a value at a start. The value is a term, or that of an entry.
func markShown(key string, value uint64) {
	sim.Wrote(sim.Put(fmt.Sprint(shownPrefix, key, "=", value), []byte{1}))
}

// promise says why a store must have a value. It returns ifWritten unless the store has only shown the value.
func promise(key string, value uint64, ifWritten string) string {
	if sim.Read(fmt.Sprint(shownPrefix, key, "=", value)) != nil {
		return "it had returned more after an earlier restart: a store must sync what a killed process has left"
	}
	return ifWritten
}

// ownLog is a real log store.
type ownLog struct {
	raft.LogStore
	promised *store
	// failed has the indexes whose last write has failed. The store may have those entries all the same.
	failed map[uint64]bool
}

func (l ownLog) IsMonotonic() bool { return isMonotonic(l.LogStore) }

func isMonotonic(log raft.LogStore) bool {
	monotonic, ok := log.(raft.MonotonicLogStore)
	return ok && monotonic.IsMonotonic()
}

func (l ownLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l ownLog) StoreLogs(entries []*raft.Log) error {
	// The library may write over the entries of a gap without removing them.
	first := entries[0].Index
	last := entries[len(entries)-1].Index
	overwrites := slices.ContainsFunc(entries, func(entry *raft.Log) bool { return l.promised.entries[entry.Index].Index != 0 })
	if overwrites {
		must(0, l.promised.DeleteRange(first, last))
	}

	err := l.LogStore.StoreLogs(entries)
	for index := first; index <= last; index++ {
		if err != nil {
			l.failed[index] = true
		} else {
			delete(l.failed, index)
		}
	}
	if err != nil {
		if overwrites {
			l.adopt(first, last)
		}
		return err
	}

	// The library appends to the entries of a failed write if it finds them in the store.
	from := first
	for l.failed[from-1] {
		from--
		delete(l.failed, from)
	}
	l.adopt(from, first-1)
	return l.promised.StoreLogs(entries)
}

func (l ownLog) DeleteRange(first, last uint64) error {
	maps.DeleteFunc(l.failed, func(index uint64, _ bool) bool { return first <= index && index <= last })
	must(0, l.promised.DeleteRange(first, last))
	err := l.LogStore.DeleteRange(first, last)
	if err != nil {
		// The library goes on with the entries that are still there.
		l.adopt(first, last)
	}
	return err
}

// recover checks the log after a start.
func (l ownLog) recover() {
	first, last := must(l.FirstIndex()), must(l.LastIndex())
	if last > 0 && l.GetLog(last, new(raft.Log)) != nil {
		broken("the log store gives %d as its last index, but has no such entry", last)
	}
	for _, index := range slices.Sorted(maps.Keys(l.promised.entries)) {
		var found raft.Log
		entry, err := l.promised.entries[index], l.GetLog(index, &found)
		if err != nil || index < first || index > last {
			why := promise(logKey(index), entry.Term, "StoreLogs had returned")
			broken("the log store has lost the entry at index %d, although %s", index, why)
		}
		if found.Index != index || found.Term != entry.Term || found.Type != entry.Type || !bytes.Equal(found.Data, entry.Data) {
			broken("the log store has another entry at index %d than the last one for which StoreLogs had returned", index)
		}
		if !bytes.Equal(found.Extensions, entry.Extensions) {
			broken("the log store does not keep the field Extensions of the entry at index %d", index)
		}
	}
}

// adoptShown records the entries of a write that a crash has interrupted.
func (l ownLog) adoptShown() {
	for _, entry := range l.adopt(must(l.FirstIndex()), must(l.LastIndex())) {
		markShown(logKey(entry.Index), entry.Term)
	}
}

// adopt records and returns the entries in a range that the store has without a promise.
func (l ownLog) adopt(first, last uint64) (more []*raft.Log) {
	for index := max(first, 1); index <= last; index++ {
		if _, exists := l.promised.entries[index]; !exists {
			if found := new(raft.Log); l.GetLog(index, found) == nil {
				more = append(more, found)
			}
		}
	}
	if len(more) > 0 {
		must(0, l.promised.StoreLogs(more))
	}
	return more
}

// ownStable is a real stable store.
type ownStable struct {
	raft.StableStore
	promised *store
	// turn holds a value while a number is written, so that the record has two terms in the order in which the store got them.
	turn chan struct{}
	// wrote is called after each number.
	wrote func()
}

func (s ownStable) Set(key, value []byte) error {
	if err := s.StableStore.Set(key, value); err != nil {
		return err
	}
	return s.promised.Set(key, value)
}

func (s ownStable) SetUint64(key []byte, value uint64) error {
	sim.Stall()
	s.turn <- struct{}{}
	defer func() { <-s.turn }()

	// A lower value ends a promise, as a removal does.
	if promised, _ := s.promised.GetUint64(key); value < promised {
		must(0, s.promised.SetUint64(key, value))
	}
	if err := s.StableStore.SetUint64(key, value); err != nil {
		return err
	}
	must(0, s.promised.SetUint64(key, value))
	s.wrote()
	return nil
}

// recover does what that of the log does. The checks notice a candidate that is not the promised one.
func (s ownStable) recover() {
	for _, key := range [][]byte{[]byte(currentTerm), []byte(voteTerm)} {
		promised, _ := s.promised.GetUint64(key)
		if found, _ := s.GetUint64(key); found < promised {
			why := promise(string(key), promised, fmt.Sprint("SetUint64 had returned for ", promised))
			broken("the stable store has %d as %s, although %s", found, key, why)
		}
	}
	promised, _ := s.promised.Get([]byte(voteCandidate))
	if found, _ := s.Get([]byte(voteCandidate)); len(found) == 0 && len(promised) > 0 {
		broken("the stable store has lost %s, although Set had returned", voteCandidate)
	}
}

// adoptShown records a vote whose write a crash has interrupted.
func (s ownStable) adoptShown() {
	promisedTerm, _ := s.promised.GetUint64([]byte(voteTerm))
	if found, _ := s.GetUint64([]byte(voteTerm)); found > promisedTerm {
		must(0, s.promised.SetUint64([]byte(voteTerm), found))
		markShown(voteTerm, found)
	}

	promised, _ := s.promised.Get([]byte(voteCandidate))
	if found, _ := s.Get([]byte(voteCandidate)); !bytes.Equal(found, promised) {
		must(0, s.promised.Set([]byte(voteCandidate), found))
	}
}

// newestKey holds the position of the newest snapshot that a real store has promised.
const newestKey = "newest snapshot"

// position orders snapshots as the library's own store does.
type position struct{ Term, Index uint64 }

func (p position) isBefore(other position) bool {
	return cmp.Or(cmp.Compare(p.Term, other.Term), cmp.Compare(p.Index, other.Index)) < 0
}

func newestPromised() (newest position) {
	if data := sim.Read(newestKey); data != nil {
		sim.Decode(data, &newest)
	}
	return newest
}

// ownSnapshots is a real snapshot store.
type ownSnapshots struct {
	raft.SnapshotStore
	promised *store
}

func (s ownSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, transport raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, members, membersIndex, transport)
	if err != nil {
		return nil, err
	}
	return &ownSink{SnapshotSink: sink, position: position{term, index}, promised: s.promised}, nil
}

// recover checks that the newest snapshot is still there.
func (s ownSnapshots) recover() {
	all, promised := must(s.List()), newestPromised()
	if promised.Index > 0 && (len(all) == 0 || position{all[0].Term, all[0].Index}.isBefore(promised)) {
		broken("the snapshot store has lost the snapshot up to index %d, although Close had returned", promised.Index)
	}
}

type ownSink struct {
	raft.SnapshotSink
	position
	promised *store
	hasEnded bool
	// err is the first error of the store.
	err error
}

func (s *ownSink) index() uint64   { return s.Index }
func (s *ownSink) hasFailed() bool { return s.err != nil }

func (s *ownSink) Write(data []byte) (int, error) {
	written, err := s.SnapshotSink.Write(data)
	s.err = cmp.Or(s.err, err)
	return written, err
}

func (s *ownSink) Cancel() error {
	s.hasEnded = true
	return s.SnapshotSink.Cancel()
}

func (s *ownSink) Close() error {
	hadEnded, err := s.hasEnded, s.SnapshotSink.Close()
	s.err = cmp.Or(s.err, err)
	if s.hasEnded = true; hadEnded || err != nil {
		return err
	}
	parts := []sim.Part{sim.SnapshotAt(int(s.Index))}
	if newestPromised().isBefore(s.position) {
		parts = append(parts, sim.Put(newestKey, sim.Encode(s.position)))
	}
	s.promised.save(parts...)
	return nil
}

// observe checks and wraps the real stores of a node that starts, and adds stand-ins for those that are nil.
func (n *node) observe(own Stores) Stores {
	stores := Stores{n.store, n.store, openSnapshots(sim.Write)}
	adoptShown := sync.OnceFunc(func() {
		if stable, isOwn := stores.Stable.(ownStable); isOwn {
			stable.adoptShown()
		}
		if log, isOwn := stores.Log.(ownLog); isOwn {
			log.adoptShown()
		}
	})

	if own.Stable != nil {
		stable := ownStable{own.Stable, n.promised, make(chan struct{}, 1), adoptShown}
		stable.recover()
		stores.Stable = stable
	}
	if own.Log != nil {
		log := ownLog{own.Log, n.promised, map[uint64]bool{}}
		log.recover()
		stores.Log = log
	}
	if own.Snapshot != nil {
		snapshots := ownSnapshots{own.Snapshot, n.promised}
		snapshots.recover()
		stores.Snapshot = snapshots
	}

	if own.Stable == nil {
		adoptShown()
	}
	return stores
}
