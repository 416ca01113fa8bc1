//! Sets the initial clocks of a scenario.

use crate::observers::Cluster;
use seaworthy_scenario::{Drift, NodeKey, Periodic, Scenario};
use sim_core::{ClockChange, Fault, ProcessId};

pub(crate) fn set_up(sim: &mut Cluster<'_>, scenario: &Scenario, node: ProcessId) {
    let Some(clock) = scenario.clocks.get(&NodeKey(node.0)) else { return };
    let offset = clock.offset.map(|by| ClockChange::Ahead { by });
    for clock in offset.into_iter().chain(rate(clock.drift, clock.periodic)) {
        sim.inject(&Fault::SetClock { process: node, clock }).expect("the scenario was checked");
    }
}

/// Converts a rate of the scenario to a clock change of the simulator.
pub(crate) fn rate(drift: Option<Drift>, periodic: Option<Periodic>) -> Option<ClockChange> {
    let wander =
        |periodic: Periodic| ClockChange::Wander { ppm: periodic.amplitude.ppm(), period: periodic.period };
    drift.map(|drift| ClockChange::Drift { ppm: drift.ppm() }).or_else(|| periodic.map(wander))
}
