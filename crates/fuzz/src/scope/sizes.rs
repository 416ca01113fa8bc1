//! Keeps the sizes of commands, logs and snapshots within a scope.

use super::ScopeError;
use crate::walk::{for_each_step, retain_drills};
use seaworthy_scenario::{Drill, Propose, RaftOptions, Scenario, Step};

/// The size of the commands with which the drills `growth`, `restarts` and `round_trips` fill logs.
const DRILL_COMMAND_BYTES: u64 = 30_000;

/// The most messages that an old log or snapshot may need. More would use up the events of a run.
const PARTS_MAX: u64 = 200;

/// About the size of an old entry or session.
const ITEM_BYTES: u64 = 8;

/// Pads no command to more than `max` bytes, and removes the drills that would.
pub(super) fn limit_commands(scenario: &mut Scenario, max: u64) {
    let overload_bytes = scenario.raft.uncommitted_bytes.map_or(0, |bytes| (bytes / 4).max(32));
    retain_drills(scenario, |drill| match drill {
        Drill::Growth | Drill::Restarts | Drill::RoundTrips => DRILL_COMMAND_BYTES <= max,
        Drill::Overload => overload_bytes <= max,
        _ => true,
    });

    let max = u32::try_from(max).unwrap_or(u32::MAX);
    for_each_step(&mut scenario.steps, |step| {
        if let Step::Propose(propose) = step {
            limit_padding(propose, max);
        }
    });

    // An earlier command wrote this value.
    if let Some(past) = &mut scenario.past {
        past.bytes = past.bytes.min(max);
    }
}

fn limit_padding(propose: &mut Propose, max: u32) {
    if propose.bytes > Some(max) {
        let has_room = propose.commands().iter().all(|text| text.len() <= max as usize);
        propose.bytes = has_room.then_some(max);
    }
}

/// Adjusts the past of an old cluster to options that have replaced the `drawn` ones.
pub(super) fn adjust_past(scenario: &mut Scenario, drawn: &RaftOptions) -> Result<(), ScopeError> {
    let Some(past) = &mut scenario.past else { return Ok(()) };
    past.sessions = past.sessions.min(scenario.raft.sessions_max);

    let snapshot_bytes = u64::from(past.bytes) + ITEM_BYTES * u64::from(past.sessions);
    let parts = |raft: &RaftOptions| {
        let chunks = snapshot_bytes / u64::from(raft.snapshot_chunk);
        let batches = u64::from(past.entries) / entries_at_once(raft);
        chunks + batches
    };

    if parts(&scenario.raft) > parts(drawn).max(PARTS_MAX) {
        return Err(ScopeError::TightLimits);
    }

    Ok(())
}

/// Estimates how many entries a follower can take at once.
fn entries_at_once(raft: &RaftOptions) -> u64 {
    let limits = [
        raft.bytes_per_append.map(|bytes| bytes.div_ceil(ITEM_BYTES)),
        raft.in_flight_bytes.map(|bytes| bytes.div_ceil(ITEM_BYTES)),
        raft.apply_window.map(u64::from),
        raft.unapplied_entries,
    ];

    limits.into_iter().flatten().fold(raft.entries_per_append.into(), u64::min)
}
