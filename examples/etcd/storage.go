// The library's storage, and an outline of its log. The disk belongs to Seaworthy.

package main

import (
	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

// storage holds every write that has begun.
type storage struct {
	*raft.MemoryStorage
	hard pb.HardState
	// The latest snapshot. Its index is 0 if there is none.
	snapshot *snapshot
	// The last applied configuration.
	configuration *configuration
}

func (s *storage) InitialState() (pb.HardState, pb.ConfState, error) {
	return s.hard, guardState(s.configuration.state()), nil
}

func (s *storage) Snapshot() (pb.Snapshot, error) { return s.snapshot.encode(), nil }

// clear empties the log. It continues after this index.
func (s *storage) clear(index, term uint64) {
	s.MemoryStorage = raft.NewMemoryStorage()
	if index > 0 {
		check(s.ApplySnapshot(pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: index, Term: term}}))
	}
}

// outline has the term and the configuration at each index from base on, also for entries that are not written yet.
type outline struct {
	base   uint64
	places []place
}

type place struct {
	term          uint64
	configuration *configuration
}

func outlineFrom(s *snapshot) outline { return outline{s.Index, []place{{s.Term, s.Configuration}}} }

func (o *outline) at(index uint64) place { return o.places[index-o.base] }

func (o *outline) last() uint64 { return o.base + uint64(len(o.places)) - 1 }

// put makes an entry the last one.
func (o *outline) put(e pb.Entry) {
	current := o.at(e.Index - 1).configuration
	if e.Type != pb.EntryNormal {
		if next := current.changed(decodeChange(e)); next != nil {
			current = next
		}
	}
	o.places = append(o.places[:e.Index-o.base], place{e.Term, current})
}

// convert returns entries of this log in Seaworthy's form. An invalid change has no such form, and becomes an empty entry.
func (o *outline) convert(entries []pb.Entry) []entry {
	converted := make([]entry, len(entries))
	for i, e := range entries {
		converted[i].Term = e.Term
		if e.Type == pb.EntryNormal {
			converted[i].Command = e.Data
		} else if next := o.at(e.Index).configuration; next != o.at(e.Index-1).configuration {
			converted[i].Configuration = next
		}
	}
	return converted
}

// load reads the disk of the event `start`.
func load(start *event) (*storage, outline) {
	s := &storage{snapshot: start.Snapshot}
	if s.snapshot == nil {
		s.snapshot = &snapshot{Configuration: start.Configuration}
	}
	s.configuration = s.snapshot.Configuration
	s.hard = pb.HardState{Term: start.Term, Vote: uint64(start.Vote), Commit: start.Commit}
	if s.hard.Commit < s.snapshot.Index {
		s.hard.Commit = s.snapshot.Index
	}
	s.clear(start.BaseIndex, start.BaseTerm)
	log := outlineFrom(s.snapshot)
	for i, stored := range start.Entries {
		index, e := start.BaseIndex+1+uint64(i), pb.Entry{Data: stored.Command}
		if stored.Configuration != nil {
			if index <= log.base {
				// Without the previous configuration, the change cannot be restored. The snapshot covers it.
				s.clear(index, stored.Term)
				continue
			}
			e = encodeChange(log.at(index - 1).configuration.changeTo(stored.Configuration))
		}
		e.Index, e.Term = index, stored.Term
		check(s.Append([]pb.Entry{e}))
		if index > log.base {
			log.put(e)
		}
	}
	return s, log
}
