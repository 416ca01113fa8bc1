//! The results of one chunk: its runs, and the trials that follow them.

mod migrate;

use super::{Evidence, RunFigures};
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::words::full_seed;
use seaworthy_fuzz::Tally;
use seaworthy_fuzz::trials::{Trial, TrialPlanner};
use seaworthy_outcome::IdleRuns;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Property, Signature};
use seaworthy_scenario::Seed;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A run that has failed, or has no verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FailedRun {
    /// The number of the run, from 0. A trial has that of the last run in its chunk.
    pub run: u64,
    /// Its seed.
    pub seed: Seed,
    /// What has changed the scenario of that seed, if it is a trial.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trial: Option<Trial>,
    /// The name of the injection point of that trial's last fault. Older results lack it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub injection_point: Option<String>,
    /// The first violated property, or `None` if a violation was expected and did not occur.
    pub property: Option<Property>,
    /// The violation without the parts that differ between runs.
    pub signature: Option<Signature>,
    /// The signatures of its further violations, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_signatures: Vec<Signature>,
    /// The words of its failure in a user's code, which a replay may not show again. A run without a verdict
    /// has those of the failure that its replay did not confirm. Older results lack them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<Message>,
    /// Whether it fails in the same way without the campaign's injected bug. False if the campaign has none.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub fails_without_bug: bool,
    /// What led up to its first violation. Empty if it needs the injected bug, and in older results.
    #[serde(default, skip_serializing_if = "Evidence::is_empty")]
    pub evidence: Evidence,
    /// For a server: its faults, operations, settings and size. Older results lack them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub features: BTreeSet<String>,
    /// Its steps that did nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub idle_steps: Vec<IdleRuns>,
    /// Whether it has such steps although `check_steps` forbids them. No entry accepts it then.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub fails_check_steps: bool,
    /// The number of the record at which it failed, or 0 if it has no verdict.
    pub record: u64,
    /// The digest of the run, as `replay` takes it.
    #[serde(with = "seaworthy_failure::fingerprint::as_text")]
    pub digest: Fingerprint,
}

/// The words of a failure. They may quote addresses, which differ between equal runs, so all are equal.
#[derive(Clone, Debug, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Message(pub String);

impl PartialEq for Message {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl FailedRun {
    /// Returns its seed, with its trial if it is one.
    #[must_use]
    pub fn full_seed(&self) -> String {
        full_seed(self.seed, self.trial.as_ref())
    }

    /// Describes its targeted faults in a text that is safe to print, if it is a trial.
    #[must_use]
    pub fn trial_in_words(&self) -> Option<String> {
        Some(escaped(&self.trial.as_ref()?.in_words(self.injection_point.as_deref())))
    }

    /// Returns whether it has no verdict, and so is no failure.
    #[must_use]
    pub fn lacks_verdict(&self) -> bool {
        self.signature.as_ref().is_some_and(Signature::lacks_verdict)
    }
}

/// The results of one chunk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Chunk {
    /// Its number, from 0. The number of its first run is this times the runs in a full chunk.
    pub number: u64,
    /// How many runs of the chunk are done, from the first one on. The last chunk can be shorter, and so can
    /// one in which the campaign reached its maximum number of failures.
    pub runs: u64,
    /// The statistics of the runs that passed.
    #[serde(deserialize_with = "migrate::tally")]
    pub tally: Tally,
    /// The runs that failed, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failed: Vec<FailedRun>,
    /// The figures of the runs that passed, if they are early in the campaign. Older results lack them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub figures: Vec<RunFigures>,
    /// Its trials, if the campaign has any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trials: Option<Box<Trials>>,
}

/// The trials that follow the runs of a full chunk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "migrate::StoredTrials")]
pub struct Trials {
    /// The statistics of those that passed.
    pub tally: Tally,
    /// Those that failed, in order.
    pub failed: Vec<FailedRun>,
    /// What they and the runs have learned.
    pub aiming: TrialPlanner,
    /// Whether the planner that chose them had no further one.
    pub is_finished: bool,
}

impl Trials {
    /// Stores the planner after a run or a trial, and whether it is done.
    pub fn set_planner(&mut self, planner: TrialPlanner) {
        self.is_finished = planner.is_done();
        self.aiming = planner;
    }
}

impl Chunk {
    /// Returns its failed runs, and then its failed trials.
    pub fn all_failed(&self) -> impl Iterator<Item = &FailedRun> {
        self.failed.iter().chain(self.failed_trials())
    }

    pub(super) fn failed_trials(&self) -> &[FailedRun] {
        self.trials.as_ref().map_or(&[], |trials| &trials.failed)
    }

    /// Returns the number of its trials that are done.
    #[must_use]
    pub fn trial_count(&self) -> u64 {
        self.trials.as_ref().map_or(0, |trials| trials.tally.runs + trials.failed.len() as u64)
    }

    /// Returns whether no further trial would have followed its runs, in the version that made them.
    #[must_use]
    pub fn has_all_trials(&self) -> bool {
        self.trials.as_ref().is_none_or(|trials| trials.is_finished)
    }

    /// Returns a value that grows with each run and each trial.
    #[must_use]
    pub fn progress(&self) -> (u64, u64, bool) {
        (self.runs, self.trial_count(), self.has_all_trials())
    }

    /// Returns whether two versions of a chunk agree: the runs that both have must fail in the same way.
    pub(super) fn agrees_with(&self, other: &Self, size: u64) -> bool {
        if self.progress() == other.progress() {
            return self == other;
        }

        let (shorter, longer) =
            if self.progress() < other.progress() { (self, other) } else { (other, self) };
        let end = (self.number * size).saturating_add(shorter.runs);
        longer.failed.iter().filter(|found| found.run < end).eq(&shorter.failed)
            && longer.failed_trials().starts_with(shorter.failed_trials())
    }
}
