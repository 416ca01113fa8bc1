//! Replaces values by small numbers.

use crate::linear::part::Item;
use seaworthy_record::history::{Action, Outcome, Value};

/// The number of a value, in the order of the bytes.
pub(super) type ValueId = u32;

/// The absent value.
pub(super) const ABSENT: ValueId = 0;

/// The operation that wrote a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Writer {
    Absent,
    /// This item. The number of items stands for the initial value.
    One(usize),
    Several,
}

/// The values in a part.
pub(super) struct Table<'h> {
    /// By number: the value; `None` for the absent value.
    values: Vec<Option<&'h Value>>,
    /// By item: the value that it saw or must have found.
    pub(super) observed: Vec<Option<ValueId>>,
    /// By value: the item that wrote exactly this value, or appended it.
    pub(super) writers: Vec<Writer>,
    /// The written values in the order of their bytes, if there are appends.
    tokens: Vec<ValueId>,
    pub(super) appends: bool,
    /// Whether appends are mixed with values of other types, so that equal bytes do not mean equal values.
    has_mixed_types: bool,
}

/// Returns what an item writes: `None` for nothing, `Some(None)` for a delete.
fn written<'h>(item: &Item<'h>) -> Option<Option<&'h Value>> {
    match (item.action, item.outcome) {
        (_, Outcome::Read(_) | Outcome::Mismatch(_) | Outcome::Failed) | (Action::Get, _) => None,
        (Action::Put(value) | Action::Append(value) | Action::Cas { new: value, .. }, _) => Some(Some(value)),
        (Action::Delete | Action::DeleteIf { .. }, _) => Some(None),
    }
}

/// The use of a value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Slot {
    Written(usize),
    Observed(usize),
}

/// Returns the first eight bytes, so that most comparisons need not follow a pointer.
fn prefix(bytes: &[u8]) -> u64 {
    let mut first = [0; 8];
    let length = bytes.len().min(8);
    first[..length].copy_from_slice(&bytes[..length]);
    u64::from_be_bytes(first)
}

impl<'h> Table<'h> {
    pub(super) fn new(items: &[Item<'h>], initial: Option<&'h Value>) -> Self {
        let mut table = Self {
            values: vec![None],
            observed: vec![None; items.len()],
            writers: vec![Writer::Absent],
            tokens: Vec::new(),
            appends: items.iter().any(|item| matches!(item.action, Action::Append(_))),
            has_mixed_types: false,
        };

        let mut met: Vec<(u64, &'h Value, Slot)> = Vec::with_capacity(items.len() + 1);
        let mut meet = |value: Option<&'h Value>, slot: Slot, table: &mut Self| match value {
            Some(value) => met.push((prefix(value.bytes()), value, slot)),
            None => table.note(ABSENT, slot),
        };
        meet(initial, Slot::Written(items.len()), &mut table);
        for (index, item) in items.iter().enumerate() {
            if let Some(value) = written(item) {
                meet(value, Slot::Written(index), &mut table);
            }
            if let Some(value) = item.observed() {
                meet(value, Slot::Observed(index), &mut table);
            }
        }

        met.sort_unstable();
        for (_, value, slot) in met {
            if table.values.last().is_none_or(|last| *last != Some(value)) {
                table.values.push(Some(value));
                table.writers.push(Writer::Absent);
            }
            let id = ValueId::try_from(table.values.len() - 1).expect("fewer than 2^32 values");
            table.note(id, slot);
        }

        if table.appends {
            let was_written = |id: &ValueId| table.writers[at(*id)] != Writer::Absent;
            table.tokens = (1..).take(table.values.len() - 1).filter(was_written).collect();

            let mut appended = items.iter().filter_map(|item| match item.action {
                Action::Append(more) => Some(more),
                _ => None,
            });
            let first = appended.next().expect("there are appends");
            table.has_mixed_types = !appended.all(|more| more.has_type_of(first))
                || !table.values.iter().flatten().all(|value| value.could_result_from(first));
        }
        table
    }

    fn note(&mut self, id: ValueId, slot: Slot) {
        match slot {
            Slot::Observed(index) => self.observed[index] = Some(id),
            Slot::Written(index) => {
                let writer = &mut self.writers[at(id)];
                *writer = if *writer == Writer::Absent { Writer::One(index) } else { Writer::Several };
            }
        }
    }

    pub(super) fn len(&self) -> usize {
        self.values.len()
    }

    pub(super) fn writer(&self, id: ValueId) -> Writer {
        self.writers[at(id)]
    }

    /// Returns whether each concatenation of written values can be split in only one way, because no value is
    /// a prefix of another.
    pub(super) fn can_be_taken_apart(&self) -> bool {
        let bytes = |id: ValueId| self.values[at(id)].map_or(&[][..], Value::bytes);
        // In the order of bytes, a value directly precedes those that it is a prefix of.
        !self.has_mixed_types
            && self.tokens.windows(2).all(|pair| !bytes(pair[1]).starts_with(bytes(pair[0])))
            && self.tokens.first().is_none_or(|first| !bytes(*first).is_empty())
    }

    /// Splits a value into the written values that it consists of, if possible.
    pub(super) fn take_apart(&self, id: ValueId) -> Option<Vec<ValueId>> {
        let mut rest = self.values[at(id)]?.bytes();
        let mut found = Vec::new();
        while !rest.is_empty() {
            let bytes = |token: ValueId| self.values[at(token)].map_or(&[][..], Value::bytes);
            // Only the last value that is not greater can be a prefix.
            let greater = self.tokens.partition_point(|token| bytes(*token) <= rest);
            let token = *self.tokens.get(greater.checked_sub(1)?)?;
            rest = rest.strip_prefix(bytes(token))?;
            found.push(token);
        }
        Some(found)
    }
}

/// Returns the index of a value in tables.
pub(super) fn at(id: ValueId) -> usize {
    usize::try_from(id).expect("a table of this length is in memory")
}
