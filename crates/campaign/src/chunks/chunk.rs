//! Makes the runs of one chunk, and confirms those that need it.

use super::{AbandonedRun, Plan};
use crate::chunks::counter::{Count, RunCounter};
use crate::clock::{Clock, Watch};
use crate::examples::ConfirmedKinds;
use crate::failure::finding_of;
use crate::start::StartCheck;
use crate::trial_runner::TrialRunner;
use crate::{Examples, NewFailure, OnFailure, scenario_of};
use seaworthy_checker::violation::Signature;
use seaworthy_failure::campaign_results::{Chunk, FailedRun, MEASURED_RUNS_MAX, RunFigures};
use seaworthy_failure::determinism;
use seaworthy_failure::parallel::{Flow, in_order};
use seaworthy_failure::recordings::{Recordings, Tape};
use seaworthy_fuzz::trials::{Aiming, Moments, Trial};
use seaworthy_fuzz::{Coverage, States};
use seaworthy_process::Pipeline;
use seaworthy_runner::{self as execute, Limits, Outcome, Unavailable};
use seaworthy_scenario::{End, Scenario};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

const UNPOISONED: &str = "no thread panics with this lock";

/// What a chunk needs of one run.
struct FinishedRun {
    scenario: Scenario,
    limits: Limits,
    outcome: Outcome,
    failed: Option<FailedRun>,
    recordings: Recordings,
    /// The states that it reached, if they are counted.
    states: Option<States>,
    /// Its injection points, if trials follow.
    points: Option<Moments>,
}

/// Which run or trial of a campaign an outcome belongs to.
#[derive(Clone, Copy)]
pub(super) struct Label<'a> {
    pub(super) run: u64,
    pub(super) trial: Option<&'a Trial>,
    /// Whether it is replayed whatever its verdict.
    pub(super) is_sampled: bool,
}

/// The runs of a chunk.
pub(super) struct FinishedChunk {
    pub(super) chunk: Chunk,
    /// Those that this command has made.
    pub(super) added: Count,
    pub(super) states: States,
    pub(super) examples: Examples,
    /// Why its next run cannot be made.
    pub(super) error: Option<Unavailable>,
}

/// What the threads of a campaign share.
pub(super) struct Worker<'a, 'c> {
    pub(super) plan: &'a Plan<'a>,
    pub(super) clock: &'a Arc<Clock>,
    pub(super) counter: &'a RunCounter<'c>,
    pub(super) start: &'a StartCheck,
    /// Whether the node is a native server, whose failures need a replay.
    pub(super) may_diverge: bool,
    pub(super) confirmed: ConfirmedKinds,
    /// The runs for [`Summary::overlong`](super::Summary::overlong).
    pub(super) overlong: Mutex<Vec<AbandonedRun>>,
    /// The kinds of which `on_failure` has had a confirmed failure.
    pub(super) announced: Mutex<BTreeSet<Option<Signature>>>,
    /// The kinds for which the clock keeps time.
    pub(super) to_shrink: Mutex<BTreeSet<Option<Signature>>>,
    pub(super) on_failure: OnFailure<'a>,
}

impl Worker<'_, '_> {
    /// Adds runs to a chunk, until it has `length` of them or enough new failures, no run can be made, or the
    /// clock ends it.
    pub(super) fn complete(&self, mut chunk: Chunk, length: u64) -> FinishedChunk {
        let Self { plan, clock, .. } = self;
        let mut added = Count::default();
        let mut states = States::default();
        let mut examples = Examples::default();
        let mut error = None;

        let first = chunk.number * plan.campaign.runs_per_chunk();
        let next = first + chunk.runs;
        let earlier_failures = plan.count_new(&chunk.failed);
        let is_slow = plan.campaign.is_of_opaque_node();
        let is_abandoned = || is_slow && clock.abandons_runs();
        let run = |offset| {
            let may_begin = !is_abandoned() && (offset == 0 || !clock.is_urgent());
            if may_begin { self.run_unless_abandoned(next + offset) } else { None }
        };

        self.run_in_order(length - chunk.runs, run, |finished| {
            let finished = match finished {
                Ok(finished) => finished,
                Err(unavailable) => {
                    error = Some(unavailable);
                    return Flow::Stop;
                }
            };

            if let Some(reached) = &finished.states {
                states.add(reached);
            }
            if let Some(points) = &finished.points {
                chunk.trials.get_or_insert_default().aiming.add_random_run(points);
            }

            let is_new = plan.count_new(&finished.failed) > 0;
            if finished.failed.is_none() && first + chunk.runs < MEASURED_RUNS_MAX {
                chunk.figures.push(RunFigures::of(&finished.outcome));
            }
            match finished.failed {
                None => chunk.tally.add(&finished.outcome, matches!(finished.scenario.end, End::Live(_))),
                Some(found) => {
                    self.announce(
                        &found,
                        &finished.scenario,
                        finished.limits,
                        &finished.outcome,
                        &finished.recordings,
                    );
                    if is_slow {
                        examples.add(&found, finished.recordings, plan.accepted);
                    }
                    chunk.failed.push(found);
                }
            }
            chunk.runs += 1;
            added.runs += 1;
            added.failed += u64::from(is_new);
            if is_slow {
                self.counter.add_run(is_new);
            }
            let is_enough = plan.is_enough(earlier_failures + added.failed, &chunk.failed);
            if is_enough || self.cannot_start(&chunk) { Flow::Stop } else { Flow::Continue }
        });

        FinishedChunk { chunk, added, states, examples, error }
    }

    /// Passes on a confirmed failure if its kind is new, and keeps time for shrinking it.
    pub(super) fn announce(
        &self,
        found: &FailedRun,
        scenario: &Scenario,
        limits: Limits,
        outcome: &Outcome,
        recordings: &Recordings,
    ) {
        self.reserve_shrink(found);
        // Even a search that ends here may wait minutes for the earlier runs of a native server.
        let is_report_far = self.plan.failures_max > 1 || self.may_diverge;
        if !is_report_far
            || !self.plan.is_new_failure(found)
            || !self.announced.lock().expect(UNPOISONED).insert(found.signature.clone())
        {
            return;
        }

        let _watching = self.plan.stop.watch_all();
        let pass_on = |_| {
            (self.on_failure)(NewFailure { scenario, limits, outcome, recordings, is_provisional: false });
            Some(())
        };
        // Saving repeats the run. A pipeline may hold this thread's process, but another thread gets its own.
        let jobs = if self.plan.program.is_some() { 2 } else { 1 };
        in_order(1, jobs, pass_on, |_, ()| Flow::Stop);
    }

    /// Keeps time for shrinking a failure, unless its kind has that already.
    pub(super) fn reserve_shrink(&self, found: &FailedRun) {
        if self.plan.shrinks_in_time
            && self.plan.accepted.is_worth_shrinking(found)
            && self.to_shrink.lock().expect(UNPOISONED).insert(found.signature.clone())
        {
            self.clock.reserve_shrink();
        }
    }

    /// Notes a run that was abandoned, if it has taken long since `watch` was started.
    pub(super) fn note_abandoned(&self, seed: u64, trial: Option<&Trial>, watch: Watch) {
        let took = watch.elapsed();
        if self.clock.has_cut_long_run(took) {
            self.overlong.lock().expect(UNPOISONED).push(AbandonedRun { seed, trial: trial.cloned(), took });
        }
    }

    /// Returns whether a chunk has only runs without a verdict so far, because the node cannot start.
    pub(super) fn cannot_start(&self, chunk: &Chunk) -> bool {
        let is_new = |run: &FailedRun| run.lacks_verdict() && !self.plan.accepted.accepts(run);
        if chunk.tally.runs > 0 || !chunk.failed.iter().all(is_new) {
            return false;
        }
        let _watching = self.clock.abandon_when(Clock::abandons_runs);
        self.start.fails() && !self.clock.abandons_runs()
    }

    /// Makes `count` independent runs, and passes their results to `take` as [`in_order`] does. A program
    /// that declares `pipelining` serves several at once. If it fails there, the remaining ones are made one
    /// by one.
    fn run_in_order<R: Send>(
        &self,
        count: u64,
        run: impl Fn(u64) -> Option<R> + Sync,
        mut take: impl FnMut(R) -> Flow,
    ) {
        let mut taken = 0;
        let mut flow = Flow::Continue;

        if let Some(pipeline) = self.plan.program.and_then(|program| program.pipeline()) {
            let shared = |index| pipeline.run(|| run(index)).flatten();
            in_order(count, Pipeline::RUNS, shared, |_, result| {
                taken += 1;
                flow = take(result);
                flow
            });
        }
        if flow == Flow::Continue {
            in_order(count - taken, 1, |index| run(taken + index), |_, result| take(result));
        }
    }

    fn run_unless_abandoned(&self, run: u64) -> Option<Result<FinishedRun, Unavailable>> {
        let watch = Watch::start();
        let finished = self.run_one(run);

        if finished.as_ref().is_err_and(Unavailable::is_abandoned) {
            self.note_abandoned(self.plan.seed_of(run), None, watch);
            return None;
        }

        // The signal may have reached the program too.
        let has_verdict = finished.as_ref().is_ok_and(|run| !run.outcome.lacks_verdict());
        (has_verdict || !self.plan.stop.is_set()).then_some(finished)
    }

    fn run_one(&self, run: u64) -> Result<FinishedRun, Unavailable> {
        let _watching = self.clock.abandon_when(Clock::abandons_runs);
        let seed = self.plan.seed_of(run);
        let (scenario, limits) = scenario_of(self.plan.campaign, self.plan.strategy, seed);
        let recordings = Recordings::default();

        let plain = || execute::Run::unchecked(&scenario).seed(seed).limits(limits);
        let mut states = None;
        let mut points = None;
        let mut outcome = if self.plan.counts_states {
            let mut coverage = Coverage::new(scenario.nodes);
            let outcome = plain().observer(&mut coverage).run_for_report()?;
            states = Some(coverage.states());
            outcome
        } else if self.plan.campaign.has_trials {
            TrialRunner::default()
                .run(&scenario, limits, 0, &recordings, &mut |run| points = Some(Aiming::moments_of(run)))?
        } else if !self.may_diverge {
            plain().run_for_report()?
        } else {
            // The capsule of a new failure comes from this run, and so does the evidence of a known one.
            let mut tape = Tape::default();
            let outcome = tape.attach(plain()).run_for_report()?;
            recordings.add(&scenario, limits, &outcome, tape);
            outcome
        };

        // The first run shows at once if a server never repeats itself.
        let label = Label { run, trial: None, is_sampled: run == 0 || determinism::is_sampled(seed) };
        let failed = self.confirm(label, &scenario, limits, &mut outcome, &recordings)?;
        Ok(FinishedRun { scenario, limits, outcome, failed, recordings, states, points })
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
        let Plan { campaign, accepted, .. } = self.plan;
        let has_bug = campaign.mutation.is_some();
        let describe = |outcome: &mut Outcome| {
            let found = finding_of(run, scenario, limits, outcome, has_bug, recordings)?;
            Ok(found.map(|found| FailedRun { trial: trial.cloned(), ..found }))
        };

        if !outcome.verdict.is_failure() || !determinism::needs_replay(scenario, outcome) {
            if is_sampled {
                recordings.confirm_or_withhold(scenario, limits, outcome)?;
            }
            return describe(outcome);
        }

        // The time limit does not drop a failure that may be new.
        let _watching = self.clock.abandon_when(Clock::is_over);
        let described = if self.confirmed.is_empty() { None } else { describe(outcome)? };
        if !is_sampled && described.as_ref().is_some_and(|found| self.confirmed.cover(found, accepted)) {
            // No report shows this run, and its chunk may wait long for an earlier one.
            recordings.forget_records();
            return Ok(described);
        }

        let is_accepted = described.map(|found| accepted.accepts(&found));
        let _watching = (is_accepted == Some(true)).then(|| self.clock.abandon_when(Clock::abandons_runs));
        if !is_accepted.unwrap_or_else(|| accepted.may_accept(outcome)) && !outcome.lacks_verdict() {
            (self.on_failure)(NewFailure { scenario, limits, outcome, recordings, is_provisional: true });
        }
        recordings.confirm_or_withhold(scenario, limits, outcome)?;

        let failed = describe(outcome)?;
        if let Some(found) = failed.as_ref().filter(|found| !found.lacks_verdict()) {
            self.confirmed.add(found, accepted);
        }
        Ok(failed)
    }
}
