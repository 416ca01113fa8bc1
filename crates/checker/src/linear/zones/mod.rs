//! Tier 1: exact in O(n log n) for histories in which every observed value was written only once.
//!
//! The operations on one key are grouped by value: the writer of a value and all operations that saw it form
//! a cluster. A cas directly follows the value that it found, and so does an append if an operation saw the
//! result. So clusters form chains. A chain has a zone, from its first return to its last call. Two chains
//! conflict if and only if each has an operation that returned before an operation of the other was called
//! (Gibbons and Korach 1997). Their proof also holds for chains: A must come before B if and only if the
//! first return of A is before the last call of B, and in any cycle of such constraints, the chain with the
//! first return and its predecessor already conflict.
//!
//! Clients can make their values unique.
//! If values are not unique and that matters, this tier decides nothing.

mod chain;
mod intern;
mod origin;
#[cfg(test)]
mod tests;

use crate::linear::part::Item;
use seaworthy_record::history::Value;
use sim_core::order::sort;

/// The result for a part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Zones {
    /// The part is linearizable.
    Linearizable,
    /// The part is not linearizable.
    Violation(Conflict),
    /// An observed value was written more than once, or can be split into appended values in several ways.
    NotApplicable,
}

/// Operations that cannot be ordered, by their position in the part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Conflict {
    pub(crate) items: Vec<usize>,
    pub(crate) why: String,
}

/// Why the check stops early.
enum Stop {
    Ambiguous,
    Conflict(Conflict),
}

impl Stop {
    fn conflict(items: &[usize], why: String) -> Self {
        let mut items = items.to_vec();
        sort(&mut items);
        items.dedup();
        Self::Conflict(Conflict { items, why })
    }
}

/// Checks the operations on one key.
pub(crate) fn judge(items: &[Item<'_>], initial: Option<&Value>) -> Zones {
    match try_judge(items, initial) {
        Ok(()) => Zones::Linearizable,
        Err(Stop::Conflict(conflict)) => Zones::Violation(conflict),
        Err(Stop::Ambiguous) => Zones::NotApplicable,
    }
}

fn try_judge(items: &[Item<'_>], initial: Option<&Value>) -> Result<(), Stop> {
    let table = intern::Table::new(items, initial);
    let origins = origin::Origins::trace(items, &table)?;
    chain::order(items, &origins)
}
