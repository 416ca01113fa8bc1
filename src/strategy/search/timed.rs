//! Runs a search for a given time: chunks of random runs, each followed by its targeted trials.
//!
//! The clock decides only where the search ends. A replay needs only a seed, and perhaps a trial.

#![expect(clippy::disallowed_types, reason = "the wall clock ends the search; no run ever sees it")]

use super::Search;
use crate::execute::internals::require_verdict;
use crate::execute::{Limits, Unavailable, Watcher};
use crate::fuzz::trials::{Aiming, Field, Moments, NextTrial, ObservedRun, Reach, Share, Trial};
use crate::node::Declaration;
use crate::scenario::{Expect, Scenario};
use crate::strategy::blocks::cases;
use crate::strategy::check::{PlannedRun, check, conclude};
use crate::strategy::seeds::rng_of;
use crate::testing::case::TestCase;
use crate::testing::failure::Failure;
use crate::testing::replay::Source;
use crate::testing::{FOLDER, environment, used_seeds};
use core::panic::Location;
use core::time::Duration;
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use seaworthy_campaign::TrialRunner;
use seaworthy_failure::recordings::Recordings;
use std::path::Path;
use std::time::Instant;

/// A test has one lane and one shard.
const WHOLE: Share = Share { index: 0, count: 1 };

impl<M> Search<M> {
    /// Searches for this much real time, as `seaworthy fuzz --time` does. Call it in a plain `#[test]`.
    ///
    /// On a native server, about half of the time goes to trials, which each inject one targeted fault. Other
    /// nodes get only random runs. The time limit interrupts neither the first run nor the work on a failure.
    /// Each call draws new seeds, unless `PROPTEST_RNG_SEED` is set.
    ///
    /// `configure` changes a scenario before a trial adds its fault, and before a discovery run sets its
    /// steps and client pace. A trial takes its calls from those generated for its seed.
    ///
    /// ```
    /// # use seaworthy::prelude::*;
    /// Cluster::builder().search().run_for(std::time::Duration::from_millis(100));
    /// ```
    ///
    /// # Panics
    ///
    /// At the first run that [`check`] rejects, with its message. Also if no scenario fits the search.
    #[track_caller]
    pub fn run_for(self, time: impl Into<Duration>) {
        let mut timed = TimedSearch {
            search: &self,
            runner: TestRunner::new(cases(1)),
            deadline: Deadline { start: Instant::now(), time: time.into(), has_run: false },
            surveyor: TrialRunner::default(),
        };
        if let Err(TestCaseError::Fail(message) | TestCaseError::Reject(message)) = timed.run() {
            self.summary.note_failure();
            panic!("{message}");
        }
    }

    /// Draws what proptest would draw for a seed.
    fn draw_alone(&self, seed: u64) -> Scenario {
        let mut runner = TestRunner::new_with_rng(cases(1), rng_of(seed));
        self.draw(seed, &mut runner).unwrap_or_else(|error| panic!("{error}"))
    }

    fn scenario_of(&self, seed: u64) -> Scenario {
        self.complete(self.draw_alone(seed))
    }
}

#[derive(Clone, Copy)]
struct Deadline {
    start: Instant,
    time: Duration,
    /// Whether a run has ended. A search without one must not pass.
    has_run: bool,
}

impl Deadline {
    fn is_due(self) -> bool {
        self.has_run && self.start.elapsed() >= self.time
    }
}

struct TimedSearch<'a, M> {
    search: &'a Search<M>,
    /// Draws the seeds.
    runner: TestRunner,
    deadline: Deadline,
    surveyor: TrialRunner,
}

impl<M> TimedSearch<'_, M> {
    #[track_caller]
    fn run(&mut self) -> Result<(), TestCaseError> {
        let search = self.search;
        let trial = environment::trial();
        if environment::seed().is_some() || environment::file().is_some() {
            let drawn = search.scenario_of(search.next_seed(&mut self.runner));
            let Some((trial, node)) = trial.zip(search.node()) else { return check(&drawn) };
            let mut scenario = trial.scenario(drawn, node)?;
            TestCase { trial: Some(trial), ..TestCase::of(&scenario) }.attach_to(&mut scenario);
            return check(&scenario);
        }

        if let Some(node) = search.node().filter(|node| node.server().is_some()) {
            return self.run_chunks(node);
        }
        while !self.deadline.is_due() {
            check(&search.scenario_of(search.next_seed(&mut self.runner)))?;
            self.deadline.has_run = true;
        }
        Ok(())
    }

    #[track_caller]
    fn run_chunks(&mut self, node: &Declaration) -> Result<(), TestCaseError> {
        let search = self.search;
        let seed = self.runner.rng().next_u64();
        let mut has_trials = node.abilities().shares_starts;
        let mut known = Moments::default();
        let mut chunks: Vec<Moments> = Vec::new();

        while !self.deadline.is_due() {
            let mut aiming = self.run_random(&mut has_trials)?;
            if has_trials {
                let field = Field {
                    node,
                    draw: &|seed| search.scenario_of(seed),
                    scope: &search.scope,
                    seed,
                    chunk: chunks.len() as u64,
                    known: &known,
                    lane: WHOLE,
                    shard: WHOLE,
                };
                while !self.deadline.is_due()
                    && let Some(NextTrial { trial, mut scenario }) = aiming.next(&field)
                {
                    TestCase { trial: Some(trial), ..TestCase::of(&scenario) }.attach_to(&mut scenario);
                    self.run_one(&scenario, &mut |run| aiming.add_trial(run, &field))?;
                }
                known.merge(aiming.learned());
                chunks.push(aiming.learned().clone());
            }
        }

        if !chunks.is_empty() {
            search.summary.note_reach(Reach::of(&Vec::from_iter(&chunks)));
        }
        Ok(())
    }

    /// Makes the random runs of a chunk. Clears `has_trials` if one of them suits no trial.
    #[track_caller]
    fn run_random(&mut self, has_trials: &mut bool) -> Result<Aiming, TestCaseError> {
        let mut aiming = Aiming::default();
        for _ in 0..crate::fuzz::trials::RUNS_PER_CHUNK {
            if self.deadline.is_due() {
                break;
            }

            let drawn = self.search.draw_alone(self.search.next_seed(&mut self.runner));
            let scenario = self.search.complete(drawn.clone());
            if *has_trials && !suits_trials(&scenario, &drawn) {
                environment::warn(
                    "the search makes no trials, because `configure` sets steps, `seed` or `expect`",
                );
                *has_trials = false;
            }
            self.run_one(&scenario, &mut |run| {
                if *has_trials {
                    aiming.add_random_run(&Aiming::moments_of(run));
                }
            })?;
        }
        Ok(aiming)
    }

    /// Does for the run of a server what [`check`] does, unless the deadline abandons it.
    #[track_caller]
    fn run_one(
        &mut self,
        scenario: &Scenario,
        learn: &mut dyn FnMut(ObservedRun<'_>),
    ) -> Result<(), TestCaseError> {
        let case = &TestCase::of(scenario);
        let PlannedRun { scenario, source, capsule } = PlannedRun::of(scenario, case)?;
        // A trial is a case of its own, because its replay makes no other run.
        if let Source::Seed(seed) = source {
            used_seeds::note_drawn(seed);
        }
        let limits = Limits::of(&scenario);
        let recordings = Recordings::default();
        let shared_steps = case.trial.as_ref().map_or(0, Trial::shared_steps);

        let deadline = self.deadline;
        let watching = Watcher::abandon_when(move || deadline.is_due());
        let result = self.surveyor.run(&scenario, limits, shared_steps, &recordings, learn);
        let result = result.and_then(|outcome| {
            require_verdict(&scenario, &outcome)?;
            // The deadline holds for the replay of a pass, but never drops a failure.
            if !outcome.verdict.is_failure() {
                recordings.confirm(&scenario, limits, &outcome)?;
            }
            Ok(outcome)
        });
        drop(watching);
        if result.as_ref().is_err_and(Unavailable::is_abandoned) {
            return Ok(());
        }

        self.deadline.has_run = true;
        let failure = Failure {
            scenario: &scenario,
            case,
            limits,
            recordings,
            source,
            number: used_seeds::count_run(scenario.seed.0),
            folder: Path::new(FOLDER),
            caller: Location::caller(),
        };
        conclude(&failure, capsule.as_deref(), result)
    }
}

/// Returns whether a scenario has only steps that were `drawn`, and their seed. A test's own steps and
/// demands need not hold with a further fault.
fn suits_trials(scenario: &Scenario, drawn: &Scenario) -> bool {
    let mut steps = drawn.steps.iter();
    scenario.expect == Expect::Pass
        && scenario.seed == drawn.seed
        && scenario.steps.iter().all(|step| steps.any(|other| other == step))
}
