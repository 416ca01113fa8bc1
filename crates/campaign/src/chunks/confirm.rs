//! Confirms and describes a run or a trial that has ended, and passes it to the front end.

use super::{Search, UNPOISONED, Worker};
use crate::clock::Clock;
use crate::failure::finding_of;
use crate::parallel::Flow;
use crate::results::{FailedRun, Message};
use crate::{DrawnRun, EndedRun, FrontEnd, NewFailure, Plan};
use seaworthy_failure::determinism;
use seaworthy_failure::recordings::Recordings;
use seaworthy_fuzz::trials::Trial;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::{Hindrance, Violation};
use seaworthy_runner::internals::require_verdict;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::Scenario;

/// Which run or trial of a campaign an outcome belongs to.
#[derive(Clone, Copy)]
pub(super) struct Label<'a> {
    pub(super) run: u64,
    pub(super) trial: Option<&'a Trial>,
    /// Whether it is replayed whatever its verdict.
    pub(super) is_sampled: bool,
}

/// Fails if a change on the host has ended a run. That ends the campaign, because its further runs would meet
/// the same change, and stays out of the results, so that the next try makes the run again.
pub(super) fn require_steady_host(scenario: &Scenario, outcome: &Outcome) -> Result<(), Unavailable> {
    match outcome.violation().and_then(Violation::hindrance) {
        Some(Hindrance::Host) => require_verdict(scenario, outcome),
        _ => Ok(()),
    }
}

impl<F: FrontEnd + ?Sized> Worker<'_, '_, F> {
    /// Passes a run that counts to the front end, and returns whether the campaign may go on. `failed`
    /// describes the run if it has failed or has no verdict.
    pub(super) fn pass_on(&self, run: EndedRun<'_>, failed: Option<&FailedRun>) -> Flow {
        self.search.clock.note_run();
        if let Some(found) = failed {
            self.search.reserve_shrink(found);
            self.announce(run, found);
        }
        self.front_end.inspect(run)
    }

    /// Tells the front end of a run that cannot be made, unless the clock has abandoned it.
    pub(super) fn note_error(&self, run: DrawnRun<'_>, error: &Unavailable) {
        if !error.is_abandoned() {
            self.front_end.note_error(run, error);
        }
    }

    /// Announces a confirmed failure if its kind is new.
    fn announce(&self, run: EndedRun<'_>, found: &FailedRun) {
        let Self { search, front_end } = self;
        // Even a search that ends here may wait minutes for the earlier runs of a native server.
        let is_report_far = search.plan.failures_max > 1 || search.abilities.may_diverge;
        if !is_report_far
            || !search.plan.is_new_failure(found)
            || !search.announced.lock().expect(UNPOISONED).insert(found.signature.clone())
        {
            return;
        }

        let _watching = search.plan.stop.watch_all();
        let EndedRun { drawn: DrawnRun { scenario, .. }, limits, outcome, recordings, .. } = run;
        front_end.announce(NewFailure { scenario, limits, outcome, recordings, is_provisional: false });
    }

    /// Replays a run if it needs that, and describes it if it has failed or has no verdict.
    pub(super) fn confirm(
        &self,
        Label { run, trial, is_sampled }: Label<'_>,
        scenario: &Scenario,
        limits: Limits,
        outcome: &mut Outcome,
        recordings: &Recordings,
    ) -> Result<Option<FailedRun>, Unavailable> {
        let Search { plan, clock, confirmed, .. } = self.search;
        let Plan { campaign, accepted, .. } = plan;
        let has_bug = campaign.mutation.is_some();
        let message = scenario.implementation.as_ref().and_then(|_| determinism::failure_of(outcome));
        let describe = |outcome: &mut Outcome| {
            let found = finding_of(run, scenario, limits, outcome, has_bug, recordings)?;
            require_steady_host(scenario, outcome)?;
            let message = message.clone().map(Message);
            Ok(found.map(|found| FailedRun { trial: trial.cloned(), message, ..found }))
        };

        if !outcome.verdict.is_failure() || !determinism::needs_replay(scenario, outcome) {
            if is_sampled {
                recordings.confirm_verdict(scenario, limits, outcome)?;
            }
            return describe(outcome);
        }

        // The time limit does not drop a failure that may be new.
        let _watching = clock.abandon_when(Clock::is_over);
        let described = if confirmed.is_empty() { None } else { describe(outcome)? };
        if !is_sampled && described.as_ref().is_some_and(|found| confirmed.cover(found, accepted)) {
            // No report shows this run, and its chunk may wait long for an earlier one.
            recordings.forget_records();
            return Ok(described);
        }

        let is_accepted = described.map(|found| accepted.accepts(&found));
        let _watching = (is_accepted == Some(true)).then(|| clock.abandon_when(Clock::abandons_runs));
        if !is_accepted.unwrap_or_else(|| accepted.may_accept(outcome)) && !outcome.lacks_verdict() {
            self.front_end.announce(NewFailure {
                scenario,
                limits,
                outcome,
                recordings,
                is_provisional: true,
            });
        }
        recordings.confirm_verdict(scenario, limits, outcome)?;

        let failed = describe(outcome)?;
        if let Some(found) = failed.as_ref().filter(|found| !found.lacks_verdict()) {
            confirmed.add(found, accepted);
        }
        Ok(failed)
    }
}
