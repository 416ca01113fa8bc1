//! Words the end of a server, so that different failures get different signatures.
//!
//! The kernel knows only a status or a signal. The runtimes of Rust, Go and C print why they end a program,
//! so such a line shortly before a failure becomes its message: `panic: term 3 is gone` in place of `exit
//! with status 101`.

use seaworthy_program::{Death, DeathKind};
use sim_core::Span;

/// How long after such a line an end counts as its result. A server may survive the panic of a thread.
const DELAY_MAX: Span = Span::from_secs(1);

/// The most characters of a reason.
const LENGTH_MAX: usize = 400;

/// The status that a shell reports for a program that SIGTERM has ended.
const TERMINATED: u8 = 143;

/// The latest panic that a machine has printed.
#[derive(Clone, Debug, Default)]
pub(crate) struct LastPanic {
    /// Its reason, and its time on the clock of the machine.
    reason: Option<(String, u64)>,
    /// Whether the next line has the reason, as in Rust.
    is_announced: bool,
}

impl LastPanic {
    /// Reads a line of the log.
    pub(crate) fn read(&mut self, line: &str, now: u64) {
        let is_announced = core::mem::take(&mut self.is_announced);
        self.is_announced = line.starts_with("thread '") && line.contains(" panicked at ");

        let of_go = || line.strip_prefix("panic: ").or_else(|| line.strip_prefix("fatal error: "));
        let of_c = || line.find("Assertion `").map(|start| &line[start..]);
        let reason = if is_announced { Some(line) } else { of_go().or_else(of_c) };

        // One panic often causes others, for example through a poisoned lock.
        if let Some(reason) = reason
            && self.recent(now).is_none()
        {
            self.reason = Some((reason.trim().chars().take(LENGTH_MAX).collect(), now));
        }
    }

    fn recent(&self, now: u64) -> Option<&str> {
        let (reason, time) = self.reason.as_ref()?;
        (now - time <= DELAY_MAX.nanos()).then_some(reason)
    }

    /// Returns the death of a program as reports show it. `status` is that of its exit, unless a signal or
    /// the kernel has ended it.
    pub(crate) fn word(&self, death: Death, status: Option<u8>, now: u64) -> Death {
        let has_failed = status.is_some_and(|status| status != 0) || death.kind == DeathKind::Panic;
        match self.recent(now) {
            Some(reason) if has_failed => {
                Death { kind: DeathKind::Panic, message: format!("panic: {reason}"), ..death }
            }
            _ if death.kind == DeathKind::Exit => {
                Death { message: format!("exit with status {}", status.unwrap_or(TERMINATED)), ..death }
            }
            _ => death,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the message of an exit that comes `delay` after these lines.
    fn message(log: &str, status: Option<u8>, delay: Span) -> String {
        let mut last = LastPanic::default();
        for line in log.lines() {
            last.read(line, 0);
        }
        let death = Death { kind: DeathKind::Exit, message: String::new(), stack: Vec::new() };
        last.word(death, status, delay.nanos()).message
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
            ("a peer says panic: no term", "exit with status 2"),
        ] {
            assert_eq!(message(log, Some(2), Span::ZERO), expected);
        }
    }

    #[test]
    fn a_panic_that_the_server_has_survived_is_no_reason() {
        assert_eq!(message("panic: a", Some(1), Span::from_secs(2)), "exit with status 1");
        assert_eq!(message("panic: a", Some(0), Span::ZERO), "exit with status 0");
        assert_eq!(message("panic: a", None, Span::ZERO), "exit with status 143");
    }
}
