//! The kinds of node that run inside our server: they share its files, its log format and its state machine.

use super::alone;
use super::{Files, NodeKind, Recovered, no_previous};
use crate::adapter::{
    self, Configuration, Durable, HardState, LOG, LogIndex, NodeConfig, ProcessConfig, Replicas, SNAPSHOT,
    Snapshot, TAIL, contents, node_id, recover_configurations, recover_log, recover_state, replayed,
};
use crate::unavailable::Unavailable;
use seaworthy_checker::cluster_state::{DiskState, NodeState};
use seaworthy_kv::Machine;
use seaworthy_node::{Builtin, Declaration, Difference, GuestSettings};
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{InitialDisk, Members};
use seaworthy_scenario::{File, Scenario};
use sim_core::{FileId, ProcessId};
use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

/// A Raft state machine inside our server.
pub(crate) enum InServer {
    /// Our own node, called directly.
    Builtin,
    /// Any implementation of the trait `Node`, with its actions validated.
    Guest(GuestSettings),
}

impl InServer {
    /// Returns what a scenario chooses among the settings of a guest. One without any ignores the choice.
    pub(crate) fn chosen_settings(
        scenario: &Scenario,
        node: &Declaration,
    ) -> Result<Arc<BTreeMap<String, String>>, Unavailable> {
        let lacking = if node.settings().is_empty() {
            None
        } else {
            seaworthy_scenario::adapt::lacking_setting(scenario, node)
        };
        match seaworthy_scenario::adapt::misdeclared(node).or(lacking) {
            Some(why) => Err(Unavailable { name: node.label(), message: format!("{} {why}", node.name()) }),
            None => Ok(Arc::new(scenario.program.settings.clone())),
        }
    }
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
        adapter::files(state, salt)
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
        contents(&recover_log(files)?.durable)
    }

    /// A guest may number its entries by the initial members, or compute its configuration from them.
    fn can_start_blank(&self) -> bool {
        matches!(self, Self::Builtin)
    }

    fn holds(&self, files: Files<'_>, state: &DiskState) -> bool {
        let Some(found) = recover_log(files) else { return false };
        let summary = |disk: &DiskState| {
            (disk.term, disk.vote, disk.log.last_index(), disk.log.last_prefix(), disk.snapshot.clone())
        };
        found.durable.base.0.0 == state.log.base()
            && contents(&found.durable).is_some_and(|disk| summary(&DiskState::from(&disk)) == summary(state))
    }

    fn has_metadata(&self, files: Files<'_>) -> bool {
        !recover_log(files).is_some_and(|found| found.wal.metadata().is_empty())
    }

    fn with_settings(&self, scenario: &Scenario) -> Result<Option<Arc<dyn NodeKind>>, Unavailable> {
        let Self::Guest(guest) = self else { return Ok(None) };
        let chosen = Self::chosen_settings(scenario, self.declaration())?;
        Ok(Some(Arc::new(Self::Guest(GuestSettings { chosen, ..guest.clone() }))))
    }

    fn previous(&self, scenario: &Scenario) -> Result<Arc<dyn NodeKind>, Unavailable> {
        let Self::Guest(guest) = self else { return Err(no_previous(self.declaration())) };
        let implementation =
            guest.implementation.previous().ok_or_else(|| no_previous(self.declaration()))?.clone();
        let known =
            seaworthy_scenario::adapt::with_known_settings(scenario.clone(), implementation.declaration());
        let chosen = Arc::new(known.program.settings);
        Ok(Arc::new(Self::Guest(GuestSettings { implementation, chosen, ..guest.clone() })))
    }

    /// Does what `RecoverCluster` of hashicorp/raft does.
    fn founding_state(
        &self,
        files: Files<'_>,
        node: ProcessId,
        empty: Machine,
        replicas: Option<&mut dyn Replicas>,
    ) -> Option<Durable> {
        let old = recover_log(files)?.durable;
        let index = old.last_index();
        let term = old.log.last().map_or(old.base.1, |entry| entry.term);
        let membership = Arc::new(alone(node_id(node)));
        let data = replayed(&old, node, empty, replicas)?;
        let snapshot = (index > LogIndex::ZERO).then(|| Arc::new(Snapshot { index, term, membership, data }));
        let hard = HardState { term: old.hard.term.max(term), vote: None };
        Some(Durable { hard, snapshot, base: (index, term), log: Vec::new() })
    }
}
