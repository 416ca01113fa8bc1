// The calls that an application may make at any time. Their arguments come from the node's seed.

package main

import (
	"encoding/json"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"seaworthy/node"
)

// stranger is an id that no node has.
const stranger = 1 << 32

var operations = map[string]func(*server){
	"propose_batch":   (*server).proposeBatch,
	"report_snapshot": (*server).reportAnySnapshots,
	"tick":            (*server).tickEarly,
	"status":          (*server).checkStatus,
	"invalid_calls":   (*server).callInvalidly,
	"stale_storage":   (*server).repeatStorageCalls,
}

// expect panics if the library breaks a promise of its documentation.
func expect(holds bool, promise string) {
	if !holds {
		panic("expected that " + promise)
	}
}

// members returns the nodes of the applied configuration, in order.
func (s *server) members() []node.ID {
	ids := slices.Concat(s.configuration.Voters, s.configuration.Outgoing, s.configuration.Learners)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// proposeBatch proposes up to three entries in one message: empty ones, and changes without an effect.
func (s *server) proposeBatch() {
	update := &pb.ConfChange{Type: new(pb.ConfChangeUpdateNode), NodeId: &s.config.ID}
	cancelled := &pb.ConfChange{Type: new(pb.ConfChangeRemoveNode), NodeId: new(raft.None)}
	m := &pb.Message{Type: new(pb.MsgProp), From: &s.config.ID}
	for range 1 + s.random.IntN(3) {
		entries := []*pb.Entry{{}, {}, encodeChange(update), encodeChange(cancelled.AsV2())}
		m.Entries = append(m.Entries, entries[s.random.IntN(len(entries))])
	}
	s.receive(m)
}

// reportAnySnapshots reports a result for every node, like a transport whose earlier snapshots end now.
func (s *server) reportAnySnapshots() {
	results := []raft.SnapshotStatus{raft.SnapshotFinish, raft.SnapshotFailure}
	for _, id := range s.members() {
		s.raw.ReportSnapshot(id, results[s.random.IntN(len(results))])
	}
}

// tickEarly ticks long before any timeout.
func (s *server) tickEarly() {
	*s.electionElapsed = 1
	s.raw.Tick()
	s.raw.TickQuiesced()
	expect(*s.electionElapsed == 3, "each tick counts once")
}

func (s *server) checkStatus() {
	status := s.raw.Status()
	expect(json.Valid([]byte(status.String())), "the status prints as JSON")
	expect(s.leads() == (status.Progress != nil), "only the status of a leader has progress")

	var visited []node.ID
	s.raw.WithProgress(func(id uint64, kind raft.ProgressType, _ tracker.Progress) {
		visited = append(visited, id)
		_, votes := status.Config.Voters.IDs()[id]
		expect(votes == s.configuration.IsVoter(id), "the status has the applied voters")
		expect(votes == (kind == raft.ProgressTypePeer), "WithProgress marks the learners")
	})
	expect(slices.Equal(visited, s.members()), "WithProgress visits every member")
}

// callInvalidly makes calls that the library must refuse or ignore.
func (s *server) callInvalidly() {
	step := func(kind pb.MessageType) error {
		return s.raw.Step(&pb.Message{Type: &kind, From: new(uint64(stranger))})
	}
	for _, kind := range []pb.MessageType{
		pb.MsgHup, pb.MsgBeat, pb.MsgUnreachable, pb.MsgSnapStatus, pb.MsgCheckQuorum,
		pb.MsgStorageAppend, pb.MsgStorageAppendResp, pb.MsgStorageApply, pb.MsgStorageApplyResp,
	} {
		expect(step(kind) == raft.ErrStepLocalMsg, "Step refuses a local message")
	}
	for _, kind := range []pb.MessageType{
		pb.MsgAppResp, pb.MsgHeartbeatResp, pb.MsgVoteResp, pb.MsgPreVoteResp, pb.MsgReadIndexResp,
	} {
		expect(step(kind) == raft.ErrStepPeerNotFound, "Step refuses the response of a stranger")
	}

	s.raw.ReportUnreachable(stranger)
	s.raw.ReportSnapshot(stranger, raft.SnapshotFailure)
	s.raw.TransferLeader(stranger)
	expect(s.raw.Bootstrap(nil) != nil, "Bootstrap needs a peer")
	if must(s.storage.LastIndex()) > 0 {
		expect(s.raw.Bootstrap([]raft.Peer{{ID: s.config.ID}}) != nil, "Bootstrap needs an empty storage")
	}
}

// repeatStorageCalls makes calls that must leave the MemoryStorage as it is.
func (s *server) repeatStorageCalls() {
	memory := s.storage.MemoryStorage
	base := must(memory.FirstIndex()) - 1
	last := must(memory.LastIndex())
	expect(memory.Compact(base) == raft.ErrCompacted, "Compact refuses an old index")
	_, err := memory.Entries(base, last+1, math.MaxUint64)
	expect(err == raft.ErrCompacted, "Entries refuses an old index")
	_, err = memory.Term(last + 1)
	expect(err == raft.ErrUnavailable, "Term refuses an index after the log")

	if snapshot := must(memory.Snapshot()); !raft.IsEmptySnap(snapshot) {
		expect(memory.ApplySnapshot(snapshot) == raft.ErrSnapOutOfDate, "ApplySnapshot refuses an old one")
		_, err = memory.CreateSnapshot(snapshot.Metadata.GetIndex(), nil, nil)
		expect(err == raft.ErrSnapOutOfDate, "CreateSnapshot refuses an old index")
	}

	again := []*pb.Entry{{Index: &base, Term: new(must(memory.Term(base)))}}
	check(memory.Append(again))
	if last > base {
		check(memory.Append(append(again, must(memory.Entries(base+1, last+1, math.MaxUint64))...)))
	}
	expect(must(memory.LastIndex()) == last, "Append skips compacted entries")
}
