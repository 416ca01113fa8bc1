//! Checks whether a history of client operations is linearizable (Herlihy and Wing 1990).
//!
//! Must not depend on Raft, the simulation or its records: histories may come from any system.
//!
//! There are three tiers, each exact where it applies. A *certificate* (tier 0) verifies an order that is
//! already known. *Zones* (tier 1) decide in O(n log n) if values are unique. A *search* with a budget
//! (tier 2) decides the rest, or reports that it could not.
//!
//! ```
//! use seaworthy_checker::linear::{Action, History, Model, Outcome, Verdict, check};
//! use sim_core::VirtualTime;
//!
//! let mut history = History::default();
//! let at = VirtualTime::from_nanos;
//! history.call(1, "x".into(), Action::Put("new".into()), at(10))?;
//! history.end(1, Outcome::Done, at(20))?;
//! history.call(2, "x".into(), Action::Get, at(30))?;
//! history.end(2, Outcome::Read(None), at(40))?;
//! let Verdict::Violation(explanation) = check(&history, &Model::kv(), 1_000).verdict else { panic!() };
//! assert!(explanation.why.contains("get #3 returned nothing, although it began after put #1"));
//! # Ok::<(), seaworthy_checker::linear::Misfit>(())
//! ```

mod assumed;
mod certificate;
mod explain;
mod history;
mod initial;
mod model;
mod order;
mod part;
mod read;
mod search;
#[cfg(test)]
mod testing;
mod times;
mod value;
mod zones;

pub use assumed::Assumed;
pub use certificate::{Inconsistency, Positions, certify};
pub use explain::Explanation;
pub use history::{Action, History, Misfit, Moment, Operation, OperationId, Outcome};
pub use initial::{OtherInitial, other_initial};
pub use model::Model;
pub use order::{Order, OrderEnd, orders};
pub use read::{HistoryError, LINE_MAX, SIZE_MAX};
pub use times::Disorder;
pub use value::Value;

use part::{Item, Null, Part};
use search::Decision;
use zones::Zones;

/// The default budget of a search in a short history, in steps: a few seconds and some hundred megabytes.
/// [`budget`] is for histories of any length.
pub const BUDGET_DEFAULT: u64 = 5_000_000;

/// The steps that each operation adds to the default budget of a long history.
/// With 20 clients of one register, 256 are enough.
const STEPS_PER_OPERATION: u64 = 500;

/// The largest default budget. A search that needs more may take gigabytes.
const BUDGET_MAX: u64 = 100_000_000;

/// Returns the default budget for checking a history, which grows with its length.
#[must_use]
pub fn budget(history: &History) -> u64 {
    let operations = u64::try_from(history.operations().len()).expect("a length fits in 64 bits");
    (operations * STEPS_PER_OPERATION).clamp(BUDGET_DEFAULT, BUDGET_MAX)
}

/// Whether a history is linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The history is linearizable.
    Linearizable,
    /// The history is not linearizable.
    Violation(Explanation),
    /// The budget ran out. This does not count as a pass.
    Undecided {
        /// The number of steps that the search took.
        steps: u64,
        /// The keys that are undecided; empty if the model is a register.
        keys: Vec<Value>,
    },
}

/// A verdict, with the work that it took.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checked {
    /// The verdict.
    pub verdict: Verdict,
    /// The number of keys that were checked separately; 0 if a certificate was enough.
    pub parts: usize,
    /// The number of keys that needed a search.
    pub searched: usize,
    /// The steps of the search, without those for shrinking the explanation.
    pub steps: u64,
    /// Why a certificate was refused, if there was one.
    /// The order is wrong even if the history is linearizable.
    pub refused: Option<Inconsistency>,
    /// What the verdict assumes, if it is a history of Jepsen.
    pub assumed: Assumed,
}

/// Checks a history. `budget` limits the steps of the search over all keys, and separately the steps for
/// shrinking the explanation.
///
/// Jepsen's histories do not say what a key held at first, and a null that was read from a register may mean
/// that its value is not known. If such a history is not linearizable as it stands, it is checked again with
/// the assumptions in [`Checked::assumed`].
#[must_use]
pub fn check(history: &History, model: &Model, budget: u64) -> Checked {
    let checked = check_as(history, model, Null::Absent, budget);
    if checked.verdict == Verdict::Linearizable {
        return checked;
    }
    let assumed = Assumed::find(history, model);
    if assumed == Assumed::default() {
        return checked;
    }
    let model = match &assumed.initial {
        Some(initial) => model.clone().starting_with(initial.clone()),
        None => model.clone(),
    };
    let null = assumed.null();
    Checked { assumed, ..check_as(history, &model, null, budget) }
}

fn check_as(history: &History, model: &Model, null: Null, budget: u64) -> Checked {
    let parts = part::parts(history, model, null);
    let mut checked = nothing_checked(parts.len());
    match zones_of(&parts, model) {
        (Some(verdict), _) => checked.verdict = verdict,
        (None, left) => search_of(&left, model, budget, &mut checked),
    }
    checked
}

/// Checks a history by zones only.
/// Returns `None` if zones do not apply to some key and find no violation on the others.
#[must_use]
pub fn check_by_zones(history: &History, model: &Model) -> Option<Verdict> {
    zones_of(&part::parts(history, model, Null::Absent), model).0
}

/// Checks a history by search only, for comparison. [`check`] is faster.
#[must_use]
pub fn check_by_search(history: &History, model: &Model, budget: u64) -> Checked {
    let parts = part::parts(history, model, Null::Absent);
    let mut checked = nothing_checked(parts.len());
    search_of(&parts.iter().collect::<Vec<_>>(), model, budget, &mut checked);
    checked
}

const fn nothing_checked(parts: usize) -> Checked {
    let assumed = Assumed { initial: None, nulls: 0 };
    Checked { verdict: Verdict::Linearizable, parts, searched: 0, steps: 0, refused: None, assumed }
}

/// Returns a verdict if zones are enough, and the parts that they cannot decide.
fn zones_of<'a, 'h>(parts: &'a [Part<'h>], model: &Model) -> (Option<Verdict>, Vec<&'a Part<'h>>) {
    let mut left = Vec::new();
    for part in parts {
        match zones::judge(part, part.initial.or(model.initial.as_ref())) {
            Zones::Linearizable => {}
            Zones::NotApplicable => left.push(part),
            Zones::Violation(conflict) => {
                let items = conflict.items.iter().map(|index| part.items[*index]);
                return (Some(violation(part, items, conflict.why, true)), left);
            }
        }
    }
    (left.is_empty().then_some(Verdict::Linearizable), left)
}

fn search_of(parts: &[&Part<'_>], model: &Model, budget: u64, checked: &mut Checked) {
    let initial = model.initial.as_ref();
    let (found, steps) = search::search(parts, initial, budget);
    checked.searched = parts.len();
    checked.steps = steps;
    checked.verdict = match found {
        Decision::Linearizable => Verdict::Linearizable,
        Decision::Violation(index) => {
            let shrunk = search::shrink(&parts[index].items, parts[index].initial.or(initial), budget);
            let why = explain::without_order(&shrunk.items);
            violation(parts[index], shrunk.items.into_iter(), why, shrunk.reduced)
        }
        Decision::Undecided(indexes) => {
            let keys = indexes.iter().filter_map(|index| parts[*index].key.cloned()).collect();
            Verdict::Undecided { steps, keys }
        }
    };
}

/// Checks a history whose order is already known. If the order is valid, nothing else is checked. Otherwise
/// the history is checked without it.
///
/// # Panics
///
/// If `positions` and the history have different lengths.
#[must_use]
pub fn check_with_certificate(
    history: &History,
    model: &Model,
    positions: &Positions,
    budget: u64,
) -> Checked {
    match certify(history, model, positions) {
        Ok(()) => nothing_checked(0),
        Err(inconsistency) => Checked { refused: Some(inconsistency), ..check(history, model, budget) },
    }
}

fn violation<'h>(
    part: &Part<'h>,
    items: impl Iterator<Item = Item<'h>>,
    why: String,
    reduced: bool,
) -> Verdict {
    let mut operations: Vec<OperationId> = items.map(|item| OperationId(item.index)).collect();
    operations.sort_unstable();
    Verdict::Violation(Explanation { key: part.key.cloned(), operations, why, reduced })
}
