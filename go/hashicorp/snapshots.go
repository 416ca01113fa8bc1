//go:build seaworthy

package hashicorp

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"seaworthy/sim"
)

const (
	snapshotPrefix = "snapshot/"
	// snapshotsKept is the number that Consul keeps.
	snapshotsKept = 2
)

// snapshotStore behaves like raft.FileSnapshotStore: a snapshot appears completely or not at all, and the newest ones stay.
type snapshotStore struct {
	// kept has the newest first.
	kept []*snapshot
	// save makes a change durable.
	save func(...sim.Part)
}

type snapshot struct {
	Meta raft.SnapshotMeta
	Data []byte
}

func openSnapshots(save func(...sim.Part)) *snapshotStore {
	s := &snapshotStore{save: save}
	for _, key := range sim.Keys() {
		if strings.HasPrefix(key, snapshotPrefix) {
			one := new(snapshot)
			sim.Decode(sim.Read(key), one)
			s.add(one)
		}
	}
	return s
}

func (s *snapshotStore) add(one *snapshot) {
	s.kept = append(s.kept, one)
	slices.SortFunc(s.kept, func(a, b *snapshot) int {
		return cmp.Or(cmp.Compare(b.Meta.Term, a.Meta.Term), cmp.Compare(b.Meta.Index, a.Meta.Index), cmp.Compare(b.Meta.ID, a.Meta.ID))
	})
}

func (s *snapshotStore) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	id := strconv.FormatUint(term, 10) + "-" + strconv.FormatUint(index, 10) + "-" + strconv.FormatInt(time.Now().UnixMilli(), 10)
	meta := raft.SnapshotMeta{
		Version: version, ID: id, Index: index, Term: term, Configuration: members, ConfigurationIndex: membersIndex,
	}
	return &sink{snapshot: snapshot{Meta: meta}, store: s}, nil
}

func (s *snapshotStore) List() (all []*raft.SnapshotMeta, _ error) {
	sim.Stall()
	for _, one := range s.kept[:min(len(s.kept), snapshotsKept)] {
		meta := one.Meta
		all = append(all, &meta)
	}
	return all, nil
}

func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	sim.Stall()
	for _, one := range s.kept {
		if meta := one.Meta; meta.ID == id {
			return &meta, io.NopCloser(bytes.NewReader(one.Data)), nil
		}
	}
	return nil, nil, errNotFound
}

type sink struct {
	snapshot
	store    *snapshotStore
	hasEnded bool
}

func (s *sink) index() uint64   { return s.Meta.Index }
func (s *sink) hasFailed() bool { return false }
func (s *sink) ID() string      { return s.Meta.ID }
func (s *sink) Cancel() error   { s.hasEnded = true; return nil }

func (s *sink) Write(data []byte) (int, error) {
	s.Data = append(s.Data, data...)
	s.Meta.Size += int64(len(data))
	return len(data), nil
}

func (s *sink) Close() error {
	if s.hasEnded {
		return nil
	}
	s.hasEnded = true
	s.store.save(sim.Put(snapshotPrefix+s.Meta.ID, sim.Encode(&s.snapshot)), sim.SnapshotAt(int(s.Meta.Index)))
	s.store.add(&s.snapshot)
	if kept := s.store.kept; len(kept) > snapshotsKept {
		s.store.kept = kept[:snapshotsKept:snapshotsKept]
		var parts []sim.Part
		for _, old := range kept[snapshotsKept:] {
			// Two snapshots of one millisecond have the same name.
			if old.Meta.ID != kept[snapshotsKept-1].Meta.ID {
				parts = append(parts, sim.Delete(snapshotPrefix+old.Meta.ID))
			}
		}
		s.store.save(parts...)
	}
	return nil
}
