//! Finds the line of a log that says why a server dies, also if it is indented or a long stack follows it.
//!
//! That is the last line with a fatal level. An exit without one has its last error, or the line before its
//! stack. A line that says only that the server ends does not count.

use super::{DELAY_MAX, announces_end, is_general, reason};
use seaworthy_record::record::{LogLine, Severity};
use seaworthy_record::violation::ROOT_CAUSE;
use sim_core::VirtualTime;
use std::collections::VecDeque;

/// The most lines between a fatal line and the death, apart from stacks.
const LINES_MAX: usize = 64;

/// How Go's runtime begins a line that the message of the death has already.
const OF_RUNTIME: [&str; 2] = ["panic: ", "fatal error: "];

/// The fields of a line in logfmt that say what is wrong.
const MESSAGE_FIELDS: [&str; 3] = ["msg=\"", "err=\"", "error=\""];

/// The last lines that a process has printed since its start, without stacks.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Candidates(VecDeque<Candidate>);

#[derive(Clone, Debug, Hash)]
struct Candidate {
    at: VirtualTime,
    text: Box<str>,
    precedes_stack: bool,
    /// The last of the causes that are listed below it.
    root_cause: Option<Box<str>>,
}

impl Candidates {
    pub(super) fn add(&mut self, at: VirtualTime, line: &str) {
        if let Some(last) = self.0.back_mut() {
            last.precedes_stack |= LogLine::begins_stack(line);
        }
        if line.trim().is_empty() || LogLine::is_of_stack(line) {
            return;
        }

        if self.0.len() == LINES_MAX {
            self.0.pop_front();
        }
        self.0.push_back(Candidate { at, text: line.into(), precedes_stack: false, root_cause: None });
    }

    /// Adds a cause to the error above the last line, which is the heading of its causes.
    pub(super) fn add_cause(&mut self, cause: &str) {
        if let Some(error) = self.0.iter_mut().nth_back(1) {
            error.root_cause = Some(cause.into());
        }
    }

    /// Returns the last error before an exit that says more than that the server ends, with its root cause.
    /// Returns nothing if the `message` of the exit contains it already.
    pub(super) fn hidden_error(&self, exit: VirtualTime, message: &str) -> Option<String> {
        let recent = self.0.iter().rev().take_while(|it| exit.since(it.at) <= DELAY_MAX);
        for candidate in recent {
            let line = LogLine::parse(candidate.text.trim_start());
            let error = reason(&line);
            let is_error = line.is_error();
            if is_error && let Some(cause) = &candidate.root_cause {
                let cause = reason(&LogLine::parse(cause));
                return (!message.contains(&cause)).then(|| format!("{error}{ROOT_CAUSE}{cause}"));
            }
            if is_general(&error) || announces_end(&error) {
                continue;
            }

            let is_quoted = message.contains(&error) || message.contains(&quote(&line));
            if is_error || (is_quoted && line.severity().is_none()) {
                return (!is_quoted).then_some(error);
            }
        }
        None
    }

    /// Returns the last line with a fatal level shortly before a death.
    pub(super) fn fatal(&self, death: VirtualTime) -> Option<String> {
        let is_of_runtime = |text: &str| OF_RUNTIME.iter().any(|start| text.trim_start().starts_with(start));
        let mut own = self.recent(death).filter(|(candidate, _)| !is_of_runtime(&candidate.text));
        own.find(|(_, line)| line.severity() == Some(Severity::Fatal)).map(|(_, line)| quote(&line))
    }

    /// Returns the last error shortly before an exit. At the time of the exit and before a stack, a line
    /// without a level counts as one, unless it is indented.
    pub(super) fn error(&self, exit: VirtualTime) -> Option<String> {
        let is_error = |(candidate, line): &(&Candidate, LogLine)| match line.severity() {
            Some(severity) => severity >= Severity::Error,
            None if candidate.text.starts_with([' ', '\t']) => false,
            None => candidate.precedes_stack || candidate.at == exit,
        };
        let (candidate, line) = self.recent(exit).find(is_error)?;

        // The message of the exit has any other plain line already.
        (line.severity().is_some() || candidate.precedes_stack).then(|| quote(&line))
    }

    /// Returns the lines that may be the reason of a death, the last one first.
    fn recent(&self, death: VirtualTime) -> impl Iterator<Item = (&Candidate, LogLine)> {
        let recent = self.0.iter().rev().take_while(move |it| death.since(it.at) <= DELAY_MAX);
        let parsed = recent.map(|it| (it, LogLine::parse(it.text.trim_start())));
        parsed.filter(|(_, line)| !is_general(&line.reason()))
    }
}

/// Returns the reason in a line. A message in logfmt gets single quotes, because a signature leaves out what
/// is in double quotes.
fn quote(line: &LogLine) -> String {
    let mut text = reason(line);
    for field in MESSAGE_FIELDS {
        let Some(start) = text.find(field).map(|start| start + field.len()) else { continue };
        let mut ends = text[start..].match_indices('"').map(|(length, _)| start + length);
        if let Some(end) = ends.find(|end| !text[..*end].ends_with('\\')) {
            text.replace_range(end..=end, "'");
        }
        text.replace_range(start - 1..start, "'");
    }
    text
}
