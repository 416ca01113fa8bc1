//! Runs a campaign as `seaworthy fuzz` does: on several threads, with a results file, and perhaps with its
//! nodes in child processes.

use super::scenario_of;
use crate::chunks::{ChunkWork, Collector, Search, Worker};
use crate::failure::finding_of;
use crate::{Count, DrawnRun, EndedRun, FrontEnd, NewFailure, OnFailure, Plan, Summary, Watch};
use seaworthy_failure::campaign_results::file::{FileError, ResultsFile};
use seaworthy_failure::campaign_results::{CampaignResults, Chunk};
use seaworthy_failure::determinism::Nondeterminism;
use seaworthy_failure::parallel::{Flow, complete, in_order, in_series};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::ReplayError;
use seaworthy_fuzz::Strategy;
use seaworthy_process::{Pipeline, Program};
use seaworthy_runner::{Limits, Run, Unavailable};
use seaworthy_scenario::{Scenario, Seed};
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
    /// `on_failure` gets what [`FrontEnd::announce`] describes.
    ///
    /// # Errors
    ///
    /// As [`Plan::run`].
    pub fn run(
        &self,
        results: &mut CampaignResults,
        mut file: Option<ResultsFile>,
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

        let summary = collector.finish()?;
        let write_error = write_error.or_else(|| file?.finish(results).err());
        Ok(SavedSummary { summary, write_error })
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
        let make_run =
            |index| pipeline.run(|| worker.run_and_confirm(missing.start + index, index == 0)).flatten();
        in_order(missing.end - missing.start, Pipeline::RUNS, make_run, |_, run| {
            worker.add_run(work, run);
            if worker.missing_runs(work).is_empty() { Flow::Stop } else { Flow::Continue }
        });
    }

    /// Makes the first runs on another node twice. If they differ, no failure could be replayed or shrunk.
    pub fn check_determinism(&self) -> Result<(), ReplayError> {
        let plan = self.plan;
        // A node that may diverge is checked all through the campaign, from its first run on.
        if plan.campaign.implementation.is_none() || plan.abilities().may_diverge {
            return Ok(());
        }

        let _watching = plan.stop.watch_all();
        let runs = if plan.abilities().is_opaque { 1 } else { RUNS_TWICE };
        for seed in (0..plan.bound.unwrap_or(u64::MAX).min(runs)).map(|run| plan.seed_of(run)) {
            let (scenario, limits) = self.draw(seed);
            let run =
                || plan.stop.unless_abandoned(Run::unchecked(&scenario).limits(limits).run_for_report());

            let Some(mut first) = run()? else { break };
            // A new failure is replayed anyway, before it is reported.
            let finding = finding_of(0, &scenario, limits, &mut first, false, &Recordings::default());
            let Some(finding) = plan.stop.unless_abandoned(finding)? else { break };
            let is_new = finding.is_some_and(|run| !plan.accepted.accepts(&run));
            if is_new || plan.stop.is_set() {
                break;
            }

            let Some(second) = run()? else { break };
            if let Some(cause) = Nondeterminism::between(&scenario, &first, &second) {
                return Err(ReplayError::NotDeterministic(cause));
            }
        }
        Ok(())
    }
}
