// Package threaded is a small Raft in the usual style of Go: one mutex, a goroutine for each call, and sleeps.
//
// It has elections, replication, a log in files and snapshots. The members of a cluster are fixed. A [Bug] switches on one of
// ten mistakes; without one, the code is meant to be correct.
package threaded

import (
	"errors"
	"sync"
	"time"
)

// Transport carries calls to the methods RequestVote, AppendEntries and InstallSnapshot of other nodes.
type Transport interface {
	// Call blocks until it has filled reply, or fails. A call that fails may still be handled.
	Call(to int, method string, request, reply any) error
}

// Storage keeps the state of a node across crashes.
type Storage interface {
	// Load returns the state that was saved last, or the zero state.
	Load() (State, error)
	// Save replaces the state, and blocks until that is durable. A crash leaves the old state or the new one.
	Save(State) error
}

// StateMachine is what the cluster replicates. One goroutine calls all its methods.
type StateMachine interface {
	// Apply executes a committed command. The first entry of each leader has an empty one.
	Apply(index int, command string)
	// Snapshot returns the state after the last call of Apply or Restore.
	Snapshot() []byte
	// Restore replaces the state by a snapshot, which covers the log up to index.
	Restore(index int, data []byte)
}

// Config describes a node.
type Config struct {
	// ID is the node's number, and Peers has those of the others.
	ID    int
	Peers []int

	Transport Transport
	Storage   Storage
	Machine   StateMachine

	// Heartbeat is the time between two heartbeats. ElectionMin and ElectionMax bound the random election timeout.
	Heartbeat, ElectionMin, ElectionMax time.Duration
	// BatchMax is the most entries in one call.
	BatchMax int
	// SnapshotAfter is the number of entries between two snapshots, or 0 for none. SnapshotKeep entries stay in the log.
	SnapshotAfter, SnapshotKeep int

	// Bug is the injected bug, or empty.
	Bug Bug
}

// ErrNotLeader says that a command was not taken.
var ErrNotLeader = errors.New("this node is not the leader")

// Node is a member of a cluster. It runs until its process ends.
type Node struct {
	config Config

	// mu guards all fields below. It is held during a write, and never during a call or while the state machine works.
	mu    sync.Mutex
	state State
	// unsaved says that state has changed since the last write.
	unsaved bool

	// deadline is the time of the next election.
	deadline time.Time
	// votes counts the votes of a candidate, with its own. It is 0 in any other role.
	votes int
	// leadership is nil unless the node leads.
	leadership *leadership

	commit int
	// applied is the last index that the applier has taken.
	applied       int
	wantsSnapshot bool
	// hasWork wakes the applier.
	hasWork *sync.Cond
}

// Start loads the state of a node, and starts it as a follower.
func Start(config Config) (*Node, error) {
	state, err := config.Storage.Load()
	if err != nil {
		return nil, err
	}
	n := &Node{config: config, state: state, commit: state.Snapshot.Index}
	n.hasWork = sync.NewCond(&n.mu)
	n.postponeElection()
	go n.runTicker()
	go n.runApplier()
	return n, nil
}

// Propose appends a command to the leader's log. It is applied later, unless another leader replaces it.
func (n *Node) Propose(command string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leadership == nil {
		return ErrNotLeader
	}
	n.append(command)
	n.wakeLeader()
	return nil
}

// observe makes the node a follower if term is higher than its own.
func (n *Node) observe(term int) {
	if term > n.state.Term {
		if n.leadership != nil {
			// Give the new leader a whole timeout to call.
			n.postponeElection()
		}
		n.state.Term, n.state.HasVoted, n.unsaved = term, false, true
		n.votes, n.leadership = 0, nil
	}
}

// save writes the state if it has changed. The caller must not release the lock between a change and this call.
func (n *Node) save() {
	if !n.unsaved {
		return
	}
	if err := n.config.Storage.Save(n.state); err != nil {
		// The node could no longer keep its promises.
		panic(err)
	}
	n.unsaved = false
}

func (n *Node) quorum() int { return (len(n.config.Peers)+1)/2 + 1 }
