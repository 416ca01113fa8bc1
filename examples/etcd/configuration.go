// An entry of the library holds a change of the configuration. One of Seaworthy holds the result.

package main

import (
	"slices"

	"go.etcd.io/raft/v3/confchange"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
	"seaworthy/node"
)

func configurationOf(s *pb.ConfState) *node.Configuration {
	return &node.Configuration{
		Voters: s.Voters, Outgoing: s.VotersOutgoing, Learners: s.Learners, LearnersNext: s.LearnersNext, AutoLeave: s.GetAutoLeave(),
	}
}

func stateOf(c *node.Configuration) *pb.ConfState {
	return &pb.ConfState{
		Voters: c.Voters, VotersOutgoing: c.Outgoing, Learners: c.Learners, LearnersNext: c.LearnersNext, AutoLeave: &c.AutoLeave,
	}
}

// changed returns the result of a change, or nil if the library would panic when it applies the change.
func changed(c *node.Configuration, change *pb.ConfChangeV2) *node.Configuration {
	changer := confchange.Changer{Tracker: tracker.MakeProgressTracker(1, 0)}
	t := &changer.Tracker
	var err error
	t.Config, t.Progress, err = confchange.Restore(changer, stateOf(c))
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
	return configurationOf(t.ConfState())
}

// part returns the change that gives a node its part in a configuration.
func part(c *node.Configuration, id node.ID) pb.ConfChangeType {
	switch {
	case slices.Contains(c.Voters, id):
		return pb.ConfChangeAddNode
	case slices.Contains(c.Learners, id), slices.Contains(c.LearnersNext, id):
		return pb.ConfChangeAddLearnerNode
	}
	return pb.ConfChangeRemoveNode
}

// changeBetween returns a change of c whose result is next.
func changeBetween(c, next *node.Configuration) *pb.ConfChangeV2 {
	change := &pb.ConfChangeV2{}
	if c.IsJoint() {
		return change
	}
	ids := slices.Concat(next.Voters, next.Learners, c.Voters, c.Learners)
	for i, id := range ids {
		if !slices.Contains(ids[:i], id) && part(c, id) != part(next, id) {
			change.Changes = append(change.Changes, &pb.ConfChangeSingle{Type: new(part(next, id)), NodeId: &id})
		}
	}
	if change.Changes == nil {
		change.Changes = []*pb.ConfChangeSingle{{Type: new(pb.ConfChangeUpdateNode), NodeId: &c.Voters[0]}}
	}
	if next.AutoLeave {
		change.Transition = new(pb.ConfChangeTransitionJointImplicit)
	} else if next.IsJoint() {
		change.Transition = new(pb.ConfChangeTransitionJointExplicit)
	}
	return change
}

// simplest returns the older type for a simple change, as the etcd server does.
func simplest(change *pb.ConfChangeV2) pb.ConfChangeI {
	if _, enters := change.EnterJoint(); enters || change.LeaveJoint() {
		return change
	}
	return &pb.ConfChange{Type: change.Changes[0].Type, NodeId: change.Changes[0].NodeId, Context: change.Context}
}

// rejection is the context of a change that the state machine rejects.
const rejection = "rejected"

func isRejected(change pb.ConfChangeI) bool { return string(change.AsV2().Context) == rejection }

// wantedPart returns the part that a node should have after a change.
func wantedPart(c *node.Configuration, change *pb.ConfChangeV2, id node.ID) pb.ConfChangeType {
	wanted := part(c, id)
	for _, one := range change.Changes {
		if one.GetNodeId() == id && one.GetType() != pb.ConfChangeUpdateNode {
			wanted = one.GetType()
		}
	}
	return wanted
}

// concerned returns the members, and the nodes that a change names.
func concerned(c *node.Configuration, change *pb.ConfChangeV2) []node.ID {
	ids := slices.Concat(c.Voters, c.Learners, c.LearnersNext)
	for _, one := range change.Changes {
		if one.GetNodeId() != node.None {
			ids = append(ids, one.GetNodeId())
		}
	}
	return ids
}

// leavesVoter returns whether a voter remains after a change. It does not rely on the library.
func leavesVoter(c *node.Configuration, change *pb.ConfChangeV2) bool {
	return slices.ContainsFunc(concerned(c, change), func(id node.ID) bool {
		return wantedPart(c, change, id) == pb.ConfChangeAddNode
	})
}

// fulfils returns whether next differs from c exactly as a change asks. It does not rely on the library.
func fulfils(c, next *node.Configuration, change *pb.ConfChangeV2) bool {
	for _, id := range slices.Concat(concerned(c, change), concerned(next, change)) {
		if part(next, id) != wantedPart(c, change, id) {
			return false
		}
	}

	transition := change.GetTransition()
	if transition == pb.ConfChangeTransitionAuto && len(change.Changes) <= 1 {
		return !next.IsJoint() && !next.AutoLeave
	}
	keepsOldVoters := slices.Equal(sorted(next.Outgoing), sorted(c.Voters))
	return keepsOldVoters && next.AutoLeave == (transition != pb.ConfChangeTransitionJointExplicit)
}

func sorted(ids []node.ID) []node.ID { return slices.Sorted(slices.Values(ids)) }

func encodeChange(change pb.ConfChangeI) *pb.Entry {
	kind, data, err := pb.MarshalConfChange(change)
	check(err)
	return &pb.Entry{Type: &kind, Data: data}
}

func decodeChange(e *pb.Entry) pb.ConfChangeI {
	var change interface {
		pb.ConfChangeI
		proto.Message
	} = &pb.ConfChangeV2{}
	if e.GetType() == pb.EntryConfChange {
		change = &pb.ConfChange{}
	}
	check(proto.Unmarshal(e.Data, change))
	return change
}
