//! Results to standard output, everything else to standard error.

use crate::Failure;
use crate::args::{Color, Common, View};
use crate::terminal::wrap::{with_ascii_signs, wrapped};
use core::fmt::Display;
use core::ops::RangeInclusive;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::words::shown;
use seaworthy_record::text::width;
use seaworthy_view::{Detail, TableOptions, printable};
use std::io::{self, BufWriter, IsTerminal, Write};
use std::path::Path;

/// Both output streams, and how to draw on them.
pub(crate) struct Output {
    out: BufWriter<io::Stdout>,
    /// Whether the reader of standard output has closed it.
    closed: bool,
    /// The first file besides the result that could not be written.
    unwritten: Option<Failure>,
    pub(crate) quiet: bool,
    pub(crate) verbose: bool,
    /// Whether standard output takes colour.
    pub(crate) color: bool,
    /// Whether standard error takes colour.
    pub(crate) error_color: bool,
    /// The width of tables in columns.
    pub(crate) width: usize,
    /// Whether text on standard output is wrapped to that width. Without `--width`, pipes and files get whole
    /// lines for `grep`.
    wraps: bool,
    /// The same for standard error.
    wraps_errors: bool,
    pub(crate) ascii: bool,
}

/// The width if there is no terminal.
const WIDTH_DEFAULT: usize = 120;

impl Output {
    pub(crate) fn new(common: &Common) -> Self {
        let wants = |auto: anstream::ColorChoice| match common.color {
            Color::Always => true,
            Color::Never => false,
            Color::Auto => auto != anstream::ColorChoice::Never,
        };
        let terminal = terminal_size::terminal_size()
            .map(|(width, _)| usize::from(width.0))
            .filter(|width| *width >= 40);
        let width = common.width.map(usize::from).or(terminal).unwrap_or(WIDTH_DEFAULT);

        Self {
            out: BufWriter::new(io::stdout()),
            closed: false,
            unwritten: None,
            quiet: common.quiet,
            verbose: common.verbose && !common.quiet,
            color: wants(anstream::AutoStream::choice(&io::stdout())),
            error_color: wants(anstream::AutoStream::choice(&io::stderr())),
            width,
            wraps: io::stdout().is_terminal() || common.width.is_some(),
            wraps_errors: io::stderr().is_terminal() || common.width.is_some(),
            ascii: common.ascii,
        }
    }

    /// Returns a second output with the same settings, for messages.
    pub(crate) fn for_messages(&self) -> Self {
        Self { out: BufWriter::new(io::stdout()), unwritten: None, ..*self }
    }

    /// Keeps the error of a file besides the result: the program prints its result, and then fails.
    pub(crate) fn not_written(&mut self, failure: Failure) {
        self.unwritten.get_or_insert(failure);
    }

    /// Takes the first error that [`Self::not_written`] kept.
    pub(crate) fn take_unwritten(&mut self) -> Option<Failure> {
        self.unwritten.take()
    }

    /// Prints lines of the result for people.
    pub(crate) fn line(&mut self, text: &str) -> io::Result<()> {
        self.lines(&format!("{text}\n"))
    }

    /// Does the same for a text that has its last line break.
    pub(crate) fn lines(&mut self, text: &str) -> io::Result<()> {
        self.raw(self.fitted(text, self.wraps).as_bytes())
    }

    /// Prints the command to try next, unless `--quiet` is set.
    pub(crate) fn next(&mut self, command: &str) -> io::Result<()> {
        if self.quiet { Ok(()) } else { self.line(&format!("next: {command}")) }
    }

    /// Prints two commands to try next. The PowerShell that comes with Windows has no `&&` to join them.
    pub(crate) fn next_two(&mut self, first: &str, second: &str) -> io::Result<()> {
        if cfg!(windows) {
            self.next(first)?;
            return self.next(second);
        }
        self.next(&format!("{first} && {second}"))
    }

    /// Prints the lines that explain and debug a failure, unless `--quiet` is set.
    pub(crate) fn offer(&mut self, lines: &[String]) -> io::Result<()> {
        if self.quiet || lines.is_empty() { Ok(()) } else { self.line(&lines.join("\n")) }
    }

    /// Returns how many rows of the screen a text takes.
    pub(crate) fn rows(&self, text: &str) -> usize {
        self.fitted(text, self.wraps).lines().map(|line| width(line).div_ceil(self.width).max(1)).sum()
    }

    /// Returns the digest for a replay line that people read: its checkpoints are long, and come only with
    /// `--verbose`.
    pub(crate) fn digest(&self, whole: &Fingerprint) -> Fingerprint {
        let checkpoints = if self.verbose { whole.checkpoints.clone() } else { None };
        Fingerprint { digest: whole.digest, checkpoints }
    }

    /// Prints a JSON document.
    pub(crate) fn json(&mut self, document: &impl Display) -> io::Result<()> {
        self.raw(format!("{}\n", printable(&document.to_string())).as_bytes())
    }

    fn fitted(&self, text: &str, wraps: bool) -> String {
        let text = if self.ascii { with_ascii_signs(text) } else { text.to_string() };
        if wraps { wrapped(&text, self.width) } else { text }
    }

    /// Returns whether standard output takes no more bytes.
    #[cfg(feature = "servers")]
    pub(crate) const fn is_closed(&self) -> bool {
        self.closed
    }

    /// Prints bytes of the result.
    pub(crate) fn raw(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.stream(|out| out.write_all(bytes))
    }

    /// Prints a part of the result while it is made. If standard output cannot be written, the rest is
    /// dropped and the program continues: it may have files to write, and its terminal may be gone. It then
    /// fails, unless a reader closed the output.
    pub(crate) fn stream(
        &mut self,
        write: impl FnOnce(&mut BufWriter<io::Stdout>) -> io::Result<()>,
    ) -> io::Result<()> {
        if self.closed {
            return Ok(());
        }
        if let Err(error) = write(&mut self.out).and_then(|()| self.out.flush()) {
            self.closed = true;
            if error.kind() != io::ErrorKind::BrokenPipe {
                self.not_written(Failure::from(error));
            }
        }
        Ok(())
    }

    /// Prints a line to standard error, unless `--quiet` is set.
    pub(crate) fn info(&mut self, text: &str) {
        if !self.quiet {
            self.warn(text);
        }
    }

    /// Prints a line to standard error if `--verbose` is set.
    pub(crate) fn detail(&mut self, text: &str) {
        if self.verbose {
            self.warn(text);
        }
    }

    /// Prints a line to standard error.
    pub(crate) fn warn(&mut self, text: &str) {
        // An error here could only be reported to the same stream.
        let _ = writeln!(io::stderr().lock(), "{}", self.fitted(text, self.wraps_errors));
    }

    /// Prints an annotation to standard error. It is never wrapped, because a build server reads one line.
    #[expect(clippy::unused_self, reason = "all output goes through this type")]
    pub(crate) fn annotate(&self, line: &str) {
        let _ = writeln!(io::stderr().lock(), "{line}");
    }

    /// Prints an error.
    pub(crate) fn error(&mut self, message: &str) {
        self.warn(&labelled(self.error_color, message));
    }

    /// Returns how to draw a table: `window` selects records, `violation` marks one.
    pub(crate) fn table_options(
        &self,
        view: View,
        window: Option<RangeInclusive<u64>>,
        violation: Option<u64>,
    ) -> TableOptions {
        let detail = if view == View::Full { Detail::Full } else { Detail::Folded };
        TableOptions { width: self.width, color: self.color, ascii: self.ascii, detail, window, violation }
    }

    /// Returns whether a progress bar can be drawn.
    pub(crate) fn draws_progress(&self) -> bool {
        !self.quiet && io::stderr().is_terminal()
    }
}

/// Returns an error message with its label.
fn labelled(color: bool, message: &str) -> String {
    let label = if color { "\x1b[1;31merror\x1b[0m" } else { "error" };
    format!("{label}: {message}")
}

/// Returns the name of an input file, where `-` is standard input.
pub(crate) fn source_name(path: &Path) -> String {
    if path == Path::new("-") { "standard input".to_string() } else { shown(path) }
}

/// Prints the result of a run. Its first line is red if something is wrong.
pub(crate) fn print_result(text: &str, is_wrong: bool, output: &mut Output) -> io::Result<()> {
    let text = text.trim_end();
    let (first, rest) = text.split_at(text.find('\n').unwrap_or(text.len()));
    if is_wrong && output.color {
        output.line(&format!("\x1b[1;31m{first}\x1b[0m{rest}"))
    } else {
        output.line(text)
    }
}
