//! The run that a report names for many.

use core::fmt;
use seaworthy_record::text::escaped;
use seaworthy_scenario::Seed;

/// The most bytes of a trial. It has up to three paths, whose bytes may each take three.
const TRIAL_BYTES_MAX: usize = 1 << 16;

/// One run among many. The lowest is the best example: a run that needs only its seed comes before any trial.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ExampleRun<'a> {
    /// The word after `--trial`, if the run is a trial. It may come from a file.
    pub trial: Option<&'a str>,
    /// The seed.
    pub seed: Seed,
}

impl ExampleRun<'_> {
    /// Returns whether its trial, if any, is a word that a user can paste into a shell.
    pub(super) fn is_plausible(self) -> bool {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "/._-+:,@%".contains(c);
        self.trial
            .is_none_or(|word| (1..=TRIAL_BYTES_MAX).contains(&word.len()) && word.chars().all(is_plain))
    }
}

impl fmt::Display for ExampleRun<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "seed {}", self.seed)?;
        self.trial.map_or(Ok(()), |trial| write!(f, " --trial {}", escaped(trial)))
    }
}
