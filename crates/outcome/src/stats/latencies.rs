//! A histogram of durations.

use sim_core::Span;

/// Each power of two has 2^6 buckets, so a bucket is at most 1.6 % wide.
const PRECISION: u32 = 6;

/// A histogram of durations in microseconds. It has at most 3,200 counters, however long the run is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Latencies {
    buckets: Vec<u64>,
    max: Span,
}

impl Latencies {
    /// Adds a duration.
    #[inline]
    pub fn record(&mut self, span: Span) {
        let micros = span.nanos().div_ceil(1_000);
        let shift = (micros | 1).ilog2().saturating_sub(PRECISION);
        let bucket = (u64::from(shift) << PRECISION) + (micros >> shift);
        let bucket = usize::try_from(bucket).expect("there are few buckets");
        if bucket >= self.buckets.len() {
            self.buckets.resize(bucket + 1, 0);
        }
        self.buckets[bucket] += 1;
        self.max = self.max.max(span);
    }

    /// Adds all durations of `other`.
    pub fn merge(&mut self, other: &Self) {
        self.buckets.resize(self.buckets.len().max(other.buckets.len()), 0);
        for (own, other) in self.buckets.iter_mut().zip(&other.buckets) {
            *own += other;
        }
        self.max = self.max.max(other.max);
    }

    /// Returns the number of durations.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.buckets.iter().sum()
    }

    /// Returns the duration that `percent` % do not exceed, rounded up by at most 1.6 % and 1 µs. `None`
    /// without durations.
    #[must_use]
    pub fn percentile(&self, percent: u8) -> Option<Span> {
        let rank = (self.count() * u64::from(percent.min(100))).div_ceil(100).max(1);
        let mut seen = 0;
        let bucket = self.buckets.iter().position(|count| {
            seen += count;
            seen >= rank
        })? as u64;
        let shift = (bucket >> PRECISION).saturating_sub(1);
        let micros = ((bucket - (shift << PRECISION) + 1) << shift) - 1;
        Some(Span::from_nanos(micros.saturating_mul(1_000)).min(self.max))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::RandomStream;

    #[test]
    fn percentiles_are_just_above_those_of_a_sorted_list() {
        assert_eq!(Latencies::default().percentile(50), None);
        let mut draws = RandomStream::new(1, "latencies", 0);
        for bits in 1..63 {
            let mut nanos: Vec<u64> = (0..200).map(|_| draws.below(1 << bits)).collect();
            let mut all = Latencies::default();
            let mut rest = Latencies::default();
            for one in nanos[..50].iter() {
                all.record(Span::from_nanos(*one));
            }
            for one in nanos[50..].iter() {
                rest.record(Span::from_nanos(*one));
            }
            all.merge(&rest);
            nanos.sort_unstable();
            for (percent, exact) in [(50, nanos[99]), (99, nanos[197]), (100, nanos[199])] {
                let found = all.percentile(percent).unwrap().nanos();
                assert!((exact..=exact + exact / 64 + 1_000).contains(&found), "{found} for {exact}");
            }
            all.record(Span::MAX);
            assert!(all.buckets.len() <= 3_200);
            assert_eq!(all.percentile(100), Some(Span::MAX));
        }
    }
}
