// The two loops of the library's documentation: Ready and Advance, or messages to the storage threads.
//
// As in raft.Node, the library keeps receiving messages, proposals and ticks while a Ready is in progress.

package main

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"seaworthy/node"
)

// batchesPerHeartbeat limits the delay of a batched Ready to this part of a heartbeat interval.
const batchesPerHeartbeat = 100

// A queue holds tasks that wait, in order, for the disk or for the state machine.
type queue struct {
	// The last durable write, or the last applied index.
	reached uint64
	tasks   []task
}

type task struct {
	awaited uint64
	run     func()
}

func (q *queue) add(awaited uint64, run func()) { q.tasks = append(q.tasks, task{awaited, run}) }

// runNext runs the first task if it is due, and returns whether it was.
func (q *queue) runNext() bool {
	if len(q.tasks) == 0 || q.tasks[0].awaited > q.reached {
		return false
	}
	first := q.tasks[0]
	q.tasks = q.tasks[1:]
	first.run()
	return true
}

// work runs the loop until the node must wait for an event.
func (s *server) work(event node.Event) {
	s.report()
	for s.writes.runNext() || s.applies.runNext() || s.takeReady(event) {
		s.report()
	}
}

// takeReady begins the next Ready, and returns whether it did.
func (s *server) takeReady(event node.Event) bool {
	s.compactMemory()
	if s.mustAdvance || s.isBatching || !s.raw.HasReady() {
		return false
	}
	if s.chosen["ready"] == "batched" && event != node.BatchTimer {
		s.isBatching = true
		s.host.SetTimer(node.BatchTimer, 1, 1+s.options.Heartbeat/batchesPerHeartbeat)
		return false
	}

	if ready := s.raw.Ready(); s.config.AsyncStorageWrites {
		s.dispatch(ready)
	} else {
		s.process(ready)
	}
	return true
}

// process writes a Ready, sends its messages, applies its entries, and advances.
func (s *server) process(ready raft.Ready) {
	s.mustAdvance = true
	written := s.save(update{ready.HardState, ready.Snapshot, ready.Entries}, ready.MustSync)
	schedule := func(isEarly bool, run func()) {
		if isEarly {
			run()
		} else {
			s.writes.add(written, run)
		}
	}
	schedule(s.leads() && s.chosen["leader_sends"] == "during_write", func() { s.deliver(ready.Messages) })
	schedule(s.chosen["apply"] == "during_write", func() {
		s.apply(ready.CommittedEntries)
		s.serve(ready.ReadStates)
	})

	var applied uint64
	if s.chosen["advance"] == "after_apply" {
		applied = lastIndex(ready.CommittedEntries)
	}
	advance := func() {
		s.raw.Advance(ready)
		s.mustAdvance = false
	}
	s.writes.add(written, func() { s.applies.add(applied, advance) })
}

// dispatch passes the messages of a Ready to the disk, the state machine and the network.
func (s *server) dispatch(ready raft.Ready) {
	var held []*pb.Message
	for _, m := range ready.Messages {
		switch {
		case m.GetTo() == raft.LocalAppendThread:
			u := update{&pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}, m.Snapshot, m.Entries}
			// Sync also if an earlier message has changed the term without a sync.
			isDirty := !u.isEmpty() || s.hard.GetTerm() != s.hardOnDisk.Term
			written := s.save(u, len(m.Responses) > 0 && isDirty)
			s.writes.add(written, func() { s.deliver(m.Responses) })
		case m.GetTo() == raft.LocalApplyThread:
			s.apply(m.Entries)
			s.applies.add(lastIndex(m.Entries), func() { s.deliver(m.Responses) })
		case mustWaitForWrites(m):
			held = append(held, m)
		default:
			s.send(m)
		}
	}

	if held != nil {
		s.writes.add(0, func() { s.deliver(held) })
	}
	s.serve(ready.ReadStates)
}

func lastIndex(entries []*pb.Entry) uint64 {
	if len(entries) == 0 {
		return 0
	}
	return entries[len(entries)-1].GetIndex()
}

// apply hands entries to the state machine, except those that it has from its start or from a snapshot.
func (s *server) apply(entries []*pb.Entry) {
	for _, e := range entries {
		index := e.GetIndex()
		if index <= s.recovered && s.config.Applied == 0 {
			continue
		}
		if index <= s.recovered || index > s.log.base {
			s.host.Apply(index, s.log.convertOne(e))
		}
		if e.GetType() != pb.EntryNormal {
			s.applies.add(index, func() { s.applyChange(e) })
		}
	}
}

func (s *server) applyChange(e *pb.Entry) {
	change := decodeChange(e)
	if isRejected(change) || s.mustSkipChange(e) {
		return
	}
	s.configuration = configurationOf(s.raw.ApplyConfChange(change))
	s.host.ReportConfiguration(e.GetIndex(), s.configuration)
}
