//! Follows disks that are damaged or have lost durable data, and notices when a committed entry is lost
//! because of them.

use super::Judge;
use super::directives::Until;
use crate::cluster_state::{Finding, LogState};
use seaworthy_record::record::{Cause, Hash64};
use seaworthy_record::violation::{Facts, Property, Quorum};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp};

/// The properties whose oracles read single entries of a log, and not only its hash.
const NEEDS_ENTRIES: [Property; 7] = [
    Property::LeaderAppendOnly,
    Property::LogMatching,
    Property::StateMachineSafety,
    Property::ConfigSafety,
    Property::SnapshotConsistency,
    Property::StateOrder,
    Property::ExactlyOnce,
];

/// A committed entry that the cluster has lost: a node has committed another one there, or no node has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LostEntry {
    /// The first index that is known to be lost.
    pub index: u64,
    /// Whether a client had been told that a write at this index, or at a later one, is done.
    pub was_acknowledged: bool,
}

/// What is wrong with the disks.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Losses {
    /// Whether a node has restarted without durable data that the cluster relied on.
    pub(super) has_left_the_model: bool,
    /// Whether the run goes on after a committed entry is replaced, so that each commit must be compared with
    /// the earlier ones.
    pub(super) compares_commits: bool,
    /// The nodes whose disks have lost data since they last ran, and whether they have lost everything.
    pub(super) lost_disks: SmallMap<ProcessId, bool>,
    /// The logs on the disks of nodes that are about to start, where those may have lost data.
    pub(super) contents: SmallMap<ProcessId, LogState>,
    /// The nodes whose disks are damaged in a way that they may not detect.
    pub(super) damaged_disks: SmallMap<ProcessId, UndetectableDamage>,
    /// Those that lost data because of it, since [`Judge::take_data_losses`] was last called.
    pub(super) unreported: Vec<ProcessId>,
    /// The nodes that refused their disks at their last start, with the error.
    pub(super) refusals: SmallMap<ProcessId, String>,
    /// For each node, the highest index of a configuration in any log when it last stopped.
    /// Nodes with 0 are left out.
    pub(super) configuration_at_stop: SmallMap<ProcessId, u64>,
    pub(super) lost_entry: Option<LostEntry>,
}

/// Damage that a node may not be able to detect.
#[derive(Clone, Debug, Hash)]
pub(super) struct UndetectableDamage {
    /// The properties that Raft cannot guarantee if the node loses data.
    waived: Vec<Property>,
    /// Whether it no longer counts once the node has reported what it found.
    ends_with_next_report: bool,
}

impl Judge {
    /// The disk of `node` was damaged, so the node may refuse to start from it.
    pub fn damaged(&mut self, node: ProcessId) {
        self.oracles.durability.damaged(node);
    }

    /// The damage to the disk of `node` was repaired.
    pub fn undamaged(&mut self, node: ProcessId) {
        self.oracles.durability.undamaged(node);
    }

    /// Waives the properties in `waived` if `node` finds an older state on its disk than was durable there.
    /// For damage that the node cannot always distinguish from the effect of a crash.
    pub fn allow_data_loss(&mut self, node: ProcessId, waived: &[Property]) {
        self.losses
            .damaged_disks
            .insert(node, UndetectableDamage { waived: waived.to_vec(), ends_with_next_report: false });
    }

    /// Ends [`Judge::allow_data_loss`], because the damage is gone. If the node runs but has not reported
    /// what it found, this takes effect after its next report.
    ///
    /// # Panics
    ///
    /// If the node does not exist.
    pub fn forbid_data_loss(&mut self, node: ProcessId) {
        if self.cluster.nodes[node.index()].has_recovered {
            self.losses.damaged_disks.remove(&node);
        } else if let Some(damage) = self.losses.damaged_disks.get_mut(&node) {
            damage.ends_with_next_report = true;
        }
    }

    /// Returns the nodes that lost data as [`Judge::allow_data_loss`] allows, since the last call.
    pub fn take_data_losses(&mut self) -> Vec<ProcessId> {
        core::mem::take(&mut self.losses.unreported)
    }

    /// Returns the first committed entry that was lost after a fault outside the model, or with
    /// [`Cause::CheckOnly`]. One that no node has any more shows only at the end of the run.
    #[must_use]
    pub const fn lost_entry(&self) -> Option<LostEntry> {
        self.losses.lost_entry
    }

    /// Returns the nodes that refused to start from their disks and have not started since, with the errors.
    pub fn refusals(&self) -> impl Iterator<Item = (ProcessId, &str)> {
        self.losses.refusals.iter().map(|(node, error)| (*node, error.as_str()))
    }

    pub(super) fn refuse_to_start(&mut self, node: ProcessId, error: &str) {
        self.losses.refusals.insert(node, error.to_string());
    }

    pub(super) fn lose_data(&mut self, node: ProcessId, is_wiped: bool) {
        *self.losses.lost_disks.get_or_insert(node, false) |= is_wiped;
        self.oracles.durability.set_incomplete(node, true);
    }

    /// Returns whether the disk of a node has lost durable data since the node last ran.
    #[must_use]
    pub fn has_lost_data(&self, node: ProcessId) -> bool {
        self.losses.lost_disks.contains_key(&node)
    }

    pub(super) fn regain_data(&mut self, node: ProcessId) {
        self.losses.lost_disks.remove(&node);
        self.oracles.durability.set_incomplete(node, false);
    }

    /// Takes the state that a node has just found for the state of its disk, if the disk may have lost data.
    /// That loss is the fault itself, so only what follows from it is a violation.
    #[cold]
    pub(super) fn accept_loss(&mut self, node: ProcessId, last_index: u64, last_hash: Hash64) {
        let Some(found) = self.cluster.node(node).map(|state| state.found) else { return };
        let contents = self.losses.contents.remove(&node);
        self.losses.refusals.remove(&node);
        self.oracles.durability.set_incomplete(node, false);

        let mut is_expected = self.losses.lost_disks.remove(&node).is_some();
        if let Some(damage) = self.losses.damaged_disks.get(&node).cloned() {
            if found == Finding::Older && !is_expected {
                is_expected = true;
                self.losses.unreported.push(node);
                let because = format!("both copies of durable data on the disk of node {node} were damaged");
                self.waive(&damage.waived, Cause::DoubleDamage, &because);
            }
            if damage.ends_with_next_report {
                self.losses.damaged_disks.remove(&node);
            }
        }
        if !is_expected || found == Finding::Expected {
            return;
        }

        self.oracles.monotonic_durable_term.forget(node);
        if !self.cluster.nodes[node.index()].accept_found(last_index, last_hash, contents) {
            let because = format!("the checks do not know the entries that node {node} restarted with");
            self.add_waivers(&NEEDS_ENTRIES, Cause::MissingReports, &because, Until::Recovery);
            for property in NEEDS_ENTRIES {
                self.violations.suspend(property);
            }
        }
    }

    /// Notices if a node has just committed other entries than the cluster did before.
    #[cold]
    pub(super) fn look_for_replaced_entries(&mut self, process: ProcessId) {
        self.compare_with_undone_commits(process);
        let Some(node) = self.cluster.node(process) else { return };
        let shared = node.commit.min(node.log.last_index()).min(self.committed.last_index());
        // Forgotten entries cannot be compared.
        // But every log had passed them, so one that a leader commits now is a new one.
        let is_other =
            !self.committed.agrees(&node.log, shared) || (node.leads() && shared < self.committed.base());
        if is_other && self.losses.lost_entry.is_none() {
            self.note_lost(self.committed.first_difference(&node.log, shared).unwrap_or(shared));
        }
    }

    /// Returns the first committed index that no node has any more, if lost disks are to blame for that.
    #[must_use]
    pub fn missing_entry(&self) -> Option<u64> {
        let Losses { has_left_the_model, lost_disks, refusals, .. } = &self.losses;
        if !has_left_the_model && lost_disks.is_empty() {
            return None;
        }

        let end = self.committed.last_index();
        let length = |log: &LogState| match self.committed.agrees(log, end) {
            true => end,
            false => self.committed.first_difference(log, end).map_or(0, |index| index - 1),
        };
        // The cluster state still has what a wiped disk held, until its node restarts.
        let kept = |on_wiped_disks: bool| {
            let counts = |node: &ProcessId| {
                (lost_disks.get(node) == Some(&true)) == on_wiped_disks && !refusals.contains_key(node)
            };
            let nodes =
                self.cluster.those(|_| true).filter(counts).map(|node| &self.cluster.nodes[node.index()]);
            nodes.flat_map(|node| [&node.log, &node.durable.log]).map(length).max().unwrap_or(0)
        };

        let left = kept(false);
        (left < end && (*has_left_the_model || left < kept(true))).then_some(left + 1)
    }

    /// Reports a committed entry that no node has at the end of a run.
    pub(super) fn look_for_missing_entries(&mut self, stamp: Stamp) {
        if self.losses.lost_entry.is_some() {
            return;
        }
        let Some(index) = self.missing_entry() else { return };

        self.note_lost(index);
        let disks = Quorum::of(self.committed.committed_under(), |_| false);
        self.violations
            .add(Property::Durability, stamp, None, || Facts::CommittedNotOnQuorum { index, disks });
    }

    fn note_lost(&mut self, index: u64) {
        let was_acknowledged =
            index.max(1) <= self.linearizability.last_acknowledged(self.committed.last_index());
        self.losses.lost_entry = Some(LostEntry { index, was_acknowledged });
    }
}
