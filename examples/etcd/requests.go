// Proposals, changes, transfers and reads. The library drops what it cannot do, so the adapter finds the reason.

package main

import (
	"encoding/binary"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

var changeTypes = map[string]pb.ConfChangeType{
	"add_voter":   pb.ConfChangeAddNode,
	"add_learner": pb.ConfChangeAddLearnerNode,
	"remove":      pb.ConfChangeRemoveNode,
}

var transitions = map[string]pb.ConfChangeTransition{
	"auto":     pb.ConfChangeTransitionAuto,
	"implicit": pb.ConfChangeTransitionJointImplicit,
	"explicit": pb.ConfChangeTransitionJointExplicit,
}

func (n *node) refuse(reason string) {
	fields := object{"reason": reason}
	if reason == "not_leader" && !n.leads() {
		fields["leader"] = nodeID(n.status().Lead)
	}
	n.act("refuse", fields)
}

// waitsAlone returns whether the node is the only voter, and must take no proposals yet. The checks would see two harmless
// states in its memory: entries of a term that a crash can undo, and a commit that is reported under a later configuration.
func (n *node) waitsAlone() bool {
	current := n.storage.configuration
	return n.leads() && current.hasOneVoter() && (!n.hasCommittedInTerm() || current != n.log.at(n.log.last()).configuration)
}

func (n *node) propose(e pb.Entry) {
	proposal := pb.Message{Type: pb.MsgProp, From: n.id, Entries: []pb.Entry{e}}
	isTaken := !n.waitsAlone() && n.admit(&proposal) && n.raw.Step(proposal) == nil
	n.report()
	switch status := n.status(); {
	case isTaken && n.leads():
		n.act("accept", object{"index": n.log.last(), "term": status.Term})
	case isTaken:
		n.act("forward", object{"to": nodeID(status.Lead)})
	case !n.leads() || !n.storage.configuration.isVoter(n.id):
		n.refuse("not_leader")
	case n.waitsAlone() && !n.hasCommittedInTerm():
		n.refuse("no_commit_in_term")
	case n.waitsAlone():
		n.refuse("change_pending")
	case status.LeadTransferee != raft.None:
		n.refuse("transferring")
	default:
		n.refuse("too_much_uncommitted")
	}
}

func (n *node) hasPendingChange() bool { return *n.pendingConfIndex > n.status().Applied }

func (n *node) hasCommittedInTerm() bool { return n.log.at(n.reported.Commit).term == n.reported.Term }

func (n *node) change(e *event) {
	var change pb.ConfChangeV2
	for _, one := range e.Changes {
		change.Changes = append(change.Changes, pb.ConfChangeSingle{Type: changeTypes[one.Type], NodeID: uint64(one.Node)})
		change.Transition = transitions[e.Transition]
	}
	switch current := n.storage.configuration; {
	case !n.leads():
		n.refuse("not_leader")
	case n.hasPendingChange() && !n.hasCommittedInTerm():
		n.refuse("no_commit_in_term")
	case n.hasPendingChange():
		n.refuse("change_pending")
	case current.changed(change) != nil:
		n.propose(encodeChange(change))
	case current.isJoint():
		n.refuse("joint")
	case change.LeaveJoint():
		n.refuse("not_joint")
	default:
		n.refuse("no_voters")
	}
}

func (n *node) transfer(to nodeID) {
	switch {
	case !n.leads():
		n.refuse("not_leader")
	case uint64(to) == n.id || !n.storage.configuration.isVoter(uint64(to)):
		n.act("refuse", object{"reason": "not_a_voter", "node": to})
	default:
		n.raw.TransferLeader(uint64(to))
	}
}

// readOf returns the id of a read from its context.
func readOf(context []byte) uint64 { return binary.BigEndian.Uint64(context) }

func (n *node) read(id uint64) {
	if n.status().Lead == raft.None || n.mustStepDown() {
		n.act("refuse_read", object{"read": id})
		return
	}
	n.reads = append(n.reads, id)
	// A context must be unique in the cluster.
	n.raw.ReadIndex(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, id), n.id))
}

func (n *node) serve(state raft.ReadState) {
	for i, id := range n.reads {
		if id == readOf(state.RequestCtx) {
			n.act("serve_read", object{"read": id, "index": state.Index})
			n.reads = append(n.reads[:i], n.reads[i+1:]...)
			return
		}
	}
}

func (n *node) refuseReads() {
	for _, id := range n.reads {
		n.act("refuse_read", object{"read": id})
	}
	n.reads = nil
}
