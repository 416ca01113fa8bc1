//! Makes the disks of an old cluster from the few numbers of its `past`.

use super::{first_membership, machine_options};
use crate::adapter::{self, Durable, Entry, HardState, LogIndex, Payload, Snapshot, Term, node_id};
use seaworthy_kv::{Command, Key, Machine, Operation, SessionId, Value};
use seaworthy_record::record::Hash64;
use seaworthy_scenario::{Past, Scenario};
use sim_core::ProcessId;
use std::sync::Arc;

/// Returns the disk of each initial member that is not empty.
pub(super) fn disks(scenario: &Scenario, past: &Past) -> Vec<(ProcessId, Durable)> {
    let membership = Arc::new(first_membership(scenario));
    let term = Term(past.term);
    let machine = machine(scenario, past);
    let snapshot = |index| {
        let mut machine = machine.clone();
        if index > machine.applied() {
            machine.apply(index, &[]);
        }
        let data = adapter::snapshot_bytes(Hash64::default(), &machine);
        Arc::new(Snapshot { index: LogIndex(index), term, membership: Arc::clone(&membership), data })
    };

    let disk = |node: ProcessId| {
        let (base, last) = Some(past.range_of(node.0)).filter(|(_, last)| *last > 0)?;
        let snapshot = (base > 0).then(|| snapshot(base));
        let entry = |index: u64| Entry::command(term, Payload::from(format!("past{index}").as_str()));
        let log = (base + 1..=last).map(entry).collect();
        let base = snapshot.as_ref().map_or_else(Default::default, |snapshot| (snapshot.index, term));
        Some((node, Durable { hard: HardState { term, vote: None }, snapshot, base, log }))
    };

    ProcessId::all(scenario.nodes)
        .filter(|node| membership.contains(node_id(*node)))
        .filter_map(disk)
        .collect()
}

/// Returns a state machine that has applied the commands for the value and the sessions.
fn machine(scenario: &Scenario, past: &Past) -> Machine {
    let mut machine = Machine::new(machine_options(&scenario.raft));
    let mut apply = |session, number, operation| {
        machine.apply(machine.applied() + 1, &Command { session, number, operation }.encode());
    };
    if past.bytes > 0 {
        // Not all alike, so that a part of a snapshot in the wrong place shows.
        let bytes: Vec<u8> = (0..=250).cycle().take(past.bytes as usize).collect();
        apply(SessionId::NONE, 0, Operation::OpenSession);
        apply(SessionId(1), 1, Operation::Put { key: Key(u32::MAX), value: Value::new(&bytes) });
        apply(SessionId(1), 2, Operation::CloseSession);
    }
    for _ in 0..past.sessions {
        apply(SessionId::NONE, 0, Operation::OpenSession);
    }
    machine
}
