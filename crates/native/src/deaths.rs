//! Describes the end of a server, so that different failures get different signatures.
//!
//! The kernel knows only a status or a signal. The runtimes of Rust, Go and C print why they end a program,
//! so such a line shortly before a failure becomes its message: `panic: term 3 is gone` in place of `exit
//! with status 101`.
//!
//! The kind of a death matters too: SIGTERM or an error of the disk can excuse an exit, but never a crash.
//! Go's runtime and a shell both report a crash with an exit.

use seaworthy_program::{Death, DeathKind};
use sim_core::Span;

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

/// How Go's runtime begins its usual fatal errors.
const FATAL_IN_GO: [&str; 5] =
    ["all goroutines", "concurrent map", "stack overflow", "sync: ", "unexpected signal"];

/// The latest panic that a machine has printed.
#[derive(Clone, Debug, Default)]
pub(crate) struct LastPanic {
    reason: Option<Reason>,
    /// Whether the next line has the reason, as in Rust.
    is_announced: bool,
    /// The reason of a panic in Rust that no caveat has yet. It may end only a thread or a task.
    pub(crate) unreported: Option<String>,
}

/// Why a runtime has said that it ends a program.
#[derive(Clone, Debug)]
struct Reason {
    kind: DeathKind,
    text: String,
    /// The time on the clock of the machine.
    time: u64,
}

impl LastPanic {
    /// Reads a line of the log.
    pub(crate) fn read(&mut self, line: &str, now: u64) {
        let is_announced = core::mem::take(&mut self.is_announced);
        self.is_announced =
            line.starts_with("thread '") && line.contains(" panicked at ") && line.ends_with(':');
        let reason = if is_announced { Some((DeathKind::Panic, line)) } else { reason_in(line) };

        // One panic often causes others, for example through a poisoned lock.
        if let Some((kind, text)) = reason
            && self.recent(now).is_none()
        {
            let text: String = text.trim().chars().take(LENGTH_MAX).collect();
            if is_announced {
                self.unreported = Some(text.clone());
            }
            self.reason = Some(Reason { kind, text, time: now });
        }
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
            Some(Reason { kind, text, .. }) if has_failed => {
                Death { kind: *kind, message: format!("panic: {text}"), ..death }
            }
            _ if death.kind == DeathKind::Exit => {
                let status = status.unwrap_or(TERMINATED);
                Death { kind: kind_of_exit(status), message: format!("exit with status {status}"), ..death }
            }
            _ => death,
        }
    }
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

/// Returns whether SIGBUS has ended a program.
pub(crate) fn is_bus_error(death: &Death) -> bool {
    death.kind == DeathKind::Fatal && death.message.contains("SIGBUS")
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
    fn a_panic_that_the_server_has_survived_is_no_reason() {
        assert_eq!(message("panic: a", Some(1), Span::from_secs(2)), "exit with status 1");
        assert_eq!(message("panic: a", Some(0), Span::ZERO), "exit with status 0");
        assert_eq!(message("panic: a", Some(143), Span::ZERO), "exit with status 143");
        assert_eq!(message("panic: a", None, Span::ZERO), "exit with status 143");
    }
}
