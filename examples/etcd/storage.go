// The library's storage. The disk belongs to Seaworthy.

package main

import (
	"cmp"
	"encoding/json"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

// usesOfSnapshot is how often a snapshot on demand is sent. With fewer uses than followers, the same follower
// could find it unavailable at every heartbeat.
const usesOfSnapshot = 10

// storage is a MemoryStorage that can take the liberties which the interface Storage allows.
type storage struct {
	*raft.MemoryStorage
	host   *node.Host
	chosen choices
	// The configuration at the start, if the state machine is ahead of the snapshot.
	initial *pb.ConfState
	// The index of the snapshot.
	covered uint64
	// The index up to which entries may be dropped.
	obsolete uint64
	// How many calls of Snapshot succeed before it asks for a new one.
	prepared int
}

func (s *storage) InitialState() (*pb.HardState, *pb.ConfState, error) {
	hard, state, err := s.MemoryStorage.InitialState()
	return hard, cmp.Or(s.initial, state), err
}

func (s *storage) Entries(low, high, sizeMax uint64) ([]*pb.Entry, error) {
	// Another goroutine may compact after the library has checked the first index.
	s.dropObsolete()
	if s.chosen["entries"] == "half" {
		high -= (high - low) / 2
	}
	return s.MemoryStorage.Entries(low, high, sizeMax)
}

func (s *storage) Snapshot() (*pb.Snapshot, error) {
	if s.chosen["snapshot"] == "on_demand" {
		if s.prepared == 0 {
			s.prepared = usesOfSnapshot
			s.host.RequestSnapshot()
			return nil, raft.ErrSnapshotTemporarilyUnavailable
		}
		s.prepared--
	}
	return s.MemoryStorage.Snapshot()
}

func (s *storage) put(u update) {
	if !raft.IsEmptyHardState(u.hard) {
		check(s.SetHardState(u.hard))
	}
	if !raft.IsEmptySnap(u.snapshot) {
		check(s.ApplySnapshot(u.snapshot))
		s.covered = u.snapshot.Metadata.GetIndex()
	}
	check(s.Append(u.entries))
}

// cover stores a snapshot of the node's own log, if it is new.
func (s *storage) cover(snapshot *node.Snapshot) {
	if snapshot.Index > s.covered {
		must(s.CreateSnapshot(snapshot.Index, stateOf(snapshot.Configuration), snapshot.Data))
		s.covered = snapshot.Index
	}
}

func (s *storage) dropObsolete() {
	if s.obsolete >= must(s.FirstIndex()) {
		check(s.Compact(s.obsolete))
	}
}

func decodeSnapshot(snapshot *pb.Snapshot) *node.Snapshot {
	m := snapshot.Metadata
	return &node.Snapshot{Index: m.GetIndex(), Term: m.GetTerm(), Configuration: configurationOf(m.ConfState), Data: snapshot.Data}
}

// clear empties the log, which then continues after this index. If the snapshot is later, cover must follow.
func (s *storage) clear(index, term uint64, snapshot *node.Snapshot) {
	metadata := &pb.SnapshotMetadata{Index: &index, Term: &term, ConfState: stateOf(snapshot.Configuration)}
	check(s.ApplySnapshot(&pb.Snapshot{Metadata: metadata, Data: snapshot.Data}))
	s.covered = index
}

// load reads the disk.
func (s *server) load(from *node.Start) {
	s.snapshot = cmp.Or(from.Snapshot, &node.Snapshot{Configuration: from.Configuration})
	s.configuration = s.snapshot.Configuration
	s.compacted = from.BaseIndex
	s.recovered = s.snapshot.Index
	s.applies.reached = s.snapshot.Index
	s.log = outlineFrom(s.snapshot)

	var commit uint64
	check(json.Unmarshal(from.Metadata, &commit))
	s.hard = &pb.HardState{Term: &from.Term, Vote: &from.Vote, Commit: new(max(commit, s.snapshot.Index))}
	s.hardOnDisk = node.HardState{Term: from.Term, Vote: from.Vote}

	s.storage = &storage{MemoryStorage: raft.NewMemoryStorage(), host: s.host, chosen: s.chosen}
	s.storage.clear(from.BaseIndex, from.BaseTerm, s.snapshot)
	s.storage.put(update{hard: s.hard})
	for i, stored := range from.Entries {
		s.loadEntry(from.BaseIndex+1+uint64(i), stored)
	}
	s.storage.cover(s.snapshot)
}

func (s *server) loadEntry(index uint64, stored node.Entry) {
	e := &pb.Entry{Data: stored.Command}
	if stored.Configuration != nil {
		if index <= s.log.base {
			// Without the previous configuration, the change cannot be restored. The snapshot covers it.
			s.storage.clear(index, stored.Term, s.snapshot)
			return
		}
		e = encodeChange(s.versioned(changeBetween(s.log.at(index-1).configuration, stored.Configuration)))
	}

	e.Index = &index
	e.Term = &stored.Term
	check(s.storage.Append([]*pb.Entry{e}))
	if index > s.log.base {
		s.log.put(e)
	}
}

// replay applies the committed entries without the library, as if the state machine were durable.
func (s *server) replay(from *node.Start) {
	commit := min(s.hard.GetCommit(), s.log.last())
	s.host.ReportCommitted(commit)
	for s.recovered < commit {
		stored := from.Entries[s.recovered-from.BaseIndex]
		s.recovered++
		s.host.Apply(s.recovered, stored)
		if stored.Configuration != nil {
			s.configuration = stored.Configuration
			s.storage.initial = stateOf(s.configuration)
			s.host.ReportConfiguration(s.recovered, s.configuration)
		}
	}
}
