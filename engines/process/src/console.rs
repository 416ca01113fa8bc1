//! Shows what a program writes to standard error. Shrinking repeats a failure thousands of times, so there
//! are limits.

use crate::wire::excerpt;
use sim_core::small_map::SmallSet;

/// The most lines that are shown of events without a failure.
const ORDINARY_LINES_MAX: usize = 200;

/// The most kinds of failure whose output is shown.
const FAILURES_MAX: usize = 10;

/// Of one failure, this many first and last lines are shown. Go names the cause first, and Python last.
const FAILURE_LINES: usize = 20;

/// Decides which output the user sees.
pub(crate) struct Console {
    print: fn(&str),
    pub(crate) is_muted: bool,
    ordinary_lines: usize,
    failures: SmallSet<String>,
}

impl Console {
    pub(crate) const fn new(print: fn(&str)) -> Self {
        Self { print, is_muted: false, ordinary_lines: 0, failures: SmallSet::new() }
    }

    fn show(&self, text: &str) {
        if !self.is_muted {
            (self.print)(text);
        }
    }

    /// Shows the output of an event without a failure.
    pub(crate) fn ordinary(&mut self, source: &str, errors: &[u8]) {
        for line in String::from_utf8_lossy(errors).lines().take(ORDINARY_LINES_MAX + 1 - self.ordinary_lines)
        {
            self.ordinary_lines += 1;
            if self.ordinary_lines <= ORDINARY_LINES_MAX {
                self.show(&format!("{source} | {}", printable(line)));
            } else {
                self.show(
                    "further standard error is shown only for failures; to keep all of it, end the command \
                     with 2>>FILE",
                );
            }
        }
    }

    /// Shows a failure with its [`details`], unless one with the same heading was shown. Ignores numbers.
    pub(crate) fn failure(&mut self, heading: &str, details: &str) {
        let kind = heading.replace(|c: char| c.is_ascii_digit(), "");
        if self.failures.len() < FAILURES_MAX && self.failures.insert(kind) {
            self.show(&format!("{heading}{details}"));
        }
    }
}

/// Returns the output around a failure, to be appended to a line.
pub(crate) fn details(output: &[u8], errors: &[u8]) -> String {
    let mut text = String::new();
    for (name, bytes) in [("stdout", output), ("stderr", errors)] {
        let all = String::from_utf8_lossy(bytes);
        let left_out = FAILURE_LINES..all.lines().count().saturating_sub(FAILURE_LINES);
        for (number, line) in all.lines().enumerate() {
            if !left_out.contains(&number) {
                text += &format!("\n  {name} | {}", printable(line));
            } else if number == left_out.start {
                text += &format!("\n  {name} | …");
            }
        }
    }
    text
}

fn printable(line: &str) -> String {
    excerpt(&line.replace('\t', "    "))
}
