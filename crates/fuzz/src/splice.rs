//! The strategy `splice`: appends the end of one scenario to the beginning of another, removes, repeats and
//! moves steps, and changes an option.
//!
//! This changes the scenario, not the random draws behind it, so the remaining steps keep their meaning.
//! Steps that damage disks or break Raft's fault model are removed, because only their own strategy knows
//! which of them may be combined.

use crate::swarm::MS;
use crate::{Strategy, aimed, priority, race, random_node, stream_for, swarm};
use seaworthy_scenario::{NodeKey, Predicate, Scenario, Sleep, Step, Target};
use sim_core::{Latency, RandomStream, Ratio, Span};

/// The strategies that draw the scenarios to combine.
const PARENTS: [fn(u64, Option<u16>) -> Scenario; 4] = [swarm::draw, priority::draw, race::draw, aimed::draw];

/// A scenario with this many pins gets no more. Repeated splicing would otherwise accumulate them without
/// bound.
const PINS_MAX: usize = 100;

/// Draws the scenario of a seed.
#[must_use]
pub(super) fn draw(seed: u64, nodes: Option<u16>) -> Scenario {
    let mut stream = stream_for(seed, "splice");
    let mut parent = || {
        let draw = *stream.pick(&PARENTS);
        draw(stream.bits(), nodes)
    };
    let one = parent();
    let other = parent();
    combine(seed, &mut stream, one, other)
}

/// Combines and varies two scenarios, as the seed decides.
#[must_use]
pub fn splice(seed: u64, one: &Scenario, other: &Scenario) -> Scenario {
    combine(seed, &mut stream_for(seed, "splice of two"), one.clone(), other.clone())
}

fn combine(seed: u64, stream: &mut RandomStream, mut scenario: Scenario, mut other: Scenario) -> Scenario {
    if other.nodes > scenario.nodes {
        // The larger cluster has all nodes that either scenario names.
        core::mem::swap(&mut scenario, &mut other);
    }
    scenario.seed = seaworthy_scenario::Seed(seed);
    if !scenario.origin.is_drawn() {
        scenario.origin = Strategy::Splice.origin().into();
    }

    let mut steps = core::mem::take(&mut scenario.steps);
    let mut tail = other.steps;
    if !stream.one_in(4) {
        steps.truncate(stream.index(steps.len() + 1));
        let begin = stream.index(tail.len() + 1);
        steps.append(&mut tail.split_off(begin));
    }

    // Limit the pins: a scenario may be the result of many combinations.
    if stream.one_in(3) && scenario.pins.len() < PINS_MAX {
        scenario.pins.append(&mut other.pins);
    }

    steps.retain(|step| is_possible(step, &scenario));
    let mut steps = varied(stream, steps, scenario.nodes);
    // Leave time for the effects of the last step.
    steps.push(Step::Sleep(Sleep::For(stream.span(MS(50), MS(500)))));

    scenario.steps = steps;
    switch(stream, &mut scenario);
    scenario
}

/// Returns whether a step is possible in this scenario.
fn is_possible(step: &Step, scenario: &Scenario) -> bool {
    let alone = match step {
        Step::Rot(_) | Step::MisdirectWrite(_) | Step::LieAboutFsync(_) | Step::Wipe(_) => false,
        // A node whose writes are held can never shut down cleanly.
        Step::Shutdown(_) => false,
        Step::StartClients(_) | Step::StopClients(_) => scenario.workload.is_some(),
        // Lease reads rely on clocks, so keep the clock settings that were drawn for them.
        Step::SetClock(_) => !scenario.raft.lease_reads,
        _ => true,
    };
    alone && step.blocks().into_iter().flatten().all(|step| is_possible(step, scenario))
}

/// Removes, repeats and moves some steps, and changes the length of some sleeps.
fn varied(stream: &mut RandomStream, steps: Vec<Step>, nodes: u16) -> Vec<Step> {
    let dropped_percent = stream.below(20);
    let doubled_percent = stream.below(10);
    let moved_percent = stream.below(15);
    let shifted_percent = stream.below(30);

    let mut varied = Vec::new();
    let mut happens = |percent: u64| stream.below(100) < percent;
    let mut draws = Vec::new();
    for _ in &steps {
        draws.push([
            happens(dropped_percent),
            happens(doubled_percent),
            happens(moved_percent),
            happens(shifted_percent),
        ]);
    }

    for (mut step, [is_dropped, is_doubled, is_moved, is_shifted]) in steps.into_iter().zip(draws) {
        if is_dropped {
            continue;
        }
        if let Step::Sleep(Sleep::For(span)) = &mut step {
            if is_shifted {
                let tenths = stream.between(1, 25);
                *span = Span::from_nanos((span.nanos() / 10).max(1).saturating_mul(tenths));
            }
        } else if is_moved && nodes > 1 {
            let one = random_node(stream, nodes);
            let by = u16::try_from(stream.between(1, u64::from(nodes) - 1)).unwrap_or(1);
            swap(&mut step, one, (one + by) % nodes);
        }
        if is_doubled {
            varied.push(step.clone());
        }
        varied.push(step);
    }
    varied
}

/// Swaps two nodes in a step.
fn swap(step: &mut Step, one: u16, other: u16) {
    if let Step::If(condition) = step
        && let Predicate::Count(_) = condition.that
    {
        // Swap the condition and its steps together.
        for step in &mut condition.then {
            swap(step, one, other);
        }
    }
    if can_move(step) {
        for target in step.targets_mut() {
            swap_in(target, one, other);
        }
    }
}

fn swap_in(target: &mut Target, one: u16, other: u16) {
    match target {
        Target::Node(number) if *number == one => *number = other,
        Target::Node(number) if *number == other => *number = one,
        Target::List(items) => {
            for item in items {
                swap_in(item, one, other);
            }
        }
        Target::AllBut(inner) => swap_in(inner, one, other),
        _ => {}
    }
}

/// Returns whether a step means the same for another node. Other steps keep their nodes.
const fn can_move(step: &Step) -> bool {
    matches!(
        step,
        Step::Isolate(_)
            | Step::Crash(_)
            | Step::SlowDisk(_)
            | Step::Campaign(_)
            | Step::Propose(_)
            | Step::CrashAt(_)
            | Step::Kill(_)
            | Step::KillAt(_)
            | Step::Reconnect(_)
            | Step::Restart(_)
            | Step::Pause(_)
            | Step::Resume(_)
            | Step::HoldWrites(_)
            | Step::ReleaseWrites(_)
            | Step::HoldApplies(_)
            | Step::ReleaseApplies(_)
            | Step::Cut(_)
            | Step::Join(_)
            | Step::Hold(_)
            | Step::Release(_)
            | Step::SetLink(_)
            | Step::Partition(_)
    )
}

/// Changes one option, or none.
fn switch(stream: &mut RandomStream, scenario: &mut Scenario) {
    // Clocks and timeouts that were drawn without leases may break them.
    let allows_leases = scenario.clocks.is_empty()
        && scenario.node_options.values().all(|options| options.election_timeout.is_none())
        && !scenario.steps.iter().any(|step| matches!(step, Step::SetClock(_)));

    let raft = &mut scenario.raft;
    let own_quorums = scenario.node_options.values().any(|change| change.check_quorum.is_some());

    match stream.below(12) {
        0 => raft.noop_on_election = !raft.noop_on_election,
        1 => raft.pre_vote = !raft.pre_vote,
        2 if !own_quorums => {
            raft.check_quorum = !raft.check_quorum;
            raft.lease_reads = raft.check_quorum && stream.coin() && allows_leases;
        }
        3 => raft.entries_per_append = if raft.entries_per_append == 1 { 64 } else { 1 },
        4 => raft.snapshot_after = if raft.snapshot_after.is_none() { Some(2) } else { None },
        5 => scenario.network.duplicate = Ratio::from_percent(20),
        6 => scenario.storage.write = Latency::Uniform(Span::ZERO, MS(30)),
        7 => {
            let node = NodeKey(random_node(stream, scenario.nodes));
            scenario.node_options.remove(&node);
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{draw_by, run_seed};

    /// Even after many combinations, a scenario stays valid and does not grow without limit.
    #[test]
    fn combined_scenarios_are_valid_reproducible_and_bounded() {
        let mut scenario = draw(run_seed(3, 0), None);
        for index in 1..400 {
            let seed = run_seed(3, index);
            let other = draw_by(Strategy::Aimed, seed);
            let made = splice(seed, &scenario, &other);
            assert_eq!(made, splice(seed, &scenario, &other));
            assert_eq!(made.check(), Ok(()), "{seed:#x}");
            assert!(made.pins.len() < 2 * PINS_MAX && made.nodes == scenario.nodes.max(other.nodes));
            scenario = made;
        }
        assert!(scenario.pins.len() >= PINS_MAX);
    }
}
