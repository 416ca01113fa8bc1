//! Checks linearizability by its definition: tries every order. Shares no code with the checks that it
//! verifies.

use seaworthy_record::history::{Action, History, Operation, OperationId, Outcome, Value};
use std::collections::{BTreeMap, BTreeSet};

/// Returns whether each key of the history has a linearization. Accepts at most 16 operations per key.
pub(crate) fn is_linearizable(history: &History, initial: Option<&Value>) -> bool {
    let mut keys: BTreeMap<&Value, Vec<&Operation>> = BTreeMap::new();
    for operation in history.operations() {
        keys.entry(&operation.key).or_default().push(operation);
    }
    keys.values().all(|operations| one_key(operations, initial))
}

/// Returns the first call whose return makes the history not linearizable, by trying every beginning.
pub(crate) fn fits_nowhere(history: &History, initial: Option<&Value>) -> Option<OperationId> {
    let all = history.operations();
    let mut returns: Vec<(u64, usize)> =
        (0..all.len()).filter_map(|index| Some((all[index].end?.number, index))).collect();
    returns.sort_unstable();

    let is_wrong = |(last, _): &(u64, usize)| {
        let mut keys: BTreeMap<&Value, Vec<Operation>> = BTreeMap::new();
        for operation in all.iter().filter(|operation| operation.call.number < *last) {
            let mut known = operation.clone();
            if known.end.is_some_and(|end| end.number > *last) {
                // A call that fails later has no effect now either.
                let fails = matches!(known.outcome, Outcome::Failed | Outcome::Mismatch(_));
                known.outcome = if fails { Outcome::Failed } else { Outcome::Unknown };
                known.end = None;
            }
            keys.entry(&operation.key).or_default().push(known);
        }
        !keys.values().all(|known| one_key(&Vec::from_iter(known), initial))
    };
    returns.into_iter().find(is_wrong).map(|(_, index)| OperationId(index))
}

fn one_key(operations: &[&Operation], initial: Option<&Value>) -> bool {
    let happened: Vec<&Operation> =
        operations.iter().copied().filter(|operation| operation.outcome != Outcome::Failed).collect();
    assert!(happened.len() <= 16, "too many orders to try");

    // For each operation, those that must come before it.
    let required: Vec<u16> =
        happened.iter().map(|later| set(&happened, |earlier| returned(earlier, later))).collect();
    let all = set(&happened, |operation| operation.end.is_some());

    let mut states: Vec<Option<Vec<u8>>> = vec![initial.map(|value| value.bytes().to_vec())];
    let mut numbers: BTreeMap<Option<Vec<u8>>, usize> = BTreeMap::from([(states[0].clone(), 0)]);
    let mut seen: BTreeSet<(u16, usize)> = BTreeSet::new();
    let mut open = vec![(0u16, 0usize)];
    while let Some((done, state)) = open.pop() {
        if done & all == all {
            return true;
        }
        for (place, operation) in happened.iter().enumerate() {
            if done >> place & 1 == 1 || required[place] & !done != 0 {
                continue;
            }
            let Some(after) = after(&states[state], operation) else { continue };
            let number = *numbers.entry(after).or_insert_with_key(|after| {
                states.push(after.clone());
                states.len() - 1
            });
            let next = (done | 1 << place, number);
            if seen.insert(next) {
                open.push(next);
            }
        }
    }

    false
}

fn set(operations: &[&Operation], wanted: impl Fn(&Operation) -> bool) -> u16 {
    let bit = |(place, operation): (usize, &&Operation)| u16::from(wanted(operation)) << place;
    operations.iter().enumerate().map(bit).sum()
}

fn returned(earlier: &Operation, later: &Operation) -> bool {
    earlier.end.is_some_and(|end| end.number < later.call.number)
}

/// Returns the value of the key after the operation, or `None` if the outcome is impossible in this state.
fn after(state: &Option<Vec<u8>>, operation: &Operation) -> Option<Option<Vec<u8>>> {
    let same = |value: &Option<Value>| value.as_ref().map(Value::bytes) == state.as_deref();
    match (&operation.action, &operation.outcome) {
        (Action::Get, Outcome::Read(seen)) => same(seen).then(|| state.clone()),
        (Action::Get, _) => Some(state.clone()),
        (Action::Put(value), _) => Some(Some(value.bytes().to_vec())),
        (Action::Append(more), _) => {
            Some(Some([state.as_deref().unwrap_or_default(), more.bytes()].concat()))
        }
        (Action::Delete, _) => Some(None),
        (Action::Cas { expected, .. } | Action::DeleteIf { expected }, Outcome::Mismatch(seen)) => {
            (same(seen) && !same(expected)).then(|| state.clone())
        }
        (Action::DeleteIf { expected }, Outcome::Unknown) => {
            Some(if same(expected) { None } else { state.clone() })
        }
        (Action::DeleteIf { expected }, _) => same(expected).then_some(None),
        (Action::Cas { expected, new }, Outcome::Unknown) => {
            Some(if same(expected) { Some(new.bytes().to_vec()) } else { state.clone() })
        }
        (Action::Cas { expected, new }, _) => same(expected).then(|| Some(new.bytes().to_vec())),
    }
}
