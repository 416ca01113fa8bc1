//! Finds the records that a violation is about. An explanation lists their events, however long the run is.

use super::requests;
use crate::records::Records;
use crate::words::Words;
use core::cmp::Reverse;
use seaworthy_record::record::wording::{Fields, joined};
use seaworthy_record::record::{Action, BEGINNINGS, MessageFacts, Note, Record, Role};
use seaworthy_record::violation::{Facts, Property, Violation};
use serde_json::Value;
use sim_core::record::MarkKind;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{MessageId, ProcessId, Stamp};

/// How many of the last calls explain a failure of the state machine of a test.
const MACHINE_CALLS_MAX: usize = 12;

/// The nodes, terms, indexes and reads that the facts of a violation name.
struct NamedInFacts {
    nodes: SmallSet<u64>,
    terms: SmallSet<u64>,
    indexes: SmallSet<u64>,
    reads: SmallSet<u64>,
}

impl NamedInFacts {
    /// Goes by the names of the fields, which files store and which thus stay. One name may have two
    /// meanings; then a few events too many are listed.
    fn by(violation: &Violation) -> Self {
        let facts = serde_json::to_value(&violation.facts).unwrap_or(Value::Null);
        let numbers = |fields: &[&str]| fields.iter().filter_map(|field| facts[field].as_u64()).collect();
        let mut nodes: SmallSet<u64> = numbers(&["to", "other", "first", "second", "candidate"]);
        nodes.extend(violation.node.map(|node| u64::from(node.0)));

        Self {
            nodes,
            terms: numbers(&["term", "entry_term", "committed_in"]),
            indexes: numbers(&[
                "index",
                "differs_at",
                "pending",
                "latest",
                "committed",
                "first",
                "durable",
                "base",
            ]),
            reads: numbers(&["read"]),
        }
    }
}

/// Returns the numbers of the decisive records.
pub(super) fn records(
    run: Records<'_>,
    violation: &Violation,
    counted: Option<&QuorumMessages>,
) -> SmallSet<u64> {
    let named = NamedInFacts::by(violation);
    let calls = violation.conflicting_calls();
    let is_about_votes = matches!(violation.property, Property::ElectionSafety | Property::DurableVote);
    let has_racing_appliers =
        run.has_inferred_records() && violation.property == Property::StateMachineSafety;
    let is_named = |process: ProcessId| named.nodes.contains(&process.0.into());

    let mut found = SmallSet::new();
    let mut machine_calls = Vec::new();
    // The first and the last record of each kind, by a name and two numbers.
    let mut first = SmallMap::new();
    let mut last = SmallMap::new();
    let mut open_calls = SmallSet::new();
    let mut cause = None;

    for (Stamp { number, .. }, record) in run.up_to(violation.record) {
        let node = record.process().map_or(0, |process| u64::from(process.0));
        let mut keep_first = |key: (&'static str, u64, u64)| {
            first.get_or_insert(key, *number);
        };
        let mut keep_last = |key: (&'static str, u64, u64)| {
            last.insert(key, *number);
        };
        if BEGINNINGS.contains(&record.kind()) {
            cause = if let Record::Delivered { id, .. } = record { Some(*id) } else { None };
        }

        match record {
            Record::Captioned { kind: MarkKind::Liveness, .. } => keep_first(("end", 0, 0)),
            _ if record.mark_kind().is_some_and(|kind| kind != MarkKind::Check) => keep_last(("step", 0, 0)),
            Record::Panicked { .. } => keep_last(("stop", node, 0)),
            Record::Crashed { process, .. } if is_named(*process) => keep_last(("crash", node, 0)),
            Record::Booted { process, life: 2.. } if is_named(*process) => keep_last(("restart", node, 0)),
            Record::Noted { process, note } => match note {
                Note::StorageFailed { .. } | Note::StorageCorrupt { .. } | Note::InvalidSnapshot { .. } => {
                    keep_last(("stop", node, 0));
                }
                Note::Role { role: Role::Leader, term } => {
                    keep_last(if named.terms.contains(term) {
                        ("term", node, *term)
                    } else {
                        ("leader", 0, 0)
                    });
                    if is_named(*process) {
                        keep_last(("leads", node, 0));
                    }
                }
                Note::Vote { term, candidate } if is_about_votes && named.terms.contains(term) => {
                    keep_first(("vote", node, candidate.0.into()));
                }
                // The mistake may be that of another node than the one that breaks the rule.
                Note::Vote { candidate, .. }
                    if violation.property == Property::LeaderCompleteness && is_named(*candidate) =>
                {
                    keep_last(("elects", node, 0));
                }
                Note::Truncate { from } if named.indexes.range(*from..).next().is_some() => {
                    keep_last(("truncate", node, 0))
                }
                Note::Append { index, term, .. } if named.indexes.contains(index) => {
                    keep_first(("entry", *index, *term));
                    if is_named(*process) {
                        keep_last(("append", node, *index));
                    }
                }
                Note::Commit { index } => {
                    for it in named.indexes.range(..=*index) {
                        keep_first(("commit", *it, 0));
                    }
                }
                Note::Call(call) if calls.contains(number) => {
                    found.insert(*number);
                    open_calls.insert(call.client);
                }
                Note::Call(call) if matches!(call.action, Action::Execute(_) | Action::Query(_)) => {
                    machine_calls.push(*number)
                }
                Note::Return(back) if open_calls.remove(&back.client) => {
                    found.insert(*number);
                }
                _ if !is_named(*process) => {}
                Note::Truncate { .. } => keep_last(("truncate", node, 0)),
                Note::Installed(_) => keep_last(("install", node, 0)),
                // Another goroutine may have applied it, and too early.
                Note::Apply { .. } if has_racing_appliers && *number < violation.record => {
                    keep_last(("apply", node, 0))
                }
                Note::Snapshot(facts) if named.indexes.contains(&facts.index) => {
                    keep_last(("snapshot", node, 0))
                }
                Note::Members { index: 1.., .. } => keep_last(("members", node, 0)),
                Note::ReadAsked { read, .. } if named.reads.contains(read) => keep_last(("read", node, 0)),
                _ => {}
            },
            _ => {}
        }
    }

    if violation.may_come_from_test_machine() {
        found.extend(machine_calls.iter().rev().take(MACHINE_CALLS_MAX).copied());
    }

    // These properties are found after the event that breaks them.
    let is_late = violation.property == Property::Linearizability || violation.is_failed_step();
    let mut messages = SmallSet::new();
    if !is_late && !violation.property.needs_live_end() {
        found.insert(violation.record);
        messages.extend(cause.map(MessageId::original));
    }
    for (number, id, _) in counted.iter().flat_map(|counted| &counted.messages) {
        found.insert(*number);
        messages.insert(id.original());
    }

    let asked = last.get(&("read", violation.node.map_or(0, |node| node.0.into()), 0)).copied();
    for (number, id) in asked.map(|asked| confirmations(run, violation, asked)).unwrap_or_default() {
        found.insert(number);
        messages.insert(id.original());
    }

    for answer in messages.clone() {
        if let Some(request) = requests::behind(run.up_to(violation.record), answer) {
            found.insert(request.number);
            // An old request makes no sense without the event that sent it. For a read, its age is the point.
            messages.extend((request.is_stale || asked.is_some()).then(|| request.id.original()));
        }
    }

    let sends = run
        .up_to(violation.record)
        .iter()
        .filter(|(_, it)| matches!(it, Record::Sent { id, .. } if messages.contains(id)));
    found.extend(sends.map(|(stamp, _)| stamp.number).chain(first.into_values()).chain(last.into_values()));
    found
}

/// Returns the messages that may have confirmed a read which began at the record `asked`: the last one from
/// each other node, with the record of its delivery. Any kind counts, because a library may have its own.
fn confirmations(run: Records<'_>, violation: &Violation, asked: u64) -> Vec<(u64, MessageId)> {
    let mut last = SmallMap::new();
    for (stamp, record) in &run.up_to(violation.record)[run.up_to(asked).len()..] {
        if let Record::Delivered { id, .. } = record
            && Some(id.to) == violation.node
            && id.from.0 < run.nodes
        {
            last.insert(id.from, (stamp.number, *id));
        }
    }
    last.into_values().collect()
}

/// Returns the first record in which a node asks for votes in the last term in which it does.
fn first_request(run: Records<'_>, violation: &Violation, node: ProcessId) -> Option<u64> {
    let requests = run.up_to(violation.record).iter().filter_map(|(stamp, record)| match record {
        Record::Sent { id, facts: MessageFacts::RequestVote { term, .. }, .. } if id.from == node => {
            Some((*term, Reverse(stamp.number)))
        }
        _ => None,
    });
    requests.max().map(|(_, Reverse(first))| first)
}

/// The votes that a new leader had to count, or the acknowledgements for a commit.
pub(super) struct QuorumMessages {
    node: ProcessId,
    /// The committed index; `None` for an election.
    index: Option<u64>,
    /// The last delivery from each sender, with its record.
    messages: Vec<(u64, MessageId, MessageFacts)>,
}

impl QuorumMessages {
    /// Returns `None` if the violation is not about a quorum, or if no record shows what the node received.
    pub(super) fn of(run: Records<'_>, violation: &Violation) -> Option<Self> {
        let (role, index) = match violation.facts.as_deref()? {
            Facts::TooFewVotes { .. } | Facts::TwoLeaders { .. } => (Role::Candidate, None),
            Facts::CommitOfOlderTerm { index, .. } | Facts::CommitWithoutQuorum { index, .. } => {
                (Role::Leader, Some(*index))
            }
            _ => return None,
        };
        let node = violation.node?;

        let counts = |facts: &MessageFacts| match *facts {
            MessageFacts::RequestVoteResponse { granted, .. }
            | MessageFacts::PreVoteResponse { granted, .. } => granted && index.is_none(),
            MessageFacts::AppendEntriesAccepted { match_index: up_to, .. }
            | MessageFacts::InstallSnapshotResponse { index: up_to, installed: true, .. } => {
                index.is_some_and(|index| up_to >= index)
            }
            _ => false,
        };

        run.up_to(violation.record).iter().find(|(_, record)| matches!(record, Record::Delivered { .. }))?;
        // The role of a program can show after the first votes have arrived.
        let campaign =
            if run.has_inferred_records() { Some(first_request(run, violation, node)?) } else { None };

        let mut last = SmallMap::new();
        for (stamp, record) in run.up_to(violation.record).iter().rev() {
            if let Record::Delivered { id, facts } = record
                && id.to == node
                && counts(facts)
            {
                last.get_or_insert(id.from, (stamp.number, *id, *facts));
            }

            let has_role = match record {
                Record::Noted { process, note: Note::Role { role: new, .. } } => {
                    (*process, *new) == (node, role)
                }
                _ => false,
            };
            if campaign.map_or(has_role, |first| first == stamp.number) {
                return Some(Self { node, index, messages: last.into_values().collect() });
            }
        }
        None
    }

    pub(super) fn describe(&self, words: &Words) -> String {
        let mut senders: SmallMap<String, Vec<ProcessId>> = SmallMap::new();
        for (_, id, facts) in &self.messages {
            senders.get_or_default(facts.noun(Fields::Few)).push(id.from);
        }
        let each: Vec<String> =
            senders.iter().map(|(what, from)| format!("{what} from {}", words.names(from))).collect();
        let (role, none) = match self.index {
            Some(index) => ("leader", format!("no acknowledgement that covers index {index}")),
            None => ("candidate", "no vote".to_string()),
        };
        format!(
            "As {role}, node {} had received {}.",
            self.node,
            if each.is_empty() { none } else { joined(&each) }
        )
    }
}
