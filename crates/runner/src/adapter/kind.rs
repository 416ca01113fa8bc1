//! The kinds of node that run inside our server: they share its files, its log format and its state machine.

use super::recovered::{contents, recover_configurations, recover_state};
use super::{
    Configuration, Durable, Entry, EntryKind, LOG, LogIndex, NodeConfig, NodeProcess, ProcessConfig,
    SNAPSHOT, TAIL,
};
use crate::kind::{Files, NodeKind, Recovered, RunningNode};
use raft_node::wal::Wal;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_checker::external::EventKind;
use seaworthy_checker::record::{InitialDisk, Members};
use seaworthy_kv::Machine;
use seaworthy_node::{Builtin, Declaration, Difference, Guest, GuestSettings};
use seaworthy_scenario::File;
use sim_core::FileId;
use std::sync::LazyLock;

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

    /// The server repairs one damaged copy of its newest writes from the other, and usually notices damage to both. But if the
    /// newest writes are damaged in both copies, they look like writes that a crash tore.
    fn may_overlook(&self, damaged: &[FileId]) -> bool {
        damaged.contains(&LOG) && damaged.contains(&TAIL)
    }

    fn files_with(&self, state: &Durable, salt: u32) -> Vec<(FileId, Vec<u8>)> {
        super::files(state, salt)
    }

    fn recover(&self, files: Files<'_>, initial: Members, _: &NodeState) -> Option<Recovered> {
        let (log, tail, snapshot) = (files(LOG), files(TAIL), files(SNAPSHOT));
        let found = recover_state(log, tail, snapshot).ok()?;
        if self.declaration().differs(Difference::ConfigurationOnApply) {
            // Only the node knows how much of its log it will apply when it starts.
            let mut unapplied = recover_configurations(log, tail, snapshot, initial);
            return Some(Recovered { configuration: unapplied.remove(0), unapplied, last: found.last });
        }
        let configuration = (found.members_index, found.members.unwrap_or(initial));
        Some(Recovered { configuration, unapplied: Vec::new(), last: found.last })
    }

    fn contents(&self, files: Files<'_>) -> Option<InitialDisk> {
        contents(&Wal::recover(files(LOG), files(TAIL), files(SNAPSHOT), 0).ok()?.durable)
    }
}

/// A node whose state can be read.
trait Inspected {
    fn entry_at(&self, index: u64) -> Option<&Entry>;

    fn blocks(&self) -> bool {
        false
    }
}

impl Inspected for Builtin {
    fn entry_at(&self, index: u64) -> Option<&Entry> {
        let view = self.raft().view();
        view.log.get(usize::try_from(index.checked_sub(view.base.0.0 + 1)?).ok()?)
    }
}

impl Inspected for Guest {
    fn entry_at(&self, index: u64) -> Option<&Entry> {
        self.entry(LogIndex(index))
    }

    fn blocks(&self) -> bool {
        self.is_blocked()
    }
}

impl<N: Inspected> RunningNode for NodeProcess<N> {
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
        self.server.reads.len()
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
