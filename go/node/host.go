package node

import "time"

// A Host takes the actions of one node. Call it only during the node's start and events, and in the order in which things happen.
//
// It copies what it needs, so the node may change any argument after the call.
type Host struct {
	answer *encoder
	none   ID
	now    uint64
	writes uint64
}

// Now returns the node's clock. Faults make it drift and jump.
func (h *Host) Now() time.Duration { return time.Duration(h.now) }

// optional returns nil for no node.
func (h *Host) optional(id ID) *ID {
	if id == None || id == h.none {
		return nil
	}
	return &id
}

// Send sends a message to another node now.
func (h *Host) Send(to ID, message Message) {
	if message.Facts == nil {
		panic("the message has no Facts: use node.Other for a kind that Raft does not have")
	}
	kind, a := message.Facts.kind(), h.answer
	// The message's other fields go into the object of its facts.
	a.action("send").field("to", to).field("message", message.Facts).dropLast()
	a.field("type", kind).field("term", message.Term).field("body", message.Body).field("wire_bytes", uint64(len(message.Body)))
	a.WriteByte('}')
	a.end()
}

// HardState is a term, and the vote in it or [None].
type HardState struct {
	Term uint64
	Vote ID
}

// A Write changes the disk. A field with its zero value changes nothing.
//
// A crash may keep the snapshot and the hard state, and lose the rest.
type Write struct {
	Hard *HardState
	// Snapshot also clears the log if that lacks the snapshot's last entry.
	Snapshot *Snapshot
	// Entries replace the log from the index First on.
	First   uint64
	Entries []Entry
	// Compact drops the entries up to this index.
	Compact uint64
	// Metadata is any other durable state, as a value for [encoding/json.Marshal].
	Metadata any
}

// Persist begins a write, and returns its number. Votes and acknowledgements must wait until [Durable] reports that number,
// unless the node declares [BlockingStorage].
func (h *Host) Persist(write Write) uint64 {
	a := h.answer.action("persist")
	if write.Hard != nil {
		a.field("term", write.Hard.Term).field("vote", h.optional(write.Hard.Vote))
	}
	if write.Snapshot != nil {
		a.field("snapshot", write.Snapshot)
	}
	if write.First != 0 {
		a.field("first", write.First)
	}
	if len(write.Entries) > 0 {
		a.field("entries", write.Entries)
	}
	if write.Compact != 0 {
		a.field("compact", write.Compact)
	}
	if write.Metadata != nil {
		a.field("metadata", write.Metadata)
	}
	a.end()
	h.writes++
	return h.writes
}

// SetTimer starts or restarts a timer. Seaworthy draws the delay from this range.
func (h *Host) SetTimer(timer Timer, shortest, longest time.Duration) {
	h.answer.action("set_timer").field("timer", timer).field("min_ns", shortest).field("max_ns", longest).end()
}

// RearmTimer starts a timer again with its last delay.
func (h *Host) RearmTimer(timer Timer) { h.answer.action("rearm_timer").field("timer", timer).end() }

// CancelTimer stops a timer.
func (h *Host) CancelTimer(timer Timer) { h.answer.action("cancel_timer").field("timer", timer).end() }

// Apply hands a committed entry to the state machine. Apply every entry after the snapshot in order, again after each start.
func (h *Host) Apply(index uint64, entry Entry) {
	h.answer.action("apply").field("index", index).field("entry", entry).end()
}

// Install replaces the state machine by the leader's snapshot. Persist the snapshot afterwards.
func (h *Host) Install(snapshot *Snapshot) {
	h.answer.action("install").field("snapshot", snapshot).end()
}

// RequestSnapshot asks for [SnapshotTaken], which comes if anything was applied since the latest snapshot.
func (h *Host) RequestSnapshot() { h.answer.action("request_snapshot").end() }

// Accept answers that the proposal or change is in the leader's log.
func (h *Host) Accept(index, term uint64) {
	h.answer.action("accept").field("index", index).field("term", term).end()
}

// Forward answers that the node has sent the proposal on to the leader.
func (h *Host) Forward(to ID) { h.answer.action("forward").field("to", to).end() }

// Refuse answers that the request has no effect.
func (h *Host) Refuse(why Refusal) { h.refusal(why).end() }

// RefuseProposal refuses an earlier proposal, with [LateAnswers].
func (h *Host) RefuseProposal(command []byte, why Refusal) {
	h.refusal(why).field("command", command).end()
}

func (h *Host) refusal(why Refusal) *encoder {
	a := h.answer.action("refuse").field("reason", why.reason)
	if why.field != "" {
		a.field(why.field, h.optional(why.node))
	}
	return a
}

// ServeRead serves a read once the entry at index is applied.
func (h *Host) ServeRead(read, index uint64) {
	h.answer.action("serve_read").field("read", read).field("index", index).end()
}

// RefuseRead refuses a read.
func (h *Host) RefuseRead(read uint64) { h.answer.action("refuse_read").field("read", read).end() }

// A Refusal is the reason why a request has no effect.
type Refusal struct {
	reason, field string
	node          ID
}

// NotLeader refuses a request that only a leader takes. The argument is the leader that the node knows of, or [None].
func NotLeader(leader ID) Refusal { return Refusal{"not_leader", "leader", leader} }

// NotAVoter refuses a request whose target must be a voter.
func NotAVoter(target ID) Refusal { return Refusal{"not_a_voter", "node", target} }

// NotAMember refuses a request whose target must be in the configuration.
func NotAMember(target ID) Refusal { return Refusal{"not_a_member", "node", target} }

// The refusals that name no node.
var (
	Busy               = Refusal{reason: "busy"}                 // None of the others fits.
	Transferring       = Refusal{reason: "transferring"}         // A leadership transfer is in progress.
	TooMuchUncommitted = Refusal{reason: "too_much_uncommitted"} // See [Options.UncommittedBytesMax].
	TooMuchUnapplied   = Refusal{reason: "too_much_unapplied"}   // See [Options.UnappliedEntriesMax].
	ChangePending      = Refusal{reason: "change_pending"}       // An earlier change is not complete.
	NoCommitInTerm     = Refusal{reason: "no_commit_in_term"}    // The leader has not committed an entry of its term.
	Joint              = Refusal{reason: "joint"}                // The joint configuration must be left first.
	NotJoint           = Refusal{reason: "not_joint"}            // There is no joint configuration to leave.
	NoVoters           = Refusal{reason: "no_voters"}            // The change would remove all voters.
	TooManyMembers     = Refusal{reason: "too_many_members"}     // The configuration would be too large.
	NoSnapshot         = Refusal{reason: "no_snapshot"}          // There is no snapshot to send.
)
