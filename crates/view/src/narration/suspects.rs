//! Finds where a whole program may have erred: the source lines of the decisive events, and the nodes whose
//! logs a reader needs. That is not always the node that breaks the rule.

use crate::program::stack;
use crate::records::Records;
use crate::records::origins::Action;
use crate::words::Words;
use core::cmp::Reverse;
use seaworthy_checker::cluster_state::{ClusterState, NodeState};
use seaworthy_record::record::{Note, Record};
use seaworthy_record::violation::{Facts, Property, Violation};
use sim_core::ProcessId;
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallSet;

/// The most actions whose source lines are listed.
const ACTIONS_MAX: usize = 6;

/// The most nodes besides that of the violation.
const OTHERS_MAX: usize = 2;

/// The most terms of a log that are listed.
const TERMS_MAX: usize = 6;

/// A node that may have erred.
pub(super) struct Suspect {
    pub(super) node: ProcessId,
    /// The record of its possible mistake.
    pub(super) record: u64,
}

/// Returns the voters that had an entry which their new leader lacks, and the nodes that have removed
/// entries. The node of the violation comes last.
pub(super) fn nodes(run: Records<'_>, violation: &Violation, decisive: &SmallSet<u64>) -> Vec<Suspect> {
    let lacked = match violation.facts.as_deref() {
        Some(Facts::LeaderLacksEntry { index, .. }) => Some(*index),
        _ => None,
    };
    let has_more = |state: &ClusterState, voter, candidate| {
        let term = |node| state.node(node)?.log.term_at(lacked?);
        term(voter) > term(candidate)
    };

    let mut state = run.state_before(&[]);
    let mut found = Vec::new();
    if run.has_inferred_records() {
        for (stamp, record) in run.up_to(violation.record) {
            if let Record::Noted { process, note } = record
                && decisive.contains(&stamp.number)
                && stamp.number != violation.record
            {
                let has_erred = match note {
                    Note::Vote { candidate, .. } => has_more(&state, *process, *candidate),
                    Note::Truncate { .. } => run.shows_logs(),
                    _ => false,
                };
                found.extend(has_erred.then_some(Suspect { node: *process, record: stamp.number }));
            }
            state.apply(*stamp, record);
        }
    }

    found.truncate(OTHERS_MAX);
    found.extend(violation.node.map(|node| Suspect { node, record: violation.record }));
    found
}

/// Returns the source lines of the decisive records. `number` says which event shows a record.
pub(super) fn source_lines(
    run: Records<'_>,
    decisive: &SmallSet<u64>,
    suspects: &[Suspect],
    words: &Words,
    number: impl Fn(u64) -> u64,
) -> Vec<String> {
    let mut records = Vec::from_iter(decisive.iter().copied());
    sort_by_key(&mut records, |record| Reverse((suspects.iter().any(|it| it.record == *record), *record)));

    let mut seen = SmallSet::new();
    let actions = records.into_iter().filter_map(|record| Action::of(run, record));
    let mut actions: Vec<_> = actions.filter(|action| seen.insert(action.begin)).take(ACTIONS_MAX).collect();
    sort_by_key(&mut actions, |action| action.begin);

    let mut lines = Vec::from_iter((!actions.is_empty()).then(|| "The source lines of these events:".into()));
    for alike in actions.chunk_by(|one, next| one.frames == next.frames) {
        let heading = |action: &Action<'_>| format!("  {}: {}", number(action.begin), action.sentence(words));
        lines.extend(alike.iter().map(heading));
        lines.extend(stack(alike[0].frames, usize::MAX, 4));
    }
    lines
}

impl Suspect {
    /// Returns a line about the log that the node had before, if the violation is about logs.
    pub(super) fn log(&self, run: Records<'_>, violation: &Violation, event: u64) -> Option<String> {
        use Property::*;
        let is_about_logs = matches!(
            violation.property,
            LeaderAppendOnly
                | LogMatching
                | LeaderCompleteness
                | StateMachineSafety
                | NoTruncationBelowCommit
                | SnapshotConsistency
                | NoPanic
        );
        if !is_about_logs || !run.has_inferred_records() || !run.shows_logs() {
            return None;
        }

        let begin = Action::of(run, self.record).map_or(self.record, |action| action.begin);
        let mut state = run.state_before(&[]);
        for (stamp, record) in run.up_to(begin.saturating_sub(1)) {
            state.apply(*stamp, record);
        }

        let node = state.node(self.node)?;
        let has = if run.shows_disks() { "had stored" } else { "seemed to have" };
        Some(format!(
            "When it acted in event {event}, node {} {has} {}; it had applied up to index {}.",
            self.node,
            entries(node),
            node.applied
        ))
    }
}

/// Returns `a log with indexes 1 to 3 of term 1, index 4 of term 2`.
fn entries(node: &NodeState) -> String {
    let base = node.log.base();
    let terms: Vec<(u64, u64)> = (base + 1..).zip(node.log.cells().map(|cell| cell.term)).collect();
    let range = |same: &[(u64, u64)]| match same {
        [(first, term), .., (last, _)] => format!("indexes {first} to {last} of term {term}"),
        _ => format!("index {} of term {}", same[0].0, same[0].1),
    };
    let mut parts: Vec<String> = terms.chunk_by(|one, next| one.1 == next.1).map(range).collect();

    let older = parts.drain(..parts.len().saturating_sub(TERMS_MAX)).count();
    if older > 0 {
        parts.insert(0, "older entries".to_string());
    }
    if base > 0 {
        parts.insert(0, format!("a snapshot up to index {base}"));
    }
    if parts.is_empty() { "no entry".to_string() } else { format!("a log with {}", parts.join(", ")) }
}
