//! Statistics of a run. They show whether a campaign exercised what it was meant to.

mod latencies;
mod server;
mod situations;

pub use latencies::Latencies;
pub use server::{Activity, AssertionCounts, CallCounts, LogExcerpt, PowerLosses, ServerObserver, ServerRun};
pub use situations::{Estimate, Situations};

use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::Record;
use sim_core::small_map::SmallMap;
use sim_core::{Span, Stamp, VirtualTime};
use std::collections::BTreeMap;

/// The disk faults that are counted, by the verbs of the steps that inject them.
pub const DISK_FAULTS: [&str; 11] = [
    "slow_disk",
    "hold_writes",
    "fail_write append",
    "fail_write fsync",
    "fill_disk",
    "rot",
    "misdirect_write",
    "crash_at",
    "set_crash_mode",
    "lie_about_fsync",
    "wipe",
];

/// Adds counts by their keys, without overflow: they may come from a damaged file.
pub fn add_counts<K: Ord + Clone>(sums: &mut BTreeMap<K, u64>, next: &BTreeMap<K, u64>) {
    for (key, count) in next {
        let sum = sums.entry(key.clone()).or_default();
        *sum = sum.saturating_add(*count);
    }
}

/// Adds counts as [`add_counts`] does, for a type of key that has few values.
pub(crate) fn add_few_counts<K: Ord + Copy>(sums: &mut SmallMap<K, u64>, next: &SmallMap<K, u64>) {
    for (key, count) in next {
        let sum = sums.get_or_default(*key);
        *sum = sum.saturating_add(*count);
    }
}

/// Statistics of a run.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct RunStats {
    /// The highest committed index when the steps were done. The liveness check commits more.
    pub committed: u64,
    /// The number of times that a node became leader.
    pub elections: u64,
    /// The number of times that a node installed a snapshot from its leader.
    pub installed: u64,
    /// The number of committed configuration changes.
    pub changes: u64,
    /// The number of crashes at a storage operation.
    pub operation_crashes: u64,
    /// How often each of [`DISK_FAULTS`] took effect before the liveness check. A fault counts only if it
    /// affected an operation, for example by making a sync slower. A misdirected write counts once its bytes
    /// are on the disk.
    pub disk_faults: [u64; DISK_FAULTS.len()],
    /// The number of operations that clients called.
    pub calls: u64,
    /// The number of these that returned an answer.
    pub answers: u64,
    /// How often each property was checked, in the order of [`Judge::SAFETY`].
    pub judged: [u64; Judge::SAFETY.len()],
    /// The number of messages that the rules of each step have checked.
    pub steps_judged: u64,
    /// The number of client operations in the linearizability check.
    pub operations_judged: u64,
    /// For a test's state machine: the sum of the bytes that each checked snapshot has more than the first.
    pub growth_checked: u64,
    /// The highest committed index at the end of the run, after the liveness check.
    pub committed_at_end: u64,
    /// When the liveness check first saw the cluster serve again.
    pub recovered_at: Option<VirtualTime>,
    /// How well clients were served in the whole run.
    pub service: ServiceFigures,
    /// The situations that occurred.
    pub situations: Situations,
    /// The number of times that a goroutine stalled.
    pub stalls: u64,
    /// The last records of programs that a short report needs: stalls with their ends, stacks and goroutines.
    pub evidence: Vec<(Stamp, Record)>,
    /// For servers: their faults, calls and steps.
    pub server: Option<Box<ServerRun>>,
}

/// How well clients were served.
///
/// A *gap* lasts from one answer to the next answer to any client. Only time in which a client waits for an
/// answer or a session counts. A client that is refused or gives up has no answer, so it does not end the
/// gap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceFigures {
    /// The longest gap.
    pub longest_gap: Span,
    /// The sum of the gaps of at least [`OUTAGE_MIN`](Self::OUTAGE_MIN).
    pub outages: Span,
    /// How long the answered calls took, with their retries.
    pub latencies: Latencies,
}

impl ServiceFigures {
    /// The shortest gap that counts as an outage: above a commit, and below the default election timeout. It
    /// does not depend on options, so that runs with different options can be compared.
    pub const OUTAGE_MIN: Span = Span::from_millis(100);

    /// Adds a gap that has ended.
    #[inline]
    pub fn add_gap(&mut self, gap: Span) {
        self.longest_gap = self.longest_gap.max(gap);
        if gap >= Self::OUTAGE_MIN {
            self.outages = self.outages.plus(gap);
        }
    }
}
