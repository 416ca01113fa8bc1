//! Tries the scenario of a replay line with further seeds, after a change has given its seed another run.
//!
//! An edit of the code under test can change the whole run of a seed, so a replay that passes may only have
//! missed its bug. A line does not say which failure it had, so any failure counts.

use crate::failure::confirmed_run;
use crate::parallel::Flow;
use crate::{NewFailure, OnFailure};
use seaworthy_failure::fingerprint::further_seeds;
use seaworthy_failure::recordings::Recordings;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Violation;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{Scenario, Seed};

/// The search with the seeds after that of a scenario. It ends at its first failure.
pub struct FurtherSeeds<'a> {
    /// The scenario of the replay line, with its seed.
    pub scenario: &'a Scenario,
    /// The limits of its runs.
    pub limits: Limits,
    /// Whether a run fails if its steps cannot go as written, or if it lacks a demanded violation. A scenario
    /// file must suit every seed. The steps of a test may rely on theirs, for example on the elected node.
    pub counts_failed_steps: bool,
    /// Gets a failure of a native server before its replay.
    pub on_provisional: OnFailure<'a>,
}

/// A run with a further seed.
pub struct FurtherRun {
    /// The scenario, with that seed.
    pub scenario: Scenario,
    /// The result.
    pub outcome: Outcome,
    /// The records, if a replay has confirmed the result.
    pub recordings: Recordings,
}

/// What the further seeds have shown.
#[derive(Default)]
pub struct TriedSeeds {
    /// The number of runs.
    pub runs: u64,
    /// How many of them have passed.
    pub passed: u64,
    /// The run that has failed.
    pub failure: Option<FurtherRun>,
    /// The first run without a verdict, or else the first in which a check gave up.
    pub inconclusive: Option<FurtherRun>,
    /// The error of the first run that could not be made.
    pub error: Option<Unavailable>,
}

impl FurtherSeeds<'_> {
    /// Makes the runs in the calling thread.
    pub fn search(&self) -> TriedSeeds {
        let mut tried = TriedSeeds::default();
        for seed in further_seeds(self.scenario.seed.0) {
            if self.add(&mut tried, self.run(seed)) == Flow::Stop {
                break;
            }
        }
        tried
    }

    /// Does the same as [`Self::search`] on several threads. `on_progress` gets the result so far.
    #[cfg(feature = "cli")]
    pub fn search_in_parallel(&self, threads: usize, on_progress: &mut dyn FnMut(&TriedSeeds)) -> TriedSeeds {
        let seeds = further_seeds(self.scenario.seed.0);
        let mut tried = TriedSeeds::default();
        let run = |index| Some(self.run(seeds.start + index));
        crate::parallel::in_order(seeds.end - seeds.start, threads, run, |_, run| {
            let flow = self.add(&mut tried, run);
            on_progress(&tried);
            flow
        });
        tried
    }

    fn run(&self, seed: u64) -> Result<FurtherRun, Unavailable> {
        let scenario = self.scenario.clone().derived().seeded(Seed(seed));
        let recordings = Recordings::default();
        let on_provisional = &|failure: NewFailure<'_>| {
            if self.is_failure(failure.outcome) {
                (self.on_provisional)(failure);
            }
        };
        let outcome = confirmed_run(&scenario, seed, self.limits, &recordings, on_provisional)?;
        Ok(FurtherRun { scenario, outcome, recordings })
    }

    fn is_failure(&self, outcome: &Outcome) -> bool {
        let is_about_steps = outcome.violation().is_none_or(Violation::is_failed_step);
        outcome.verdict.is_failure() && (self.counts_failed_steps || !is_about_steps)
    }

    /// Counts the next run, and returns whether the search goes on.
    fn add(&self, tried: &mut TriedSeeds, run: Result<FurtherRun, Unavailable>) -> Flow {
        let run = match run {
            Ok(run) => run,
            // A later seed may still show the failure.
            Err(error) => {
                tried.error.get_or_insert(error);
                return Flow::Continue;
            }
        };

        tried.runs += 1;
        let verdict = run.outcome.verdict;
        if self.is_failure(&run.outcome) {
            tried.failure = Some(run);
            return Flow::Stop;
        }

        if verdict.as_expected() {
            tried.passed += 1;
        } else if !verdict.is_failure() {
            let is_worse = |first: &FurtherRun| run.outcome.lacks_verdict() && !first.outcome.lacks_verdict();
            if tried.inconclusive.as_ref().is_none_or(is_worse) {
                tried.inconclusive = Some(run);
            }
        }
        Flow::Continue
    }
}
