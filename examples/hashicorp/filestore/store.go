// Package filestore runs hashicorp/raft on files: with the library's own FileSnapshotStore, and a small store for the rest.
package filestore

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

// Store is a log store and a stable store. It appends a line of JSON for each change, and never compacts its file.
type Store struct {
	mu      sync.Mutex
	entries map[uint64]raft.Log
	values  map[string][]byte
	file    *os.File
	// err is the first error of the file. What the file holds after that is unknown, so all later changes fail.
	err error
}

// change is one line. It has entries, a range to delete, or a key with its value.
type change struct {
	Entries     []*raft.Log `json:",omitempty"`
	First, Last uint64      `json:",omitempty"`
	Key, Value  []byte      `json:",omitempty"`
}

// Open reads the store in a directory. It drops an incomplete last line, which a crash has left.
func Open(directory string) (*Store, error) {
	file, err := os.OpenFile(filepath.Join(directory, "changes"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	s := &Store{entries: map[uint64]raft.Log{}, values: map[string][]byte{}, file: file}
	complete := data[:bytes.LastIndexByte(data, '\n')+1]
	for line := range bytes.Lines(complete) {
		var one change
		if err := json.Unmarshal(line, &one); err != nil {
			return nil, err
		}
		s.apply(one)
	}
	return s, errors.Join(file.Truncate(int64(len(complete))), file.Sync())
}

func (s *Store) apply(one change) {
	for _, entry := range one.Entries {
		s.entries[entry.Index] = *entry
	}
	maps.DeleteFunc(s.entries, func(index uint64, _ raft.Log) bool { return one.First <= index && index <= one.Last })
	if one.Key != nil {
		s.values[string(one.Key)] = one.Value
	}
}

func (s *Store) write(one change) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = json.NewEncoder(s.file).Encode(one)
	}
	if s.err == nil {
		s.err = s.file.Sync()
	}
	if s.err == nil {
		s.apply(one)
	}
	return s.err
}

// StoreLog stores one entry.
func (s *Store) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

// StoreLogs stores all entries or none.
func (s *Store) StoreLogs(entries []*raft.Log) error { return s.write(change{Entries: entries}) }

// DeleteRange removes the entries from first to last.
func (s *Store) DeleteRange(first, last uint64) error {
	return s.write(change{First: first, Last: last})
}

// Set sets the value of a key.
func (s *Store) Set(key, value []byte) error { return s.write(change{Key: key, Value: value}) }

// SetUint64 sets the value of a key to a number.
func (s *Store) SetUint64(key []byte, value uint64) error {
	return s.Set(key, binary.AppendUvarint(nil, value))
}

// Get returns the value of a key, or nil.
func (s *Store) Get(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values[string(key)], nil
}

// GetUint64 returns the number of a key, or 0.
func (s *Store) GetUint64(key []byte) (uint64, error) {
	value, err := s.Get(key)
	number, _ := binary.Uvarint(value)
	return number, err
}

// GetLog finds an entry.
func (s *Store) GetLog(index uint64, to *raft.Log) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	entry, exists := s.entries[index]
	if !exists {
		return raft.ErrLogNotFound
	}
	*to = entry
	return nil
}

// FirstIndex returns the lowest index, or 0.
func (s *Store) FirstIndex() (uint64, error) { return s.index(slices.Min), nil }

// LastIndex returns the highest index, or 0.
func (s *Store) LastIndex() (uint64, error) { return s.index(slices.Max), nil }

func (s *Store) index(choose func([]uint64) uint64) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.entries) == 0 {
		return 0
	}
	return choose(slices.Collect(maps.Keys(s.entries)))
}
