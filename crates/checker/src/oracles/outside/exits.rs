//! Finds the reason for the exit of a server in its log, so that different causes get different signatures.
//!
//! The reason is the line that it prints as it exits. A server that first closes its files has logged the
//! reason a little earlier, as an error.

use crate::record::LogLine;
use sim_core::{Span, VirtualTime};
use std::collections::VecDeque;

/// How long, and how many lines, before an exit an error may be its reason.
const DELAY_MAX: Span = Span::from_secs(1);
const LINES_MAX: usize = 16;

/// The last lines that a process has printed since its start.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct LastLines(VecDeque<(VirtualTime, Box<str>)>);

impl LastLines {
    pub(super) fn add(&mut self, at: VirtualTime, line: &str) {
        // Go's package `flag` prints its usage after the reason, and a logger may print a stack.
        let is_detail = line.starts_with([' ', '\t']) || line.starts_with("Usage");
        // An error of `anyhow` has these headings after its reason.
        if is_detail || ["", "Caused by:", "Stack backtrace:"].contains(&line) {
            return;
        }

        if self.0.len() == LINES_MAX {
            self.0.pop_front();
        }
        self.0.push_back((at, line.into()));
    }

    /// Returns the reason for an exit at this time, if the log has one.
    pub(super) fn reason(&self, exit: VirtualTime) -> Option<String> {
        let recent = self.0.iter().rev().take_while(|(at, _)| exit.since(*at) <= DELAY_MAX);
        let lines = recent.map(|(at, line)| (*at, LogLine::parse(line)));
        let reasons = lines.filter(|(at, line)| *at == exit || line.is_error());

        // A server may log its shutdown after the reason.
        let (_, line) = reasons.min_by_key(|(_, line)| line.is_below_error())?;
        Some(without_quotes(line.reason()))
    }
}

/// Removes the quotes in which Rust prints a text that `main` returns. A signature leaves quoted text out.
fn without_quotes(reason: String) -> String {
    let Some(quoted) = reason.strip_prefix("Error: \"") else { return reason };
    let text = quoted.strip_suffix('"').unwrap_or(quoted);
    format!("Error: {}", text.replace("\\\"", "\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_counts_before_later_lines_of_lower_levels() {
        for (lines, reason) in [
            (["ERROR no log", "INFO stopped"], "ERROR no log"),
            (["INFO started", "WARN giving up"], "WARN giving up"),
            (["ERROR no peer", "cannot open the log"], "cannot open the log"),
        ] {
            let mut last = LastLines::default();
            for line in lines {
                last.add(VirtualTime::ZERO, line);
            }
            assert_eq!(last.reason(VirtualTime::ZERO).as_deref(), Some(reason));
        }
    }
}
