//! The events that an entry can demand before a violation, and the records that show them.

use seaworthy_checker::record::{Members, MessageFacts, Note, ProgramNote, ReadKind, Record, Refusal, Role};
use sim_core::record::MarkKind;
use sim_core::{MessageId, ProcessId};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

macro_rules! events {
    ($($event:ident $name:literal)*) => {
        /// Something that happens to a node. `docs/project-file.md` describes each.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Event {
            $($event,)*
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

/// An `AppendEntries` that a node has received.
#[derive(Clone, Copy)]
struct Append {
    leader: ProcessId,
    term: u64,
    /// The index at which its entries end.
    last: u64,
}

/// What the earlier records say about a node.
#[derive(Default)]
struct NodeState {
    is_leader: bool,
    /// `None` until it reports a configuration.
    is_voter: Option<bool>,
    /// Its configuration, once it reports one.
    members: Members,
    term: u64,
    applied: u64,
    /// The last term in which it was a candidate or the leader.
    own_term: u64,
    /// The term of the entries from each index on.
    terms: BTreeMap<u64, u64>,
    /// The last `AppendEntries` of the highest term, unless a later message may remove entries too. A node
    /// that waits for its disk receives other messages before it handles that one.
    append: Option<Append>,
    /// The indexes that a message has announced as committed beyond its last entry. A program may receive
    /// other messages before it handles that one.
    unchecked: Option<RangeInclusive<u64>>,
    /// The lease reads that have no answer yet.
    lease_reads: BTreeSet<u64>,
}

impl NodeState {
    fn term_at(&self, index: u64) -> Option<u64> {
        self.terms.range(..=index).next_back().map(|(_, term)| *term)
    }
}

/// Finds the events in the records of a run.
#[derive(Default)]
pub(super) struct EventFinder {
    nodes: BTreeMap<ProcessId, NodeState>,
    /// The highest index that any node has appended, for each term that had a candidate.
    last_indexes: BTreeMap<u64, u64>,
    /// The first configuration with voters. Some Rafts have it in their logs.
    founders: Option<Members>,
    has_config_changed: bool,
    /// Whether a step has asked for an election that has not begun.
    is_campaign_forced: bool,
}

impl EventFinder {
    /// Returns the events of the next record. They belong to its process.
    pub(super) fn events(&mut self, record: &Record) -> Vec<Event> {
        if let Some(kind) = record.mark_kind() {
            self.is_campaign_forced = kind == MarkKind::Trigger;
        }
        let Some(process) = record.process() else { return Vec::new() };
        if let Record::Delivered { id, facts: MessageFacts::AppendEntriesAccepted { term, .. } } = record {
            return self.events_of_acknowledgement(id, *term);
        }
        let node = self.nodes.entry(process).or_default();

        let event = match record {
            Record::Noted { note, .. } => return self.events_of_note(process, note),
            Record::Booted { life, .. } => {
                *node = NodeState {
                    terms: core::mem::take(&mut node.terms),
                    term: node.term,
                    ..NodeState::default()
                };
                (*life > 1).then_some(Event::Restart)
            }
            Record::Paused { .. } | Record::Resumed { .. } => Some(Event::Pause),
            Record::WriteFailed { .. } | Record::OperationFailed { .. } => Some(Event::DiskError),
            Record::Sent { facts: MessageFacts::TimeoutNow { .. }, .. } => Some(Event::Transfer),
            Record::Sent { facts: MessageFacts::AppendEntriesRefused { .. }, .. } => {
                Some(Event::AppendRefused)
            }
            Record::Delivered { id, facts } => {
                node.append = match *facts {
                    MessageFacts::AppendEntries { term, prev_index, entries, commit, .. } => {
                        let last = prev_index.saturating_add(entries.into());
                        if commit > last {
                            node.unchecked = Some(last + 1..=commit);
                        }
                        // A node refuses the entries of an earlier term.
                        let of_later_term = node.append.filter(|append| append.term > term);
                        of_later_term.or(Some(Append { leader: id.from, term, last }))
                    }
                    MessageFacts::InstallSnapshot { .. }
                    | MessageFacts::Other { .. }
                    | MessageFacts::Tcp(_) => None,
                    _ => node.append,
                };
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
        let is_old = self.nodes.get(&id.from).is_some_and(|sender| sender.term > term);
        let node = self.nodes.entry(id.to).or_default();

        let is_of_non_voter = node.is_voter.is_some() && !node.members.is_voter(id.from);
        those([
            (Event::Duplicate, id.copy > 0),
            (Event::OldAcknowledgement, is_old),
            (Event::NonVoterAcknowledgement, is_of_non_voter),
        ])
    }

    fn events_of_note(&mut self, process: ProcessId, note: &Note) -> Vec<Event> {
        let node = self.nodes.entry(process).or_default();
        match note {
            Note::Role { role, term } => {
                if matches!(role, Role::Candidate | Role::Leader) {
                    node.own_term = *term;
                    self.last_indexes.entry(*term).or_default();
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
            Note::Term { term } => {
                node.term = *term;
                Vec::new()
            }
            Note::Members { members, .. } => {
                node.members = Members::clone(members);
                if !members.voters.is_empty() {
                    let members: &Members = members;
                    self.has_config_changed |=
                        self.founders.get_or_insert_with(|| members.clone()) != members;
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
                node.terms.split_off(index);
                if node.term_at(*index) != Some(*term) {
                    node.terms.insert(*index, *term);
                }
                // A leader may append its own entry before it handles that message.
                node.unchecked.take_if(|range| range.contains(index) && !node.is_leader);

                let Some(last) = self.last_indexes.get_mut(term).filter(|last| **last < *index) else {
                    return Vec::new();
                };
                *last = *index;
                those([(Event::EntryWithoutLeader, node.own_term != *term)])
            }
            Note::Truncate { from } => {
                let own = node.term_at(*from);
                let is_needless = node.append.is_some_and(|Append { leader, last, .. }| {
                    let sent = self.nodes.get(&leader).and_then(|leader| leader.term_at(*from));
                    *from > last || (own.is_some() && own == sent)
                });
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

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn delivered(facts: &Value) -> Record {
        let id = json!({ "from": 0, "to": 1, "kind": 0, "copy": 0, "ordinal": 0, "epoch": 1 });
        serde_json::from_value(json!({ "delivered": { "id": id, "facts": facts } })).unwrap()
    }

    #[test]
    fn a_truncation_is_needless_even_if_an_unrelated_message_came_before_it() {
        let heartbeat = json!({ "term": 2, "prev_index": 2, "prev_term": 1, "entries": 0, "commit": 0 });
        let stale = json!({ "term": 1, "prev_index": 2, "prev_term": 1, "entries": 5, "commit": 0 });
        let chunk = json!({ "term": 2, "index": 9, "offset": 0, "bytes": 1, "done": true });
        let truncation = Record::Noted { process: ProcessId(1), note: Note::Truncate { from: 3 } };

        for (between, is_needless) in [
            (json!({ "client_request": { "number": 1, "read": false } }), true),
            (json!({ "append_entries_accepted": { "term": 1, "match_index": 2 } }), true),
            (json!({ "append_entries": stale }), true),
            (json!({ "install_snapshot": chunk }), false),
        ] {
            let mut finder = EventFinder::default();
            finder.events(&delivered(&json!({ "append_entries": heartbeat })));
            finder.events(&delivered(&between));

            let events = finder.events(&truncation);
            assert_eq!(events.contains(&Event::NeedlessTruncation), is_needless, "{between}");
        }
    }
}
