//! Runs a campaign in chunks, on several threads.
//!
//! A chunk is a fixed number of consecutive runs, and depends only on the campaign and its own number. Chunks
//! finish in any order, and join the results in order. So threads, interruptions and shards change no run.
//! Only the trials of a chunk also depend on earlier chunks of its shard (`waves.rs`).
//!
//! A signal or the time limit cuts the chunks in progress. The runs of a server are slow, so those in
//! progress are abandoned, all finished ones are kept, and a later command goes on within each chunk.
//!
//! The results list a run without a verdict among the failures. It does not count as one, and ends the
//! campaign only if the node cannot start at all.
//!
//! A server campaign abandons its runs immediately after Ctrl-C, and five seconds after its time limit. With
//! several jobs, the abandoned runs leave gaps, which count as missing only if the number of runs was
//! planned. If a failure in a gap ends the resumed campaign, the totals still include the runs after the gap.

mod chunk;
mod counter;
mod trials;
mod waves;

pub use counter::Count;

use crate::clock::Clock;
use crate::examples::ConfirmedKinds;
use crate::failure::finding_of;
use crate::shard::PendingChunks;
use crate::start::StartCheck;
use crate::{Accepted, Examples, OnFailure, Shard, StopFlag, Watch, scenario_of};
use chunk::{FinishedChunk, Worker};
use core::time::Duration;
use counter::RunCounter;
use seaworthy_failure::campaign_results::file::{FileError, ResultsFile};
use seaworthy_failure::campaign_results::{Campaign, CampaignResults, Chunk, FailedRun};
use seaworthy_failure::determinism::Nondeterminism;
use seaworthy_failure::parallel::{Flow, in_stages};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::ReplayError;
use seaworthy_fuzz::trials::Trial;
use seaworthy_fuzz::{States, Strategy, run_seed};
use seaworthy_process::Program;
use seaworthy_runner::{self as execute, Unavailable};
use sim_core::order::set_of;
use std::sync::{Arc, Mutex};
use waves::Waves;

/// The number of runs that are made twice, to see that another node is deterministic. More would catch rarer
/// nondeterminism, but delay the start of the campaign.
const RUNS_TWICE: u64 = 4;

/// Where the seeds of the runs come from.
#[derive(Clone, Copy, Debug)]
pub enum Seeds {
    /// Each is derived from this seed of the campaign.
    DerivedFrom(u64),
    /// They count up from this one.
    CountedFrom(u64),
}

/// The runs of a campaign, and how to make them.
pub struct Plan<'a> {
    /// The definition of the campaign.
    pub campaign: &'a Campaign,
    /// How scenarios are drawn.
    pub strategy: Strategy,
    /// The seeds of the runs.
    pub seeds: Seeds,
    /// The chunks that this process runs.
    pub shard: Shard,
    /// The number of runs; none if the campaign has a time limit instead.
    pub bound: Option<u64>,
    /// The wall-clock time after which it ends.
    pub time_limit: Option<Duration>,
    /// Whether failures are shrunk within that time, so that each kind makes the search end earlier.
    pub shrinks_in_time: bool,
    /// The number of new failures that ends the campaign.
    pub failures_max: u64,
    /// Whether the failures of one kind count once for that, so that a frequent bug does not hide the others.
    pub counts_kinds: bool,
    /// The failures that the project accepts.
    pub accepted: &'a Accepted,
    /// Whether to count the protocol states that the runs reach.
    pub counts_states: bool,
    /// The number of threads.
    pub threads: usize,
    /// The program that runs all nodes, if they are in a child process.
    pub program: Option<&'a Arc<Program>>,
    /// Ends the campaign when it is set.
    pub stop: &'a StopFlag,
}

/// What one call of [`Plan::run`] has done.
#[derive(Default)]
pub struct Summary {
    /// The number of chunks that it ran.
    pub chunks: u64,
    /// The protocol states that they reached, if those were counted.
    pub states: States,
    /// Why their results could not be written. That ends a campaign.
    pub write_error: Option<FileError>,
    /// Whether it has ended because the node cannot start.
    pub cannot_start: bool,
    /// The recorded runs that its report will show.
    pub examples: Examples,
    /// The runs and trials that were abandoned after a long time. They may never end.
    pub overlong: Vec<AbandonedRun>,
}

/// A run that a signal or the time limit has ended.
pub struct AbandonedRun {
    /// Its seed.
    pub seed: u64,
    /// Its trial, if it is one.
    pub trial: Option<Trial>,
    /// The wall-clock time for which it ran.
    pub took: Duration,
}

/// How far a campaign has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// It has its verdict.
    Complete,
    /// It was asked to stop before its last run.
    Interrupted,
    /// The time limit came before the end of the first run.
    NoTime,
    /// It has no chunk for this shard.
    EmptyShard,
    /// The results had every planned run already.
    DoneEarlier,
}

impl Plan<'_> {
    /// Runs the chunks that `results` lacks, and adds them to it and to the `file`.
    ///
    /// `on_progress` gets the numbers of runs and of new failures so far: after each chunk, and for an opaque
    /// node after each run. `on_failure` gets each new kind of failure, unless the report follows at once.
    pub fn run(
        &self,
        results: &mut CampaignResults,
        mut file: Option<ResultsFile>,
        watch: &Watch,
        on_progress: impl FnMut(Count) + Send,
        on_failure: OnFailure<'_>,
    ) -> Result<Summary, Unavailable> {
        let clock = Arc::new(Clock::new(*watch, self.stop.clone(), self.time_limit));
        let mut summary = self.run_chunks(results, &mut file, &clock, on_progress, on_failure)?;

        if let Some(file) = file
            && summary.write_error.is_none()
        {
            summary.write_error = file.finish(results).err();
        }
        Ok(summary)
    }

    /// Runs the remaining chunks. Fails if this build does not have the injected bug.
    fn run_chunks(
        &self,
        results: &mut CampaignResults,
        file: &mut Option<ResultsFile>,
        clock: &Arc<Clock>,
        mut on_progress: impl FnMut(Count) + Send,
        on_failure: OnFailure<'_>,
    ) -> Result<Summary, Unavailable> {
        let mut summary = Summary::default();
        let mut failed = self.count_new(results.failed());
        if self.is_enough(failed, results.failed()) {
            return Ok(summary);
        }

        let start = &StartCheck::of_campaign(self.campaign);
        let mut runs = results.runs();
        let mut trials = results.trials();
        let counter = &RunCounter::new(Count { runs, trials, failed }, &mut on_progress);
        let confirmed = ConfirmedKinds::default();
        let worker = Worker {
            plan: self,
            clock,
            counter,
            start,
            may_diverge: self.campaign.abilities().may_diverge,
            confirmed,
            overlong: Mutex::default(),
            announced: Mutex::default(),
            to_shrink: Mutex::default(),
            on_failure,
        };
        for found in results.failed() {
            worker.reserve_shrink(found);
        }

        let is_slow = self.campaign.is_of_opaque_node();
        let (wanted, pending) = self.pending(results);
        let work = |position: u64| {
            let number = pending.chunk(position);
            let begun = match wanted.chunk(number) {
                Some(begun) if is_slow => begun.clone(),
                _ => Chunk { number, ..Chunk::default() },
            };
            clock.may_begin(position).then(|| worker.complete(begun, wanted.length(number)))
        };

        let waves = Waves::new(self.shard, results);
        let needs = |position| {
            if self.campaign.has_trials {
                pending.count_before(waves.first_of(pending.chunk(position)))
            } else {
                0
            }
        };
        let add_trials = |finished| worker.add_trials(finished, &waves);

        let mut unavailable = None;
        let mut was_cut = false;
        in_stages(pending.count, self.threads, work, &needs, add_trials, |_, finished| {
            let FinishedChunk { chunk, added, states: reached, examples, error } = finished;
            unavailable = error;
            waves.add(&chunk);
            let before = results.chunk(chunk.number);
            let failed_before = before.map_or(0, |it| self.count_new(it.all_failed()));
            let failed_now = self.count_new(chunk.all_failed()).max(failed_before);

            // The failures of a server before such an error took too long to be dropped.
            if unavailable.is_some() && !(is_slow && failed_now > failed_before) {
                clock.finish();
                return Flow::Stop;
            }
            let follows_gap = was_cut;
            // Its first run was abandoned.
            if added.runs == 0 && before.is_none_or(|it| it.progress() == chunk.progress()) {
                was_cut = true;
                if is_slow && self.bound.is_none() {
                    summary.write_error = add_abandoned(chunk, results, file).err();
                }
                return if is_slow && summary.write_error.is_none() { Flow::Continue } else { Flow::Stop };
            }
            // A gap in the results is worth only a new finding, or the slow runs of a server.
            if follows_gap && !is_slow && chunk.failed.iter().all(|run| self.accepted.accepts(run)) {
                return Flow::Continue;
            }

            summary.states.add(&reached);
            summary.examples.merge(examples, self.accepted);
            summary.chunks += 1;
            // This may replace a chunk that an earlier command did not finish.
            let runs_before = before.map_or(0, |it| it.runs);
            runs = runs - runs_before + chunk.runs.max(runs_before);
            failed += failed_now - failed_before;
            trials += added.trials;
            counter.add_chunk(added, Count { runs, trials, failed });

            was_cut |= !wanted.is_complete(&chunk);
            // Cannot fail: the results do not have this chunk, or another part of it.
            let _ = results.add(chunk.clone());

            // An interrupted campaign is no pass, and a failure after the gap would end it too early when it
            // is resumed. That of a server is reported, but stays out of the file.
            let is_interrupted = was_cut && self.stop.is_set();
            let is_enough = self.is_enough(failed, results.failed());
            if let Some(file) = file
                && !(is_slow && is_interrupted && follows_gap && is_enough)
            {
                summary.write_error = file.add(&chunk, results).err();
            }

            summary.cannot_start = worker.cannot_start(&chunk);
            let has_error = unavailable.is_some() || summary.write_error.is_some() || summary.cannot_start;
            if is_enough || (is_interrupted && !is_slow) || has_error {
                clock.finish();
                return Flow::Stop;
            }
            Flow::Continue
        });

        summary.overlong = worker.overlong.into_inner().expect("no thread panics with this lock");
        unavailable.map_or(Ok(summary), Err)
    }

    fn seed_of(&self, run: u64) -> u64 {
        match self.seeds {
            // Consecutive runs get the seeds of one block, so that they share its cluster checkpoints.
            Seeds::DerivedFrom(seed) => {
                let abilities = self.campaign.abilities();
                abilities.seed_in_block(run_seed(seed, run / abilities.seeds_per_block()), run)
            }
            Seeds::CountedFrom(first) => first + run,
        }
    }

    fn is_new_failure(&self, run: &FailedRun) -> bool {
        !run.lacks_verdict() && !self.accepted.accepts(run)
    }

    /// Returns how many of these failures are not accepted.
    fn count_new<'a>(&self, failed: impl IntoIterator<Item = &'a FailedRun>) -> u64 {
        failed.into_iter().filter(|run| self.is_new_failure(run)).count() as u64
    }

    /// Returns whether these failures, of which `new` are not accepted, end the campaign.
    fn is_enough<'a>(&self, new: u64, failed: impl IntoIterator<Item = &'a FailedRun>) -> bool {
        if new < self.failures_max || !self.counts_kinds {
            return new >= self.failures_max;
        }
        let new = failed.into_iter().filter(|run| self.is_new_failure(run));
        let kinds = set_of(new.map(|run| &run.signature));
        kinds.len() as u64 >= self.failures_max
    }

    /// Returns the results with the planned number of runs of this command, and the chunks that are missing
    /// there.
    fn pending(&self, results: &CampaignResults) -> (CampaignResults, PendingChunks) {
        // An earlier command may have had another bound.
        let wanted = results.with_bound(self.bound);
        let pending = PendingChunks::of(&wanted, self.shard);
        (wanted, pending)
    }

    /// Returns how far the campaign came with a command that ran `chunks` chunks.
    pub fn ending(&self, results: &CampaignResults, chunks: u64) -> Ending {
        let left = self.pending(results).1.count;
        if left > 0 && self.stop.is_set() {
            return Ending::Interrupted;
        }
        // A campaign with failures has its verdict, even if an earlier command found them.
        let failed = self.count_new(results.failed());
        let has_finding = results.failed().any(|run| !self.accepted.accepts(run));
        if chunks > 0 || self.is_enough(failed, results.failed()) || (has_finding && left == 0) {
            return Ending::Complete;
        }
        if left > 0 {
            return Ending::NoTime;
        }
        if self.bound.is_some_and(|bound| bound.div_ceil(self.campaign.runs_per_chunk()) <= self.shard.index)
        {
            return Ending::EmptyShard;
        }
        Ending::DoneEarlier
    }

    /// Makes the first runs on another node twice. If they differ, no failure could be replayed or shrunk.
    pub fn check_determinism(&self) -> Result<(), ReplayError> {
        // A node that may diverge is checked all through the campaign, from its first run on.
        if self.campaign.implementation.is_none() || self.campaign.abilities().may_diverge {
            return Ok(());
        }

        let _watching = self.stop.watch_all();
        let runs = if self.campaign.is_of_opaque_node() { 1 } else { RUNS_TWICE };
        for seed in (0..self.bound.unwrap_or(u64::MAX).min(runs)).map(|run| self.seed_of(run)) {
            let (scenario, limits) = scenario_of(self.campaign, self.strategy, seed);
            let run = || {
                self.stop.unless_abandoned(
                    execute::Run::unchecked(&scenario).seed(seed).limits(limits).run_for_report(),
                )
            };

            let Some(mut first) = run()? else { break };
            // A new failure is replayed anyway, before it is reported.
            let finding = finding_of(0, &scenario, limits, &mut first, false, &Recordings::default());
            let Some(finding) = self.stop.unless_abandoned(finding)? else { break };
            let is_new = finding.is_some_and(|run| !self.accepted.accepts(&run));
            if is_new || self.stop.is_set() {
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

/// Stores a chunk that has got no further run, so that `merge` can tell it from one of a lost shard.
fn add_abandoned(
    chunk: Chunk,
    results: &mut CampaignResults,
    file: &mut Option<ResultsFile>,
) -> Result<(), FileError> {
    if results.chunk(chunk.number).is_some() {
        return Ok(());
    }
    results.add(chunk.clone()).expect("a new chunk contradicts no other");
    file.as_mut().map_or(Ok(()), |file| file.add(&chunk, results))
}
