// A RawNode, and the call that each event becomes.

package main

import (
	"math/rand/v2"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

// server is the application around the library.
type server struct {
	host    *node.Host
	options node.Options
	chosen  choices
	random  *rand.Rand
	config  *raft.Config
	raw     *raft.RawNode
	internals
	storage   *storage
	log       outline
	timers    timers
	transport transport
	rounds    rounds

	// The role, term, vote and commit index that Seaworthy knows.
	reported raft.BasicStatus
	// The hard state of the last Ready, and that of the last write.
	hard       *pb.HardState
	hardOnDisk node.HardState
	// The latest snapshot. Its index is 0 if there is none.
	snapshot *node.Snapshot
	// The last applied configuration.
	configuration *node.Configuration
	// The index that the state machine starts with, and that up to which the disk is compacted.
	recovered, compacted uint64

	// What waits for the disk, and for the state machine.
	writes, applies queue
	// Whether the next Ready waits for Advance, or for the batch timer.
	mustAdvance, isBatching bool
	// The reads without an answer, the oldest first.
	reads []pendingRead
	// For how long all heartbeats have had an older term.
	ignoredFor time.Duration
}

func start(from *node.Start, host *node.Host) node.Node {
	s := &server{
		host:      host,
		options:   from.Options,
		chosen:    from.Settings,
		random:    rand.New(rand.NewPCG(from.Seed, 0)),
		transport: transport{failed: map[node.ID]bool{}},
		rounds:    rounds{answered: map[node.ID]uint64{}},
	}
	s.load(from)
	if s.chosen["applied"] == "commit" {
		s.replay(from)
	}

	s.config = s.newConfig(from.ID)
	s.raw = must(raft.NewRawNode(s.config))
	s.internals = internalsOf(s.raw)
	s.reported = s.raw.BasicStatus()
	s.reported.Commit = new(s.recovered)
	s.work(nil)
	s.startTimers()
	return s
}

func (s *server) Leader() node.ID { return s.reported.Lead }

func (s *server) leads() bool { return s.reported.RaftState == raft.StateLeader }

func (s *server) Handle(event node.Event) {
	before := s.reported
	s.repeatReads()
	s.setTicks(event)

	switch e := event.(type) {
	case node.Received:
		s.receive(decodeMessage(e))
	case node.Timer:
		s.fire(e)
	case node.Administer:
		operations[e.Operation](s)
	case node.Campaign:
		check(s.raw.Campaign())
	case node.Durable:
		s.writes.reached = e.Write
	case node.Applied:
		s.applies.reached = max(s.applies.reached, e.Index)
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
		s.snapshot = &node.Snapshot{Index: e.Index, Term: last.term, Configuration: last.configuration, Data: e.Data}
		s.compact(s.options.SnapshotKeep, s.snapshot)
	case node.Compact:
		s.compact(e.Keep, nil)
	}

	s.work(event)
	if s.reported.GetTerm() != before.GetTerm() || s.reported.Lead != before.Lead {
		s.refuseReads()
	}
	s.setTimers(event, before)
}
