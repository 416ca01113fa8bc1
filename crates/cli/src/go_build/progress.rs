//! Shows that a long build goes on.

use crate::go_build::toolchain::Busy;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

/// The time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(15);

/// Does some work. From its first call of `busy` on, it shows `what` it does, and then for how long.
#[expect(clippy::disallowed_types, reason = "the time of a build decides only when a line is shown")]
pub fn with_progress<T: Send>(
    what: &str,
    progress: &mut dyn FnMut(&str),
    work: impl FnOnce(Busy<'_>) -> T + Send,
) -> T {
    let (sender, steps) = mpsc::channel();
    std::thread::scope(|scope| {
        let worker = scope.spawn(move || work(&mut || sender.send(()).unwrap_or_default()));
        if steps.recv().is_ok() {
            progress(&format!("{what}; later commands reuse the result"));
        }

        let start = std::time::Instant::now();
        let mut due = PROGRESS_INTERVAL;
        loop {
            match steps.recv_timeout(due.saturating_sub(start.elapsed())) {
                Ok(()) => {}
                Err(RecvTimeoutError::Timeout) => {
                    progress(&format!("{what}: {} s so far", due.as_secs()));
                    due += PROGRESS_INTERVAL;
                }
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
        worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_work_that_is_busy_shows_progress() {
        let mut lines = Vec::new();
        assert_eq!(with_progress("reading", &mut |line| lines.push(line.to_string()), |_| 7), 7);
        with_progress("compiling", &mut |line| lines.push(line.to_string()), |busy| busy());
        assert_eq!(lines, ["compiling; later commands reuse the result"]);
    }
}
