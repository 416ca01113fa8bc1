//! Removes the excluded kinds of fault from a drawn scenario.

use super::{FaultKind, OF_QUORUM_ENDING, of_drill, of_reaction, of_step, of_trigger};
use crate::walk::{retain_drills, retain_steps};
use seaworthy_scenario::{Core, End, NetworkOptions, Reaction, Scenario, Step, Trigger};
use sim_core::order::retain_values;
use sim_core::{Bandwidth, Latency, Span};

/// A healthy link carries this many messages in a row within the shortest election timeout: 10ms each at the
/// default. Much slower links would cause timeouts, and so act as faults.
const MESSAGES_PER_TIMEOUT: u64 = 15;

/// A healthy disk completes this many writes in a row within the shortest election timeout. An answer can
/// wait for several writes, so a disk must be faster than a link.
const WRITES_PER_TIMEOUT: u64 = 100;

/// Removes the faults beyond Raft's model from a drawn scenario: all that lose or corrupt durable data.
///
/// `seaworthy fuzz` does so unless it has `--beyond-model`. Drills stay: they waive nothing.
///
/// # Panics
///
/// If the scenario nests steps in a way that no strategy draws.
#[must_use]
pub fn within_model(mut drawn: Scenario) -> Scenario {
    retain_within_model(&mut drawn);
    drawn
}

/// Does the same as [`within_model`], in place.
pub(crate) fn retain_within_model(scenario: &mut Scenario) {
    retain_steps(&mut scenario.steps, &mut |step| {
        let corrupts = matches!(step, Step::Rot(_) | Step::MisdirectWrite(_));
        !corrupts && !of_step(step).contains(&FaultKind::DataLoss)
    });
}

/// Keeps only the faults of these kinds.
pub(crate) fn retain(scenario: &mut Scenario, allowed: &[FaultKind]) {
    let allows = |needed: &[FaultKind]| needed.iter().all(|kind| allowed.contains(kind));

    retain_steps(&mut scenario.steps, &mut |step| {
        if let Step::Provoke(chain) = step {
            retain_choices(&mut chain.on, Trigger::USUAL, of_trigger, allows);
            retain_choices(&mut chain.with, Reaction::ALL, of_reaction, allows);
            if !allows(&[FaultKind::Operations]) {
                chain.administer.clear();
            }
        }
        allows(of_step(step))
    });
    scenario.pins.retain(|pin| allows(of_step(&Step::Pin(pin.clone()))));

    if !allows(&[FaultKind::Messages]) {
        repair_network(scenario);
    }
    if !allows(&[FaultKind::Disks]) {
        speed_up_disks(scenario);
    }
    if !allows(&[FaultKind::Disks, FaultKind::Crashes]) {
        remove_capacities(scenario);
    }
    if !allows(&[FaultKind::Crashes]) {
        scenario.down.clear();
    }
    if !allows(&[FaultKind::Clocks]) {
        scenario.clocks.clear();
    }
    if !allows(&[FaultKind::Membership]) {
        scenario.members = None;
    }

    retain_drills(scenario, |drill| allows(of_drill(drill)));
    let End::Live(live) = &mut scenario.end else { return };
    live.each_request &= allows(&[FaultKind::Membership]);
    if !allows(OF_QUORUM_ENDING) {
        live.core = Core::All;
        live.sustained = false;
    }
}

/// Keeps the allowed triggers or reactions of a chain. A list that loses all its faults gets all allowed
/// choices instead.
fn retain_choices<T: Copy>(
    choices: &mut Vec<T>,
    all: &[T],
    kinds_of: fn(T) -> &'static [FaultKind],
    allows: impl Fn(&[FaultKind]) -> bool,
) {
    let is_allowed = |choice: &T| allows(kinds_of(*choice));

    // An empty list stands for all choices.
    let drawn = if choices.is_empty() { all } else { &choices[..] };
    if drawn.iter().all(is_allowed) {
        return;
    }

    choices.retain(is_allowed);
    if choices.iter().all(|choice| kinds_of(*choice).is_empty()) {
        *choices = all.iter().copied().filter(is_allowed).collect();
    }
}

fn repair_network(scenario: &mut Scenario) {
    let timeout = scenario.raft.election_timeout.0;
    let latency = healthy(scenario.network.latency, timeout, MESSAGES_PER_TIMEOUT);

    scenario.network = NetworkOptions { latency, fifo: scenario.network.fifo, ..NetworkOptions::default() };
}

fn speed_up_disks(scenario: &mut Scenario) {
    let timeout = scenario.raft.election_timeout.0;
    let storage = &mut scenario.storage;

    storage.write = healthy(storage.write, timeout, WRITES_PER_TIMEOUT);
    storage.notice = healthy(storage.notice, timeout, WRITES_PER_TIMEOUT);
    storage.bandwidth = Bandwidth::UNLIMITED;
    storage.nodes.clear();
}

fn remove_capacities(scenario: &mut Scenario) {
    scenario.storage.capacity = None;
    retain_values(&mut scenario.storage.nodes, &|disk| {
        disk.capacity = None;
        !disk.is_empty()
    });
}

/// Returns `latency` if it always fits `count` times into `timeout`, else a latency that does.
fn healthy(latency: Latency, timeout: Span, count: u64) -> Latency {
    let longest = timeout.nanos().div_ceil(count);
    if latency.longest().nanos() <= longest {
        return latency;
    }

    Latency::Uniform(Span::from_nanos(longest.div_ceil(10)), Span::from_nanos(longest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clocks_drift_only_if_their_faults_are_allowed() {
        let text = r#"{ "name": "drift", "nodes": 3, "clocks": { "2": { "drift": "2%" } } }"#;
        let mut scenario = Scenario::parse("drift.json", text).unwrap();
        retain(&mut scenario, &[FaultKind::Clocks]);
        assert_eq!(scenario.clocks.len(), 1);
        retain(&mut scenario, &[FaultKind::Crashes]);
        assert!(scenario.clocks.is_empty());
    }

    #[test]
    fn a_disk_may_fill_only_if_nodes_may_also_crash() {
        let keeps_capacity = |allowed: &[FaultKind]| {
            let text = r#"{ "name": "small", "nodes": 3, "storage": { "capacity": 80000 }, "steps": [] }"#;
            let mut scenario = Scenario::parse("small.json", text).unwrap();
            retain(&mut scenario, allowed);
            scenario.storage.capacity.is_some()
        };
        assert!(keeps_capacity(&[FaultKind::Disks, FaultKind::Crashes]));
        assert!(!keeps_capacity(&[FaultKind::Disks]));
        assert!(!keeps_capacity(&[FaultKind::Crashes]));
    }
}
