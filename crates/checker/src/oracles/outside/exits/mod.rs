//! Finds the reason for the exit of a server in its log, so that different causes get different signatures.
//!
//! The reason is the line that it prints as it exits. A server that first closes its files has logged the
//! reason a little earlier, as an error. If that error lists its causes, or says only that the server ends,
//! its cause is added. A reason that these rules miss comes after all that (`fatal_line.rs`), or becomes the
//! cause of the violation, which is in no signature.

mod fatal_line;

use crate::oracles::violations::Violations;
use fatal_line::Candidates;
use seaworthy_record::record::LogLine;
use seaworthy_record::violation::{EARLIER_ERROR, FATAL_LINE, FIRST_ERROR, Facts, Property, ROOT_CAUSE};
use sim_core::{DeathKind, PanicReport, ProcessId, Span, Stamp, VirtualTime};
use std::collections::VecDeque;

/// How long, and how many lines, before an exit an error may be its reason.
const DELAY_MAX: Span = Span::from_secs(1);
const LINES_MAX: usize = 16;

/// The words of an error that says only that the server ends.
const GENERAL_WORDS: &str = "\
    a abort aborted aborting an application bye cannot code continue critical down due err error errors \
    exit exited exiting failed failure fatal ftl giving has internal is level main msg node now occurred \
    process program quitting run server service shutdown shutting start startup status stopped stopping \
    terminated terminating the to unable unexpected unexpectedly unrecoverable up will with";

/// How the words begin with which a server says that it ends.
const ENDINGS: [&str; 5] = ["abort", "exit", "shut", "stop", "terminat"];

/// The last lines that a process has printed since its start.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct LastLines {
    lines: VecDeque<(VirtualTime, Box<str>)>,
    /// Whether the indented lines that follow are the causes of an error of `anyhow`.
    is_in_causes: bool,
    /// The last of those causes, if they belong to the last line.
    root_cause: Option<Box<str>>,
    candidates: Candidates,
}

impl LastLines {
    pub(super) fn add(&mut self, at: VirtualTime, line: &str) {
        let is_indented = line.starts_with([' ', '\t']);
        if is_indented && self.is_in_causes {
            self.candidates.add_cause(without_ordinal(line.trim()));
        } else {
            self.candidates.add(at, line);
        }

        // A logger may print a stack.
        if is_indented {
            if self.is_in_causes {
                self.root_cause = Some(without_ordinal(line.trim()).into());
            }
            return;
        }

        self.is_in_causes = line == "Caused by:";
        // Go's package `flag` prints its usage after the reason.
        if self.is_in_causes || line.starts_with("Usage") || ["", "Stack backtrace:"].contains(&line) {
            return;
        }

        if self.lines.len() == LINES_MAX {
            self.lines.pop_front();
        }
        self.lines.push_back((at, line.into()));
        self.root_cause = None;
    }

    /// Reports a death, if the log says more about it than its message does.
    pub(super) fn report_death(
        &self,
        stamp: Stamp,
        process: ProcessId,
        report: &PanicReport,
        violations: &mut Violations,
    ) {
        let Some(kind) = report.kind else { return };
        let message = self.explain_death(kind, &report.message, stamp.at);
        let error =
            if kind == DeathKind::Exit { self.candidates.hidden_error(stamp.at, &message) } else { None };
        if message == report.message && error.is_none() {
            return;
        }

        violations.add(Property::NoPanic, stamp, process, || {
            Facts::from(&PanicReport { message, ..report.clone() })
        });
        if let Some(error) = error {
            violations.set_cause(stamp, format!("probably the logged error: {error}"));
        }
    }

    /// Adds to the message of a death what the log says about its reason.
    fn explain_death(&self, kind: DeathKind, message: &str, at: VirtualTime) -> String {
        let fatal = self.candidates.fatal(at);
        let (mut text, line) = match kind {
            DeathKind::Exit => (self.explain(message, at), fatal.or_else(|| self.candidates.error(at))),
            DeathKind::Panic | DeathKind::Fatal => (message.to_string(), fatal),
            _ => return message.to_string(),
        };

        if let Some(line) = line.filter(|line| !text.contains(line)) {
            // A signature takes a tab for the sign of a stack.
            text.extend([FATAL_LINE, &line.replace(char::is_control, " ")]);
        }
        text
    }

    /// Adds its last line and its last errors to the message of an exit.
    fn explain(&self, message: &str, exit: VirtualTime) -> String {
        let mut text = message.to_string();
        let mut root_cause = None;
        if let Some((_, line)) = self.lines.back().filter(|(at, _)| *at == exit) {
            // The message may quote a line in JSON, of which a signature would keep only the punctuation.
            let status = message.split(": ").next().unwrap_or_default();
            text = format!("{status}: {}", reason(&LogLine::parse(line)));
            root_cause = self.root_cause.as_deref();
        }

        let mut errors = self.errors(exit);
        let Some(last) = errors.next().as_ref().map(reason) else { return text };
        append(&mut text, EARLIER_ERROR, &last);

        if let Some(cause) = root_cause {
            append(&mut text, ROOT_CAUSE, &reason(&LogLine::parse(cause)));
        } else if is_general(&last)
            && let Some(first) = errors.find(|line| line.is_error() && !is_general(&line.reason()))
        {
            append(&mut text, FIRST_ERROR, &reason(&first));
        }
        text
    }

    /// Returns the errors before an exit, the last one first. At the time of the exit, a line without a level
    /// counts as one.
    fn errors(&self, exit: VirtualTime) -> impl Iterator<Item = LogLine> {
        let recent = self.lines.iter().rev().take_while(move |(at, _)| exit.since(*at) <= DELAY_MAX);
        recent.filter_map(move |(at, line)| {
            let line = LogLine::parse(line);
            (line.is_error() || *at == exit && line.severity().is_none()).then_some(line)
        })
    }
}

/// Adds an error to a text, unless the text ends with it.
fn append(text: &mut String, marker: &str, error: &str) {
    if !text.ends_with(error) {
        // A signature would take all that follows an open quote for quoted text.
        let closing = "\"".repeat(text.matches('"').count() % 2);
        text.extend([closing.as_str(), marker, error]);
    }
}

/// Returns whether an error says only that the server ends. The module and the line that log it do not count.
fn is_general(error: &str) -> bool {
    let tokens = error.split_whitespace().filter(|it| !it.contains("::") && !it.contains(char::is_numeric));
    let words = tokens.flat_map(|token| token.split(|letter: char| !letter.is_alphabetic()));
    let is_listed = |word: &str| GENERAL_WORDS.split(' ').any(|general| general.eq_ignore_ascii_case(word));
    words.filter(|word| !word.is_empty()).all(is_listed)
}

/// Returns whether an error says that the server ends, with at most one other word, such as its name.
fn announces_end(error: &str) -> bool {
    let error = error.to_lowercase();
    let words = Vec::from_iter(error.split_whitespace());
    let Some(end) = words.iter().position(|word| ENDINGS.iter().any(|it| word.starts_with(it))) else {
        return false;
    };

    // A word with a colon names the logger.
    let names = words[..end].iter().filter(|word| !word.ends_with(':') && !is_general(word));
    names.count() <= 1 && words[end..].iter().all(|word| is_general(word))
}

/// Removes the number that `anyhow` gives to each of several causes.
fn without_ordinal(cause: &str) -> &str {
    cause.split_once(": ").filter(|(number, _)| number.parse::<u8>().is_ok()).map_or(cause, |(_, rest)| rest)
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
            (["E0101 no log", "I0101 stopped"], "exit: I0101 stopped, after it logged: E0101 no log"),
            (["INFO started", "WARN giving up"], "exit: WARN giving up"),
            (["ERROR no peer", "cannot open the log"], "exit: cannot open the log"),
            (["INFO started", r#"Error: "no log""#], "exit: Error: 'no log'"),
        ] {
            let mut last = LastLines::default();
            for line in lines {
                last.add(VirtualTime::ZERO, line);
            }
            assert_eq!(last.explain_death(DeathKind::Exit, "exit", VirtualTime::ZERO), expected);
        }
    }

    #[test]
    fn a_general_error_is_followed_by_its_cause() {
        for (log, expected) in [
            (
                "ERROR no peer\nERROR no log\nERROR store::run: startup failed\nFATAL exiting with code 1",
                "FATAL exiting with code 1, and before that: ERROR no log",
            ),
            ("listening\nFATAL exiting", "FATAL exiting"),
            (
                "Error: no store\n\nCaused by:\n    0: no log\n    1: bad sum\n\nStack backtrace:\n   0: run",
                "Error: no store, whose cause is: bad sum",
            ),
            ("Error: a\nCaused by:\n    0: error in b\n    1: c", "Error: a, whose cause is: c"),
            ("ERROR no peer\nCaused by:\n    refused\nERROR no log", "ERROR no log"),
        ] {
            let mut last = LastLines::default();
            for line in log.lines() {
                last.add(VirtualTime::ZERO, line);
            }
            assert_eq!(
                last.explain_death(DeathKind::Exit, "exit", VirtualTime::ZERO),
                format!("exit: {expected}")
            );
        }
    }

    #[test]
    fn an_error_that_the_message_of_an_exit_lacks_is_its_cause_and_stays_out_of_its_signature() {
        let chain = "ERROR no start\n\nCaused by:\n    0: no store\n    1: bad name\nINFO closing";
        let end = "ERROR acme_server: Acme terminated with exit code 1!";
        let whole = Some("ERROR no start, whose cause is: bad name");
        for (before, last_line, expected) in [
            (chain, end, whole),
            (chain, "INFO closed", whole),
            ("ERROR bad name", end, Some("ERROR bad name")),
            (chain, "ERROR no log", None),
            (chain, "ERROR exiting: corruption", None),
            (chain, "cannot open the log", None),
            ("WARN bad name", end, None),
        ] {
            let mut last = LastLines::default();
            for line in before.lines().chain([last_line]) {
                last.add(VirtualTime::ZERO, line);
            }
            let report =
                PanicReport { message: "exit".into(), place: "main".into(), kind: Some(DeathKind::Exit) };
            let mut violations = Violations::default();
            last.report_death(
                Stamp { number: 1, at: VirtualTime::ZERO },
                ProcessId(0),
                &report,
                &mut violations,
            );

            let violation = &violations.violations()[0];
            assert_eq!(violation.cause, expected.map(|it| format!("probably the logged error: {it}")));
            assert!(!violation.signature().as_str().contains("bad name"), "{last_line}");
        }
    }

    /// Returns the fatal line of a death that comes `delay` after a log.
    fn fatal_line(kind: DeathKind, log: &str, delay: Span) -> Option<String> {
        let mut last = LastLines::default();
        for line in log.lines() {
            last.add(VirtualTime::ZERO, line);
        }
        let message = last.explain_death(kind, "end", VirtualTime::ZERO.after(delay));
        message.split_once(FATAL_LINE).map(|(_, line)| line.to_string())
    }

    #[test]
    fn a_fatal_line_is_found_if_it_is_indented_or_far_from_the_end() {
        let stacks =
            "goroutine 1 [running]:\nmain.(*Store).open(0x1, 0x2)\n\t/a/main.go:7 +0x1\n\n".repeat(99);
        let closing = "INFO closing a file\n".repeat(30);
        for (log, expected) in [
            ("==> Starting\n  2025-01-01T00:00:00Z [ERROR] no id\n  [INFO] bye".into(), "[ERROR] no id"),
            (format!("F0101 00:00:01 a.go:7 no index\n{stacks}"), "F0101 00:00:01 a.go:7 no index"),
            (format!("no index\n{stacks}"), "no index"),
            (format!("ERROR no log\n{closing}FATAL exiting"), "ERROR no log"),
            ("FATAL no log\nERROR the listener is closed".into(), "FATAL no log"),
            (r#"level=fatal msg="no log" id="a""#.into(), r#"level=fatal msg='no log' id="a""#),
        ] {
            assert_eq!(fatal_line(DeathKind::Exit, &log, Span::ZERO).as_deref(), Some(expected));
            assert_eq!(fatal_line(DeathKind::Exit, &log, Span::from_secs(2)), None);
        }
    }

    #[test]
    fn only_a_line_with_a_fatal_level_explains_a_crash() {
        let of_crash = |log| fatal_line(DeathKind::Panic, log, Span::ZERO);
        assert_eq!(of_crash("FATAL no log\npanic: again").as_deref(), Some("FATAL no log"));
        assert_eq!(of_crash("ERROR no peer"), None);
    }
}
