//! The events that an entry can demand before a violation, and the records that show them.

use super::conflicts::Conflicts;
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_record::record::{Members, MessageFacts, Note, ProgramNote, ReadKind, Record, Refusal, Role};
use sim_core::record::MarkKind;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{MessageId, ProcessId, Stamp};
use std::ops::RangeInclusive;

macro_rules! events {
    ($($event:ident $name:literal)*) => {
        /// Something that happens to a node. `docs/campaigns.md` describes each.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Event {
            $(#[doc = concat!("The event `", $name, "`.")] $event,)*
        }

        impl Event {
            /// Every event. Those that say most about a cause come first.
            pub const ALL: &[Self] = &[$(Self::$event,)*];

            /// Returns the name in project files and results.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$event => $name,)*
                }
            }
        }
    };
}

events! {
    NeedlessTruncation "needless_truncation"
    CommitBeyondMessage "commit_beyond_message"
    OldSnapshotInstalled "old_snapshot_installed"
    EntryWithoutLeader "entry_without_leader"
    NonVoterCampaign "non_voter_campaign"
    NonVoterAcknowledgement "non_voter_acknowledgement"
    OldAcknowledgement "old_acknowledgement"
    LeaderRemoved "leader_removed"
    LeaseRead "lease_read"
    Transfer "transfer"
    SnapshotInstalled "snapshot_installed"
    SnapshotReceived "snapshot_received"
    DiskError "disk_error"
    Removed "removed"
    SoleVoter "sole_voter"
    ConfigChange "config_change"
    Duplicate "duplicate"
    Truncation "truncation"
    Compaction "compaction"
    Pause "pause"
    Restart "restart"
    Deposed "deposed"
    AppendRefused "append_refused"
    ForcedCampaign "forced_campaign"
    Elected "elected"
    Campaign "campaign"
}

impl Event {
    /// Returns whether nearly every minimal reproduction has it.
    pub(super) const fn is_in_every_run(self) -> bool {
        matches!(self, Self::ForcedCampaign | Self::Elected | Self::Campaign)
    }
}

/// What the earlier records say about a node.
#[derive(Default)]
struct NodeState {
    is_leader: bool,
    /// `None` until it reports a configuration.
    is_voter: Option<bool>,
    /// Its configuration, once it reports one.
    members: Members,
    applied: u64,
    /// The last term in which it was a candidate or the leader.
    own_term: u64,
    /// The indexes that a message has announced as committed beyond its last entry. A program may receive
    /// other messages before it handles that one.
    unchecked: Option<RangeInclusive<u64>>,
    /// The lease reads that have no answer yet.
    lease_reads: SmallSet<u64>,
}

/// Finds the events in the records of a run.
pub(super) struct EventFinder {
    /// The terms and logs before the next record.
    cluster: ClusterState,
    conflicts: Conflicts,
    nodes: SmallMap<ProcessId, NodeState>,
    /// The highest index that any node has appended, for each term that had a candidate.
    last_indexes: SmallMap<u64, u64>,
    /// The first configuration with voters. Some Rafts have it in their logs.
    initial_members: Option<Members>,
    has_config_changed: bool,
    /// Whether a step has asked for an election that has not begun.
    is_campaign_forced: bool,
}

impl EventFinder {
    /// Begins with the disks that the nodes have before the first record.
    pub(super) fn new(cluster: ClusterState) -> Self {
        Self {
            cluster,
            conflicts: Conflicts::default(),
            nodes: SmallMap::new(),
            last_indexes: SmallMap::new(),
            initial_members: None,
            has_config_changed: false,
            is_campaign_forced: false,
        }
    }

    /// Returns the events of the next record. They belong to its process.
    pub(super) fn events(&mut self, stamp: Stamp, record: &Record) -> Vec<Event> {
        let events = self.events_of(record);
        self.conflicts.observe(record, &self.cluster);
        self.cluster.apply(stamp, record);
        events
    }

    /// Returns the term of a node. A crash loses a term that was not durable.
    fn term_of(&self, process: ProcessId) -> u64 {
        self.cluster.node(process).map_or(0, |node| node.term.max(node.durable.term))
    }

    fn events_of(&mut self, record: &Record) -> Vec<Event> {
        if let Some(kind) = record.mark_kind() {
            self.is_campaign_forced = kind == MarkKind::Trigger;
        }
        let Some(process) = record.process() else { return Vec::new() };
        if let Record::Delivered { id, facts: MessageFacts::AppendEntriesAccepted { term, .. } } = record {
            return self.events_of_acknowledgement(id, *term);
        }
        let node = self.nodes.get_or_default(process);

        let event = match record {
            Record::Noted { note, .. } => return self.events_of_note(process, note),
            Record::Booted { life, .. } => {
                *node = NodeState::default();
                (*life > 1).then_some(Event::Restart)
            }
            Record::Paused { .. } | Record::Resumed { .. } => Some(Event::Pause),
            Record::WriteFailed { .. } | Record::OperationFailed { .. } => Some(Event::DiskError),
            Record::Sent { facts: MessageFacts::TimeoutNow { .. }, .. } => Some(Event::Transfer),
            Record::Sent { facts: MessageFacts::AppendEntriesRefused { .. }, .. } => {
                Some(Event::AppendRefused)
            }
            Record::Delivered { id, facts } => {
                if let MessageFacts::AppendEntries { prev_index, entries, commit, .. } = *facts {
                    let last = prev_index.saturating_add(entries.into());
                    if commit > last {
                        node.unchecked = Some(last + 1..=commit);
                    }
                }
                return those([
                    (Event::Duplicate, id.copy > 0),
                    (Event::Transfer, matches!(facts, MessageFacts::TimeoutNow { .. })),
                    (Event::SnapshotReceived, matches!(facts, MessageFacts::InstallSnapshot { .. })),
                ]);
            }
            _ => None,
        };
        Vec::from_iter(event)
    }

    fn events_of_acknowledgement(&mut self, id: &MessageId, term: u64) -> Vec<Event> {
        let is_old = self.term_of(id.from).max(self.term_of(id.to)) > term;
        let node = self.nodes.get_or_default(id.to);

        let is_of_non_voter = node.is_voter.is_some() && !node.members.is_voter(id.from);
        those([
            (Event::Duplicate, id.copy > 0),
            // A deposed leader gets such messages after an ordinary failover, and counts none.
            (Event::OldAcknowledgement, is_old && node.is_leader),
            (Event::NonVoterAcknowledgement, is_of_non_voter),
        ])
    }

    fn events_of_note(&mut self, process: ProcessId, note: &Note) -> Vec<Event> {
        let node = self.nodes.get_or_default(process);
        match note {
            Note::Role { role, term } => {
                if matches!(role, Role::Candidate | Role::Leader) {
                    node.own_term = *term;
                    self.last_indexes.get_or_default(*term);
                }
                let was_leader = core::mem::replace(&mut node.is_leader, *role == Role::Leader);
                let campaigns = matches!(role, Role::Candidate | Role::PreCandidate);
                those([
                    (Event::Elected, node.is_leader),
                    (Event::Deposed, was_leader && !node.is_leader),
                    (Event::Campaign, campaigns),
                    (Event::NonVoterCampaign, campaigns && node.is_voter == Some(false)),
                    (Event::ForcedCampaign, campaigns && core::mem::take(&mut self.is_campaign_forced)),
                ])
            }
            Note::Members { members, .. } => {
                node.members = Members::clone(members);
                if !members.voters.is_empty() {
                    let members: &Members = members;
                    self.has_config_changed |=
                        self.initial_members.get_or_insert_with(|| members.clone()) != members;
                }
                let is_voter = members.is_voter(process);
                let was_voter = node.is_voter.replace(is_voter) == Some(true);
                those([
                    (Event::ConfigChange, self.has_config_changed),
                    (Event::Removed, (was_voter || node.is_leader) && !is_voter),
                    (Event::LeaderRemoved, node.is_leader && !members.voters.contains(&process)),
                    (Event::SoleVoter, members.voters == [process]),
                ])
            }

            Note::Append { index, term, .. } => {
                // A leader may append its own entry before it handles that message.
                node.unchecked.take_if(|range| range.contains(index) && !node.is_leader);

                let Some(last) = self.last_indexes.get_mut(term).filter(|last| **last < *index) else {
                    return Vec::new();
                };
                *last = *index;
                those([(Event::EntryWithoutLeader, node.own_term != *term)])
            }
            Note::Truncate { from } => {
                let is_needless = self.conflicts.is_needless(process, *from, &self.cluster);
                those([(Event::Truncation, true), (Event::NeedlessTruncation, is_needless)])
            }
            Note::Commit { index } => {
                let is_beyond = node.unchecked.as_ref().is_some_and(|range| range.contains(index));
                those([(Event::CommitBeyondMessage, is_beyond)])
            }
            Note::Apply { index, .. } => {
                node.applied = *index;
                Vec::new()
            }

            Note::Installed(snapshot) => {
                let applied = core::mem::replace(&mut node.applied, snapshot.index);
                those([
                    (Event::SnapshotInstalled, true),
                    (Event::OldSnapshotInstalled, snapshot.index <= applied),
                ])
            }
            Note::Program(note) => match **note {
                ProgramNote::Rewound { .. } => vec![Event::SnapshotInstalled, Event::OldSnapshotInstalled],
                ProgramNote::FileFailed(_) => vec![Event::DiskError],
                _ => Vec::new(),
            },
            Note::Compacted { .. } => vec![Event::Compaction],
            Note::Refused { why: Refusal::Transferring, .. } => vec![Event::Transfer],

            Note::ReadAsked { read, kind: ReadKind::Lease } => {
                node.lease_reads.insert(*read);
                Vec::new()
            }
            Note::ReadReady { read, .. } => those([(Event::LeaseRead, node.lease_reads.remove(read))]),
            Note::ReadRefused { read } => {
                node.lease_reads.remove(read);
                Vec::new()
            }
            _ => Vec::new(),
        }
    }
}

/// Returns the events whose condition holds.
fn those<const N: usize>(events: [(Event, bool); N]) -> Vec<Event> {
    events.into_iter().filter_map(|(event, holds)| holds.then_some(event)).collect()
}
