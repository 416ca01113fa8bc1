//! Records the lines that a machine prints, within bounds.

use crate::dead_threads::DeadThreads;
use crate::deaths::LastPanic;
use seaworthy_record::record::ProgramNote;
use seaworthy_runner::adapter::program::{Fx, note_cut_log};
use seaworthy_server::take_event;
use sim_core::record::Capture;

/// The most bytes of a line.
const LINE_MAX: usize = 2_000;

/// The most lines of a step. Prints take no time, so a thread can make over 2,000 of them in one step.
const LINES_MAX: usize = 4_000;

/// The log of a machine.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    /// The number of lines in this step.
    count: usize,
    /// The last line that is not blank.
    last: Option<Box<str>>,
    pub(crate) last_panic: LastPanic,
    pub(crate) dead_threads: DeadThreads,
}

impl Log {
    /// Adds a line. `now` is on the clock of the machine.
    pub(crate) fn add(&mut self, line: &[u8], now: u64, fx: Fx<'_, '_>) {
        let line = &without_colours(line)[..];
        if fx.is_capturing() {
            fx.capture(Capture::Line(fx.id(), line));
        }
        if take_event(&String::from_utf8_lossy(line), fx) {
            return;
        }

        let text = text(line);
        self.last_panic.read(&text, now);
        self.dead_threads.read(&text, now);
        if !text.trim().is_empty() {
            self.last = Some(text.as_str().into());
        }

        self.count += 1;
        if self.count > LINES_MAX || line.len() > LINE_MAX {
            note_cut_log(fx);
        }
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

/// Removes the sequences that set a colour. Loggers such as that of `tracing` also write them to a pipe.
fn without_colours(mut line: &[u8]) -> Vec<u8> {
    let mut plain = Vec::with_capacity(line.len());
    while let Some((first, after_first)) = line.split_first() {
        match after_colour(line) {
            Some(rest) => line = rest,
            None => {
                plain.push(*first);
                line = after_first;
            }
        }
    }
    plain
}

/// Returns what follows the colour with which some bytes begin, if they do.
fn after_colour(bytes: &[u8]) -> Option<&[u8]> {
    let parameters = bytes.strip_prefix(b"\x1b[")?;
    let count = parameters.iter().take_while(|byte| byte.is_ascii_digit() || **byte == b';').count();
    parameters[count..].strip_prefix(b"m")
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_line_loses_its_colours_and_no_other_bytes() {
        let text = |line: &[u8]| super::text(&super::without_colours(line));
        assert_eq!(text(b"\x1b[2m12:00\x1b[0m \x1b[1;33mWARN\x1b[m slow\r"), "12:00 WARN slow");
        assert_eq!(text(b"[1m \x1b[2J \x1b[3"), "[1m \x1b[2J \x1b[3");
    }
}
