//! Chooses the lines of a server's own log that an explanation shows.

use crate::program::clipped;
use crate::records::Records;
use crate::text::aligned;
use seaworthy_checker::record::{LogLine, ProgramNote};
use seaworthy_text::escaped;
use sim_core::{ProcessId, Stamp};
use std::collections::BTreeSet;

/// The number of last lines of a node, and the most lines with its earlier warnings.
const LAST_LINES: usize = 2;
const LINES_MAX: usize = 5;

/// The last line of a panic in Rust. An explanation has the backtrace anyway.
const HINT: &str = "note: run with `RUST_BACKTRACE=1`";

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

/// Returns a heading, and the last lines and warnings of a node that differ in more than their numbers. It
/// leaves out stacks, which would hide the line before them.
pub(crate) fn lane(run: Records<'_>, node: ProcessId, record: u64) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let is_new = |(_, line): &(Stamp, LogLine)| seen.insert(line.reason().replace(char::is_numeric, ""));
    let is_useful = |(_, line): &(Stamp, LogLine)| !line.text().is_empty() && !line.text().starts_with(HINT);
    let without_stacks = run.raw_lines(node, record).filter(|(_, line)| !LogLine::is_of_stack(line));
    let printed = without_stacks.map(|(stamp, line)| (stamp, LogLine::parse(line.trim_start())));

    let different = printed.filter(is_useful).filter(is_new).enumerate();
    let wanted = different.filter(|(index, (_, line))| *index < LAST_LINES || line.is_problem());
    let mut chosen: Vec<(Stamp, LogLine)> = wanted.take(LINES_MAX).map(|(_, line)| line).collect();
    chosen.reverse();

    let times = aligned(chosen.iter().map(|(stamp, _)| stamp.at));
    let lines = chosen
        .iter()
        .zip(times)
        .map(|((_, line), at)| format!("  {at}  {}", escaped(&clipped(&line.text()))));
    let heading =
        (!chosen.is_empty()).then(|| format!("Recent log lines of {}:", run.node_roles().name(node)));
    heading.into_iter().chain(lines).collect()
}
