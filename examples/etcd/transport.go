// Sends and receives messages, and reports the results of snapshots.

package main

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

type transport struct {
	// The receivers of snapshots whose result is not reported yet.
	unreported []node.ID
	// The nodes whose first snapshot has failed.
	failed map[node.ID]bool
}

func (s *server) receive(m *pb.Message) {
	if m.GetType() == pb.MsgReadIndex {
		s.whenReadable(func() { check(s.raw.Step(m)) })
		return
	}
	if m.GetType() == pb.MsgProp && !s.mayPropose(m.Entries) {
		return
	}

	// The library returns an error for a message that it drops.
	_ = s.raw.Step(m)
	s.countConfirmation(m)
	s.answerStaleLeader(m)
}

// deliver sends messages. Those of the storage threads may be for the node itself.
func (s *server) deliver(messages []*pb.Message) {
	for _, m := range messages {
		if m.GetTo() == s.config.ID && s.config.AsyncStorageWrites {
			s.receive(m)
			s.report()
		} else {
			s.send(m)
		}
	}
}

func (s *server) send(m *pb.Message) {
	if m.GetType() != pb.MsgSnap || s.beginSnapshot(m) {
		s.host.Send(m.GetTo(), encodeMessage(s.withRound(m)))
	}
}

// beginSnapshot returns whether a snapshot leaves the node.
func (s *server) beginSnapshot(m *pb.Message) bool {
	to := m.GetTo()
	if !decodeSnapshot(m.Snapshot).Configuration.Contains(to) {
		// The receiver joined later, and will ignore this one. The etcd server always sends a new snapshot.
		s.host.RequestSnapshot()
	}

	switch status := s.chosen["snapshot_status"]; {
	case status == "late":
		s.transport.unreported = append(s.transport.unreported, to)
	case status == "failing" && !s.transport.failed[to]:
		s.transport.failed[to] = true
		s.raw.ReportSnapshot(to, raft.SnapshotFailure)
		return false
	default:
		s.raw.ReportSnapshot(to, raft.SnapshotFinish)
	}
	return true
}

func (s *server) reportLateSnapshots() {
	for _, to := range s.transport.unreported {
		s.raw.ReportSnapshot(to, raft.SnapshotFinish)
	}
	s.transport.unreported = nil
}
