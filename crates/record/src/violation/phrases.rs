//! The parts that sentences about violations share: lists of nodes, configurations, quorums and differences.

use super::{EntryFacts, Limit, Mark, Mismatch, Quorum};
use crate::raft::{Effect, Hash64, Members};
use sim_core::{ProcessId, Span};

/// Returns "no node", "node 1", "nodes 0 and 2" or "nodes 0, 1 and 2".
#[must_use]
pub fn node_list(nodes: &[ProcessId]) -> String {
    match nodes {
        [] => "no node".to_string(),
        [node] => format!("node {node}"),
        [first @ .., last] => {
            let first: Vec<String> = first.iter().map(ToString::to_string).collect();
            format!("nodes {} and {last}", first.join(", "))
        }
    }
}

/// Returns a configuration in words: "nodes 0 and 1 as voters, node 2 as learner".
#[must_use]
pub fn configuration(members: &Members) -> String {
    let Members { voters, outgoing, learners, learners_next } = members;
    let others = [(outgoing, "outgoing voter"), (learners, "learner"), (learners_next, "future learner")];
    let groups =
        [(voters, "voter")].into_iter().chain(others.into_iter().filter(|(nodes, _)| !nodes.is_empty()));
    let group = |(nodes, role): (&Vec<ProcessId>, &str)| {
        format!("{} as {role}{}", node_list(nodes), if nodes.len() > 1 { "s" } else { "" })
    };
    groups.map(group).collect::<Vec<_>>().join(", ")
}

/// Returns a duration as scenarios write it, but in milliseconds if a smaller unit takes many digits.
#[must_use]
pub fn duration(span: Span) -> String {
    let nanos = span.nanos();
    if nanos < 1_000_000 || nanos.is_multiple_of(1_000_000) {
        span.to_string()
    } else {
        crate::text::time(nanos)
    }
}

impl Quorum {
    /// Returns "nodes 0 and 1 (2 of 5 voters)".
    pub(super) fn describe(&self) -> String {
        let plural = if self.voters == 1 { "" } else { "s" };
        let joint = if self.joint { " of a joint configuration" } else { "" };
        format!("{} ({} of {} voter{plural}{joint})", node_list(&self.nodes), self.nodes.len(), self.voters)
    }

    /// Returns "only the votes of nodes 0 and 1 (2 of 5 voters)".
    pub(super) fn as_votes(&self) -> String {
        match self.nodes.len() {
            0 => format!("the vote of {}", self.describe()),
            1 => format!("only the vote of {}", self.describe()),
            _ => format!("only the votes of {}", self.describe()),
        }
    }

    /// Returns "only on nodes 0 and 1 (2 of 5 voters)".
    pub(super) fn as_disks(&self) -> String {
        if self.nodes.is_empty() { "on no node".to_string() } else { format!("only on {}", self.describe()) }
    }
}

impl EntryFacts {
    /// Returns "an empty entry of term 2", or `the command "x" of term 2`.
    fn describe(&self, needs_hash: bool) -> String {
        let Self { term, command, text } = self;
        match text {
            _ if *command == Hash64::NOOP => format!("an empty entry of term {term}"),
            _ if *command == Hash64::of_command(&[]) => format!("an empty command of term {term}"),
            Some(text) if needs_hash => format!("{text} of term {term} with hash {command}"),
            Some(text) => format!("{text} of term {term}"),
            None => format!("an entry of term {term} with hash {command}"),
        }
    }
}

impl Mismatch {
    /// Describes the difference.
    /// `here` and `there` say where the two sides are: "on node 1", "in the committed log".
    #[must_use]
    pub fn describe(&self, here: &str, there: &str) -> String {
        match self {
            Self::Lengths { own, other } => {
                format!("the log ends at index {own} {here}, but at index {other} {there}")
            }
            Self::Terms { index, entries: Some(entries), .. }
            | Self::Commands { index, entries: Some(entries) } => {
                let [own, other] = &**entries;
                // The texts of long commands are cut, and may then be the same.
                let look_alike = own.text == other.text && own.command != other.command;
                let [own, other] = [own, other].map(|entry| entry.describe(look_alike));
                format!("index {index} has {own} {here}, but {other} {there}")
            }

            Self::Terms { index, own, other, entries: None } => {
                format!("index {index} has term {own} {here}, but term {other} {there}")
            }
            Self::Commands { index, entries: None } => {
                format!("index {index} has one command {here}, but another {there}")
            }
            Self::Entries => format!("a compacted entry has one term or command {here}, but another {there}"),
            Self::AutoLeave => format!("the configuration has one `auto_leave` {here}, but another {there}"),
            Self::States { own, other } => {
                format!("the state has hash {own} {here}, but hash {other} {there}")
            }
            Self::Configurations { own, other } => {
                format!(
                    "the configuration has {} {here}, but {} {there}",
                    configuration(own),
                    configuration(other)
                )
            }
        }
    }
}

/// Returns a colon and the difference, if it is known.
pub(super) fn how(mismatch: &Option<Mismatch>, here: &str, there: &str) -> String {
    mismatch.as_ref().map(|mismatch| format!(": {}", mismatch.describe(here, there))).unwrap_or_default()
}

pub(super) fn vote(candidate: Option<ProcessId>) -> String {
    candidate.map_or_else(|| "no vote".to_string(), |node| format!("a vote for node {node}"))
}

pub(super) fn snapshot_at(index: u64) -> String {
    if index == 0 { "no snapshot".to_string() } else { format!("a snapshot up to index {index}") }
}

pub(super) fn configuration_at(index: u64) -> String {
    if index == 0 {
        "its initial configuration".to_string()
    } else {
        format!("the configuration at index {index}")
    }
}

pub(super) const fn treated(effect: Effect) -> &'static str {
    match effect {
        Effect::Carried => "no client command",
        Effect::Done => "a new command",
        Effect::Repeated => "a retry",
        Effect::Ignored => "an expired command",
    }
}

impl Mark {
    /// Returns the words between "has" and the index.
    pub(super) const fn describe(&self) -> &'static str {
        match self {
            Self::Compacted => "compacted up to",
            Self::Snapshot => "a snapshot up to",
            Self::Applied => "applied up to",
            Self::Committed => "committed up to",
            Self::Last => "a log up to",
        }
    }
}

pub(super) const fn option(limit: &Limit) -> &'static str {
    match limit {
        Limit::Messages => "in_flight_messages",
        Limit::Bytes => "in_flight_bytes",
        Limit::EntriesPerAppend => "entries_per_append",
        Limit::BytesPerAppend => "bytes_per_append",
        Limit::SnapshotChunk => "snapshot_chunk",
    }
}

/// Returns the `expect` of a call, which is JSON, as the result of a call is written: `"1"` or `timeout`.
pub(super) fn call_result(expect: &str) -> &str {
    let value = expect.strip_prefix(r#"{"value":"#).and_then(|rest| rest.strip_suffix('}'));
    value.unwrap_or_else(|| expect.trim_matches('"'))
}
