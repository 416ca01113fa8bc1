//! The rows of an overview: what they say, and which of them merge.

use crate::selection::Rank;
use crate::text::many;
use crate::words::Words;
use crate::words::phrase::spell_commands;
use seaworthy_record::record::Hash64;
use seaworthy_record::record::wording::named_indexes;
use sim_core::order::sort;
use sim_core::{ProcessId, VirtualTime};

/// The most commands that a row of commits names.
const COMMANDS_MAX: usize = 2;

/// A verb in the singular and in the plural.
pub(super) type Verb = [&'static str; 2];

pub(super) const CRASHES: Verb = ["crashes", "crash"];
pub(super) const RESTARTS: Verb = ["restarts", "restart"];
const REBOOTS: Verb = ["crashes and restarts", "crash and restart"];

/// What a row says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RowContent {
    Text(String),
    /// The same happens to these nodes at one instant.
    Nodes(Vec<ProcessId>, Verb),
    /// These nodes start a number of elections, up to a term. Without any, they only ask for pre-votes.
    Elections {
        nodes: Vec<ProcessId>,
        count: u64,
        term: u64,
    },
    /// Calls to opaque servers end.
    Calls {
        served: u64,
        failed: u64,
    },
    /// A node is the first to commit these indexes. `commands` is empty if they are many or unknown.
    Commits {
        node: ProcessId,
        first: u64,
        last: u64,
        commands: Vec<Hash64>,
    },
}

/// A row of the overview.
#[derive(Clone, Debug)]
pub(super) struct Row {
    /// The index of its last record. The lanes show the state after it.
    pub(super) position: usize,
    pub(super) at: VirtualTime,
    pub(super) what: RowContent,
    pub(super) rank: Rank,
    /// The number of events that were merged into it.
    pub(super) count: u64,
    pub(super) is_violation: bool,
}

/// Returns the commands of a row of commits, if they are few enough.
pub(super) fn few(commands: impl Iterator<Item = Option<Hash64>>) -> Vec<Hash64> {
    let commands: Option<Vec<Hash64>> = commands.take(COMMANDS_MAX + 1).collect();
    commands.filter(|commands| commands.len() <= COMMANDS_MAX).unwrap_or_default()
}

/// Merges adjacent rows that say the same about other nodes, terms or indexes.
pub(super) fn merged<'a>(rows: impl Iterator<Item = &'a Row>) -> Vec<Row> {
    let mut merged: Vec<Row> = Vec::new();
    for row in rows {
        let mut row = row.clone();
        // A restart merges with its crash, and the result with those of other nodes.
        while let Some(both) = merged.last().and_then(|last| last.joined(&row)) {
            merged.pop();
            row = both;
        }
        merged.push(row);
    }
    merged
}

fn union(one: &[ProcessId], other: &[ProcessId]) -> Vec<ProcessId> {
    let mut nodes = [one, other].concat();
    sort(&mut nodes);
    nodes.dedup();
    nodes
}

impl Row {
    /// Returns one row for this one and the next, if there is one.
    fn joined(&self, next: &Self) -> Option<Self> {
        let what = match (&self.what, &next.what) {
            _ if next.is_violation || self.rank != next.rank => return None,
            (RowContent::Nodes(one, verb), RowContent::Nodes(other, same))
                if verb == same && self.at == next.at =>
            {
                RowContent::Nodes(union(one, other), *verb)
            }
            (RowContent::Nodes(one, CRASHES), RowContent::Nodes(same, RESTARTS))
                if one == same && self.at == next.at =>
            {
                RowContent::Nodes(one.clone(), REBOOTS)
            }
            (
                RowContent::Elections { nodes: one, count, term },
                RowContent::Elections { nodes, count: more, term: later },
            ) => {
                // An election makes the pre-votes around it unimportant.
                let nodes = match (count, more) {
                    (0, 1..) => nodes.clone(),
                    (1.., 0) => return None,
                    _ => union(one, nodes),
                };
                let term = if *count == 0 { *later } else { *term.max(later) };
                RowContent::Elections { nodes, count: count + more, term }
            }
            (
                RowContent::Commits { node, first, commands, .. },
                RowContent::Commits { node: same, last, commands: more, .. },
            ) if node == same => {
                let are_known = !commands.is_empty() && !more.is_empty();
                let commands = few(commands.iter().chain(more).map(|command| are_known.then_some(*command)));
                RowContent::Commits { node: *node, first: *first, last: *last, commands }
            }
            (RowContent::Calls { served, failed }, RowContent::Calls { served: more, failed: others }) => {
                RowContent::Calls { served: served + more, failed: failed + others }
            }
            _ => return None,
        };

        Some(Self { what, count: self.count + next.count, ..next.clone() })
    }

    /// Returns the sentence of the row.
    pub(super) fn spell(&self, words: &Words) -> String {
        let subject = |nodes: &[ProcessId], [one, many]: Verb| {
            format!("{} {}", words.names(nodes), if nodes.len() == 1 { one } else { many })
        };
        match &self.what {
            RowContent::Text(text) => text.clone(),
            RowContent::Calls { served, failed: 0 } => format!("{} served", many(*served, "call")),
            RowContent::Calls { served: 0, failed } => format!("{} without a result", many(*failed, "call")),
            RowContent::Calls { served, failed } => {
                format!("{} served, {failed} without a result", many(*served, "call"))
            }

            RowContent::Nodes(nodes, verb) => subject(nodes, *verb),
            RowContent::Elections { nodes, count: 0, .. } => {
                format!("{} for pre-votes", subject(nodes, ["asks", "ask"]))
            }
            RowContent::Elections { nodes, count: 1, term } => {
                format!("{} an election for term {term}", subject(nodes, ["starts", "start"]))
            }
            RowContent::Elections { nodes, count, term } => {
                format!("{} {count} elections, up to term {term}", subject(nodes, ["starts", "start"]))
            }
            RowContent::Commits { node, first, last, commands } => {
                format!(
                    "node {node} commits {}{}",
                    named_indexes(*first, *last),
                    spell_commands(commands, words)
                )
            }
        }
    }
}
