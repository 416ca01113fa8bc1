// The values of docs/node-protocol.md, and the library's messages in its terms.

package main

import (
	"encoding/json"
	"strconv"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

type object = map[string]any

// nodeID is an id of the library, which counts from 1 and has 0 for none. In JSON it counts from 0, and none is null.
type nodeID uint64

func (id nodeID) MarshalJSON() ([]byte, error) {
	if uint64(id) == raft.None {
		return []byte("null"), nil
	}
	return strconv.AppendUint(nil, uint64(id)-1, 10), nil
}

func (id *nodeID) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}
	number, err := strconv.ParseUint(string(text), 10, 16)
	*id = nodeID(number + 1)
	return err
}

// event has the fields of all events.
type event struct {
	Event, Timer, Transition      string
	Slot                          int
	Now, Write, Index, Read, Keep uint64
	To, Node                      nodeID
	Command, Data                 []byte
	Message                       struct {
		Term     uint64
		Protobuf []byte
	}
	Changes []struct {
		Type string
		Node nodeID
	}

	// The fields of `start`.
	ID, Vote      nodeID
	Configuration *configuration
	Options       options
	Term          uint64
	Snapshot      *snapshot
	BaseIndex     uint64 `json:"base_index"`
	BaseTerm      uint64 `json:"base_term"`
	Entries       []entry
	Commit        uint64 `json:"metadata"`
}

type options struct {
	Heartbeat        uint64    `json:"heartbeat_ns"`
	ElectionTimeout  [2]uint64 `json:"election_timeout_ns"`
	PreVote          bool      `json:"pre_vote"`
	CheckQuorum      bool      `json:"check_quorum"`
	LeaseReads       bool      `json:"lease_reads"`
	ForwardProposals bool      `json:"forward_proposals"`
	SnapshotKeep     uint64    `json:"snapshot_keep"`
	BytesPerAppend   uint64    `json:"bytes_per_append_max"`
	InFlightMessages int       `json:"in_flight_messages_max"`
	UncommittedBytes uint64    `json:"uncommitted_bytes_max"`
}

// entry has a nil Command unless it is one. JSON and Protobuf both keep nil apart from an empty command.
type entry struct {
	Term          uint64         `json:"term"`
	Command       []byte         `json:"command"`
	Configuration *configuration `json:"configuration,omitempty"`
}

type snapshot struct {
	Index         uint64         `json:"index"`
	Term          uint64         `json:"term"`
	Configuration *configuration `json:"configuration"`
	Data          []byte         `json:"data"`
}

// encode returns a snapshot of the library, with the whole of this one as its data.
func (s *snapshot) encode() pb.Snapshot {
	metadata := pb.SnapshotMetadata{Index: s.Index, Term: s.Term, ConfState: guardState(s.Configuration.state())}
	return pb.Snapshot{Metadata: metadata, Data: must(json.Marshal(s))}
}

func decodeSnapshot(encoded pb.Snapshot) (s *snapshot) {
	check(json.Unmarshal(encoded.Data, &s))
	return s
}

// encodeMessage returns the fields that the checks read, and the message itself as Protobuf.
func encodeMessage(m pb.Message) object {
	fields := describe(m)
	fields["term"], fields["protobuf"], fields["wire_bytes"] = m.Term, must(m.Marshal()), m.Size()
	return fields
}

func decodeMessage(e *event) (m pb.Message) {
	check(m.Unmarshal(e.Message.Protobuf))
	// The feature `set_term`.
	m.Term = e.Message.Term
	return m
}

func describe(m pb.Message) object {
	switch m.Type {
	case pb.MsgVote:
		return object{"type": "RequestVote", "last_log_index": m.Index, "last_log_term": m.LogTerm, "transfer": m.Context != nil}
	case pb.MsgVoteResp:
		return object{"type": "RequestVoteResponse", "vote_granted": !m.Reject}
	case pb.MsgPreVote:
		return object{"type": "PreVote", "last_log_index": m.Index, "last_log_term": m.LogTerm}
	case pb.MsgPreVoteResp:
		return object{"type": "PreVoteResponse", "vote_granted": !m.Reject}
	case pb.MsgApp, pb.MsgHeartbeat:
		return object{
			"type": "AppendEntries", "prev_log_index": m.Index, "prev_log_term": m.LogTerm,
			"entries": len(m.Entries), "leader_commit": m.Commit,
		}
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		if m.Reject {
			retry := m.RejectHint + 1
			return object{"type": "AppendEntriesResponse", "success": false, "prev_log_index": m.Index, "conflict_index": retry}
		}
		return object{"type": "AppendEntriesResponse", "success": true, "match_index": m.Index}
	case pb.MsgSnap:
		return object{"type": "InstallSnapshot", "last_included_index": m.Snapshot.Metadata.Index, "bytes": len(m.Snapshot.Data)}
	case pb.MsgTimeoutNow:
		return object{"type": "TimeoutNow"}
	case pb.MsgReadIndex:
		return object{"type": "ReadIndex", "read": readOf(m.Entries[0].Data)}
	case pb.MsgReadIndexResp:
		return object{"type": "ReadIndexResponse", "read": readOf(m.Entries[0].Data), "index": m.Index}
	case pb.MsgProp:
		return object{"type": "Forward", "bytes": len(m.Entries[0].Data)}
	}
	panic(m.Type.String() + " does not leave a node")
}
