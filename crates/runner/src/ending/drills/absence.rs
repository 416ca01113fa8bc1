//! **Bounded state** and **catch-up** while a follower is away for long, or restarts often.

use super::bounds::LARGE;
use super::healthy::SPARE;
use super::{Abort, HealthyCluster, require};
use crate::observers::{Cluster, state_of};
use seaworthy_node::Feature;
use seaworthy_record::violation::{Facts, Kept};
use seaworthy_scenario::{MessageKind, Step};
use sim_core::{Fault, ProcessId, Span};

/// The highest `snapshot_after` that a drill reaches, entry by entry. More would only make the run long.
const SNAPSHOT_AFTER_MAX: u64 = 32;

/// A node with its own timers may take a snapshot this many election timeouts after it is due.
const SNAPSHOT_DELAY_MAX: u64 = 10;

/// The link of a follower that returns loses one of this many snapshot chunks.
const LOSES_ONE_IN: u64 = 4;

impl HealthyCluster<'_, '_> {
    pub(super) fn outage(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::Operations)?;
        self.require_quiet_restarts()?;
        let node = self.follower(Self::can_spare, SPARE)?;
        self.settle()?;

        let leader = self.leader;
        let began = self.state(self.leader).log.last_index();
        let first_base = self.state(leader).log.base();
        self.crash(node)?;
        self.pass(self.times.election_max.plus(self.times.heartbeat))?;
        self.write_past_a_snapshot(Some(began))?;

        let before = chunks_sent(self.sim(), leader);
        self.restart(node)?;
        let index = self.state(node).log.last_index();
        let base = covered(self.sim(), leader).saturating_sub(self.options(leader).snapshot_keep);
        let has_entries = first_base.max(base) < index;
        self.lose_chunks(node)?;
        let is_needless = has_entries && chunks_sent(self.sim(), leader) > before;
        self.demand(!is_needless, leader, Facts::NeedlessSnapshot { to: node, index })?;

        self.settle()?;
        self.write_past_a_snapshot(None)?;

        // Now it answers, but stores nothing.
        self.on(node, Step::HoldWrites)?;
        self.members.retain(|member| *member != node);
        self.write_past_a_snapshot(None)?;
        self.members.push(node);
        self.on(node, Step::ReleaseWrites)
    }

    fn write_past_a_snapshot(&mut self, compacts_after: Option<u64>) -> Result<(), Abort> {
        self.load(self.snapshot_interval() + 3)?;
        self.settle()?;
        self.require_snapshots(compacts_after)
    }

    /// Waits until a follower has caught up, and loses some of its snapshot chunks meanwhile.
    fn lose_chunks(&mut self, node: ProcessId) -> Result<(), Abort> {
        let leader = self.leader;
        let last = self.state(self.leader).log.last_index();
        let losses = self.lag() / (LOSES_ONE_IN - 1) + 1;
        let within = self
            .catch_up_time()
            .plus(self.times.election_max.plus(self.times.heartbeat.times(2)).times(losses));
        let deadline = self.sim().now().after(within);

        let has_all = |sim: &Cluster<'_>| state_of(sim, node).log.last_index() >= last;
        while !has_all(self.sim()) && self.sim().now() < deadline {
            let lost = chunks_sent(self.sim(), leader) + LOSES_ONE_IN;
            self.wait(self.time_until(deadline), |sim| has_all(sim) || chunks_sent(sim, leader) >= lost)?;
            self.executor.driver.inject(&Fault::DropPending {
                from: Some(leader),
                to: Some(node),
                kind: Some(MessageKind::INSTALL_SNAPSHOT.index()),
            })?;
        }

        self.demand(has_all(self.sim()), node, Facts::LagsWithoutLoad { within })
    }

    pub(super) fn restarts(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::Operations)?;
        let mut followers = self.followers();
        followers.retain(|node| self.can_spare(*node));
        require(!followers.is_empty(), SPARE)?;
        self.require_quiet_restarts()?;
        for _ in 0..4 {
            self.load(self.snapshot_interval().saturating_sub(1) / 2)?;
            self.propose_padded(Some(LARGE))?;
            for node in followers.iter().copied() {
                self.settle()?;
                self.crash(node)?;
                self.restart(node)?;
                // Wait for the leader to reconnect: `settle` does not if the follower has all entries.
                let recovery = self.link_recovery();
                if recovery > Span::ZERO {
                    self.pass(recovery)?;
                }
            }
        }
        self.settle()?;
        self.require_snapshots(None)
    }

    /// Returns the number of entries after which every member has taken a snapshot, of those that take them
    /// often.
    fn snapshot_interval(&self) -> u64 {
        self.members.iter().filter_map(|node| self.snapshot_after(*node)).max().unwrap_or(0)
    }

    fn snapshot_after(&self, node: ProcessId) -> Option<u64> {
        self.options(node)
            .snapshot_after
            .filter(|after| *after <= SNAPSHOT_AFTER_MAX && self.has(Feature::Snapshots))
    }

    /// Checks that the members take snapshots by themselves, and that those after the index `since` have
    /// shortened their logs.
    fn require_snapshots(&mut self, since: Option<u64>) -> Result<(), Abort> {
        let deadline = self.sim().now().after(self.times.election_max.times(SNAPSHOT_DELAY_MAX));
        for node in self.members.clone() {
            let Some(after) = self.snapshot_after(node) else { continue };
            let max = self.options(node).snapshot_keep;
            let fresh = |sim: &Cluster<'_>| state_of(sim, node).applied.saturating_sub(covered(sim, node));
            let kept = |sim: &Cluster<'_>| covered(sim, node).saturating_sub(state_of(sim, node).log.base());
            let is_compacted =
                |sim: &Cluster<'_>| kept(sim) <= max || since.is_none_or(|since| covered(sim, node) <= since);
            if self.executor.driver.kinds[node].abilities().owns_timers {
                self.wait(self.time_until(deadline), |sim| fresh(sim) < after && is_compacted(sim))?;
            }

            let count = fresh(self.sim());
            let facts = Facts::KeepsTooMuch { kept: Kept::EntriesSinceSnapshot, count, max: after - 1 };
            self.demand(count < after, node, facts)?;
            let facts = Facts::KeepsTooMuch { kept: Kept::EntriesInMemory, count: kept(self.sim()), max };
            self.demand(is_compacted(self.sim()), node, facts)?;
        }
        Ok(())
    }
}

/// Returns the index of a node's snapshot.
fn covered(sim: &Cluster<'_>, node: ProcessId) -> u64 {
    state_of(sim, node).snapshot.as_ref().map_or(0, |snapshot| snapshot.index)
}

fn chunks_sent(sim: &Cluster<'_>, from: ProcessId) -> u64 {
    sim.stats().traffic(Some(from), Some(MessageKind::INSTALL_SNAPSHOT.index())).messages
}
