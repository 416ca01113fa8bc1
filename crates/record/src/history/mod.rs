//! Histories: the operations of clients, with their times and results.
//!
//! Owns the rules for valid histories. A process has one open call at a time, and a result must fit its call.
//! A call whose outcome is unknown never ends, so its client continues as a new process. The numbers of the
//! events decide their order, and times do not.
//!
//! `seaworthy-cli` reads a history from a file, and the simulator builds one call by call. Must not know how
//! a history is checked.

mod assumed;
mod initial;
mod model;
mod operation;
mod times;
mod value;

pub use assumed::Assumed;
pub use initial::initial_candidates;
pub use model::{Model, ModelKind};
pub use operation::{Action, Moment, Operation, OperationId, Outcome, asked, held};
pub use times::Disorder;
pub use value::{Value, edn_string};

use core::fmt;
use sim_core::VirtualTime;
use sim_core::order::sort_by_key;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

/// A valid history: each process has one open call at a time, and results fit their calls.
#[derive(Clone, Debug, Default)]
pub struct History {
    operations: Vec<Operation>,
    /// By process: its last call. Entries are never removed, because most processes call again.
    processes: BTreeMap<u64, LastCall>,
    last: u64,
    is_by_key: bool,
    /// Whether the values have types, as in Jepsen's histories.
    has_types: bool,
    leaves_open: LeavesOpen,
    /// Whether the user said that the keys had no value at first.
    begins_absent: bool,
    /// Whether some events have no time. Theirs is 0.
    lacks_times: bool,
    faults: Vec<(u64, String)>,
    is_fault_open: bool,
    /// The keys that have an initial value of their own.
    initial: BTreeMap<Value, Value>,
}

/// What a history leaves open, as Jepsen's do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LeavesOpen {
    /// The value of the keys at first: the test knows it, the history does not.
    pub initial: bool,
    /// What a read of null means.
    pub null: NullRead,
    /// Whether the file had versions, which are not checked.
    pub versions: bool,
}

/// What it means that a read returned null.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NullRead {
    /// The key had no value.
    #[default]
    Absent,
    /// The value is not known.
    Unknown,
    /// The history does not say which of the two it means.
    Either,
}

/// The last call of a process.
#[derive(Clone, Copy, Debug)]
struct LastCall {
    index: usize,
    state: CallState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CallState {
    Open,
    Returned,
    /// The result will never be known.
    GivenUp,
}

/// Why an event does not fit into a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misfit {
    /// The process calls again although its call at event `since` has not returned.
    Busy {
        /// The process.
        process: u64,
        /// The event of the open call.
        since: u64,
    },
    /// The process calls or returns although the outcome of its call at event `since` is unknown.
    Lost {
        /// The process.
        process: u64,
        /// The event of that call.
        since: u64,
    },
    /// The process returns without a call.
    NotCalled {
        /// The process.
        process: u64,
    },
    /// The result does not fit the call.
    WrongAnswer {
        /// The event of the call.
        since: u64,
        /// The name of the action.
        asked: &'static str,
    },
}

impl fmt::Display for Misfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Busy { process, since } => {
                write!(
                    f,
                    "process {process} has called already (#{since}): expected that call to return first"
                )
            }
            Self::Lost { process, since } => write!(
                f,
                "the outcome of the call of process {process} (#{since}) is unknown, so the call never ends: \
                 expected a new process id for what its client does next"
            ),
            Self::NotCalled { process } => {
                write!(f, "process {process} returns without a call: expected a call before")
            }
            Self::WrongAnswer { since, asked } => write!(f, "no answer to `{asked}` (#{since})"),
        }
    }
}

impl core::error::Error for Misfit {}

impl History {
    /// Creates an empty history whose keys begin with these values.
    #[inline]
    pub fn starting_with(initial: BTreeMap<Value, Value>) -> Self {
        Self { initial, ..Self::default() }
    }

    /// Returns the initial value of a key, if it has one of its own.
    #[inline]
    pub fn initial_of(&self, key: &Value) -> Option<&Value> {
        self.initial.get(key)
    }

    /// Leaves the outcomes of its own open calls unknown, and adds the calls that are open in `other`.
    pub fn take_over_calls(&mut self, other: &Self) {
        self.processes.clear();
        let mut open = Vec::from_iter(other.processes.keys().filter_map(|process| other.open_call(*process)));
        sort_by_key(&mut open, |(id, _)| *id);
        for (_, Operation { process, key, action, call, .. }) in open {
            self.number_next(call.number);
            self.call(*process, key.clone(), action.clone(), call.at).expect("a process has one open call");
        }
    }

    /// Sets that there is a register for each key, although the model may be a single register.
    pub const fn set_by_key(&mut self) {
        self.is_by_key = true;
    }

    /// Returns whether there is a register for each key, although the model may be a single register.
    #[inline]
    #[must_use]
    pub const fn is_by_key(&self) -> bool {
        self.is_by_key
    }

    /// Returns whether a check with `model` treats each key separately.
    #[inline]
    #[must_use]
    pub const fn separates_keys(&self, model: &Model) -> bool {
        self.is_by_key || matches!(model.kind, ModelKind::Kv)
    }

    /// Sets that values are compared as Clojure does.
    pub const fn set_has_types(&mut self) {
        self.has_types = true;
    }

    /// Returns whether values are compared as Clojure does, because the file was a history of Jepsen.
    #[must_use]
    pub const fn has_types(&self) -> bool {
        self.has_types
    }

    /// Sets what the history does not say.
    pub const fn set_leaves_open(&mut self, leaves_open: LeavesOpen) {
        self.leaves_open = leaves_open;
    }

    pub(crate) const fn leaves_open(&self) -> LeavesOpen {
        self.leaves_open
    }

    /// Returns whether the file had a version for each value, as Jepsen's test of etcd writes.
    /// Versions are not checked.
    #[must_use]
    pub const fn had_versions(&self) -> bool {
        self.leaves_open.versions
    }

    /// Sets that a null that was read means that the key had no value.
    /// This is the default except for Jepsen's registers.
    pub const fn take_null_as_absent(&mut self) {
        self.leaves_open.null = NullRead::Absent;
    }

    /// Sets that a null that was read means that the value is not known, so that such a read always fits.
    pub const fn take_null_as_unknown(&mut self) {
        self.leaves_open.null = NullRead::Unknown;
    }

    /// Returns whether neither the history nor its user says what a read of null means.
    #[must_use]
    pub fn leaves_null_open(&self) -> bool {
        self.leaves_open.null == NullRead::Either
    }

    /// Sets that the keys had no value at first, so that no other initial value is assumed or proposed.
    pub const fn take_keys_as_absent_at_first(&mut self) {
        self.leaves_open.initial = false;
        self.begins_absent = true;
    }

    /// Returns whether the user said that the keys had no value at first.
    pub const fn begins_absent(&self) -> bool {
        self.begins_absent
    }

    /// Returns the time to store for an event, which may have none.
    pub fn time_or_zero(&mut self, time: Option<VirtualTime>) -> VirtualTime {
        self.lacks_times |= time.is_none();
        time.unwrap_or(VirtualTime::ZERO)
    }

    pub(crate) fn is_timed(&self, moment: Moment) -> bool {
        !self.lacks_times || moment.at != VirtualTime::ZERO
    }

    /// Returns the history with other numbers for its events.
    /// `number` also gets whether the event is a return.
    pub(crate) fn renumbered(&self, number: impl Fn(Moment, bool) -> u64) -> Self {
        let mut history = self.clone();
        for Operation { call, end, .. } in &mut history.operations {
            call.number = number(*call, false);
            *end = end.map(|end| Moment { number: number(end, true), ..end });
        }
        history.operations.sort_unstable_by_key(|operation| operation.call.number);
        for (index, operation) in history.operations.iter().enumerate() {
            let state = if operation.end.is_some() { CallState::Returned } else { CallState::GivenUp };
            history.processes.insert(operation.process, LastCall { index, state });
        }
        history
    }

    /// Sets the key of an operation that named it only when it returned.
    pub fn name_key(&mut self, index: usize, key: Value) {
        self.operations[index].key = key;
    }

    /// Returns the operations in the order of their calls.
    #[inline]
    #[must_use]
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// Returns the events of Jepsen's nemesis, each with its number and its name.
    #[must_use]
    pub fn faults(&self) -> &[(u64, String)] {
        &self.faults
    }

    /// Adds an event of the nemesis, unless it is the second of its operation.
    pub fn add_fault(&mut self, number: u64, name: String) {
        self.is_fault_open = !self.is_fault_open || self.faults.last().is_none_or(|(_, last)| *last != name);
        if self.is_fault_open {
            self.faults.push((number, name));
        }
    }

    /// Sets the minimum number of the next event. Numbers only increase.
    #[inline]
    pub fn number_next(&mut self, number: u64) {
        self.last = self.last.max(number.saturating_sub(1));
    }

    /// Returns the open call of `process`, unless the process gave it up.
    #[inline]
    #[must_use]
    pub fn open_call(&self, process: u64) -> Option<(OperationId, &Operation)> {
        let called = self.processes.get(&process).filter(|called| called.state == CallState::Open)?;
        Some((OperationId(called.index), &self.operations[called.index]))
    }

    /// Adds a call of `process`.
    ///
    /// # Errors
    ///
    /// If the last call of the process has not returned.
    /// A client that gave up a call continues under a new process id.
    #[inline]
    pub fn call(
        &mut self,
        process: u64,
        key: Value,
        action: Action,
        at: VirtualTime,
    ) -> Result<OperationId, Misfit> {
        let index = self.operations.len();
        let called = LastCall { index, state: CallState::Open };
        match self.processes.entry(process) {
            Entry::Vacant(vacant) => {
                vacant.insert(called);
            }
            Entry::Occupied(mut last) => {
                let since = self.operations[last.get().index].call.number;
                match last.get().state {
                    CallState::Returned => *last.get_mut() = called,
                    CallState::Open => return Err(Misfit::Busy { process, since }),
                    CallState::GivenUp => return Err(Misfit::Lost { process, since }),
                }
            }
        }

        self.last += 1;
        let call = Moment { number: self.last, at };
        self.operations.push(Operation { process, key, action, call, end: None, outcome: Outcome::Unknown });
        Ok(OperationId(index))
    }

    /// Ends the call of `process`. After [`Outcome::Unknown`], the process cannot call again.
    ///
    /// # Errors
    ///
    /// If the process has no open call, or if the outcome does not fit the call.
    #[inline]
    pub fn end(&mut self, process: u64, outcome: Outcome, at: VirtualTime) -> Result<OperationId, Misfit> {
        let Some(called) = self.processes.get_mut(&process) else {
            return Err(Misfit::NotCalled { process });
        };
        let index = called.index;
        let operation = &mut self.operations[index];
        let since = operation.call.number;
        match called.state {
            CallState::Open => {}
            CallState::Returned => return Err(Misfit::NotCalled { process }),
            CallState::GivenUp => return Err(Misfit::Lost { process, since }),
        }

        let fits = match (&operation.action, &outcome) {
            (_, Outcome::Unknown | Outcome::Failed)
            | (Action::Get, Outcome::Read(_))
            | (Action::Cas { .. } | Action::DeleteIf { .. }, Outcome::Mismatch(_) | Outcome::Done)
            | (Action::Put(_) | Action::Append(_) | Action::Delete, Outcome::Done) => true,
            (_, Outcome::Read(_) | Outcome::Mismatch(_) | Outcome::Done) => false,
        };
        if !fits {
            return Err(Misfit::WrongAnswer { since, asked: operation.action.name() });
        }

        self.last += 1;
        if outcome == Outcome::Unknown {
            called.state = CallState::GivenUp;
        } else {
            called.state = CallState::Returned;
            operation.end = Some(Moment { number: self.last, at });
            operation.outcome = outcome;
        }
        Ok(OperationId(index))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const T: VirtualTime = VirtualTime::ZERO;

    #[test]
    fn a_process_has_one_call_at_a_time() {
        let mut history = History::default();
        history.call(1, "x".into(), Action::Get, T).unwrap();
        let busy = history.call(1, "x".into(), Action::Get, T);
        assert_eq!(busy, Err(Misfit::Busy { process: 1, since: 1 }));
        history.end(1, Outcome::Read(None), T).unwrap();
        history.call(1, "x".into(), Action::Get, T).unwrap();
        assert_eq!(history.operations().len(), 2);
        assert_eq!(history.operations()[1].call.number, 3);
    }

    #[test]
    fn a_process_cannot_call_after_a_lost_call() {
        let mut history = History::default();
        history.call(1, "x".into(), Action::Delete, T).unwrap();
        history.end(1, Outcome::Unknown, T).unwrap();
        let lost = Misfit::Lost { process: 1, since: 1 };
        assert_eq!(history.call(1, "x".into(), Action::Get, T), Err(lost));
        assert_eq!(history.end(1, Outcome::Done, T), Err(lost));
        assert!(history.operations()[0].end.is_none());
    }

    #[test]
    fn a_return_needs_a_matching_call() {
        let mut history = History::default();
        assert_eq!(history.end(1, Outcome::Done, T), Err(Misfit::NotCalled { process: 1 }));
        history.call(1, "x".into(), Action::Get, T).unwrap();
        let wrong = Misfit::WrongAnswer { since: 1, asked: "get" };
        assert_eq!(history.end(1, Outcome::Done, T), Err(wrong));
        assert_eq!(history.end(1, Outcome::Mismatch(None), T), Err(wrong));
        history.end(1, Outcome::Failed, T).unwrap();
        assert_eq!(history.end(1, Outcome::Failed, T), Err(Misfit::NotCalled { process: 1 }), "twice");
    }

    #[test]
    fn events_can_be_numbered_by_lines() {
        let mut history = History::default();
        history.number_next(7);
        history.call(1, "x".into(), Action::Get, T).unwrap();
        history.number_next(3);
        history.end(1, Outcome::Read(None), T).unwrap();
        let operation = &history.operations()[0];
        assert_eq!(operation.call.number, 7);
        assert_eq!(operation.end.map(|end| end.number), Some(8));
    }
}
