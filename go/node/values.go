package node

import (
	"encoding/json"
	"math"
	"slices"
	"time"
)

// An ID is the number of a node. Nodes count from 0, or from 1 with [IDsFromOne].
type ID = uint64

// None stands for no node. With [IDsFromOne], 0 does so too.
const None ID = math.MaxUint64

// An Entry of the log holds a command, or a complete configuration, or neither. Entries count from 1.
type Entry struct {
	Term uint64 `json:"term"`
	// Command is nil unless the entry is a command. An empty command is not nil.
	Command       []byte         `json:"command,omitzero"`
	Configuration *Configuration `json:"configuration,omitempty"`
	// Fields is any JSON value that the node wants back with the entry after a restart.
	Fields json.RawMessage `json:"fields,omitempty"`
}

// A Configuration is the set of voters and learners.
type Configuration struct {
	Voters   []ID `json:"voters"`
	Learners []ID `json:"learners,omitempty"`
	// Outgoing has the old voters of a joint configuration, and LearnersNext those of them that become learners.
	Outgoing     []ID `json:"outgoing,omitempty"`
	LearnersNext []ID `json:"learners_next,omitempty"`
	// AutoLeave is true if the leader leaves the joint configuration by itself.
	AutoLeave bool `json:"auto_leave,omitempty"`
}

// IsJoint reports whether the configuration has two sets of voters.
func (c *Configuration) IsJoint() bool { return len(c.Outgoing) > 0 }

// IsVoter reports whether a node votes in either set.
func (c *Configuration) IsVoter(id ID) bool {
	return slices.Contains(c.Voters, id) || slices.Contains(c.Outgoing, id)
}

// Contains reports whether a node is a voter or a learner.
func (c *Configuration) Contains(id ID) bool { return c.IsVoter(id) || slices.Contains(c.Learners, id) }

// A Snapshot is the state machine after the entry at Index.
type Snapshot struct {
	Index         uint64         `json:"index"`
	Term          uint64         `json:"term"`
	Configuration *Configuration `json:"configuration"`
	// Data is that of [SnapshotTaken]. It is not nil.
	Data []byte `json:"data"`
}

// Start is what a node starts with: its settings and the contents of its disk.
type Start struct {
	ID ID `json:"id"`
	// Configuration is the one that the cluster was founded with. The snapshot and the log may hold later ones.
	Configuration *Configuration `json:"configuration"`
	Options       Options        `json:"options"`
	// Seed is for the node's own randomness.
	Seed uint64 `json:"seed"`
	Term uint64 `json:"term"`
	// Vote is [None] if the node has not voted, or 0 with [IDsFromOne].
	Vote ID `json:"vote"`
	// Snapshot is the latest one, or nil. The state machine already holds it.
	Snapshot *Snapshot `json:"snapshot"`
	// Entries is the log after BaseIndex and BaseTerm. Both are 0 until the log is compacted.
	Entries   []Entry `json:"entries"`
	BaseIndex uint64  `json:"base_index"`
	BaseTerm  uint64  `json:"base_term"`
	// Metadata is the last durable [Write.Metadata] as JSON, or null.
	Metadata json.RawMessage `json:"metadata"`
	// Settings has the value of each setting of the [Declaration].
	Settings map[string]string `json:"settings"`
}

// Options are the settings under `raft` in `seaworthy manual scenario-reference`. A limit of 0 means none.
//
// Every node follows the first two. It follows each of the others if it declares the [Feature] for it.
type Options struct {
	Heartbeat time.Duration `json:"heartbeat_ns"`
	// ElectionTimeout has the shortest and the longest timeout.
	ElectionTimeout [2]time.Duration `json:"election_timeout_ns"`

	// With [Ticks], these say how long a tick is, and how to configure the library.
	Tick           time.Duration `json:"tick_ns"`
	HeartbeatTicks int           `json:"heartbeat_ticks"`
	ElectionTicks  int           `json:"election_ticks"`

	NoopOnElection      bool          `json:"noop_on_election"`
	PreVote             bool          `json:"pre_vote"`
	CheckQuorum         bool          `json:"check_quorum"`
	Priority            int64         `json:"priority"`
	ForwardProposals    bool          `json:"forward_proposals"`
	StepDownOnRemoval   bool          `json:"step_down_on_removal"`
	LeaseReads          bool          `json:"lease_reads"`
	ClockDriftMaxPPM    uint64        `json:"clock_drift_max_ppm"`
	BatchDelay          time.Duration `json:"batch_delay_ns"`
	ApplyWindow         uint64        `json:"apply_window"`
	SnapshotKeep        uint64        `json:"snapshot_keep"`
	CatchUpKeep         uint64        `json:"catch_up_keep"`
	SnapshotChunkBytes  uint64        `json:"snapshot_chunk_bytes"`
	EntriesPerAppendMax uint64        `json:"entries_per_append_max"`
	BytesPerAppendMax   uint64        `json:"bytes_per_append_max"`
	InFlightMessagesMax uint64        `json:"in_flight_messages_max"`
	InFlightBytesMax    uint64        `json:"in_flight_bytes_max"`
	UncommittedBytesMax uint64        `json:"uncommitted_bytes_max"`
	UnappliedEntriesMax uint64        `json:"unapplied_entries_max"`
}
