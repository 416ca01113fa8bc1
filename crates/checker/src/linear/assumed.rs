//! What Jepsen's histories leave open, and what a verdict assumes about it.

use crate::linear::history::{Action, History, Operation, Outcome};
use crate::linear::model::Model;
use crate::linear::value::Value;
use std::collections::{BTreeMap, BTreeSet};

/// What a verdict assumes about a Jepsen test. Empty if the history is linearizable without it, or if it is not one of Jepsen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Assumed {
    /// The value that every key held at first. Jepsen's histories do not say it.
    pub initial: Option<Value>,
    /// The number of reads that returned null. They were not checked: null means "not known", as in the registers
    /// of Jepsen's checker.
    pub nulls: usize,
}

impl Assumed {
    /// Returns what is open in this history.
    pub(crate) fn find(history: &History, model: &Model) -> Self {
        let leaves = history.leaves_open();
        let is_null = |operation: &&Operation| operation.outcome == Outcome::Read(None);
        let nulls = if leaves.null { history.operations().iter().filter(is_null).count() } else { 0 };
        let initial =
            if leaves.initial && model.initial.is_none() { unstated_initial(history) } else { None };
        Self { initial, nulls }
    }
}

/// Returns the value that all keys may have held at first: the only one that was found before any write to its key returned, and
/// that no call wrote there.
fn unstated_initial(history: &History) -> Option<Value> {
    let mut written: BTreeSet<(&Value, &Value)> = BTreeSet::new();
    let mut appended: BTreeMap<&Value, Vec<&Value>> = BTreeMap::new();
    // By key: when the first write returned.
    let mut changed: BTreeMap<&Value, u64> = BTreeMap::new();
    for Operation { key, action, end, outcome, .. } in history.operations() {
        match action {
            Action::Get => continue,
            Action::Append(more) => appended.entry(key).or_default().push(more),
            Action::Put(new) | Action::Cas { new, .. } => drop(written.insert((key, new))),
            Action::Delete => {}
        }
        if let Some(end) = end.filter(|_| *outcome == Outcome::Done) {
            changed.entry(key).and_modify(|first| *first = end.number.min(*first)).or_insert(end.number);
        }
    }
    let mut unwritten = history.operations().iter().filter_map(|operation| {
        let Operation { key, action, call, outcome, .. } = operation;
        let found = match (action, outcome) {
            (_, Outcome::Read(Some(value))) => value,
            (Action::Cas { expected: Some(value), .. }, Outcome::Done) => value,
            _ => return None,
        };
        let is_early = changed.get(key).is_none_or(|first| call.number < *first);
        let ends_with = |more: &&Value| found.bytes().ends_with(more.bytes());
        let is_made = || {
            written.contains(&(key, found)) || appended.get(key).is_some_and(|all| all.iter().any(ends_with))
        };
        (is_early && !is_made()).then_some(found)
    });
    let first = unwritten.next()?;
    unwritten.all(|other| other == first).then(|| first.clone())
}

impl History {
    /// Returns the value that every key may have held at first, if no call wrote it. A check needs it as the initial value.
    #[must_use]
    pub fn unstated_initial(&self) -> Option<Value> {
        unstated_initial(self)
    }

    /// Returns why no order of the operations could be wrong, if that is so: then a check shows nothing. `assumed` is what the
    /// verdict assumed.
    #[must_use]
    pub fn nothing_to_check(&self, assumed: &Assumed) -> Option<&'static str> {
        let (mut known, mut reads, mut writes) = (false, false, false);
        for operation in self.operations() {
            let is_unknown = match &operation.outcome {
                Outcome::Unknown | Outcome::Failed => true,
                Outcome::Read(None) => assumed.nulls > 0,
                Outcome::Read(Some(_)) | Outcome::Done | Outcome::Mismatch(_) => false,
            };
            known |= !is_unknown;
            let is_cas = matches!(operation.action, Action::Cas { .. });
            reads |= !is_unknown && (operation.action == Action::Get || is_cas);
            writes |= operation.action != Action::Get
                && !matches!(operation.outcome, Outcome::Failed | Outcome::Mismatch(_));
        }
        match (known, reads, writes) {
            (false, _, _) => Some("no call returned a result that is known"),
            (true, false, _) => Some("no call read anything"),
            (true, true, false) => Some("no call wrote anything"),
            (true, true, true) => None,
        }
    }
}
