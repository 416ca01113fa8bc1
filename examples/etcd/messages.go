// The library's messages in the terms of the Raft paper. They travel as Protobuf.

package main

import (
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
	"seaworthy/node"
)

func encodeMessage(m *pb.Message) node.Message {
	return node.Message{Term: m.GetTerm(), Facts: describe(m), Body: must(proto.Marshal(m))}
}

func decodeMessage(received node.Received) *pb.Message {
	m := &pb.Message{}
	check(proto.Unmarshal(received.Body, m))
	// The feature SetTerm.
	m.Term = &received.Term
	return m
}

func describe(m *pb.Message) node.Facts {
	index, term := m.GetIndex(), m.GetLogTerm()
	switch m.GetType() {
	case pb.MsgVote:
		return node.RequestVote{LastLogIndex: index, LastLogTerm: term, Transfer: m.Context != nil}
	case pb.MsgVoteResp:
		return node.RequestVoteResponse{VoteGranted: !m.GetReject()}
	case pb.MsgPreVote:
		return node.PreVote{LastLogIndex: index, LastLogTerm: term}
	case pb.MsgPreVoteResp:
		return node.PreVoteResponse{VoteGranted: !m.GetReject()}
	case pb.MsgApp, pb.MsgHeartbeat:
		return node.AppendEntries{PrevLogIndex: index, PrevLogTerm: term, Entries: len(m.Entries), LeaderCommit: m.GetCommit()}
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		if m.GetReject() {
			return node.AppendEntriesResponse{PrevLogIndex: index, ConflictIndex: m.GetRejectHint() + 1, ConflictTerm: term}
		}
		return node.AppendEntriesResponse{Success: true, MatchIndex: index}
	case pb.MsgSnap:
		return node.InstallSnapshot{LastIncludedIndex: m.Snapshot.Metadata.GetIndex(), Bytes: len(m.Snapshot.Data), Done: true}
	case pb.MsgTimeoutNow:
		return node.TimeoutNow{}
	case pb.MsgReadIndex:
		return node.ReadIndex{Read: readOf(m.Entries[0].Data)}
	case pb.MsgReadIndexResp:
		return node.ReadIndexResponse{Read: readOf(m.Entries[0].Data), Index: &index}
	case pb.MsgTransferLeader:
		return node.Other{Kind: "TransferLeader"}
	case pb.MsgProp:
		return node.Forward{Bytes: len(m.Entries[0].Data)}
	}
	panic(m.GetType().String() + " does not leave a node")
}
