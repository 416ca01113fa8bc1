//! The call that fits nowhere is the first whose return makes a history not linearizable, on any key.
//!
//! Up to a return, the calls that are still open may have taken effect or not. A call that fails later never
//! has, as in Knossos: if a read sees its value, the read fits nowhere. Once a beginning of a history is not
//! linearizable, no longer one is, so a bisection finds that return.

use crate::linear::explain::{self, Explanation};
use crate::linear::part::{Item, NEVER, Part, until};
use crate::linear::search::{Progress, Search, relevant, shrink};
use crate::linear::zones::{self, Conflict, Zones};
use seaworthy_record::history::{Model, OperationId, Value};
use sim_core::order::sort;

/// One key may take this fraction of the remaining budget, however many keys follow.
const SHARES_MAX: u64 = 16;

/// An event after all returns.
const LAST: u64 = NEVER - 1;

/// What is known about the beginning of a part.
enum Beginning {
    /// It is linearizable, or the budget ran out.
    Possible,
    /// It is not linearizable.
    Impossible,
    /// This return is the first that makes it not linearizable.
    EndsAt(u64),
}

struct Locator {
    /// The steps that are left.
    budget: u64,
    /// Whether no search ran out of steps.
    is_exact: bool,
}

impl Locator {
    /// Checks what was known after event `last`, with `1 / shares` of the remaining budget.
    fn check(&mut self, items: &[Item<'_>], initial: Option<&Value>, last: u64, shares: u64) -> Beginning {
        let known = until(items, last);
        match zones::judge(&known, initial) {
            Zones::Linearizable => return Beginning::Possible,
            Zones::Violation(_) => return Beginning::Impossible,
            Zones::NotApplicable => {}
        }

        let known = relevant(&known);
        let mut search = Search::new(&known, initial);
        let (_, blocked) = search.furthest(self.budget / shares);
        self.budget = self.budget.saturating_sub(search.steps());
        match search.run(0) {
            Progress::Decided(true) => Beginning::Possible,
            Progress::Decided(false) => {
                blocked.map_or(Beginning::Impossible, |item| Beginning::EndsAt(known[item].end))
            }
            Progress::Open => {
                self.is_exact = false;
                Beginning::Possible
            }
        }
    }

    /// Returns the first return that makes items impossible, which they are after event `last`.
    /// `guess` is tried first.
    fn bisect(&mut self, items: &[Item<'_>], initial: Option<&Value>, last: u64, guess: u64) -> u64 {
        let mut ends: Vec<u64> = items.iter().map(|item| item.end).filter(|end| *end <= last).collect();
        sort(&mut ends);

        // The return at `high` is too late. No return before `low` is known to be.
        let mut low = 0;
        let mut high = ends.len().checked_sub(1).expect("only a return can make a history impossible");
        let guess = ends.partition_point(|end| *end < guess);
        while low < high {
            let mut near = [guess, guess.saturating_sub(1)].into_iter();
            let middle = near.find(|index| (low..high).contains(index)).unwrap_or(low + (high - low) / 2);
            match self.check(items, initial, ends[middle], 1) {
                Beginning::Possible => low = middle + 1,
                Beginning::Impossible => high = middle,
                Beginning::EndsAt(end) => return end,
            }
        }
        ends[high]
    }
}

/// Explains a history whose part `failed` is not linearizable. `conflict` is the reason, if zones found it.
/// Finding the call and shrinking the explanation each take about `budget` steps at most.
pub(crate) fn explain(
    parts: &[Part<'_>],
    failed: usize,
    conflict: Option<&Conflict>,
    model: &Model,
    budget: u64,
) -> Explanation {
    let mut locator = Locator { budget, is_exact: true };
    let items = &parts[failed].items;
    let initial = parts[failed].initial_in(model);
    let mut end = match conflict {
        Some(conflict) => {
            let ends = conflict.items.iter().map(|index| items[*index].end);
            locator.bisect(items, initial, LAST, ends.filter(|end| *end != NEVER).max().unwrap_or(NEVER))
        }
        None => match locator.check(items, initial, LAST, 1) {
            Beginning::EndsAt(end) => end,
            Beginning::Possible | Beginning::Impossible => locator.bisect(items, initial, LAST, NEVER),
        },
    };

    // Another key may have failed earlier.
    let mut first = failed;
    for (index, part) in parts.iter().enumerate().filter(|(index, _)| *index != failed) {
        let initial = part.initial_in(model);
        let shares = SHARES_MAX.min((parts.len() - index) as u64);
        end = match locator.check(&part.items, initial, end, shares) {
            Beginning::Possible => continue,
            Beginning::Impossible => locator.bisect(&part.items, initial, end, NEVER),
            Beginning::EndsAt(end) => end,
        };
        first = index;
    }

    let explanation = explain_return(&parts[first], end, model, budget);
    Explanation { is_first: locator.is_exact, ..explanation }
}

/// Explains why no order of a part gets past the return at event `end`.
fn explain_return(part: &Part<'_>, end: u64, model: &Model, budget: u64) -> Explanation {
    let initial = part.initial_in(model);
    let blamed = part.items.iter().find(|item| item.end == end).expect("the event is a return on this key");
    let explanation = |items: &[Item<'_>], why: String, reduced: bool| {
        let mut indexes: Vec<usize> = items.iter().chain([blamed]).map(|item| item.index).collect();
        sort(&mut indexes);
        indexes.dedup();
        let operations = indexes.into_iter().map(OperationId).collect();
        let fits_nowhere = OperationId(blamed.index);
        Explanation { key: part.key.cloned(), operations, why, reduced, fits_nowhere, is_first: true }
    };

    // Later writes stay, without their returns: a read may have seen the value of one.
    let known: Vec<Item<'_>> = part.items.iter().filter_map(|item| item.known_after(end)).collect();
    if let Zones::Violation(conflict) = zones::judge(&known, initial)
        && conflict.items.iter().any(|index| known[*index].end == end)
    {
        let items: Vec<Item<'_>> = conflict.items.iter().map(|index| known[*index]).collect();
        return explanation(&items, conflict.why, true);
    }

    let shrunk = shrink(&until(&part.items, end), initial, budget);
    explanation(&shrunk.items, explain::without_order(&shrunk.items), shrunk.reduced)
}
