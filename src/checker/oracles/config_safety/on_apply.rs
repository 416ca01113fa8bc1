//! Config safety for nodes that use a configuration only once it is applied, as etcd does.
//!
//! - A node uses only a committed configuration, the same one as other nodes for that entry.
//! - Its quorums overlap those of the configuration before it.
//! - A node that starts an election, or commits as leader, is at most one configuration behind its own log. With two, its
//!   quorum need not overlap that of a node that has applied both.
//!
//! Source: etcd-io/raft, README, "Implementation notes". An entry is known as a configuration once any node has applied it.

use super::overlap;
use crate::cluster_state::NodeState;
use crate::oracles::CommittedLog;
use crate::record::Members;
use sim_core::ProcessId;

pub(super) fn check_report(
    process: ProcessId,
    node: &NodeState,
    (index, members): (u64, &Members),
    covered: u64,
    committed: &CommittedLog,
) -> Result<(), String> {
    if index > node.commit {
        return Err(format!(
            "{process} uses the configuration at {index}, but has committed only up to {}",
            node.commit
        ));
    }
    // Snapshot consistency checks the configuration of a snapshot.
    let Some(prefix) = node.log.prefix_at(index).filter(|_| index > covered) else { return Ok(()) };
    match (committed.configuration(index, prefix), committed.members_at(index - 1)) {
        (Some(known), _) if known != members => {
            Err(format!("{process} has another configuration at {index} than the node that applied it first"))
        }
        (None, Some(before)) if before != members && !overlap(before, members) => Err(format!(
            "{process} applied a configuration at {index} that need not overlap with the one before"
        )),
        _ => Ok(()),
    }
}

pub(super) fn check_action(
    process: ProcessId,
    node: &NodeState,
    action: &str,
    committed: &CommittedLog,
) -> Result<(), String> {
    let index = node.members_index;
    match committed.configurations_in(&node.log, index).count() {
        0 | 1 => Ok(()),
        later => Err(format!(
            "{process} {action} with the configuration at {index}, but its log has {later} later ones"
        )),
    }
}
