//! Tier 2: a search, for histories in which values were written more than once. It is exact, but its time may
//! grow exponentially, so it counts its steps and stops at a budget.

mod configs;
mod relevant;
mod shrink;
mod states;
#[cfg(test)]
mod tests;
mod wgl;

pub(crate) use relevant::relevant;
pub(crate) use shrink::shrink;
pub(crate) use wgl::{Progress, Search};

use crate::linear::part::Part;
use seaworthy_record::history::Value;

/// The result of searching some parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Decision {
    /// Every part is linearizable.
    Linearizable,
    /// This part is not linearizable.
    Violation(usize),
    /// The budget ran out before these parts were decided.
    Undecided(Vec<usize>),
}

/// The steps that each part gets in the first round, and the factor for each further round.
const FIRST: u64 = 2_000;
const GROWTH: u64 = 4;

/// Searches all parts in turn, with a growing share of the budget, so that a hard part does not hide a
/// violation in an easy one. Returns the result and the number of steps.
pub(crate) fn search(parts: &[&Part<'_>], initial: Option<&Value>, budget: u64) -> (Decision, u64) {
    let searches = parts.iter().map(|part| Search::new(&relevant(&part.items), part.initial.or(initial)));
    let mut open: Vec<(usize, Search<'_>)> = searches.enumerate().collect();

    let mut steps = 0;
    let mut share = FIRST;
    while !open.is_empty() {
        let mut still = Vec::new();
        for (index, mut search) in open {
            let before = search.steps();
            let progress = search.run(share.min(budget.saturating_sub(steps)));
            steps += search.steps() - before;
            match progress {
                Progress::Decided(true) => {}
                Progress::Decided(false) => return (Decision::Violation(index), steps),
                Progress::Open => still.push((index, search)),
            }
        }
        open = still;

        if steps >= budget {
            break;
        }
        share = share.saturating_mul(GROWTH);
    }

    let undecided: Vec<usize> = open.into_iter().map(|(index, _)| index).collect();
    (if undecided.is_empty() { Decision::Linearizable } else { Decision::Undecided(undecided) }, steps)
}
