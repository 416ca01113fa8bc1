//! The kinds of node that run inside our server: they share its files, its log format and its state machine.

use super::recovered::{contents, recover_configurations, recover_state};
use super::{
    Acknowledgements, Configuration, Durable, Entry, EntryKind, HardState, LOG, LogIndex, NodeConfig,
    NodeProcess, ProcessConfig, Replicas, SNAPSHOT, Snapshot, TAIL, node_id, service,
};
use crate::Unavailable;
use crate::build::alone;
use crate::kind::{Files, NodeKind, Recovered, RunningNode, no_previous};
use core::hash::{Hash, Hasher};
use raft_node::wal::Wal;
use seaworthy_checker::cluster_state::{DiskState, NodeState};
use seaworthy_checker::external::EventKind;
use seaworthy_checker::record::{InitialDisk, Members};
use seaworthy_kv::Machine;
use seaworthy_node::{Builtin, Declaration, Difference, Guest, GuestSettings};
use seaworthy_scenario::{File, Scenario};
use sim_core::{FileId, ProcessId};
use std::sync::{Arc, LazyLock};

/// A Raft state machine inside our server.
pub(crate) enum InServer {
    /// Our own node, called directly.
    Builtin,
    /// Any implementation of the trait `Node`, with its actions validated.
    Guest(GuestSettings),
}

impl NodeKind for InServer {
    fn declaration(&self) -> &Declaration {
        static BUILTIN: LazyLock<Declaration> =
            LazyLock::new(|| Builtin::implementation().declaration().clone());
        match self {
            Self::Builtin => &BUILTIN,
            Self::Guest(guest) => guest.implementation.declaration(),
        }
    }

    /// The server sees every write, and the reports that a guest leaves out are inferred.
    fn unreported(&self) -> &[EventKind] {
        &[]
    }

    fn process(&self, mut config: NodeConfig, may_be_cloned: bool) -> ProcessConfig {
        match self {
            Self::Builtin => {
                if !config.raft.membership.contains(config.raft.id) {
                    config.raft.membership = Configuration::default();
                }
                ProcessConfig::Node(Box::new(config))
            }
            Self::Guest(guest) => {
                ProcessConfig::Guest(Box::new((config, GuestSettings { may_be_cloned, ..guest.clone() })))
            }
        }
    }

    fn outage(&self) -> Option<&str> {
        match self {
            Self::Builtin => None,
            Self::Guest(guest) => guest.implementation.outage().map(String::as_str),
        }
    }

    fn file(&self, role: File) -> Option<FileId> {
        Some(match role {
            File::Log => LOG,
            File::Tail => TAIL,
            File::Snapshot => SNAPSHOT,
        })
    }

    fn files(&self) -> &[FileId] {
        &[LOG, TAIL, SNAPSHOT]
    }

    /// The server repairs one damaged copy of its newest writes from the other, and usually notices damage to
    /// both. But if the newest writes are damaged in both copies, they look like writes that a crash tore.
    fn may_overlook(&self, damaged: &[FileId]) -> bool {
        damaged.contains(&LOG) && damaged.contains(&TAIL)
    }

    fn files_with(&self, state: &Durable, salt: u32) -> Vec<(FileId, Vec<u8>)> {
        super::files(state, salt)
    }

    fn recover(&self, files: Files<'_>, initial: Members, _: &NodeState) -> Option<Recovered> {
        let log = files(LOG);
        let tail = files(TAIL);
        let snapshot = files(SNAPSHOT);
        let found = recover_state(log, tail, snapshot).ok()?;
        if self.declaration().differs(Difference::ConfigurationOnApply) {
            // Only the node knows how much of its log it will apply when it starts.
            let mut unapplied = recover_configurations(log, tail, snapshot, initial);
            let configuration = unapplied.remove(0);
            return Some(Recovered { configuration, unapplied, last: found.last });
        }
        let configuration = (found.members_index, found.members.unwrap_or(initial));
        Some(Recovered { configuration, unapplied: Vec::new(), last: found.last })
    }

    fn contents(&self, files: Files<'_>) -> Option<InitialDisk> {
        contents(&Wal::recover(files(LOG), files(TAIL), files(SNAPSHOT), 0).ok()?.durable)
    }

    /// A guest may number its entries by the founders, or compute its configuration from them.
    fn can_start_blank(&self) -> bool {
        matches!(self, Self::Builtin)
    }

    fn holds(&self, files: Files<'_>, state: &DiskState) -> bool {
        let Ok(found) = Wal::recover(files(LOG), files(TAIL), files(SNAPSHOT), 0) else { return false };
        let summary = |disk: &DiskState| {
            (disk.term, disk.vote, disk.log.last_index(), disk.log.last_prefix(), disk.snapshot.clone())
        };
        found.durable.base.0.0 == state.log.base()
            && contents(&found.durable).is_some_and(|disk| summary(&DiskState::from(&disk)) == summary(state))
    }

    fn has_metadata(&self, files: Files<'_>) -> bool {
        !Wal::recover(files(LOG), files(TAIL), files(SNAPSHOT), 0)
            .is_ok_and(|found| found.wal.metadata().is_empty())
    }

    fn previous(&self, _: &Scenario) -> Result<Arc<dyn NodeKind>, Unavailable> {
        let Self::Guest(guest) = self else { return Err(no_previous(self.declaration())) };
        let implementation =
            guest.implementation.previous().ok_or_else(|| no_previous(self.declaration()))?.clone();
        Ok(Arc::new(Self::Guest(GuestSettings { implementation, ..guest.clone() })))
    }

    /// Does what `RecoverCluster` of hashicorp/raft does.
    fn founding_state(
        &self,
        files: Files<'_>,
        node: ProcessId,
        empty: Machine,
        replicas: Option<&mut dyn Replicas>,
    ) -> Option<Durable> {
        let old = Wal::recover(files(LOG), files(TAIL), files(SNAPSHOT), 0).ok()?.durable;
        let index = old.last_index();
        let term = old.log.last().map_or(old.base.1, |entry| entry.term);
        let membership = Arc::new(alone(node_id(node)));
        let data = service::replayed(&old, node, empty, replicas)?;
        let snapshot = (index > LogIndex::ZERO).then(|| Arc::new(Snapshot { index, term, membership, data }));
        let hard = HardState { term: old.hard.term.max(term), vote: None };
        Some(Durable { hard, snapshot, base: (index, term), log: Vec::new() })
    }
}

/// A node whose state can be read.
trait InspectableNode {
    fn entry_at(&self, index: u64) -> Option<&Entry>;

    fn blocks(&self) -> bool {
        false
    }

    /// Returns its size besides its log and its snapshot.
    fn size(&self) -> Option<u64> {
        None
    }
}

/// Returns the number of bytes that a value hashes. A derived hash covers every field, and so every queue.
fn size_of(value: &(impl Hash + ?Sized)) -> u64 {
    struct Counter(u64);
    impl Hasher for Counter {
        fn write(&mut self, bytes: &[u8]) {
            self.0 += bytes.len() as u64;
        }

        fn finish(&self) -> u64 {
            self.0
        }
    }

    let mut counter = Counter(0);
    value.hash(&mut counter);
    counter.finish()
}

impl InspectableNode for Builtin {
    fn entry_at(&self, index: u64) -> Option<&Entry> {
        let view = self.raft().view();
        view.log.get(usize::try_from(index.checked_sub(view.base.0.0 + 1)?).ok()?)
    }

    fn size(&self) -> Option<u64> {
        let view = self.raft().view();
        // It keeps a snapshot for each member that has yet to receive one, however long that is away.
        let is_sending = view.peers().any(|peer| peer.gets_snapshot);
        (!is_sending)
            .then(|| size_of(self.raft()).saturating_sub(size_of(view.log) + size_of(&view.snapshot)))
    }
}

impl InspectableNode for Guest {
    fn entry_at(&self, index: u64) -> Option<&Entry> {
        self.entry(LogIndex(index))
    }

    fn blocks(&self) -> bool {
        self.is_blocked()
    }
}

impl<N: InspectableNode> RunningNode for NodeProcess<N> {
    fn store(&self) -> Option<&Machine> {
        Some(self.server.machine())
    }

    fn unapplied(&self) -> usize {
        self.server.service.behind()
    }

    fn is_held(&self) -> bool {
        self.server.service.is_held()
    }

    fn is_blocked(&self) -> bool {
        self.node.blocks()
    }

    fn waiting_reads(&self) -> usize {
        self.server.reads.len() + self.server.service.ready_reads()
    }

    fn waiting_writes(&self) -> usize {
        self.server.service.waiting_writes()
    }

    fn heard(&self) -> Option<&Acknowledgements> {
        Some(&self.server.acknowledgements)
    }

    fn entry(&self, index: u64) -> Option<&Entry> {
        self.node.entry_at(index)
    }

    fn entry_bytes(&self, index: u64) -> u64 {
        self.node.entry_at(index).map_or(0, |entry| entry.bytes().into())
    }

    fn footprint(&self) -> Option<u64> {
        Some(self.node.size()? + size_of(&(&self.server.reads, self.server.service.queues())))
    }

    fn will_leave_joint(&self) -> bool {
        self.server.leaves_joint
    }

    fn configuration_at(&self, index: u64) -> Option<Members> {
        match &self.node.entry_at(index)?.kind {
            EntryKind::Change(configuration) => Some(super::members(configuration)),
            EntryKind::Noop | EntryKind::Command(_) => None,
        }
    }
}
