// The loop of the library's documentation: write a Ready, send its messages, apply its entries, advance.
//
// As in raft.Node, the library keeps receiving messages, proposals and ticks while a Ready is in progress.

package main

import (
	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

// batch is a Ready in progress.
type batch struct {
	raft.Ready
	// The write that it waits for; 0 for none.
	write uint64
	// Whether its messages and entries have left.
	isReleased bool
	// Its configuration changes that are not applied yet.
	changes []pb.Entry
}

// proceed does the next step of the loop. It returns false if the node must wait for an event.
func (n *node) proceed() bool {
	switch b := n.batch; {
	case b == nil:
		return n.begin()
	case b.write > n.durable:
		return false
	case !b.isReleased:
		n.release(b)
	case len(b.changes) == 0:
		n.raw.Advance(b.Ready)
		n.batch = nil
	case b.changes[0].Index > n.applied:
		return false
	default:
		n.applyChange(b.changes[0])
		b.changes = b.changes[1:]
	}
	return true
}

// begin does what has waited for the end of a Ready, or begins the next one. It returns false if there is nothing to do.
func (n *node) begin() bool {
	switch {
	case n.compacted >= must(n.storage.FirstIndex()) && *n.unstableSnapshot == nil:
		check(n.storage.Compact(n.compacted))
	case len(n.delayed) > 0 && !n.mustDelay(n.delayed[0]):
		n.receive(n.delayed[0])
		n.delayed = n.delayed[1:]
	case n.guardLeader():
	case n.raw.HasReady():
		n.batch = &batch{Ready: n.raw.Ready()}
		n.save(n.batch)
	default:
		return false
	}
	return true
}

func (n *node) save(b *batch) {
	for _, e := range b.CommittedEntries {
		if e.Type != pb.EntryNormal {
			b.changes = append(b.changes, e)
		}
	}
	write := object{"metadata": n.reported.Commit}
	hasSnapshot := !raft.IsEmptySnap(b.Snapshot)
	if !raft.IsEmptyHardState(b.HardState) {
		if b.Term != n.storage.hard.Term || b.Vote != n.storage.hard.Vote {
			write["term"], write["vote"] = b.Term, nodeID(b.Vote)
		}
		n.storage.hard = b.HardState
	}
	if hasSnapshot {
		write["snapshot"] = n.storage.snapshot
		check(n.storage.ApplySnapshot(b.Snapshot))
	}
	if len(b.Entries) > 0 {
		write["first"], write["entries"] = b.Entries[0].Index, n.log.convert(b.Entries)
		check(n.storage.Append(b.Entries))
	}
	// A new commit index alone goes with the next write, unless it decides which configuration the node restarts with.
	if b.MustSync || hasSnapshot || len(b.changes) > 0 {
		n.persist(write)
		b.write = n.written
	}
}

func (n *node) release(b *batch) {
	b.isReleased = true
	for _, m := range b.Messages {
		n.send(m)
	}
	for i, e := range n.log.convert(b.CommittedEntries) {
		n.act("apply", object{"index": b.CommittedEntries[i].Index, "entry": e})
	}
	for _, state := range b.ReadStates {
		n.serve(state)
	}
}

func (n *node) send(m pb.Message) {
	if m.Type == pb.MsgSnap {
		if c := decodeSnapshot(m.Snapshot).Configuration; !among(m.To, c.Voters, c.Outgoing, c.Learners) {
			// The receiver joined later, and would ignore it. The etcd server always sends a new snapshot.
			n.act("request_snapshot", object{})
			n.raw.ReportSnapshot(m.To, raft.SnapshotFailure)
			return
		}
		n.raw.ReportSnapshot(m.To, raft.SnapshotFinish)
	}
	n.act("send", object{"to": nodeID(m.To), "message": encodeMessage(m)})
}

func (n *node) applyChange(e pb.Entry) {
	state := n.raw.ApplyConfChange(guardChange(decodeChange(e)))
	n.storage.configuration = n.log.at(e.Index).configuration
	n.act("configuration", object{"index": e.Index, "configuration": configurationOf(*state, n.storage.configuration.AutoLeave)})
}
