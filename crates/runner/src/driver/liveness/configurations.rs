//! Checks that the nodes of a healed cluster use the configurations that their logs imply.
//!
//! The oracles compare the two only when a node reports a configuration, campaigns or commits as the leader.
//! A follower that keeps a truncated configuration does none of that. Nodes with the same log imply the same
//! configuration, so this check also makes them agree with each other.
//!
//! A node that no longer gets the log, such as a removed one, may be behind its own log. It must only have
//! given up the configurations that it has truncated.

use super::Liveness;
use super::core::Core;
use crate::driver::Halt;
use crate::observers::{Cluster, state_of};
use seaworthy_record::record::{Directive, Members};
use seaworthy_record::violation::{Facts, Mismatch, Property};
use sim_core::ProcessId;

/// A node whose configuration is not the one that its log implies.
struct Stale<'a> {
    node: ProcessId,
    implied: &'a Members,
    /// Whether it is only behind its log, and counts the same quorums.
    is_harmless: bool,
}

/// Returns such a node among `nodes`, if possible a harmful one. Those in `agreeing` have the leader's log.
fn stale<'a>(sim: &'a Cluster<'_>, nodes: &[ProcessId], agreeing: &[ProcessId]) -> Option<Stale<'a>> {
    let compare = |node: &ProcessId| {
        let state = state_of(sim, *node);
        let (index, implied) = sim.observer().judge.implied_configuration(*node)?;
        let is_behind = state.members_index < index;
        if !state.up || *implied == *state.members || (is_behind && !agreeing.contains(node)) {
            return None;
        }
        let has_same_voters =
            implied.voters == state.members.voters && implied.outgoing == state.members.outgoing;
        Some(Stale { node: *node, implied, is_harmless: is_behind && has_same_voters })
    };
    nodes.iter().filter_map(compare).min_by_key(|stale| stale.is_harmless)
}

impl Liveness<'_, '_> {
    /// Waits until each node of the core uses the configuration that its log implies. `agreeing` are the
    /// leader and the followers that have applied its whole log.
    pub(super) fn check_configurations(&mut self, core: &Core, agreeing: &[ProcessId]) -> Result<(), Halt> {
        // The configuration of a program is inferred from its log, so there is nothing to compare.
        let is_inferred = self.driver.kinds[core.nodes[0]].abilities().has_inferred_records;
        let is_settled = |sim: &Cluster<'_>| stale(sim, &core.nodes, agreeing).is_none();
        if is_inferred || self.driver.is_waived(Property::ConfigSafety) || is_settled(&self.driver.sim) {
            return Ok(());
        }

        // A node may change its configuration in a task of its own, after it has applied the entry.
        let deadline = self.driver.sim.now().after(self.leadership_min());
        self.driver.run_to(deadline, is_settled)?;

        let sim = &self.driver.sim;
        let Some(Stale { node, implied, is_harmless }) = stale(sim, &core.nodes, agreeing) else {
            return Ok(());
        };
        let state = state_of(sim, node);
        let mismatch = Some(Mismatch::of_configurations(&state.members, implied));
        match self.driver.failed(Some(node), Facts::StaleConfig { index: state.members_index, mismatch }) {
            Halt::Failed(note) if is_harmless && sim.observer().judge.is_lenient(node) => {
                self.driver.direct(Directive::Noted(*note));
                Ok(())
            }
            failure => Err(failure),
        }
    }
}
