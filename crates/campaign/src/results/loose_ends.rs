//! What a campaign has seen outside its chunks. It depends on the clock and on the threads, but a campaign
//! that has seen it must not pass.

use super::{CampaignResults, FailedRun};
use seaworthy_fuzz::trials::Trial;
use seaworthy_scenario::Seed;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct LooseEnds {
    /// The failures of runs that have joined no chunk.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    failed: Vec<FailedRun>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    overlong: Vec<OverlongRun>,
    /// How a pipeline's process has exited, if no run has repeated that.
    #[serde(skip_serializing_if = "Option::is_none")]
    exit: Option<String>,
}

/// A run that the time limit has ended after far more time than any other run needed. It may be a livelock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OverlongRun {
    /// The number of its chunk.
    pub chunk: u64,
    /// The number of runs and trials before it in that chunk.
    pub position: u64,
    /// Its seed.
    pub seed: Seed,
    /// Its trial, if it is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trial: Option<Trial>,
}

impl LooseEnds {
    pub(super) const NONE: Self = Self { failed: Vec::new(), overlong: Vec::new(), exit: None };

    /// Returns whether its numbers can be true in a campaign with chunks of this size.
    #[cfg(any(test, feature = "cli"))]
    pub(super) fn is_plausible(&self, size: u64) -> bool {
        self.failed.iter().all(|found| found.run < super::CHUNKS_MAX * size)
    }
}

fn is_same_run(one: &FailedRun, other: &FailedRun) -> bool {
    one.seed == other.seed && one.trial == other.trial
}

impl CampaignResults {
    /// Adds the failure of a run that has joined no chunk.
    pub fn add_stray(&mut self, found: FailedRun) {
        if !self.loose_ends.failed.iter().any(|other| is_same_run(other, &found)) {
            self.loose_ends.failed.push(found);
        }
    }

    /// Adds a run that may never end.
    pub fn add_overlong(&mut self, run: OverlongRun) {
        if !self.loose_ends.overlong.contains(&run) {
            self.loose_ends.overlong.push(run);
        }
    }

    /// Notes that a pipeline's process has exited in this way, and that no run has repeated that.
    pub fn note_stray_exit(&mut self, exit: Option<String>) {
        self.loose_ends.exit = self.loose_ends.exit.take().into_iter().chain(exit).min();
    }

    /// Returns such an exit.
    #[must_use]
    pub fn stray_exit(&self) -> Option<&str> {
        self.loose_ends.exit.as_deref()
    }

    /// Returns the overlong runs that no later command has finished.
    pub fn overlong(&self) -> impl Iterator<Item = &OverlongRun> {
        self.loose_ends.overlong.iter().filter(|run| {
            self.chunk(run.chunk).is_none_or(|chunk| chunk.runs + chunk.trial_count() <= run.position)
        })
    }

    /// Returns the failures outside the chunks, except those that a chunk has by now.
    pub(super) fn strays(&self) -> impl Iterator<Item = &FailedRun> {
        self.loose_ends.failed.iter().filter(|stray| {
            !self.chunks().flat_map(|chunk| chunk.all_failed()).any(|found| is_same_run(found, stray))
        })
    }

    /// Returns the loose ends that the chunks have not settled, if there are any.
    #[cfg(any(test, feature = "cli"))]
    pub(super) fn open_ends(&self) -> Option<LooseEnds> {
        let failed = self.strays().cloned().collect();
        let exit = self.loose_ends.exit.clone();
        let open = LooseEnds { failed, overlong: self.overlong().cloned().collect(), exit };
        (open != LooseEnds::NONE).then_some(open)
    }

    pub(super) fn add_loose_ends(&mut self, LooseEnds { failed, overlong, exit }: LooseEnds) {
        self.note_stray_exit(exit);
        for found in failed {
            self.add_stray(found);
        }
        for run in overlong {
            self.add_overlong(run);
        }
    }
}
