//! The state of a run before the first record that is kept.

use crate::cluster::Cluster;
use crate::commands::{Command, CommandReader};
use crate::cuts::Cut;
use crate::program::recognition_in;
use seaworthy_checker::cluster_state::{ClusterState, DiskState};
use seaworthy_record::record::{Hash64, Recognition, Record};
use sim_core::order::{map_of, set_of};
use sim_core::{Fault, ProcessId, Stamp, VirtualTime};
use std::collections::BTreeMap;

/// The number of new commands after which those that no log holds any more are forgotten.
const COMMANDS_MAX: usize = 100_000;

/// What views need to know of the records that were dropped.
#[derive(Clone, Debug)]
pub struct Past {
    /// The last record that was dropped.
    last: Stamp,
    /// The state of every node, in memory and on disk.
    pub(crate) state: ClusterState,
    /// The role of every node, and which nodes it can reach.
    pub(crate) cluster: Cluster,
    /// The faults that cut nodes off and are still in force.
    pub(crate) cuts: Vec<(Cut, Fault)>,
    /// The commands by their hashes: those of old entries that a log still holds, and all recent ones.
    old_commands: BTreeMap<Hash64, Command>,
    commands: BTreeMap<Hash64, Command>,
    pub(crate) reader: CommandReader,
    /// What was recognised in the nodes, if they are programs.
    pub(crate) recognition: Option<Recognition>,
}

impl Past {
    /// Returns the state before the first record. `disks` is the initial content of disks.
    #[must_use]
    pub fn new(nodes: u16, disks: &[(ProcessId, DiskState)]) -> Self {
        let mut state = ClusterState::new(nodes);
        for (node, disk) in disks {
            state.begin_with(*node, disk.clone());
        }
        Self {
            last: Stamp { number: 0, at: VirtualTime::ZERO },
            state,
            cluster: Cluster::new(nodes),
            cuts: Vec::new(),
            old_commands: BTreeMap::new(),
            commands: BTreeMap::new(),
            reader: CommandReader::default(),
            recognition: None,
        }
    }

    /// Adds the next record.
    pub fn take(&mut self, stamp: Stamp, record: &Record) {
        self.last = stamp;
        if let Some(recognition) = recognition_in(record) {
            self.recognition = Some(recognition.clone());
        }

        if ClusterState::INTEREST.has(record.kind()) {
            self.state.apply(stamp, record);
        }
        self.cluster.apply(record);

        if let Some((hash, command)) = self.reader.read(record) {
            self.commands.entry(hash).or_insert(command);
            if self.commands.len() >= COMMANDS_MAX {
                self.forget();
            }
        }

        if let Record::Injected { fault } = record {
            self.cuts.retain(|(cut, _)| !cut.is_ended_by(fault));
            self.cuts.extend(Cut::by(fault).map(|cut| (cut, fault.clone())));
        }
    }

    /// Forgets the older commands that no log holds any more. Recent ones may be about to be appended.
    fn forget(&mut self) {
        let logs = self.state.nodes.iter().flat_map(|node| [&node.log, &node.durable.log]);
        let held = set_of(logs.flat_map(|log| log.cells()).map(|cell| cell.command));
        let old = core::mem::take(&mut self.old_commands);
        let kept = old.into_iter().filter(|(command, _)| held.contains(command));
        self.old_commands = map_of(kept.chain(core::mem::take(&mut self.commands)));
    }

    /// Returns the last record that was dropped; number 0 if none was.
    #[must_use]
    pub const fn last(&self) -> Stamp {
        self.last
    }

    /// Returns the state of every node, and the role and reachability of every node.
    #[must_use]
    pub fn nodes(&self) -> (ClusterState, Cluster) {
        (self.state.clone(), self.cluster.clone())
    }

    /// Iterates over the known commands.
    pub(crate) fn commands(&self) -> impl Iterator<Item = (&Hash64, &Command)> {
        self.old_commands.iter().chain(&self.commands)
    }
}
