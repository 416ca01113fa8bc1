//! How many bytes a link or a disk moves in a second.

use crate::Span;
use core::fmt;
use core::str::FromStr;

/// A number of bytes per second, written `"10MB/s"` or `"1Gbit/s"`, or `"unlimited"`, which is the default.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct Bandwidth(u64);

/// The units and their bits. A bandwidth is written in the first one that gives a whole number.
const UNITS: [(&str, u64); 10] = [
    ("GB", 8_000_000_000),
    ("MB", 8_000_000),
    ("kB", 8_000),
    ("GiB", 8 << 30),
    ("MiB", 8 << 20),
    ("KiB", 8 << 10),
    ("B", 8),
    ("Gbit", 1_000_000_000),
    ("Mbit", 1_000_000),
    ("kbit", 1_000),
];

const EXPECTED: &str = "a bandwidth above 0, such as \"10MB/s\" or \"1Gbit/s\", or \"unlimited\"";

impl Bandwidth {
    /// Size costs no time.
    pub const UNLIMITED: Self = Self(0);

    /// Creates a bandwidth of `bytes` per second. With 0 it is unlimited.
    #[must_use]
    pub const fn per_second(bytes: u64) -> Self {
        Self(bytes)
    }

    /// Returns the bytes per second, or 0 if it is unlimited.
    #[must_use]
    pub const fn bytes(self) -> u64 {
        self.0
    }

    /// Returns whether size costs no time.
    #[inline]
    #[must_use]
    pub const fn is_unlimited(&self) -> bool {
        self.0 == 0
    }

    /// Returns how long it takes to move `bytes`, rounded up, and at most a year.
    #[must_use]
    pub fn time_for(self, bytes: u64) -> Span {
        const YEAR_NS: u64 = 365 * 86_400 * 1_000_000_000;
        if self.is_unlimited() {
            return Span::ZERO;
        }
        let nanos = (u128::from(bytes) * 1_000_000_000).div_ceil(u128::from(self.0));
        Span::from_nanos(u64::try_from(nanos).unwrap_or(YEAR_NS).min(YEAR_NS))
    }
}

impl fmt::Display for Bandwidth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match UNITS.iter().find(|(_, bits)| self.0.is_multiple_of(bits / 8)) {
            Some((unit, bits)) if !self.is_unlimited() => write!(f, "{}{unit}/s", self.0 / (bits / 8)),
            _ => f.write_str("unlimited"),
        }
    }
}

impl FromStr for Bandwidth {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text == "unlimited" {
            return Ok(Self::UNLIMITED);
        }
        let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
        let bits = UNITS.iter().find(|(name, _)| unit.strip_suffix("/s") == Some(name)).map(|(_, bits)| bits);
        let bytes =
            number.parse::<u64>().ok().zip(bits).and_then(|(number, bits)| number.checked_mul(bits / 8));
        bytes.filter(|bytes| *bytes > 0).map(Self).ok_or_else(|| {
            let units = UNITS.map(|(name, _)| name).join(", ");
            format!(
                "not a bandwidth: expected {EXPECTED}\nit is a whole number with one of {units}, and `/s`"
            )
        })
    }
}

#[cfg(feature = "serde")]
impl serde::Serialize for Bandwidth {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(feature = "serde")]
impl<'de> serde::Deserialize<'de> for Bandwidth {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        crate::text::read(deserializer, EXPECTED)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RandomStream;

    #[test]
    fn a_bandwidth_is_read_in_every_unit_and_written_back() {
        for (text, bytes) in
            [("10MB/s", 10_000_000), ("1Gbit/s", 125_000_000), ("64KiB/s", 65_536), ("unlimited", 0)]
        {
            assert_eq!(text.parse(), Ok(Bandwidth(bytes)));
        }
        let mut stream = RandomStream::new(1, "bandwidth", 0);
        for _ in 0..1_000 {
            let bandwidth = Bandwidth((stream.bits() >> stream.below(64)) << stream.below(32));
            assert_eq!(bandwidth.to_string().parse(), Ok(bandwidth));
        }
        for text in ["", "10", "0B/s", "1.5MB/s", "10mb/s", "10MB", "-1B/s", "é/s", "99999999999999GB/s"] {
            assert!(text.parse::<Bandwidth>().unwrap_err().starts_with("not a bandwidth"), "{text}");
        }
    }

    #[test]
    fn size_costs_time_only_with_a_limit() {
        assert_eq!(Bandwidth(1_000).time_for(1_500), Span::from_millis(1_500));
        assert_eq!(Bandwidth(3_000_000_000).time_for(1), Span::from_nanos(1));
        assert_eq!(Bandwidth::UNLIMITED.time_for(u64::MAX), Span::ZERO);
    }
}
