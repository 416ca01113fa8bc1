// The library's storage, and an outline of its log. The disk belongs to Seaworthy.

package main

import (
	"encoding/json"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

// storage holds every write that has begun.
type storage struct {
	*raft.MemoryStorage
	hard *pb.HardState
	// The latest snapshot. Its index is 0 if there is none.
	snapshot *node.Snapshot
	// The last applied configuration.
	configuration *node.Configuration
}

func (s *storage) InitialState() (*pb.HardState, *pb.ConfState, error) {
	return s.hard, stateOf(s.configuration), nil
}

func (s *storage) Snapshot() (*pb.Snapshot, error) {
	latest := s.snapshot
	metadata := &pb.SnapshotMetadata{Index: &latest.Index, Term: &latest.Term, ConfState: stateOf(latest.Configuration)}
	return &pb.Snapshot{Metadata: metadata, Data: latest.Data}, nil
}

func decodeSnapshot(snapshot *pb.Snapshot) *node.Snapshot {
	m := snapshot.Metadata
	return &node.Snapshot{Index: m.GetIndex(), Term: m.GetTerm(), Configuration: configurationOf(m.ConfState), Data: snapshot.Data}
}

// clear empties the log. It continues after this index.
func (s *storage) clear(index, term uint64) {
	s.MemoryStorage = raft.NewMemoryStorage()
	check(s.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: &index, Term: &term}}))
}

// outline has the term and the configuration at each index from base on, also for entries that are not written yet.
type outline struct {
	base   uint64
	places []place
}

type place struct {
	term          uint64
	configuration *node.Configuration
}

func outlineFrom(s *node.Snapshot) outline {
	return outline{s.Index, []place{{s.Term, s.Configuration}}}
}

func (o *outline) at(index uint64) place { return o.places[index-o.base] }

func (o *outline) last() uint64 { return o.base + uint64(len(o.places)) - 1 }

func (o *outline) has(e *pb.Entry) bool {
	return e.GetIndex() <= o.last() && e.GetTerm() == o.at(e.GetIndex()).term
}

// put makes an entry the last one.
func (o *outline) put(e *pb.Entry) {
	current := o.at(e.GetIndex() - 1).configuration
	if e.GetType() != pb.EntryNormal {
		if next := changed(current, decodeChange(e)); next != nil {
			current = next
		}
	}
	o.places = append(o.places[:e.GetIndex()-o.base], place{e.GetTerm(), current})
}

// convert returns entries of this log in Seaworthy's form. An invalid change has no such form, and becomes an empty entry.
func (o *outline) convert(entries []*pb.Entry) []node.Entry {
	converted := make([]node.Entry, len(entries))
	for i, e := range entries {
		converted[i].Term = e.GetTerm()
		if e.GetType() == pb.EntryNormal {
			converted[i].Command = e.Data
		} else if next := o.at(e.GetIndex()).configuration; next != o.at(e.GetIndex()-1).configuration {
			converted[i].Configuration = next
		}
	}
	return converted
}

// load reads the disk.
func load(from *node.Start) (*storage, outline) {
	s := &storage{snapshot: from.Snapshot}
	if s.snapshot == nil {
		s.snapshot = &node.Snapshot{Configuration: from.Configuration}
	}
	s.configuration = s.snapshot.Configuration
	var commit uint64
	check(json.Unmarshal(from.Metadata, &commit))
	s.hard = &pb.HardState{Term: &from.Term, Vote: &from.Vote, Commit: new(max(commit, s.snapshot.Index))}
	s.clear(from.BaseIndex, from.BaseTerm)
	log := outlineFrom(s.snapshot)
	for i, stored := range from.Entries {
		index := from.BaseIndex + 1 + uint64(i)
		e := &pb.Entry{Index: &index, Term: &stored.Term, Data: stored.Command}
		if stored.Configuration != nil {
			if index <= log.base {
				// Without the previous configuration, the change cannot be restored. The snapshot covers it.
				s.clear(index, stored.Term)
				continue
			}
			kind, data, err := pb.MarshalConfChange(simplest(changeBetween(log.at(index-1).configuration, stored.Configuration)))
			check(err)
			e.Type, e.Data = &kind, data
		}
		check(s.Append([]*pb.Entry{e}))
		if index > log.base {
			log.put(e)
		}
	}
	return s, log
}
