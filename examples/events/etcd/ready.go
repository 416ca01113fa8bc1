// The library's loop, with the events of each Ready in the order of the manual.

package main

import (
	"fmt"

	"example.com/seaworthy/events/recording"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

var roles = map[raft.StateType]string{
	raft.StateFollower: "follower", raft.StatePreCandidate: "pre_candidate",
	raft.StateCandidate: "candidate", raft.StateLeader: "leader",
}

func (n *node) work() {
	for n.raw.HasReady() {
		ready := n.raw.Ready()
		n.save(ready)
		for _, m := range ready.Messages {
			n.send(m)
		}
		for _, entry := range ready.CommittedEntries {
			n.apply(entry)
		}
		n.raw.Advance(ready)
	}
}

func (n *node) save(ready raft.Ready) {
	before := n.hardState()
	hard := before
	if !raft.IsEmptyHardState(ready.HardState) {
		hard = ready.HardState
		recording.Check(n.storage.SetHardState(hard))
	}
	isNewTerm := hard.GetTerm() != before.GetTerm()
	if isNewTerm {
		n.report("term", fields{"term": hard.GetTerm()})
	}
	if hard.GetVote() != raft.None && (isNewTerm || hard.GetVote() != before.GetVote()) {
		n.report("vote", fields{"term": hard.GetTerm(), "for": recording.Name(hard.GetVote())})
	}
	if ready.SoftState != nil && ready.RaftState != n.role {
		n.role = ready.RaftState
		n.report("role", fields{"role": roles[n.role], "term": hard.GetTerm()})
	}

	if !raft.IsEmptySnap(ready.Snapshot) {
		recording.Check(n.storage.ApplySnapshot(ready.Snapshot))
		n.report("install", describeSnapshot(ready.Snapshot))
		n.restore(ready.Snapshot)
	}
	recording.Check(n.storage.Append(ready.Entries))
	for _, entry := range ready.Entries {
		n.report("append", describeEntry(entry))
	}
	if ready.MustSync || !raft.IsEmptySnap(ready.Snapshot) {
		n.report("persist", fields{})
	}

	// The commit index may cover the entries of this Ready, so it comes after them.
	if hard.GetCommit() != before.GetCommit() {
		n.report("commit", fields{"index": hard.GetCommit()})
	}
}

func (n *node) send(m *pb.Message) {
	message := describeMessage(m)
	message["to"] = recording.Name(m.GetTo())
	message["term"] = m.GetTerm()
	n.report("send", message)
	n.cluster.inFlight = append(n.cluster.inFlight, proto.CloneOf(m))
	if m.GetType() == pb.MsgSnap {
		n.raw.ReportSnapshot(m.GetTo(), raft.SnapshotFinish)
	}
}

func (n *node) apply(entry *pb.Entry) {
	n.applied = entry.GetIndex()
	command := ""
	if entry.GetType() == pb.EntryNormal {
		command = string(entry.Data)
	}
	if n.cluster.bug.Skips(n.id, command) {
		return
	}
	applied := describeEntry(entry)
	applied["state"] = n.machine.Apply(command)
	n.report("apply", applied)

	if entry.GetType() == pb.EntryConfChange {
		n.members = n.raw.ApplyConfChange(decodeChange(entry))
		n.reportMembers()
		// A new member needs a snapshot if the log is compacted, and ignores one that does not list it.
		if recording.Must(n.storage.FirstIndex()) > 1 {
			n.takeSnapshot()
		}
	}
}

func decodeChange(entry *pb.Entry) *pb.ConfChange {
	change := &pb.ConfChange{}
	recording.Check(proto.Unmarshal(entry.Data, change))
	return change
}

func describeEntry(entry *pb.Entry) fields {
	command := string(entry.Data)
	if entry.GetType() == pb.EntryConfChange {
		change := decodeChange(entry)
		command = fmt.Sprint(change.GetType(), " ", recording.Name(change.GetNodeId()))
	}
	return fields{"index": entry.GetIndex(), "term": entry.GetTerm(), "command": command}
}

func describeSnapshot(snapshot *pb.Snapshot) fields {
	metadata := snapshot.Metadata
	return fields{
		"index": metadata.GetIndex(), "term": metadata.GetTerm(), "state": string(snapshot.Data),
		"voters": recording.Names(metadata.ConfState.GetVoters()),
	}
}

func describeMessage(m *pb.Message) fields {
	switch m.GetType() {
	case pb.MsgVote:
		return fields{"message": "RequestVote", "last_index": m.GetIndex(), "last_term": m.GetLogTerm()}
	case pb.MsgPreVote:
		return fields{"message": "PreVote", "last_index": m.GetIndex(), "last_term": m.GetLogTerm()}
	case pb.MsgVoteResp:
		return fields{"message": "RequestVoteResponse", "granted": !m.GetReject()}
	case pb.MsgPreVoteResp:
		return fields{"message": "PreVoteResponse", "granted": !m.GetReject()}
	case pb.MsgApp, pb.MsgHeartbeat:
		return fields{
			"message": "AppendEntries", "prev_index": m.GetIndex(), "prev_term": m.GetLogTerm(),
			"entries": len(m.Entries), "commit": m.GetCommit(),
		}
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		if m.GetReject() {
			return fields{"message": "AppendEntriesResponse", "success": false, "prev_index": m.GetIndex()}
		}
		return fields{"message": "AppendEntriesResponse", "success": true, "match_index": m.GetIndex()}
	case pb.MsgSnap:
		return fields{"message": "InstallSnapshot", "index": m.Snapshot.Metadata.GetIndex()}
	}
	panic("no node of this program sends " + m.GetType().String())
}
