// A RawNode, and the call that each event becomes.

package main

import (
	"math"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

type node struct {
	id      uint64
	options options
	raw     *raft.RawNode
	internals
	storage *storage
	log     outline
	timers  timers
	guards  guards
	// The actions for the current event.
	actions []object
	// The role, term, vote and commit index that Seaworthy knows.
	reported raft.BasicStatus
	// The Ready in progress, if any.
	batch *batch
	// The messages that wait for its end.
	delayed []pb.Message
	// The numbers of the last write, and of the last durable one.
	written, durable uint64
	// The indexes that the state machine has reached, and up to which the disk is compacted.
	applied, compacted uint64
	// The reads without an answer.
	reads []uint64
}

func newNode(start *event) *node {
	n := &node{id: uint64(start.ID), options: start.Options, compacted: start.BaseIndex}
	n.storage, n.log = load(start)
	n.open(n.log.base)
	n.reported = n.status()
	n.reported.Commit, n.applied = n.log.base, n.log.base
	return n
}

// open starts the library on the storage.
func (n *node) open(applied uint64) {
	config := raft.Config{
		ID:                        n.id,
		Storage:                   n.storage,
		Applied:                   applied,
		ElectionTick:              electionTicks,
		HeartbeatTick:             electionTicks - 1,
		PreVote:                   n.options.PreVote,
		CheckQuorum:               n.options.CheckQuorum,
		DisableProposalForwarding: !n.options.ForwardProposals,
		MaxSizePerMsg:             orUnlimited(n.options.BytesPerAppend),
		MaxInflightMsgs:           orUnlimited(n.options.InFlightMessages),
		MaxUncommittedEntriesSize: n.options.UncommittedBytes,
	}
	if n.options.LeaseReads {
		config.ReadOnlyOption = raft.ReadOnlyLeaseBased
	}
	n.raw = must(raft.NewRawNode(&config))
	n.internals = internalsOf(n.raw)
}

func orUnlimited[T int | uint64](limit T) T {
	if limit == 0 {
		return math.MaxInt32
	}
	return limit
}

func (n *node) status() raft.BasicStatus { return n.raw.BasicStatus() }

func (n *node) leads() bool { return n.status().RaftState == raft.StateLeader }

func (n *node) act(action string, fields object) {
	n.actions = append(n.actions, object{action: fields})
}

func (n *node) handle(e *event) {
	before := n.status()
	n.setTicks(e)
	switch e.Event {
	case "message":
		n.receive(decodeMessage(e))
	case "timer":
		if n.leads() || n.mayCampaign() {
			n.raw.Tick()
		}
	case "campaign":
		if n.mayCampaign() {
			check(n.raw.Campaign())
		}
	case "durable":
		n.durable = e.Write
	case "applied":
		n.applied = e.Index
	case "propose":
		n.propose(pb.Entry{Data: e.Command})
	case "change":
		n.change(e)
	case "transfer":
		n.transfer(e.To)
	case "read":
		n.read(e.Read)
	case "unreachable":
		n.raw.ReportUnreachable(uint64(e.Node))
	case "snapshot_taken":
		last := n.log.at(e.Index)
		n.storage.snapshot = &snapshot{e.Index, last.term, last.configuration, e.Data}
		n.compact(n.options.SnapshotKeep, object{"snapshot": n.storage.snapshot})
	case "compact":
		n.compact(e.Keep, object{})
	}
	for n.report(); n.proceed(); n.report() {
	}
	if now := n.status(); now.Term != before.Term || now.Lead != before.Lead {
		n.refuseReads()
	}
	n.setTimers(e, before)
}

// mustDelay returns whether a message waits for the end of a Ready. To the library, that is a slower network.
func (n *node) mustDelay(m pb.Message) bool {
	// The state machine must get the entries of the current Ready before a snapshot.
	if m.Type == pb.MsgSnap && (n.batch != nil || *n.unstableSnapshot != nil) {
		return true
	}
	// The only voter must report its commit while it still leads.
	return m.Term > n.reported.Term && n.reported.Commit < n.status().Commit
}

func (n *node) receive(m pb.Message) {
	switch {
	case n.mustDelay(m):
		n.delayed = append(n.delayed, m)
	case m.Type == pb.MsgProp && n.waitsAlone():
	case n.admit(&m):
		// The library returns an error for a message that it drops.
		_ = n.raw.Step(m)
	}
}

// compact begins a write that also drops the entries of the snapshot, except for the last keep.
func (n *node) compact(keep uint64, write object) {
	if covered := n.storage.snapshot.Index; keep < covered-n.compacted {
		n.compacted = covered - keep
		write["compact"] = n.compacted
	}
	if len(write) > 0 {
		n.persist(write)
	}
}

func (n *node) persist(write object) {
	n.written++
	n.act("persist", write)
}
