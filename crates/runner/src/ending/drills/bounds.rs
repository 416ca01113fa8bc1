//! **Bounded state**: logs, queues, sessions, files and memory do not grow beyond what the options allow.

use super::healthy::SPARE;
use super::{Abort, HealthyCluster, require};
use crate::kind::{RunningNode, running};
use crate::observers::{Cluster, all_nodes, state_of};
use seaworthy_checker::cluster_state::LogState;
use seaworthy_node::Feature;
use seaworthy_record::violation::{Facts, Kept};
use seaworthy_scenario::{File, RaftOptions, Step};
use sim_core::small_map::SmallMap;
use sim_core::{FileId, ProcessId};

/// The entries that a follower under a steady load may hold without knowing that they are committed.
const UNCOMMITTED: u64 = 4;

/// The highest `unapplied_entries` that the drill fills, entry by entry. More would only make the run long.
const UNAPPLIED_MAX: u64 = 100;

/// The bytes that a file or a node may have whatever it holds, and for each entry or process.
const FIXED: u64 = 4_096;
const PER_ITEM: u64 = 128;

/// The size at which our server shortens its second copy of the newest writes.
const TAIL_MAX: u64 = 1 << 16;

/// The size of a command of which three fill that copy.
pub(super) const LARGE: u32 = 30_000;

/// By how many bytes the memory of an idle node may vary.
const NOISE: u64 = 120;

impl HealthyCluster<'_, '_> {
    pub(super) fn slow_state_machine(&mut self) -> Result<(), Abort> {
        let node = self.follower(Self::can_spare, SPARE)?;
        let abilities = self.executor.driver.kinds[node].abilities();
        require(!abilities.owns_state_machine, "a state machine that can be held")?;
        let max = self.options(node).unapplied_entries.unwrap_or(u64::MAX);
        require(max <= UNAPPLIED_MAX, &format!("`unapplied_entries` of at most {UNAPPLIED_MAX}"))?;
        self.on(node, Step::HoldApplies)?;
        self.load(max + UNCOMMITTED + 1)?;
        let unapplied = self.state(node).log.last_index().saturating_sub(self.state(node).applied);
        self.demand(unapplied <= max + UNCOMMITTED, node, Facts::TooManyUnapplied { count: unapplied, max })?;
        if let Some(max) = self.options(node).apply_window.map(u64::from)
            && self.has(Feature::ApplyWindow)
        {
            let count = running(self.sim(), node).map_or(0, |it| it.unapplied() as u64);
            self.demand(count <= max, node, Facts::KeepsTooMuch { kept: Kept::EntriesToApply, count, max })?;
        }
        self.on(node, Step::ReleaseApplies)
    }

    pub(super) fn overload(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::Operations)?;
        let leader = self.leader;
        let followers = self.followers();
        let max = self.options(leader).uncommitted_bytes.filter(|max| *max <= 1 << 20).unwrap_or(0);
        require(max > 0, "`uncommitted_bytes` of at most 1048576")?;
        require(!self.state(leader).members.is_quorum(|node| node == leader), "a second voter")?;

        let size = u32::try_from(max / 4).unwrap_or(u32::MAX).max(32);
        let mut first = None;
        let forwards = self.all_have(|raft| raft.forward_proposals);
        for proposer in [leader, leader].into_iter().chain(forwards.then_some(followers[0])) {
            self.settle()?;
            for node in &followers {
                self.on(*node, Step::HoldWrites)?;
            }
            let before = self.state(leader).log.last_index();
            for _ in 0..8 {
                self.propose_at(proposer, Some(size))?;
            }
            self.pass(self.times.round_trip)?;

            let bytes = (self.state(leader).log.last_index() - before) * u64::from(size);
            self.demand(bytes <= max.max(size.into()), leader, Facts::TooMuchUncommitted { bytes, max })?;
            let before = *first.get_or_insert(bytes);
            self.demand(bytes >= before, leader, Facts::AcceptsLess { bytes, before })?;
            for node in &followers {
                self.on(*node, Step::ReleaseWrites)?;
            }
        }

        self.settle()?;
        self.write()
    }

    pub(super) fn growth(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::Operations)?;
        // Otherwise a leader remembers more and more rounds, up to its limit.
        let has_leases = self.options(self.leader).lease_reads;
        require(
            self.all_have(|raft| raft.lease_reads == has_leases),
            "`lease_reads` on all nodes or on none",
        )?;
        require(self.has_all_members(), "all members")?;

        let mut first = SmallMap::default();
        for _ in 0..3 {
            self.load(8)?;
            self.propose_padded(Some(LARGE))?;
            self.settle()?;
            self.idle()?;
            for node in self.members.clone() {
                let count = running(self.sim(), node).and_then(RunningNode::footprint).unwrap_or(0);
                let max = *first.get_or_insert(node, count + NOISE);
                self.demand(
                    count <= max,
                    node,
                    Facts::KeepsTooMuch { kept: Kept::BytesInMemory, count, max },
                )?;
            }
        }
        Ok(())
    }

    /// Returns whether every member runs. A leader remembers what it has sent to one that does not.
    fn has_all_members(&self) -> bool {
        let members = &self.state(self.leader).members;
        all_nodes(self.sim()).all(|node| !members.contains(node) || self.members.contains(&node))
    }

    pub(super) fn idle(&mut self) -> Result<(), Abort> {
        // A snapshot needs something new.
        self.settle()?;
        self.write()?;
        self.settle()?;

        let compacts = self.has(Feature::Snapshots);
        for node in self.members.clone() {
            let base = self.state(node).durable.log.base();
            if compacts {
                self.on(node, Step::Snapshot)?;
            }

            let files = [File::Log, File::Tail, File::Snapshot]
                .map(|role| self.executor.driver.kinds[node].file(role));
            let idle = IdleNode {
                node,
                options: self.options(node),
                compacts,
                base,
                files,
                measures_memory: self.has_all_members(),
            };
            self.wait(self.times.election_max.times(2), |sim| {
                idle.excess(sim).is_none() && sim.syncs_under_way(node) == 0
            })?;

            let excess = idle.excess(self.sim());
            let holds = excess.is_none();
            let (kept, count, max) = excess.unwrap_or((Kept::Sessions, 0, 0));
            self.demand(holds, node, Facts::KeepsTooMuch { kept, count, max })?;
        }
        Ok(())
    }
}

/// A node that has nothing to do.
struct IdleNode {
    node: ProcessId,
    options: RaftOptions,
    compacts: bool,
    measures_memory: bool,
    /// Where the log on its disk began before its last snapshot.
    base: u64,
    /// Its log, tail and snapshot.
    files: [Option<FileId>; 3],
}

impl IdleNode {
    /// Returns what it has too much of, how much, and the limit.
    fn excess(&self, sim: &Cluster<'_>) -> Option<(Kept, u64, u64)> {
        let state = state_of(sim, self.node);
        let node = running(sim, self.node)?;
        let keep = if self.compacts { self.options.snapshot_keep } else { u64::MAX };
        let length = |log: &LogState| log.last_index() - log.base();
        let counts = [
            (Kept::EntriesInMemory, length(&state.log), keep),
            (Kept::EntriesOnDisk, length(&state.durable.log), keep),
            (Kept::Reads, node.waiting_reads() as u64, 0),
            (
                Kept::Sessions,
                node.store().map_or(0, |store| store.sessions() as u64),
                self.options.sessions_max.into(),
            ),
        ];

        let is_excess = |(_, count, max): &(Kept, u64, u64)| count > max;
        counts.into_iter().find(is_excess).or_else(|| {
            // Only the files of our server have a known format.
            let [log, tail, snapshot] = self.files.map(|file| Some(sim.file(self.node, file?).len() as u64));
            let entries = (state.log.base() + 1..=state.log.last_index())
                .map(|index| node.entry_bytes(index) + PER_ITEM);
            let log_max =
                if state.durable.log.base() > self.base { entries.sum::<u64>() + FIXED } else { u64::MAX };
            let machine = node.store()?.snapshot().len() as u64;
            let items = length(&state.log) + 2 * u64::from(sim.count());
            let memory = if self.measures_memory { node.footprint().unwrap_or(0) } else { 0 };

            let sizes = [
                (Kept::BytesInTail, tail?, TAIL_MAX + FIXED),
                (Kept::BytesInLog, log?, log_max),
                (Kept::BytesInSnapshot, snapshot?, if self.compacts { machine + FIXED } else { 0 }),
                (Kept::BytesInMemory, memory, FIXED + PER_ITEM * items),
            ];
            sizes.into_iter().find(is_excess)
        })
    }
}
