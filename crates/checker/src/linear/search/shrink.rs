//! Finds the few operations that make a history impossible.
//!
//! No step can make a possible history impossible. Reads may be removed, because they only restrict the
//! order. Writes may at most lose their return, so that they take effect at any time or never, and are
//! removed if no operation can have observed them. So the remaining operations are impossible because the
//! whole history is.

use crate::linear::part::{Item, NEVER};
use crate::linear::search::relevant::relevant;
use crate::linear::search::wgl::{Progress, Search};
use seaworthy_record::history::Value;

/// The rest of an impossible history.
#[derive(Clone, Debug)]
pub(crate) struct Shrunk<'h> {
    pub(crate) items: Vec<Item<'h>>,
    /// Whether nothing more can be removed.
    pub(crate) reduced: bool,
}

struct Shrinker<'a> {
    initial: Option<&'a Value>,
    steps: u64,
    budget: u64,
    /// Whether no attempt ran out of steps.
    thorough: bool,
}

impl Shrinker<'_> {
    const fn is_spent(&self) -> bool {
        self.steps >= self.budget
    }

    /// Relaxes `size` items at a time, either reads or writes, from the last to the first.
    /// Returns whether it could relax any.
    fn pass<'h>(&mut self, left: &mut Vec<Item<'h>>, size: usize, reads: bool) -> bool {
        let forces = |item: &Item<'_>| item.end != NEVER && item.reads() == reads;
        let mut shrunk = false;
        let mut end = left.len();

        while !self.is_spent() {
            let first = (0..end).rev().filter(|index| forces(&left[*index])).take(size).last();
            let Some(start) = first else { break };
            let keep = |(index, item): (usize, &Item<'h>)| {
                if (start..end).contains(&index) && forces(item) { item.relaxed() } else { Some(*item) }
            };
            let attempt: Vec<Item<'h>> = left.iter().enumerate().filter_map(keep).collect();
            let attempt = relevant(&attempt);

            if self.impossible(&attempt) {
                *left = attempt;
                shrunk = true;
            }
            end = start.min(left.len());
        }
        shrunk
    }

    /// Returns whether the items are known to have no linearization. An undecided search counts as no.
    fn impossible(&mut self, items: &[Item<'_>]) -> bool {
        let mut search = Search::new(items, self.initial);
        // A hard attempt must not delay an easy one, and a smaller history is seldom harder.
        let progress = search.run((self.budget / 16).min(self.budget.saturating_sub(self.steps)));
        // Preparing a search also looks at every item.
        self.steps += search.steps() + u64::try_from(items.len()).expect("a length fits in 64 bits");
        self.thorough &= progress != Progress::Open;
        progress == Progress::Decided(false)
    }
}

/// Shrinks items that have no linearization, within about `budget` steps.
pub(crate) fn shrink<'h>(items: &[Item<'h>], initial: Option<&Value>, budget: u64) -> Shrunk<'h> {
    let mut shrinker = Shrinker { initial, steps: 0, budget, thorough: true };
    let mut left = relevant(items);

    // Reads first: writes that may or may not happen make a search hard while many may have been observed.
    for reads in [true, false] {
        let mut size = left.len().div_ceil(2);
        while size > 0 {
            shrinker.pass(&mut left, size, reads);
            size /= 2;
        }
    }

    // One at a time, until nothing more can be removed.
    loop {
        shrinker.thorough = true;
        let fewer = [true, false].map(|reads| shrinker.pass(&mut left, 1, reads));
        if shrinker.is_spent() {
            shrinker.thorough = false;
            break;
        }
        if fewer == [false, false] {
            break;
        }
    }

    Shrunk { items: left, reduced: shrinker.thorough }
}
