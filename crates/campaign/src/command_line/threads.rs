//! Runs a campaign as `seaworthy fuzz` does: on several threads, with a results file, and perhaps with its
//! nodes in child processes.

use super::scenario_of;
use crate::chunks::{ChunkWork, Collector, Search, Worker};
use crate::failure::finding_of;
use crate::parallel::{Flow, Unwanted, complete, in_order, in_series};
use crate::results::file::{FileError, ResultsFile};
use crate::results::{CampaignResults, Chunk};
use crate::{Count, DrawnRun, EndedRun, FrontEnd, NewFailure, OnFailure, Plan, StrayFailure, Summary, Watch};
use seaworthy_failure::determinism::Nondeterminism;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::ReplayError;
use seaworthy_fuzz::Strategy;
use seaworthy_outcome::Outcome;
use seaworthy_process::{Pipeline, Program};
use seaworthy_record::violation::Violation;
use seaworthy_runner::{Limits, Run, Unavailable};
use seaworthy_scenario::{Scenario, Seed};
use std::path::PathBuf;
use std::sync::Arc;

/// The number of runs that are made twice, to see that another node is deterministic. More would catch rarer
/// nondeterminism, but delay the start of the campaign.
const RUNS_TWICE: u64 = 4;

/// A campaign whose definition alone gives its scenarios, so that any thread can draw them.
pub struct Threaded<'a> {
    /// Its runs.
    pub plan: &'a Plan<'a>,
    /// How its scenarios are drawn.
    pub strategy: Strategy,
    /// The number of threads.
    pub threads: usize,
    /// The program that runs all nodes, if they are in a child process.
    pub program: Option<&'a Arc<Program>>,
}

/// What one call of [`Threaded::run`] has done.
#[derive(Default)]
pub struct SavedSummary {
    /// Its runs.
    pub summary: Summary,
    /// Why their results could not be written. That ends a campaign.
    pub write_error: Option<FileError>,
    /// The new name of the stored results that its runs contradict.
    pub set_aside: Option<PathBuf>,
}

/// What the first runs of a campaign show when they are made twice.
#[derive(Default)]
pub struct FirstRuns {
    /// Their digests, if the node is in a child process.
    pub digests: Vec<String>,
    /// A new failure that the campaign's own run of its seed may not have.
    pub failure: Option<StrayFailure>,
}

/// The front end of a threaded campaign.
struct CommandLine<'a> {
    threaded: &'a Threaded<'a>,
    on_failure: OnFailure<'a>,
}

impl FrontEnd for CommandLine<'_> {
    fn draw(&self, seed: u64) -> (Scenario, Limits) {
        self.threaded.draw(seed)
    }

    fn prepare(&self, _: u64, drawn: Scenario) -> Result<Scenario, Unavailable> {
        Ok(drawn)
    }

    fn allows_trials(&self) -> bool {
        true
    }

    fn announce(&self, failure: NewFailure<'_>) {
        let pass_on = |_| {
            (self.on_failure)(failure);
            Some(())
        };
        // Saving repeats the run. A pipeline may hold this thread's process, but another thread gets its own.
        let jobs = if self.threaded.program.is_some() && !failure.is_provisional { 2 } else { 1 };
        in_order(1, jobs, pass_on, |_, ()| Flow::Stop);
    }

    fn inspect(&self, _: EndedRun<'_>) -> Flow {
        Flow::Continue
    }

    fn note_error(&self, _: DrawnRun<'_>, _: &Unavailable) {}
}

impl Threaded<'_> {
    /// Runs the chunks that `results` lacks, and adds them to it and to the `file`.
    ///
    /// `on_progress` gets the counts so far: after each chunk, and for a server after each run.
    /// `on_failure` gets what [`FrontEnd::announce`] describes. `stray` is the failure of [`FirstRuns`].
    ///
    /// # Errors
    ///
    /// As [`Plan::run`].
    pub fn run(
        &self,
        results: &mut CampaignResults,
        mut file: Option<ResultsFile>,
        stray: Option<StrayFailure>,
        watch: Watch,
        on_progress: &mut (dyn FnMut(Count) + Send),
        on_failure: OnFailure<'_>,
    ) -> Result<SavedSummary, Unavailable> {
        let mut write_error = None;
        let mut save = |chunk: &Chunk, results: &CampaignResults| {
            write_error = file.as_mut().and_then(|file| file.add(chunk, results).err());
            if write_error.is_some() { Flow::Stop } else { Flow::Continue }
        };
        let search = &Search::new(self.plan, results, watch, on_progress);
        if let Some(stray) = stray {
            search.note_stray(stray);
        }
        let front_end = &CommandLine { threaded: self, on_failure };
        let mut collector = Collector::new(search, results, &mut save);

        let worker = &Worker { search, front_end };
        let collect = |_, work| collector.add(work);
        if self.plan.campaign.has_trials {
            in_series(search.chunk_count(), self.threads, worker, collect);
        } else {
            // No chunk waits for another, so each thread makes whole chunks.
            let fill = |position| {
                let mut work = search.begin(position)?;
                self.add_pipelined_runs(worker, &mut work);
                complete(worker, &mut work);
                Some(work)
            };
            in_order(search.chunk_count(), self.threads, fill, collect);
        }

        let summary = collector.finish();
        results.note_stray_exit(self.program.and_then(|program| program.unreported_exit()));
        let mut set_aside = None;
        if let Some(mut file) = file
            && write_error.is_none()
        {
            let has_conflict = summary.as_ref().is_ok_and(|summary| summary.conflict.is_some());
            let restarted = has_conflict.then(|| file.restart(results)).transpose();
            set_aside = restarted.as_ref().ok().cloned().flatten();
            write_error = restarted.and_then(|_| file.finish(results)).err();
        }
        Ok(SavedSummary { summary: summary?, write_error, set_aside })
    }

    fn draw(&self, seed: u64) -> (Scenario, Limits) {
        let (scenario, limits) = scenario_of(self.plan.campaign, self.strategy, seed);
        (Scenario { seed: Seed(seed), ..scenario }, limits)
    }

    /// Makes several runs of a chunk at once, if the program declares `pipelining`. If it fails there, the
    /// chunk still lacks the remaining runs.
    fn add_pipelined_runs(&self, worker: &Worker<'_, '_, CommandLine<'_>>, work: &mut ChunkWork) {
        let Some(pipeline) = self.program.and_then(|program| program.pipeline()) else { return };
        let missing = worker.missing_runs(work);
        let unwanted = Unwanted::default();
        let make_run = |index| {
            pipeline.run(|| worker.run_and_confirm(missing.start + index, index == 0, &unwanted)).flatten()
        };
        in_order(missing.end - missing.start, Pipeline::RUNS, make_run, |_, run| {
            worker.add_run(work, run);
            if !worker.missing_runs(work).is_empty() {
                return Flow::Continue;
            }
            // A bug that stalls one cluster may stall those of the later runs too.
            unwanted.set();
            Flow::Stop
        });
    }

    /// Makes the first runs on another node twice, up to the first new failure.
    ///
    /// # Errors
    ///
    /// If two runs differ without such a failure. No failure could then be replayed or shrunk.
    pub fn check_determinism(&self) -> Result<FirstRuns, ReplayError> {
        let plan = self.plan;
        let mut first_runs = FirstRuns::default();
        // A node that may diverge is checked all through the campaign, from its first run on.
        if plan.campaign.implementation.is_none() || plan.abilities().may_diverge {
            return Ok(first_runs);
        }

        let _watching = plan.stop.watch_all();
        let runs = if plan.abilities().is_opaque { 1 } else { RUNS_TWICE };
        for number in 0..plan.bound.unwrap_or(u64::MAX).min(runs) {
            let (scenario, limits) = self.draw(plan.seed_of(number));
            let Some((first, is_first_new)) = self.first_run(&scenario, limits)? else { break };
            let Some((second, is_second_new)) = self.first_run(&scenario, limits)? else { break };

            let difference = Nondeterminism::between(&scenario, &first, &second);
            let has_died =
                [&first, &second].iter().flat_map(|it| &it.violations).any(Violation::is_unrepeated_death);
            if difference.is_none() && !has_died {
                first_runs.digests.extend(self.program.map(|_| format!("{:016x}", first.digest)));
            } else if is_first_new || is_second_new {
                let outcome = if is_first_new { first } else { second };
                first_runs.failure =
                    Some(StrayFailure { run: Some(number), trial: None, scenario, limits, outcome });
            } else if !has_died && let Some(cause) = difference {
                return Err(ReplayError::NotDeterministic(cause));
            }
            if is_first_new || is_second_new || has_died {
                break;
            }
        }
        Ok(first_runs)
    }

    /// Makes one of those runs, unless the user stops it. Also returns whether no entry accepts its result.
    fn first_run(&self, scenario: &Scenario, limits: Limits) -> Result<Option<(Outcome, bool)>, Unavailable> {
        let plan = self.plan;
        if plan.stop.is_set() {
            return Ok(None);
        }
        let made = Run::unchecked(scenario).limits(limits).run_for_report().and_then(|mut outcome| {
            let finding = finding_of(0, scenario, limits, &mut outcome, false, &Recordings::default())?;
            Ok((outcome, finding.is_some_and(|run| !plan.accepted.accepts(&run))))
        });
        plan.stop.unless_abandoned(made)
    }
}
