//! The search of Wing and Gong (1993) with Lowe's memory of configurations (2017), in steps that can be
//! counted and resumed.
//!
//! An operation can come next if no other one returned before it was called. A read that fits the current
//! value is executed at once and never undone, because it could come first in every order that follows.
//!
//! A write that never returned can be left out of any order, unless the next operation depends on it. So it
//! is executed only if such an operation can come next. Otherwise each timeout would double the work.

use crate::linear::part::{Item, NEVER};
use crate::linear::search::configs::{Configs, OperationSet};
use crate::linear::search::states::{Effect, StateId, States};
use seaworthy_record::history::Value;

/// An event in the list of those that are not executed yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Endpoint {
    Call(usize),
    Return(usize),
    /// The end of the list, which is a ring.
    Border,
}

/// An executed operation, with what is needed to undo it.
#[derive(Clone, Copy, Debug)]
struct UndoEntry {
    operation: usize,
    before: StateId,
    /// Whether there was no alternative.
    forced: bool,
}

/// The progress of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// The search is not finished.
    Open,
    /// Whether there is a linearization.
    Decided(bool),
}

/// A search on one key, which can be paused.
#[derive(Clone, Debug)]
pub(crate) struct Search<'h> {
    effects: Vec<Effect>,
    states: States<'h>,
    /// The ring of events in their order. The border is the first.
    events: Vec<Endpoint>,
    next: Vec<usize>,
    previous: Vec<usize>,
    /// By operation: its events. An operation without a return has the border.
    positions: Vec<(usize, usize)>,
    done: OperationSet,
    configs: Configs,
    state: StateId,
    taken: Vec<UndoEntry>,
    /// The number of operations that have returned and are not executed yet.
    missing: usize,
    /// The next event to look at.
    cursor: usize,
    /// Whether the configuration is new, so that reads come first.
    fresh: bool,
    progress: Progress,
    looks: u64,
}

/// The number of bytes of a state that count as one step.
const STEP_BYTES: u64 = 32;

/// The number of comparisons of effects that count as one step.
const STEP_COMPARISONS: u64 = 16;

const BORDER: usize = 0;

impl<'h> Search<'h> {
    /// Creates a search on `items`, which must be in the order of their calls.
    /// Remove irrelevant items first, or it takes long.
    pub(crate) fn new(items: &[Item<'h>], initial: Option<&Value>) -> Self {
        let mut states = States::new();
        let state = states.number(initial);
        let effects: Vec<Effect> = items.iter().map(|item| states.effect(item)).collect();

        let mut order: Vec<(u64, Endpoint)> = Vec::with_capacity(2 * items.len());
        for (index, item) in items.iter().enumerate() {
            order.push((item.call, Endpoint::Call(index)));
            if item.end != NEVER {
                order.push((item.end, Endpoint::Return(index)));
            }
        }
        order.sort_unstable_by_key(|(number, _)| *number);
        let events: Vec<Endpoint> =
            core::iter::once(Endpoint::Border).chain(order.into_iter().map(|(_, event)| event)).collect();

        let count = events.len();
        let mut positions = vec![(BORDER, BORDER); items.len()];
        for (at, event) in events.iter().enumerate() {
            match *event {
                Endpoint::Call(operation) => positions[operation].0 = at,
                Endpoint::Return(operation) => positions[operation].1 = at,
                Endpoint::Border => {}
            }
        }

        Self {
            effects,
            states,
            events,
            next: (0..count).map(|at| (at + 1) % count).collect(),
            previous: (0..count).map(|at| (at + count - 1) % count).collect(),
            positions,
            done: OperationSet::new(items.len()),
            configs: Configs::new(),
            state,
            taken: Vec::new(),
            missing: items.iter().filter(|item| item.end != NEVER).count(),
            cursor: BORDER,
            fresh: true,
            progress: Progress::Open,
            looks: 0,
        }
    }

    /// Returns the number of steps: events looked at, and bytes that appends produced.
    /// So the budget limits memory too.
    pub(crate) const fn steps(&self) -> u64 {
        self.looks + self.states.grown_bytes() / STEP_BYTES
    }

    /// Continues for about `more` steps, or until there is a verdict. It may go on to the next return.
    pub(crate) fn run(&mut self, more: u64) -> Progress {
        let limit = self.steps().saturating_add(more);
        while self.progress == Progress::Open && self.steps() < limit {
            if self.missing == 0 {
                self.progress = Progress::Decided(true);
            } else if self.fresh {
                self.take_reads();
            } else {
                self.look();
            }
        }
        self.progress
    }

    /// Searches for about `budget` steps.
    /// Returns the valid order that gets furthest, and the operation whose return ends it.
    pub(crate) fn furthest(&mut self, budget: u64) -> (Vec<usize>, Option<usize>) {
        // `shared` operations at the beginning of `best` are still executed, so only the others are copied.
        let mut best = Vec::new();
        let mut shared = 0;
        let mut reach = (0, 0);
        let mut blocked = None;

        while self.progress == Progress::Open && self.steps() < budget {
            if !self.fresh
                && let Endpoint::Return(operation) = self.events[self.cursor]
                && (self.cursor, self.taken.len()) > reach
            {
                best.truncate(shared);
                best.extend(self.taken[shared..].iter().map(|taken| taken.operation));
                shared = best.len();
                reach = (self.cursor, best.len());
                blocked = Some(operation);
            }
            self.run(1);
            shared = shared.min(self.taken.len());
        }

        match self.progress {
            Progress::Decided(true) => (self.taken.iter().map(|taken| taken.operation).collect(), None),
            Progress::Decided(false) | Progress::Open => (best, blocked),
        }
    }

    /// Executes all reads that fit. Then the configuration is either new, or known to lead nowhere.
    fn take_reads(&mut self) {
        let mut at = self.next[BORDER];
        // Removing a return makes the calls after it available, so the walk continues.
        while let Endpoint::Call(operation) = self.events[at] {
            self.looks += 1;
            if matches!(self.effects[operation], Effect::Sees(seen) if seen == self.state) {
                let before = self.state;
                self.take(UndoEntry { operation, before, forced: true });
                at = self.next[self.previous[at]];
            } else {
                at = self.next[at];
            }
        }
        self.looks += 1;

        if self.missing == 0 {
            return;
        }
        if self.configs.insert(&self.done, self.state) {
            self.cursor = self.next[BORDER];
            self.fresh = false;
        } else {
            self.back();
        }
    }

    /// Tries the event at the cursor as the next write.
    fn look(&mut self) {
        self.looks += 1;
        let Endpoint::Call(operation) = self.events[self.cursor] else { return self.back() };
        let after = self.states.write(self.state, self.effects[operation]);
        match after.filter(|after| self.has_returned(operation) || self.is_needed(operation, *after)) {
            None => self.cursor = self.next[self.cursor],
            Some(after) => {
                self.take(UndoEntry { operation, before: self.state, forced: false });
                self.state = after;
                self.fresh = true;
            }
        }
    }

    fn has_returned(&self, operation: usize) -> bool {
        self.positions[operation].1 != BORDER
    }

    /// Returns whether to try a write that never returned, and that leads to the state `after`.
    fn is_needed(&mut self, write: usize, after: StateId) -> bool {
        if after == self.state {
            return false;
        }

        let mut is_needed = false;
        let mut at = self.next[BORDER];
        let mut count = 0;
        while let Endpoint::Call(other) = self.events[at] {
            // Equal writes can take each other's place, so the first one stands for all.
            if other < write && !self.has_returned(other) && self.effects[other] == self.effects[write] {
                is_needed = false;
                break;
            }
            is_needed |= match self.effects[other] {
                Effect::Sees(found) | Effect::Replaces(found, _) => found == after,
                Effect::Appends(_) => other != write,
                Effect::Writes(_) | Effect::Never => false,
            };
            at = self.next[at];
            count += 1;
        }

        self.looks += count / STEP_COMPARISONS;
        is_needed
    }

    fn take(&mut self, taken: UndoEntry) {
        let (call, end) = self.positions[taken.operation];
        self.unlink(call);
        if end != BORDER {
            self.unlink(end);
            self.missing -= 1;
        }
        self.done.insert(taken.operation);
        self.taken.push(taken);
    }

    /// Undoes the last choice and tries the next one.
    fn back(&mut self) {
        while let Some(UndoEntry { operation, before, forced }) = self.taken.pop() {
            let (call, end) = self.positions[operation];
            if end != BORDER {
                self.link(end);
                self.missing += 1;
            }
            self.link(call);
            self.done.remove(operation);
            self.state = before;
            if !forced {
                self.cursor = self.next[call];
                self.fresh = false;
                return;
            }
        }
        self.progress = Progress::Decided(false);
    }

    fn unlink(&mut self, at: usize) {
        let previous = self.previous[at];
        let next = self.next[at];
        self.next[previous] = next;
        self.previous[next] = previous;
    }

    /// Puts back the event that was removed last.
    fn link(&mut self, at: usize) {
        let previous = self.previous[at];
        let next = self.next[at];
        self.next[previous] = at;
        self.previous[next] = at;
    }
}
