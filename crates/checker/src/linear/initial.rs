//! What a history shows about the value that its keys held at first.

use crate::linear::history::{Action, History, Operation, Outcome};
use crate::linear::model::Model;
use crate::linear::part::NEVER;
use crate::linear::value::Value;
use crate::linear::{Checked, Decided, Found, Verdict};
use std::collections::{BTreeMap, BTreeSet};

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
    if model.initial.is_some() || checked.assumed.initial.is_some() || history.begins_absent() {
        return None;
    }

    let passes = |value: &Value| {
        let model = model.clone().starting_with(value.clone());
        !matches!(Decided::of(history, &model, checked.assumed.null(), budget).found, Found::Violation(..))
    };
    match shown(history).as_slice() {
        [] => {
            let on_key =
                |operation: &&Operation| explanation.key.as_ref().is_none_or(|key| operation.key == *key);
            let operations: Vec<&Operation> = history.operations().iter().filter(on_key).collect();
            candidates(&operations).into_iter().find(passes).map(|value| OtherInitial { value, passes: true })
        }
        [Some(value)] => Some(OtherInitial { value: (*value).clone(), passes: passes(value) }),
        _ => None,
    }
}

impl History {
    /// Returns the value that every key must have held at first, if no call tried to write it to any key. A
    /// value that a call wrote is more likely the sign of a bug, also if it comes back with another type.
    #[must_use]
    pub fn unstated_initial(&self) -> Option<Value> {
        let [Some(value)] = shown(self)[..] else { return None };
        let is_written = self.operations().iter().any(|operation| can_leave(&operation.action, Some(value)));
        (!is_written && self.written_with_other_type(value).is_none()).then(|| value.clone())
    }

    /// Returns a value that a call tried to write and that differs from `value` only in its type, as `7` does
    /// from `"7"`.
    #[must_use]
    pub fn written_with_other_type(&self, value: &Value) -> Option<&Value> {
        self.operations().iter().find_map(|operation| match &operation.action {
            Action::Put(new) | Action::Cas { new, .. } if new.differs_only_in_type(value) => Some(new),
            _ => None,
        })
    }
}

/// Returns the value that an operation found; the inner `None` stands for an absent key.
fn found(operation: &Operation) -> Option<Option<&Value>> {
    match (&operation.action, &operation.outcome) {
        (_, Outcome::Read(value) | Outcome::Mismatch(value)) => Some(value.as_ref()),
        (Action::Cas { expected, .. }, Outcome::Done | Outcome::Unknown) => Some(expected.as_ref()),
        _ => None,
    }
}

fn end(operation: &Operation) -> u64 {
    operation.end.map_or(NEVER, |end| end.number)
}

fn may_write(operation: &Operation) -> bool {
    operation.action != Action::Get && matches!(operation.outcome, Outcome::Done | Outcome::Unknown)
}

/// Returns whether a key can hold `value` right after this action has changed it.
fn can_leave(action: &Action, value: Option<&Value>) -> bool {
    match (action, value) {
        (Action::Put(new) | Action::Cas { new, .. }, Some(value)) => new == value,
        (Action::Append(more), Some(value)) => value.bytes().ends_with(more.bytes()),
        (Action::Delete, None) => true,
        _ => false,
    }
}

/// Returns the values that can only be initial ones: a call found them before any write to its key returned,
/// and no write that had begun can have left them. More than one contradict each other.
fn shown(history: &History) -> Vec<Option<&Value>> {
    let mut keys: BTreeMap<&Value, Vec<&Operation>> = BTreeMap::new();
    for operation in history.operations() {
        keys.entry(&operation.key).or_default().push(operation);
    }
    let mut shown = BTreeSet::new();
    for operations in keys.values() {
        let writes: Vec<&Operation> = operations.iter().copied().filter(|write| may_write(write)).collect();
        let changed = writes.iter().map(|write| end(write)).min().unwrap_or(NEVER);
        for read in operations.iter().take_while(|read| read.call.number < changed) {
            let Some(value) = found(read).filter(|_| read.end.is_some()) else { continue };
            let mut begun = writes.iter().take_while(|write| write.call.number < end(read));
            if !begun.any(|write| write.call != read.call && can_leave(&write.action, value)) {
                shown.insert(value);
            }
        }
    }
    shown.into_iter().collect()
}

/// Returns every initial value that one of these operations on a key can be the first to find, perhaps with
/// something appended.
fn candidates(operations: &[&Operation]) -> BTreeSet<Value> {
    let settles = |operation: &&&Operation| match operation.outcome {
        Outcome::Failed | Outcome::Read(None) => false,
        _ => !matches!(operation.action, Action::Append(_)),
    };
    let settled = operations.iter().filter(settles).map(|operation| end(operation)).min().unwrap_or(NEVER);

    let appends = operations.iter().filter_map(|operation| match &operation.action {
        Action::Append(more) if may_write(operation) => Some((*operation, more.bytes())),
        _ => None,
    });
    let appends: Vec<(&Operation, &[u8])> = appends.collect();

    let mut candidates = BTreeSet::new();
    for read in operations.iter().take_while(|read| read.call.number < settled) {
        let Some(Some(value)) = found(read) else { continue };
        let begun = || appends.iter().take_while(|(append, _)| append.call.number < end(read));
        let most: usize = begun().map(|(_, more)| more.len()).sum();
        let least: usize =
            begun().filter(|(append, _)| end(append) < read.call.number).map(|(_, more)| more.len()).sum();
        for appended in least..=most.min(value.bytes().len()) {
            let length = value.bytes().len() - appended;
            let rest = &value.bytes()[length..];
            if rest.is_empty() || begun().any(|(_, more)| rest.starts_with(more)) {
                candidates.extend(value.beginning(length));
            }
        }
    }
    candidates
}
