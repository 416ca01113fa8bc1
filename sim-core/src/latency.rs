//! Distributions of latencies, and the properties of a link.

use crate::bits::multiply_high;
use crate::{Bandwidth, Digest, Encode, Ratio, Span};
use core::fmt;

/// A distribution of latencies. Sampling uses only integers, so it gives the same result on every platform.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "serde", serde(rename_all = "snake_case", deny_unknown_fields))]
pub enum Latency {
    /// Always the same.
    Constant(Span),
    /// Uniform between two values, both included.
    Uniform(Span, Span),
    /// A distribution with a heavy tail (Pareto). The excess over `min` is more than 10 times the median
    /// excess for 1 in 100 samples, and more than 32 times for 1 in 1,000.
    HeavyTail {
        /// The shortest latency.
        min: Span,
        /// The median.
        typical: Span,
        /// The longest latency. Longer samples are cut to it.
        max: Span,
    },
    /// A fast path and a slow path, each with a uniform latency.
    Bimodal {
        /// The range of the fast path, both ends included.
        fast: (Span, Span),
        /// The range of the slow path, both ends included.
        slow: (Span, Span),
        /// The probability of the slow path.
        slow_share: Ratio,
    },
}

impl Default for Latency {
    fn default() -> Self {
        Self::Constant(Span::from_millis(1))
    }
}

/// Quantiles of the heavy tail at u = 0, 1/64, …, 63/64, in 1/1024 of the median excess: `(1 - u)^-2/3 - 1`,
/// scaled so that the value at u = 1/2 is 1024. [`TAIL`] covers the range above 63/64.
const BODY: [u64; 64] = body();
/// Quantiles at u = 63/64 + k/4096 for k = 0..=63, and a final value.
const TAIL: [u64; 65] = tail();

/// Returns `floor(1024 * ((whole / remaining)^(2/3) - 1) / (2^(2/3) - 1))`, with integer cube roots.
const fn quantile(remaining: u64, whole: u64) -> u64 {
    // (whole/remaining)^(2/3) in 1/2^20: the cube root of (whole/remaining)^2 * 2^60.
    let square = (((whole as u128) * (whole as u128)) << 60) / ((remaining as u128) * (remaining as u128));
    let root = cube_root(square);
    // 2^(2/3) - 1 in 1/2^20.
    let scale = cube_root(4 << 60) - (1 << 20);
    (root - (1 << 20)) * 1024 / scale
}

const fn cube_root(value: u128) -> u64 {
    let mut low = 0u128;
    let mut high = 1u128 << 42;
    while low + 1 < high {
        let middle = (low + high) / 2;
        if middle * middle * middle <= value {
            low = middle;
        } else {
            high = middle;
        }
    }
    #[expect(clippy::cast_possible_truncation, reason = "below 2^42 by the bound above")]
    let root = low as u64;
    root
}

const fn body() -> [u64; 64] {
    let mut table = [0; 64];
    let mut k = 0;
    while k < 64 {
        table[k] = quantile(64 - k as u64, 64);
        k += 1;
    }
    table
}

const fn tail() -> [u64; 65] {
    let mut table = [0; 65];
    let mut k = 0;
    while k < 64 {
        table[k] = quantile(64 - k as u64, 4096);
        k += 1;
    }
    // The distribution has no upper end. The last value is the quantile of 1 in 32,768.
    table[64] = quantile(1, 32_768);
    table
}

/// Returns the excess over the minimum at the quantile `draw / 2^64`, in 1/1024 of the median excess.
fn heavy_tail_1024ths(draw: u64) -> u64 {
    let step = (draw >> 58) as usize;
    let (low, high, fraction) = if step < 63 {
        (BODY[step], BODY[step + 1], draw << 6)
    } else {
        let rest = draw << 6;
        let step = (rest >> 58) as usize;
        (TAIL[step], TAIL[step + 1], rest << 6)
    };
    low + multiply_high(fraction, high - low)
}

/// Returns the span at `draw / 2^64` of the way from `min` to `max`, both included.
#[inline]
pub(crate) fn between(min: Span, max: Span, draw: u64) -> Span {
    let width = max.nanos().saturating_sub(min.nanos());
    Span::from_nanos(min.nanos() + multiply_high(draw, width + 1))
}

/// Writes the distribution for use in a sentence: `uniform 1ms..5ms`.
impl fmt::Display for Latency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Constant(span) => write!(f, "{span}"),
            Self::Uniform(min, max) => write!(f, "uniform {min}..{max}"),
            Self::HeavyTail { min, typical, max } => write!(f, "heavy_tail {min}..{max}, typical {typical}"),
            Self::Bimodal { fast, slow, slow_share } => {
                write!(f, "bimodal {}..{}, {slow_share} {}..{}", fast.0, fast.1, slow.0, slow.1)
            }
        }
    }
}

impl Latency {
    /// Returns the span for 64 random bits.
    #[inline]
    #[must_use]
    pub fn sample(&self, draw: u64) -> Span {
        if let Self::Uniform(min, max) = *self { between(min, max, draw) } else { self.sample_other(draw) }
    }

    fn sample_other(&self, draw: u64) -> Span {
        match *self {
            Self::Constant(span) => span,
            Self::Uniform(min, max) => between(min, max, draw),
            Self::HeavyTail { min, typical, max } => {
                let median = u128::from(typical.nanos().saturating_sub(min.nanos()));
                let excess = (median * u128::from(heavy_tail_1024ths(draw))) >> 10;
                let room = max.nanos().saturating_sub(min.nanos());
                let excess = u64::try_from(excess).unwrap_or(u64::MAX).min(room);
                Span::from_nanos(min.nanos() + excess)
            }
            Self::Bimodal { fast, slow, slow_share } => {
                // The upper half of the draw selects the path, the lower half the latency.
                let (min, max) = if slow_share.happens((draw >> 32) as u32) { slow } else { fast };
                between(min, max, draw << 32)
            }
        }
    }

    /// Returns the longest possible span.
    #[must_use]
    pub fn longest(&self) -> Span {
        match *self {
            Self::Constant(span) => span,
            Self::Uniform(_, max) | Self::HeavyTail { max, .. } => max,
            Self::Bimodal { fast, slow, .. } => fast.1.max(slow.1),
        }
    }
}

impl Encode for Latency {
    fn encode(&self, digest: &mut Digest) {
        match *self {
            Self::Constant(span) => digest.pair(0, span.nanos()),
            Self::Uniform(min, max) => {
                digest.word(1);
                digest.pair(min.nanos(), max.nanos());
            }
            Self::HeavyTail { min, typical, max } => {
                digest.pair(2, min.nanos());
                digest.pair(typical.nanos(), max.nanos());
            }
            Self::Bimodal { fast, slow, slow_share } => {
                digest.pair(3, u64::from(slow_share.ppm()));
                digest.pair(fast.0.nanos(), fast.1.nanos());
                digest.pair(slow.0.nanos(), slow.1.nanos());
            }
        }
    }
}

/// The properties of a link in one direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(default, deny_unknown_fields)
)]
pub struct LinkQuality {
    /// The latency of each message.
    pub latency: Latency,
    /// The probability that a message is lost.
    pub loss: Ratio,
    /// The probability that a message that is not lost is corrupted. The receiver's checksum detects it, so
    /// the message is dropped on arrival.
    pub corrupt: Ratio,
    /// The probability that a message is duplicated. Each copy has its own latency.
    pub duplicate: Ratio,
    /// The probability that a message gets an additional latency, so that later messages can overtake it.
    pub reorder: Ratio,
    /// The longest additional latency of such a message.
    pub reorder_by: Span,
    /// Whether messages arrive in the order in which they were sent, as over TCP.
    /// [`Fault::SetQuality`](crate::Fault::SetQuality) and [`Fault::Heal`](crate::Fault::Heal) start a new
    /// stream, which does not wait for the messages of the old one.
    pub fifo: bool,
    /// How fast messages enter the link, one after the other. Their latency starts then. A new stream starts
    /// with an empty queue.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "Bandwidth::is_unlimited"))]
    pub bandwidth: Bandwidth,
}

impl Default for LinkQuality {
    /// A reliable link with a latency of 1 ms.
    fn default() -> Self {
        Self {
            latency: Latency::default(),
            loss: Ratio::ZERO,
            corrupt: Ratio::ZERO,
            duplicate: Ratio::ZERO,
            reorder: Ratio::ZERO,
            reorder_by: Span::from_millis(20),
            fifo: false,
            bandwidth: Bandwidth::UNLIMITED,
        }
    }
}

impl Encode for LinkQuality {
    fn encode(&self, digest: &mut Digest) {
        self.latency.encode(digest);
        digest.pair(u64::from(self.loss.ppm()), u64::from(self.duplicate.ppm()));
        digest.pair(u64::from(self.reorder.ppm()), self.reorder_by.nanos());
        digest.pair(u64::from(self.fifo), u64::from(self.corrupt.ppm()));
        if !self.bandwidth.is_unlimited() {
            digest.word(self.bandwidth.bytes());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: fn(u64) -> Span = Span::from_millis;

    #[test]
    fn samples_never_change_between_versions() {
        let draws = [0, 1 << 62, 1 << 63, 0xc000_0000_0000_0000, u64::MAX - (u64::MAX >> 7), u64::MAX];
        let sampled = |latency: Latency| draws.map(|draw| latency.sample(draw).nanos());
        assert_eq!(sampled(Latency::Constant(MS(2))), [2_000_000; 6]);
        assert_eq!(
            sampled(Latency::Uniform(MS(1), MS(5))),
            [1_000_000, 2_000_000, 3_000_000, 4_000_000, 4_968_750, 5_000_000]
        );
        let tail = Latency::HeavyTail { min: MS(1), typical: MS(2), max: MS(1_000) };
        assert_eq!(sampled(tail)[..4], [1_000_000, 1_359_375, 2_000_000, 3_586_914]);
        assert!(sampled(tail)[5] > 100_000_000);
        let two = Latency::Bimodal {
            fast: (MS(1), MS(2)),
            slow: (MS(50), MS(60)),
            slow_share: Ratio::from_percent(25),
        };
        assert_eq!(sampled(two)[..2], [50_000_000, 1_000_000]);
    }

    #[test]
    fn samples_stay_in_their_range() {
        let tail = Latency::HeavyTail { min: MS(1), typical: MS(2), max: MS(30) };
        let mut draw = 1u64;
        for _ in 0..100_000 {
            draw = draw.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            assert!((MS(1)..=MS(30)).contains(&tail.sample(draw)));
            assert!((MS(1)..=MS(5)).contains(&Latency::Uniform(MS(1), MS(5)).sample(draw)));
        }
    }

    #[test]
    fn the_heavy_tail_has_the_documented_quantiles() {
        let median = heavy_tail_1024ths(1 << 63);
        assert_eq!(median, 1024);
        let one_in_100 = heavy_tail_1024ths(u64::MAX - u64::MAX / 100);
        assert!((10 * 1024..40 * 1024).contains(&one_in_100), "{one_in_100}");
        let one_in_1000 = heavy_tail_1024ths(u64::MAX - u64::MAX / 1000);
        assert!((32 * 1024..180 * 1024).contains(&one_in_1000), "{one_in_1000}");
    }

    #[test]
    fn quantiles_are_monotonic() {
        let mut last = 0;
        for step in 0..=u16::MAX {
            let now = heavy_tail_1024ths(u64::from(step) << 48);
            assert!(now >= last, "at {step}");
            last = now;
        }
    }

    #[test]
    fn the_widest_range_does_not_overflow() {
        assert_eq!(Latency::Uniform(Span::ZERO, Span::MAX).sample(u64::MAX), Span::MAX);
        let tail = Latency::HeavyTail { min: Span::ZERO, typical: Span::MAX, max: Span::MAX };
        assert_eq!(tail.sample(u64::MAX), Span::MAX);
    }
}
