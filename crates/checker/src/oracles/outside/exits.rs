//! Finds the reason for the exit of a server in its log, so that different causes get different signatures.
//!
//! The reason is the line that it prints as it exits. A server that first closes its files has logged the
//! reason a little earlier, as an error.

use crate::record::LogLine;
use crate::violation::EARLIER_ERROR;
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

    /// Adds to the message of an exit what the log says about its reason.
    pub(super) fn explain(&self, message: &str, exit: VirtualTime) -> String {
        let mut text = message.to_string();
        if let Some((_, line)) = self.0.back().filter(|(at, _)| *at == exit) {
            // The message may quote a line in JSON, of which a signature would keep only the punctuation.
            let status = message.split(": ").next().unwrap_or_default();
            text = format!("{status}: {}", reason(&LogLine::parse(line)));
        }

        match self.last_error(exit) {
            Some(error) if !text.ends_with(&error) => {
                // A signature would take all that follows an open quote for quoted text.
                let closing = "\"".repeat(text.matches('"').count() % 2);
                format!("{text}{closing}{EARLIER_ERROR}{error}")
            }
            _ => text,
        }
    }

    /// Returns the last error before an exit. At the time of the exit, a line without a level counts as one.
    fn last_error(&self, exit: VirtualTime) -> Option<String> {
        let recent = self.0.iter().rev().take_while(|(at, _)| exit.since(*at) <= DELAY_MAX);
        let mut lines = recent.map(|(at, line)| (*at, LogLine::parse(line)));
        let (_, line) = lines.find(|(at, line)| line.is_error() || *at == exit && !line.is_below_error())?;
        Some(reason(&line))
    }
}

/// Returns the reason in a line. A text that Rust's `main` returns gets single quotes, because a signature
/// leaves out what is in double quotes.
fn reason(line: &LogLine) -> String {
    let reason = line.reason();
    let Some(quoted) = reason.strip_prefix("Error: \"") else { return reason };
    let text = quoted.strip_suffix('"').unwrap_or(quoted);
    format!("Error: '{}'", text.replace("\\\"", "\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exit_has_its_last_line_and_an_error_that_this_line_would_hide() {
        for (lines, expected) in [
            (["ERROR no log", "INFO stopped"], "exit: INFO stopped, after it logged: ERROR no log"),
            (["ERROR no log", "INFO \"cut"], "exit: INFO \"cut\", after it logged: ERROR no log"),
            (["INFO started", "WARN giving up"], "exit: WARN giving up"),
            (["ERROR no peer", "cannot open the log"], "exit: cannot open the log"),
            (["INFO started", r#"Error: "no log""#], "exit: Error: 'no log'"),
        ] {
            let mut last = LastLines::default();
            for line in lines {
                last.add(VirtualTime::ZERO, line);
            }
            assert_eq!(last.explain("exit", VirtualTime::ZERO), expected);
        }
    }
}
