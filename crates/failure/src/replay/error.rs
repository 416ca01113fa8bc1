//! Why a run is not reproduced.

use crate::determinism::Nondeterminism;
use crate::fingerprint::Divergence;
use core::fmt;
use seaworthy_runner::Unavailable;

/// Why a run is not reproduced.
#[derive(Debug)]
pub enum ReplayError {
    /// This build cannot make the run.
    Unavailable(Unavailable),
    /// Two runs in this process differ.
    NotDeterministic(Nondeterminism),
    /// The run lacks the digest of its replay line.
    OtherDigest {
        /// The digest of the run.
        found: u64,
        /// The digest in the replay line.
        expected: u64,
        /// Where the runs begin to differ.
        divergence: Divergence,
        /// How two runs in this process differ, if they do.
        cause: Option<Box<Nondeterminism>>,
    },
    /// A run of the built-in node differs from the one in the results of a campaign.
    OtherRun {
        /// The number of the run, from 0.
        run: u64,
        /// Where the runs begin to differ.
        divergence: Divergence,
    },
}

impl fmt::Display for ReplayError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unavailable(error) => error.fmt(f),
            Self::NotDeterministic(cause) => cause.fmt(f),
            Self::OtherDigest { found, expected, divergence, cause } => {
                write!(f, "not reproduced: the digest is {found:016x}, expected {expected:016x}\n  ")?;
                if let Some(cause) = cause {
                    return cause.fmt(f);
                }

                let inputs = "the scenario file, the node, the build, the host's libraries or the options";
                write!(f, "{divergence}\n  {inputs} differ from those that printed the digest")
            }
            Self::OtherRun { run, divergence } => {
                write!(f, "run {} is not reproduced: {divergence}", run + 1)
            }
        }
    }
}

impl core::error::Error for ReplayError {}

impl From<Unavailable> for ReplayError {
    fn from(error: Unavailable) -> Self {
        Self::Unavailable(error)
    }
}
