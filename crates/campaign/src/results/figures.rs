//! The figures of service that results keep for single runs, so that another build can be compared with them.

use seaworthy_outcome::Outcome;
use seaworthy_scenario::Seed;
use serde::{Deserialize, Serialize};

/// Only this many runs of a campaign keep their figures. They take about 60 bytes each.
pub const MEASURED_RUNS_MAX: u64 = 1 << 16;

/// Something that is measured in a run. Times are in microseconds.
///
/// Files have the values in this order, so a new figure goes at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Figure {
    /// How often a node became leader.
    Elections,
    /// The calls of clients that got no answer.
    UnansweredCalls,
    /// The time from the healing at the end until the cluster has taken a new write.
    TimeToRecover,
    /// The sum of the outages that clients have seen.
    TimeWithoutService,
    /// The messages that were sent.
    Messages,
    /// Their size.
    MessageBytes,
    /// The syncs of all disks.
    Syncs,
}

impl Figure {
    /// All figures.
    pub const ALL: [Self; 7] = [
        Self::Elections,
        Self::UnansweredCalls,
        Self::TimeToRecover,
        Self::TimeWithoutService,
        Self::Messages,
        Self::MessageBytes,
        Self::Syncs,
    ];

    /// Returns its value in a run, or `None` if the run has not measured it.
    fn of(self, outcome: &Outcome) -> Option<u64> {
        let run_stats = &outcome.run_stats;
        Some(match self {
            Self::Elections => run_stats.elections,
            Self::UnansweredCalls => run_stats.calls.saturating_sub(run_stats.answers),
            Self::TimeToRecover => run_stats.recovered_at?.since(outcome.ending?.at).nanos() / 1_000,
            Self::TimeWithoutService => run_stats.service.outages.nanos() / 1_000,
            Self::Messages => outcome.stats.traffic(None, None).messages,
            Self::MessageBytes => outcome.stats.traffic(None, None).bytes,
            Self::Syncs => outcome.stats.writes,
        })
    }
}

/// The seed of a run that passed, and its value of each [`Figure`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunFigures(pub Seed, pub Vec<Option<u64>>);

impl RunFigures {
    /// Measures a run.
    #[must_use]
    pub fn of(outcome: &Outcome) -> Self {
        Self(Seed(outcome.seed), Figure::ALL.map(|figure| figure.of(outcome)).to_vec())
    }

    /// Returns a value, if the run has it.
    #[must_use]
    pub fn get(&self, figure: Figure) -> Option<u64> {
        *self.1.get(figure as usize)?
    }
}
