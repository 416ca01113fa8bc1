//! The types of the fields of [`Facts`](super::Facts).
//! Files and signatures store the names of their variants.

use crate::raft::{Hash64, LogState, Members, SnapshotFacts};
use serde::{Deserialize, Serialize};
use sim_core::{ProcessId, VirtualTime};

/// Declares enums that files store by the names of their variants.
macro_rules! stored {
    ($($item:item)*) => {$(
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case", deny_unknown_fields)]
        $item
    )*};
}

stored! {
    /// The last entry of a log. Of two logs, the one with the greater end is more up to date (Raft §5.4.1).
    #[derive(Copy, PartialOrd, Ord)]
    pub struct LogEnd {
        /// The term of the entry, or 0 for an empty log.
        pub term: u64,
        /// Its index, or 0 for an empty log.
        pub index: u64,
    }

    /// The voters that have done something, among all voters of a configuration.
    pub struct Quorum {
        /// The voters that have done it, in ascending order.
        pub nodes: Vec<ProcessId>,
        /// The number of all voters.
        pub voters: usize,
        /// Whether the configuration is joint.
        pub joint: bool,
    }

    /// Why a term has a second leader.
    pub enum SecondLeader {
        /// A node voted for both.
        VotedTwice {
            /// That node.
            voter: ProcessId,
            /// The candidates, in the order of its votes.
            candidates: [ProcessId; 2],
            /// Whether it restarted in between.
            restarted: bool,
        },
        /// These leaders had only these votes.
        TooFewVotes(Vec<(ProcessId, Quorum)>),
    }

    /// A log entry that differs from another one.
    pub struct EntryFacts {
        /// Its term.
        pub term: u64,
        /// The hash of its command or configuration.
        pub command: Hash64,
        /// What it holds, as a noun phrase, if a node still had the entry when the run ended.
        pub text: Option<String>,
    }

    /// How a log, a snapshot or a configuration differs from another one. `own` is that of the node.
    #[expect(missing_docs, reason = "the sentence of each variant explains its fields")]
    pub enum Mismatch {
        /// One log continues the other. They end at these indexes.
        Lengths { own: u64, other: u64 },
        /// The entries at `index` have these terms. `entries` has both if they are known, the node's first.
        Terms {
            index: u64,
            own: u64,
            other: u64,
            #[serde(default, skip_serializing_if = "Option::is_none")]
            entries: Option<Box<[EntryFacts; 2]>>,
        },
        /// The entries at `index` have the same term, but different commands. Older files lack `entries`.
        Commands {
            index: u64,
            #[serde(default, skip_serializing_if = "Option::is_none")]
            entries: Option<Box<[EntryFacts; 2]>>,
        },
        /// Entries differ of which only a hash is left.
        Entries,
        /// The state machines have these hashes.
        States { own: Hash64, other: Hash64 },
        /// These are the configurations.
        Configurations { own: Box<Members>, other: Box<Members> },
        /// Only one of two joint configurations is left automatically.
        AutoLeave,
    }

    /// What is known about a failed predicate besides its reason, which is fixed: signatures quote it.
    #[derive(Default)]
    pub struct Detail {
        /// A better wording of the reason.
        pub text: Option<String>,
        /// Whether a number was above its bounds.
        pub is_too_high: bool,
        /// The predicate as a clause, such as "node 2 is a follower". Older files lack it.
        pub expected: Option<String>,
        /// If the whole predicate is a negation, the clause that must not hold.
        pub unwanted: Option<String>,
    }

    /// What a disk held in place of a vote.
    pub enum DiskVote {
        /// A vote for this node in that term.
        OtherVote(ProcessId),
        /// No vote in that term.
        NoVote,
        /// This lower term.
        OlderTerm(u64),
    }

    /// How a node dropped entries.
    pub enum LogChange {
        /// It truncated its log.
        Truncate,
        /// It appended in the middle of its log.
        Overwrite,
        /// It installed a snapshot.
        Install,
    }

    /// What a node did with a configuration.
    pub enum NodeAction {
        /// It became a candidate or leader.
        Election,
        /// It committed as leader.
        Commit,
    }

    /// Where a node has a snapshot from.
    pub enum SnapshotSource {
        /// It took it.
        Taken,
        /// It installed the leader's.
        Installed,
    }

    /// The indexes of a node, in the order that they must have.
    pub enum Mark {
        /// The last compacted index.
        Compacted,
        /// The index of the snapshot.
        Snapshot,
        /// The last applied index.
        Applied,
        /// The commit index.
        Committed,
        /// The last index of the log.
        Last,
    }

    /// What the liveness check waits for.
    pub enum Goal {
        /// A leader that all nodes follow.
        Elect,
        /// The leader appends a command.
        Accept,
        /// The command is committed, all nodes agree, and all clients have answers.
        Commit,
        /// One leader stays.
        KeepLeader,
        /// The nodes send only heartbeats.
        Idle,
        /// A follower that is a program goes on after it has installed a snapshot.
        Install,
        /// It does so although its log was in conflict with the snapshot.
        Discard,
        /// The leader serves a ReadIndex read.
        Read,
        /// The leader serves a lease read.
        LeaseRead,
        /// Each follower serves a read.
        FollowerRead,
        /// A command for a follower is committed.
        Forward,
        /// A membership change is committed.
        Change,
        /// A leadership transfer starts an election.
        Transfer,
        /// All nodes apply the leader's log without a new command.
        Agree,
    }

    /// What an idle node keeps.
    pub enum Kept {
        /// Entries in memory after a snapshot.
        EntriesInMemory,
        /// Entries on disk after a snapshot.
        EntriesOnDisk,
        /// Unanswered reads.
        Reads,
        /// Client sessions.
        Sessions,
        /// Bytes in memory besides the log, the snapshot and the state machine.
        BytesInMemory,
        /// Bytes in the log file.
        BytesInLog,
        /// Bytes in the second copy of the newest writes.
        BytesInTail,
        /// Bytes in the snapshot file.
        BytesInSnapshot,
        /// Applied entries that no snapshot covers.
        EntriesSinceSnapshot,
        /// Requests of clients that wait for their command.
        Requests,
        /// Committed entries that wait for the state machine.
        EntriesToApply,
    }

    /// What a leader sends to a follower.
    pub enum Data {
        /// Log entries.
        Entries,
        /// A chunk of a snapshot.
        Chunk,
    }

    /// A limit of flow control.
    pub enum Limit {
        /// The option `in_flight_messages`.
        Messages,
        /// The option `in_flight_bytes`.
        Bytes,
        /// The option `entries_per_append`.
        EntriesPerAppend,
        /// The option `bytes_per_append`.
        BytesPerAppend,
        /// The option `snapshot_chunk`.
        SnapshotChunk,
    }

    /// How a node responded to the request of a step.
    pub enum Response {
        /// It is down.
        Down,
        /// It is paused.
        Paused,
        /// It did not reply at once.
        Silent,
        /// It accepted the request.
        Accepted,
        /// It forwarded the request.
        Forwarded,
        /// It refused the request, for this reason.
        Refused(String),
    }
}

/// The kind of a wrong answer, as far as the history shows it. The gravest comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Anomaly {
    /// A call finds a write that its client has reported as without effect.
    RefusedWrite,
    /// A write is missing at the end, or the server has gone on from a position before it.
    LostWrite,
    /// A call finds a value that no client has written to that key.
    InventedValue,
    /// A call misses a write that a crash may have lost, or that was seen but never acknowledged. No later
    /// call shows whether that write still existed.
    MissingWrite,
    /// The revisions that calls or watches name contradict the order of the calls.
    WrongRevision,
    /// A transaction has not read and written at one instant.
    BrokenTransaction,
    /// A compare-and-swap has not read and written at one instant.
    BrokenSwap,
    /// A user has a permission that was withdrawn, or lacks one that was granted.
    WrongPermission,
    /// A range does not show the store at one instant of its call.
    BrokenRange,
    /// A read misses a write, and nothing suggests that this write is lost.
    StaleRead,
}

/// A write that has had no effect, according to its client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RefusedWrite {
    /// The record that begins the call.
    pub record: u64,
    /// The call, in words.
    pub call: String,
    /// The error of the client. `None` if it has reported that a comparison failed.
    pub error: Option<String>,
}

/// A position of a stream, as a client saw it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sighting {
    /// The record that begins the call, or that of the watch.
    pub record: u64,
    /// When the client saw it.
    pub at: VirtualTime,
    /// The node that the client asked.
    pub node: Option<ProcessId>,
    /// The position. 0 if the server names none.
    pub position: u64,
    /// The entry there, if the client wrote or saw it.
    pub content: Option<String>,
}

impl Quorum {
    /// Collects the voters for which `holds` is true.
    #[cold]
    #[must_use]
    pub fn of(members: &Members, holds: impl Fn(ProcessId) -> bool) -> Self {
        let voters = members.all_voters();
        let nodes = voters.iter().copied().filter(|voter| holds(*voter)).collect();
        Self { nodes, voters: voters.len(), joint: members.is_joint() }
    }
}

impl Mismatch {
    /// Returns the first difference between two logs, or `None` if they are equal.
    #[cold]
    #[inline]
    #[must_use]
    pub fn of_logs(own: &LogState, other: &LogState) -> Option<Self> {
        let mut shared = own.base().max(other.base())..=own.last_index().min(other.last_index());
        let Some(index) = shared.find(|index| own.prefix_at(*index) != other.prefix_at(*index)) else {
            let own = own.last_index();
            let other = other.last_index();
            return (own != other).then_some(Self::Lengths { own, other });
        };
        Some(Self::of_entries(index, own, other.get(index).map(|cell| (cell.term, cell.command))))
    }

    /// Compares the entry at `index` with the term and the command of another one.
    #[inline]
    #[must_use]
    pub fn of_entries(index: u64, own: &LogState, other: Option<(u64, Hash64)>) -> Self {
        Self::of_known_entries(index, own, other).unwrap_or(Self::Entries)
    }

    /// Does the same, but returns `None` unless both entries exist and differ.
    #[cold]
    #[must_use]
    pub fn of_known_entries(index: u64, own: &LogState, other: Option<(u64, Hash64)>) -> Option<Self> {
        let (own, other) = own.get(index).map(|cell| (cell.term, cell.command)).zip(other)?;
        (own != other).then(|| Self::of_contents(index, own, other))
    }

    /// Contrasts two entries, each given by its term and its command.
    #[cold]
    #[must_use]
    pub fn of_contents(index: u64, own: (u64, Hash64), other: (u64, Hash64)) -> Self {
        let both = [own, other].map(|(term, command)| EntryFacts { term, command, text: None });
        let entries = Some(Box::new(both));
        if own.0 == other.0 {
            Self::Commands { index, entries }
        } else {
            Self::Terms { index, own: own.0, other: other.0, entries }
        }
    }

    /// Returns the two entries that differ, with their index, if both are known.
    pub(super) fn entries_mut(&mut self) -> Option<(u64, &mut [EntryFacts; 2])> {
        let (Self::Terms { index, entries, .. } | Self::Commands { index, entries }) = self else {
            return None;
        };
        Some((*index, entries.as_deref_mut()?))
    }

    /// Adds the text of two entries that differ. `text_of` gets an index and the hash of a command.
    pub fn name_entries(&mut self, text_of: &dyn Fn(u64, Hash64) -> Option<String>) {
        let Some((index, entries)) = self.entries_mut() else { return };
        for entry in entries {
            entry.text = text_of(index, entry.command);
        }
    }

    /// Returns the first difference between two snapshots at the same index, or `None` if there is none.
    #[inline]
    #[must_use]
    pub fn of_snapshots(own: &SnapshotFacts, other: &SnapshotFacts) -> Option<Self> {
        if own.index != other.index || own == other {
            None
        } else if own.term != other.term {
            Some(Self::Terms { index: own.index, own: own.term, other: other.term, entries: None })
        } else if own.members != other.members {
            Some(Self::of_configurations(&own.members, &other.members))
        } else if own.joint_entry != other.joint_entry {
            Some(Self::AutoLeave)
        } else if own.state != other.state {
            Some(Self::States { own: own.state, other: other.state })
        } else {
            Some(Self::Entries)
        }
    }

    /// Describes two configurations that differ.
    #[cold]
    #[must_use]
    pub fn of_configurations(own: &Members, other: &Members) -> Self {
        Self::Configurations { own: Box::new(own.clone()), other: Box::new(other.clone()) }
    }
}

/// What has left a run without a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Hindrance {
    /// A node has met a limit of the simulator, or may have.
    Node,
    /// This client has ended, or has broken its protocol.
    Client(ProcessId),
    /// A replay has given another run.
    Replay,
    /// The server configuration contains a mistake.
    #[serde(rename = "table")]
    Config,
    /// A trial has used up the events that its search allows it.
    TrialLimit,
    /// A Raft event of a server is invalid or missing.
    Events,
    /// Two processes of a server's run have exchanged far more messages than time and calls explain.
    MessageFlood,
    /// A node has printed far more Raft events than time and calls explain.
    EventFlood,
    /// A real file that the programs read has changed on the host, or is gone.
    Host,
}
