//! What a healed cluster has not achieved yet, and how to say it.

use super::Liveness;
use super::core::Core;
use crate::observers::state_of;
use seaworthy_record::record::Role;
use seaworthy_record::violation::{Property, Remarks, node_list};
use sim_core::ProcessId;

/// What is still missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pending {
    NoLeader,
    Rival(ProcessId),
    Down(ProcessId),
    Term(ProcessId, u64),
    Campaigning(ProcessId),
    Refused,
    Command,
    Joint,
    Removed,
    Log(ProcessId),
    Commit(ProcessId, u64),
    Applied(ProcessId, u64),
    State(ProcessId),
    Disk(ProcessId),
    Client(ProcessId),
    NotQuiet(u64),
    Deposed,
}

impl Liveness<'_, '_> {
    /// Describes what is missing now. `leader` is that of the highest term in the core.
    pub(super) fn obstacle(&self, pending: Pending, core: &Core, leader: Option<ProcessId>) -> String {
        let obstacle = match leader {
            Some(leader) => self.obstacle_under(pending, leader),
            // Such a node may have won an election, and not shown it.
            None if self.driver.kinds[core.nodes[0]].abilities().has_inferred_records => {
                "no node acts as the leader".to_string()
            }
            None => "no node leads".to_string(),
        };
        if core.nodes.len() == usize::from(self.driver.scenario.nodes) {
            return obstacle;
        }
        format!("{obstacle} (the check heals only a quorum: {})", node_list(&core.nodes))
    }

    fn obstacle_under(&self, pending: Pending, leader: ProcessId) -> String {
        let state = state_of(&self.driver.sim, leader);
        let name = format!("the leader (node {leader})");
        let term = state.term;
        let last = state.log.last_index();
        // Calls show only a part of a log, and nothing of a snapshot before it is restored.
        let node = self.driver.kinds[leader].declaration();
        let hides_log = !node.checks(Property::LogMatching) || !node.checks(Property::MonotonicDurableTerm);
        let applied = |node| state_of(&self.driver.sim, node).applied;

        match pending {
            Pending::Refused | Pending::Command if hides_log => {
                format!("{name} does not apply a new command")
            }
            Pending::Log(node) | Pending::Commit(node, _) | Pending::Applied(node, _)
                if hides_log && applied(node) != state.applied =>
            {
                format!(
                    "node {node} has applied up to index {}, but {name} up to index {}",
                    applied(node),
                    state.applied
                )
            }
            Pending::NoLeader | Pending::Deposed => {
                format!("a leader was deposed, and node {leader} leads term {term}")
            }
            Pending::Down(node) => format!("node {node} has stopped"),
            Pending::Rival(node) => {
                format!(
                    "node {leader} leads term {term}, but node {node} leads too, in term {}",
                    state_of(&self.driver.sim, node).term
                )
            }
            Pending::Term(node, own) => format!("node {node} is in term {own}, but {name} in term {term}"),
            Pending::Campaigning(node) => {
                let pre =
                    if state_of(&self.driver.sim, node).role == Role::PreCandidate { "pre-" } else { "" };
                format!("node {leader} leads term {term}, but node {node} is a {pre}candidate")
            }
            Pending::Refused => format!("{name} does not append a new command"),
            Pending::Command => format!(
                "{name} has not applied a new command: its log ends at index {last}, and it has committed up \
                 to index {}",
                state.commit
            ),
            Pending::Removed => format!("{name} has lost its vote, but does not step down"),
            Pending::Joint => format!("{name} has not left the joint configuration"),
            Pending::Log(node) => {
                format!(
                    "node {node} lacks the leader's log: {}",
                    self.driver.evaluator().how_logs_differ(node, leader)
                )
            }
            Pending::Commit(node, index) => {
                let behind = format!(
                    "node {node} has committed up to index {index}, but its log ends at index {last}"
                );
                let is_inferred = self.driver.evaluator().is_commit_inferred(node);
                if is_inferred { format!("{behind}; {}", Remarks::inferred_commit(node)) } else { behind }
            }
            Pending::Applied(node, index) => {
                format!("node {node} has applied up to index {index}, but committed up to index {last}")
            }
            Pending::State(node) => {
                format!("after index {last}, the state machine of node {node} differs from that of {name}")
            }
            Pending::Disk(node) => format!("node {node} has state in memory that is not durable"),
            Pending::Client(process) => {
                format!("client {} still waits for an answer", process.0 - self.driver.scenario.nodes)
            }
            Pending::NotQuiet(count) => {
                format!(
                    "the nodes still sent {count} message{} besides heartbeats",
                    if count == 1 { "" } else { "s" }
                )
            }
        }
    }
}
