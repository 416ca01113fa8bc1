//! Finds the write that each observation comes from, and the write directly before each write.

use crate::linear::part::{Item, NEVER};
use crate::linear::zones::Stop;
use crate::linear::zones::intern::{ABSENT, Table, ValueId, Writer, at};
use seaworthy_record::history::{Action, Outcome, Value, held};

/// A state of the key, named by the item that wrote it. The number of items stands for the initial value.
/// Every state that matters occurs once.
pub(super) type State = usize;

/// The origins of all observations.
pub(super) struct Origins {
    /// By item: the state that it saw, if it reads.
    pub(super) seen: Vec<Option<State>>,
    /// By state: the previous state, if it is known.
    pub(super) before: Vec<Option<State>>,
    /// By state: whether it occurs. A write that never returned and was never observed may be left out.
    pub(super) occurs: Vec<bool>,
    /// By state: the item that shows the previous state.
    witness: Vec<usize>,
    /// By state of a write that never returned: the item that shows that it took effect.
    observer: Vec<Option<usize>>,
}

struct Tracer<'a, 'h> {
    items: &'a [Item<'h>],
    table: &'a Table<'h>,
    origins: Origins,
    /// By value: the state, once it is known.
    known: Vec<Option<State>>,
    /// Items that occur and must have found the expected value.
    found: Vec<usize>,
}

impl Origins {
    pub(super) fn trace(items: &[Item<'_>], table: &Table<'_>) -> Result<Self, Stop> {
        if table.appends && !table.can_be_taken_apart() {
            return Err(Stop::Ambiguous);
        }

        let origins = Self {
            seen: vec![None; items.len()],
            before: vec![None; items.len() + 1],
            occurs: items.iter().map(|item| item.end != NEVER).chain([true]).collect(),
            witness: vec![0; items.len() + 1],
            observer: vec![None; items.len() + 1],
        };
        let known = vec![None; table.len()];
        let mut tracer = Tracer { items, table, origins, known, found: Vec::new() };

        // An ambiguity does not excuse an impossible observation, so the search continues to the first one.
        let mut ambiguous = false;
        let mut go_on = |result: Result<(), Stop>| match result {
            Err(Stop::Ambiguous) => {
                ambiguous = true;
                Ok(())
            }
            other => other,
        };
        for (index, item) in items.iter().enumerate() {
            if item.end != NEVER {
                go_on(tracer.settle(index))?;
            }
        }
        while let Some(index) = tracer.found.pop() {
            go_on(tracer.settle(index))?;
        }

        if ambiguous { Err(Stop::Ambiguous) } else { Ok(tracer.origins) }
    }
}

/// The maximum number of operations in an explanation that includes the origins of all values.
const CONTEXT_MAX: usize = 16;

impl Origins {
    /// Returns the items with all operations that their values come from. If those are too many, returns the
    /// items with the writers of the values that they saw.
    pub(super) fn with_context(&self, indexes: &[usize]) -> Vec<usize> {
        let beginning = self.seen.len();
        let mut found: Vec<usize> = indexes.iter().copied().filter(|index| *index < beginning).collect();
        let add = |index: Option<usize>, found: &mut Vec<usize>| {
            if let Some(index) = index.filter(|index| *index < beginning && !found.contains(index)) {
                found.push(index);
            }
        };

        for index in found.clone() {
            add(self.seen[index], &mut found);
        }

        let few = found.clone();
        let mut next = 0;
        while let Some(index) = found.get(next).copied() {
            next += 1;
            add(self.seen[index], &mut found);
            add(self.before[index], &mut found);
            add(self.before[index].map(|_| self.witness[index]), &mut found);
            add(self.observer[index], &mut found);
            if found.len() > CONTEXT_MAX {
                return few;
            }
        }
        found
    }
}

impl Tracer<'_, '_> {
    /// Traces the observation of an item that occurs.
    fn settle(&mut self, index: usize) -> Result<(), Stop> {
        let Some(id) = self.table.observed[index] else { return Ok(()) };
        let item = &self.items[index];
        if let Action::Cas { expected, .. } | Action::DeleteIf { expected } = item.action
            && let Outcome::Mismatch(seen) = item.outcome
            && expected == seen
        {
            let why = format!("#{} failed, though it saw what it expected", item.call);
            return Err(Stop::conflict(&[index], why));
        }
        let state = self.state(id, index)?;
        if item.reads() {
            self.origins.seen[index] = Some(state);
            Ok(())
        } else {
            self.link(index, state, index)
        }
    }

    /// Returns the state in which the key held the value that `witness` observed.
    fn state(&mut self, id: ValueId, witness: usize) -> Result<State, Stop> {
        if let Some(state) = self.known[at(id)] {
            return Ok(state);
        }
        let state = match self.table.writer(id) {
            Writer::Several => return Err(Stop::Ambiguous),
            Writer::One(state) => {
                self.first(state, witness)?;
                state
            }
            Writer::Absent => self.concatenation(id, witness)?,
        };
        self.known[at(id)] = Some(state);
        Ok(state)
    }

    /// Requires that a state is the first of those that a value was appended to.
    fn first(&mut self, state: State, witness: usize) -> Result<(), Stop> {
        self.occurs(state, witness);
        if self.appends(state) {
            let absent = self.state(ABSENT, witness)?;
            self.link(state, absent, witness)?;
        }
        Ok(())
    }

    fn concatenation(&mut self, id: ValueId, witness: usize) -> Result<State, Stop> {
        let never = |tracer: &Self| tracer.never(id, witness);
        let parts = if self.table.appends { self.table.take_apart(id) } else { None };
        let mut last = None;
        for part in parts.unwrap_or_default() {
            let state = match self.table.writer(part) {
                Writer::Several => return Err(Stop::Ambiguous),
                Writer::One(state) => state,
                Writer::Absent => return Err(never(self)),
            };
            match last {
                None => self.first(state, witness)?,
                Some(last) if self.appends(state) => self.link(state, last, witness)?,
                Some(_) => return Err(never(self)),
            }
            last = Some(state);
        }
        last.ok_or_else(|| never(self))
    }

    fn appends(&self, state: State) -> bool {
        self.items.get(state).is_some_and(|item| matches!(item.action, Action::Append(_)))
    }

    fn occurs(&mut self, state: State, observer: usize) {
        if !core::mem::replace(&mut self.origins.occurs[state], true) {
            self.origins.observer[state] = Some(observer);
            self.found.push(state);
        }
    }

    /// Requires that `state` directly follows `before`, as `witness` shows.
    fn link(&mut self, state: State, before: State, witness: usize) -> Result<(), Stop> {
        self.occurs(state, witness);
        match self.origins.before[state] {
            None => {
                self.origins.before[state] = Some(before);
                self.origins.witness[state] = witness;
                Ok(())
            }
            Some(other) if other == before => Ok(()),
            Some(_) => {
                let call = self.items[state].call;
                let first = self.origins.witness[state];
                let one = self.items[first].call;
                let two = self.items[witness].call;
                let why = format!("#{one} and #{two} saw different values right before #{call}");
                Err(Stop::conflict(&self.origins.with_context(&[state, first, witness]), why))
            }
        }
    }

    /// Reports that no operations can have produced the value that `witness` observed.
    fn never(&self, id: ValueId, witness: usize) -> Stop {
        let item = &self.items[witness];
        let value: Option<&Value> = match (item.action, item.outcome) {
            (_, Outcome::Read(seen) | Outcome::Mismatch(seen)) => seen.as_ref(),
            (Action::Cas { expected, .. } | Action::DeleteIf { expected }, _) => expected.as_ref(),
            (Action::Get | Action::Put(_) | Action::Append(_) | Action::Delete, _) => None,
        };
        let what = if id == ABSENT { None } else { value };
        let why = format!("#{} found {}, which the key can never have held", item.call, held(what));
        Stop::conflict(&self.origins.with_context(&[witness]), why)
    }
}
