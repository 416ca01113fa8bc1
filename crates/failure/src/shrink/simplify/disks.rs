//! Replaces the history of a cluster that makes no progress with initial disks: what its nodes held when the
//! liveness check began.
//!
//! The new run knows nothing about roles, connections or pending messages, as if all nodes had crashed at
//! once. If the cluster still makes no progress, only the disks are at fault, and the scenario is as short as
//! it can be.

use crate::shrink::plan::{Form, Plan};
use crate::shrink::reducer::{Reducer, SEEDS};
use seaworthy_checker::cluster_state::{ClusterState, LogState, NodeState};
use seaworthy_record::record::{Hash64, MessageFacts, Note, Record};
use seaworthy_runner::Limits;
use seaworthy_runner::build::disks;
use seaworthy_scenario::{InitialEntry, InitialMembers, InitialSnapshot, InitialState, NodeKey, Scenario};
use sim_core::order::retain_values;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{Interest, Observer, ProcessId, Span, Stamp};
use std::collections::BTreeMap;

/// The state of the cluster before a record.
struct ClusterBefore {
    cluster: ClusterState,
    last: u64,
}

impl Observer<MessageFacts, Note> for ClusterBefore {
    fn interest(&self) -> Interest {
        ClusterState::INTEREST
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        if stamp.number < self.last {
            self.cluster.apply(stamp, record);
        }
    }
}

/// Returns a plan that begins with the state of the nodes at `ending`, when the liveness check began, and has
/// no events. Returns `None` if the cluster then makes progress. `limits` bound each run.
pub(crate) fn as_initial_state(
    reducer: &mut Reducer,
    scenario: &Scenario,
    ending: Stamp,
    limits: Limits,
) -> Option<Plan> {
    let mut cluster = ClusterState::new(scenario.nodes);
    for (node, disk) in disks::beginnings(scenario) {
        cluster.begin_with(node, disk);
    }
    let until = reducer.observe_run(scenario, ClusterBefore { cluster, last: ending.number })?;

    let nodes = &until.cluster.nodes;
    let in_memory = initial_states(scenario, nodes, in_memory);
    let on_disk = initial_states(scenario, nodes, on_disk);
    let who = [members(nodes), scenario.members.clone()];
    let mut candidates = Vec::new();
    for initial in [in_memory, on_disk] {
        for members in &who {
            let header =
                Scenario { initial: initial.clone(), members: members.clone(), ..without_events(scenario) };
            if !candidates.contains(&header) {
                candidates.push(header);
            }
        }
    }

    // The first candidate is random, and was decided before `ending`.
    candidates.into_iter().find_map(|header| {
        let plan = Plan { form: Form::Timed, header, events: Vec::new(), over: Span::ZERO };
        reducer.fails_with_some_seed(&plan, limits, SEEDS)
    })
}

/// Term, vote and log.
type PersistentState<'a> = (u64, Option<ProcessId>, &'a LogState);

/// Returns the state in memory, as if all writes were durable.
const fn in_memory(node: &NodeState) -> PersistentState<'_> {
    if node.up { (node.term, node.vote, &node.log) } else { on_disk(node) }
}

const fn on_disk(node: &NodeState) -> PersistentState<'_> {
    (node.durable.term, node.durable.vote, &node.durable.log)
}

/// Returns the scenario without its past, steps, faults and clients.
fn without_events(scenario: &Scenario) -> Scenario {
    Scenario {
        steps: Vec::new(),
        pins: Vec::new(),
        down: Vec::new(),
        clocks: BTreeMap::new(),
        workload: None,
        past: None,
        ..scenario.clone()
    }
}

/// Returns the initial state of each node. Commands get new names: only whether two are equal matters.
fn initial_states(
    scenario: &Scenario,
    nodes: &[NodeState],
    held: fn(&NodeState) -> PersistentState<'_>,
) -> States {
    let mut commands: BTreeMap<Hash64, usize> = BTreeMap::new();
    let mut states = BTreeMap::new();
    for (number, node) in (0..).zip(nodes) {
        let key = NodeKey(number);
        if node.life == 0 {
            // The node never started: it still has the initial state from the file.
            states.extend(scenario.initial.get(&key).map(|state| (key, state.clone())));
            continue;
        }

        let (term, vote, log) = held(node);
        let mut entry = |term: u64, command: Hash64| {
            let count = commands.len() + 1;
            let name = |number: &mut usize| format!("e{number}");
            let command = (command != Hash64::NOOP).then(|| name(commands.entry(command).or_insert(count)));
            InitialEntry { term, command }
        };
        let base_term = if log.base() > 0 { log.term_at(log.base()) } else { None };
        let state = InitialState {
            term: (term > 0).then_some(term),
            vote: vote.map(|vote| vote.0),
            snapshot: base_term.map(|term| InitialSnapshot { index: log.base(), term }),
            log: log.cells().map(|cell| entry(cell.term, cell.command)).collect(),
        };
        if state != InitialState::default() {
            states.insert(key, state);
        }
    }
    states
}

/// Returns the newest configuration in any log, if a cluster can begin with it.
fn members(nodes: &[NodeState]) -> Option<InitialMembers> {
    let latest = nodes.iter().max_by_key(|node| node.members_index).filter(|node| node.members_index > 0)?;
    let numbers = |list: &[ProcessId]| list.iter().map(|process| process.0).collect();
    let members = &latest.members;
    (!members.is_joint())
        .then(|| InitialMembers { voters: numbers(&members.voters), learners: numbers(&members.learners) })
}

/// The initial disks.
type States = BTreeMap<NodeKey, InitialState>;

/// Simplifies the initial disks: fewer entries on all disks and on each, lower terms, no commands.
pub(crate) fn simpler(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    if plan.header.initial.is_empty() {
        return false;
    }

    let mut changed = attempt(reducer, plan, low_terms);
    changed |= attempt(reducer, plan, without_commands);
    // Remove half of all logs, then a quarter, and so on down to single entries.
    for reduce_each_way in [without_first, without_last] {
        let mut by = end(&plan.header.initial).div_ceil(2);
        while by > 0 {
            let went = attempt(reducer, plan, |states| reduce_each_way(states, by));
            changed |= went;
            by = if went { by.min(end(&plan.header.initial)) } else { by / 2 };
        }
    }

    let once: [fn(&mut InitialState); 4] = [
        |state| *state = InitialState::default(),
        |state| state.vote = None,
        |state| state.term = None,
        |state| state.snapshot = None,
    ];
    let often: [fn(&mut InitialState); 2] = [
        |state| state.log.truncate(state.log.len() / 2),
        |state| {
            state.log.pop();
        },
    ];
    for key in plan.header.initial.keys().copied().collect::<Vec<_>>() {
        for change in once {
            changed |= attempt(reducer, plan, at(key, change));
        }
        for change in often {
            while attempt(reducer, plan, at(key, change)) {
                changed = true;
            }
        }
    }
    changed
}

/// Applies a change to one disk.
fn at(key: NodeKey, change: fn(&mut InitialState)) -> impl FnOnce(&mut States) {
    move |states| {
        if let Some(state) = states.get_mut(&key) {
            change(state);
        }
    }
}

/// Tries other disks. The first candidate is random, so other seeds are tried too.
fn attempt(reducer: &mut Reducer, plan: &mut Plan, change: impl FnOnce(&mut States)) -> bool {
    let mut candidate = plan.clone();
    change(&mut candidate.header.initial);
    retain_values(&mut candidate.header.initial, &|state| *state != InitialState::default());
    if candidate == *plan {
        return false;
    }
    let limits = reducer.limits;
    reducer.fails_with_some_seed(&candidate, limits, SEEDS).map(|done| *plan = done).is_some()
}

/// Returns the last index of all logs.
fn end(states: &States) -> u64 {
    states.values().map(|state| state.base() + state.log.len() as u64).max().unwrap_or(0)
}

/// Removes the first entries of all logs and renumbers the rest.
fn without_first(states: &mut States, count: u64) {
    for state in states.values_mut() {
        let of_log = usize::try_from(count.saturating_sub(state.base())).unwrap_or(usize::MAX);
        state.log.drain(..of_log.min(state.log.len()));
        state.snapshot =
            state.snapshot.and_then(|snapshot| up_to(snapshot, snapshot.index.checked_sub(count)?));
    }
}

/// Cuts all logs `count` entries before the end of the longest one.
fn without_last(states: &mut States, count: u64) {
    let last = end(states).saturating_sub(count);
    for state in states.values_mut() {
        let of_log = usize::try_from(last.saturating_sub(state.base())).unwrap_or(usize::MAX);
        state.log.truncate(of_log);
        state.snapshot = state.snapshot.and_then(|snapshot| up_to(snapshot, snapshot.index.min(last)));
    }
}

/// Returns the snapshot with another last index, or `None` for index 0.
fn up_to(snapshot: InitialSnapshot, index: u64) -> Option<InitialSnapshot> {
    (index > 0).then_some(InitialSnapshot { index, ..snapshot })
}

fn without_commands(states: &mut States) {
    for entry in states.values_mut().flat_map(|state| &mut state.log) {
        entry.command = None;
    }
}

/// Renumbers the terms from 1.
fn low_terms(states: &mut States) {
    let mut terms = SmallSet::new();
    each_term(states, |term| {
        terms.insert(*term);
    });
    let ranks = SmallMap::from_iter(terms.into_iter().filter(|term| *term > 0).zip(1..));
    each_term(states, |term| *term = ranks.get(term).copied().unwrap_or(0));
}

fn each_term(states: &mut States, mut change: impl FnMut(&mut u64)) {
    for state in states.values_mut() {
        let own = state.term.iter_mut().chain(state.log.iter_mut().map(|entry| &mut entry.term));
        for term in own.chain(state.snapshot.iter_mut().map(|snapshot| &mut snapshot.term)) {
            change(term);
        }
    }
}
