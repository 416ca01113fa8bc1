// What an application can do to avoid the findings. To accept those would hide other failures of their kind.
//
// `--unguarded` turns it off. Each guard names its scenarios in findings/.

package main

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
	"seaworthy/node"
)

// guardSizes lets a Ready hold one committed entry if both sizes are 0 (message_size_zero).
func guardSizes(config *raft.Config) {
	if !*unguarded && config.MaxSizePerMsg == 0 && config.MaxCommittedSizePerReady == 0 {
		config.MaxCommittedSizePerReady = 1
	}
}

// mustWaitForWrites returns whether a message waits despite AsyncStorageWrites (leader_before_write).
func mustWaitForWrites(m *pb.Message) bool { return !*unguarded && m.GetType() == pb.MsgVote }

// mustSkipChange returns whether the library has restored a later snapshot (change_after_snapshot).
func (s *server) mustSkipChange(e *pb.Entry) bool { return !*unguarded && e.GetIndex() <= s.log.base }

// ignoredTimeouts is for how many of the longest election timeouts a node ignores a leader of an older term.
const ignoredTimeouts = 3

// answerStaleLeader sends the response that the library sends with CheckQuorum or PreVote, but only if the
// leader has not learned the term otherwise (mixed_check_quorum).
func (s *server) answerStaleLeader(m *pb.Message) {
	if *unguarded || m.GetType() != pb.MsgHeartbeat || s.config.CheckQuorum || s.config.PreVote {
		return
	}
	if m.GetTerm() >= s.reported.GetTerm() {
		s.ignoredFor = 0
		return
	}

	s.ignoredFor += s.options.Heartbeat
	if s.ignoredFor > ignoredTimeouts*s.options.ElectionTimeout[1] {
		response := &pb.Message{Type: new(pb.MsgAppResp), From: m.To, To: m.From, Term: s.hard.Term}
		s.writes.add(0, func() { s.send(response) })
	}
}

// handOverIfRemoved ends the term of a leader that drops all proposals (fixed/removed_leader_stays),
// or that is a learner and must not read.
func (s *server) handOverIfRemoved() {
	c := s.configuration
	isStuck := !c.Contains(s.config.ID) || !c.IsVoter(s.config.ID) && s.mustNotRead()
	if !*unguarded && !s.config.StepDownOnRemoval && s.leads() && isStuck {
		s.raw.TransferLeader(c.Voters[s.random.IntN(len(c.Voters))])
	}
}

// mustNotRead returns whether the library would answer a read at once, but must not: there is one voter, and
// it is another node (removed_leader_reads) or has no commit in its term (only_voter_reads_too_early).
func (s *server) mustNotRead() bool {
	c := s.configuration
	answersAtOnce := s.leads() && len(c.Voters) == 1 && !c.IsJoint()
	return !*unguarded && answersAtOnce && !(c.IsVoter(s.config.ID) && s.hasCommittedInTerm())
}

// mustReadAlone returns whether a read would wait for a response that it does not need
// (joint_sole_voter_reads).
func (s *server) mustReadAlone() bool {
	own := []node.ID{s.config.ID}
	isAlone := slices.Equal(s.configuration.Voters, own) && slices.Equal(s.configuration.Outgoing, own)
	return !*unguarded && s.leads() && isAlone && s.hasCommittedInTerm()
}

// rounds of heartbeats confirm a leader before it may answer from its lease (lease_read_after_partition,
// lease_read_after_transfer). With leases, the library leaves the context of a heartbeat free for a number.
type rounds struct {
	latest uint64
	// The latest round that each node has answered.
	answered map[node.ID]uint64
	reads    queue
}

func (s *server) guardsLease() bool {
	return !*unguarded && s.config.ReadOnlyOption == raft.ReadOnlyLeaseBased && s.leads()
}

// whenReadable passes a read to the library now, later or never.
func (s *server) whenReadable(ask func()) {
	guarded := func() {
		if !s.mustNotRead() {
			ask()
		}
	}
	if !s.guardsLease() {
		guarded()
		return
	}

	s.rounds.latest++
	s.rounds.reads.add(s.rounds.latest, guarded)
	s.beat()
	s.confirm(s.config.ID, s.rounds.latest)
}

func (s *server) withRound(m *pb.Message) *pb.Message {
	if m.GetType() == pb.MsgHeartbeat && len(s.rounds.reads.tasks) > 0 {
		m = proto.CloneOf(m)
		m.Context = binary.BigEndian.AppendUint64(nil, s.rounds.latest)
	}
	return m
}

func (s *server) countConfirmation(m *pb.Message) {
	hasRound := m.GetType() == pb.MsgHeartbeatResp && len(m.Context) > 0
	if hasRound && s.guardsLease() && m.GetTerm() == s.reported.GetTerm() {
		s.confirm(m.GetFrom(), binary.BigEndian.Uint64(m.Context))
	}
}

func (s *server) confirm(from node.ID, round uint64) {
	r := &s.rounds
	r.answered[from] = max(r.answered[from], round)
	r.reads.reached = min(r.confirmedBy(s.configuration.Voters), r.confirmedBy(s.configuration.Outgoing))
	for r.reads.runNext() {
	}
}

// confirmedBy returns the latest round that a majority of these voters has answered.
func (r *rounds) confirmedBy(voters []node.ID) uint64 {
	if len(voters) == 0 {
		return r.latest
	}
	var answers []uint64
	for _, id := range voters {
		answers = append(answers, r.answered[id])
	}
	slices.Sort(answers)
	return answers[(len(answers)-1)/2]
}
