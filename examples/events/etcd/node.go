// A node's starts, crashes, timers and snapshots.

package main

import (
	"io"
	"log"
	"slices"
	"time"

	"example.com/seaworthy/events/recording"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

type fields = recording.Fields

type node struct {
	cluster *cluster
	id      uint64
	// The disk. It survives a crash.
	storage *raft.MemoryStorage

	// The library's node; nil while the node is down.
	raw        *raft.RawNode
	role       raft.StateType
	members    *pb.ConfState
	machine    recording.Machine
	applied    uint64
	electionAt time.Duration
}

func (n *node) report(event string, fields fields) { n.cluster.file.Report(n.id, event, fields) }

func (n *node) hardState() *pb.HardState {
	hard, _, err := n.storage.InitialState()
	recording.Check(err)
	return hard
}

func (n *node) start() {
	n.reportBoot()
	n.restore(recording.Must(n.storage.Snapshot()))
	n.raw = recording.Must(raft.NewRawNode(&raft.Config{
		ID: n.id, Storage: n.storage, Applied: n.applied,
		ElectionTick: 10, HeartbeatTick: 2, MaxSizePerMsg: 64, MaxInflightMsgs: 8,
		PreVote: n.cluster.preVote, StepDownOnRemoval: true, DisableProposalForwarding: true,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}))
	n.resetElectionTimer()

	// StartNode does the same. A node that joins later begins with nothing.
	if slices.Contains(recording.Founders, n.id) && raft.IsEmptyHardState(n.hardState()) {
		var peers []raft.Peer
		for _, id := range recording.Founders {
			peers = append(peers, raft.Peer{ID: id})
		}
		recording.Check(n.raw.Bootstrap(peers))
	}
}

func (n *node) reportBoot() {
	hard := n.hardState()
	last := recording.Must(n.storage.LastIndex())
	found := fields{"term": hard.GetTerm(), "last_index": last, "last_term": recording.Must(n.storage.Term(last))}
	if hard.GetVote() != raft.None {
		found["vote"] = recording.Name(hard.GetVote())
	}
	if snapshot := recording.Must(n.storage.Snapshot()); !raft.IsEmptySnap(snapshot) {
		found["snapshot_index"] = snapshot.Metadata.GetIndex()
		found["snapshot_term"] = snapshot.Metadata.GetTerm()
		found["snapshot_state"] = string(snapshot.Data)
	}
	n.report("boot", found)
	// No Ready repeats the stored commit index.
	n.report("commit", fields{"index": hard.GetCommit()})
}

func (n *node) crash() {
	n.raw = nil
	n.role = raft.StateFollower
	n.report("crash", fields{})
	if hard := n.hardState(); n.cluster.bug == recording.ForgetVote {
		recording.Check(n.storage.SetHardState(&pb.HardState{Term: hard.Term, Commit: hard.Commit}))
	}
}

// restore sets the state machine and the configuration to those of a snapshot, which may be empty.
func (n *node) restore(snapshot *pb.Snapshot) {
	n.machine.Restore(string(snapshot.GetData()))
	n.applied = snapshot.GetMetadata().GetIndex()
	n.members = snapshot.GetMetadata().GetConfState()
	if !raft.IsEmptySnap(snapshot) {
		n.reportMembers()
	}
}

func (n *node) reportMembers() {
	n.report("config", fields{"index": n.applied, "voters": recording.Names(n.members.GetVoters())})
}

func (n *node) takeSnapshot() {
	if n.applied > recording.Must(n.storage.Snapshot()).GetMetadata().GetIndex() {
		snapshot := recording.Must(n.storage.CreateSnapshot(n.applied, n.members, []byte(n.machine.State())))
		n.report("snapshot", describeSnapshot(snapshot))
		n.report("persist", fields{})
	}
}

func (n *node) compact() {
	n.takeSnapshot()
	if n.applied >= recording.Must(n.storage.FirstIndex()) {
		recording.Check(n.storage.Compact(n.applied))
		n.report("compact", fields{"index": n.applied})
		n.report("persist", fields{})
	}
}

func (n *node) receive(m *pb.Message) {
	// The library refuses the answers of a node that it has removed.
	_ = n.raw.Step(m)
	if n.raw.BasicStatus().Lead == m.GetFrom() {
		n.resetElectionTimer()
	}
}

// tick runs the timers. The library's own election timeouts cannot be seeded.
func (n *node) tick() {
	if n.raw.BasicStatus().RaftState == raft.StateLeader {
		n.raw.Tick()
		n.resetElectionTimer()
	} else if n.cluster.now >= n.electionAt {
		recording.Check(n.raw.Campaign())
		n.resetElectionTimer()
	}
}

func (n *node) resetElectionTimer() {
	n.electionAt = n.cluster.now + time.Duration(10+n.cluster.random.IntN(10))*recording.StepTime
}
