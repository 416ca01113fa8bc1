//! The HTML report: one self-contained page with lanes, arrows, and the state of every node at every moment.
//!
//! This module prepares everything as numbers and texts; the script only draws. So the words are the same as
//! in other views, and the state of nodes comes from the
//! [`ClusterState`](seaworthy_checker::cluster_state::ClusterState) that the oracles used. No text of a run
//! becomes markup: the texts are in one block of data without any `<`, and the script inserts them as text.
//! Those of a history are escaped.
//!
//! The page loads nothing: its Content-Security-Policy is `default-src 'none'`.

mod bands;
mod calls;
mod captions;
mod data;
mod explanation;
mod kinds;
mod messages;
mod parts;
mod programs;
mod state;
mod states;
#[cfg(test)]
mod tests;
mod timers;
mod values;

pub(crate) use parts::{COPY, TIMES};
pub use state::state;
pub use state::state_of;

use crate::json::printable;
use crate::records::Records;
use core::ops::RangeInclusive;
use data::Data;
use parts::{SCRIPT, STYLE, TEMPLATE};
use seaworthy_checker::cluster_state::DiskState;
use seaworthy_record::record::Record;
use seaworthy_record::violation::Violation;
use serde::Serialize as _;
use serde_json::ser::{Formatter, Serializer};
use sim_core::{ProcessId, Stamp};
use std::io::{self, Write};

/// Facts about a run that are not in its records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct About {
    /// The name of the scenario.
    pub name: String,
    /// What the scenario shows; may be empty.
    pub shows: String,
    /// The verdict: `PASS`, `FAIL election_safety`, …
    pub verdict: String,
    /// Whether the run failed.
    pub failed: bool,
    /// The seed, as `0x…`.
    pub seed: String,
    /// The digest of the run.
    pub digest: String,
    /// The command that replays the run; empty if there is none.
    pub replay: String,
    /// The violations, in order.
    pub violations: Vec<Violation>,
    /// What went wrong without failing the run, such as a waiver: one sentence each.
    pub warnings: Vec<String>,
    /// What else the run does not show, such as a skipped drill: one sentence each.
    pub minor_warnings: Vec<String>,
    /// The possible captions (`note`). `{round}` in one is the number of a round.
    pub captions: Vec<String>,
    /// The record of the point of no return, and a sentence about it.
    pub inevitable: Option<(u64, String)>,
    /// The likelihood of the failure, in order: a record (0 for the start), how many branches from it fail,
    /// and of how many.
    pub likelihood: Vec<(u64, u32, u32)>,
    /// The initial content of disks.
    pub disks: Vec<(ProcessId, DiskState)>,
    /// The records to open with. By default all of a short run, and those around the first violation of a
    /// long one.
    pub window: Option<RangeInclusive<u64>>,
    /// The options that matter, each with its value.
    pub options: Vec<String>,
    /// The text of the scenario; may be empty.
    pub scenario: String,
    /// Whether the run is a minimal reproduction: see [`ExplainOptions`](crate::ExplainOptions).
    pub is_minimal: bool,
    /// The lines that the report begins with: the commands and answers of a test's state machine.
    pub commands: Vec<String>,
}

/// The longest run that is also written as sentences, for browsers without scripts.
const NARRATED_MAX: usize = 20_000;

/// Writes the HTML report of a run with `nodes` nodes. Processes beyond the nodes are clients.
///
/// Numbers beyond 2^53 - 1 are shown as that, the largest that browsers represent exactly.
///
/// # Errors
///
/// If writing fails.
pub fn page(nodes: u16, lines: &[(Stamp, Record)], about: &About, out: &mut impl Write) -> io::Result<()> {
    Records::whole(nodes, lines).page(about, out)
}

impl Records<'_> {
    /// See [`page`].
    ///
    /// # Errors
    ///
    /// If writing fails.
    pub fn page(self, about: &About, out: &mut impl Write) -> io::Result<()> {
        for (index, part) in TEMPLATE.split("{{").enumerate() {
            let (name, rest) = match part.split_once("}}") {
                Some(split) if index > 0 => split,
                _ => ("", part),
            };
            match name {
                "title" => {
                    out.write_all(escaped(&format!("{}: {}", about.name, about.verdict)).as_bytes())?
                }
                "style" => out.write_all(STYLE.as_bytes())?,
                "story" if self.lines.len() <= NARRATED_MAX => {
                    for sentence in self.narrative(about.violations.first()).lines() {
                        writeln!(out, "{}", escaped(sentence))?;
                    }
                }
                "commands" if !about.commands.is_empty() => {
                    let lines = Vec::from_iter(about.commands.iter().map(|line| escaped(line)));
                    write!(out, r#"<pre id="commands">{}</pre>"#, lines.join("\n"))?;
                }
                "history" => out.write_all(self.history(about.violations.first()).as_bytes())?,
                "data" => {
                    Data::of(self, about)
                        .serialize(&mut Serializer::with_formatter(&mut *out, ScriptSafeFormatter))?;
                }
                "script" => SCRIPT.iter().try_for_each(|part| out.write_all(part.as_bytes()))?,
                _ => {}
            }

            out.write_all(rest.as_bytes())?;
        }
        Ok(())
    }
}

/// Escapes text for use between tags, or in an attribute with either quote.
pub(crate) fn escaped(text: &str) -> String {
    // HTML does not allow control characters.
    html_escape::encode_quoted_attribute(&seaworthy_record::text::escaped(text)).into_owned()
}

/// Escapes JSON so that no tag can start or end in it, and that it is safe to print: `<` occurs only in its
/// strings, as a number.
struct ScriptSafeFormatter;

impl Formatter for ScriptSafeFormatter {
    fn write_string_fragment<W: Write + ?Sized>(&mut self, out: &mut W, fragment: &str) -> io::Result<()> {
        let fragment = printable(fragment);
        let mut parts = fragment.split('<');
        parts.next().map_or(Ok(()), |part| out.write_all(part.as_bytes()))?;
        parts.try_for_each(|part| {
            out.write_all(br"\u003c")?;
            out.write_all(part.as_bytes())
        })
    }
}
