//! What operators have changed about the nodes since the run began: options, versions and the initial
//! members.

mod recovery;

use crate::adapter::{Change, Configuration, node_id};
use crate::driver::{Driver, Halt};
use crate::kind::{NodeKind, alone};
use crate::observers::all_nodes;
use crate::setup;
use recovery::{Backup, ClusterBackup};
use seaworthy_record::record::Directive;
use seaworthy_scenario::{RaftOptions, RestartWith, Version};
use sim_core::ProcessId;
use sim_core::small_map::{SmallMap, SmallSet};
use std::collections::BTreeMap;
use std::sync::Arc;

/// What operators have changed since the run began.
#[derive(Clone, Default)]
pub struct Operated {
    /// The options that nodes were restarted with.
    pub(crate) options: SmallMap<ProcessId, RaftOptions>,
    /// The settings that programs were restarted with.
    settings: SmallMap<ProcessId, BTreeMap<String, String>>,
    /// The current version of each node that runs the previous one.
    current: SmallMap<ProcessId, Arc<dyn NodeKind>>,
    /// The number of recorded interventions.
    pub(crate) interventions: u64,
    /// The only initial member, after a new cluster was forced.
    pub(crate) sole_initial_member: Option<ProcessId>,
    /// The nodes whose requests were redirected. Records no longer show what they mean to send to each
    /// follower.
    pub(crate) redirected: SmallSet<ProcessId>,
    /// The changes that were asked to stay joint until further notice.
    pub(crate) explicit_changes: Vec<Vec<Change>>,
    /// Whether any node has got a request that can start a transfer. Any of its own operations can.
    pub(crate) may_have_begun_transfer: bool,
    /// The former members that stay down until the replacement in progress is done.
    pub(crate) retired: Vec<ProcessId>,
    /// The node that starts without a configuration until then.
    pub(crate) blank: Option<ProcessId>,
    /// The nodes whose backups may lack data that an fsync has reported as durable.
    pub(crate) may_have_lied: SmallSet<ProcessId>,
    backups: SmallMap<ProcessId, Backup>,
    cluster_backup: Option<ClusterBackup>,
}

impl Driver<'_> {
    /// Returns the options that a node has now.
    pub fn options_of(&self, node: u16) -> RaftOptions {
        self.operated.options.get(&ProcessId(node)).cloned().unwrap_or_else(|| self.scenario.options_of(node))
    }

    /// Returns the configuration that a node with an empty disk starts in, if it is a member of it.
    pub fn initial_configuration(&self) -> Configuration {
        self.operated
            .sole_initial_member
            .map_or_else(|| setup::first_membership(&self.scenario), |node| alone(node_id(node)))
    }

    /// Returns whether a node runs the previous version.
    pub(crate) fn runs_previous(&self, node: ProcessId) -> bool {
        self.operated.current.contains_key(&node)
    }

    /// Returns the kind of a node in the current version, even if it runs the previous one.
    pub fn current_kind(&self, node: ProcessId) -> &dyn NodeKind {
        self.operated.current.get(&node).map_or(&self.kinds[node], |kind| &**kind)
    }

    /// Chooses the version and the settings with which a node starts next.
    pub(crate) fn change_program(&mut self, node: ProcessId, restart: &RestartWith) -> Result<(), Halt> {
        if let Some(version) = restart.version {
            self.set_version(node, version)?;
        }
        if let Some(settings) = &restart.settings {
            self.operated.settings.insert(node, settings.clone());
        }

        let Some(settings) = self.operated.settings.get(&node) else { return Ok(()) };
        // This version must have the settings of this step. Earlier choices may be for the other version.
        let chosen = self.scenario.with_program_settings(settings);
        let mut scenario =
            seaworthy_scenario::adapt::with_known_settings(chosen, self.kinds[node].declaration());
        scenario.program.settings.extend(restart.settings.clone().unwrap_or_default());

        let changed =
            self.kinds[node].with_settings(&scenario).map_err(|why| self.impossible(why.message))?;
        if let Some(kind) = changed {
            self.kinds.nodes[node.index()] = kind;
        }
        Ok(())
    }

    /// Chooses the version with which a node starts next.
    pub(crate) fn set_version(&mut self, node: ProcessId, version: Version) -> Result<(), Halt> {
        let kind = match version {
            Version::Current => self.operated.current.remove(&node),
            Version::Previous if self.runs_previous(node) => None,
            Version::Previous => {
                let previous =
                    self.kinds[node].previous(&self.scenario).map_err(|why| self.impossible(why.message))?;
                self.operated.current.insert(node, Arc::clone(&self.kinds.nodes[node.index()]));
                Some(previous)
            }
        };
        if let Some(kind) = kind {
            self.kinds.nodes[node.index()] = kind;
        }
        Ok(())
    }

    /// Makes all changes take effect when a node starts next, and tells the oracles its rules.
    pub(crate) fn declare_changes(&mut self) {
        let mut rules = Vec::new();
        for node in all_nodes(&self.sim) {
            let kind = &self.kinds[node];
            let initial_members = if self.operated.blank == Some(node) {
                Configuration::default()
            } else {
                self.initial_configuration()
            };
            let options = self.options_of(node.0);
            self.sim.set_config(
                node,
                kind.process(setup::node_config(node, &initial_members, &options, self.kinds.bug), true),
            );
            let mut own = setup::rules(&self.scenario, node, kind, &options);
            if self.operated.redirected.contains(&node) {
                own.send_limits = None;
            }
            rules.push(own);
        }
        self.direct(Directive::Rules(rules));
    }
}
