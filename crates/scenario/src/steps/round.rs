//! `{round}` in keys and names: a `repeat` replaces it with the number of the round.

use crate::name::{Name, ROUND};
use crate::steps::{Key, Step};
use std::collections::BTreeSet;

/// The most rounds of a `repeat`.
pub(crate) const ROUNDS_MAX: u32 = 1_000;

/// A key or a name.
pub trait InRounds: Clone + Ord {
    /// Returns whether it contains `{round}`.
    fn has_round(&self) -> bool;

    /// Returns what it stands for in a round, from 1.
    #[must_use]
    fn in_round(&self, round: u32) -> Self;

    /// Returns what it stands for in a `repeat` of this many rounds; only itself if it is the same in all.
    fn in_rounds(&self, times: u32) -> impl Iterator<Item = Self> {
        let times = if self.has_round() { times.min(ROUNDS_MAX) } else { 1 };
        (1..=times).map(|round| self.in_round(round))
    }

    /// Numbers the keys or names from `first` on, which were found within `step`, if that is a `repeat`.
    fn number_rounds(found: &mut Vec<Self>, first: usize, step: &Step) {
        if let Step::Repeat(repeat) = step
            && found[first..].iter().any(Self::has_round)
        {
            let mut seen = BTreeSet::new();
            let within = found.split_off(first).into_iter().filter(|one| seen.insert(one.clone()));
            for one in within {
                found.extend(one.in_rounds(repeat.times));
            }
        }
    }
}

macro_rules! in_rounds {
    ($($type:ty),+) => {$(
        impl InRounds for $type {
            fn has_round(&self) -> bool {
                self.as_str().contains(ROUND)
            }

            fn in_round(&self, round: u32) -> Self {
                let text = self.as_str().replace(ROUND, &round.to_string());
                text.parse().expect("a name may have digits, and they are shorter than `{round}`")
            }
        }
    )+};
}

in_rounds!(Key, Name);
