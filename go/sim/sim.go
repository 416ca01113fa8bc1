// Package sim runs a Raft in Go inside Seaworthy, unchanged: with its goroutines, locks, timers and sleeps.
//
// Each node is one instance of the whole program, so an adapter keeps its Raft in a package-level variable. It calls [Register]
// in an init function, and gives the Raft a network and a disk:
//
//   - [Call] makes a call to another node, and [Program.Methods] serves it.
//   - The package net works on the simulated network: see [Host] and [ReportRequest].
//   - The package os works on the simulated disk: see [Program.Files]. [Write] and [Read] are a simpler store.
//   - [Program.Propose] gets commands, and [Applied] reports each one when it is committed.
//   - [Snapshot] and [Restored] take and install snapshots.
//
// The state machine, its clients and all checks are the simulator's. It recognises terms, votes, leaders and entries by the names
// of methods and fields. See `seaworthy-go manual go`.
package sim

import (
	"errors"
	"slices"
	"time"

	"seaworthy/internal/host"
)

// Program describes a Raft. Name, Start and Propose are required, and Methods or Status.
type Program struct {
	// Name and Version stand in reports. Each has up to 64 letters, digits and . _ + -. The version defaults to "0".
	Name, Version string

	// Start creates the Raft from its files, or from what [Read] returns. It may block; calls and proposals wait until it has returned.
	Start func(Node)
	// Methods are what other nodes can [Call]. See [MethodsOf] and [Handle], and [Observed] for your own transport.
	Methods []Method
	// Propose hands a command to the Raft, and may block. It returns [ErrNotLeader] or [ErrBusy] only if the command can never be
	// applied. After any other result, the simulator waits for [Applied].
	Propose func(command string) error

	// Read confirms that the node still leads, and returns the index that a read must see. Without it, clients read through the log.
	Read func() (index int, err error)
	// Transfer hands the leadership to another node.
	Transfer func(to int) error
	// Change changes one member of the configuration. It needs DescribesWrites.
	Change func(change Change, node int) error
	// TakeSnapshot makes the Raft take a snapshot now. If it is set, the node also follows [Node.SnapshotAfter].
	TakeSnapshot func()
	// Operations are what else an operator does to a node, by name. The search mixes them in, and the step `administer` runs one.
	// They must change neither the state machine nor the members.
	Operations map[string]func() error
	// Stop ends the Raft for the step `shutdown`. All goroutines in your code must then end.
	Stop func()

	// Status returns what the node believes. It is called between the Raft's own steps, so it must neither block nor lock.
	// Without it, roles are inferred from calls and replies.
	Status func() Status
	// State returns the state of your own state machine, or a hash of it. All nodes must have the same one after the same index.
	// It is called by [Applied] and [Restored], and may return [UnknownState].
	State func() string
	// DescribesWrites says that every [Write] of a term, a vote, an entry or a snapshot has its meaning with it, such as [Term].
	DescribesWrites bool
	// CountsFromZero says that the first entry of a log has index 0. Reports still count from 1.
	CountsFromZero bool

	// Files says that the Raft keeps its state in files, so that the search tests them with more faults.
	Files Files
	// RealParts names a transport and stores for which the adapter also has stand-ins. It adds the setting "parts", which is
	// "stand_ins" by default and "real" in one of eight random runs. See [Node.HasRealParts].
	RealParts string
	// Lacks names what a Raft that is half done cannot do yet: "commands" or "persistence". No scenario then needs that.
	Lacks []string
	// IsLab says that Timing is only a guess, so that the expectations of scenarios wait as long as a course's tester does.
	IsLab bool
	// CourseFaults limits the search to crashes, partitions, stalls, and lost or late messages. A write then takes no time.
	CourseFaults bool

	// Timing is the Raft's own timing, if it does not follow that of [Node].
	Timing Timing
	// Features and Differences have the names that `seaworthy-go manual node-protocol` lists, such as "pre_vote" and
	// "always_noop". The features that follow from the functions above are added.
	Features, Differences []string
	// EndsRequests says that every call of the functions above returns, at the latest once the cluster has recovered.
	EndsRequests bool
	// EndsHeartbeats says that a node sends no AppendEntries after its leadership, and no heartbeat to a member that it has
	// removed. It needs Status.
	EndsHeartbeats bool
	// StartsElections says that every voter starts an election when it hears from no node. It needs Status.
	StartsElections bool
	// Drills names those of `seaworthy-go manual steps` that the Raft passes, such as "transfer". The search draws them.
	Drills []string
	// Settings are choices that scenarios can make, and that the search varies.
	Settings []Setting
	// Bugs are mistakes that --mutation can switch on, to see that the search finds them.
	Bugs []Bug
}

// Files is a kind of file system. `seaworthy-go manual fault-model` describes what a crash keeps.
type Files int

// The kinds of file system.
const (
	NoFiles     Files = iota // The Raft needs no files after a crash.
	CommonFiles              // The sync of a file also stores its new name, which ext4, XFS and Btrfs all do.
	StrictFiles              // Only the sync of its directory does, which is all that POSIX promises.
)

// Timing has the intervals of a Raft.
type Timing struct {
	// Heartbeat is the time between two heartbeats.
	Heartbeat time.Duration
	// ElectionMin and ElectionMax bound the random election timeout.
	ElectionMin, ElectionMax time.Duration
}

// Setting is a choice among values. The first one is the default.
type Setting struct {
	Name   string
	Values []string
}

// Bug is an injected bug, with one sentence about it.
type Bug struct {
	Name, Description string
}

// Status is what a node believes about itself.
type Status struct {
	// Term is its current term.
	Term int
	// Leads and Campaigns say that it is the leader or a candidate.
	Leads, Campaigns bool
	// Commit is its commit index. It is used only with [Program.DescribesWrites].
	Commit int
}

// Change is a kind of change to the configuration.
type Change int

// The kinds of change.
const (
	AddVoter   Change = iota // Adds a voter, or promotes a learner.
	AddLearner               // Adds a learner, or demotes a voter.
	Remove                   // Removes a member.
)

// The errors that say that a request has no effect.
var (
	ErrNotLeader = errors.New("the node does not lead")
	ErrBusy      = errors.New("the node cannot take the request now")
)

// Node is what a node knows when it starts.
type Node struct {
	// ID is its number. The nodes are numbered from 0 to Count-1.
	ID, Count int
	// Voters and Learners are the first configuration. A node in neither list waits to be added.
	Voters, Learners []int

	// Timing and the next fields are the scenario's options. A Raft follows those whose features it declares.
	Timing
	PreVote, CheckQuorum, NoopOnElection bool
	EntriesPerAppend                     int
	// SnapshotAfter is the number of applied entries between two snapshots, or 0 for none. SnapshotKeep entries stay in the log.
	SnapshotAfter, SnapshotKeep int
	// CallTimeout is the time after which a [Call] fails, for a transport of your own.
	CallTimeout time.Duration

	// Settings has the value of each of [Program.Settings].
	Settings map[string]string
	// Bug is the name of the injected bug, or empty.
	Bug string
}

// HasRealParts returns whether the node must use [Program.RealParts].
func (n Node) HasRealParts() bool { return n.Settings["parts"] == "real" }

// Peers returns the voters other than this node.
func (n Node) Peers() []int {
	var peers []int
	for _, voter := range n.Voters {
		if voter != n.ID {
			peers = append(peers, voter)
		}
	}
	return peers
}

// program is what was registered.
var program Program

// Register makes a Raft the one that the simulator runs. Call it once, in an init function.
func Register(p Program) {
	switch {
	case program.Start != nil:
		panic("sim.Register was called twice: for " + program.Name + " and for " + p.Name)
	case p.Start == nil || p.Propose == nil:
		panic("sim.Register needs Program.Start and Program.Propose")
	case p.Change != nil && !p.DescribesWrites:
		panic("Program.Change needs Program.DescribesWrites, which shows the configurations")
	case (p.EndsHeartbeats || p.StartsElections) && p.Status == nil:
		panic("Program.EndsHeartbeats and Program.StartsElections need Program.Status, which shows the role")
	}
	if p.Version == "" {
		p.Version = "0"
	}
	if p.RealParts != "" {
		p.Settings = append(slices.Clip(p.Settings), Setting{Name: "parts", Values: []string{"stand_ins", "real"}})
	}

	program = p
	host.Handle(receive, reportStatus)
}

// Stall marks a point at which the simulator may stall the goroutine. Locks, calls, writes and applies are such points already.
func Stall() { host.Point() }

// Watch begins a call that must return, and returns the function that ends it. The run fails with the name and the stack of the
// call if that takes longer than limit. Time does not count while the node is paused, waits for its disk or has a stall.
func Watch(name string, limit time.Duration) (end func()) {
	lastNumber++
	number := lastNumber
	host.Position()
	emit(frame(fromWatch, 3).Number(number).Text(name).Number(int(limit)))
	return func() { emit(frame(fromWatch, 1).Number(number)) }
}
