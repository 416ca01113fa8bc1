// Proposals, changes, transfers and reads. The library drops what it cannot do, so the adapter finds the reason.

package main

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

var changeTypes = map[node.ChangeType]pb.ConfChangeType{
	node.AddVoter:   pb.ConfChangeAddNode,
	node.AddLearner: pb.ConfChangeAddLearnerNode,
	node.Remove:     pb.ConfChangeRemoveNode,
}

var transitions = map[node.Transition]pb.ConfChangeTransition{
	node.Auto:     pb.ConfChangeTransitionAuto,
	node.Implicit: pb.ConfChangeTransitionJointImplicit,
	node.Explicit: pb.ConfChangeTransitionJointExplicit,
}

// answer passes on the result of a proposal or a change.
func (s *server) answer(dropped error) {
	s.report()
	switch status := s.reported; {
	case dropped == nil && s.leads():
		s.host.Accept(s.log.last(), status.GetTerm())
	case dropped == nil:
		s.host.Forward(status.Lead)
	case !s.leads():
		s.host.Refuse(node.NotLeader(status.Lead))
	case !s.storage.configuration.Contains(status.ID):
		s.host.Refuse(node.NotLeader(node.None))
	case status.LeadTransferee != raft.None:
		s.host.Refuse(node.Transferring)
	default:
		s.host.Refuse(node.TooMuchUncommitted)
	}
}

func (s *server) hasCommittedInTerm() bool {
	return s.log.at(s.reported.GetCommit()).term == s.reported.GetTerm()
}

func (s *server) change(request node.Change) {
	change := &pb.ConfChangeV2{}
	for _, one := range request.Changes {
		change.Changes = append(change.Changes, &pb.ConfChangeSingle{Type: new(changeTypes[one.Type]), NodeId: &one.Node})
		change.Transition = new(transitions[request.Transition])
	}
	status, current := s.reported, s.storage.configuration
	switch isPending := *s.pendingConfIndex > status.Applied; {
	case !s.leads():
		s.host.Refuse(node.NotLeader(status.Lead))
	case isPending && !s.hasCommittedInTerm():
		s.host.Refuse(node.NoCommitInTerm)
	case isPending:
		s.host.Refuse(node.ChangePending)
	case changed(current, change) != nil:
		s.answer(s.raw.ProposeConfChange(simplest(change)))
	case current.IsJoint():
		s.host.Refuse(node.Joint)
	case change.LeaveJoint():
		s.host.Refuse(node.NotJoint)
	default:
		s.host.Refuse(node.NoVoters)
	}
}

func (s *server) transfer(to node.ID) {
	switch {
	case !s.leads():
		s.host.Refuse(node.NotLeader(s.Leader()))
	case to == s.reported.ID || !s.storage.configuration.IsVoter(to):
		s.host.Refuse(node.NotAVoter(to))
	default:
		s.raw.TransferLeader(to)
	}
}

// readOf returns the id of a read from its context.
func readOf(context []byte) uint64 { return binary.BigEndian.Uint64(context) }

func (s *server) read(id uint64) {
	if s.Leader() == raft.None || s.mustNotRead() {
		s.host.RefuseRead(id)
		return
	}
	s.reads = append(s.reads, id)
	s.raw.ReadIndex(binary.BigEndian.AppendUint64(nil, id))
}

func (s *server) serve(state raft.ReadState) {
	if i := slices.Index(s.reads, readOf(state.RequestCtx)); i >= 0 {
		s.host.ServeRead(s.reads[i], state.Index)
		s.reads = slices.Delete(s.reads, i, i+1)
	}
}

func (s *server) refuseReads() {
	for _, id := range s.reads {
		s.host.RefuseRead(id)
	}
	s.reads = nil
}
