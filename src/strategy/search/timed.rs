//! Runs the campaign of `seaworthy fuzz` in a test, for a given time.
//!
//! The clock decides only where the search ends. A replay needs only a seed, and perhaps a trial.

use super::Search;
use crate::strategy::blocks::{cases, without_file};
use crate::strategy::check::{PlannedRun, check, conclude_confirmed, explored, failed};
use crate::strategy::seeds::rng_of;
use crate::testing::case::TestCase;
use crate::testing::failure::{Failure, warn_of_provisional_verdict};
use crate::testing::replay::Source;
use crate::testing::{FOLDER, environment, runaway, used_seeds};
use core::cell::Cell;
use core::panic::Location;
use core::time::Duration;
use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestRunner};
use seaworthy_campaign::parallel::Flow;
use seaworthy_campaign::results::{Campaign, CampaignResults, OverlongRun};
use seaworthy_campaign::{
    Accepted, DrawnRun, EndedRun, FrontEnd, NewFailure, Overtime, Plan, Seeds, Shard, StopFlag, TimeLimit,
    shape_chunks,
};
use seaworthy_failure::recordings::Recordings;
use seaworthy_fuzz::trials::Trial;
use seaworthy_node::Declaration;
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_runner::internals::require_verdict;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{Expect, Scenario, Seed};
use std::path::Path;

impl<M> Search<M> {
    /// Searches for this much real time, as `seaworthy fuzz --time` does. Call it in a plain `#[test]`.
    ///
    /// On a native server, about two thirds of the time go to trials with a targeted fault or an overlap.
    /// Other nodes get only random runs. The time limit interrupts neither the first run nor the work on a
    /// failure. Each call draws new seeds. `PROPTEST_RNG_SEED=N` gives it those of `seaworthy fuzz --seed N`.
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
    /// At the first run that [`check`] rejects, with its message. Also if no scenario fits the search, or if
    /// the time limit ends a server's run that has taken far longer than any other.
    #[track_caller]
    pub fn run_for(self, time: impl Into<Duration>) {
        // An invalid trial is reported also without its seed.
        let trial = environment::trial();
        let is_replay = environment::seed().is_some() || environment::file().is_some();
        let result = if is_replay { self.replay(trial) } else { self.run_campaign(time.into()) };

        if let Err(TestCaseError::Fail(message) | TestCaseError::Reject(message)) = result {
            self.summary.note_failure();
            panic!("{message}");
        }
    }

    /// Checks the one run that a replay line names.
    #[track_caller]
    fn replay(&self, trial: Option<Trial>) -> Result<(), TestCaseError> {
        let seed = self.next_seed(&mut TestRunner::new(without_file(1)));
        let mut scenario = self.complete(self.draw_alone(seed));
        let mut case = TestCase { replays_every_run: true, ..TestCase::of(&scenario) };
        if let Some((trial, node)) = trial.zip(self.node()) {
            scenario = trial.scenario(scenario, node)?;
            case.trial = Some(trial);
        }

        case.attach_to(&mut scenario);
        check(&scenario)
    }

    #[track_caller]
    fn run_campaign(&self, time: Duration) -> Result<(), TestCaseError> {
        self.warnings.hold();
        let seed = campaign_seed();
        let node = self.node();
        let mut campaign = Campaign::new(Seed(seed).to_string(), self.scope.strategy.to_string(), None, None);
        let seeds = Seeds::DerivedFrom(seed);
        shape_chunks(&mut campaign, seeds, node.map(Declaration::abilities).unwrap_or_default(), true);

        let plan = Plan {
            campaign: &campaign,
            node,
            scope: &self.scope,
            seeds,
            shard: Shard::WHOLE,
            bound: None,
            time_limit: Some(TimeLimit { time, overtime: Overtime::FirstRun }),
            shrinks_in_time: false,
            failures_max: 1,
            counts_kinds: false,
            accepted: &Accepted::default(),
            stop: &StopFlag::default(),
        };
        let test = Test {
            search: self,
            caller: Location::caller(),
            has_own_steps: Cell::new(false),
            invalid: Cell::new(None),
            error: Cell::new(None),
        };
        let mut results = CampaignResults::new(campaign.clone(), None);
        let command = self.builder.settings.case.command.clone();
        let _watched =
            runaway::watch_with(command, |command, run| command.with_seed(run.unwrap_or_default()));
        let ended = plan.run(&mut results, &test);
        if let Some(scenario) = test.invalid.take() {
            // From here, the message names the line of the test.
            return check(&scenario);
        }
        if let Some(error) = test.error.take() {
            return Err(error);
        }
        ended.map_err(failed)?;
        if let Some(run) = results.overlong().next() {
            return Err(test.of_overlong(run));
        }

        if test.allows_trials()
            && let Some(reach) = results.reach()
        {
            self.summary.note_reach(reach);
        }
        Ok(())
    }

    /// Draws what proptest would draw for a seed.
    fn draw_alone(&self, seed: u64) -> Scenario {
        let mut runner = TestRunner::new_with_rng(without_file(1), rng_of(seed));
        self.draw(seed, &mut runner).unwrap_or_else(|error| panic!("{error}"))
    }
}

/// Returns the number in `PROPTEST_RNG_SEED`, or else a new seed that only a retry under nextest repeats.
fn campaign_seed() -> u64 {
    let config = cases(1);
    match config.rng_seed {
        RngSeed::Fixed(seed) => seed,
        RngSeed::Random => TestRunner::new(config).rng().next_u64(),
    }
}

/// The front end of a test's campaign.
struct Test<'a, M> {
    search: &'a Search<M>,
    /// The line that has called `run_for`.
    caller: &'static Location<'static>,
    /// Whether `configure` has changed a scenario so that it suits no trial.
    has_own_steps: Cell<bool>,
    /// The scenario that `configure` has made invalid.
    invalid: Cell<Option<Scenario>>,
    /// Why the test fails.
    error: Cell<Option<TestCaseError>>,
}

impl<M> FrontEnd for Test<'_, M> {
    fn draw(&self, seed: u64) -> (Scenario, Limits) {
        let drawn = self.search.draw_alone(seed);
        let may_have_trials = self.search.node().is_some_and(|node| node.abilities().shares_starts);
        let unchanged = (may_have_trials && self.allows_trials()).then(|| drawn.clone());
        let scenario = self.search.complete(drawn);
        if unchanged.is_some_and(|drawn| !suits_trials(&scenario, &drawn)) {
            environment::warn(
                "the search makes no trials, because `configure` sets steps, `seed` or `expect`",
            );
            self.has_own_steps.set(true);
        }

        let limits = Limits::of(&scenario);
        (scenario, limits)
    }

    fn prepare(&self, seed: u64, drawn: Scenario) -> Result<Scenario, Unavailable> {
        match PlannedRun::of(&drawn, &TestCase::of(&drawn)) {
            Ok(run) => Ok(explored(&self.search.scope, seed, run.scenario)),
            Err(error) => {
                let name = drawn.name.clone();
                self.invalid.set(Some(drawn));
                Err(Unavailable { name, message: error.to_string() })
            }
        }
    }

    fn allows_trials(&self) -> bool {
        !self.has_own_steps.get()
    }

    fn announce(&self, failure: NewFailure<'_>) {
        if failure.is_provisional {
            warn_of_provisional_verdict(failure.outcome);
        }
    }

    fn inspect(&self, EndedRun { drawn, outcome, recordings, .. }: EndedRun<'_>) -> Flow {
        let case = case_of(drawn);
        let _watched = runaway::watch(&case, Source::Seed(drawn.seed), drawn.scenario);
        let failure = self.begin_case(drawn, &case, recordings.clone());
        let Err(error) = conclude_ended(&failure, outcome) else { return Flow::Continue };
        self.error.set(Some(error));
        Flow::Stop
    }

    fn note_error(&self, drawn: DrawnRun<'_>, error: &Unavailable) {
        let case = case_of(drawn);
        let failure = self.begin_case(drawn, &case, Recordings::default());
        self.error.set(Some(failed(failure.of_no_verdict(error))));
    }
}

impl<M> Test<'_, M> {
    /// Returns the error for a run that the time limit has ended, and that may be a livelock.
    fn of_overlong(&self, OverlongRun { seed, trial, .. }: &OverlongRun) -> TestCaseError {
        let (scenario, _) = self.draw(seed.0);
        let drawn = DrawnRun { seed: seed.0, trial: trial.as_ref(), scenario: &scenario };
        let case = case_of(drawn);
        failed(format!(
            "the time limit has ended a run that took far longer than any other, and may be a livelock\n\
             replay: {}",
            self.begin_case(drawn, &case, Recordings::default()).line_without_file()
        ))
    }

    /// Counts a run as a case, and returns what reports it. A trial is a case of its own, because its replay
    /// makes no other run.
    fn begin_case<'a>(&self, run: DrawnRun<'a>, case: &'a TestCase, recordings: Recordings) -> Failure<'a> {
        used_seeds::note_drawn(run.seed);
        Failure {
            scenario: run.scenario,
            case,
            limits: Limits::of(run.scenario),
            recordings,
            source: Source::Seed(run.seed),
            number: used_seeds::count_run(run.seed),
            folder: Path::new(FOLDER),
            caller: self.caller,
        }
    }
}

fn case_of(run: DrawnRun<'_>) -> TestCase {
    TestCase { trial: run.trial.cloned(), ..TestCase::of(run.scenario) }
}

/// Does what [`check`] does after its run. The campaign has replayed the failures and a sample of the passes.
fn conclude_ended(failure: &Failure<'_>, outcome: &Outcome) -> Result<(), TestCaseError> {
    let no_verdict = |why| failed(failure.of_no_verdict(&why));
    require_verdict(failure.scenario, outcome).map_err(no_verdict)?;
    // A demanded violation is no failure of the campaign, but counts only if it repeats.
    if matches!(outcome.verdict, Verdict::FailedAsExpected(_)) {
        failure.confirm(outcome).map_err(no_verdict)?;
    }
    conclude_confirmed(failure, None, outcome)
}

/// Returns whether a scenario has only steps that were `drawn`, and their seed. A test's own steps and
/// demands need not hold with a further fault.
fn suits_trials(scenario: &Scenario, drawn: &Scenario) -> bool {
    let mut steps = drawn.steps.iter();
    scenario.expect == Expect::Pass
        && scenario.seed == drawn.seed
        && scenario.steps.iter().all(|step| steps.any(|other| other == step))
}
