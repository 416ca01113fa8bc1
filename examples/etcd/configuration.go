// An entry of the library holds a change of the configuration. One of Seaworthy holds the result.

package main

import (
	"go.etcd.io/etcd/raft/confchange"
	pb "go.etcd.io/etcd/raft/raftpb"
	"go.etcd.io/etcd/raft/tracker"
)

type configuration struct {
	Voters       []nodeID `json:"voters"`
	Outgoing     []nodeID `json:"outgoing"`
	Learners     []nodeID `json:"learners"`
	LearnersNext []nodeID `json:"learners_next"`
	AutoLeave    bool     `json:"auto_leave"`
}

func ids[To, From ~uint64](sets ...[]From) (all []To) {
	for _, set := range sets {
		for _, id := range set {
			all = append(all, To(id))
		}
	}
	return all
}

func among(id uint64, sets ...[]nodeID) bool {
	for _, other := range ids[uint64](sets...) {
		if other == id {
			return true
		}
	}
	return false
}

func configurationOf(s pb.ConfState, autoLeave bool) *configuration {
	set := ids[nodeID, uint64]
	return &configuration{set(s.Voters), set(s.VotersOutgoing), set(s.Learners), set(s.LearnersNext), autoLeave}
}

func (c *configuration) state() pb.ConfState {
	set := ids[uint64, nodeID]
	return pb.ConfState{
		Voters: set(c.Voters), VotersOutgoing: set(c.Outgoing), Learners: set(c.Learners), LearnersNext: set(c.LearnersNext),
		AutoLeave: c.AutoLeave,
	}
}

func (c *configuration) isJoint() bool { return len(c.Outgoing) > 0 }

func (c *configuration) isVoter(id uint64) bool { return among(id, c.Voters, c.Outgoing) }

func (c *configuration) hasOneVoter() bool {
	return len(c.Voters) == 1 && (!c.isJoint() || len(c.Outgoing) == 1 && c.Outgoing[0] == c.Voters[0])
}

// changed returns the result of a change, or nil if the library would panic when it applies the change.
func (c *configuration) changed(change pb.ConfChangeV2) *configuration {
	changer := confchange.Changer{Tracker: tracker.MakeProgressTracker(1)}
	t := &changer.Tracker
	var err error
	t.Config, t.Progress, err = confchange.Restore(changer, c.state())
	check(err)
	if autoLeave, enters := change.EnterJoint(); enters {
		t.Config, _, err = changer.EnterJoint(autoLeave, change.Changes...)
	} else if change.LeaveJoint() {
		t.Config, _, err = changer.LeaveJoint()
	} else {
		t.Config, _, err = changer.Simple(change.Changes...)
	}
	if err != nil {
		return nil
	}
	return configurationOf(t.ConfState(), t.AutoLeave)
}

// part returns the change that gives a node its part in this configuration.
func (c *configuration) part(id uint64) pb.ConfChangeType {
	switch {
	case among(id, c.Voters):
		return pb.ConfChangeAddNode
	case among(id, c.Learners, c.LearnersNext):
		return pb.ConfChangeAddLearnerNode
	}
	return pb.ConfChangeRemoveNode
}

// changeTo returns a change whose result is next.
func (c *configuration) changeTo(next *configuration) (change pb.ConfChangeV2) {
	if c.isJoint() {
		return change
	}
	seen := map[uint64]bool{}
	for _, id := range ids[uint64](next.Voters, next.Learners, c.Voters, c.Learners) {
		if !seen[id] && c.part(id) != next.part(id) {
			change.Changes = append(change.Changes, pb.ConfChangeSingle{Type: next.part(id), NodeID: id})
		}
		seen[id] = true
	}
	if change.Changes == nil {
		change.Changes = []pb.ConfChangeSingle{{Type: pb.ConfChangeUpdateNode, NodeID: uint64(c.Voters[0])}}
	}
	if next.AutoLeave {
		change.Transition = pb.ConfChangeTransitionJointImplicit
	} else if next.isJoint() {
		change.Transition = pb.ConfChangeTransitionJointExplicit
	}
	return change
}

// encodeChange returns the entry of a change. Like the etcd server, it uses the older entry type for a simple change.
func encodeChange(change pb.ConfChangeV2) pb.Entry {
	if _, enters := change.EnterJoint(); enters || change.LeaveJoint() {
		return pb.Entry{Type: pb.EntryConfChangeV2, Data: must(change.Marshal())}
	}
	simple := pb.ConfChange{Type: change.Changes[0].Type, NodeID: change.Changes[0].NodeID}
	return pb.Entry{Type: pb.EntryConfChange, Data: must(simple.Marshal())}
}

func decodeChange(e pb.Entry) (change pb.ConfChangeV2) {
	if e.Type == pb.EntryConfChange {
		var simple pb.ConfChange
		check(simple.Unmarshal(e.Data))
		return simple.AsV2()
	}
	check(change.Unmarshal(e.Data))
	return change
}
