//! Applies a caller's change to the drawn options, and adjusts the rest of the scenario to the result.

use super::{OptionsChange, ScopeError, sizes, validate};
use crate::timing::{self, Scale, Timed};
use crate::walk::{for_each_step, retain_drills, retain_steps};
use seaworthy_node::Declaration;
use seaworthy_scenario::{
    Drift, Drill, NodeKey, Periodic, Pin, RaftChange, RaftOptions, RestartWith, Scenario, Step,
};
use sim_core::Span;
use sim_core::order::retain_values;

/// An offset that leaves `provoke` room to set a clock back.
const CLOCK_OFFSET: Span = Span::from_secs(86_400);

/// Defines the functions that go through all options. The compiler reports one that is missing.
macro_rules! options {
    ($($option:ident)+) => {
        /// Returns the names of the options that differ.
        fn differences(one: &RaftOptions, other: &RaftOptions) -> Vec<&'static str> {
            let compared = [$((stringify!($option), one.$option != other.$option)),+];

            compared.into_iter().filter(|(_, differs)| *differs).map(|(name, _)| name).collect()
        }

        /// Returns the options of one node without those that `change` would replace.
        fn permitted(own: &RaftChange, shared: &RaftOptions, change: &OptionsChange) -> RaftChange {
            let before = shared.with(own);
            let after = changed(&before, change);

            RaftChange { $($option: if before.$option == after.$option { own.$option } else { None }),+ }
        }
    };
}

options! {
    heartbeat election_timeout noop_on_election entries_per_append pre_vote check_quorum lease_reads
    clock_drift_max forward_proposals step_down_on_removal priority bytes_per_append in_flight_messages
    in_flight_bytes uncommitted_bytes batch_delay snapshot_after snapshot_keep snapshot_chunk apply_delay
    apply_window catch_up_keep unapplied_entries transfer_on_shutdown
}

/// Changes the options of all nodes for the whole run.
pub(super) fn apply(
    scenario: &mut Scenario,
    change: &OptionsChange,
    node: Option<&Declaration>,
) -> Result<(), ScopeError> {
    let drawn = scenario.raft.clone();
    scenario.raft = resolve(&drawn, change);
    check(&scenario.raft, node)?;

    sizes::adjust_past(scenario, &drawn)?;
    adjust_node_options(scenario, &drawn, change);
    adjust_rolling_upgrade(scenario, change);

    if scenario.raft.election_timeout != drawn.election_timeout {
        adjust_times(scenario, &drawn);
    }
    if scenario.raft.lease_reads != drawn.lease_reads {
        adjust_reads(scenario);
    }
    if scenario.raft.lease_reads && !drawn.lease_reads {
        adjust_clocks_to_leases(scenario);
    }
    if scenario.raft.lease_reads || scenario.raft.clock_drift_max < drawn.clock_drift_max {
        limit_drift(scenario);
    }

    Ok(())
}

fn changed(raft: &RaftOptions, change: &OptionsChange) -> RaftOptions {
    let mut raft = raft.clone();
    change(&mut raft);
    raft
}

/// Returns the changed options. A trial shows which drawn options must make way for the change.
fn resolve(drawn: &RaftOptions, change: &OptionsChange) -> RaftOptions {
    let trial = changed(drawn, change);
    let by = Scale { from: drawn.election_timeout.0, to: trial.election_timeout.0 };
    let mut adjusted = drawn.clone();

    if trial.heartbeat == drawn.heartbeat {
        adjusted.heartbeat.scale(by);
    }
    if trial.batch_delay == drawn.batch_delay {
        adjusted.batch_delay.scale(by);
    }
    if trial.apply_delay == drawn.apply_delay {
        adjusted.apply_delay.scale(by);
    }

    // Leases need `check_quorum`. With these values, the change can set either one alone.
    if trial.lease_reads && !trial.check_quorum {
        adjusted.lease_reads = false;
        adjusted.check_quorum = true;
    }

    changed(&adjusted, change)
}

/// Checks that options are valid, let a correct cluster make progress, and are followed by the node.
fn check(raft: &RaftOptions, node: Option<&Declaration>) -> Result<(), ScopeError> {
    let mut bare = Scenario { raft: raft.clone(), ..Scenario::new("options", 1) };
    validate(&bare)?;

    // The scope cannot change the fixed timing of a program.
    if node.and_then(Declaration::fixed_timing).is_none() {
        check_timing(raft)?;
    }

    if let Some(node) = node {
        seaworthy_runner::adapt(&mut bare, node);
        let options = differences(raft, &bare.raft);
        if !options.is_empty() {
            return Err(ScopeError::UnsupportedOptions { node: node.name().to_owned(), options });
        }
    }

    Ok(())
}

fn check_timing(raft: &RaftOptions) -> Result<(), ScopeError> {
    let (shortest, longest) = raft.election_timeout;

    if shortest == longest {
        return Err(ScopeError::FixedElectionTimeout);
    }
    if raft.heartbeat.times(2) > shortest {
        return Err(ScopeError::SlowHeartbeat { heartbeat: raft.heartbeat, election_timeout: shortest });
    }

    Ok(())
}

/// Removes the options of single nodes that contradict the change, or that suit only the drawn options.
fn adjust_node_options(scenario: &mut Scenario, drawn: &RaftOptions, change: &OptionsChange) {
    let Scenario { raft, node_options, steps, .. } = scenario;
    let has_new_leases = raft.lease_reads && !drawn.lease_reads;

    let adjust = |own: &mut RaftChange| {
        if has_new_leases {
            own.check_quorum = None;
        }
        if has_new_leases || raft.election_timeout != drawn.election_timeout {
            own.election_timeout = None;
        }
        *own = permitted(own, raft, change);

        // The change may derive one option from another.
        let effective = raft.with(own);
        if changed(&effective, change) != effective {
            *own = RaftChange::default();
        }
    };

    for own in node_options.values_mut() {
        adjust(own);
    }
    retain_values(node_options, &|own| *own != RaftChange::default());

    for_each_step(steps, |step| {
        if let Step::RestartWith(RestartWith { raft: Some(own), .. }) = step {
            adjust(own);
        }
    });
}

/// Removes the drill that restarts nodes with other limits, unless the change leaves these limits free.
fn adjust_rolling_upgrade(scenario: &mut Scenario, change: &OptionsChange) {
    let is_free = |count, bytes| {
        let limits = RaftChange {
            entries_per_append: Some(count),
            in_flight_messages: Some(count),
            snapshot_chunk: Some(bytes),
            ..RaftChange::default()
        };
        permitted(&limits, &scenario.raft, change) == limits
    };

    let are_extremes_free = is_free(1, 1) && is_free(256, 1 << 20);
    if !are_extremes_free {
        retain_drills(scenario, |drill| drill != Drill::RollingUpgrade);
    }
}

/// Scales all times with the shortest election timeout, and keeps fixed timeouts within the new range.
fn adjust_times(scenario: &mut Scenario, drawn: &RaftOptions) {
    let (shortest, longest) = scenario.raft.election_timeout;
    timing::scale(scenario, Scale { from: drawn.election_timeout.0, to: shortest });

    for_each_step(&mut scenario.steps, |step| {
        if let Step::Pin(Pin::ElectionTimeout(pin)) = step {
            for delay in &mut pin.delays {
                *delay = (*delay).clamp(shortest, longest);
            }
        }
    });
}

/// Lets clients ask for lease reads exactly if nodes have leases.
fn adjust_reads(scenario: &mut Scenario) {
    let Some(workload) = &mut scenario.workload else { return };
    let reads = &mut workload.reads;

    if scenario.raft.lease_reads {
        reads.lease = reads.read_index + 1;
    } else {
        reads.read_index += reads.lease;
        reads.lease = 0;
    }
}

/// Removes the drawn clock jumps, which would waive the checks of reads. Allows those of `provoke`, which a
/// node must notice.
fn adjust_clocks_to_leases(scenario: &mut Scenario) {
    retain_steps(
        &mut scenario.steps,
        &mut |step| !matches!(step, Step::SetClock(clock) if clock.step.is_some()),
    );

    if scenario.steps.iter().any(|step| matches!(step, Step::Provoke(_))) {
        for node in 0..scenario.nodes {
            let clock = scenario.clocks.entry(NodeKey(node)).or_default();
            clock.offset = Some(CLOCK_OFFSET);
        }
    }
}

/// Keeps the rates of all clocks within `clock_drift_max`.
fn limit_drift(scenario: &mut Scenario) {
    let max = scenario.raft.clock_drift_max;
    let ppm_max = i32::try_from(max.ppm()).unwrap_or(i32::MAX);

    let limit = |drift: &mut Option<Drift>, periodic: &mut Option<Periodic>| {
        if let Some(drift) = drift {
            *drift = Drift::from_ppm(drift.ppm().clamp(-ppm_max, ppm_max));
        }
        if let Some(periodic) = periodic {
            periodic.amplitude = periodic.amplitude.min(max);
        }
    };

    for clock in scenario.clocks.values_mut() {
        limit(&mut clock.drift, &mut clock.periodic);
    }

    for_each_step(&mut scenario.steps, |step| {
        if let Step::SetClock(clock) = step {
            limit(&mut clock.drift, &mut clock.periodic);
        }
    });
}
