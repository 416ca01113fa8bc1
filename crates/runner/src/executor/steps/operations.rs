//! Steps that an operator takes on stopped nodes, and redirects.

use super::marks::mark_kind;
use crate::adapter::{Replicas, SharedModel};
use crate::driver::Halt;
use crate::executor::Executor;
use crate::executor::steps::Lazy;
use crate::observers::{all_nodes, state_of};
use crate::setup::{disks, machine_options};
use seaworthy_checker::cluster_state::DiskState;
use seaworthy_kv::Machine;
use seaworthy_record::record::{Directive, MESSAGE_KINDS};
use seaworthy_record::violation::{Facts, Property};
use seaworthy_scenario::{Nodes, Redirect, RestartWith, Step, Version};
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId};

/// The kinds of message that a node sends on its own initiative.
const REQUESTS: [&str; 7] =
    ["RequestVote", "PreVote", "AppendEntries", "InstallSnapshot", "TimeoutNow", "ReadIndex", "Forward"];

impl Executor<'_> {
    pub(super) fn restart_with(&mut self, step: &Step, restart: &RestartWith) -> Result<(), Halt> {
        let version = restart.version.map(|version| match version {
            Version::Previous => "the previous version".to_string(),
            Version::Current => "the current version".to_string(),
        });
        let options = restart
            .raft
            .as_ref()
            .map(|raft| format!("options {}", serde_json::to_string(raft).unwrap_or_default()));
        let settings = restart
            .settings
            .as_ref()
            .map(|own| format!("settings {}", serde_json::to_string(own).unwrap_or_default()));
        let changes: Vec<String> = version.into_iter().chain(options).chain(settings).collect();
        let rest = format!(" with {}", changes.join(" and "));

        if core::mem::take(&mut self.has_begun_with_step) {
            let nodes = self.nodes(step, &restart.nodes)?;
            self.driver.annotate(MarkKind::Action, format_args!("{} began{rest}", self.listed(&nodes)));
            return Ok(());
        }
        let nodes = self.annotate_step(step, &restart.nodes, &rest)?;
        self.driver.cluster_kind().stop_for_restart(&mut self.driver, &nodes)?;

        for node in nodes.iter().copied() {
            self.driver.change_program(node, restart)?;
            if self.driver.sim.is_up(node) {
                self.driver.inject(&Fault::Crash { process: node })?;
            }
            if let Some(change) = &restart.raft {
                let options = self.driver.scenario.options_of(node.0).with(change);
                self.driver.waive_for_options(node, &options);
                self.driver.operated.options.insert(node, options);
            }
        }

        self.driver.declare_changes();
        self.restart_all(nodes)
    }

    pub(super) fn redirect(&mut self, step: &Step, redirect: &Redirect) -> Result<(), Halt> {
        let to = self.one(step, &redirect.to)?;
        let receiver = self.one(step, &redirect.reaches)?;
        let mut senders = self.nodes(step, &redirect.from)?;
        senders.retain(|from| *from != to && *from != receiver);

        let listed = self.listed(&senders);
        self.driver.annotate(
            mark_kind(step),
            Lazy(|| format!("redirect the requests from {listed} to node {to} to node {receiver}")),
        );

        if senders.is_empty() {
            self.driver.result.add_effect(false);
            return Ok(());
        }

        let kinds = (0..)
            .zip(MESSAGE_KINDS)
            .filter(|(_, name)| REQUESTS.contains(name))
            .map(|(bit, _)| 1 << bit)
            .sum();

        self.driver.waive_for_redirect(to, receiver);
        for sender in &senders {
            self.driver.operated.redirected.insert(*sender);
        }
        self.driver.declare_changes();
        senders
            .into_iter()
            .try_for_each(|from| self.driver.inject(&Fault::Redirect { from, to, kinds, receiver }))
    }

    pub(super) fn restore(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        for node in self.annotate_step(step, &nodes.nodes, "")? {
            self.require_down(node, "restored")?;
            let has_changed = self.driver.restore_disk(node)?;
            self.driver.result.add_effect(has_changed);
        }
        self.driver.follow_restores()
    }

    pub(super) fn force_new_cluster(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        let node = self.one(step, &nodes.nodes)?;
        self.driver.annotate(mark_kind(step), format_args!("force a new cluster with node {node}"));

        for process in all_nodes(&self.driver.sim) {
            self.driver.inject(&Fault::Crash { process })?;
        }
        self.driver.drop_messages()?;

        let mut replicas = self.driver.evaluator().replicas().map(Replicas::duplicate);
        let kind = &self.driver.kinds[node];
        let files = &|file| self.driver.sim.file(node, file);
        let empty = Machine::new(machine_options(&self.driver.scenario.raft));
        // The state machine of a test runs here, outside its node.
        let founded =
            sim_core::catch_panic(|| kind.founding_state(files, node, empty, replicas.as_deref_mut()));
        let founded = founded.map_err(|panic| self.driver.failed(Some(node), Facts::from(&panic)))?;
        let Some((old, new)) = kind.contents(files).zip(founded) else {
            let reason = format!("the disk of node {node} cannot be read: choose another node");
            return Err(self.driver.impossible(reason));
        };
        #[cfg(feature = "mutations")]
        let new = crate::adapter::with_founding_bug(self.driver.kinds.bug, &old, new);

        let log = DiskState::from(&old).log;
        let committed = self.driver.sim.observer().judge.committed_log();
        let end = committed.last_index();
        let lost = (log.last_index() < end || !committed.agrees(&log, end)).then(|| {
            committed.first_difference(&log, end).unwrap_or_else(|| log.last_index().min(end - 1) + 1)
        });
        self.driver.follow_new_cluster(node, &new, lost)?;

        all_nodes(&self.driver.sim)
            .try_for_each(|process| self.driver.inject(&Fault::WipeDisk { process }))?;
        disks::put(&mut self.driver.sim, node, &self.driver.kinds[node], &new, self.driver.seed);
        *self.driver.sim.notebook_mut() = SharedModel::with(replicas);
        self.restart(node)?;
        self.driver.check()?;

        self.driver.direct(Directive::Checked(Property::PlannedChange));
        let members = &state_of(&self.driver.sim, node).members;
        let others: Vec<ProcessId> =
            all_nodes(&self.driver.sim).filter(|other| *other != node && members.contains(*other)).collect();
        if others.is_empty() || !self.driver.sim.is_up(node) {
            Ok(())
        } else {
            Err(self.driver.failed(Some(node), Facts::OldMembersKept { members: others }))
        }
    }
}
