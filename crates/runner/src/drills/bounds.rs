//! **Bounded state**: logs, queues and sessions do not grow beyond what the options allow.

use super::calm::SPARE;
use super::{Abort, Calm, require};
use crate::kind::running;
use crate::{Cluster, state_of};
use seaworthy_checker::cluster_state::LogState;
use seaworthy_checker::violation::{Facts, Kept};
use seaworthy_node::Feature;
use seaworthy_scenario::{RaftOptions, Step};
use sim_core::ProcessId;

/// The entries that a follower under a steady load may hold without knowing that they are committed.
const UNCOMMITTED: u64 = 4;

/// The highest `unapplied_entries` that the drill fills, entry by entry. More would only make the run long.
const UNAPPLIED_MAX: u64 = 100;

impl Calm<'_, '_> {
    pub(super) fn slow_state_machine(&mut self) -> Result<(), Abort> {
        let node = self.follower(Self::can_spare, SPARE)?;
        require(!self.run.is_program(node), "a state machine that can be held")?;
        let max = self.options(node).unapplied_entries.unwrap_or(u64::MAX);
        require(max <= UNAPPLIED_MAX, &format!("`unapplied_entries` of at most {UNAPPLIED_MAX}"))?;
        self.on(node, Step::HoldApplies)?;
        self.load(max + UNCOMMITTED + 1)?;
        let unapplied = self.state(node).log.last_index().saturating_sub(self.state(node).applied);
        self.demand(unapplied <= max + UNCOMMITTED, node, Facts::TooManyUnapplied { count: unapplied, max })?;
        self.on(node, Step::ReleaseApplies)
    }

    pub(super) fn idle(&mut self) -> Result<(), Abort> {
        // A snapshot needs something new.
        self.write()?;
        self.settle()?;
        let compacts = self.has(Feature::Snapshots);
        for node in self.members.clone() {
            if compacts {
                self.on(node, Step::Snapshot)?;
            }
            let options = self.options(node);
            self.wait(self.times.election.1.times(2), |sim| excess(sim, node, &options, compacts).is_none())?;
            let excess = excess(&self.run.sim, node, &options, compacts);
            let holds = excess.is_none();
            let (kept, count, max) = excess.unwrap_or((Kept::Sessions, 0, 0));
            self.demand(holds, node, Facts::KeepsTooMuch { kept, count, max })?;
        }
        Ok(())
    }
}

/// Returns what an idle node has too many of, their number and their limit.
fn excess(
    sim: &Cluster<'_>,
    node: ProcessId,
    options: &RaftOptions,
    compacts: bool,
) -> Option<(Kept, u64, u64)> {
    let (state, node) = (state_of(sim, node), running(sim, node)?);
    let keep = if compacts { options.snapshot_keep } else { u64::MAX };
    let length = |log: &LogState| log.last_index() - log.base();
    let sizes = [
        (Kept::EntriesInMemory, length(&state.log), keep),
        (Kept::EntriesOnDisk, length(&state.durable.log), keep),
        (Kept::Reads, node.waiting_reads() as u64, 0),
        (
            Kept::Sessions,
            node.store().map_or(0, |store| store.sessions() as u64),
            options.sessions_max.into(),
        ),
    ];
    sizes.into_iter().find(|(_, count, max)| count > max)
}
