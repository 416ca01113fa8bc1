package threaded

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// FileStorage is a [Storage] in one file. Each change is a record at its end, and a new snapshot replaces the file.
type FileStorage struct {
	// Directory exists, and is only for this node.
	Directory string
	// Bug is the injected bug, or empty.
	Bug Bug

	file *os.File
	// saved is the state in the file.
	saved State
}

func (s *FileStorage) path(name string) string { return filepath.Join(s.Directory, name) }

// Load reads the records up to the first incomplete one, which a crash has left, and cuts the file there.
func (s *FileStorage) Load() (state State, err error) {
	if s.file, err = os.OpenFile(s.path("log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600); err != nil {
		return state, err
	}
	all, err := os.ReadFile(s.path("log"))
	if err != nil {
		return state, err
	}
	rest := all
	for {
		payload, isIntact := nextRecord(rest)
		if payload == nil || !isIntact && s.Bug != TornRecord {
			break
		}
		state.replay(payload)
		rest = rest[headSize+len(payload):]
	}
	if len(rest) > 0 {
		if err := s.file.Truncate(int64(len(all) - len(rest))); err != nil {
			return state, err
		}
	}
	s.remember(state)
	// A process that was killed may have left writes that only the operating system has.
	return state, errors.Join(s.file.Sync(), s.syncDirectory())
}

// Save appends what has changed, and blocks until that is durable. After an error, the storage must not be used again.
func (s *FileStorage) Save(state State) error {
	defer s.remember(state)
	if state.Snapshot.Index != s.saved.Snapshot.Index {
		return s.replace(state)
	}
	old, entries, kept := s.saved.Log.Entries, state.Log.Entries, 0
	for kept < min(len(old), len(entries)) && old[kept] == entries[kept] {
		kept++
	}
	if _, err := s.file.Write(record(state, kept, false)); err != nil {
		return err
	}
	if s.Bug == MissingSync && kept == len(entries) {
		return nil
	}
	return s.file.Sync()
}

// replace writes a new file with the whole state, and then gives it the name of the old one.
func (s *FileStorage) replace(state State) error {
	file, err := os.OpenFile(s.path("log.new"), os.O_CREATE|os.O_TRUNC|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	s.file.Close()
	s.file = file
	if _, err := file.Write(record(state, 0, true)); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	if err := os.Rename(s.path("log.new"), s.path("log")); err != nil || s.Bug == UnsyncedRename {
		return err
	}
	return s.syncDirectory()
}

func (s *FileStorage) syncDirectory() error {
	directory, err := os.Open(s.Directory)
	if err != nil {
		return err
	}
	defer directory.Close()
	return directory.Sync()
}

func (s *FileStorage) remember(state State) {
	s.saved = state
	s.saved.Log.Entries = slices.Clone(state.Log.Entries)
}
