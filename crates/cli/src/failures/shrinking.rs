//! Shrinks a capsule, and shows the progress.

use crate::terminal::output::Output;
use crate::terminal::progress::Progress;
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::shrink::EVENTS_MAX;
use seaworthy_runner::Unavailable;

/// Shrinks a capsule with a spinner on a terminal, and elsewhere with a line now and then. Returns whether it
/// has shrunk.
pub(crate) fn shrink_with_spinner(
    capsule: &mut Capsule,
    recordings: &Recordings,
    output: &mut Output,
) -> Result<bool, Unavailable> {
    if capsule.lacks_verdict() {
        return Ok(false);
    }
    shrink_until(|| false, capsule, recordings, output)
}

/// Shrinks as [`shrink_with_spinner`] does, and keeps the best result so far once `stop` is set.
pub(crate) fn shrink_until(
    stop: impl Fn() -> bool + Send + Sync + 'static,
    capsule: &mut Capsule,
    recordings: &Recordings,
    output: &mut Output,
) -> Result<bool, Unavailable> {
    let runs_max = capsule.shrinking_runs_max();
    if !output.draws_progress() {
        output.info(&match runs_max {
            Some(runs) => {
                format!("shrinking the failure in at most about {runs} runs; this may take minutes")
            }
            None => "shrinking the failure; this may take some seconds".to_string(),
        });
    }

    let progress = Progress::described("shrinking the failure", output);
    let line = progress.line();
    capsule.shrink_until(stop, EVENTS_MAX, recordings, move |done| line.describe(done.line(runs_max)))
}
