//! Decides whether chance explains how pairs of runs differ.
//!
//! Even a harmless edit can change every run, because one moved message moves all that follows it. But each
//! run is then as likely to get better as worse, and by as much. Both tests rest on that, and on independent
//! runs. The limits follow from these assumptions, and were not fitted to measurements.

use sim_core::order::sort_by_key;

/// A sum with random signs reaches this many standard deviations with a probability below `2 exp(-8)`, or 1
/// in 1,490 (Hoeffding's inequality).
const DEVIATIONS: u128 = 4;

/// The fewest changed runs that can make a trend.
pub(super) const RUNS_MIN: u128 = DEVIATIONS * DEVIATIONS;

/// Chance gives a kind of failure too many new seeds in at most one of this many comparisons. A stricter
/// limit would miss more real regressions: this one already needs nine new seeds.
const FAILURES_ONE_IN: u128 = 500;

/// The most tosses whose outcomes can be counted exactly in 128 bits.
const TOSSES_MAX: u32 = 100;

/// The direction in which a figure has moved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trend {
    Up,
    Down,
}

/// Returns the trend of these changes, unless chance explains it. This is Wilcoxon's signed-rank test: a
/// change counts by its rank, so that a few long runs do not drown the others.
pub(super) fn trend(mut changes: Vec<i128>) -> Option<Trend> {
    changes.retain(|change| *change != 0);
    sort_by_key(&mut changes, |change| change.unsigned_abs());

    let mut smaller = 0;
    let mut sum: i128 = 0;
    let mut variance: u128 = 0;
    for tied in changes.chunk_by(|one, other| one.unsigned_abs() == other.unsigned_abs()) {
        let count = tied.len() as u128;
        // Twice their mean rank, which is a whole number.
        let weight = 2 * smaller + count + 1;
        sum += weight.cast_signed() * tied.iter().map(|change| change.signum()).sum::<i128>();
        variance += count * weight * weight;
        smaller += count;
    }

    is_far(sum.unsigned_abs(), variance).then_some(if sum > 0 { Trend::Up } else { Trend::Down })
}

/// Returns whether chance does not explain that `more` is above `fewer`. This is a sign test.
pub(super) fn is_clearly_more(more: u64, fewer: u64) -> bool {
    let tosses = u128::from(more) + u128::from(fewer);
    if tosses > TOSSES_MAX.into() {
        return is_far(more.saturating_sub(fewer).into(), tosses);
    }

    // Count the ways to toss at most `fewer` tails.
    let mut ways = 1;
    let mut all_ways = 1;
    for tails in 1..=u128::from(fewer) {
        ways = ways * (tosses + 1 - tails) / tails;
        all_ways += ways;
    }
    all_ways * FAILURES_ONE_IN <= 1 << tosses
}

const fn is_far(sum: u128, variance: u128) -> bool {
    sum > 0 && sum * sum >= DEVIATIONS * DEVIATIONS * variance
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::RandomStream;

    #[test]
    fn sixteen_equal_changes_are_a_trend_however_many_runs_stay_the_same() {
        let among_zeros = |change, count| [vec![change; count], vec![0; 1_000]].concat();
        assert_eq!(trend(among_zeros(1, 16)), Some(Trend::Up));
        assert_eq!(trend(among_zeros(-9, 16)), Some(Trend::Down));
        assert_eq!(trend(among_zeros(1, 15)), None);
        assert_eq!(trend(Vec::new()), None);
    }

    #[test]
    fn one_huge_change_neither_makes_nor_hides_a_trend() {
        let huge = i128::from(u64::MAX);
        assert_eq!(trend(vec![1, -1, huge]), None);
        assert_eq!(trend([vec![1; 40], vec![-huge]].concat()), Some(Trend::Up));
    }

    #[test]
    fn noise_is_no_trend_but_a_shift_within_it_is() {
        for seed in 0..200 {
            let mut stream = RandomStream::new(seed, "noise", 0);
            let noise = Vec::from_iter((0..500).map(|_| i128::from(stream.below(201)) - 100));

            assert_eq!(trend(noise.iter().map(|change| change + 25).collect()), Some(Trend::Up));
            assert_eq!(trend(noise), None);
        }
    }

    #[test]
    fn the_sign_test_has_the_limits_of_the_binomial_distribution() {
        for (least, fewer) in [(9, 0), (12, 1), (29, 10), (1_188, 1_000)] {
            assert!(is_clearly_more(least, fewer), "{least} against {fewer}");
            assert!(!is_clearly_more(least - 1, fewer), "{least} against {fewer}");
            assert!(!is_clearly_more(fewer, least));
        }
        assert!(!is_clearly_more(0, 0) && !is_clearly_more(0, 100));
    }
}
