//! What a history shows about the value that its keys held at first.
//!
//! Jepsen's histories do not state that value. If a read returns 0 before any write has returned, and no
//! write that had begun can have left 0, then the key began with 0.

use crate::history::{Action, History, Operation, Outcome, Value};
use sim_core::order::sort;
use std::collections::{BTreeMap, BTreeSet};

/// The number of an event that comes after all others.
const NEVER: u64 = u64::MAX;

impl History {
    /// Returns the value that every key must have held at first, if no call tried to write it to any key. A
    /// value that a call wrote is more likely the sign of a bug, also if it comes back with another type.
    #[must_use]
    pub fn unstated_initial(&self) -> Option<Value> {
        let [Some(value)] = self.shown_initials()[..] else { return None };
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

    /// Returns the values that can only be initial ones: a call found them before any write to its key
    /// returned, and no write that had begun can have left them. More than one contradict each other.
    #[must_use]
    pub fn shown_initials(&self) -> Vec<Option<&Value>> {
        let mut keys: BTreeMap<&Value, Vec<&Operation>> = BTreeMap::new();
        for operation in self.operations() {
            keys.entry(&operation.key).or_default().push(operation);
        }
        let mut shown = Vec::new();
        for operations in keys.values() {
            let writes: Vec<&Operation> =
                operations.iter().copied().filter(|write| may_write(write)).collect();
            let changed = writes.iter().map(|write| end(write)).min().unwrap_or(NEVER);
            for read in operations.iter().take_while(|read| read.call.number < changed) {
                if read.end.is_none() {
                    continue;
                }
                let Some(value) = found(read) else { continue };
                let mut begun = writes.iter().take_while(|write| write.call.number < end(read));
                if !begun.any(|write| write.call != read.call && can_leave(&write.action, value)) {
                    shown.push(value);
                }
            }
        }
        sort(&mut shown);
        shown.dedup();
        shown
    }
}

/// Returns the value that an operation found; the inner `None` stands for an absent key.
fn found(operation: &Operation) -> Option<Option<&Value>> {
    match (&operation.action, &operation.outcome) {
        (_, Outcome::Read(value) | Outcome::Mismatch(value)) => Some(value.as_ref()),
        (Action::Cas { expected, .. } | Action::DeleteIf { expected }, Outcome::Done | Outcome::Unknown) => {
            Some(expected.as_ref())
        }
        _ => None,
    }
}

/// Returns the number of the return of an operation, or `NEVER`.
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
        (Action::Delete | Action::DeleteIf { .. }, None) => true,
        _ => false,
    }
}

/// Returns every initial value that one of these operations on a key can be the first to find, perhaps with
/// something appended.
#[must_use]
pub fn initial_candidates(operations: &[&Operation]) -> BTreeSet<Value> {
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
