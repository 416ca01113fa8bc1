// The loop of the library's documentation: write a Ready, send its messages, apply its entries, advance.
//
// As in raft.Node, the library keeps receiving messages, proposals and ticks while a Ready is in progress.

package main

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

// batch is a Ready in progress.
type batch struct {
	raft.Ready
	// The write that it waits for; 0 for none.
	write uint64
	// Whether its messages and entries have left.
	isReleased bool
	// Its configuration changes that are not applied yet.
	changes []*pb.Entry
}

// work runs the loop until the node must wait for an event.
func (s *server) work() {
	for s.report(); s.proceed(); s.report() {
	}
}

// proceed does the next step of the loop. It returns false if there is none.
func (s *server) proceed() bool {
	switch b := s.batch; {
	case b == nil:
		return s.begin()
	case b.write > s.durable:
		return false
	case !b.isReleased:
		s.release(b)
	case len(b.changes) == 0:
		s.raw.Advance(b.Ready)
		s.batch = nil
	case b.changes[0].GetIndex() > s.applied:
		return false
	default:
		s.applyChange(b.changes[0])
		b.changes = b.changes[1:]
	}
	return true
}

// begin does what has waited for the end of a Ready, or begins the next one. It returns false if there is nothing to do.
func (s *server) begin() bool {
	hasSnapshot := *s.unstableSnapshot != nil
	switch {
	case !hasSnapshot && s.compacted >= must(s.storage.FirstIndex()):
		check(s.storage.Compact(s.compacted))
	case !hasSnapshot && len(s.delayed) > 0:
		s.receive(s.delayed[0])
		s.delayed = s.delayed[1:]
	case s.raw.HasReady():
		s.batch = &batch{Ready: s.raw.Ready()}
		s.save(s.batch)
	default:
		return false
	}
	return true
}

func (s *server) save(b *batch) {
	for _, e := range b.CommittedEntries {
		if e.GetType() != pb.EntryNormal {
			b.changes = append(b.changes, e)
		}
	}
	write := node.Write{Metadata: s.reported.GetCommit()}
	if hard := s.storage.hard; !raft.IsEmptyHardState(b.HardState) {
		if b.GetTerm() != hard.GetTerm() || b.GetVote() != hard.GetVote() {
			write.Hard = &node.HardState{Term: b.GetTerm(), Vote: b.GetVote()}
		}
		s.storage.hard = b.HardState
	}
	if !raft.IsEmptySnap(b.Snapshot) {
		write.Snapshot = s.storage.snapshot
		check(s.storage.ApplySnapshot(b.Snapshot))
	}
	if len(b.Entries) > 0 {
		write.First, write.Entries = b.Entries[0].GetIndex(), s.log.convert(b.Entries)
		check(s.storage.Append(b.Entries))
	}
	// A new commit index alone goes with the next write, unless it decides which configuration the node restarts with.
	if b.MustSync || write.Snapshot != nil || len(b.changes) > 0 {
		b.write = s.host.Persist(write)
	}
	// As in the etcd server, a leader sends while it writes.
	if s.leads() {
		s.send(b)
	}
}

func (s *server) release(b *batch) {
	b.isReleased = true
	s.send(b)
	for i, e := range s.log.convert(b.CommittedEntries) {
		s.host.Apply(b.CommittedEntries[i].GetIndex(), e)
	}
	for _, state := range b.ReadStates {
		s.serve(state)
	}
}

func (s *server) send(b *batch) {
	for _, m := range b.Messages {
		if m.GetType() == pb.MsgSnap {
			if !decodeSnapshot(m.Snapshot).Configuration.Contains(m.GetTo()) {
				// The receiver joined later, and would ignore it. The etcd server always sends a new snapshot.
				s.host.RequestSnapshot()
				s.raw.ReportSnapshot(m.GetTo(), raft.SnapshotFailure)
				continue
			}
			s.raw.ReportSnapshot(m.GetTo(), raft.SnapshotFinish)
		}
		s.host.Send(m.GetTo(), encodeMessage(m))
	}
	b.Messages = nil
}

func (s *server) applyChange(e *pb.Entry) {
	s.storage.configuration = configurationOf(s.raw.ApplyConfChange(decodeChange(e)))
	s.host.ReportConfiguration(e.GetIndex(), s.storage.configuration)
}
