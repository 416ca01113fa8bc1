//! A comparison in words, for every kind of report.

use super::{Change, ChangedFailure, ChangedFigure, Comparison};
use crate::results::Figure;
use seaworthy_failure::words::counted;
use seaworthy_record::text::{escaped, time};
use seaworthy_record::violation::Signature;
use seaworthy_scenario::Seed;

impl Comparison {
    /// Returns the result in one line.
    #[must_use]
    pub fn headline(&self) -> String {
        let runs = counted(self.runs, "run");
        let scope = match self.measured_runs {
            measured if measured == self.runs => runs,
            measured => format!("{runs} ({measured} with figures)"),
        };

        match self.differences() {
            0 if self.has_too_few_runs() => format!("too little to compare with the baseline: {scope}"),
            0 => format!("no difference from the baseline beyond chance, in {scope}"),
            count => format!(
                "{} from the baseline in {scope}; a difference need not be a fault",
                counted(count, "difference")
            ),
        }
    }

    /// Returns a line for each figure and each kind of failure that has changed.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        let failures = self.failures.iter().map(ChangedFailure::line);
        self.figures.iter().map(ChangedFigure::line).chain(failures).collect()
    }

    /// Returns the seed to look at first, if there is a difference.
    #[must_use]
    pub fn first_seed(&self) -> Option<Seed> {
        let failing =
            self.failures.iter().filter(|kind| kind.is_more_frequent).flat_map(|kind| &kind.only_now);
        failing.copied().chain(self.figures.iter().map(|figure| figure.seed)).next()
    }
}

impl ChangedFailure {
    fn line(&self) -> String {
        let verdict = match (self.is_more_frequent, self.only_now.is_empty()) {
            (true, _) => "fails more often",
            (false, true) => "no rise",
            (false, false) => "no clear rise",
        };
        let name = self.signature.as_ref().map_or("the demanded violation does not occur", Signature::as_str);
        let now = counted(self.only_now.len(), "seed");
        let example = self.only_now.first().map(|seed| format!(", such as {seed}")).unwrap_or_default();

        escaped(&format!(
            "{verdict}: {now} only now{example}; {} only before: {name}",
            self.only_before.len()
        ))
    }
}

impl ChangedFigure {
    fn line(&self) -> String {
        let Self { figure, higher_in, lower_in, total, seed, in_seed } = *self;
        let count: fn(u64) -> String = |count| count.to_string();
        let micros: fn(u64) -> String = |micros| time(micros.saturating_mul(1_000));
        let (name, shown) = match figure {
            Figure::Elections => ("elections", count),
            Figure::UnansweredCalls => ("unanswered calls", count),
            Figure::TimeToRecover => ("time to recover", micros),
            Figure::TimeWithoutService => ("time without service", micros),
            Figure::Messages => ("messages", count),
            Figure::MessageBytes => ("bytes of messages", count),
            Figure::Syncs => ("syncs", count),
        };

        format!(
            "{name}: {}, higher in {} and lower in {lower_in}; seed {seed} went from {} to {}",
            percent(total).unwrap_or_else(|| format!("+{}", shown(total.now))),
            counted(higher_in, "run"),
            shown(in_seed.before),
            shown(in_seed.now)
        )
    }
}

/// Returns a change as a share of the earlier value, unless that was 0.
fn percent(change: Change) -> Option<String> {
    let hundredths = (change.rise().unsigned_abs() * 10_000).checked_div(change.before.into())?;
    let sign = if change.rise() < 0 { '-' } else { '+' };
    Some(format!("{sign}{}.{:02}%", hundredths / 100, hundredths % 100))
}
