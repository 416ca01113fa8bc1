//! Splits a history by keys.
//!
//! A history is linearizable if and only if the operations on each key are (Herlihy and Wing 1990, locality).
//! A part leaves out the operations that restrict no order: calls that failed, and reads without a known
//! result.

use seaworthy_record::history::{Action, Assumed, History, Model, Outcome, Value};
use sim_core::order::sort_by_key;
use std::collections::BTreeMap;

/// The return of an operation that never returned.
pub(crate) const NEVER: u64 = u64::MAX;

/// An operation, as far as it matters for the order.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Item<'h> {
    /// The position in the history.
    pub(crate) index: usize,
    pub(crate) action: &'h Action,
    pub(crate) outcome: &'h Outcome,
    /// The number of the call.
    pub(crate) call: u64,
    /// The number of the return, or [`NEVER`]: then the operation may be left out.
    pub(crate) end: u64,
}

impl<'h> Item<'h> {
    /// Returns the value that the operation saw, or must have found if it took effect.
    pub(crate) const fn observed(&self) -> Option<Option<&'h Value>> {
        match (self.action, self.outcome) {
            (_, Outcome::Read(seen) | Outcome::Mismatch(seen)) => Some(seen.as_ref()),
            (_, Outcome::Failed) => None,
            (
                Action::Cas { expected, .. } | Action::DeleteIf { expected },
                Outcome::Done | Outcome::Unknown,
            ) => Some(expected.as_ref()),
            (
                Action::Get | Action::Put(_) | Action::Append(_) | Action::Delete,
                Outcome::Done | Outcome::Unknown,
            ) => None,
        }
    }

    /// Returns whether the operation only observes.
    pub(crate) const fn reads(&self) -> bool {
        matches!(self.outcome, Outcome::Read(_) | Outcome::Mismatch(_))
    }

    /// Returns the operation without its return: `None` for a read.
    pub(crate) fn relaxed(&self) -> Option<Self> {
        (!self.reads()).then_some(Self { end: NEVER, outcome: &Outcome::Unknown, ..*self })
    }

    /// Returns the operation without its return if that comes after event `last`.
    pub(crate) fn known_after(&self, last: u64) -> Option<Self> {
        if self.end <= last { Some(*self) } else { self.relaxed() }
    }
}

/// Returns what was known after event `last`.
pub(crate) fn until<'h>(items: &[Item<'h>], last: u64) -> Vec<Item<'h>> {
    items.iter().take_while(|item| item.call <= last).filter_map(|item| item.known_after(last)).collect()
}

/// The operations on one key, in the order of their calls, without those that restrict nothing.
#[derive(Clone, Debug)]
pub(crate) struct Part<'h> {
    /// The key; `None` if the model is a register.
    pub(crate) key: Option<&'h Value>,
    /// The initial value of the key, if it differs from that of the model.
    pub(crate) initial: Option<&'h Value>,
    pub(crate) items: Vec<Item<'h>>,
}

impl Part<'_> {
    /// Returns the value of the key before the first call.
    pub(crate) fn initial_in<'a>(&'a self, model: &'a Model) -> Option<&'a Value> {
        self.initial.or_else(|| model.initial())
    }
}

/// What it means that a read returned null.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Null {
    /// The key was absent.
    Absent,
    /// The value is not known.
    Unknown,
}

impl Null {
    /// Returns what a read of null means under these assumptions.
    pub(crate) const fn under(assumed: &Assumed) -> Self {
        if assumed.nulls > 0 { Self::Unknown } else { Self::Absent }
    }
}

/// Splits a history into parts, in the order of their keys.
pub(crate) fn parts<'h>(history: &'h History, model: &Model, null: Null) -> Vec<Part<'h>> {
    let mut part_of: BTreeMap<&Value, usize> = BTreeMap::new();
    let mut parts: Vec<Part<'h>> = Vec::new();
    for (index, operation) in history.operations().iter().enumerate() {
        let action = &operation.action;
        let restricts = match operation.outcome {
            Outcome::Failed => false,
            Outcome::Unknown => *action != Action::Get,
            Outcome::Read(None) => null == Null::Absent,
            Outcome::Read(Some(_)) | Outcome::Done | Outcome::Mismatch(_) => true,
        };
        if !restricts {
            continue;
        }

        let key = history.separates_keys(model).then_some(&operation.key);
        let part = match key {
            None => 0,
            Some(key) => *part_of.entry(key).or_insert(parts.len()),
        };
        if part == parts.len() {
            parts.push(Part { key, initial: history.initial_of(&operation.key), items: Vec::new() });
        }

        let end = operation.end.map_or(NEVER, |end| end.number);
        let item = Item { index, action, outcome: &operation.outcome, call: operation.call.number, end };
        parts[part].items.push(item);
    }

    sort_by_key(&mut parts, |part| part.key);
    parts
}
