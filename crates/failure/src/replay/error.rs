//! Why a run is not reproduced.

use crate::determinism::{ADVICE, Nondeterminism};
use crate::fingerprint::Divergence;
use core::fmt;
use seaworthy_runner::Unavailable;
use seaworthy_scenario::Seed;

/// Why a run is not reproduced.
#[derive(Debug)]
pub enum ReplayError {
    /// This build cannot make the run.
    Unavailable(Unavailable),
    /// Two runs in this process differ.
    NotDeterministic(Nondeterminism),
    /// The run lacks the digest of its replay line.
    OtherDigest { found: u64, expected: u64, divergence: Divergence, cause: Option<Nondeterminism> },
    /// The run differs from the one in the results of a campaign. `run` counts from 0.
    OtherRun { run: u64, seed: Seed, node: Option<String>, divergence: Divergence },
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
            Self::OtherRun { run, seed, node, divergence } => {
                write!(f, "run {} is not reproduced: {divergence}", run + 1)?;
                let Some(node) = node else { return Ok(()) };

                write!(f, "\n  {node} has changed since that run (seed {seed}), or is not deterministic")?;
                write!(f, "\n  {ADVICE}")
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
