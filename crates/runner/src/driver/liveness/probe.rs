//! Makes up a command, and finds it in the log of its leader, which may append it at once, later or never.

use crate::observers::{Cluster, state_of};
use seaworthy_record::record::Hash64;
use sim_core::ProcessId;

/// A command that a check proposes.
pub(crate) struct Probe {
    leader: ProcessId,
    /// The leader's commit index before the proposal.
    after: u64,
    command: Hash64,
}

impl Probe {
    /// Creates the probe of a command that is about to be proposed.
    pub(crate) fn new(sim: &Cluster<'_>, leader: ProcessId, command: &str) -> Self {
        Self { leader, after: state_of(sim, leader).commit, command: Hash64::of_command(command.as_bytes()) }
    }

    /// Returns the index of the command, if the leader has it in its log.
    pub(crate) fn index(&self, sim: &Cluster<'_>) -> Option<u64> {
        let log = &state_of(sim, self.leader).log;
        (self.after + 1..=log.last_index())
            .rfind(|index| log.get(*index).is_some_and(|cell| cell.command == self.command))
    }
}

/// Returns a command that no log contains.
pub(super) fn new_command(sim: &Cluster<'_>, attempt: u32) -> String {
    let seen = |command: &str| {
        let hash = Hash64::of_command(command.as_bytes());
        let nodes = &sim.observer().judge.cluster().nodes;
        let mut logs = nodes.iter().flat_map(|node| node.log.cells().chain(node.durable.log.cells()));
        logs.any(|cell| cell.command == hash)
    };
    let mut command = format!("seaworthy probe {attempt}");
    while seen(&command) {
        command.push('+');
    }
    command
}
