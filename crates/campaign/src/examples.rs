//! Decides which failures of a campaign need a replay, and keeps the recordings for its report.
//!
//! The report shows the shortest run of each kind, and names the first. So a failure is replayed unless an
//! earlier run of its kind is confirmed, and is at most as long. Of n failures of a kind, about ln n are
//! replayed for that. Threads and shards change which ones, but a replay that agrees leaves no trace in a
//! chunk. One that differs shows that the seed does not decide the run, so its result could not be stable.

use crate::Accepted;
use crate::results::FailedRun;
use seaworthy_failure::recordings::{RECORDS_MAX, Recordings};
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Signature;
use sim_core::small_map::SmallMap;
use std::sync::{Mutex, MutexGuard};

/// The most records that the examples of a campaign keep together.
const ALL_RECORDS_MAX: usize = 2 * RECORDS_MAX;

/// The signatures of a failure, and the lines of the entries that accept it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Kind(Vec<Signature>, Vec<usize>);

impl Kind {
    fn of(run: &FailedRun, accepted: &Accepted) -> Self {
        let signatures = run.signature.iter().chain(&run.other_signatures);
        Self(signatures.cloned().collect(), Vec::from_iter(accepted.lines_of(run)))
    }
}

/// The failures that a replay has confirmed, on any thread: the number and the length of each run, by kind.
#[derive(Default)]
pub(crate) struct ConfirmedKinds(Mutex<SmallMap<Kind, Vec<(u64, u64)>>>);

impl ConfirmedKinds {
    pub(crate) fn is_empty(&self) -> bool {
        self.kinds().is_empty()
    }

    /// Returns whether a confirmed run stands for this one in every report.
    pub(crate) fn cover(&self, run: &FailedRun, accepted: &Accepted) -> bool {
        // The trials of a chunk have one number, and are confirmed in order.
        let is_better = |(number, record): &(u64, u64)| *number <= run.run && *record <= run.record;
        self.kinds().get(&Kind::of(run, accepted)).is_some_and(|runs| runs.iter().any(is_better))
    }

    pub(crate) fn add(&self, run: &FailedRun, accepted: &Accepted) {
        if !self.cover(run, accepted) {
            self.kinds().get_or_default(Kind::of(run, accepted)).push((run.run, run.record));
        }
    }

    fn kinds(&self) -> MutexGuard<'_, SmallMap<Kind, Vec<(u64, u64)>>> {
        self.0.lock().expect("no thread panics with this lock")
    }
}

/// The recordings of the shortest run of each kind that is not accepted.
#[derive(Default)]
pub struct Examples(SmallMap<Kind, Example>);

struct Example {
    run: FailedRun,
    recordings: Recordings,
    /// Its result, in case the node does not repeat it.
    outcome: Option<Outcome>,
}

impl Examples {
    /// Returns the recordings of a run. They are empty unless this command has made and kept it.
    pub fn recordings_of(&self, run: &FailedRun) -> Recordings {
        let example = self.0.values().find(|example| example.run == *run);
        example.map(|example| example.recordings.clone()).unwrap_or_default()
    }

    /// Returns the result that a run had, if this command has made and kept it.
    pub fn outcome_of(&self, run: &FailedRun) -> Option<&Outcome> {
        self.0.values().find(|example| example.run == *run)?.outcome.as_ref()
    }

    /// Keeps the result of a run whose recordings are kept.
    pub(crate) fn add_outcome(&mut self, run: &FailedRun, outcome: Outcome) {
        if let Some(example) = self.0.values_mut().find(|example| example.run == *run) {
            example.outcome = Some(outcome);
        }
    }

    /// Keeps the recordings of a run if it is the shortest of its kind.
    pub(crate) fn add(&mut self, run: &FailedRun, recordings: Recordings, accepted: &Accepted) {
        let kind = Kind::of(run, accepted);
        let is_shorter = |other: &Example| (run.record, run.run) < (other.run.record, other.run.run);
        if accepted.accepts(run) || !self.0.get(&kind).is_none_or(is_shorter) {
            return;
        }

        self.0.remove(&kind);
        let kept: usize = self.0.values().map(|other| other.recordings.records()).sum();
        if kept + recordings.records() > ALL_RECORDS_MAX {
            recordings.forget_records();
        }
        self.0.insert(kind, Example { run: run.clone(), recordings, outcome: None });
    }

    pub(crate) fn merge(&mut self, other: Self, accepted: &Accepted) {
        for Example { run, recordings, outcome } in other.0.into_values() {
            self.add(&run, recordings, accepted);
            if let Some(outcome) = outcome {
                self.add_outcome(&run, outcome);
            }
        }
    }
}
