//! Shrinks in phases, for a node that owns its timers.
//!
//! Its timers cannot be held, and it draws by its clock. So a failure needs its heartbeats, and a change that
//! moves one message draws the rest of the run again. The steps are therefore reduced first, while the seed
//! decides the messages. A candidate that passes may only have been unlucky, so when nothing more can go, all
//! are tried again with other seeds. What a bad network has done then becomes steps too, and is reduced in
//! the same way.

use super::plan::{Form, Plan, RecordedStall};
use super::reducer::Reducer;
use super::simplify::{Simplify, clients, groups, header, network, nodes, numbers, stalls, times, values};
use seaworthy_scenario::{End, Scenario};

/// The most events of a reproduction in which every delivery is a step. A longer one is harder to read than
/// its faults alone.
pub(super) const BY_HAND_MAX: u64 = 30;

/// The most steps of a reproduction that names a bad network's messages, unless it had as many without them.
/// A longer list of pins is harder to read than the network's settings.
const PINNED_MAX: usize = 20;

/// The number of candidates with other seeds after which the search gives up, if none of them fails. More
/// would shrink rarer failures, but all of them are wasted on a minimal plan.
const IDLE_MAX: u32 = 100;

/// What removes events, nodes and settings.
const REMOVE: &[Simplify] = &[
    header::coarse,
    nodes::fewer,
    Reducer::minimise,
    clients::as_steps,
    network::fewer_pins,
    stalls::earlier,
    header::fine,
    values::together,
];

/// The same, as far as it is worth a round with other seeds.
const REMOVE_BY_LUCK: &[Simplify] = &[header::coarse, header::reset, nodes::fewer, Reducer::minimise];

/// What makes the rest easier to read.
const POLISH: &[Simplify] = &[
    stalls::earlier,
    times::rounded,
    values::simpler,
    numbers::lower_counts,
    network::simpler_pins,
    Reducer::minimise,
];

/// Simplifies a plan with the budget that is allowed now, and leaves a part of it for checking the result.
pub(super) fn shrink(reducer: &mut Reducer, plan: &mut Plan, stalls: &[RecordedStall]) {
    let began = reducer.budget.events;
    let all = reducer.budget.left();
    // The two removal phases get most of the budget, because they also make later candidates cheaper. What a
    // phase leaves goes to the next one.
    let allow_until = |reducer: &mut Reducer, percent: u64| {
        reducer.budget.allow((began + all / 100 * percent).saturating_sub(reducer.budget.events));
    };

    allow_until(reducer, 45);
    remove(reducer, plan);

    allow_until(reducer, 70);
    if plan.form == Form::Timed
        && let Some(mut pinned) = network::with_pins(reducer, plan)
    {
        remove(reducer, &mut pinned);
        if pinned.events.len() <= PINNED_MAX.max(plan.events.len()) {
            *plan = pinned;
        }
    }

    reducer.is_cut_short = true;
    if plan.form != Form::ByHand || plan.events.len() as u64 <= BY_HAND_MAX {
        allow_until(reducer, 84);
        reducer.repeat(POLISH, plan);
        allow_until(reducer, 88);
        stalls::shorter_names(reducer, plan, stalls);
        allow_until(reducer, 94);
        reducer.finish(plan);
        reducer.is_cut_short = reducer.budget.is_spent();
    }

    allow_until(reducer, 100);
}

/// Removes what can go with the plan's own seed, and then with others.
fn remove(reducer: &mut Reducer, plan: &mut Plan) {
    groups::fewer(reducer, plan);
    reducer.repeat(REMOVE, plan);
    let mut since = reducer.budget.runs;
    while plan.form == Form::Timed
        && allows_enough_time(&plan.header)
        && reducer.budget.runs < since + IDLE_MAX
    {
        let before = reducer.budget.runs;
        reducer.tries_luck = true;
        let changed = reducer.try_each(REMOVE_BY_LUCK, plan);
        reducer.tries_luck = false;
        if changed {
            reducer.repeat(REMOVE, plan);
            since = reducer.budget.runs;
        } else if reducer.budget.runs == before {
            // Nothing is left to try, or the budget is spent.
            return;
        }
    }
}

/// Returns whether a correct cluster passes the end of a scenario with any seed: it allows 30 elections.
fn allows_enough_time(scenario: &Scenario) -> bool {
    let End::Live(live) = &scenario.end else { return true };
    live.within.is_none_or(|within| within >= scenario.raft.election_timeout.1.times(30))
}
