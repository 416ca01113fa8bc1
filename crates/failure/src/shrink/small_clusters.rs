//! Looks for small clusters that make no progress for the same reason. A short reproduction can hardly be
//! reduced further, but two nodes with one term on disk may show the same failure with less.

use super::plan::Plan;
use super::recorded::initial_size;
use super::reducer::Reducer;
use super::simplify::{members, nodes};
use seaworthy_runner::Limits;
use seaworthy_scenario::{Core, End, InitialEntry, InitialSnapshot, InitialState, NodeKey, Quorum, Seed};
use sim_core::RandomStream;
use sim_core::order::{map_of, retain_values};

/// The most clusters. Those that are not shorter are not run. They cost no budget, so the loop needs its own
/// bound.
const TRIES: u64 = 5_000;

/// Smaller reproductions are also tried with this many nodes, so that one can lag while another is down.
const NODES: u16 = 3;

/// Returns the shortest plan among small clusters that fails in the same way and is shorter than this one.
pub(super) fn cluster(reducer: &mut Reducer, plan: &Plan, limits: Limits) -> Option<Plan> {
    let mut shortest: Option<Plan> = None;
    for number in 0..TRIES {
        let base = shortest.as_ref().unwrap_or(plan);
        if size(base) <= 1 || reducer.budget.is_spent() {
            break;
        }
        let draws = &mut RandomStream::new(plan.header.seed.0, "small", number);
        let candidate = drawn(base, draws);
        if size(&candidate) < size(base)
            && let Some(done) = reducer.fails_within(&candidate, limits)
            && size(&done) < size(base)
        {
            shortest = Some(done);
        }
    }
    shortest
}

/// Counts the events, and the entries and snapshots on the initial disks.
fn size(plan: &Plan) -> u64 {
    plan.events.len() as u64 + initial_size(&plan.header)
}

/// Draws a plan with fewer nodes, voters and events, other disks, or another liveness check.
fn drawn(plan: &Plan, draws: &mut RandomStream) -> Plan {
    let mut plan = plan.clone();
    plan.header.seed = Seed(draws.bits());

    while plan.header.nodes > 2 && draws.one_in(3) {
        let gone = draws.below(u64::from(plan.header.nodes));
        plan = nodes::without(&plan, u16::try_from(gone).expect("there are no more nodes"));
    }
    if plan.header.nodes < NODES && draws.one_in(4) {
        plan.header.nodes = NODES;
        plan.header.members = None;
    }
    if draws.one_in(3) {
        let smaller = members::smaller(&plan.header);
        if !smaller.is_empty() {
            plan.header.members = Some(draws.pick(&smaller).clone());
        }
    }

    if !draws.one_in(3) {
        // A snapshot covers committed entries, so most nodes must have it.
        let has_snapshots = draws.one_in(3);
        let held = |node| (NodeKey(node), beginning(has_snapshots, draws));
        plan.header.past = None;
        plan.header.initial = map_of((0..plan.header.nodes).map(held));
        retain_values(&mut plan.header.initial, &|state| *state != InitialState::default());
    }

    if let End::Live(live) = &mut plan.header.end
        && draws.one_in(4)
    {
        live.core = Core::Quorum(Quorum::default());
    }

    // Keep no events, or a part.
    let quarters = draws.below(8).saturating_sub(4);
    plan.keep_quarters(quarters, draws);
    plan
}

/// Draws the initial state of a node: mostly empty, else a later term, a short log, or a snapshot.
fn beginning(has_snapshots: bool, draws: &mut RandomStream) -> InitialState {
    let mut state = InitialState::default();
    if has_snapshots {
        state.snapshot = (!draws.one_in(3)).then_some(InitialSnapshot { index: 1, term: 1 });
        return state;
    }
    match draws.below(5) {
        0 => state.term = Some(draws.between(1, 5)),
        1 => {
            let count = draws.between(1, 2);
            let term = draws.between(1, 2);
            state.log = (0..count).map(|_| InitialEntry { term, command: None }).collect();
        }
        _ => {}
    }
    state
}
