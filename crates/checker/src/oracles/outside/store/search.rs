//! Searches depth first for an order of steps that each read and write several keys.
//!
//! A step can come next if no other one has ended before it began or has a lower rank, and if it finds what
//! it has read. So ranks leave no choice. Without them, these rules keep the search small, and exact:
//!
//! - A step that only reads comes as soon as it fits.
//! - A value is not overwritten while a step must still read it, unless it can be written again.
//! - The only write of a value waits for the writes that have ended before a read of that value began.
//! - A *spare* write, which need not take effect, comes only just before a step that reads it.
//! - Only the step that ends first is tried, and the steps that can enable it or conflict with it. These are
//!   a stubborn set (Valmari 1990): all others can as well come later.

use super::model::Ranks;
use sim_core::order::{set_of, sort_by_key};
use std::collections::BTreeSet;

/// The most work of a search, besides [`WORK_PER_STEP`]. To place a step is one unit.
const WORK_MAX: usize = 400_000;
const WORK_PER_STEP: usize = 100;

/// To remember this many numbers is one unit too, so that the budget also bounds the memory.
const NUMBERS_PER_WORK: usize = 16;

/// An operation that has taken effect. It names the states of keys by their indexes.
pub(super) struct Step {
    pub(super) start: u64,
    pub(super) end: u64,
    pub(super) ranks: Ranks,
    pub(super) reads: Vec<usize>,
    pub(super) writes: Vec<usize>,
}

/// A value of a key, or its absence.
#[derive(Default)]
pub(super) struct State {
    pub(super) key: usize,
    /// The starts of its spare writes, in order.
    pub(super) spares: Vec<u64>,
}

/// What to order.
pub(super) struct Problem {
    /// In the order of their starts.
    pub(super) steps: Vec<Step>,
    /// The first ones are those of the absent keys, in the order of the keys.
    pub(super) states: Vec<State>,
    pub(super) keys: usize,
}

/// The result of a search.
pub(super) enum Found {
    Order,
    NoOrder(DeadEnd),
    Undecided,
}

/// The end of the order that gets furthest.
#[derive(Default)]
pub(super) struct DeadEnd {
    length: usize,
    /// The steps of which one would have to come next, and those for which they wait.
    pub(super) blocked: Vec<usize>,
    /// The state of each key there.
    pub(super) held: Vec<usize>,
}

/// A step in the order, with what it takes to remove it again.
struct Placed {
    step: usize,
    replaced: Vec<usize>,
    spares: Vec<usize>,
}

/// The steps that began before any step outside the order has ended.
struct Candidates {
    steps: Vec<usize>,
    /// The step that ends first, and its end.
    due: usize,
    deadline: u64,
}

/// Why a step cannot come next.
enum Obstacle {
    Step(usize),
    WriteOf(usize),
    ReadOf(usize),
}

/// The steps outside the order that use a state.
#[derive(Clone, Default)]
struct Demand {
    readers: usize,
    writers: usize,
    used_spares: usize,
    /// The start of its last reader, if it has only one writer.
    last_read: u64,
}

struct Search<'a> {
    problem: &'a Problem,
    order: Vec<Placed>,
    /// The state of each key after the order.
    held: Vec<usize>,
    demands: Vec<Demand>,
    /// The states that have spare writes, if each of those takes effect at most once.
    counted: Vec<usize>,
    /// The steps outside the order: by start, by end, by highest rank, and for each key its writers by end.
    open: BTreeSet<usize>,
    by_end: BTreeSet<(u64, usize)>,
    by_rank: BTreeSet<(u128, usize)>,
    writers: Vec<BTreeSet<(u64, usize)>>,
}

impl Problem {
    /// Searches for an order. With several keys, a spare write may take effect any number of times: that
    /// allows too much, but only for one key, whose own search is exact.
    pub(super) fn solve(&self) -> Found {
        let mut search = Search::new(self);
        let mut visited = BTreeSet::new();
        let mut furthest = DeadEnd::default();
        // The steps that are left to try, each with the length of the order that it extends.
        let mut choices = Vec::new();
        let mut work = 0;

        while let Some(candidates) = search.candidates() {
            work += 1;
            if work > WORK_MAX + WORK_PER_STEP * self.steps.len() {
                return Found::Undecided;
            }
            if search.place_reads(&candidates) {
                continue;
            }

            let length = search.order.len();
            let (mut next, blocked) = search.stubborn_set(&candidates);
            if next.is_empty() && length >= furthest.length {
                furthest = DeadEnd { length, blocked, held: search.held.clone() };
            }
            if next.len() > 1 {
                let point = search.point(&candidates);
                work += point.len() / NUMBERS_PER_WORK;
                if !visited.insert(point) {
                    next.clear();
                }
            }

            choices.extend(next.into_iter().rev().map(|step| (length, step)));
            let Some((length, step)) = choices.pop() else { return Found::NoOrder(furthest) };
            search.shorten(length);
            search.place(step);
        }
        Found::Order
    }

    fn keys_of(&self, step: usize) -> impl Iterator<Item = usize> {
        let Step { reads, writes, .. } = &self.steps[step];
        reads.iter().chain(writes).map(|state| self.states[*state].key)
    }
}

impl<'a> Search<'a> {
    fn new(problem: &'a Problem) -> Self {
        let is_counted = |state: &usize| problem.keys == 1 && !problem.states[*state].spares.is_empty();
        let mut search = Self {
            problem,
            order: Vec::new(),
            held: (0..problem.keys).collect(),
            demands: vec![Demand::default(); problem.states.len()],
            counted: (0..problem.states.len()).filter(is_counted).collect(),
            open: BTreeSet::new(),
            by_end: BTreeSet::new(),
            by_rank: BTreeSet::new(),
            writers: vec![BTreeSet::new(); problem.keys],
        };
        for step in 0..problem.steps.len() {
            search.reopen(step);
        }

        for step in &problem.steps {
            for &state in &step.reads {
                let demand = &mut search.demands[state];
                if state >= problem.keys && demand.writers == 1 && problem.states[state].spares.is_empty() {
                    demand.last_read = step.start;
                }
            }
        }
        search
    }

    /// Returns `None` if the order is complete.
    fn candidates(&self) -> Option<Candidates> {
        let &(deadline, due) = self.by_end.first()?;
        let begun = self.open.iter().copied().take_while(|step| self.problem.steps[*step].start < deadline);
        Some(Candidates { steps: begun.collect(), due, deadline })
    }

    /// Returns the states that a step has read, and that the keys do not have now.
    fn missing(&self, step: usize) -> impl Iterator<Item = usize> {
        let reads = self.problem.steps[step].reads.iter().copied();
        reads.filter(|state| self.held[self.problem.states[*state].key] != *state)
    }

    fn lower_ranked(&self, step: usize) -> Option<usize> {
        let &(rank, other) = self.by_rank.first()?;
        (rank < self.problem.steps[step].ranks.low).then_some(other)
    }

    /// Places the steps that only read and that fit. Returns whether there was one.
    fn place_reads(&mut self, candidates: &Candidates) -> bool {
        let length = self.order.len();
        for &step in &candidates.steps {
            let is_read = self.problem.steps[step].writes.is_empty();
            if is_read && self.lower_ranked(step).is_none() && self.missing(step).next().is_none() {
                self.place(step);
            }
        }
        self.order.len() > length
    }

    /// Returns the start of the next spare write of a state.
    fn next_spare(&self, state: usize) -> Option<u64> {
        self.problem.states[state].spares.get(self.demands[state].used_spares).copied()
    }

    fn obstacle(&self, index: usize, deadline: u64) -> Option<Obstacle> {
        if let Some(other) = self.lower_ranked(index) {
            return Some(Obstacle::Step(other));
        }
        let lacks_spare = |state: &usize| self.next_spare(*state).is_none_or(|start| start >= deadline);
        if let Some(state) = self.missing(index).find(lacks_spare) {
            return Some(Obstacle::WriteOf(state));
        }

        let step = &self.problem.steps[index];
        for state in self.missing(index).chain(step.writes.iter().copied()) {
            let key = self.problem.states[state].key;
            let old = self.held[key];
            let is_needed = self.demands[old].readers > usize::from(step.reads.contains(&old));
            if is_needed && self.demands[old].writers == 0 && self.next_spare(old).is_none() {
                return Some(Obstacle::ReadOf(old));
            }

            if let Some(&(end, other)) = self.writers[key].iter().find(|(_, other)| *other != index)
                && end < self.demands[state].last_read
            {
                return Some(Obstacle::Step(other));
            }
        }
        None
    }

    /// Returns the steps to try, the most promising first, and the blocked steps that they may enable.
    fn stubborn_set(&self, candidates: &Candidates) -> (Vec<usize>, Vec<usize>) {
        let steps = &self.problem.steps;
        let mut others = candidates.steps.clone();
        others.retain(|step| *step != candidates.due);
        let mut pending = vec![candidates.due];
        let mut enabled = Vec::new();
        let mut blocked = Vec::new();

        while let Some(step) = pending.pop() {
            // A write can be due before its start, if a read has shown its value too early.
            if steps[step].start >= candidates.deadline {
                blocked.push(step);
                continue;
            }

            let obstacle = self.obstacle(step, candidates.deadline);
            let keys = set_of(self.problem.keys_of(step));
            pending.extend(others.extract_if(.., |other| match obstacle {
                None => self.problem.keys_of(*other).any(|key| keys.contains(&key)),
                Some(Obstacle::Step(first)) => *other == first,
                Some(Obstacle::WriteOf(state)) => steps[*other].writes.contains(&state),
                Some(Obstacle::ReadOf(state)) => steps[*other].reads.contains(&state),
            }));
            match obstacle {
                None => enabled.push(step),
                Some(_) => blocked.push(step),
            }
        }

        if enabled.is_empty() {
            let awaited = blocked.iter().filter_map(|step| self.awaited(*step, candidates.deadline));
            blocked.extend(Vec::from_iter(awaited));
        }
        sort_by_key(&mut enabled, |step| (self.missing(*step).count(), steps[*step].end));
        (enabled, blocked)
    }

    /// Returns a step that must come before this one.
    fn awaited(&self, step: usize, deadline: u64) -> Option<usize> {
        let steps = &self.problem.steps;
        let mut others = self.open.iter().copied().filter(|other| *other != step);
        match self.obstacle(step, deadline)? {
            Obstacle::Step(other) => Some(other),
            Obstacle::ReadOf(state) => others.find(|other| steps[*other].reads.contains(&state)),
            Obstacle::WriteOf(_) => None,
        }
    }

    /// Returns all that decides how the order can go on. The values that no step will read are alike.
    fn point(&self, candidates: &Candidates) -> Vec<usize> {
        let held = self.held.iter().map(|state| if self.demands[*state].readers > 0 { state + 1 } else { 0 });
        let spares = self.counted.iter().map(|state| self.demands[*state].used_spares);
        held.chain(spares).chain(candidates.steps.iter().copied()).collect()
    }

    fn place(&mut self, index: usize) {
        let step = &self.problem.steps[index];
        let mut spares = Vec::from_iter(self.missing(index));
        let mut replaced = Vec::new();
        for &state in spares.iter().chain(&step.writes) {
            replaced.push(core::mem::replace(&mut self.held[self.problem.states[state].key], state));
        }

        spares.retain(|state| self.counted.contains(state));
        for &state in &spares {
            self.demands[state].used_spares += 1;
        }
        self.order.push(Placed { step: index, replaced, spares });

        self.open.remove(&index);
        self.by_end.remove(&(step.end, index));
        self.by_rank.remove(&(step.ranks.high, index));
        for &state in &step.reads {
            self.demands[state].readers -= 1;
        }
        for &state in &step.writes {
            self.demands[state].writers -= 1;
            self.writers[self.problem.states[state].key].remove(&(step.end, index));
        }
    }

    fn shorten(&mut self, length: usize) {
        for placed in self.order.split_off(length).into_iter().rev() {
            for state in placed.replaced.into_iter().rev() {
                self.held[self.problem.states[state].key] = state;
            }
            for state in placed.spares {
                self.demands[state].used_spares -= 1;
            }
            self.reopen(placed.step);
        }
    }

    fn reopen(&mut self, index: usize) {
        let step = &self.problem.steps[index];
        self.open.insert(index);
        self.by_end.insert((step.end, index));
        self.by_rank.insert((step.ranks.high, index));

        for &state in &step.reads {
            self.demands[state].readers += 1;
        }
        for &state in &step.writes {
            self.demands[state].writers += 1;
            self.writers[self.problem.states[state].key].insert((step.end, index));
        }
    }
}
