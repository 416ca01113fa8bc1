// A node's starts, crashes and roles.

package main

import (
	"io"
	"slices"
	"time"

	"example.com/seaworthy/events/recording"
	"github.com/hashicorp/raft"
)

type fields = recording.Fields

type node struct {
	id   uint64
	file *recording.File
	bug  recording.Bug
	// The disk. It survives a crash.
	store     store
	snapshots *raft.InmemSnapshotStore

	// The library's node; nil while the node is down.
	raft       *raft.Raft
	transport  *raft.InmemTransport
	machine    recording.Machine
	isStarting bool
}

func newNode(id uint64, file *recording.File, bug recording.Bug) *node {
	n := &node{id: id, file: file, bug: bug, snapshots: raft.NewInmemSnapshotStore()}
	n.store = store{raft.NewInmemStore(), n}
	_, n.transport = raft.NewInmemTransport(address(id))
	return n
}

func serverID(id uint64) raft.ServerID     { return raft.ServerID(recording.Name(id)) }
func address(id uint64) raft.ServerAddress { return raft.ServerAddress(recording.Name(id)) }

func (n *node) report(event string, fields fields) { n.file.Report(n.id, event, fields) }

func (n *node) start() {
	config := raft.DefaultConfig()
	config.LocalID = serverID(n.id)
	config.HeartbeatTimeout = 200 * time.Millisecond
	config.ElectionTimeout = 200 * time.Millisecond
	config.LeaderLeaseTimeout = 200 * time.Millisecond
	config.TrailingLogs = 0
	config.ShutdownOnRemove = false
	config.LogOutput = io.Discard
	config.LogLevel = "OFF"

	_, n.transport = raft.NewInmemTransport(address(n.id))
	transport := unpipelined{n.transport}
	n.reportBoot()
	hasState := recording.Must(raft.HasExistingState(n.store, n.store, n.snapshots))
	if slices.Contains(recording.Founders, n.id) && !hasState {
		var founders raft.Configuration
		for _, id := range recording.Founders {
			founders.Servers = append(founders.Servers, raft.Server{ID: serverID(id), Address: address(id)})
		}
		recording.Check(raft.BootstrapCluster(config, n.store, n.store, n.snapshots, transport, founders))
	}

	n.machine.Restore("")
	n.isStarting = true
	n.raft = recording.Must(raft.NewRaft(config, fsm{n}, n.store, n.store, n.snapshots, transport))
	n.isStarting = false
	// The filter runs within the change. An observation from a channel would be reported too late.
	n.raft.RegisterObserver(raft.NewObserver(nil, false, n.observe))
}

// The library is a candidate before it has a new term, while it asks for pre-votes. The store reports the real candidacy.
var roles = map[raft.RaftState]string{raft.Follower: "follower", raft.Candidate: "pre_candidate", raft.Leader: "leader"}

func (n *node) observe(observation *raft.Observation) bool {
	if state, ok := observation.Data.(raft.RaftState); ok && state != raft.Shutdown {
		n.report("role", fields{"role": roles[state], "term": observation.Raft.CurrentTerm()})
	}
	return false
}

func (n *node) reportBoot() {
	term := n.store.number(currentTerm)
	found := fields{"term": term, "last_index": 0}
	if vote, _ := n.store.Get([]byte(voteCandidate)); len(vote) > 0 && n.store.number(voteTerm) == term {
		found["vote"] = string(vote)
	}

	var covered uint64
	if meta, state := n.latestSnapshot(); meta != nil {
		covered = meta.Index
		found["snapshot_index"] = meta.Index
		found["snapshot_term"] = meta.Term
		found["snapshot_state"] = state
		found["last_index"] = meta.Index
	}
	if last := recording.Must(n.store.LastIndex()); last > covered {
		found["last_index"] = last
		found["last_term"] = n.store.entry(last).Term
	}
	n.report("boot", found)
}

func (n *node) crash() {
	recording.Check(n.raft.Shutdown().Error())
	n.raft = nil
	n.report("crash", fields{})
	if n.bug == recording.ForgetVote {
		recording.Check(n.store.InmemStore.Set([]byte(voteCandidate), nil))
	}
}

// unpipelined avoids a deadlock of the library's pipelines: see examples/hashicorp/findings/pipeline_deadlock.json.
type unpipelined struct{ *raft.InmemTransport }

func (unpipelined) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}
