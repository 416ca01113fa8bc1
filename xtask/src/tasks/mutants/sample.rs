//! Draws samples of mutants, and reads their classes.

use anyhow::{Context, Result, bail};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// The seed of the sample on which rules and adapters may be tuned.
pub(super) const TUNING_SEED: u64 = 1;

/// The size of that sample.
pub(super) const TUNING_SIZE: usize = 240;

/// The size of the samples of later seeds.
const LATER_SIZE: usize = 120;

/// Returns a sorted sample. It shares no mutant with the samples of lower seeds, which may have been used.
pub(super) fn draw(numbers: &[usize], seed: u64, size: usize) -> Vec<usize> {
    let mut unused = numbers.to_vec();
    for earlier in TUNING_SEED..seed {
        let used = pick(&unused, earlier, if earlier == TUNING_SEED { TUNING_SIZE } else { LATER_SIZE });
        if used.is_empty() {
            break;
        }
        unused.retain(|number| !used.contains(number));
    }
    pick(&unused, seed, size)
}

fn pick(numbers: &[usize], seed: u64, size: usize) -> Vec<usize> {
    let mut numbers = numbers.to_vec();
    numbers.sort_by_cached_key(|number| Sha256::digest(format!("{seed}:{number}")).to_vec());
    numbers.truncate(size);
    numbers.sort_unstable();
    numbers
}

/// What a mutant does to a cluster.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Class {
    /// It breaks safety, liveness or a promise of the library.
    Harmful,
    /// It costs only efficiency or availability.
    Slow,
    Harmless,
}

impl Class {
    pub(super) const ALL: [Self; 3] = [Self::Harmful, Self::Slow, Self::Harmless];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Harmful => "harmful",
            Self::Slow => "slow",
            Self::Harmless => "harmless",
        }
    }
}

/// The classes in an example's `mutants.tsv`.
pub(super) struct Classes(BTreeMap<usize, Class>);

impl Classes {
    /// Reads lines with a number, a class and a reason. A comment begins with `#`.
    pub(super) fn parse(text: &str) -> Result<Self> {
        let mut classes = BTreeMap::new();
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let [number, name, _reason] = Vec::from_iter(line.split('\t'))[..] else {
                bail!("expected a number, a class and a reason, found `{line}`");
            };
            let class = Class::ALL.into_iter().find(|class| class.name() == name);
            let class = class.with_context(|| format!("expected harmful, slow or harmless in `{line}`"))?;
            classes.insert(number.parse().with_context(|| format!("expected a number in `{line}`"))?, class);
        }
        Ok(Self(classes))
    }

    /// Returns the class of a mutant. One without a line counts as harmful.
    pub(super) fn of(&self, number: usize) -> Class {
        self.0.get(&number).copied().unwrap_or(Class::Harmful)
    }
}
