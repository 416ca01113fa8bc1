//! Describes the end of a server, so that different failures get different signatures.
//!
//! The kernel knows only a status or a signal. The runtimes of Rust, Go and C print why they end a program,
//! so such a line shortly before a failure becomes its message: `panic: term 3 is gone` in place of `exit
//! with status 101`.
//!
//! Rust prints a panic on the thread that has it, and before it unwinds. So the stack at that moment is its
//! backtrace, which the program need not read itself.
//!
//! The kind of a death matters too. SIGTERM excuses only an exit. A disk error also excuses a panic and
//! SIGBUS, and damaged files excuse any crash. Go's runtime and a shell both report a crash with an exit.

use seaworthy_record::record::LogLine;
use seaworthy_record::violation::FURTHER_LINES;
use sim_core::program::{Death, Frame};
use sim_core::{DeathKind, Span};

/// How long after such a line an end counts as its result. A server may survive the panic of a thread.
const DELAY_MAX: Span = Span::from_secs(1);

/// The most characters of a reason.
const LENGTH_MAX: usize = 400;

/// The status that a shell reports for a program that SIGTERM has ended.
const TERMINATED: u8 = 143;

/// The status with which Go's runtime ends a program.
const FATAL_STATUS_OF_GO: u8 = 2;

/// The status that a shell reports for SIGABRT.
const ABORTED: u8 = 134;

/// The same for SIGILL, SIGFPE and SIGSEGV.
const CRASHED: [u8; 3] = [132, 136, 139];

/// The status with which a panic ends a program in Rust.
const PANIC_STATUS_OF_RUST: u8 = 101;

/// The statuses of a shell for the signals with which a program crashes: SIGILL, SIGTRAP, SIGABRT, SIGBUS,
/// SIGFPE and SIGSEGV. The others come from outside, such as SIGKILL and SIGPIPE.
const CRASH_SIGNALS: [u8; 6] = [132, 133, 134, 135, 136, 139];

/// What Rust prints between the thread of a panic and its line.
const PANICKED: &str = " panicked at ";

/// How Go's runtime begins its usual fatal errors.
const FATAL_IN_GO: [&str; 5] =
    ["all goroutines", "concurrent map", "stack overflow", "sync: ", "unexpected signal"];

/// The latest panic that a machine has printed.
#[derive(Clone, Debug, Default)]
pub(crate) struct LastPanic {
    reason: Option<Reason>,
    /// The stack of the thread that is about to announce a panic in Rust.
    pub(crate) next_stack: Vec<Frame>,
    /// The stack of the panic whose reason is in the next line.
    announced: Option<Vec<Frame>>,
    /// The first panic in Rust that nothing has reported yet. It may end only a thread or a task.
    pub(crate) unreported: Option<Death>,
    /// The reason whose message may go on in the next line.
    open: Option<OpenReason>,
}

/// A reason that may have further lines.
#[derive(Clone, Copy, Debug)]
struct OpenReason {
    /// Go indents those lines, and Rust does not.
    is_of_rust: bool,
    /// Whether it is the message of the unreported panic too.
    is_unreported: bool,
}

/// Why a runtime has said that it ends a program.
#[derive(Clone, Debug)]
struct Reason {
    kind: DeathKind,
    text: String,
    /// Empty if it is unknown.
    stack: Vec<Frame>,
    /// The time on the clock of the machine.
    time: u64,
}

impl LastPanic {
    /// Reads a line of the log.
    pub(crate) fn read(&mut self, line: &str, now: u64) {
        self.continue_reason(line, now);
        let is_first = self.unreported.is_none();
        let announced = self.announced.take();
        if announces_panic(line.as_bytes()) {
            self.announced = Some(beginning_at(line, core::mem::take(&mut self.next_stack)));
        }

        let reason = if announced.is_some() { Some((DeathKind::Panic, line)) } else { reason_in(line) };
        let Some((kind, text)) = reason else { return };
        let text: String = text.trim().chars().take(LENGTH_MAX).collect();
        if let Some(stack) = announced.clone() {
            self.unreported.get_or_insert_with(|| Death { kind, message: format!("panic: {text}"), stack });
        }

        // One panic often causes others, for example through a poisoned lock.
        if self.recent(now).is_none() {
            let is_of_rust = announced.is_some();
            self.open = Some(OpenReason { is_of_rust, is_unreported: is_of_rust && is_first });
            self.reason = Some(Reason { kind, text, stack: announced.unwrap_or_default(), time: now });
        }
    }

    /// Adds a line to the latest reason, if it is a further line of that message.
    fn continue_reason(&mut self, line: &str, now: u64) {
        let Some((open, reason)) = self.open.take().zip(self.reason.as_mut()) else { return };
        let belongs = if open.is_of_rust { !follows_panic(line) } else { line.starts_with('\t') };
        let remaining = LENGTH_MAX.saturating_sub(reason.text.chars().count());
        if !belongs || now != reason.time || remaining == 0 {
            return;
        }

        let separator = if reason.text.contains(FURTHER_LINES) { "; " } else { FURTHER_LINES };
        reason.text.push_str(separator);
        reason.text.extend(line.trim().chars().take(remaining));
        if open.is_unreported
            && let Some(panic) = &mut self.unreported
        {
            panic.message = format!("panic: {}", reason.text);
        }
        self.open = Some(open);
    }

    fn recent(&self, now: u64) -> Option<&Reason> {
        self.reason.as_ref().filter(|reason| now - reason.time <= DELAY_MAX.nanos())
    }

    /// Returns the death of a program as reports show it. `status` is that of its exit, unless a signal or
    /// the kernel has ended it.
    pub(crate) fn word(&self, death: Death, status: Option<u8>, now: u64) -> Death {
        let has_failed = !matches!(status, None | Some(0 | TERMINATED)) || death.kind == DeathKind::Panic;
        let is_plain_exit = status
            .is_some_and(|status| status != FATAL_STATUS_OF_GO && kind_of_exit(status) == DeathKind::Exit);

        match self.recent(now) {
            Some(Reason { kind: DeathKind::Exit, text, .. }) if has_failed => {
                let kind = if is_plain_exit { DeathKind::Exit } else { DeathKind::Panic };
                Death { kind, message: format!("fatal error: {text}"), ..death }
            }
            Some(Reason { kind, text, stack, .. }) if has_failed => {
                let stack = if stack.is_empty() { death.stack } else { stack.clone() };
                Death { kind: *kind, message: format!("panic: {text}"), stack }
            }
            _ if death.kind == DeathKind::Exit => {
                let status = status.unwrap_or(TERMINATED);
                Death { kind: kind_of_exit(status), message: format!("exit with status {status}"), ..death }
            }
            _ => death,
        }
    }

    /// Returns the death of a child process, if it has crashed. Its status alone shows no crash, because
    /// scripts and tools use any status for their answers.
    pub(crate) fn crash_of_child(
        &self,
        death: Death,
        shell_status: u8,
        has_exited: bool,
        now: u64,
    ) -> Option<Death> {
        if !has_exited {
            return CRASH_SIGNALS.contains(&shell_status).then(|| self.word(death, None, now));
        }

        // Only a panic in Rust has a stack here, and another process may have survived it.
        let is_in_rust = self.recent(now).is_some_and(|reason| !reason.stack.is_empty());
        let of_panic = if is_in_rust { PANIC_STATUS_OF_RUST } else { FATAL_STATUS_OF_GO };
        if shell_status != of_panic {
            return None;
        }
        Some(self.word(death, Some(shell_status), now)).filter(is_crash)
    }
}

/// Returns whether a line is the first of a panic in Rust: `thread 'main' panicked at src/main.rs:2:5:`.
pub(crate) fn announces_panic(line: &[u8]) -> bool {
    line.starts_with(b"thread '")
        && line.ends_with(b":")
        && line.windows(PANICKED.len()).any(|part| part == PANICKED.as_bytes())
}

/// Returns whether a line is no longer a part of the message of a panic in Rust.
fn follows_panic(line: &str) -> bool {
    let is_of_runtime =
        ["note: ", "stack backtrace:", "thread '"].iter().any(|start| line.starts_with(start));
    let is_logged = !line.starts_with(' ') && LogLine::parse(line).severity().is_some();
    line.is_empty() || is_of_runtime || is_logged
}

/// Returns a stack that begins at the line which a panic announces. That line may be in a dependency, and a
/// program without debug information has no other.
fn beginning_at(announcement: &str, mut stack: Vec<Frame>) -> Vec<Frame> {
    let Some((file, line)) = announced_line(announcement) else { return stack };
    if stack.first().is_none_or(|first| first.file != file || first.line != line) {
        stack.insert(0, Frame { function: "panic".into(), file: file.into(), line });
    }
    stack
}

/// Returns the name of the file and the line that a panic announces.
fn announced_line(announcement: &str) -> Option<(&str, u32)> {
    let (_, location) = announcement.rsplit_once(PANICKED)?;
    let (without_column, _) = location.strip_suffix(':')?.rsplit_once(':')?;
    Frame::line_named(without_column.rsplit('/').next()?)
}

/// Returns the kind and the text of a reason that the runtime of Go or C has printed.
fn reason_in(line: &str) -> Option<(DeathKind, &str)> {
    if let Some(text) = line.strip_prefix("panic: ") {
        let is_of_runtime = text.starts_with("runtime error: ");
        return Some((if is_of_runtime { DeathKind::RuntimeError } else { DeathKind::Panic }, text));
    }
    if let Some(text) = line.strip_prefix("fatal error: ") {
        // Other programs also print these words, before an exit on purpose.
        let is_of_runtime = FATAL_IN_GO.iter().any(|start| text.starts_with(start));
        return Some((if is_of_runtime { DeathKind::Fatal } else { DeathKind::Exit }, text));
    }
    line.find("Assertion `").map(|start| (DeathKind::Panic, &line[start..]))
}

fn kind_of_exit(status: u8) -> DeathKind {
    match status {
        ABORTED => DeathKind::Panic,
        _ if CRASHED.contains(&status) => DeathKind::Fatal,
        _ => DeathKind::Exit,
    }
}

/// Returns whether a program has neither exited nor met a limit of the simulator.
pub(crate) const fn is_crash(death: &Death) -> bool {
    !matches!(death.kind, DeathKind::Exit | DeathKind::Unsupported)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the death of an exit that comes `delay` after these lines.
    fn exit(log: &str, status: Option<u8>, delay: Span) -> Death {
        let mut last = LastPanic::default();
        for line in log.lines() {
            last.read(line, 0);
        }
        let death = Death { kind: DeathKind::Exit, message: String::new(), stack: Vec::new() };
        last.word(death, status, delay.nanos())
    }

    fn message(log: &str, status: Option<u8>, delay: Span) -> String {
        exit(log, status, delay).message
    }

    #[test]
    fn a_crash_that_ends_in_an_exit_is_not_on_purpose() {
        for (log, status, kind) in [
            ("panic: runtime error: index out of range", 2, DeathKind::RuntimeError),
            ("fatal error: concurrent map writes", 2, DeathKind::Fatal),
            ("Segmentation fault", 139, DeathKind::Fatal),
            ("Aborted", 134, DeathKind::Panic),
            ("panic: cannot sync", 2, DeathKind::Panic),
            ("fatal error: bad map state", 2, DeathKind::Panic),
            ("fatal error: bad map state", 134, DeathKind::Panic),
            ("fatal error: context canceled", 1, DeathKind::Exit),
            ("cannot sync", 1, DeathKind::Exit),
        ] {
            assert_eq!(exit(log, Some(status), Span::ZERO).kind, kind, "{log}");
        }
    }

    #[test]
    fn a_failure_has_the_first_reason_that_its_runtime_has_printed() {
        for (log, expected) in [
            (
                "thread 'a' (7) panicked at a.rs:1:2:\nno term\nthread 'b' panicked at b.rs:1:2:\npoison",
                "panic: no term",
            ),
            ("panic: no term\n\ngoroutine 1 [running]:", "panic: no term"),
            ("store: a.c:3: main: Assertion `term' failed.", "panic: Assertion `term' failed."),
            ("thread 'a' panicked at 'no term', a.rs:1:2\nnote: run with", "exit with status 2"),
            ("a peer says panic: no term", "exit with status 2"),
        ] {
            assert_eq!(message(log, Some(2), Span::ZERO), expected);
        }
    }

    #[test]
    fn the_stack_of_a_panic_in_rust_begins_at_its_line() {
        let own = Frame { function: "store::apply".into(), file: "a.rs".into(), line: 7 };
        for (location, expected) in
            [("src/a.rs:7:2", &["a.rs:7"][..]), ("/x/log.rs:90:1", &["log.rs:90", "a.rs:7"])]
        {
            let mut last = LastPanic { next_stack: vec![own.clone()], ..LastPanic::default() };
            last.read(&format!("thread 'a' (7) panicked at {location}:"), 0);
            last.read("no term", 0);

            let exit = Death { kind: DeathKind::Exit, message: String::new(), stack: Vec::new() };
            let death = last.word(exit, Some(101), 0);
            assert_eq!(Vec::from_iter(death.stack.iter().map(Frame::to_string)), expected);
            assert_eq!(last.unreported, Some(death));
        }
    }

    #[test]
    fn a_panic_that_the_server_has_survived_is_no_reason() {
        assert_eq!(message("panic: a", Some(1), Span::from_secs(2)), "exit with status 1");
        assert_eq!(message("panic: a", Some(0), Span::ZERO), "exit with status 0");
        assert_eq!(message("panic: a", Some(143), Span::ZERO), "exit with status 143");
        assert_eq!(message("panic: a", None, Span::ZERO), "exit with status 143");
    }
}
