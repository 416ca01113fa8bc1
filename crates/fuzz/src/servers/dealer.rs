//! Deals choices like cards, so that the first 16 runs of a campaign cover them all.
//!
//! Independent draws often leave a choice out, because those runs have only four starts. Each choice has its
//! own shuffle, so its combinations with other choices stay random.
//!
//! A *group* is four consecutive runs, which share a start if the engine has cluster checkpoints. Other
//! engines get the same cards, although each of their runs bootstraps its own cluster.

use crate::stream_for;
use seaworthy_node::{Abilities, NodeRole, Setting};

/// The number of starts in a block, and of runs in a group.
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
        cards[self.group() % CARDS]
    }

    /// Returns the card of the run. The other runs of its group get the other cards.
    pub(super) fn deal_to_run<T: Copy>(self, name: &str, mut cards: [T; CARDS]) -> T {
        let run = self.seed % CARDS as u64;
        stream_for(self.seed - run, name).shuffle(&mut cards);
        cards[self.number() % CARDS]
    }

    /// Returns whether the run is one of the first four from its start.
    pub(super) fn is_early(self) -> bool {
        self.group() < CARDS
    }

    /// Returns one of the cluster sizes that a server declares. The first groups get them in order, and the
    /// remaining starts get the first size, which is the usual one.
    pub(crate) fn declared_size(self, sizes: &[u16]) -> Option<u16> {
        if sizes.len() > CARDS {
            return Some(self.size_in_turn(sizes));
        }
        sizes.get(self.group() % CARDS).or_else(|| sizes.first()).copied()
    }

    /// Returns one of these cluster sizes, which the groups get in turn.
    pub(crate) fn size_in_turn(self, sizes: &[u16]) -> u16 {
        let turn = self.seed / CARDS as u64 % sizes.len() as u64;
        sizes[usize::try_from(turn).expect("that is an index")]
    }

    /// Returns the number of nodes of a role. Its counts are dealt like the declared sizes, but shuffled.
    pub(super) fn count_of(self, role: &NodeRole) -> u16 {
        if role.counts.len() > CARDS {
            return self.size_in_turn(&role.counts);
        }
        let usual = role.counts.first().copied().unwrap_or(1);
        let cards = core::array::from_fn(|index| role.counts.get(index).copied().unwrap_or(usual));
        self.deal_to_start(&format!("role {}", role.name), cards)
    }

    /// Returns the value of a setting. The starts of a block get as many different values as they can.
    pub(crate) fn value_of(self, setting: &Setting) -> &String {
        let mut values = Vec::from_iter(&setting.values);
        stream_for(self.block(), &format!("values of {}", setting.name)).shuffle(&mut values);
        let cards = core::array::from_fn(|index| values[index % values.len()]);
        self.deal_to_start(&format!("setting {}", setting.name), cards)
    }

    /// Returns the number of the run in its block.
    fn number(self) -> usize {
        usize::try_from(self.seed - self.block()).expect("a block has few runs")
    }

    /// Returns the number of the run's group in its block.
    fn group(self) -> usize {
        self.number() / CARDS
    }

    /// Returns the first seed of the run's block.
    const fn block(self) -> u64 {
        self.abilities.seed_in_block(self.seed, 0)
    }
}
