//! Deals choices like cards, so that the first 16 runs of a campaign cover them all.
//!
//! Independent draws often leave a choice out, because those runs have only four starts. Each choice has its
//! own shuffle, so its combinations with other choices stay random. On an engine without cluster checkpoints,
//! the seeds of a campaign are unrelated, and each run gets a random card.

use crate::stream_for;
use seaworthy_node::{Abilities, Setting};

/// The number of starts in a block, and of consecutive runs from one start.
const CARDS: usize = 4;

/// Deals to the run of one seed.
#[derive(Clone, Copy)]
pub(crate) struct Dealer {
    pub(crate) seed: u64,
    pub(crate) abilities: Abilities,
}

impl Dealer {
    /// Returns the card of the run's start. The other starts of its block get the other cards.
    pub(super) fn deal_to_start<T: Copy>(self, name: &str, mut cards: [T; CARDS]) -> T {
        stream_for(self.block(), name).shuffle(&mut cards);
        let start = (self.abilities.start_seed(self.seed) - self.block()) / self.abilities.seeds_per_start();
        cards[usize::try_from(start).expect("a block has four starts")]
    }

    /// Returns the card of the run. The runs next to it with the same start get the other cards.
    pub(super) fn deal_to_run<T: Copy>(self, name: &str, mut cards: [T; CARDS]) -> T {
        let run = self.seed % self.abilities.seeds_per_start();
        stream_for(self.seed - run, name).shuffle(&mut cards);
        cards[usize::try_from(run).expect("four consecutive runs share a start")]
    }

    /// Returns whether the run is one of the first four from its start.
    pub(super) const fn is_early(self) -> bool {
        self.seed - self.abilities.start_seed(self.seed) < self.abilities.seeds_per_start()
    }

    /// Returns the value of a setting. The starts of a block get as many different values as they can.
    pub(crate) fn value_of(self, setting: &Setting) -> &String {
        let mut values = Vec::from_iter(&setting.values);
        stream_for(self.block(), &format!("values of {}", setting.name)).shuffle(&mut values);
        let cards = core::array::from_fn(|index| values[index % values.len()]);
        self.deal_to_start(&format!("setting {}", setting.name), cards)
    }

    /// Returns the first seed of the run's block.
    const fn block(self) -> u64 {
        self.abilities.seed_in_block(self.seed, 0)
    }
}
