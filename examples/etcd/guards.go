// What an application can do to avoid the findings, so that they do not hide others. `--unguarded` turns all of it off.
//
// Each guard names its scenario in findings/.

package main

import (
	"encoding/binary"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

type guards struct {
	// The number of read requests from other nodes.
	requests uint64
}

// mayCampaign returns false while a snapshot is being written (campaign_during_snapshot_write), or a committed change waits to
// be applied (campaign_before_change_is_applied).
func (n *node) mayCampaign() bool {
	return *unguarded || *n.unstableSnapshot == nil && n.log.at(n.status().Commit).configuration == n.storage.configuration
}

// mustStepDown returns whether the node leads without being a voter (removed_leader_stays, removed_leader_reads).
func (n *node) mustStepDown() bool {
	return !*unguarded && n.leads() && !n.storage.configuration.isVoter(n.id)
}

// admit returns whether the library gets a message, and may change it first.
func (n *node) admit(m *pb.Message) bool {
	if *unguarded {
		return true
	}
	switch m.Type {
	case pb.MsgTimeoutNow:
		return n.mayCampaign()
	case pb.MsgProp:
		return !n.mustStepDown()
	case pb.MsgReadIndex:
		// Each copy of a request gets its own context (duplicated_read_request).
		n.guards.requests++
		m.Entries[0].Data = binary.BigEndian.AppendUint64(m.Entries[0].Data, n.guards.requests)
		return !n.mustStepDown()
	case pb.MsgApp, pb.MsgHeartbeat:
		// The library tells a stale leader the new term only with one of these options (mixed_check_quorum).
		if term := n.status().Term; m.Term < term && n.batch == nil && !n.options.CheckQuorum && !n.options.PreVote {
			n.send(pb.Message{Type: pb.MsgAppResp, From: n.id, To: m.From, Term: term})
		}
	}
	return true
}

// guardLeader does a leader's duties between two Readys. It returns whether it did anything.
func (n *node) guardLeader() bool {
	switch status := n.status(); {
	case *unguarded || !n.leads():
		return false
	case n.mustStepDown() && !n.raw.HasReady():
		// The library has no call to step down, so it is started again.
		n.open(status.Applied)
		return true
	case n.storage.configuration.AutoLeave && !n.hasPendingChange() && status.LeadTransferee == raft.None:
		// Without data, the entry does not count against the limit on uncommitted bytes.
		return n.raw.Step(pb.Message{Type: pb.MsgProp, Entries: []pb.Entry{{Type: pb.EntryConfChangeV2}}}) == nil
	}
	return false
}

// guardChange keeps the library from leaving a joint configuration by itself (joint_left_twice). guardLeader leaves it instead.
func guardChange(change pb.ConfChangeV2) pb.ConfChangeV2 {
	if _, enters := change.EnterJoint(); enters && !*unguarded {
		change.Transition = pb.ConfChangeTransitionJointExplicit
	}
	return change
}

// guardState does the same for the configuration of a snapshot.
func guardState(state pb.ConfState) pb.ConfState {
	state.AutoLeave = state.AutoLeave && *unguarded
	return state
}
