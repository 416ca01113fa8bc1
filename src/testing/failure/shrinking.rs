//! Shrinks the failure of a test, and finds the run that its report shows.

#![expect(clippy::disallowed_types, reason = "the wall clock bounds only a shrink that no seed can repeat")]

use super::{Failure, PROGRESS_EVERY};
use crate::testing::environment;
use crate::testing::explanation::{ExplainedRun, is_between_replicas};
use core::time::Duration;
use seaworthy_failure::capsule::{self, Capsule};
use seaworthy_failure::report::{self, page};
use seaworthy_failure::shrink::{EVENTS_MAX, Progress};
use seaworthy_outcome::Outcome;
use seaworthy_runner::Unavailable;
use seaworthy_runner::build::abilities;
use std::time::Instant;

/// The most attempts to repeat the failure of code that is not deterministic.
const ATTEMPTS_MAX: usize = 8;

/// How long the failure of a state machine is shrunk if its runs differ.
const UNSTEADY_TIME: Duration = Duration::from_secs(3);

/// The runs that must repeat the failure of a state machine before it counts as deterministic.
const REPEATS: usize = 3;

/// What is known about a failure after its shrinking.
pub(super) struct Findings {
    /// The shortest run, unless the failure does not occur again.
    pub(super) run: Option<ExplainedRun>,
    /// Whether no two runs of one scenario have differed.
    pub(super) is_steady: bool,
}

impl Failure<'_> {
    /// Shrinks a capsule unless the user has turned that off or replays it, and records its shortest run.
    pub(super) fn investigate(
        &self,
        capsule: &mut Capsule,
        outcome: &Outcome,
    ) -> Result<Findings, Unavailable> {
        let mut is_steady = true;
        let would_shrink = !self.case.skips_shrinking && !capsule.lacks_verdict();
        match environment::shrinks() {
            Some(true) if !capsule.lacks_verdict() => is_steady = self.shrink(capsule, outcome)?,
            None if would_shrink && !environment::is_replay() => is_steady = self.shrink(capsule, outcome)?,
            None if would_shrink && capsule.reproduction.is_none() => {
                environment::warn(&format!("a replay is not shrunk; {}=1 shrinks it", environment::SHRINK));
            }
            _ => {}
        }

        let shown = page::shown_run(capsule);
        let attempts = if capsule.reproduction.is_some() { 2 * ATTEMPTS_MAX } else { REPEATS };
        for _ in 0..attempts {
            let run = ExplainedRun::of(&shown, self.limits, &self.recordings)?;
            if run.outcome.violation().is_some_and(|found| capsule.is_same_failure(found)) {
                return Ok(Findings { run: Some(run), is_steady });
            }
            is_steady &= capsule.lacks_verdict();
        }
        Ok(Findings { run: None, is_steady })
    }

    /// Shrinks a capsule. Returns whether its run is the same each time.
    fn shrink(&self, capsule: &mut Capsule, outcome: &Outcome) -> Result<bool, Unavailable> {
        self.print_verdict(capsule, outcome);
        let runs_max = capsule.shrinking_runs_max();
        if let Some(runs) = runs_max {
            let variable = environment::SHRINK;
            environment::warn(&format!("shrinking takes at most about {runs} runs; {variable}=0 skips it"));
        }

        let is_of_machine = self.scenario.test_code.machine && capsule.violation.may_come_from_test_machine();
        let mut is_steady = true;
        for _ in 0..if is_of_machine { REPEATS } else { 1 } {
            is_steady =
                is_steady && self.recordings.run(self.scenario, self.limits)?.digest == outcome.digest;
        }

        let deadline = (is_of_machine && !is_steady).then(|| Instant::now() + UNSTEADY_TIME);
        let is_late = move || deadline.is_some_and(|deadline| Instant::now() >= deadline);
        let may_vary = deadline.is_some() || is_between_replicas(&capsule.violation);
        // A shrink ends at once if its first run fails in another way.
        for _ in 0..if may_vary { ATTEMPTS_MAX } else { 1 } {
            let print = move |progress: Progress| {
                if runs_max.is_some() && progress.candidates.is_multiple_of(PROGRESS_EVERY) {
                    environment::warn(&progress.line(runs_max));
                }
            };
            if is_late() || capsule.shrink_until(is_late, EVENTS_MAX, &self.recordings, print)? {
                break;
            }
        }
        Ok(is_steady)
    }

    /// Writes the capsule as it is, and prints the verdict past the harness. An interrupted shrink then loses
    /// nothing.
    fn print_verdict(&self, capsule: &Capsule, outcome: &Outcome) {
        // The complete message reports a failed write.
        drop(capsule::keep(self.folder, capsule).and_then(|path| capsule::store_files(self.scenario, &path)));

        let violation = &capsule.violation;
        let mut lines = vec![self.heading(violation)];
        // The report may come much later, or never.
        if environment::may_time_out() || abilities(self.scenario).is_costly {
            lines.extend(report::finding(violation));
            lines.extend(self.offers_for_file(&self.folder.join(capsule.file_name()), outcome));
        } else {
            lines.push(format!("  {}", report::clipped(violation.first_line().trim_end_matches(':'))));
        }
        lines.push(format!("replay: {}", self.replay_of(capsule)));
        environment::warn_with_lines("found a failure, and shrinks it", &lines);
    }
}
