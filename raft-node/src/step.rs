//! The inputs and outputs of a step.

use std::sync::Arc;

use crate::entry::{Entries, Entry};
use crate::membership::{BadChange, ChangeRequest, Configuration};
use crate::message::Message;
use crate::payload::Payload;
use crate::storage::{Snapshot, Write};
use crate::types::{LogIndex, NodeId, PersistId, ReadId, RoleKind, Term};

/// An event that a node reacts to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// A message arrived. Messages may be lost, delayed, duplicated and reordered, but not forged.
    Message {
        /// The sender. A node answers senders that it does not know, because it may not know all members yet,
        /// but it counts only the voters that it knows.
        from: NodeId,
        /// The message.
        message: Message,
    },
    /// A timer expired. The node ignores a timer that it no longer needs.
    TimerFired(Timer),
    /// A write is durable. Writes may be reported in any order; one counts as durable when all earlier ones
    /// are. Write 0 is the state that a node [started during a repair](crate::RaftNode::start_repairing).
    Persisted(PersistId),
    /// A client proposes a command. Answered in the same step by [`Output::Accepted`], [`Output::Refused`] or
    /// [`Output::Forwarded`].
    Propose(Payload),
    /// An administrator changes the configuration. Answered in the same step by [`Output::Accepted`] or
    /// [`Output::Refused`].
    Change(ChangeRequest),
    /// Starts an election now, as if the election timer had expired. Ignored by a leader, by a node without a
    /// vote, and by a node that supports a lease.
    Campaign,
    /// Transfers leadership to another voter (thesis §3.10). Refused by a node that does not lead, and if
    /// `to` is not another voter, has not answered for the longest election timeout, or is stuck. Otherwise
    /// the leader tries for the longest election timeout, and refuses proposals meanwhile. After a failed
    /// transfer, it also refuses a node that still lacks an entry that was committed then.
    Transfer {
        /// The new leader.
        to: NodeId,
    },
    /// Transfers leadership to the first of these voters that shows that it can serve: it stores and applies
    /// a new empty entry. The leader takes proposals until then, and waits for the longest election timeout.
    /// Refused if it would refuse a transfer to each of them.
    HandOver {
        /// The nodes that may become the leader.
        among: Vec<NodeId>,
    },
    /// Forgets the leader, so that this node may vote for another. Does not affect timers. Ignored by
    /// leaders, candidates, and nodes with leases (etcd-io/raft `ForgetLeader`).
    ForgetLeader,
    /// A client reads. Answered, now or later, by [`Output::ReadReady`] or [`Output::ReadRefused`]. A
    /// leader without [`crate::Options::check_quorum`] that is cut off answers only when it is back.
    Read {
        /// The id for the answer.
        id: ReadId,
        /// What the answer may rely on.
        mode: ReadMode,
    },
    /// The host took a snapshot of its state machine after it applied everything up to `index`.
    ///
    /// Ignored if `index` is not above the last snapshot, if that index has not been handed out yet, or if
    /// the node does not know the configuration at that index, which can happen to a node that has just
    /// joined.
    Snapshot {
        /// The last applied index.
        index: LogIndex,
        /// The state machine, in the host's own encoding.
        data: Arc<[u8]>,
    },
    /// The state machine has applied everything up to this index. Needed only if
    /// [`crate::Options::needs_applied`].
    Applied(LogIndex),
    /// The host could not reach a node. A leader goes back to probing it.
    Unreachable(NodeId),
    /// Drops the log entries that the latest snapshot covers, except the last `keep` of them, as soon as that
    /// snapshot is durable. Does nothing without a snapshot, or if more entries were dropped already.
    Compact {
        /// How many of these entries to keep.
        keep: u64,
    },
    /// Sends a snapshot to a member even if it needs none. Refused by a node that does not lead, or has no
    /// snapshot.
    SendSnapshot {
        /// The member.
        to: NodeId,
    },
}

/// What a read may rely on (thesis §6.4).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ReadMode {
    /// On a quorum that confirms the leader after the read began.
    #[default]
    Index,
    /// On the leader's clock, if it has a lease (see [`crate::Options::lease_reads`]); otherwise as
    /// [`ReadMode::Index`].
    Lease,
}

/// What the host must do, or may want to know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send a message once, now. Everything that it promises is durable.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: Message,
    },
    /// Make this durable after all earlier writes since the start, then report [`Input::Persisted`].
    Persist {
        /// The id to report.
        id: PersistId,
        /// The write.
        write: Write,
    },
    /// Draw a delay from the range, remember it, and start the timer with it. Replaces a running timer.
    SetTimer {
        /// The timer.
        timer: Timer,
        /// The range of the delay.
        range: TimeoutRange,
    },
    /// Start the timer again with the delay that was last drawn for it.
    RearmTimer(Timer),
    /// Stop the timer, if it is running.
    CancelTimer(Timer),
    /// Apply a committed entry to the state machine. Comes once for each index since the start, in order,
    /// except for those that an installed snapshot covers.
    Apply {
        /// The entry's index.
        index: LogIndex,
        /// The entry.
        entry: Entry,
    },
    /// The command or change of this step is in the leader's log. It is committed if an entry with this index
    /// and term is applied.
    Accepted {
        /// Its index.
        index: LogIndex,
        /// The leader's term.
        term: Term,
    },
    /// The request of this step was refused.
    Refused {
        /// The reason.
        reason: Refusal,
    },
    /// The command of this step was forwarded to the leader. Its arrival is not confirmed.
    Forwarded {
        /// The leader, as far as the node knows.
        to: NodeId,
    },
    /// Replace the state machine by this snapshot. Also comes when a node starts with a snapshot.
    Install {
        /// The snapshot. Its index counts as applied from now on.
        snapshot: Arc<Snapshot>,
    },
    /// Serve a read from the state machine as soon as it has applied everything up to `index`.
    ReadReady {
        /// The read.
        id: ReadId,
        /// An index at or above everything that was committed when the read began.
        index: LogIndex,
    },
    /// This node will not serve the read.
    ReadRefused {
        /// The read.
        id: ReadId,
        /// The reason.
        reason: ReadRefusal,
    },
    /// The node's state in memory changed. Hosts may ignore this.
    Event(Event),
}

/// Why a request was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Refusal {
    /// This node is not the leader.
    NotLeader {
        /// The leader of the current term, if the node knows it.
        leader: Option<NodeId>,
    },
    /// The leader is transferring its leadership.
    Transferring,
    /// Too many bytes are uncommitted; see [`crate::Options::uncommitted_bytes_max`].
    TooMuchUncommitted,
    /// An earlier configuration change is not committed yet (thesis §4.1).
    ChangePending,
    /// The leader has not committed an entry of its own term yet, so it may not know of a change that another
    /// leader started (Ongaro, raft-dev, July 2015).
    NoCommitInTerm,
    /// The change is invalid for the current configuration.
    BadChange(BadChange),
    /// Leadership can be transferred only to another voter.
    NotAVoter(NodeId),
    /// A snapshot can be sent only to another member.
    NotAMember(NodeId),
    /// There is no snapshot yet.
    NoSnapshot,
    /// The state machine lags too far behind; see [`crate::Options::unapplied_entries_max`].
    TooMuchUnapplied,
    /// The node cannot take the request now, for a reason not named here. The built-in node never says this.
    Busy,
    /// No node that may become the leader answers and makes progress.
    NoSuccessor,
}

/// Why a read will not be served.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ReadRefusal {
    /// The node knows no leader.
    NoLeader,
    /// The leader lost its leadership before it could confirm the read.
    LeaderLost,
    /// Too many reads are waiting.
    TooMany,
    /// The follower is receiving a snapshot, or its state machine is stuck.
    Behind,
}

/// A change of a node's state in memory, in the order in which it happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The node's role changed, or a candidate started another election. A follower that enters a new term
    /// reports only the term.
    Role {
        /// The new role.
        role: RoleKind,
        /// The current term.
        term: Term,
    },
    /// The node entered a term. It has not voted in it yet.
    Term(Term),
    /// The node voted.
    Vote {
        /// The current term.
        term: Term,
        /// The candidate; the node itself if it campaigns.
        candidate: NodeId,
    },
    /// Entries were added at the end of the log.
    Appended {
        /// The index of the first one.
        first: LogIndex,
        /// The entries.
        entries: Entries,
    },
    /// Entries were removed from the end of the log.
    Truncated {
        /// The index of the first removed entry.
        from: LogIndex,
    },
    /// The node learned that everything up to this index is committed.
    Committed(LogIndex),
    /// Another configuration is in force. Its entry was appended, the entry of a later one was removed, it
    /// came with a snapshot, or the node started with it.
    Membership {
        /// The index of its entry; zero for the initial configuration, and the snapshot's index if it came
        /// with a snapshot.
        index: LogIndex,
        /// The configuration.
        membership: Arc<Configuration>,
    },
    /// The node accepted a snapshot of its own state machine.
    SnapshotTaken {
        /// The index of the last entry that it covers.
        index: LogIndex,
        /// The term of that entry.
        term: Term,
    },
    /// The node installed a leader's snapshot. Everything up to `index` is committed and applied, and the log
    /// is empty and starts there.
    ///
    /// Uncommitted entries of the old log were reported as [`Event::Truncated`] before. A node that has the
    /// snapshot's last entry keeps its log, and installs nothing.
    SnapshotInstalled {
        /// The index of the last entry that it covers.
        index: LogIndex,
        /// The term of that entry.
        term: Term,
    },
    /// Entries were dropped from the start of the log in memory.
    Compacted {
        /// The index before the first remaining entry.
        base: LogIndex,
    },
}

/// The timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Timer {
    /// Expires when a follower or candidate should start an election (Raft §5.2).
    Election,
    /// Expires when a leader should send heartbeats.
    Heartbeat,
    /// Expires when a leader should send its batched proposals; see [`crate::Options::batch_delay_ns`].
    Batch,
}

impl Timer {
    /// Every timer, in the order of their numbers.
    pub const ALL: [Self; 3] = [Self::Election, Self::Heartbeat, Self::Batch];

    /// Returns the timer's name, in lower case.
    #[inline]
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Election => "election",
            Self::Heartbeat => "heartbeat",
            Self::Batch => "batch",
        }
    }
}

/// The range from which the host draws a delay uniformly, both ends included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct TimeoutRange {
    /// The shortest delay in nanoseconds; at least 1.
    pub min_ns: u64,
    /// The longest delay in nanoseconds; at least `min_ns`.
    pub max_ns: u64,
}

/// The list to which steps append their outputs. The host empties it.
pub type Outputs = Vec<Output>;

/// Makes room for one output. The compiler then builds the next one in place, with no copy from the stack.
#[inline(always)]
pub(crate) fn make_room(out: &mut Outputs) {
    // A loop, because its condition is what the compiler must know.
    while out.len() == out.capacity() {
        out.reserve(1);
    }
}

#[cfg(test)]
mod tests {
    use super::{Input, Output, Timer};

    #[test]
    fn inputs_and_outputs_are_small() {
        assert!(size_of::<Output>() <= 88, "{}", size_of::<Output>());
        assert!(size_of::<Input>() <= 80, "{}", size_of::<Input>());
    }

    #[test]
    fn every_timer_has_a_name() {
        assert_eq!(Timer::ALL.map(Timer::name), ["election", "heartbeat", "batch"]);
    }
}
