package node

// A Declaration names an implementation, and says what it can do.
type Declaration struct {
	// Name and Version have 1 to 64 letters, digits and `. _ + -` each. Reports show them as name@version.
	Name        string       `json:"name"`
	Version     string       `json:"version"`
	Features    []Feature    `json:"features,omitempty"`
	Differences []Difference `json:"differences,omitempty"`
	Conventions []Convention `json:"conventions,omitempty"`
	// Pipelining promises that nodes share no state, not even a random generator. `fuzz` then mixes several runs, which is faster.
	Pipelining bool `json:"pipelining,omitempty"`
	// Settings has the values of each setting of the node's own, the default first. The search varies them: see [Start].
	Settings map[string][]string `json:"settings,omitempty"`
	// Operations names the calls that an application may make at any time. The search mixes them in as [Administer].
	Operations []string `json:"operations,omitempty"`
	// Drills names those of `seaworthy manual steps` that the node passes, such as "requests". The search draws them.
	Drills []string `json:"drills,omitempty"`
}

// A Feature is something that a node can do beyond elections and replication. Seaworthy uses only the declared ones.
type Feature string

// These features promise that the node follows the field of [Options] with a similar name.
const (
	OptionalNoop     Feature = "optional_noop"
	PreVotes         Feature = "pre_vote"
	CheckQuorum      Feature = "check_quorum"
	Priority         Feature = "priority"
	ForwardProposals Feature = "forward_proposals"
	ApplyWindow      Feature = "apply_window"
	CatchUpKeep      Feature = "catch_up_keep"
	LeaseReads       Feature = "lease_reads"
	LeadAfterRemoval Feature = "lead_after_removal" // It follows StepDownOnRemoval.
	SnapshotChunks   Feature = "snapshot_chunks"
	BatchDelay       Feature = "batch_delay"
	EntriesPerAppend Feature = "entries_per_append"
	BytesPerAppend   Feature = "bytes_per_append"
	InFlightMessages Feature = "in_flight_messages"
	InFlightBytes    Feature = "in_flight_bytes"
	UncommittedBytes Feature = "uncommitted_bytes"
	UnappliedEntries Feature = "unapplied_entries"
)

// These features promise that the node handles an event.
const (
	Transfers            Feature = "transfer"              // [Transfer]
	ForgetsLeader        Feature = "forget_leader"         // [ForgetLeader]
	SendsSnapshot        Feature = "send_snapshot"         // [SendSnapshot]
	ReportUnreachable    Feature = "report_unreachable"    // [Unreachable]
	Reads                Feature = "reads"                 // [Read], as the leader
	FollowerReads        Feature = "follower_reads"        // [Read], as a follower too
	ConfigurationChanges Feature = "configuration_changes" // a [Change] of one voter
	JointConsensus       Feature = "joint_consensus"       // a [Change] of several nodes
	ExplicitJoint        Feature = "explicit_joint"        // a [Change] with [Explicit]
	Learners             Feature = "learners"              // a [Change] with [AddLearner]
	Snapshots            Feature = "snapshots"             // [SnapshotTaken] and [Compact]
)

// The other features.
const (
	SetTerm       Feature = "set_term"        // The node takes a message's term from [Received], not from its body.
	ClockGoesBack Feature = "clock_goes_back" // The node ends its lease when its clock goes back.
	FlowControl   Feature = "flow_control"    // The node asks for the checks of service in every run.
	Drills        Feature = "drills"          // The node asks for drills in `fuzz`.
	HandsOver     Feature = "hand_over"       // [HandOver]
	Refills       Feature = "refill"          // The leader sends its log again to a follower that has lost its data.
	Operations    Feature = "operations"      // The node asks for sizes and operations in `fuzz`.
	RoundTrips    Feature = "round_trips"     // No operation waits for a timer or a needless message.
)

// A Difference is a legal way to differ from the built-in node. The checks accept only the declared ones.
type Difference string

// The differences.
const (
	ConfigurationOnApply Difference = "configuration_on_apply" // A configuration takes effect when it is applied.
	AlwaysNoop           Difference = "always_noop"            // A new leader always appends an empty entry.
	LateSends            Difference = "late_sends"             // Queued messages leave even after a change of term or role.
	PanicsAfterDataLoss  Difference = "panics_after_data_loss" // The node panics when it notices that durable data is lost.
	InheritedCommitIndex Difference = "inherited_commit_index" // A leader passes on the commit index of an earlier one.
	SlowStart            Difference = "slow_start"             // A new leader refuses requests until a quorum has answered.
	StickyLeader         Difference = "sticky_leader"          // A follower with a leader refuses votes, even without CheckQuorum.
	PausesWithoutQuorum  Difference = "pauses_without_quorum"  // A leader without a quorum refuses proposals and stays leader.
	AlwaysJoint          Difference = "always_joint"           // Even a change of one voter uses a joint configuration.
	AlwaysChecksQuorum   Difference = "always_checks_quorum"   // A leader without a quorum steps down, even without CheckQuorum.
	AlwaysPreVotes       Difference = "always_pre_votes"       // A node asks for pre-votes, even without PreVote.
	Bootstraps           Difference = "bootstraps"             // A cluster begins in term 1, with its configuration at index 1.
	OwnTimers            Difference = "own_timers"             // The node keeps its election timer, and may ignore Campaign.
	StickyUntilTimeout   Difference = "sticky_until_timeout"   // A sticky follower refuses votes until its own election timeout.
	NoEmptyEntries       Difference = "no_empty_entries"       // The log cannot hold an empty entry.
)

// A Convention says how a node works. Seaworthy adapts to it.
type Convention string

// The conventions.
const (
	BlockingStorage  Convention = "blocking_storage"  // Events and later actions wait for each write. No [Durable] comes.
	Ticks            Convention = "ticks"             // The node counts each [Tick], and sets no timers.
	IDsFromOne       Convention = "ids_from_one"      // Nodes count from 1, and 0 means [None].
	FoundingEntry    Convention = "founding_entry"    // Entry 1 holds the founding configuration. Seaworthy supplies it.
	OrderedTransport Convention = "ordered_transport" // Messages come in order and once. [Reconnected] follows a loss.
	LateAnswers      Convention = "late_answers"      // The node answers a [Propose] or a [Change] later, or never.
)
