//! Checks whether a history of client operations is linearizable (Herlihy and Wing 1990).
//!
//! Must not depend on Raft, the simulation or its records: histories may come from any system.
//!
//! There are three tiers, each exact where it applies. A *certificate* (tier 0) verifies an order that is
//! already known. *Zones* (tier 1) decide in O(n log n) if values are unique. A *search* with a budget
//! (tier 2) decides the rest, or reports that it could not.
//!
//! ```
//! use seaworthy_checker::linear::{Verdict, check};
//! use seaworthy_record::history::{Action, History, Model, Outcome};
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
//! assert_eq!(history.operations()[explanation.fits_nowhere.0].process, 2);
//! # Ok::<(), seaworthy_record::history::Misfit>(())
//! ```

mod certificate;
mod explain;
mod initial;
mod locate;
mod model;
mod order;
mod part;
mod search;
mod service;
#[cfg(test)]
mod testing;
mod zones;

pub use certificate::{Inconsistency, Positions, certify};
pub use explain::Explanation;
pub use initial::{OtherInitial, other_initial};
pub use order::{Order, OrderEnd, orders};
pub use service::{ServiceCall, ServiceVerdict, Specification, check_service};

use part::{Null, Part};
use search::Decision;
use seaworthy_record::history::{Assumed, History, Model, Outcome, Value};
use zones::{Conflict, Zones};

/// The default budget of a search in a short history, in steps: a fraction of a second.
/// [`budget`] is for histories of any length.
pub const BUDGET_DEFAULT: u64 = 5_000_000;

/// The steps that each operation adds to the default budget of a long history.
/// With 20 clients of one register, 256 are enough.
const STEPS_PER_OPERATION: u64 = 500;

/// The largest default budget: a few seconds and some hundred megabytes. A longer search may take gigabytes.
pub const BUDGET_MAX: u64 = 100_000_000;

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
    /// The budget ran out, or [`Checked::depends_on_null`] is set. This does not count as a pass.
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
    /// The steps of the search, without those for the explanation.
    pub steps: u64,
    /// Why a certificate was refused, if there was one.
    /// The order is wrong even if the history is linearizable.
    pub refused: Option<Inconsistency>,
    /// What the verdict assumes, if it is a history of Jepsen.
    pub assumed: Assumed,
    /// Whether the verdict is undecided because the history is linearizable only without its reads of null.
    /// [`History::take_null_as_absent`] and [`History::take_null_as_unknown`] say what those mean.
    pub depends_on_null: bool,
}

/// Checks a history. `budget` limits the steps of the search over all keys, and separately the steps for
/// finding the call that fits nowhere, and those for shrinking the explanation.
///
/// Jepsen's histories do not say what a key held at first, and a null that was read from a register may mean
/// that its value is not known. If such a history is not linearizable as it stands, it is checked again with
/// the assumptions in [`Checked::assumed`]. If it passes only without its reads of null, it is undecided.
#[must_use]
pub fn check(history: &History, model: &Model, budget: u64) -> Checked {
    let decided = Decided::of(history, model, Null::Absent, budget);
    if matches!(decided.found, Found::Linearizable) {
        return decided.explained(model, budget);
    }
    let assumed = Assumed::find(history, model);
    if assumed == Assumed::default() {
        return decided.explained(model, budget);
    }

    let assuming = match &assumed.initial {
        Some(initial) => model.clone().starting_with(initial.clone()),
        None => model.clone(),
    };
    let lenient = Decided::of(history, &assuming, Null::under(&assumed), budget);
    let skips_open_reads = assumed.nulls > 0 && history.leaves_null_open();
    if !skips_open_reads || !matches!(lenient.found, Found::Linearizable) {
        return Checked { assumed, ..lenient.explained(&assuming, budget) };
    }

    // With a larger budget, the history may still turn out to be linearizable as it stands.
    let Found::Violation(failed, _) = decided.found else { return decided.explained(model, budget) };
    // The key that failed may only lack its initial value. Then every read of null is in doubt.
    let has_null = |part: &Part<'_>| part.items.iter().any(|item| *item.outcome == Outcome::Read(None));
    let doubtful =
        (failed..decided.parts.len()).chain(0..failed).find(|index| has_null(&decided.parts[*index]));
    let undecided = Decided { found: Found::Undecided(Vec::from_iter(doubtful)), ..decided };
    Checked { assumed, depends_on_null: true, ..undecided.explained(model, budget) }
}

/// Checks a history by zones only. Explaining a violation may take a search of [`BUDGET_DEFAULT`] steps.
/// Returns `None` if zones do not apply to some key and find no violation on the others.
#[must_use]
pub fn check_by_zones(history: &History, model: &Model) -> Option<Verdict> {
    let mut decided = Decided::new(history, model, Null::Absent);
    let left = decided.use_zones(model);
    left.is_empty().then(|| decided.explained(model, BUDGET_DEFAULT).verdict)
}

/// Checks a history by search only, for comparison. [`check`] is faster.
#[must_use]
pub fn check_by_search(history: &History, model: &Model, budget: u64) -> Checked {
    let mut decided = Decided::new(history, model, Null::Absent);
    decided.search(&Vec::from_iter(0..decided.parts.len()), model, budget);
    decided.explained(model, budget)
}

const fn nothing_checked(parts: usize) -> Checked {
    let assumed = Assumed { initial: None, nulls: 0 };
    Checked {
        verdict: Verdict::Linearizable,
        parts,
        searched: 0,
        steps: 0,
        refused: None,
        assumed,
        depends_on_null: false,
    }
}

/// A verdict without an explanation. Parts are named by their index.
enum Found {
    Linearizable,
    /// This part is not linearizable. If zones found that, they give the reason.
    Violation(usize, Option<Conflict>),
    Undecided(Vec<usize>),
}

/// The parts of a history, and what zones and the search found in them.
struct Decided<'h> {
    parts: Vec<Part<'h>>,
    found: Found,
    searched: usize,
    steps: u64,
}

impl<'h> Decided<'h> {
    fn new(history: &'h History, model: &Model, null: Null) -> Self {
        Self { parts: part::parts(history, model, null), found: Found::Linearizable, searched: 0, steps: 0 }
    }

    /// Decides by zones, and by search where they do not apply.
    fn of(history: &'h History, model: &Model, null: Null, budget: u64) -> Self {
        let mut decided = Self::new(history, model, null);
        let left = decided.use_zones(model);
        if !left.is_empty() {
            decided.search(&left, model, budget);
        }
        decided
    }

    /// Returns the parts that need a search: none if zones find a violation.
    fn use_zones(&mut self, model: &Model) -> Vec<usize> {
        let mut left = Vec::new();
        for (index, part) in self.parts.iter().enumerate() {
            match zones::judge(&part.items, part.initial_in(model)) {
                Zones::Linearizable => {}
                Zones::NotApplicable => left.push(index),
                Zones::Violation(conflict) => {
                    self.found = Found::Violation(index, Some(conflict));
                    return Vec::new();
                }
            }
        }
        left
    }

    fn search(&mut self, indexes: &[usize], model: &Model, budget: u64) {
        let parts: Vec<&Part<'_>> = indexes.iter().map(|index| &self.parts[*index]).collect();
        let (decision, steps) = search::search(&parts, model.initial(), budget);
        self.searched = parts.len();
        self.steps = steps;
        self.found = match decision {
            Decision::Linearizable => Found::Linearizable,
            Decision::Violation(part) => Found::Violation(indexes[part], None),
            Decision::Undecided(open) => Found::Undecided(open.iter().map(|part| indexes[*part]).collect()),
        };
    }

    fn explained(self, model: &Model, budget: u64) -> Checked {
        let Self { parts, found, searched, steps } = self;
        let verdict = match found {
            Found::Linearizable => Verdict::Linearizable,
            Found::Violation(failed, conflict) => {
                Verdict::Violation(locate::explain(&parts, failed, conflict.as_ref(), model, budget))
            }
            Found::Undecided(open) => {
                let keys = open.iter().filter_map(|index| parts[*index].key.cloned()).collect();
                Verdict::Undecided { steps, keys }
            }
        };
        Checked { verdict, searched, steps, ..nothing_checked(parts.len()) }
    }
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
