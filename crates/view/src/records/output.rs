//! Chooses the lines of a server's own log that an explanation shows.

use crate::program::clipped;
use crate::records::Records;
use crate::text::aligned;
use seaworthy_record::record::{LogLine, ProgramNote, Record, Severity};
use seaworthy_record::text::escaped;
use sim_core::order::{set_of, sort_by_key};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, Stamp, VirtualTime};
use std::collections::BTreeSet;

/// The number of last lines of a node, and the most lines in all.
const LAST_LINES: usize = 2;
const LINES_MAX: usize = 5;

/// The last line of a panic in Rust. An explanation has the backtrace anyway.
const HINT: &str = "note: run with `RUST_BACKTRACE=1`";

/// What Rust's test harness prints for a server that is a test.
const HARNESS: &str = "running 1 test";

impl<'a> Records<'a> {
    /// Returns what a node has printed up to a record, the last line first.
    pub fn printed_by(self, node: ProcessId, record: u64) -> impl Iterator<Item = (Stamp, LogLine)> + 'a {
        self.raw_lines(node, record).map(|(stamp, line)| (stamp, LogLine::parse(line)))
    }

    fn raw_lines(self, node: ProcessId, record: u64) -> impl Iterator<Item = (Stamp, &'a str)> + 'a {
        self.up_to(record).iter().rev().filter_map(move |(stamp, record)| match ProgramNote::of(record)? {
            (process, ProgramNote::Printed(line)) if process == node => Some((*stamp, &**line)),
            _ => None,
        })
    }
}

/// Why a line is shown, the best reason first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    Last,
    /// It is a warning or worse, and the node first printed it after a fault.
    NewProblem,
    New,
    Problem,
}

/// Returns the record of the first fault. At time zero, faults only set the cluster up.
fn first_fault(lines: &[(Stamp, Record)]) -> Option<u64> {
    let mut of_steps = lines.iter().take_while(|(_, record)| record.mark_kind() != Some(MarkKind::Liveness));
    let (stamp, _) = of_steps.find(|(stamp, record)| {
        stamp.at > VirtualTime::ZERO && matches!(record, Record::Injected { .. } | Record::Crashed { .. })
    })?;
    Some(stamp.number)
}

/// Returns the most relevant lines of a node that differ in more than their numbers, in order. It leaves out
/// stacks, which would hide the line before them.
fn relevant_lines(run: Records<'_>, node: ProcessId, record: u64) -> Vec<(Stamp, LogLine)> {
    let without_stacks = run.raw_lines(node, record).filter(|(_, line)| !LogLine::is_of_stack(line));
    let mut printed =
        Vec::from_iter(without_stacks.map(|(stamp, line)| (stamp, LogLine::parse(line.trim_start()))));
    let says_nothing = |text: &str| text.is_empty() || text == HARNESS || text.starts_with(HINT);
    printed.retain(|(_, line)| !says_nothing(&line.text()));

    let fault = first_fault(run.up_to(record));
    let pattern = |line: &LogLine| line.reason().replace(char::is_numeric, "");
    let early = printed.iter().filter(|(stamp, _)| fault.is_none_or(|fault| stamp.number < fault));
    let usual = set_of(early.map(|(_, line)| pattern(line)));
    let mut seen = BTreeSet::new();
    printed.retain(|(_, line)| seen.insert(pattern(line)));

    let mut ranked = Vec::new();
    for (index, (stamp, line)) in printed.into_iter().enumerate() {
        let is_new = !usual.contains(&pattern(&line));
        let precedes_faults = fault.is_some_and(|fault| stamp.number < fault);
        let relevance = match line.severity() {
            _ if index < LAST_LINES => Relevance::Last,
            _ if is_new && line.is_problem() => Relevance::NewProblem,
            _ if is_new => Relevance::New,
            Some(Severity::Warning) if precedes_faults => continue,
            _ if line.is_problem() => Relevance::Problem,
            _ => continue,
        };
        ranked.push(((relevance, index), (stamp, line)));
    }

    sort_by_key(&mut ranked, |(rank, _)| *rank);
    let mut chosen = Vec::from_iter(ranked.into_iter().take(LINES_MAX).map(|(_, line)| line));
    sort_by_key(&mut chosen, |(stamp, _)| stamp.number);
    chosen
}

/// Returns a heading, and the most relevant lines that a node has printed up to a record.
pub(crate) fn lane(run: Records<'_>, node: ProcessId, record: u64) -> Vec<String> {
    let chosen = relevant_lines(run, node, record);
    let times = aligned(chosen.iter().map(|(stamp, _)| stamp.at));
    let lines = chosen
        .iter()
        .zip(times)
        .map(|((_, line), at)| format!("  {at}  {}", escaped(&clipped(&line.text()))));
    let heading =
        (!chosen.is_empty()).then(|| format!("Recent log lines of {}:", run.node_roles().name(node)));
    heading.into_iter().chain(lines).collect()
}
