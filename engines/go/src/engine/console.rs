//! Turns what a program prints in one step into lines.

use sim_core::program::Output;

/// The most bytes of a line.
pub(super) const LINE_MAX: usize = 2_000;
/// The most lines of a step.
pub(super) const LINES_MAX: usize = 200;

/// Standard output and standard error.
#[derive(Default)]
pub(super) struct Console {
    /// The unfinished line of each stream, with one byte more than fits if it is too long.
    open: [Vec<u8>; 2],
    lines: usize,
    last: Vec<u8>,
    /// The message of a program that is dying.
    last_words: Option<Vec<u8>>,
}

fn append(line: &mut Vec<u8>, bytes: &[u8]) {
    line.extend(&bytes[..bytes.len().min(LINE_MAX + 1 - line.len())]);
}

fn text(line: &[u8]) -> String {
    match line.len() > LINE_MAX {
        true => format!("{}…", String::from_utf8_lossy(&line[..LINE_MAX]).trim_end_matches('\u{fffd}')),
        false => String::from_utf8_lossy(line.strip_suffix(b"\r").unwrap_or(line)).into_owned(),
    }
}

impl Console {
    /// Prints to stream 0 or 1.
    pub(super) fn write(&mut self, stream: usize, bytes: &[u8], outputs: &mut Vec<Output>) {
        if let Some(words) = &mut self.last_words {
            return append(words, bytes);
        }
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            let line = part.strip_suffix(b"\n");
            append(&mut self.open[stream], line.unwrap_or(part));
            if line.is_some() {
                self.end_line(stream, outputs);
            }
        }
    }

    fn end_line(&mut self, stream: usize, outputs: &mut Vec<Output>) {
        std::mem::swap(&mut self.last, &mut self.open[stream]);
        self.open[stream].clear();
        self.lines += 1;
        if self.lines <= LINES_MAX {
            outputs.push(Output::Line(text(&self.last)));
            if self.last.len() > LINE_MAX {
                outputs.push(Output::LogCut);
            }
        } else if self.lines == LINES_MAX + 1 {
            outputs.push(Output::LogCut);
        }
    }

    /// Returns the last complete line of this step.
    pub(super) fn last_line(&self) -> String {
        text(&self.last)
    }

    /// Keeps all further text for [`Console::last_words`].
    pub(super) fn begin_last_words(&mut self) {
        self.last_words.get_or_insert_default();
    }

    pub(super) fn last_words(&self) -> String {
        text(self.last_words.as_deref().unwrap_or_default())
    }

    /// Ends a step, and with it the unfinished lines.
    pub(super) fn finish(&mut self, outputs: &mut Vec<Output>) {
        for stream in 0..self.open.len() {
            if !self.open[stream].is_empty() {
                self.end_line(stream, outputs);
            }
        }
        if self.lines > LINES_MAX {
            outputs.push(Output::Line(format!(
                "(only the first {LINES_MAX} of {} lines are shown)",
                self.lines
            )));
        }
        self.last.clear();
        self.lines = 0;
        self.last_words = None;
    }
}
