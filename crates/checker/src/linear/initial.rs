//! Finds an initial value with which a history that failed may be linearizable.

use crate::linear::part::Null;
use crate::linear::{Checked, Decided, Found, Verdict};
use seaworthy_record::history::{History, Model, Operation, Value, initial_candidates};

/// An initial value that a history allows, although it was checked with absent keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OtherInitial {
    /// The value of every key.
    pub value: Value,
    /// Whether a check with this value finds no violation. Then the verdict depends on the initial value.
    pub passes: bool,
}

/// Returns an initial value that may change a violation that was found with absent keys.
///
/// If any value makes the history linearizable, the result is such a value, unless a read of null shows that
/// keys were absent.
#[must_use]
pub fn other_initial(
    history: &History,
    model: &Model,
    checked: &Checked,
    budget: u64,
) -> Option<OtherInitial> {
    let Verdict::Violation(explanation) = &checked.verdict else { return None };
    if model.initial().is_some() || checked.assumed.initial.is_some() || history.begins_absent() {
        return None;
    }

    let passes = |value: &Value| {
        let model = model.clone().starting_with(value.clone());
        !matches!(
            Decided::of(history, &model, Null::under(&checked.assumed), budget).found,
            Found::Violation(..)
        )
    };
    match history.shown_initials().as_slice() {
        [] => {
            let on_key =
                |operation: &&Operation| explanation.key.as_ref().is_none_or(|key| operation.key == *key);
            let operations: Vec<&Operation> = history.operations().iter().filter(on_key).collect();
            initial_candidates(&operations)
                .into_iter()
                .find(passes)
                .map(|value| OtherInitial { value, passes: true })
        }
        [Some(value)] => Some(OtherInitial { value: (*value).clone(), passes: passes(value) }),
        _ => None,
    }
}
