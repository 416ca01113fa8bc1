//! The state of all nodes at a moment, as one JSON document.

use crate::records::Records;
use seaworthy_checker::cluster_state::{ClusterState, DiskState, LogState, NodeState};
use seaworthy_record::record::{Record, SnapshotFacts};
use serde_json::{Value, json};
use sim_core::{ProcessId, Stamp};

/// Returns the state of all nodes after record `last`, or after the last record: role, term, vote, log,
/// commit index and so on in memory, and what is durable on disk. `disks` is the initial content.
#[must_use]
pub fn state(nodes: u16, lines: &[(Stamp, Record)], disks: &[(ProcessId, DiskState)], last: u64) -> Value {
    let mut cluster = Records::whole(nodes, lines).state_before(disks);
    let lines = &lines[..lines.partition_point(|(stamp, _)| stamp.number <= last)];
    for (stamp, record) in lines {
        cluster.apply(*stamp, record);
    }
    state_of(&cluster, lines.last().map(|(stamp, _)| *stamp))
}

/// Returns the state of all nodes in `cluster`, which includes the records up to `after`.
pub fn state_of(cluster: &ClusterState, after: Option<Stamp>) -> Value {
    let node = if cluster.is_opaque() { opaque_node } else { node };
    let nodes: Vec<Value> =
        (0..=u16::MAX).zip(&cluster.nodes).map(|(number, state)| node(ProcessId(number), state)).collect();
    json!({
        "schema_version": 1,
        "record": after.map(|stamp| stamp.number),
        "t": after.map(|stamp| stamp.at),
        "nodes": nodes,
    })
}

fn opaque_node(process: ProcessId, node: &NodeState) -> Value {
    json!({ "node": process, "up": node.up, "paused": node.paused, "life": node.life })
}

fn node(process: ProcessId, node: &NodeState) -> Value {
    json!({
        "node": process,
        "up": node.up,
        "paused": node.paused,
        "life": node.life,
        "role": node.role,
        "term": node.term,
        "vote": node.vote,
        "commit": node.commit,
        "applied": node.applied,
        "snapshot": node.snapshot.as_deref().map(snapshot),
        "members": *node.members,
        "members_index": node.members_index,
        "log": log(&node.log),
        "disk": {
            "term": node.durable.term,
            "vote": node.durable.vote,
            "snapshot": node.durable.snapshot.as_deref().map(snapshot),
            "log": log(&node.durable.log),
        },
    })
}

fn snapshot(facts: &SnapshotFacts) -> Value {
    json!({ "index": facts.index, "term": facts.term })
}

/// Returns the base of a log, and the term and command hash of each entry.
fn log(log: &LogState) -> Value {
    let entries: Vec<Value> =
        log.cells().map(|cell| json!({ "term": cell.term, "command": cell.command })).collect();
    json!({ "base": log.base(), "base_term": log.term_at(log.base()), "entries": entries })
}
