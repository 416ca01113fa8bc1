//! The fingerprint of a run: a digest with checkpoints, which shows where another run differs.
//!
//! `1f2e3d4c5b6a7988@341:0c1d2e3f…` is the digest after 341 records, followed by 16 bits of the digest at
//! each checkpoint. The number of records determines the checkpoints (see [`Checkpoints::places`]).
//!
//! A run without a verdict need not repeat to the last record: memory and computation are measured on the
//! real machine. So its fingerprint covers only its seed and its signature.

use core::fmt;
use core::ops::Range;
use core::str::FromStr;
use seaworthy_outcome::Outcome;
use seaworthy_record::text::time;
use sim_core::{Checkpoints, Digest, VirtualTime};

/// The number of seeds that are tried in place of that of a replay line, if its digest has changed. More
/// seeds would find a rarer failure again, but slow down the check of a fix.
pub const FURTHER_SEEDS: u64 = 20;

/// Returns those seeds for a line with this one.
#[must_use]
pub const fn further_seeds(seed: u64) -> Range<u64> {
    let from = if seed < u64::MAX - FURTHER_SEEDS { seed + 1 } else { 0 };
    from..from + FURTHER_SEEDS
}

/// The digest of a run, with or without checkpoints.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fingerprint {
    /// The digest at the end.
    pub digest: u64,
    /// The number of records, and 16 bits of the digest at each checkpoint. `None` if they are unknown.
    pub checkpoints: Option<(u64, Vec<u16>)>,
}

/// Where a run differs from a fingerprint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Divergence {
    /// The runs differ between two checkpoints.
    Between {
        /// Everything up to this record is equal; 0 for the beginning.
        agrees: u64,
        /// The first checkpoint that differs.
        differs: u64,
        /// When the record of that checkpoint was written.
        at: VirtualTime,
    },
    /// The runs differ after the last common checkpoint.
    AfterLast {
        /// Everything up to this record is equal.
        agrees: u64,
        /// The number of records in the fingerprint, if known.
        expected: Option<u64>,
        /// The number of records in the run.
        found: u64,
    },
}

impl fmt::Display for Divergence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Between { agrees, differs, at } => {
                write!(
                    f,
                    "the first difference is between records {agrees} and {differs} (at {})",
                    time(at.nanos())
                )
            }
            Self::AfterLast { agrees, expected: Some(expected), found } if expected != found => {
                write!(f, "equal up to record {agrees}, but there are {found} records, expected {expected}")
            }
            Self::AfterLast { agrees, expected: Some(_), .. } => {
                write!(f, "equal up to the last checkpoint (record {agrees}), different after it")
            }
            Self::AfterLast { .. } => {
                f.write_str("the replay line of `-v` has checkpoints, which would show where the runs differ")
            }
        }
    }
}

fn short(digest: u64) -> u16 {
    (digest >> 48) as u16
}

impl Fingerprint {
    /// Returns the fingerprint of a run.
    #[must_use]
    pub fn of(outcome: &Outcome) -> Self {
        if outcome.lacks_verdict()
            && let Some(finding) = outcome.violation()
        {
            let mut digest = Digest::new();
            digest.word(outcome.seed);
            digest.text(finding.signature().as_str());
            return Self { digest: digest.value(), checkpoints: None };
        }

        let shorts = outcome.checkpoints.iter().map(|checkpoint| short(checkpoint.value)).collect();
        Self { digest: outcome.digest, checkpoints: Some((outcome.records, shorts)) }
    }

    /// Compares a run with this fingerprint.
    ///
    /// # Errors
    ///
    /// Where the two differ.
    pub fn check(&self, outcome: &Outcome) -> Result<(), Divergence> {
        if outcome.lacks_verdict() && *self == Self::of(outcome) {
            return Ok(());
        }

        let mut agrees = 0;
        if let Some((records, shorts)) = &self.checkpoints {
            for (index, expected) in Checkpoints::places(*records).into_iter().zip(shorts) {
                let Some(found) = outcome.checkpoints.iter().find(|found| found.records == index) else {
                    continue;
                };
                if short(found.value) != *expected {
                    return Err(Divergence::Between { agrees, differs: index, at: found.at });
                }
                agrees = index;
            }
        }
        let expected = self.checkpoints.as_ref().map(|(records, _)| *records);
        if self.digest == outcome.digest && expected.is_none_or(|records| records == outcome.records) {
            return Ok(());
        }
        Err(Divergence::AfterLast { agrees, expected, found: outcome.records })
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.digest)?;
        if let Some((records, shorts)) = &self.checkpoints {
            write!(f, "@{records}:")?;
            for short in shorts {
                write!(f, "{short:04x}")?;
            }
        }
        Ok(())
    }
}

impl FromStr for Fingerprint {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || {
            format!(
                "`{text}` is not a digest: expected 16 hexadecimal digits, or everything that a run prints \
                 after --digest"
            )
        };
        let hex = |digits: &str, length: usize| {
            let plain = digits.len() == length && digits.bytes().all(|b| b.is_ascii_hexdigit());
            if plain { u64::from_str_radix(digits, 16).ok() } else { None }
        };

        let Some((digest, rest)) = text.split_once('@') else {
            let digest = hex(text, 16).ok_or_else(wrong)?;
            return Ok(Self { digest, checkpoints: None });
        };

        let (records, shorts) = rest.split_once(':').ok_or_else(wrong)?;
        let digest = hex(digest, 16).ok_or_else(wrong)?;
        if records.is_empty() || !records.bytes().all(|b| b.is_ascii_digit()) || !shorts.is_ascii() {
            return Err(wrong());
        }

        let records: u64 = records.parse().map_err(|_| wrong())?;
        let expected = Checkpoints::places(records).len();
        if shorts.len() != expected * 4 {
            return Err(wrong());
        }

        let parts = (0..expected)
            .map(|k| hex(&shorts[k * 4..k * 4 + 4], 4).and_then(|bits| u16::try_from(bits).ok()));
        let shorts = parts.collect::<Option<Vec<u16>>>().ok_or_else(wrong)?;
        Ok(Self { digest, checkpoints: Some((records, shorts)) })
    }
}

/// Serializes values as text.
pub mod as_text {
    use core::fmt::Display;
    use core::str::FromStr;
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    /// Writes a value as it is displayed.
    pub fn serialize<V: Display, S: Serializer>(value: &V, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(value)
    }

    /// Parses a value from a string.
    pub fn deserialize<'de, V: FromStr<Err = String>, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<V, D::Error> {
        let text = std::borrow::Cow::<'de, str>::deserialize(deserializer)?;
        text.parse().map_err(D::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_runner::{Limits, Run};
    use seaworthy_scenario::{Scenario, Sleep, Step};
    use sim_core::Span;

    fn outcome(seed: u64, millis: u64) -> Outcome {
        let mut scenario = Scenario::new("fingerprint", 3);
        scenario.steps.push(Step::Sleep(Sleep::For(Span::from_millis(millis))));
        Run::new(&scenario).seed(seed).limits(Limits::default()).run().unwrap()
    }

    #[test]
    fn a_fingerprint_can_be_printed_and_parsed() {
        let outcome = outcome(1, 2_000);
        let fingerprint = Fingerprint::of(&outcome);
        assert_eq!(fingerprint.to_string().parse(), Ok(fingerprint.clone()));
        assert_eq!(fingerprint.check(&outcome), Ok(()));
        let alone: Fingerprint = format!("{:016x}", outcome.digest).parse().unwrap();
        assert_eq!(alone.check(&outcome), Ok(()));
    }

    #[test]
    fn a_fingerprint_shows_where_another_run_differs() {
        let fingerprint = Fingerprint::of(&outcome(1, 2_000));
        let Err(Divergence::Between { agrees: 0, differs, .. }) = fingerprint.check(&outcome(2, 2_000))
        else {
            panic!("another seed differs from the first checkpoint on");
        };
        assert_eq!(differs, Checkpoints::places(fingerprint.checkpoints.clone().unwrap().0)[0]);
        let mut tampered = fingerprint.clone();
        tampered.checkpoints.as_mut().unwrap().1[5] ^= 1;
        tampered.digest ^= 1;
        let indexes = Checkpoints::places(tampered.checkpoints.clone().unwrap().0);
        let Err(Divergence::Between { agrees, differs, .. }) = tampered.check(&outcome(1, 2_000)) else {
            panic!("the sixth checkpoint differs");
        };
        assert_eq!((agrees, differs), (indexes[4], indexes[5]));
        let mut last = fingerprint;
        last.digest ^= 1;
        assert!(matches!(last.check(&outcome(1, 2_000)), Err(Divergence::AfterLast { .. })));
    }

    #[test]
    fn an_invalid_fingerprint_is_rejected() {
        for text in [
            "",
            "xyz",
            "0123456789abcde",
            "0123456789abcdef0",
            "0123456789abcdef@",
            "0123456789abcdef@16",
            "0123456789abcdef@16:",
            "0123456789abcdef@16:12345",
            "0123456789abcdef@-1:",
            "0123456789abcdef@99999999999999999999:",
            "0123456789abcdef@16:ä1",
            "+123456789abcdef",
        ] {
            assert!(text.parse::<Fingerprint>().is_err(), "{text:?}");
        }
    }
}
