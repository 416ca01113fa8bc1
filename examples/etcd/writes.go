// Writes to Seaworthy's disk, and their copies in the library's storage.

package main

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

// An update is what a Ready or a MsgStorageAppend asks to write.
type update struct {
	hard     *pb.HardState
	snapshot *pb.Snapshot
	entries  []*pb.Entry
}

func (u update) isEmpty() bool {
	return raft.IsEmptyHardState(u.hard) && raft.IsEmptySnap(u.snapshot) && len(u.entries) == 0
}

// save begins an update. It returns the number of the write to wait for, or 0.
func (s *server) save(u update, mustSync bool) uint64 {
	before := s.hard
	if !raft.IsEmptyHardState(u.hard) {
		s.hard = u.hard
	}

	var written uint64
	if mustSync || len(u.entries) > 0 || !raft.IsEmptySnap(u.snapshot) || s.syncsCommit(before.GetCommit()) {
		written = s.persist(u)
	}
	if s.chosen["visible"] == "when_durable" {
		s.writes.add(written, func() { s.storage.put(u) })
	} else {
		s.storage.put(u)
	}
	return written
}

// syncsCommit returns whether the commit index gets a write of its own. Otherwise it goes with the next one.
func (s *server) syncsCommit(before uint64) bool {
	switch commit := s.hard.GetCommit(); s.chosen["commit_index"] {
	case "always":
		return commit != before
	case "with_changes":
		return s.log.at(commit).configuration != s.log.at(before).configuration
	}
	return false
}

func (s *server) persist(u update) uint64 {
	write := node.Write{Metadata: s.hard.GetCommit()}
	if hard := (node.HardState{Term: s.hard.GetTerm(), Vote: s.hard.GetVote()}); hard != s.hardOnDisk {
		s.hardOnDisk = hard
		write.Hard = &hard
	}
	if !raft.IsEmptySnap(u.snapshot) {
		write.Snapshot = decodeSnapshot(u.snapshot)
	}
	if len(u.entries) > 0 {
		write.First = u.entries[0].GetIndex()
		write.Entries = s.log.convert(u.entries)
	}

	isSeparate := s.chosen["writes"] == "separate"
	if isSeparate && write.Hard != nil && (write.Snapshot != nil || write.Entries != nil) {
		s.host.Persist(node.Write{Hard: write.Hard})
		write.Hard = nil
	}
	if isSeparate && write.Snapshot != nil {
		s.host.Persist(node.Write{Snapshot: write.Snapshot})
		write.Snapshot = nil
	}
	return s.host.Persist(write)
}

// compact writes a new snapshot, if any, and drops the entries of the latest one, except for the last keep.
func (s *server) compact(keep uint64, snapshot *node.Snapshot) {
	write := node.Write{Snapshot: snapshot}
	if covered := s.snapshot.Index; keep < covered-s.compacted {
		s.compacted = covered - keep
		write.Compact = s.compacted
	}
	if write.Snapshot != nil || write.Compact != 0 {
		s.host.Persist(write)
	}
}

// compactMemory lets the storage follow the disk, once the library knows that the entries are applied.
func (s *server) compactMemory() {
	if s.snapshot.Index > s.reported.Applied {
		return
	}
	s.storage.cover(s.snapshot)
	s.storage.obsolete = s.compacted
	if s.chosen["compaction"] == "at_once" {
		s.storage.dropObsolete()
	}
}
