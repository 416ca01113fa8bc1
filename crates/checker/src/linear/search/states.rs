//! The possible values of a key as small numbers, and the effect of each operation on them.

use crate::linear::part::Item;
use seaworthy_record::history::{Action, Outcome, Value};
use std::collections::BTreeMap;

/// The number of a state.
pub(super) type StateId = u32;

/// The effect of an operation, in numbers of states.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// The operation saw this state.
    Sees(StateId),
    /// The operation saw the expected value but failed, which is impossible.
    Never,
    /// The operation sets this state.
    Writes(StateId),
    /// The operation found the first state and sets the second.
    Replaces(StateId, StateId),
    /// The operation appends. The number is its position among the appends.
    Appends(u32),
}

/// The states that the search has met.
#[derive(Clone, Debug)]
pub(super) struct States<'h> {
    numbers: BTreeMap<Option<Value>, StateId>,
    values: Vec<Option<Value>>,
    appended: Vec<&'h Value>,
    /// By state and append: the resulting state.
    grown: BTreeMap<(StateId, u32), StateId>,
    /// The number of bytes in values that appends produced.
    grown_bytes: u64,
}

impl<'h> States<'h> {
    pub(super) fn new() -> Self {
        Self {
            numbers: BTreeMap::new(),
            values: Vec::new(),
            appended: Vec::new(),
            grown: BTreeMap::new(),
            grown_bytes: 0,
        }
    }

    /// Returns the number of bytes in values that appends produced.
    /// They take time and memory in addition to the steps.
    pub(super) const fn grown_bytes(&self) -> u64 {
        self.grown_bytes
    }

    pub(super) fn number(&mut self, value: Option<&Value>) -> StateId {
        // A lookup needs an owned key. If there are many values, they are short.
        let value = value.cloned();
        if let Some(number) = self.numbers.get(&value) {
            return *number;
        }
        let number = StateId::try_from(self.values.len()).expect("fewer than 2^32 states");
        self.values.push(value.clone());
        self.numbers.insert(value, number);
        number
    }

    pub(super) fn effect(&mut self, item: &Item<'h>) -> Effect {
        match (item.action, item.outcome) {
            (Action::Cas { expected, .. } | Action::DeleteIf { expected }, Outcome::Mismatch(seen))
                if expected == seen =>
            {
                Effect::Never
            }
            (_, Outcome::Read(seen) | Outcome::Mismatch(seen)) => Effect::Sees(self.number(seen.as_ref())),
            (Action::Put(value), _) => Effect::Writes(self.number(Some(value))),
            (Action::Delete, _) => Effect::Writes(self.number(None)),
            (Action::Cas { expected, new }, _) => {
                Effect::Replaces(self.number(expected.as_ref()), self.number(Some(new)))
            }
            (Action::DeleteIf { expected }, _) => {
                Effect::Replaces(self.number(expected.as_ref()), self.number(None))
            }
            (Action::Append(more), _) => {
                self.appended.push(more);
                Effect::Appends(u32::try_from(self.appended.len() - 1).expect("fewer than 2^32 appends"))
            }
            // Parts contain no get without an answer.
            (Action::Get, Outcome::Unknown | Outcome::Done | Outcome::Failed) => Effect::Never,
        }
    }

    /// Returns the state after a write; `None` if it is impossible in this state.
    pub(super) fn write(&mut self, state: StateId, effect: Effect) -> Option<StateId> {
        match effect {
            Effect::Sees(_) | Effect::Never => None,
            Effect::Writes(value) => Some(value),
            Effect::Replaces(expected, new) => (state == expected).then_some(new),
            Effect::Appends(number) => Some(self.append(state, number)),
        }
    }

    fn append(&mut self, state: StateId, number: u32) -> StateId {
        if let Some(grown) = self.grown.get(&(state, number)) {
            return *grown;
        }
        let index = |number: u32| usize::try_from(number).expect("it is in memory");
        let mut value = self.values[index(state)].clone().unwrap_or_default();
        value.append(self.appended[index(number)]);
        // The value had to be built to look it up, whether it is new or not.
        self.grown_bytes += value.bytes().len() as u64;
        let grown = self.number(Some(&value));
        self.grown.insert((state, number), grown);
        grown
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_of_each_append_are_counted_once() {
        let same = Value::from("yy");
        let mut states = States::new();
        states.appended = vec![&same, &same];
        let begin = states.number(Some(&"x".into()));
        let grown = states.append(begin, 0);
        assert_eq!(states.grown_bytes(), 3);
        assert_eq!(states.append(begin, 1), grown, "both make the same value");
        assert_eq!(states.grown_bytes(), 6);
        states.append(begin, 0);
        assert_eq!(states.grown_bytes(), 6, "it need not be made again");
    }
}
