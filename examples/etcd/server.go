// A RawNode, and the call that each event becomes.

package main

import (
	"cmp"
	"math"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

// server is the application around the library.
type server struct {
	host    *node.Host
	options node.Options
	raw     *raft.RawNode
	internals
	storage *storage
	log     outline
	timers  timers
	// The role, term, vote and commit index that Seaworthy knows.
	reported raft.BasicStatus
	// The Ready in progress, if any.
	batch *batch
	// The snapshots that wait for its end.
	delayed []*pb.Message
	// The last durable write.
	durable uint64
	// The indexes that the state machine has reached, and up to which the disk is compacted.
	applied, compacted uint64
	// The reads without an answer.
	reads []uint64
}

func start(from *node.Start, host *node.Host) node.Node {
	s := &server{host: host, options: from.Options, compacted: from.BaseIndex}
	s.storage, s.log = load(from)
	s.applied = s.log.base
	config := raft.Config{
		ID:                        from.ID,
		Storage:                   s.storage,
		Applied:                   s.applied,
		ElectionTick:              electionTicks,
		HeartbeatTick:             electionTicks - 1,
		PreVote:                   s.options.PreVote,
		CheckQuorum:               s.options.CheckQuorum,
		DisableProposalForwarding: !s.options.ForwardProposals,
		StepDownOnRemoval:         s.options.StepDownOnRemoval,
		MaxSizePerMsg:             cmp.Or(s.options.BytesPerAppendMax, math.MaxInt32),
		MaxInflightMsgs:           int(cmp.Or(s.options.InFlightMessagesMax, math.MaxInt32)),
		MaxInflightBytes:          s.options.InFlightBytesMax,
		MaxUncommittedEntriesSize: s.options.UncommittedBytesMax,
	}
	if config.MaxInflightBytes != 0 {
		// The library refuses messages that are larger than all bytes in flight.
		config.MaxSizePerMsg = min(config.MaxSizePerMsg, config.MaxInflightBytes)
	}
	if s.options.LeaseReads {
		config.ReadOnlyOption = raft.ReadOnlyLeaseBased
	}
	s.raw = must(raft.NewRawNode(&config))
	s.internals = internalsOf(s.raw)
	s.reported = s.raw.BasicStatus()
	s.reported.Commit = new(s.applied)
	s.work()
	s.startTimers()
	return s
}

func (s *server) Leader() node.ID { return s.reported.Lead }

func (s *server) leads() bool { return s.reported.RaftState == raft.StateLeader }

func (s *server) Handle(event node.Event) {
	before := s.reported
	s.setTicks(event)
	switch e := event.(type) {
	case node.Received:
		s.receive(decodeMessage(e))
	case node.Timer:
		s.raw.Tick()
	case node.Campaign:
		check(s.raw.Campaign())
	case node.Durable:
		s.durable = e.Write
	case node.Applied:
		s.applied = e.Index
	case node.Propose:
		s.answer(s.raw.Propose(e.Command))
	case node.Change:
		s.change(e)
	case node.Transfer:
		s.transfer(e.To)
	case node.Read:
		s.read(e.ID)
	case node.ForgetLeader:
		check(s.raw.ForgetLeader())
	case node.Unreachable:
		s.raw.ReportUnreachable(e.Node)
	case node.SnapshotTaken:
		last := s.log.at(e.Index)
		s.storage.snapshot = &node.Snapshot{Index: e.Index, Term: last.term, Configuration: last.configuration, Data: e.Data}
		s.compact(s.options.SnapshotKeep, s.storage.snapshot)
	case node.Compact:
		s.compact(e.Keep, nil)
	}
	s.work()
	if s.reported.GetTerm() != before.GetTerm() || s.reported.Lead != before.Lead {
		s.refuseReads()
	}
	s.setTimers(event, before)
}

func (s *server) receive(m *pb.Message) {
	switch kind := m.GetType(); {
	case kind == pb.MsgSnap && (s.batch != nil || *s.unstableSnapshot != nil):
		// The state machine must get the entries of the current Ready first. To the library, the network is slower.
		s.delayed = append(s.delayed, m)
	case kind != pb.MsgReadIndex || !s.mustNotRead():
		// The library returns an error for a message that it drops.
		_ = s.raw.Step(m)
	}
}

// compact writes a new snapshot, if any, and drops the entries of the latest one, except for the last keep.
func (s *server) compact(keep uint64, snapshot *node.Snapshot) {
	write := node.Write{Snapshot: snapshot}
	if covered := s.storage.snapshot.Index; keep < covered-s.compacted {
		s.compacted = covered - keep
		write.Compact = s.compacted
	}
	if write.Snapshot != nil || write.Compact != 0 {
		s.host.Persist(write)
	}
}
