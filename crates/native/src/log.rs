//! Records the lines that a machine prints, within bounds.

use crate::deaths::LastPanic;
use seaworthy_checker::record::ProgramNote;
use seaworthy_runner::adapter::program::Fx;

/// The most bytes of a line.
const LINE_MAX: usize = 2_000;

/// The most lines of a step.
const LINES_MAX: usize = 200;

/// The log of a machine.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    /// The number of lines in this step.
    count: usize,
    /// The last line that is not blank.
    last: Option<Box<str>>,
    pub(crate) last_panic: LastPanic,
}

impl Log {
    /// Adds a line. `now` is on the clock of the machine.
    pub(crate) fn add(&mut self, line: &[u8], now: u64, fx: Fx<'_, '_>) {
        let text = text(line);
        self.last_panic.read(&text, now);
        if !text.trim().is_empty() {
            self.last = Some(text.as_str().into());
        }

        self.count += 1;
        if self.count <= LINES_MAX {
            fx.note(ProgramNote::Printed(text.into()).into());
        }
    }

    pub(crate) fn end_step(&mut self, fx: Fx<'_, '_>) {
        let count = core::mem::take(&mut self.count);
        if count > LINES_MAX {
            let text = format!("(only the first {LINES_MAX} of {count} lines are shown)");
            fx.note(ProgramNote::Printed(text.into()).into());
        }
    }

    /// Returns the end of a message that quotes the last line, if there is one.
    pub(crate) fn last_words(&self) -> String {
        self.last.as_ref().map(|line| format!("; its last line: {}", line.trim())).unwrap_or_default()
    }
}

fn text(line: &[u8]) -> String {
    if line.len() > LINE_MAX {
        return format!("{}…", String::from_utf8_lossy(&line[..LINE_MAX]).trim_end_matches('\u{fffd}'));
    }
    String::from_utf8_lossy(line.strip_suffix(b"\r").unwrap_or(line)).into_owned()
}
