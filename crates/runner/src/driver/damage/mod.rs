//! Tracks which files of nodes are damaged, and which disks have lost durable data.
//!
//! Damage lasts from when it reaches the disk until its file is replaced as a whole. A misdirected write may
//! reach the disk long after the step that caused it, or never.

use super::{Cluster, Driver};
use seaworthy_record::record::{Cause, Damage, Directive};
use sim_core::record::MarkKind;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{FileId, ProcessId};

type NodeFile = (ProcessId, FileId);

/// The damaged files.
#[derive(Clone, Default, Hash)]
pub struct Damages {
    /// The damaged files, and the number of the last replacement of each when it was damaged.
    files: SmallMap<NodeFile, u64>,
    /// The files whose next append will be misdirected, and the number of misdirected appends that had
    /// reached each at the last count.
    expected: SmallMap<NodeFile, u64>,
    /// The nodes that are down and whose disks have lost durable data, with the fault.
    pub losses: SmallMap<ProcessId, Cause>,
    /// The nodes that were down, with promises in flight, when a step added them to the configuration.
    pub(crate) late_promises: SmallSet<ProcessId>,
}

impl Damages {
    /// Returns whether no file is damaged.
    pub(crate) fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// Forgets all that has happened to the disks. Misdirected writes that are still to come stay.
    pub(crate) fn clear(&mut self) {
        *self = Self { expected: core::mem::take(&mut self.expected), ..Self::default() };
    }

    /// Returns the damaged files of a node.
    pub fn of(&self, node: ProcessId) -> Vec<FileId> {
        self.files.keys().filter(|(damaged, _)| *damaged == node).map(|(_, file)| *file).collect()
    }

    /// Returns whether a node has damaged files, or has lost durable data since it last ran.
    pub fn affects(&self, node: ProcessId) -> bool {
        self.losses.contains_key(&node) || self.files.keys().any(|(damaged, _)| *damaged == node)
    }

    fn landed(&self, sim: &Cluster<'_>) -> impl Iterator<Item = NodeFile> {
        let landed = self
            .expected
            .iter()
            .filter(|((node, file), seen)| sim.misdirected_appends(*node, *file) > **seen);
        landed.map(|(file, _)| *file)
    }

    fn replaced(&self, sim: &Cluster<'_>) -> impl Iterator<Item = NodeFile> {
        let is_replaced = |(node, file), replacement| sim.last_replacement(node, file) > replacement;
        self.files.iter().filter(move |(file, of)| is_replaced(**file, **of)).map(|(file, _)| *file)
    }
}

impl Driver<'_> {
    /// Notes that a file of a node is damaged.
    pub(crate) fn note_damage(&mut self, node: ProcessId, file: FileId) {
        self.note_damage_of(node, file, self.sim.last_replacement(node, file));
    }

    /// Notes damage to the contents that this replacement wrote.
    fn note_damage_of(&mut self, node: ProcessId, file: FileId, replacement: u64) {
        self.damages.files.insert((node, file), replacement);
        self.declare_damage(node);
    }

    /// Tells the oracles how the disk of a node is damaged now.
    fn declare_damage(&mut self, node: ProcessId) {
        let damaged = self.damages.of(node);
        let damage = if damaged.is_empty() {
            Damage::None
        } else if self.kinds[node].may_overlook(&damaged) {
            Damage::Undetectable { waives: self.needs_disks() }
        } else {
            Damage::Detectable
        };
        self.direct(Directive::Damage { node, damage });
    }

    /// Notes that the next append to a file will be misdirected.
    pub(crate) fn expect_damage(&mut self, node: ProcessId, file: FileId) {
        let landed = self.sim.misdirected_appends(node, file);
        self.damages.expected.insert((node, file), landed);
    }

    /// Notes that a disk was wiped. That ends its damage, and loses data if other nodes may rely on anything
    /// that it held.
    pub(crate) fn note_wipe(&mut self, node: ProcessId) {
        self.follow_disks();
        for file in self.damages.of(node) {
            self.note_repair(node, file);
        }
        if self.kinds.cluster.may_have_data(&self.sim, node) {
            self.note_loss(node, Cause::WipedDisk);
        }
    }

    /// Notes that a disk was put back to a backup, in which these files are damaged. An exact backup has
    /// all that the node has made durable.
    pub(crate) fn note_restore(&mut self, node: ProcessId, damaged: &[FileId], is_exact: bool) {
        self.follow_disks();
        for file in self.damages.of(node) {
            self.note_repair(node, file);
        }
        for file in damaged.iter() {
            self.note_damage(node, *file);
        }

        if is_exact {
            self.damages.losses.remove(&node);
            self.direct(Directive::DataRestored { node });
        } else {
            self.note_loss(node, Cause::OldBackup);
        }
    }

    /// Tells the oracles what a node is about to find, if its disk may be back at a state that they have
    /// forgotten.
    pub(crate) fn declare_contents(&mut self, node: ProcessId) {
        let kind = &self.kinds[node];
        let is_older = matches!(self.damages.losses.get(&node), Some(Cause::LyingFsync | Cause::OldBackup));
        let damaged = self.damages.of(node);
        if (is_older || (!damaged.is_empty() && kind.may_overlook(&damaged)))
            && let Some(disk) = kind.contents(&|file| self.sim.file(node, file))
        {
            self.direct(Directive::Contents { node, disk });
        }
    }

    fn note_loss(&mut self, node: ProcessId, cause: Cause) {
        self.damages.losses.insert(node, cause);
        self.direct(Directive::DataLoss { node, is_wiped: cause == Cause::WipedDisk });
    }

    /// Notes the data that crashes lost, and the damage that appeared or was overwritten, since the last
    /// call.
    #[inline]
    pub(crate) fn follow_disks(&mut self) {
        for node in self.sim.observer_mut().judge.take_data_losses() {
            self.annotate(
                MarkKind::Waiver,
                format_args!("outside the fault model: node {node} restarted without damaged data"),
            );
        }
        for node in core::mem::take(&mut self.sim.observer_mut().requests.lost) {
            self.note_loss(node, Cause::LyingFsync);
        }

        if self.damages.files.is_empty() && self.damages.expected.is_empty() {
            return;
        }

        let landed: Vec<NodeFile> = self.damages.landed(&self.sim).collect();
        for (node, file) in landed {
            self.expect_damage(node, file);
            self.note_damage_of(node, file, self.sim.last_misdirected(node, file));
        }

        // In this order, because new damage may be overwritten already.
        let replaced: Vec<NodeFile> = self.damages.replaced(&self.sim).collect();
        for (node, file) in replaced {
            self.note_repair(node, file);
        }
    }

    /// Notes that a damaged file was replaced.
    fn note_repair(&mut self, node: ProcessId, file: FileId) {
        self.damages.files.remove(&(node, file));
        self.declare_damage(node);
    }
}

#[cfg(all(test, feature = "mutations"))]
mod tests;
