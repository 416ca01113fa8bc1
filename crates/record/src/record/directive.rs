//! What the runner tells the oracles. It does so only through records, so that a trace alone gives the
//! verdict.

use crate::raft::{Differences, DiskState, EventKind, Hash64, LogState, Protocol, SendLimits, SnapshotFacts};
use crate::record::{Bytes, Recognition, StepResult};
use crate::violation::{Facts, Property, Remarks, RuleId, Violation};
use serde::{Deserialize, Serialize};
use sim_core::{Digest, Encode, ProcessId};
use std::sync::Arc;

/// A statement about the run that comes from no node. It is recorded as
/// [`Note::Directive`](super::Note::Directive) in [`Record::Declared`](sim_core::Record::Declared).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Directive {
    /// The rules for each node, in order. This is the first record of a run, and comes again if they change.
    Rules(Vec<NodeRules>),
    /// The disk of a node is not empty when the run begins.
    InitialDisk {
        /// The node.
        node: ProcessId,
        /// The contents.
        disk: InitialDisk,
    },
    /// These properties no longer fail the run, after a fault that Raft need not survive. They are still
    /// watched.
    Waiver {
        /// The properties.
        properties: Vec<Property>,
        /// The kind of fault.
        cause: Cause,
        /// The fault, in a sentence.
        because: String,
    },
    /// The damage to the disk of a node has changed.
    Damage {
        /// The node.
        node: ProcessId,
        /// The damage from now on.
        damage: Damage,
    },
    /// The disk of a node has lost durable data, so the node may restart with less, or not at all.
    DataLoss {
        /// The node.
        node: ProcessId,
        /// Whether the disk has lost everything.
        is_wiped: bool,
    },
    /// A node is about to start from a disk that may have lost data.
    Contents {
        /// The node.
        node: ProcessId,
        /// What the disk holds.
        disk: InitialDisk,
    },
    /// The cluster no longer relies on what a node has promised, so it restarts as a new node.
    Replaced {
        /// The node.
        node: ProcessId,
    },
    /// All nodes are down, and a new cluster begins with one of them. The disks of the others are empty.
    NewCluster {
        /// The only member.
        node: ProcessId,
        /// The contents of its disk.
        disk: InitialDisk,
        /// The first committed index that the new cluster lacks, if it lacks any.
        lost: Option<u64>,
    },
    /// The disk of a node holds all its durable data again, after an exact backup was restored.
    DataRestored {
        /// The node.
        node: ProcessId,
    },
    /// A backup is made while every disk is intact, so the cluster may return to this moment.
    Backup,
    /// The cluster is as after a power failure at the last [`Self::Backup`]. A node that is up has never
    /// taken part in it.
    Restored,
    /// A recovery is about to undo calls of clients, so their history is checked now.
    HistoryEnds,
    /// The history of client calls begins again, with those that are open.
    NewHistory {
        /// The keys that have a value, by name.
        values: Vec<(String, Bytes)>,
    },
    /// The cluster is recovered: the waivers for lost data end.
    WaiversEnd,
    /// An invariant of a Rust test does not hold after the last event.
    Found(Violation),
    /// The runner has found a violation of a waived property.
    Tolerated(Violation),
    /// The runner has found a breach of a rule that is harmless, and that the rules for the node allow.
    Noted(Violation),
    /// The host has asked a leader to send data to a follower once more.
    RepeatAllowed {
        /// The follower.
        follower: ProcessId,
    },
    /// A step does something to a node that no other record shows, and that changes what the node may do.
    Intervention {
        /// The node.
        node: ProcessId,
        /// What the step does.
        kind: Intervention,
    },
    /// A step is about to propose a command, in a cluster that limits its uncommitted bytes.
    CommandSize {
        /// The hash of the command.
        command: Hash64,
        /// Its size.
        bytes: u64,
    },
    /// A step of the scenario is not done. Other steps have no such record.
    StepEnded {
        /// The path of the step: `steps[3].then[0]`.
        step: String,
        /// Its result.
        result: StepResult,
    },
    /// The runner has checked a property that no oracle checks.
    Checked(Property),
    /// The cluster is quiet, so the last states that clients have read from these nodes must be equal.
    CompareReplicas(Vec<ProcessId>),
    /// The queue is drained and no consumer holds a message, so those that are missing are lost.
    QueueDrained,
    /// Whether a healed cluster of servers has settled. Until it has, a read may reach a deposed leader, and
    /// proves no lost write. Older traces lack this record, and their last reads count as settled.
    Settled(bool),
    /// The run is over. This is its last record.
    End {
        /// The violation that the runner has found itself: in a step, the liveness check or a drill.
        failure: Option<Violation>,
        /// What the nodes show about the violations that the oracles have found. It is in no digest.
        #[serde(default, skip_serializing_if = "Remarks::is_empty")]
        remarks: Remarks,
    },
}

/// What a step does to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Intervention {
    /// It gives the node a reason to campaign or to step down: a request, an early timer or a report.
    Prompt,
    /// It asks the node to hand over its leadership.
    Transfer,
    /// It runs an operation of the implementation, which may do anything.
    Operation,
    /// It keeps the node's timers from firing.
    HoldTimers,
    /// It lets them run again.
    ReleaseTimers,
    /// It tells the node to stop.
    Shutdown,
}

/// Why properties are waived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// A node restarted from a wiped disk.
    WipedDisk,
    /// A node restarted without data that its disk had reported as durable.
    LyingFsync,
    /// A node restarted without data whose two copies were both damaged.
    DoubleDamage,
    /// The clocks of the nodes do not allow leases.
    Leases,
    /// A node does not report what the checks need.
    MissingReports,
    /// A whole program restarted from files that were damaged.
    DamagedFiles,
    /// A node restarted from a backup.
    OldBackup,
    /// A new cluster was forced from a node that lacked committed entries.
    ForcedCluster,
    /// The scenario names the only properties that fail the run.
    CheckOnly,
    /// A node restarted with other options for leases.
    LeaseOptions,
    /// The options for leases differ between nodes.
    UnevenLeases,
}

impl Cause {
    /// Returns the cause as a noun phrase.
    #[must_use]
    pub const fn phrase(self) -> &'static str {
        match self {
            Self::WipedDisk => "a wiped disk",
            Self::LyingFsync => "an fsync that lied",
            Self::DoubleDamage => "damage to both copies of a write",
            Self::DamagedFiles => "damage to the files of a program",
            Self::OldBackup => "a restored backup",
            Self::ForcedCluster => "a forced new cluster",
            Self::Leases => "clocks that break leases",
            Self::LeaseOptions => "other options for leases",
            Self::UnevenLeases => "leases that differ between nodes",
            Self::MissingReports => "gaps in what the nodes report",
            Self::CheckOnly => "`check_only`",
        }
    }

    /// Returns whether the cause is a disk that has lost durable data.
    #[inline]
    #[must_use]
    pub const fn is_of_disks(self) -> bool {
        matches!(
            self,
            Self::WipedDisk | Self::LyingFsync | Self::DoubleDamage | Self::DamagedFiles | Self::OldBackup
        )
    }

    /// Returns whether the cause is a fault that Raft need not survive.
    #[inline]
    #[must_use]
    pub const fn is_fault(self) -> bool {
        !matches!(self, Self::MissingReports | Self::CheckOnly)
    }
}

/// How one node is checked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRules {
    /// What the node does without reporting it. The properties whose oracles need such reports are waived.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreported: Vec<EventKind>,
    /// How it differs from the Raft paper.
    pub differences: Differences,
    /// What it may send as the leader. `None` if its flow control is not checked.
    pub send_limits: Option<SendLimits>,
    /// The variant of Raft that its steps must follow. `None` if they are not checked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub protocol: Option<Protocol>,
    /// Whether it must keep only the rules that Raft [needs](crate::violation::Necessity). Other breaches are
    /// then notes.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub is_lenient: bool,
    /// For a whole program, what was recognised in it. Its reports are inferred, so it gets no notes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub program: Option<Recognition>,
}

/// The contents of a disk before its node starts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InitialDisk {
    /// The term.
    pub term: u64,
    /// The vote in that term.
    pub vote: Option<ProcessId>,
    /// The snapshot.
    pub snapshot: Option<SnapshotFacts>,
    /// The term and the command of each entry after the snapshot.
    pub log: Vec<(u64, Hash64)>,
}

/// The damage to a disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Damage {
    /// No file is damaged.
    None,
    /// The node may refuse to start, but must not lose data.
    Detectable,
    /// The node may take the damage for the effect of a crash, and lose data.
    Undetectable {
        /// The properties that are waived if it does.
        waives: Vec<Property>,
    },
}

impl Directive {
    /// Returns the end of a run without remarks.
    #[must_use]
    pub fn end(failure: Option<Violation>) -> Self {
        Self::End { failure, remarks: Remarks::default() }
    }

    /// Returns what is known about the nodes, if these are the rules of whole programs.
    #[inline]
    #[must_use]
    pub fn recognition(&self) -> Option<&Recognition> {
        let Self::Rules(nodes) = self else { return None };
        nodes.iter().find_map(|rules| rules.program.as_ref())
    }
}

impl From<&InitialDisk> for DiskState {
    #[inline]
    fn from(InitialDisk { term, vote, snapshot, log: entries }: &InitialDisk) -> Self {
        let mut log = LogState::default();
        if let Some(facts) = snapshot {
            log.install(facts);
        }
        for (term, command) in entries {
            log.push(*term, *command);
        }
        Self { term: *term, vote: *vote, log, snapshot: snapshot.clone().map(Arc::new) }
    }
}

/// Leaves out all sentences, so that rewording one changes no digest.
impl Encode for Directive {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        let some = |node: Option<ProcessId>| node.map_or(0, |node| u64::from(node.0) + 1);
        let bits = |properties: &[Property]| properties.iter().fold(0, |bits, one| bits | 1 << *one as u32);

        match self {
            Self::Rules(nodes) => {
                digest.pair(0, nodes.len() as u64);
                for rules in nodes {
                    rules.encode(digest);
                }
            }
            Self::InitialDisk { node, disk }
            | Self::Contents { node, disk }
            | Self::NewCluster { node, disk, .. } => {
                let InitialDisk { term, vote, snapshot, log } = disk;
                let tag = match self {
                    Self::Contents { .. } => 11,
                    Self::NewCluster { .. } => 13,
                    _ => 1,
                };

                digest.pair(tag | u64::from(node.0) << 8 | some(*vote) << 24, *term);
                digest.pair(u64::from(snapshot.is_some()), log.len() as u64);
                if let Some(facts) = snapshot {
                    facts.encode(digest);
                }
                for (term, command) in log {
                    digest.pair(*term, command.0);
                }
            }
            Self::Waiver { properties, cause, because: _ } => {
                digest.pair(2 | (*cause as u64) << 8, bits(properties))
            }
            Self::DataLoss { node, is_wiped } => {
                digest.pair(8 | u64::from(node.0) << 8, u64::from(*is_wiped))
            }
            Self::Replaced { node } => digest.pair(9, node.0.into()),
            Self::DataRestored { node } => digest.pair(20, node.0.into()),
            Self::Backup => digest.word(21),
            Self::Restored => digest.word(22),
            Self::HistoryEnds => digest.word(23),
            Self::NewHistory { values } => {
                digest.pair(24, values.len() as u64);
                for (_, value) in values {
                    digest.bytes(&value.0);
                }
            }
            Self::WaiversEnd => digest.word(25),
            Self::Tolerated(violation) => digest.pair(10, violation.property as u64),
            Self::Found(violation) => {
                digest.pair(14, violation.property as u64);
                if let Some(Facts::InvariantBroken { name, .. }) = violation.facts.as_deref() {
                    digest.text(name);
                }
            }
            Self::Noted(note) => digest.pair(12, note.property as u64),
            Self::Damage { node, damage } => {
                let (level, waives) = match damage {
                    Damage::None => (0, 0),
                    Damage::Detectable => (1, 0),
                    Damage::Undetectable { waives } => (2, bits(waives)),
                };
                digest.pair(3 | u64::from(node.0) << 8 | level << 24, waives);
            }
            Self::RepeatAllowed { follower } => digest.pair(4, follower.0.into()),
            Self::Intervention { node, kind } => digest.pair(29 | (*kind as u64) << 8, node.0.into()),
            Self::CommandSize { command: _, bytes } => digest.pair(30, *bytes),
            Self::StepEnded { step: _, result } => {
                digest.word(15);
                result.encode(digest);
            }
            Self::Checked(property) => digest.pair(5, *property as u64),
            Self::CompareReplicas(nodes) => {
                digest.pair(26, nodes.len() as u64);
                for node in nodes {
                    digest.word(node.0.into());
                }
            }
            Self::QueueDrained => digest.word(27),
            Self::Settled(has_settled) => digest.pair(28, u64::from(*has_settled)),
            Self::End { failure: None, .. } => digest.word(6),
            Self::End { failure: Some(violation), .. } => {
                digest.pair(
                    7 | (violation.property as u64) << 8 | some(violation.node) << 16,
                    violation.record,
                );
                digest.text(violation.rule_id().map_or("", RuleId::name));
            }
        }
    }
}

/// Leaves out `is_lenient`, so that a run without a note has the same digest when it is checked strictly.
impl Encode for NodeRules {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        let Differences { configuration_on_apply, late_sends, inherited_commit_index, bootstraps } =
            self.differences;
        let has_limits = self.send_limits.is_some();
        let flags = [bootstraps, configuration_on_apply, late_sends, inherited_commit_index, has_limits];
        let unreported = self.unreported.iter().fold(0, |bits, kind| bits | 1 << *kind as u32);
        digest.pair(flags.into_iter().fold(0, |bits, flag| bits << 1 | u64::from(flag)), unreported);
        if let Some(SendLimits { messages, bytes, overdue, message }) = self.send_limits {
            digest.pair(messages, bytes);
            digest.word(overdue.nanos());
            if let Some(most) = message {
                digest.pair(u64::from(most.entries) << 32 | u64::from(most.chunk), most.bytes);
            }
        }
        let unchecked = self.program.iter().flat_map(|program| &program.unchecked);
        for property in unchecked.flat_map(|(properties, _)| properties) {
            digest.word(*property as u64);
        }
    }
}
