//! Starts the checks again after a recovery of the whole cluster, and notices what the recovery has lost.
//!
//! A forced cluster begins with new oracles. Backups of all disks from one moment are what a power failure at
//! that moment would have left. Raft must survive that, so the oracles return to their state at the backup.

use super::{CommittedLog, Judge, Losses, LostEntry, Oracles};
use crate::cluster_state::LogState;
use crate::oracles::flow_control::FlowControl;
use seaworthy_record::record::{Cause, InitialDisk};
use sim_core::ProcessId;
use std::sync::Arc;

const RESTORED: &str = "the cluster was restored from a backup that lacked committed entries";

/// What the checks remember for and about recoveries.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Recoveries {
    backup: Option<Arc<SavedChecks>>,
    undone: Vec<UndoneCommits>,
}

/// The checks at a backup. The cluster state and the history save themselves, because views need them too.
#[derive(Clone, Debug, Hash)]
struct SavedChecks {
    committed: CommittedLog,
    oracles: Oracles,
    losses: Losses,
}

/// A log that was committed before a restore. A restored disk has it, so the cluster may commit it again.
#[derive(Clone, Debug, Hash)]
struct UndoneCommits {
    log: CommittedLog,
    /// The highest index of a write that its client knows to be done.
    acknowledged: u64,
}

impl UndoneCommits {
    /// Returns the first index up to `end` whose entry `log` lacks.
    fn first_missing(&self, log: &LogState, end: u64) -> Option<u64> {
        let first =
            || self.log.first_difference(log, end).unwrap_or(end).min(log.last_index().saturating_add(1));
        (!self.log.agrees(log, end)).then(first)
    }
}

impl Judge {
    /// Returns whether a node has restarted without data that the cluster relied on, since the last recovery.
    #[must_use]
    pub const fn has_broken_promises(&self) -> bool {
        self.losses.has_left_the_model
    }

    pub(super) fn back_up(&mut self) {
        self.cluster.back_up();
        self.recoveries.backup = Some(Arc::new(SavedChecks {
            committed: self.committed.clone(),
            oracles: self.oracles.clone(),
            losses: self.losses.clone(),
        }));
    }

    /// Returns to the last backup. All findings stay.
    pub(super) fn restore(&mut self) {
        let Some(SavedChecks { committed, oracles, losses }) = self.recoveries.backup.as_deref().cloned()
        else {
            return;
        };
        self.cluster.restore();
        let log = core::mem::replace(&mut self.committed, committed);
        let acknowledged = self.linearizability.last_acknowledged(log.last_index());
        if log.last_index() > self.committed.last_index() {
            self.recoveries
                .undone
                .push(UndoneCommits { log: self.read_from_disks(&log).unwrap_or(log), acknowledged });
        }

        self.oracles = oracles;
        self.flow_control = FlowControl::default();
        self.losses = Losses { compares_commits: true, lost_entry: self.losses.lost_entry, ..losses };
        for node in Vec::from_iter(self.cluster.those(|node| !node.up)) {
            self.note_stop(node);
        }
        self.look_for_undone_commits();
    }

    /// Returns an undone log with the entries that it has forgotten since the backup, if a disk has it all.
    fn read_from_disks(&self, undone: &CommittedLog) -> Option<CommittedLog> {
        let end = undone.last_index();
        let mut holder =
            self.cluster.nodes.iter().find(|node| undone.agrees(&node.durable.log, end))?.clone();
        holder.log.copy_from(&holder.durable.log);

        let mut log = self.committed.clone();
        log.extend_to(&holder, end);
        Some(log)
    }

    /// Forgets the old cluster, because a new one begins with this disk. All findings stay.
    pub(super) fn begin_anew(&mut self, node: ProcessId, disk: &InitialDisk, lost: Option<u64>) {
        if let Some(index) = lost {
            let acknowledged = self.linearizability.last_acknowledged(self.committed.last_index());
            let because = format!("node {node} lacked committed entries when a new cluster was forced");
            self.lose_in_recovery(index, acknowledged, Cause::ForcedCluster, &because);
        }

        let nodes = u16::try_from(self.cluster.nodes.len()).expect("a judge is created with such a number");
        self.cluster.begin_anew(node);
        let Losses { has_left_the_model, compares_commits, lost_entry, .. } = self.losses;
        self.losses = Losses { has_left_the_model, compares_commits, lost_entry, ..Losses::default() };
        self.flow_control = FlowControl::default();
        self.committed = CommittedLog::new(nodes);
        self.oracles = Oracles::new(nodes);
        self.begin_with(node, disk.into());
        self.look_for_undone_commits();
    }

    /// Reports the entries that were committed before a restore, and that no disk has.
    pub(super) fn look_for_undone_commits(&mut self) {
        for undone in core::mem::take(&mut self.recoveries.undone) {
            let end = undone.log.last_index();
            let mut missing =
                self.cluster.nodes.iter().map(|node| undone.first_missing(&node.durable.log, end));
            match missing.try_fold(0, |highest, index| Some(index?.max(highest))) {
                Some(index) => self.lose_in_recovery(index, undone.acknowledged, Cause::OldBackup, RESTORED),
                None => self.recoveries.undone.push(undone),
            }
        }
    }

    /// Notices if a node has just committed other entries than the cluster did before a restore.
    pub(super) fn compare_with_undone_commits(&mut self, process: ProcessId) {
        if self.cluster.node(process).is_none() {
            return;
        }
        for undone in core::mem::take(&mut self.recoveries.undone) {
            let node = &self.cluster.nodes[process.index()];
            let end = undone.log.last_index();
            let shared = node.commit.min(node.log.last_index()).min(end);
            match undone.first_missing(&node.log, shared) {
                Some(index) => self.lose_in_recovery(index, undone.acknowledged, Cause::OldBackup, RESTORED),
                None if shared < end => self.recoveries.undone.push(undone),
                None => {}
            }
        }
    }

    /// Notes that the entries from `index` on are lost. An acknowledged write outweighs an earlier loss.
    fn lose_in_recovery(&mut self, index: u64, acknowledged: u64, cause: Cause, because: &str) {
        let was_acknowledged = index <= acknowledged;
        if self.losses.lost_entry.is_none_or(|earlier| was_acknowledged && !earlier.was_acknowledged) {
            self.losses.lost_entry = Some(LostEntry { index, was_acknowledged });
        }
        self.add_cause(cause, because);
    }
}
