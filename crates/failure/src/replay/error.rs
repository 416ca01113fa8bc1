//! Why a run is not reproduced.

use crate::fingerprint::{Divergence, Fingerprint};
use core::fmt;
use seaworthy_runner::{Outcome, Unavailable};
use seaworthy_scenario::Seed;
use seaworthy_text::escaped;

/// Advice for a node that gives different runs for one seed.
const DETERMINISM: &str = "look for a clock, unseeded randomness, the order of a hash map, or global state";

/// A node has given two different runs for one seed.
#[derive(Debug)]
pub struct Nondeterminism {
    node: String,
    seed: Seed,
    divergence: Divergence,
}

impl Nondeterminism {
    /// Compares two runs of one seed.
    pub fn between(node: &str, first: &Outcome, second: &Outcome) -> Option<Self> {
        let divergence = Fingerprint::of(first).check(second).err()?;
        Some(Self { node: node.to_string(), seed: Seed(first.seed), divergence })
    }
}

impl fmt::Display for Nondeterminism {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { node, seed, divergence } = self;
        write!(f, "{} is not deterministic: ", escaped(node))?;
        write!(f, "seed {seed} gives two different runs: {divergence}\n  {DETERMINISM}")
    }
}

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

                let inputs = "the scenario file, the node, the build or the options";
                write!(f, "{divergence}\n  {inputs} differ from those that printed the digest")
            }
            Self::OtherRun { run, seed, node, divergence } => {
                write!(f, "run {} is not reproduced: {divergence}", run + 1)?;
                let Some(node) = node else { return Ok(()) };

                write!(f, "\n  {node} has changed since that run (seed {seed}), or is not deterministic")?;
                write!(f, "\n  {DETERMINISM}")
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
