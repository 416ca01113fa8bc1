//! Runs a campaign in chunks.
//!
//! A chunk is a fixed number of consecutive runs, and depends only on the campaign and its own number. Chunks
//! finish in any order, and join the results in order. So threads, interruptions and shards change no run.
//! Only the trials of a chunk also depend on earlier chunks of its shard (`waves.rs`).
//!
//! A [`Worker`] adds the runs of a chunk (`runs.rs`), and then its trials (`trials.rs`). Several threads can
//! share that work (`pieces.rs`). The [`Collector`] takes the finished chunks in order, and does with each
//! what `decision.rs` says.
//!
//! A signal or the time limit cuts the chunks in progress. The runs of a server are slow, so those in
//! progress are abandoned. Each chunk keeps the runs before those, and a later command goes on from there.
//!
//! The results list a run without a verdict among the failures. It does not count as one, and ends the
//! campaign only if the node cannot start at all, or if the front end rejects it, as a Rust test does.
//!
//! A server campaign abandons its runs immediately after Ctrl-C, and once its time limit and its
//! [`Overtime`](crate::Overtime) have passed. With several jobs, the abandoned runs leave gaps, which count
//! as missing only if the number of runs was planned. If a failure in a gap ends the resumed campaign, the
//! totals still include the runs after the gap.
//!
//! The results also get what no chunk has: an abandoned run that may be a livelock, and the failures of runs
//! that were left out (`strays.rs`).

mod collector;
mod confirm;
mod counter;
mod decision;
mod pieces;
mod runs;
mod strays;
mod trials;
mod waves;

pub(crate) use collector::Collector;
pub use counter::Count;
#[cfg(all(test, feature = "cli"))]
pub(crate) use pieces::{Made, Piece};
pub use strays::StrayFailure;

use crate::clock::Clock;
use crate::examples::ConfirmedKinds;
use crate::parallel::{Flow, complete};
use crate::results::{CampaignResults, Chunk, FailedRun, OverlongRun, ResultsError};
use crate::shard::PendingChunks;
use crate::start::StartCheck;
use crate::{Examples, FrontEnd, Plan, Watch};
use core::time::Duration;
use counter::RunCounter;
use seaworthy_fuzz::trials::{Trial, TrialPlanner};
use seaworthy_node::Abilities;
use seaworthy_record::violation::Signature;
use seaworthy_runner::Unavailable;
use sim_core::small_map::{SmallMap, SmallSet};
use std::sync::{Arc, Mutex};
use waves::Waves;

const UNPOISONED: &str = "no thread panics with this lock";

/// What one call of [`Plan::run`] has done.
#[derive(Default)]
pub struct Summary {
    /// The number of chunks that it ran.
    pub chunks: u64,
    /// Whether it has ended because the node cannot start.
    pub cannot_start: bool,
    /// The recorded runs that its report will show.
    pub examples: Examples,
    /// The runs and trials that were abandoned after a long time. They may never end.
    pub overlong: Vec<AbandonedRun>,
    /// How its runs contradict those of an earlier command. The results then have only its own runs.
    pub conflict: Option<ResultsError>,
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

impl Plan<'_> {
    /// Runs the chunks that `results` lacks in the calling thread, and adds them.
    ///
    /// # Errors
    ///
    /// If a run cannot be made, for example because this build lacks the injected bug.
    pub fn run(
        &self,
        results: &mut CampaignResults,
        front_end: &dyn FrontEnd,
    ) -> Result<Summary, Unavailable> {
        let mut show_nothing = |_| {};
        let search = Search::new(self, results, Watch::start(), &mut show_nothing);
        let worker = Worker { search: &search, front_end };
        let mut save_nothing = |_: &Chunk, _: &CampaignResults| Flow::Continue;
        let mut collector = Collector::new(&search, results, &mut save_nothing);

        for position in 0..search.chunk_count() {
            let Some(mut chunk) = search.begin(position) else { break };
            complete(&worker, &mut chunk);
            if collector.add(chunk) == Flow::Stop {
                break;
            }
        }
        collector.finish()
    }
}

/// A campaign in progress: what all its threads share.
pub(crate) struct Search<'a> {
    plan: &'a Plan<'a>,
    abilities: Abilities,
    /// The results of earlier commands, with the planned number of runs of this one.
    earlier: CampaignResults,
    pending: PendingChunks,
    waves: Waves,
    clock: Arc<Clock>,
    counter: RunCounter<'a>,
    start: StartCheck,
    confirmed: ConfirmedKinds,
    /// The runs for [`Summary::overlong`].
    overlong: Mutex<Vec<AbandonedRun>>,
    /// The runs that the time limit has abandoned, with the time that each has taken.
    unfinished: Mutex<Vec<(OverlongRun, Duration)>>,
    /// A failure of each kind that may join no chunk, by its signatures.
    strays: Mutex<SmallMap<Vec<Signature>, StrayFailure>>,
    /// The kinds of which the front end has had a confirmed failure.
    announced: Mutex<SmallSet<Option<Signature>>>,
    /// The kinds for which the clock keeps time.
    to_shrink: Mutex<SmallSet<Option<Signature>>>,
}

/// Makes the runs and the trials of chunks. Its front end must be `Sync` only if threads share it.
pub(crate) struct Worker<'w, 'a, F: ?Sized> {
    pub(crate) search: &'w Search<'a>,
    pub(crate) front_end: &'w F,
}

/// A chunk that a worker is filling, or has finished.
#[derive(Default)]
pub(crate) struct ChunkWork {
    chunk: Chunk,
    /// The runs and trials that this command has made.
    added: Count,
    examples: Examples,
    /// The planner after it has chosen the next trial. It joins the chunk with the result of that trial.
    planner: Option<TrialPlanner>,
    /// Whether it gets no further random run: one was abandoned, the campaign has enough, or the node cannot
    /// start.
    has_last_run: bool,
    /// Whether the front end has ended the campaign with its last run.
    is_rejected: bool,
    /// Why its next run cannot be made.
    error: Option<Unavailable>,
}

impl<'a> Search<'a> {
    /// Prepares the chunks that `results` lacks. `on_progress` gets the counts so far: after each chunk, and
    /// for a server after each run.
    pub(crate) fn new(
        plan: &'a Plan<'a>,
        results: &CampaignResults,
        watch: Watch,
        on_progress: &'a mut (dyn FnMut(Count) + Send),
    ) -> Self {
        let (earlier, pending) = plan.pending(results);
        let search = Self {
            plan,
            abilities: plan.abilities(),
            earlier,
            pending,
            waves: Waves::new(plan.shard, results),
            clock: Arc::new(Clock::new(watch, plan.stop.clone(), plan.time_limit)),
            counter: RunCounter::new(Count::of(results, plan), on_progress),
            start: StartCheck::of_campaign(plan.campaign),
            confirmed: ConfirmedKinds::default(),
            overlong: Mutex::default(),
            unfinished: Mutex::default(),
            strays: Mutex::default(),
            announced: Mutex::default(),
            to_shrink: Mutex::default(),
        };

        for found in results.failed() {
            search.reserve_shrink(found);
        }
        search
    }

    /// Returns the number of chunks to run. There are none if earlier commands have found enough failures.
    pub(crate) fn chunk_count(&self) -> u64 {
        let failed = self.plan.count_new(self.earlier.failed());
        if self.plan.is_enough(failed, self.earlier.failed()) { 0 } else { self.pending.count }
    }

    /// Begins the pending chunk at a position, unless the time is up.
    pub(crate) fn begin(&self, position: u64) -> Option<ChunkWork> {
        if !self.clock.may_begin(position) {
            return None;
        }

        let number = self.pending.chunk(position);
        let chunk = match self.earlier.chunk(number) {
            // Only the runs of a server are slow enough to continue a chunk instead of repeating it.
            Some(begun) if self.abilities.is_opaque => begun.clone(),
            _ => Chunk { number, ..Chunk::default() },
        };
        Some(ChunkWork { chunk, ..ChunkWork::default() })
    }

    /// Returns how many pending chunks must be collected before the trials at a position may begin.
    fn chunks_before_trials(&self, position: u64) -> u64 {
        if !self.plan.campaign.has_trials {
            return 0;
        }
        self.pending.count_before(self.waves.first_of(self.pending.chunk(position)))
    }

    /// Keeps time for shrinking a failure, unless its kind has that already.
    fn reserve_shrink(&self, found: &FailedRun) {
        if self.plan.shrinks_in_time
            && self.plan.accepted.is_worth_shrinking(found)
            && self.to_shrink.lock().expect(UNPOISONED).insert(found.signature.clone())
        {
            self.clock.reserve_shrink();
        }
    }

    /// Notes a run that was abandoned, if it has taken long.
    fn note_abandoned(&self, seed: u64, trial: Option<&Trial>, took: Duration) {
        if self.clock.has_cut_long_run(took) {
            self.overlong.lock().expect(UNPOISONED).push(AbandonedRun { seed, trial: trial.cloned(), took });
        }
    }

    /// Notes a run that has not reached its end, if the time limit is the reason.
    fn note_unfinished(&self, run: OverlongRun, took: Duration) {
        if !self.clock.is_over() {
            self.unfinished.lock().expect(UNPOISONED).push((run, took));
        }
    }

    /// Returns whether a chunk has only runs without a verdict so far, because the node cannot start.
    fn cannot_start(&self, chunk: &Chunk) -> bool {
        let is_new = |run: &FailedRun| run.lacks_verdict() && !self.plan.accepted.accepts(run);
        if chunk.tally.runs > 0 || !chunk.failed.iter().all(is_new) {
            return false;
        }
        let _watching = self.clock.abandon_when(Clock::abandons_runs);
        self.start.fails() && !self.clock.abandons_runs()
    }
}
