//! The logs of a run without a verdict. No check explains such a run, so its report shows them.

use crate::capsule::{self, KeepError};
use crate::words::counted;
use seaworthy_outcome::{LogExcerpt, Outcome};
use seaworthy_record::text::{escaped, time};
use seaworthy_record::violation::Hindrance;
use seaworthy_view::Kept;
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;
use std::path::{Path, PathBuf};

/// How many of its last lines are shown for a node that has not ended the run.
const OTHER_LINES: usize = 3;

/// Returns both ends of the log of the process that has left a run without a verdict, and then the last lines
/// of the other nodes. Returns nothing for any other run.
#[must_use]
pub fn log_lines(outcome: &Outcome, nodes: u16) -> Vec<String> {
    let Some((finding, run)) = outcome.violation().zip(outcome.run_stats.server.as_ref()) else {
        return Vec::new();
    };
    let suspect = match finding.hindrance() {
        // The finding quotes the event, which is not part of a log.
        None | Some(Hindrance::Events | Hindrance::EventFlood) => return Vec::new(),
        Some(Hindrance::Host) => return Vec::new(),
        Some(Hindrance::Client(client)) => Some(client),
        Some(_) => finding.node,
    };
    let named = |node: ProcessId| match run.roles.get(node.index()) {
        Some(role) => format!("node {node} ({role})"),
        None => format!("node {node}"),
    };
    let quoted = |line: &String| format!("| {}", escaped(&line.replace('\t', "  ")));

    let mut lines = Vec::new();
    if let Some(process) = suspect {
        let name = if process.0 < nodes { named(process) } else { "the client".into() };
        let LogExcerpt { first, omitted, last } = run.logs.get(&process).cloned().unwrap_or_default();
        let rest = if first.is_empty() { " nothing" } else { ":" };
        lines.push(format!("since its last start, {name} has printed{rest}"));
        lines.extend(first.iter().map(quoted));
        if omitted > 0 {
            lines.push(format!("({})", counted(omitted, "more line")));
        }
        lines.extend(last.iter().map(quoted));
    }

    for (node, log) in run.logs.iter().filter(|(process, _)| process.0 < nodes && Some(**process) != suspect)
    {
        let earlier = (log.first.len() + log.last.len()).saturating_sub(OTHER_LINES);
        lines.push(format!("the last lines of {}:", named(*node)));
        lines.extend(log.first.iter().chain(&log.last).skip(earlier).map(quoted));
    }
    lines
}

/// Returns the directory for the logs of the capsule with this path.
#[must_use]
pub fn logs_of(capsule: &Path) -> PathBuf {
    capsule.with_extension("logs")
}

/// Writes a file for each node and client that has printed something. Returns whether there is one.
///
/// # Errors
///
/// If the directory or a file cannot be written.
pub fn write_logs(folder: &Path, nodes: u16, kept: &Kept) -> Result<bool, KeepError> {
    let mut logs: SmallMap<ProcessId, String> = SmallMap::new();
    for (at, process, line) in kept.records().printed() {
        let line = escaped(&line.replace('\t', "  "));
        *logs.get_or_default(process) += &format!("{}  {line}\n", time(at.nanos()));
    }

    for (process, text) in &logs {
        let name = match process.0.checked_sub(nodes) {
            None => format!("node{process}.log"),
            Some(client) => format!("client{client}.log"),
        };
        capsule::write(folder, &name, text)?;
    }
    Ok(!logs.is_empty())
}
