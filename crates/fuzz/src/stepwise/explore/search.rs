//! The breadth-first search over the states that follow some start states.
//!
//! A state is first reached by a shortest path, so skipping it later loses nothing within the depth. Only its
//! hash and its last event are kept; a worker rebuilds it from its start state. Results are merged in order,
//! so threads cannot change them.
//!
//! There are no sleep sets. Events at different nodes commute for the nodes but not for the oracles, which
//! read the whole cluster: a commit is legal after another node's write and illegal before it. The hash shows
//! which orders are equivalent.

use super::event::NextEvent;
use super::origin::{Finding, Origin};
use super::state::State;
use super::{Bounds, Course, Start};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::Unavailable;
use seaworthy_runner::internals::{Executor, pair_hash};
use std::collections::BTreeMap;

/// The most states that one piece of work expands. Neighbours share most of their paths. Larger batches would
/// rebuild fewer states, but divide less evenly among threads.
const BATCH_MAX: usize = 64;

/// Calls the first function for each index below a count, on any threads. Passes the results to the second in
/// order, until that returns false.
pub type Spread<'a> = &'a dyn Fn(usize, &(dyn Fn(usize) -> Batch + Sync), &mut dyn FnMut(Batch) -> bool);

/// The [`Spread`] without threads.
pub fn one_by_one(count: usize, work: &(dyn Fn(usize) -> Batch + Sync), take: &mut dyn FnMut(Batch) -> bool) {
    (0..count).all(|index| take(work(index)));
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exploration {
    /// Why the search ended.
    pub ending: Ending,
    /// The number of events within which no branch has a violation, unless a start state has one.
    pub depth: u32,
    /// The number of distinct states.
    pub states: u64,
    /// The number of events that were tried.
    pub events: u64,
    /// The properties that were waived in some branches, each with its first reason.
    pub waived: Vec<(Property, String)>,
}

/// Why a search ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ending {
    /// It completed the depth of its bounds.
    Depth,
    /// No new state is left, so a greater depth would give the same result.
    Exhausted,
    /// It would need more states than its bounds allow.
    Budget,
    /// It found a violation. No branch within the bounds has one after fewer events.
    Violation(Box<Finding>),
    /// The same events gave two different states: a node is not deterministic.
    Diverged,
}

/// The last event on the way to a state.
#[derive(Clone, Copy)]
struct Link {
    /// The index of the previous state in the previous level.
    parent: u32,
    /// The index among the events of that state. For a start state, the index of its origin.
    choice: u32,
    /// The hash of the state, shortened. It shows whether the state was rebuilt correctly.
    check: u32,
}

/// The successors of some states.
#[derive(Default)]
pub struct Batch {
    /// Each with its hash and its number of interventions.
    successors: Vec<(Link, u128, u8)>,
    events: u64,
    waived: Vec<(Property, String)>,
    stop: Option<Stop>,
}

enum Stop {
    Budget,
    Diverged,
    /// The path begins with the index of the origin.
    Violation(Vec<u32>, Violation),
}

const fn shortened(hash: u128) -> u32 {
    (hash >> 96) as u32
}

fn add_waived(all: &mut Vec<(Property, String)>, more: &[(Property, String)]) {
    for waived in more {
        if all.iter().all(|(property, _)| *property != waived.0) {
            all.push(waived.clone());
        }
    }
}

/// The paths to all states that were found.
pub(super) struct Tree<'a> {
    origins: &'a [Origin],
    bounds: &'a Bounds,
    /// By depth, in the order of the paths.
    levels: Vec<Vec<Link>>,
}

/// Searches from some moments of a run. Calls `completed` with each finished depth and the number of states.
///
/// # Errors
///
/// If the scenario names a node or an injected bug that this build does not have, or if the node's program
/// does not start.
pub fn search(
    course: &Course<'_>,
    starts: &[Start],
    bounds: &Bounds,
    spread: Spread<'_>,
    completed: &mut dyn FnMut(u32, u64),
) -> Result<Exploration, Unavailable> {
    let origins =
        starts.iter().map(|start| Origin::at_end_of(course.until(start))).collect::<Result<Vec<_>, _>>()?;
    let exploration = Tree::new(&origins, bounds).grow(spread, completed)?;
    for origin in origins {
        origin.point.kinds.check_available()?;
    }
    Ok(exploration)
}

impl<'a> Tree<'a> {
    pub(super) const fn new(origins: &'a [Origin], bounds: &'a Bounds) -> Self {
        Self { origins, bounds, levels: Vec::new() }
    }

    /// Adds levels until the search ends.
    pub(super) fn grow(
        &mut self,
        spread: Spread<'_>,
        completed: &mut dyn FnMut(u32, u64),
    ) -> Result<Exploration, Unavailable> {
        // By hash: the fewest interventions with which the state was reached.
        let mut seen: BTreeMap<u128, u8> = BTreeMap::new();
        let mut level = Vec::new();
        let mut waived = Vec::new();
        let mut stop = None;
        for (choice, origin) in (0u32..).zip(self.origins) {
            add_waived(&mut waived, origin.waivers());
            if let Some(violation) = &origin.violation {
                stop = Some(Stop::Violation(vec![choice], violation.clone()));
                break;
            }
            let own = origin.state().hash();
            seen.insert(pair_hash(choice, own), 0);
            level.push(Link { parent: 0, choice, check: shortened(own) });
        }

        let mut depth = 0;
        let mut events = 0;
        let mut width = level.len();
        self.levels.push(level);
        let budget = self.bounds.states as usize;
        // Small batches for a small budget, so that little work is done beyond it.
        let size = (budget / 64).clamp(1, BATCH_MAX);

        while stop.is_none() && depth < self.bounds.depth && width > 0 {
            let mut level = Vec::new();
            let work = |index: usize| self.expand(index * size..width.min((index + 1) * size));
            spread(width.div_ceil(size), &work, &mut |batch| {
                events += batch.events;
                add_waived(&mut waived, &batch.waived);
                stop = batch.stop;
                for (link, hash, interventions) in batch.successors {
                    match seen.get(&hash) {
                        Some(fewest) if *fewest <= interventions => continue,
                        None if seen.len() >= budget => {
                            stop.get_or_insert(Stop::Budget);
                            break;
                        }
                        // With more interventions left, a known state has new branches.
                        _ => seen.insert(hash, interventions),
                    };
                    level.push(link);
                }
                stop.is_none()
            });

            width = level.len();
            self.levels.push(level);
            if stop.is_none() {
                depth += 1;
                completed(depth, seen.len() as u64);
            }
        }

        let ending = match stop {
            None if width == 0 => Ending::Exhausted,
            None => Ending::Depth,
            Some(Stop::Budget) => Ending::Budget,
            Some(Stop::Diverged) => Ending::Diverged,
            Some(Stop::Violation(path, violation)) => {
                let start = path[0] as usize;
                let finding = self.origins[start].finding(start, &path[1..], violation, self.bounds)?;
                Ending::Violation(Box::new(finding))
            }
        };
        let depth = if ending == Ending::Exhausted { self.bounds.depth } else { depth };
        Ok(Exploration { ending, depth, states: seen.len() as u64, events, waived })
    }

    /// Returns the index of the origin and of each event on the way to a state.
    fn path(&self, depth: usize, mut index: usize) -> Vec<u32> {
        let mut path = vec![0; depth + 1];
        for (choice, level) in path.iter_mut().zip(&self.levels).rev() {
            *choice = level[index].choice;
            index = level[index].parent as usize;
        }
        path
    }

    /// Returns the path to every state.
    #[cfg(test)]
    pub(super) fn paths(&self) -> impl Iterator<Item = Vec<u32>> {
        let levels = self.levels.iter().enumerate();
        levels.flat_map(move |(depth, level)| (0..level.len()).map(move |index| self.path(depth, index)))
    }

    /// Tries every event in some states of the last level.
    fn expand(&self, indexes: core::ops::Range<usize>) -> Batch {
        let mut batch = Batch::default();
        let mut trail = Trail::default();
        batch.stop =
            indexes.into_iter().try_for_each(|index| self.expand_one(index, &mut trail, &mut batch)).err();
        batch
    }

    fn expand_one(&self, index: usize, trail: &mut Trail<'a>, batch: &mut Batch) -> Result<(), Stop> {
        let depth = self.levels.len() - 1;
        let path = self.path(depth, index);
        let (state, executor) = trail.follow(&path, self.origins, self.bounds).ok_or(Stop::Diverged)?;
        let own = state.hash();
        if shortened(own) != self.levels[depth][index].check {
            return Err(Stop::Diverged);
        }

        let parent = u32::try_from(index).expect("a level has fewer than 2^32 states");
        let mut tried = Vec::new();
        for (choice, event) in (0..).zip(state.events(self.bounds)) {
            let mut if_ignored = None;
            if let NextEvent::Message { contents, is_copy, .. } = event {
                if tried.contains(&(contents, is_copy)) {
                    continue;
                }
                tried.push((contents, is_copy));
                if_ignored = Some(own.wrapping_sub(contents));
            }

            batch.events += 1;
            let mut next = state.clone();
            let verdict = next.advance(event, self.bounds, executor, &mut Vec::new());
            verdict.map_err(|violation| Stop::Violation([&path[..], &[choice]].concat(), violation))?;
            add_waived(&mut batch.waived, &next.waivers()[state.waivers().len()..]);

            let new = next.hash();
            // A message that changes nothing is as good as lost, and the state before it has every branch of
            // the one after it.
            if Some(new) != if_ignored {
                let link = Link { parent, choice, check: shortened(new) };
                batch.successors.push((link, pair_hash(path[0], new), next.interventions));
            }
            next.branch.discard();
        }
        Ok(())
    }
}

/// The states along the path that a worker followed last, each with the choice that led to it.
#[derive(Default)]
struct Trail<'a> {
    states: Vec<(u32, State<'a>)>,
    executor: Option<Executor<'a>>,
}

impl<'a> Trail<'a> {
    /// Rebuilds the state at the end of a path. Returns `None` if the path can no longer be followed.
    fn follow(
        &mut self,
        path: &[u32],
        origins: &'a [Origin],
        bounds: &Bounds,
    ) -> Option<(&State<'a>, &mut Executor<'a>)> {
        let shared = self.states.iter().zip(path).take_while(|((old, _), new)| old == *new).count();
        for (_, state) in self.states.drain(shared..) {
            state.branch.discard();
        }
        if shared == 0 {
            let origin = &origins[path[0] as usize];
            self.states.push((path[0], origin.state()));
            self.executor = Some(origin.executor());
        }

        let executor = self.executor.as_mut()?;
        for choice in &path[self.states.len()..] {
            let mut state = self.states.last()?.1.clone();
            let event = *state.events(bounds).get(*choice as usize)?;
            state.advance(event, bounds, executor, &mut Vec::new()).ok()?;
            self.states.push((*choice, state));
        }
        Some((&self.states.last()?.1, executor))
    }
}
