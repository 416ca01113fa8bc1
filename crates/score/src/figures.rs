//! The figures of one contender in one situation, and how tables and charts write them.

use super::Sample;
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// The figures over all seeds. `docs/campaigns.md` defines them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Figures {
    /// The sum of the outages of a run, on average.
    pub without_service_total_ns: u64,
    /// The longest time without service in any run.
    pub without_service_longest_ns: u64,
    /// How often a node became leader.
    pub elections_per_1000_runs: u64,
    /// Messages between nodes. `None` if nothing was committed.
    pub messages_per_1000_commits: Option<u64>,
    /// The bytes of those messages. Also `None` if the node does not report sizes.
    pub bytes_per_commit: Option<u64>,
    /// The longest catch-up of a run, on average. `None` if there was none, or if one did not finish.
    pub catch_up_ns: Option<u64>,
    /// The number of runs in which a node did not catch up.
    pub runs_not_caught_up: u64,
    /// The median duration of the answered calls of all runs.
    pub call_p50_ns: Option<u64>,
    /// Their 99th percentile.
    pub call_p99_ns: Option<u64>,
    /// Answered calls in virtual time.
    pub calls_per_1000_seconds: Option<u64>,
}

/// The headings of the figures, in two lines of at most six characters.
pub(super) const HEADINGS: [[&str; 2]; 9] = [
    ["outage", "ms"],
    ["gap", "ms"],
    ["elec-", "tions"],
    ["msgs/", "commit"],
    ["bytes/", "commit"],
    ["catch-", "up ms"],
    ["p50", "ms"],
    ["p99", "ms"],
    ["calls", "per s"],
];

/// A figure as it is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cell {
    /// Thousandths of the unit in the heading.
    Number(u64),
    Never,
    Absent,
}

impl Cell {
    /// Returns whether this figure is more than a fifth above or below another one.
    pub(super) fn differs_from(self, other: Self) -> bool {
        match (self, other) {
            (Self::Number(own), Self::Number(other)) => own.abs_diff(other) > other / 5,
            (own, other) => own != other && own != Self::Absent && other != Self::Absent,
        }
    }

    /// Returns at most six characters.
    pub(super) fn text(self) -> String {
        match self {
            Self::Never => "never".into(),
            Self::Absent => "-".into(),
            Self::Number(0) => "0".into(),
            Self::Number(1..50) => "<0.1".into(),
            Self::Number(number @ 50..99_950) => {
                format!("{}.{}", (number + 50) / 1_000, (number + 50) / 100 % 10)
            }
            Self::Number(mut number) => {
                let fits = |unit| {
                    number = number.saturating_add(500) / 1_000;
                    (number < 100_000).then(|| format!("{number}{unit}"))
                };
                ["", "k", "M", "G", "T"]
                    .into_iter()
                    .find_map(fits)
                    .expect("every number fits the largest unit")
            }
        }
    }
}

impl Figures {
    pub(super) fn of(sum: &Sample) -> Self {
        let runs = sum.runs.max(1);
        let latencies = &sum.service.latencies;
        let rate =
            (u128::from(latencies.count()) * 1_000_000_000_000).checked_div(sum.duration.nanos().into());
        Self {
            without_service_total_ns: sum.service.outages.nanos() / runs,
            without_service_longest_ns: sum.service.longest_gap.nanos(),
            elections_per_1000_runs: (sum.elections * 1_000).div_ceil(runs),
            messages_per_1000_commits: (sum.messages * 1_000).checked_div(sum.commits),
            bytes_per_commit: if sum.has_sizes { sum.bytes.checked_div(sum.commits) } else { None },
            catch_up_ns: if sum.behind == 0 { sum.catch_up.nanos().checked_div(sum.catch_ups) } else { None },
            runs_not_caught_up: sum.behind,
            call_p50_ns: latencies.percentile(50).map(Span::nanos),
            call_p99_ns: latencies.percentile(99).map(Span::nanos),
            calls_per_1000_seconds: rate.and_then(|rate| rate.try_into().ok()),
        }
    }

    /// Returns the figures in the order of [`HEADINGS`].
    pub(super) fn cells(&self) -> [Cell; HEADINGS.len()] {
        let number = |number: Option<u64>| number.map_or(Cell::Absent, Cell::Number);
        let millis = |nanos: Option<u64>| number(nanos.map(|nanos| nanos / 1_000));
        [
            millis(Some(self.without_service_total_ns)),
            millis(Some(self.without_service_longest_ns)),
            Cell::Number(self.elections_per_1000_runs),
            number(self.messages_per_1000_commits),
            number(self.bytes_per_commit.map(|bytes| bytes.saturating_mul(1_000))),
            if self.runs_not_caught_up > 0 { Cell::Never } else { millis(self.catch_up_ns) },
            millis(self.call_p50_ns),
            millis(self.call_p99_ns),
            number(self.calls_per_1000_seconds),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::Cell;

    #[test]
    fn a_figure_differs_if_it_is_more_than_a_fifth_away() {
        let differs = |own, other| Cell::Number(own).differs_from(Cell::Number(other));
        assert_eq!(
            [differs(120, 100), differs(121, 100), differs(79, 100), differs(1, 0)],
            [false, true, true, true]
        );
        assert!(Cell::Never.differs_from(Cell::Number(5)) && !Cell::Absent.differs_from(Cell::Number(5)));
    }

    #[test]
    fn numbers_are_rounded_to_six_characters_and_never_to_zero() {
        let texts =
            [0, 1, 50, 1_960, 99_949, 99_950, 99_999_500, u64::MAX].map(|number| Cell::Number(number).text());
        assert_eq!(texts, ["0", "<0.1", "0.1", "2.0", "99.9", "100", "100k", "18447T"]);
    }
}
