//! Decides whether a node may lose its disk without harm, because the cluster has removed it.
//!
//! A node that restarts without its data may vote and acknowledge against its earlier promises. That is
//! harmless if no quorum can count both its old and its new promises:
//!
//! 1. A configuration without the node is committed. If the node was added again, that happened after it
//!    stopped, so the new configurations count only its new promises.
//! 2. The earlier configurations in which it votes have no quorum of nodes that lack this removal. Every
//!    other node refuses a candidate or a leader that lacks it. This matters because a node with an empty
//!    disk starts in the first configuration.
//! 3. No node that lacks the removal is a leader or a candidate. It may hold votes and acknowledgements that
//!    others gave before they learned of the removal, so one more could complete its quorum.
//!
//! Source: Raft thesis §3.8, "Persisted state and server restarts", and §4.1.

use super::Judge;
use seaworthy_record::record::Role;
use sim_core::ProcessId;

impl Judge {
    /// Returns whether the cluster has removed a node that is down, and no longer relies on the contents of
    /// its disk. The caller must make sure that none of its promises is still in flight.
    ///
    /// The `absent` nodes stay down until `node` has the committed log again.
    /// `is_blank` says that it starts without a configuration, and receives none from before its removal.
    #[must_use]
    pub fn has_released_without(&self, node: ProcessId, absent: &[ProcessId], is_blank: bool) -> bool {
        let committed = &self.committed;
        let all = || committed.configurations();
        let mut removals = all().filter(|(index, members)| {
            !members.contains(node) && committed.members_at((*index).max(committed.base())) == Some(*members)
        });
        let Some((removal, _)) = removals.next_back() else { return false };

        let stopped = self.losses.configuration_at_stop.get(&node).copied().unwrap_or(0);
        if all().any(|(index, members)| removal < index && index <= stopped && members.contains(node)) {
            return false;
        }

        // An entry of an older term can still be overwritten (Raft Figure 8), unless one of the term that
        // committed it follows.
        let term = committed.committed_in(removal);
        let is_final = |index: &u64| committed.term_at(*index) >= term;
        let last = committed.last_index();
        let settled = (removal.max(committed.base())..=last).find(is_final).unwrap_or(last);
        let lacks_removal = |other: ProcessId| {
            let is_lost = other == node || self.losses.lost_disks.contains_key(&other);
            if absent.contains(&other) {
                return false;
            }
            self.cluster.node(other).is_some_and(|state| {
                is_lost || state.members_index < removal || !committed.agrees(&state.durable.log, settled)
            })
        };

        // A node that is down may resume its role when it starts.
        let may_count = |other: &ProcessId| {
            let state = &self.cluster.nodes[other.index()];
            let may_resume =
                state.durable.vote == Some(*other) && !self.losses.lost_disks.contains_key(other);
            if state.up { matches!(state.role, Role::Leader | Role::Candidate) } else { may_resume }
        };
        if self.cluster.those(|_| true).filter(may_count).any(|other| other != node && lacks_removal(other)) {
            return false;
        }

        !all().any(|(index, members)| {
            // A configuration with one voter matters only to that voter.
            let is_unused = is_blank && members.is_quorum(|voter| voter == node);
            index <= removal.max(stopped)
                && !is_unused
                && members.is_voter(node)
                && members.is_quorum(lacks_removal)
        })
    }

    /// Takes a node that is down for one that has never run. The old node keeps its share in past elections
    /// and commits, as if it had stayed down.
    pub(crate) fn replace_node(&mut self, node: ProcessId) {
        let old = self.cluster.replace(node);
        self.oracles.durability.retire(node, old.durable.log);
        self.oracles.durable_vote.forget(node);
        self.oracles.monotonic_durable_term.forget(node);
        self.oracles.config_safety.forget(node);
        self.oracles.message_sanity.forget(node);
    }

    /// Remembers which configurations existed when a node stopped.
    pub(super) fn note_stop(&mut self, node: ProcessId) {
        let last = self.committed.configurations().next_back().map_or(0, |(index, _)| index);
        if last > 0 {
            self.losses.configuration_at_stop.insert(node, last);
        }
    }
}
