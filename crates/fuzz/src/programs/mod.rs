//! Changes what any strategy draws for a whole program. Knows only what the program declares.
//!
//! [`restrict`] keeps the draw to what is worth testing: its times follow the program's timeouts, and a
//! solution of a course gets only the course's faults. [`extend`] adds stalls and kills, and for any node
//! the settings, operations and drills that it names. Neither removes what a node cannot do: the runner's
//! `adapt` does that afterwards.

mod transfers;

use crate::insert::insert;
use crate::shares::Percent;
use crate::swarm::work::if_led;
use crate::timing::{self, Scale};
use crate::walk::{for_each_step, retain_steps};
use crate::{FaultKind, Strategy, backlog, duration, fault_kinds, random_node, stream_for};
use seaworthy_node::{Declaration, Feature, Program, Storage};
use seaworthy_scenario::{
    Administer, Connectivity, Core, Crash, CrashAt, Cut, Drill, End, Ends, Held, Hold, InitialMembers,
    KillAt, Name, Nodes, RaftOptions, Scenario, Sleep, StallRandomly, Step, StorageOptions, Target,
};
use sim_core::order::map_of;
use sim_core::{Latency, RandomStream, Ratio, Span};
use std::collections::BTreeMap;

/// The entries that stay in the log after a snapshot, in a run with a drill. With few of them, each lagging
/// follower would need a snapshot, and a correct node could fail the drill.
const DRILL_SNAPSHOT_KEEP: u64 = 1_000;

/// The longest timeout of a call. Some bugs need a call that outlasts an election.
const LONG_CALL: Percent = Percent(800);

/// Draws the setting that chooses between real parts and stand-ins, if the node has both.
pub(crate) fn parts(seed: u64, node: &Declaration) -> BTreeMap<String, String> {
    if node.real_parts().is_none() {
        return BTreeMap::new();
    }

    let (name, real) = Program::REAL_PARTS;
    let is_real = stream_for(seed, "parts").one_in(Program::REAL_PARTS_ONE_IN);
    map_of([(name.into(), if is_real { real } else { "stand_ins" }.into())])
}

/// Draws the size of the cluster, if the node does not suit every size. Courses test only odd ones.
pub(crate) fn size(seed: u64, node: &Declaration) -> Option<u16> {
    let sizes: &[u16] = if node.has_course_faults() { &[3, 3, 5] } else { &[3, 3, 3, 3, 4, 5, 5] };
    node.abilities().needs_three_voters.then(|| *stream_for(seed, "program size").pick(sizes))
}

/// Scales a drawn scenario to the fixed timeouts of a node, and keeps only the faults that it must survive.
pub(crate) fn restrict(scenario: &mut Scenario, node: &Declaration) {
    if let Some((_, timeout)) = node.fixed_timing() {
        let to = Span::from_nanos(timeout.min_ns);
        timing::scale(scenario, Scale { from: scenario.raft.election_timeout.0, to });
        scenario.raft.election_timeout = (to, Span::from_nanos(timeout.max_ns));
    }
    if node.has_course_faults() {
        retain_course_faults(scenario);
    }
    if Strategy::of_scenario(scenario) == Some(Strategy::Backlog) {
        backlog::restrict(scenario, node);
    }
}

/// Draws the additions that the abilities of a node allow. Most nodes get none.
pub(crate) fn extend(seed: u64, scenario: &mut Scenario, node: &Declaration) {
    let stream = |name| stream_for(seed, name);
    let abilities = node.abilities();

    if abilities.is_costly && node.has(Feature::Learners) {
        add_learners(&mut stream("learners"), scenario);
    }
    vary_settings(&mut stream("settings"), scenario, node);
    if abilities.storage == Storage::OwnFiles || abilities.has_sockets {
        add_kills(&mut stream("kills"), scenario);
    }
    add_operations(&mut stream("administer"), scenario, node);
    add_operations_to_chains(&mut stream("administer in chains"), scenario, node);
    add_drill(&mut stream("program drill"), scenario, node);
    add_requests(&mut stream("requests"), scenario, node);
    if abilities.can_stall {
        add_stalls(&mut stream("stalls"), scenario);
    }
    if abilities.is_costly && abilities.makes_calls && node.has(Feature::Transfer) {
        transfers::add_failed_transfers(&mut stream("failed transfers"), scenario);
    }
    if abilities.is_costly {
        limit_recovery(scenario);
    }
}

/// Keeps only crashes, partitions, and lost or late messages.
fn retain_course_faults(scenario: &mut Scenario) {
    fault_kinds::retain(scenario, &[FaultKind::Partitions, FaultKind::Messages, FaultKind::Crashes]);
    retain_steps(&mut scenario.steps, &mut |step| {
        let is_one_way = matches!(
            step,
            Step::Clog(_)
                | Step::Cut(Cut { ends: Ends::OneWay { .. }, .. })
                | Step::Hold(Hold { links: Held::OneWay { .. }, .. })
        );
        !is_one_way && !matches!(step, Step::Campaign(_) | Step::SetCrashMode(_))
    });

    let write = Latency::Constant(Span::from_micros(1));
    scenario.storage = StorageOptions { write, ..StorageOptions::default() };
    if let End::Live(live) = &mut scenario.end
        && let Core::Quorum(quorum) = &mut live.core
    {
        quorum.connectivity = Connectivity::Full;
    }
}

/// Leaves three voters in half of the larger clusters. A costly node has too few runs to get there by chance.
fn add_learners(stream: &mut RandomStream, scenario: &mut Scenario) {
    if scenario.nodes > 3 && scenario.past.is_none() && stream.coin() {
        let learners = (3..scenario.nodes).collect();
        scenario.members = Some(InitialMembers { voters: vec![0, 1, 2], learners });
    }
}

fn vary_settings(stream: &mut RandomStream, scenario: &mut Scenario, node: &Declaration) {
    let call_timeout = *stream.pick(&[None, None, Some(Percent(300)), Some(LONG_CALL)]);
    if node.abilities().makes_calls {
        scenario.program.call_timeout = call_timeout.map(|share| share.of_timeout(scenario));
    }

    for setting in node.settings() {
        if setting.values.len() > 1 && stream.coin() {
            let value = stream.pick(&setting.values[1..]);
            scenario.program.settings.insert(setting.name.clone(), value.clone());
        }
    }
}

/// Turns most crashes into kills, in half of the runs.
fn add_kills(stream: &mut RandomStream, scenario: &mut Scenario) {
    if stream.coin() {
        return;
    }

    let mut has_kill_in_write = false;
    for_each_step(&mut scenario.steps, |step| match step.clone() {
        Step::Crash(crash) if crash == Crash::of(crash.nodes.clone()) && !stream.one_in(3) => {
            *step = Step::Kill(Nodes { nodes: crash.nodes });
        }
        Step::CrashAt(CrashAt { node, operation, when, site, .. }) if !stream.one_in(3) => {
            *step = Step::KillAt(KillAt { node, operation, when, site });
            has_kill_in_write = true;
        }
        _ => {}
    });

    // What a kill leaves unsynced is at stake only until the next sync, so the power fails soon after it.
    for step in core::mem::take(&mut scenario.steps) {
        let loses_power = has_kill_in_write && matches!(step, Step::Restart(_)) && stream.one_in(3);
        scenario.steps.push(step);
        if loses_power {
            let delay = Percent::draw(stream, Percent(1)..=Percent(60));
            let soon = Step::Sleep(Sleep::For(delay.of_timeout(scenario)));
            scenario.steps.extend([soon, Step::Reboot(Nodes { nodes: Target::All })]);
        }
    }
}

/// Lets the chains call up to four of the node's operations at their triggers, in half of the runs.
fn add_operations_to_chains(stream: &mut RandomStream, scenario: &mut Scenario, node: &Declaration) {
    if node.operations().is_empty() || stream.coin() {
        return;
    }

    let mut names: Vec<Name> = node.operations().iter().filter_map(|name| name.parse().ok()).collect();
    stream.shuffle(&mut names);
    names.truncate(1 + stream.index(4));
    for_each_step(&mut scenario.steps, |step| {
        if let Step::Provoke(chain) = step {
            chain.administer.clone_from(&names);
        }
    });
}

/// Adds calls of up to three of the node's operations between the steps, in half of the runs.
fn add_operations(stream: &mut RandomStream, scenario: &mut Scenario, node: &Declaration) {
    if node.operations().is_empty() || stream.coin() {
        return;
    }

    let kinds: Vec<&String> = (0..stream.between(1, 3)).map(|_| stream.pick(node.operations())).collect();
    let mut groups = Vec::new();
    for _ in 0..stream.between(1, 8) {
        // The run reports an invalid name.
        let Ok(name) = stream.pick(&kinds).parse() else { continue };
        let any = Target::node(random_node(stream, scenario.nodes));
        let asked = if stream.coin() { Target::Leader } else { any };

        let step = Step::Administer(Administer { wait: false, ..Administer::of(name, asked.clone()) });
        groups.push(vec![if asked == Target::Leader { if_led(vec![step]) } else { step }]);
    }
    insert(stream, &mut scenario.steps, groups);
}

/// Ends a quarter of the runs that heal all nodes with one of the drills that the program declares.
fn add_drill(stream: &mut RandomStream, scenario: &mut Scenario, node: &Declaration) {
    let declared: Vec<Drill> =
        Drill::EACH.iter().copied().filter(|drill| node.drills().contains(&drill.to_string())).collect();
    let End::Live(live) = &mut scenario.end else { return };
    if declared.is_empty() || node.has(Feature::Drills) {
        return;
    }

    let has_same_options = scenario.node_options.is_empty()
        && !scenario.steps.iter().any(|step| matches!(step, Step::RestartWith(_)));
    live.drills.clear();
    if live.core == Core::All && has_same_options && stream.one_in(4) {
        live.drills.push(*stream.pick(&declared));
        // With tiny limits, a Raft may need a heartbeat for each entry, and a snapshot for each follower.
        scenario.raft.snapshot_keep = DRILL_SNAPSHOT_KEEP * u64::from(scenario.raft.snapshot_after.is_some());
        scenario.raft.entries_per_append = RaftOptions::default().entries_per_append;
    }
}

/// Ends half of the runs without a drill with each kind of request. The drills ask more of a node that
/// passes all of them.
fn add_requests(stream: &mut RandomStream, scenario: &mut Scenario, node: &Declaration) {
    let kinds = [Feature::Reads, Feature::ForwardProposals, Feature::ConfigurationChanges, Feature::Transfer];
    if let End::Live(live) = &mut scenario.end
        && kinds.iter().any(|kind| node.has(*kind))
        && !node.has(Feature::Drills)
    {
        let has_drill = live.drills.iter().any(|drill| node.drills().contains(&drill.to_string()));
        live.each_request = !has_drill && stream.coin();
    }
}

fn add_stalls(stream: &mut RandomStream, scenario: &mut Scenario) {
    let sites = Ratio::from_percent(*stream.pick(&[0, 3, 6, 12]));
    let longest = stream.pick(&[100, 500, 500].map(Percent)).of_timeout(scenario);
    if sites != Ratio::ZERO {
        scenario.steps.insert(0, Step::StallRandomly(StallRandomly::of(Target::All, sites, longest)));
    }
}

/// Gives a healed cluster 60 election timeouts, and twice as long as the faults have lasted, because a node
/// may retry less and less often. A bare quorum keeps the usual limit: perhaps only one node can win.
fn limit_recovery(scenario: &mut Scenario) {
    let within = duration::of_steps(scenario).times(2).plus(Percent(6_000).of_timeout(scenario));
    if let End::Live(live) = &mut scenario.end
        && live.core == Core::All
    {
        live.within = Some(within);
    }
}

#[cfg(test)]
mod tests;
