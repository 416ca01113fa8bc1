//! The options of a campaign: which runs it makes, and when it has enough.

use crate::clock::{StopFlag, TimeLimit};
use crate::results::{Campaign, CampaignResults, FailedRun};
use crate::shard::PendingChunks;
use crate::{Accepted, Shard};
use core::num::NonZeroU8;
use seaworthy_fuzz::trials::RUNS_PER_CHUNK;
use seaworthy_fuzz::{Scope, run_seed};
use seaworthy_node::{Abilities, Declaration};
use sim_core::small_map::SmallSet;

/// Where the seeds of the runs come from.
#[derive(Clone, Copy, Debug)]
pub enum Seeds {
    /// Each is derived from this seed of the campaign.
    DerivedFrom(u64),
    /// They count up from this one.
    CountedFrom(u64),
}

/// The runs of a campaign, and when it ends.
pub struct Plan<'a> {
    /// The definition of the campaign.
    pub campaign: &'a Campaign,
    /// Its node, unless that is the built-in one. The node of a test has no entry in the registry.
    pub node: Option<&'a Declaration>,
    /// The faults and the duration that a trial may have.
    pub scope: &'a Scope,
    /// The seeds of the runs.
    pub seeds: Seeds,
    /// The chunks that this process runs.
    pub shard: Shard,
    /// The number of runs; none if the campaign has a time limit instead.
    pub bound: Option<u64>,
    /// The wall-clock time after which it ends.
    pub time_limit: Option<TimeLimit>,
    /// Whether failures are shrunk within that time, so that each kind makes the search end earlier.
    pub shrinks_in_time: bool,
    /// The number of new failures that ends the campaign.
    pub failures_max: u64,
    /// Whether the failures of one kind count once for that, so that a frequent bug does not hide the others.
    pub counts_kinds: bool,
    /// The failures that the project accepts.
    pub accepted: &'a Accepted,
    /// Ends the campaign when it is set.
    pub stop: &'a StopFlag,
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

/// Fits the chunks of a campaign to a node with these abilities. Trials follow the runs of a chunk if the
/// user `wants_trials`, and the node and the seeds allow them.
pub fn shape_chunks(campaign: &mut Campaign, seeds: Seeds, abilities: Abilities, wants_trials: bool) {
    if !abilities.is_opaque {
        return;
    }

    campaign.chunk_runs = NonZeroU8::new(RUNS_PER_CHUNK);
    let draws_seeds_and_steps = campaign.scenario.is_none() && matches!(seeds, Seeds::DerivedFrom(_));
    campaign.has_trials = wants_trials && draws_seeds_and_steps && abilities.shares_starts;
}

impl Plan<'_> {
    pub(crate) fn abilities(&self) -> Abilities {
        self.node.map(Declaration::abilities).unwrap_or_default()
    }

    pub(crate) fn seed_of(&self, run: u64) -> u64 {
        match self.seeds {
            // Consecutive runs get the seeds of one block, so that they share its cluster checkpoints
            // and are dealt its choices.
            Seeds::DerivedFrom(seed) => {
                let abilities = self.abilities();
                abilities.seed_in_block(run_seed(seed, run / abilities.seeds_per_block()), run)
            }
            Seeds::CountedFrom(first) => first + run,
        }
    }

    pub(crate) fn is_new_failure(&self, run: &FailedRun) -> bool {
        !run.lacks_verdict() && !self.accepted.accepts(run)
    }

    /// Returns how many of these failures are not accepted.
    pub(crate) fn count_new<'a>(&self, failed: impl IntoIterator<Item = &'a FailedRun>) -> u64 {
        failed.into_iter().filter(|run| self.is_new_failure(run)).count() as u64
    }

    /// Returns whether these failures, of which `new` are not accepted, end the campaign.
    pub(crate) fn is_enough<'a>(&self, new: u64, failed: impl IntoIterator<Item = &'a FailedRun>) -> bool {
        if new < self.failures_max || !self.counts_kinds {
            return new >= self.failures_max;
        }
        let new = failed.into_iter().filter(|run| self.is_new_failure(run));
        let kinds = SmallSet::from_iter(new.map(|run| &run.signature));
        kinds.len() as u64 >= self.failures_max
    }

    /// Returns the results with the planned number of runs of this command, and the chunks that are missing
    /// there.
    pub(crate) fn pending(&self, results: &CampaignResults) -> (CampaignResults, PendingChunks) {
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
}
