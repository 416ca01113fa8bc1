//! Makes and restores backups, and starts the checks again after a recovery of the whole cluster.
//!
//! Calls before a recovery are checked when it happens, and later calls are checked against the recovered
//! state. A forced cluster that lost no data keeps its sessions, and linearizability is checked across the
//! recovery.
//!
//! A restore and a forced cluster both end the waivers for lost data. Lease waivers stay, because a recovery
//! repairs neither clocks nor options.

use crate::adapter::{Durable, Request, SharedModel, contents, machine_in};
use crate::driver::{Driver, Halt};
use crate::observers::{all_nodes, state_of};
use seaworthy_kv::Key;
use seaworthy_record::record::{Bytes, Directive};
use seaworthy_record::violation::Property;
use sim_core::order::sorted_map;
use sim_core::record::MarkKind;
use sim_core::small_map::SmallMap;
use sim_core::{Digest, Fault, FileId, ProcessId};

type DiskImage = SmallMap<FileId, Vec<u8>>;

/// A copy of the durable files of a node.
#[derive(Clone)]
pub(super) struct Backup {
    files: DiskImage,
    damaged: Vec<FileId>,
    /// The node's [activity](Driver::activity) so far, if the copy has all that the node has written.
    complete_at: Option<(u32, u64)>,
}

/// The cluster at the last [`Directive::Backup`].
#[derive(Clone)]
pub(super) struct ClusterBackup {
    /// The number of records so far.
    records: u64,
    /// The hash of the durable files of each node.
    disks: Vec<u64>,
    unused: Vec<ProcessId>,
    model: SharedModel,
}

fn hash(files: &DiskImage) -> u64 {
    let mut digest = Digest::new();
    for bytes in files.values() {
        digest.bytes(bytes);
    }
    digest.value()
}

impl Driver<'_> {
    fn durable_files(&self, node: ProcessId) -> DiskImage {
        let mut files = DiskImage::default();
        for file in self.kinds[node].files() {
            files.insert(*file, self.sim.durable_file(node, *file));
        }
        files
    }

    fn has_files(&self, node: ProcessId, files: &DiskImage) -> bool {
        files.iter().all(|(file, bytes)| self.sim.file(node, *file) == bytes)
    }

    /// Returns whether these files hold what the records say is durable on a node.
    fn is_durable_state(&self, node: ProcessId, files: &DiskImage) -> bool {
        self.kinds[node].holds(&|file| &files[&file], &state_of(&self.sim, node).durable)
    }

    /// Returns the number of starts and of storage operations of a node.
    fn activity(&self, node: ProcessId) -> (u32, u64) {
        (state_of(&self.sim, node).life, self.sim.storage_operations(node))
    }

    /// Returns whether a node runs and has never taken part in the cluster, like a spare.
    fn is_unused(&self, node: ProcessId) -> bool {
        let state = state_of(&self.sim, node);
        state.up && !state.paused && state.term == 0 && state.log.last_index() == 0
    }

    /// Copies the durable files of a node.
    pub(crate) fn back_up(&mut self, node: ProcessId) {
        self.follow_disks();
        let files = self.durable_files(node);
        let is_complete = self.has_files(node, &files) && !self.sim.observer().judge.has_lost_data(node);
        let complete_at = is_complete.then(|| self.activity(node));
        self.operated.backups.insert(node, Backup { files, damaged: self.damages.of(node), complete_at });

        if self.operated.cluster_backup.as_ref().is_none_or(|last| last.records < self.sim.records()) {
            self.save_checks();
        }
    }

    /// Lets the checks save their state, if Raft would have to survive a power failure now.
    fn save_checks(&mut self) {
        let judge = &self.sim.observer().judge;
        if !self.damages.is_empty() || judge.has_broken_promises() {
            return;
        }

        let mut disks = Vec::new();
        for node in all_nodes(&self.sim) {
            let files = self.durable_files(node);
            let is_honest = !self.operated.may_have_lied.contains(&node)
                || self.has_files(node, &files)
                || self.is_durable_state(node, &files);
            if !is_honest || judge.has_lost_data(node) {
                return;
            }
            disks.push(hash(&files));
        }

        self.direct(Directive::Backup);
        self.operated.cluster_backup = Some(ClusterBackup {
            records: self.sim.records(),
            disks,
            unused: all_nodes(&self.sim).filter(|node| self.is_unused(*node)).collect(),
            model: self.sim.notebook().map(SharedModel::saved).unwrap_or_default(),
        });
    }

    /// Puts the backup of a node that is down on its disk. Returns whether that has changed the disk.
    pub(crate) fn restore_disk(&mut self, node: ProcessId) -> Result<bool, Halt> {
        let Some(Backup { files, damaged, complete_at }) = self.operated.backups.get(&node).cloned() else {
            let since = if self.operated.sole_initial_member.is_some() { " of the new cluster" } else { "" };
            return Err(
                self.impossible(format!("node {node} has no backup{since}: make one with `backup` first"))
            );
        };
        if self.has_files(node, &files) {
            return Ok(false);
        }

        let is_exact = complete_at == Some(self.activity(node))
            || (self.is_durable_state(node, &files) && !self.kinds[node].has_metadata(&|file| &files[&file]));
        for (file, bytes) in files {
            self.sim.put_file(node, file, bytes);
        }
        self.note_restore(node, &damaged, is_exact);
        Ok(true)
    }

    /// Returns the last backup of the cluster if all nodes have gone back to it.
    fn restored_backup(&self) -> Option<&ClusterBackup> {
        let backup = self.operated.cluster_backup.as_ref()?;
        let is_back = |node: ProcessId| {
            if self.sim.is_up(node) {
                self.is_unused(node) && backup.unused.contains(&node)
            } else {
                hash(&self.durable_files(node)) == backup.disks[node.index()]
            }
        };
        let has_gone_back =
            !self.damages.losses.is_empty() || self.sim.observer().judge.has_broken_promises();
        (has_gone_back && self.damages.is_empty() && all_nodes(&self.sim).all(is_back)).then_some(backup)
    }

    /// Returns the checks to the last backup if all nodes have gone back to it.
    pub(crate) fn follow_restores(&mut self) -> Result<(), Halt> {
        // Such a scenario asks to fail for what the restore has lost.
        let checks_anyway = [Property::Durability, Property::Linearizability]
            .iter()
            .any(|it| self.scenario.check_anyway.contains(it));
        if checks_anyway || self.restored_backup().is_none() {
            return Ok(());
        }
        self.drop_messages()?;
        let Some(model) = self.restored_backup().map(|backup| backup.model.saved()) else { return Ok(()) };

        self.end_sessions();
        self.end_history("all disks are back at one backup")?;
        self.damages.clear();
        self.sim.notebook_mut::<SharedModel>().restore(&model);
        self.direct(Directive::Restored);
        self.direct(Directive::WaiversEnd);
        self.declare_changes();
        Ok(())
    }

    /// Starts the checks again for a cluster that `node` founds with this disk. `lost` is the first committed
    /// index that it lacks.
    pub(crate) fn follow_new_cluster(
        &mut self,
        node: ProcessId,
        disk: &Durable,
        lost: Option<u64>,
    ) -> Result<(), Halt> {
        let is_break = lost.is_some() || self.sim.observer().judge.has_broken_promises();
        let ends_history = is_break && !self.scenario.check_anyway.contains(&Property::Linearizability);
        if is_break {
            self.end_sessions();
        }
        if ends_history {
            self.end_history("the new cluster begins after data loss")?;
        }

        self.damages.clear();
        // A backup of the old cluster would bring back its members.
        self.operated.backups.clear();
        self.operated.cluster_backup = None;
        self.operated.sole_initial_member = Some(node);

        let found = contents(disk).expect("the snapshot was just written");
        self.direct(Directive::NewCluster { node, disk: found, lost });
        if ends_history {
            self.direct(Directive::NewHistory { values: self.values_on(disk) });
        }
        self.direct(Directive::WaiversEnd);
        self.declare_changes();
        Ok(())
    }

    /// Drops every message, so that none from before a recovery arrives after it.
    pub(crate) fn drop_messages(&mut self) -> Result<(), Halt> {
        // What had reached a node that has just resumed is no longer pending, and must find it down.
        self.run_to(self.sim.now(), |_| false)?;
        self.inject(&Fault::DropPending { from: None, to: None, kind: None })?;
        self.check()
    }

    /// Ends the session of every client. A session is named by a log index, which may be used again.
    fn end_sessions(&mut self) {
        for client in self.memory.clients.all() {
            self.request(client, Request::ForgetSession);
        }
    }

    fn end_history(&mut self, why: &str) -> Result<(), Halt> {
        self.annotate(MarkKind::Action, format_args!("{why}: sessions end, and the checks start again"));
        self.direct(Directive::HistoryEnds);
        self.check()
    }

    /// Returns the keys in the snapshot on a disk, under the names that calls use.
    fn values_on(&self, disk: &Durable) -> Vec<(String, Bytes)> {
        let machine = disk.snapshot.as_deref().and_then(machine_in).unwrap_or_default();
        let names = sorted_map(self.memory.keys.iter().map(|(name, key)| (*key, name.as_str())));
        let workload_keys = self.scenario.workload.as_ref().map_or(0, |workload| workload.keys);
        let name = |key: Key| match names.get(&key) {
            Some(name) => Some(name.to_string()),
            None => (key.0 < workload_keys).then(|| format!("k{}", key.0)),
        };
        machine
            .values()
            .filter_map(|(key, value)| Some((name(key)?, Bytes(value.as_slice().into()))))
            .collect()
    }
}
