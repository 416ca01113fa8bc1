//! The result of a run.

mod lines;
mod queries;

use crate::audit::{CallLog, LoadedFiles};
use crate::stats::RunStats;
use crate::warning::RunWarning;
use core::fmt;
use seaworthy_record::record::Recognition;
use seaworthy_record::violation::{Property, Signature, Violation};
use seaworthy_scenario::Seed;
use sim_core::{Checkpoint, Stamp, Stats, VirtualTime};
use std::collections::BTreeSet;

/// The result of a run compared with what its scenario expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// No violation, as expected.
    Passed,
    /// The expected violation was found.
    FailedAsExpected(Property),
    /// A violation of this property was expected, but none was found.
    FailedToFail(Property),
    /// An unexpected violation was found.
    Failed,
    /// No violation was found, but a check has given up.
    Undecided,
    /// The run has no verdict, and its only "violation" says why. Only reports have such an outcome:
    /// `Run::run` returns an error instead.
    NoVerdict,
}

impl Verdict {
    /// Whether the run met the expectation of its scenario.
    #[must_use]
    pub const fn as_expected(self) -> bool {
        matches!(self, Self::Passed | Self::FailedAsExpected(_))
    }

    /// Returns whether the run contradicts the expectation of its scenario.
    #[must_use]
    pub const fn is_failure(self) -> bool {
        matches!(self, Self::Failed | Self::FailedToFail(_))
    }

    /// Returns `PASS`, `FAIL`, `UNDECIDED` or `NO VERDICT`.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Passed | Self::FailedAsExpected(_) => "PASS",
            Self::Failed | Self::FailedToFail(_) => "FAIL",
            Self::Undecided => "UNDECIDED",
            Self::NoVerdict => "NO VERDICT",
        }
    }
}

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The seed.
    pub seed: u64,
    /// The verdict.
    pub verdict: Verdict,
    /// The violations, at most one for each property, in the order of the records.
    pub violations: Vec<Violation>,
    /// The warnings: everything that qualifies the verdict.
    pub caveats: Vec<RunWarning>,
    /// For whole programs: what was recognised in them, and which properties are not checked. Those do not
    /// count as waived.
    pub recognition: Option<Recognition>,
    /// The paths of the steps that did something, at least in part. Only a written scenario has any.
    #[doc(hidden)]
    pub effective_steps: BTreeSet<String>,
    /// The path of the `stop` step that has ended the run.
    pub stopped_at: Option<String>,
    /// How often each property of [`Property::SERVICE`] was checked.
    pub service_checks: [u64; Property::SERVICE.len()],
    /// How often each property of [`Property::OUTSIDE`] was checked.
    pub outside_checks: [u64; Property::OUTSIDE.len()],
    /// Statistics of what happened.
    pub run_stats: RunStats,
    /// When the steps were done and the liveness check began. `None` if the run did not get there.
    pub ending: Option<Stamp>,
    /// When the run ended.
    pub at: VirtualTime,
    /// The number of records.
    pub records: u64,
    /// The digest of the whole run.
    pub digest: u64,
    /// The digest at earlier points of the run.
    pub checkpoints: Vec<Checkpoint>,
    /// Counts of events and traffic.
    pub stats: Stats,
    /// For native programs: their system calls, to show where another run differs. They take megabytes.
    pub system_calls: CallLog,
    /// For native programs: the binaries that have run.
    pub files: LoadedFiles,
}

impl Outcome {
    /// Returns whether the run has [no verdict](Verdict::NoVerdict).
    #[must_use]
    pub fn lacks_verdict(&self) -> bool {
        self.verdict == Verdict::NoVerdict
    }

    /// Returns the first violation.
    #[must_use]
    pub fn violation(&self) -> Option<&Violation> {
        self.violations.first()
    }

    /// Returns the signatures of all violations.
    #[doc(hidden)]
    #[must_use]
    pub fn signatures(&self) -> Vec<Signature> {
        self.violations.iter().map(Violation::signature).collect()
    }
}

impl fmt::Display for Outcome {
    /// Writes the verdict and the seed, and below them each violation.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let end = seaworthy_record::text::time(self.at.nanos());
        write!(f, "{}  seed {}  ended at {end}", self.verdict.word(), Seed(self.seed))?;
        if let Verdict::FailedToFail(property) = self.verdict {
            write!(f, "\n  the scenario demands a violation of {property}, but there was none")?;
        }
        self.violations.iter().try_for_each(|violation| write!(f, "\n  {violation}"))
    }
}
