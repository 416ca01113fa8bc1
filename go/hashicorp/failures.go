//go:build seaworthy

package hashicorp

import (
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

// failingCalls names the calls of stores after whose errors the library goes on. It panics if it cannot store its term or read a
// committed entry.
var failingCalls = []string{"append", "delete", "vote", "snapshot_create", "snapshot_write", "snapshot_close", "snapshot_open"}

// failures has the calls that fail once, each with the time until which it does. Such a call has no effect.
type failures map[string]time.Time

// take returns the error for a call, if it is to fail.
func (f failures) take(call string) error {
	until, isSet := f[call]
	delete(f, call)
	if !isSet || time.Now().After(until) {
		return nil
	}
	return fmt.Errorf("injected failure of %s: %w", call, syscall.EIO)
}

// inject returns stores that have these failures.
func (f failures) inject(stores Stores) Stores {
	return Stores{failingLog{stores.Log, f}, failingStable{stores.Stable, f}, failingSnapshots{stores.Snapshot, f}}
}

type failingLog struct {
	raft.LogStore
	failures
}

func (l failingLog) IsMonotonic() bool { return isMonotonic(l.LogStore) }

func (l failingLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l failingLog) StoreLogs(entries []*raft.Log) error {
	if err := l.take("append"); err != nil {
		return err
	}
	return l.LogStore.StoreLogs(entries)
}

func (l failingLog) DeleteRange(first, last uint64) error {
	if err := l.take("delete"); err != nil {
		return err
	}
	return l.LogStore.DeleteRange(first, last)
}

type failingStable struct {
	raft.StableStore
	failures
}

// Set stores the candidate of a vote, and nothing else.
func (s failingStable) Set(key, value []byte) error {
	if err := s.take("vote"); err != nil {
		return err
	}
	return s.StableStore.Set(key, value)
}

type failingSnapshots struct {
	raft.SnapshotStore
	failures
}

func (s failingSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, transport raft.Transport,
) (raft.SnapshotSink, error) {
	if err := s.take("snapshot_create"); err != nil {
		return nil, err
	}
	sink, err := s.SnapshotStore.Create(version, index, term, members, membersIndex, transport)
	if err != nil {
		return nil, err
	}
	return &failingSink{knownSink: sink.(knownSink), failures: s.failures}, nil
}

func (s failingSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if err := s.take("snapshot_open"); err != nil {
		return nil, nil, err
	}
	return s.SnapshotStore.Open(id)
}

type failingSink struct {
	knownSink
	failures
	// err is the failure that it has had.
	err error
	// hasEnded says that it was closed. The library closes it again after the FSM.
	hasEnded bool
}

func (s *failingSink) hasFailed() bool { return s.err != nil || s.knownSink.hasFailed() }

func (s *failingSink) Write(data []byte) (int, error) {
	if s.err == nil {
		s.err = s.take("snapshot_write")
	}
	if s.err != nil {
		return 0, s.err
	}
	return s.knownSink.Write(data)
}

func (s *failingSink) Close() error {
	if s.err == nil && !s.hasEnded {
		s.err = s.take("snapshot_close")
	}
	s.hasEnded = true
	if s.err != nil {
		_ = s.Cancel()
		return s.err
	}
	return s.knownSink.Close()
}
