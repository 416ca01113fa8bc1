//! Virtual time: instants and spans in whole nanoseconds.

use core::fmt;
use core::str::FromStr;
use core::time::Duration;

/// A point in virtual time, in nanoseconds since the beginning of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct VirtualTime(u64);

impl VirtualTime {
    /// The beginning of the run.
    pub const ZERO: Self = Self(0);
    /// The latest time: 2^63 - 1 ns, about 292 years.
    pub const MAX: Self = Self(u64::MAX >> 1);

    /// Creates the time `nanos` nanoseconds after the beginning, at most [`Self::MAX`].
    #[inline]
    #[must_use]
    pub const fn from_nanos(nanos: u64) -> Self {
        if nanos > Self::MAX.0 { Self::MAX } else { Self(nanos) }
    }

    /// Returns the nanoseconds since the beginning.
    #[inline]
    #[must_use]
    pub const fn nanos(self) -> u64 {
        self.0
    }

    /// Returns the time `span` later, at most [`Self::MAX`].
    #[must_use]
    pub const fn after(self, span: Span) -> Self {
        // Both are at most 2^63 - 1, so the sum fits.
        Self::from_nanos(self.0 + span.0)
    }

    /// Returns the span since `earlier`, or zero if `earlier` is later.
    #[inline]
    #[must_use]
    pub const fn since(self, earlier: Self) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }
}

impl fmt::Display for VirtualTime {
    /// Writes seconds with 3, 6 or 9 decimals, as many as are needed: `0.308s`, `1.000250s`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.0 / 1_000_000_000;
        let nanos = self.0 % 1_000_000_000;
        if nanos.is_multiple_of(1_000_000) {
            write!(f, "{seconds}.{:03}s", nanos / 1_000_000)
        } else if nanos.is_multiple_of(1_000) {
            write!(f, "{seconds}.{:06}s", nanos / 1_000)
        } else {
            write!(f, "{seconds}.{nanos:09}s")
        }
    }
}

/// A duration in virtual time, in whole nanoseconds. It is written `"150ms"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Span(u64);

/// The units of a span, largest first.
const UNITS: [(&str, u64); 7] = [
    ("d", 86_400_000_000_000),
    ("h", 3_600_000_000_000),
    ("min", 60_000_000_000),
    ("s", 1_000_000_000),
    ("ms", 1_000_000),
    ("us", 1_000),
    ("ns", 1),
];

impl Span {
    /// No time.
    pub const ZERO: Self = Self(0);
    /// The longest span: 2^63 - 1 ns, about 292 years.
    pub const MAX: Self = Self(u64::MAX >> 1);

    /// Creates a span of nanoseconds, at most [`Self::MAX`].
    #[inline]
    #[must_use]
    pub const fn from_nanos(nanos: u64) -> Self {
        if nanos > Self::MAX.0 { Self::MAX } else { Self(nanos) }
    }

    /// Creates a span of microseconds, at most [`Self::MAX`].
    #[must_use]
    pub const fn from_micros(micros: u64) -> Self {
        Self::from_nanos(micros.saturating_mul(1_000))
    }

    /// Creates a span of milliseconds, at most [`Self::MAX`].
    #[must_use]
    pub const fn from_millis(millis: u64) -> Self {
        Self::from_nanos(millis.saturating_mul(1_000_000))
    }

    /// Creates a span of seconds, at most [`Self::MAX`].
    #[must_use]
    pub const fn from_secs(seconds: u64) -> Self {
        Self::from_nanos(seconds.saturating_mul(1_000_000_000))
    }

    /// Returns the nanoseconds in this span.
    #[inline]
    #[must_use]
    pub const fn nanos(self) -> u64 {
        self.0
    }

    /// Returns the sum of both spans, at most [`Self::MAX`].
    #[must_use]
    pub const fn plus(self, other: Self) -> Self {
        Self::from_nanos(self.0 + other.0)
    }

    /// Returns this span multiplied by `count`, at most [`Self::MAX`].
    #[inline]
    #[must_use]
    pub const fn times(self, count: u64) -> Self {
        Self::from_nanos(self.0.saturating_mul(count))
    }
}

impl From<Duration> for Span {
    /// Converts a duration. A longer one than [`Span::MAX`] becomes that.
    fn from(duration: Duration) -> Self {
        u64::try_from(duration.as_nanos()).map_or(Self::MAX, Self::from_nanos)
    }
}

impl From<Span> for Duration {
    fn from(span: Span) -> Self {
        Self::from_nanos(span.0)
    }
}

impl fmt::Display for Span {
    /// Writes a whole number of the largest possible unit: `150ms`, `2s`, `1500us`. [`Span::from_str`] parses
    /// it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 == 0 {
            return f.write_str("0ms");
        }
        for (unit, nanos) in UNITS {
            if self.0.is_multiple_of(nanos) {
                return write!(f, "{}{unit}", self.0 / nanos);
            }
        }
        unreachable!("every span is a whole number of nanoseconds")
    }
}

/// Why a text is not a valid [`Span`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SpanError {
    /// It does not begin with a digit. This includes a minus sign: spans are never negative.
    NoNumber,
    /// The number is not followed by `d`, `h`, `min`, `s`, `ms`, `us` or `ns`.
    UnknownUnit(String),
    /// It is not a whole number of nanoseconds.
    TooFine,
    /// It is longer than [`Span::MAX`].
    TooLong,
}

impl fmt::Display for SpanError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let example = "expected a number with a unit, such as \"150ms\" or \"1.5s\"";
        match self {
            Self::NoNumber => write!(f, "not a duration: {example}"),
            Self::UnknownUnit(unit) if unit.is_empty() => {
                write!(f, "a duration needs a unit (d, h, min, s, ms, us, ns): {example}")
            }
            Self::UnknownUnit(unit) => {
                write!(f, "unknown unit of time `{unit}`: the units are d, h, min, s, ms, us, ns")
            }
            Self::TooFine => f.write_str("finer than a nanosecond: the clock counts whole nanoseconds"),
            Self::TooLong => f.write_str("longer than the clock can count (about 292 years)"),
        }
    }
}

impl core::error::Error for SpanError {}

impl FromStr for Span {
    type Err = SpanError;

    fn from_str(text: &str) -> Result<Self, SpanError> {
        let digits_end = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
        let (whole, rest) = text.split_at(digits_end);
        if whole.is_empty() {
            return Err(SpanError::NoNumber);
        }
        let (fraction, unit) = match rest.strip_prefix('.') {
            None => ("", rest),
            Some(rest) => {
                let end = rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len());
                if end == 0 {
                    return Err(SpanError::NoNumber);
                }
                rest.split_at(end)
            }
        };
        let Some((_, scale)) = UNITS.iter().find(|(name, _)| *name == unit) else {
            return Err(SpanError::UnknownUnit(unit.to_string()));
        };

        let whole: u64 = whole.parse().map_err(|_| SpanError::TooLong)?;
        let mut nanos = u128::from(whole) * u128::from(*scale);
        let mut place = u128::from(*scale);
        for digit in fraction.bytes() {
            let digit = u128::from(digit - b'0');
            if digit != 0 && (place == 0 || !place.is_multiple_of(10)) {
                return Err(SpanError::TooFine);
            }
            place /= 10;
            nanos += digit * place;
        }

        match u64::try_from(nanos) {
            Ok(nanos) if nanos <= Self::MAX.0 => Ok(Self(nanos)),
            _ => Err(SpanError::TooLong),
        }
    }
}

#[cfg(feature = "serde")]
impl serde::Serialize for Span {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(feature = "serde")]
impl<'de> serde::Deserialize<'de> for Span {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        crate::text::read(deserializer, "a duration with its unit, such as \"150ms\" or \"1.5s\"")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_are_parsed_in_every_unit() {
        for (text, nanos) in [
            ("0ms", 0),
            ("1ns", 1),
            ("7us", 7_000),
            ("150ms", 150_000_000),
            ("1.5s", 1_500_000_000),
            ("0.25ms", 250_000),
            ("2min", 120_000_000_000),
            ("24h", 86_400_000_000_000),
            ("1d", 86_400_000_000_000),
            ("1.50000000000s", 1_500_000_000),
        ] {
            assert_eq!(text.parse(), Ok(Span(nanos)), "{text}");
        }
    }

    #[test]
    fn invalid_spans_are_rejected_with_a_reason() {
        for (text, error) in [
            ("", SpanError::NoNumber),
            ("ms", SpanError::NoNumber),
            ("-1ms", SpanError::NoNumber),
            ("1.ms", SpanError::NoNumber),
            ("150", SpanError::UnknownUnit(String::new())),
            ("150 ms", SpanError::UnknownUnit(" ms".into())),
            ("1m", SpanError::UnknownUnit("m".into())),
            ("1e3ms", SpanError::UnknownUnit("e3ms".into())),
            ("0.5ns", SpanError::TooFine),
            ("0.0000005ms", SpanError::TooFine),
            ("1.05ns", SpanError::TooFine),
            ("1.00000000009s", SpanError::TooFine),
            ("99999999999999999999s", SpanError::TooLong),
            ("107000d", SpanError::TooLong),
        ] {
            assert_eq!(text.parse::<Span>(), Err(error), "{text}");
        }
    }

    #[test]
    fn formatted_spans_parse_to_the_same_text() {
        for text in ["0ms", "1ns", "1500us", "150ms", "2s", "90s", "36h", "3d"] {
            assert_eq!(text.parse::<Span>().map(|span| span.to_string()), Ok(text.to_string()));
        }
    }

    #[test]
    fn time_saturates_instead_of_wrapping() {
        assert_eq!(VirtualTime::MAX.after(Span::MAX), VirtualTime::MAX);
        assert_eq!(Span::MAX.times(3), Span::MAX);
        assert_eq!(VirtualTime::ZERO.since(VirtualTime::MAX), Span::ZERO);
    }
}
