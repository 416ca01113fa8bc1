//! A program as a kind of node: all that the rest of the runner sees of it.

use super::ProgramProcess;
use super::connect::ConnectedProgram;
use super::frames::ToProgram;
use super::journal::Pairs;
use super::server::{Caller, ConnectedServer, Placement};
use super::value::Value;
use crate::Unavailable;
use crate::adapter::{self, Acknowledgements, ClientConfig, Durable, LOG, NodeConfig, ProcessConfig};
use crate::build::clients::Clients;
use crate::kind::{Files, NodeKind, Recovered, RunningNode, no_previous};
use core::fmt;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_checker::external::EventKind;
use seaworthy_checker::record::Members;
use seaworthy_kv::Machine;
use seaworthy_node::{Declaration, Difference, Feature, Implementation, Storage};
use seaworthy_scenario::{File, Scenario};
use seaworthy_text::diagnostics::did_you_mean;
use seaworthy_text::escaped;
use sim_core::{FileId, Span, VirtualTime};
use std::sync::Arc;

/// The most clients of a server. Each needs tens of megabytes.
const CLIENTS_MAX: usize = 32;

/// A program with the settings of one scenario.
#[derive(Clone)]
pub(crate) struct ProgramKind {
    implementation: Implementation,
    /// The declaration for the parts that the scenario chooses.
    declaration: Arc<Declaration>,
    pub(super) program: Arc<ConnectedProgram>,
    pub(super) nodes: u16,
    /// The value of each setting, in the order of the declaration.
    settings: Vec<String>,
    bug: String,
    call_timeout: Option<Span>,
}

impl ProgramKind {
    /// Returns the kind of an implementation, if that is a program.
    ///
    /// # Errors
    ///
    /// If the scenario has a setting that the program lacks, or initial disks.
    pub(crate) fn of(
        implementation: &Implementation,
        scenario: &Scenario,
    ) -> Result<Option<Self>, Unavailable> {
        let node = implementation.declaration();
        let Some(program) = implementation.program() else { return Ok(None) };
        let refuse =
            |why: String| Unavailable { name: node.label(), message: format!("{} {why}", node.name()) };
        if !scenario.initial.is_empty() || scenario.past.is_some() {
            return Err(refuse(
                "has its own format on disk, so a scenario cannot set `initial` or `past`".into(),
            ));
        }

        if node.abilities().is_opaque && Clients::of(scenario).all().count() > CLIENTS_MAX {
            return Err(refuse(format!("runs each client as a program, and takes at most {CLIENTS_MAX}")));
        }

        let chosen = &scenario.program.settings;
        for (name, value) in chosen {
            let Some(setting) = node.settings().iter().find(|setting| setting.name == *name) else {
                let shown: Vec<String> = node.settings().iter().map(|one| escaped(&one.name)).collect();
                let hint = did_you_mean(name, shown.iter().map(String::as_str));
                return Err(refuse(format!("has no setting `{}`{hint}", escaped(name))));
            };
            if !setting.values.contains(value) {
                let values = setting.values.join(", ");
                return Err(refuse(escaped(&format!(
                    "has no value `{value}` for `{name}`: expected one of {values}"
                ))));
            }
        }

        let settings =
            node.settings().iter().map(|one| chosen.get(&one.name).unwrap_or(&one.values[0]).clone());
        Ok(Some(Self {
            implementation: implementation.clone(),
            declaration: Arc::new(node.with_settings(chosen).into_owned()),
            program,
            nodes: scenario.nodes,
            settings: settings.collect(),
            bug: scenario.mutation.clone().unwrap_or_default(),
            call_timeout: scenario.program.call_timeout,
        }))
    }

    /// Returns the part of a placement that all nodes of this kind share.
    pub(super) fn placement(&self) -> Placement {
        let names = self.declaration.settings().iter().map(|setting| setting.name.clone());
        let settings = names.zip(self.settings.iter().cloned()).collect();
        let bug = Some(self.bug.clone()).filter(|bug| !bug.is_empty());
        Placement { count: self.nodes, settings, bug, ..Placement::default() }
    }
}

/// The configuration of a node that is a program.
#[derive(Clone)]
pub struct ProgramConfig {
    pub(super) kind: ProgramKind,
    pub(super) node: NodeConfig,
    /// What the process begins with, if it is a client of a server.
    pub(super) caller: Option<Box<Caller>>,
}

impl fmt::Debug for ProgramConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.kind.implementation.fmt(f)
    }
}

impl ProgramConfig {
    /// Returns the nanoseconds after which a call without a reply fails.
    pub(super) fn call_timeout(&self) -> u64 {
        self.kind.call_timeout.map_or(self.node.raft.options.election_timeout_ns.0, Span::nanos)
    }

    /// Returns what the program declares.
    pub(super) fn declared(&self) -> &Declaration {
        &self.kind.declaration
    }

    /// Returns whether the program declares that a leader without a quorum steps down, with these options.
    pub(super) fn checks_quorum(&self) -> bool {
        let node = self.declared();
        let is_asked = node.has(Feature::CheckQuorum) && self.node.raft.options.check_quorum;
        (is_asked || node.differs(Difference::AlwaysChecksQuorum))
            && !node.differs(Difference::PausesWithoutQuorum)
    }

    /// Returns the initial configuration of the cluster.
    pub(super) fn founders(&self) -> Members {
        adapter::members(&self.node.raft.membership)
    }

    /// Writes the frame that starts the node with these contents of its storage.
    pub(super) fn start(&self, stored: &Pairs, out: &mut Vec<u8>) {
        let options = &self.node.raft.options;
        let founders = self.founders();
        let numbers = [
            self.node.raft.id.0.into(),
            self.kind.nodes.into(),
            options.heartbeat_ns,
            options.election_timeout_ns.0,
            options.election_timeout_ns.1,
            options.pre_vote.into(),
            options.check_quorum.into(),
            options.noop_on_election.into(),
            options.entries_per_append_max.into(),
            self.node.service.snapshot_after.unwrap_or(0),
            options.snapshot_keep,
            self.call_timeout(),
        ];
        let rest = [
            Value::list(founders.voters),
            Value::list(founders.learners),
            Value::list(self.kind.settings.iter().map(String::as_str)),
            self.kind.bug.as_str().into(),
            Value::list(stored.iter().map(|(key, value)| Value::list([&key[..], &value[..]]))),
        ];

        ToProgram::Start.write(out, numbers.map(Value::from).into_iter().chain(rest));
    }
}

impl NodeKind for ProgramKind {
    fn declaration(&self) -> &Declaration {
        &self.declaration
    }

    fn unreported(&self) -> &[EventKind] {
        let shows = self.program.shows;
        if shows.votes || shows.stores || self.program.server.is_some() { &[] } else { &[EventKind::Vote] }
    }

    fn process(&self, node: NodeConfig, _: bool) -> ProcessConfig {
        ProcessConfig::Program(Arc::new(ProgramConfig { kind: self.clone(), node, caller: None }))
    }

    fn server(&self) -> Option<Arc<ConnectedServer>> {
        self.program.server.clone()
    }

    fn own_clients(&self, node: &NodeConfig, clients: &[ClientConfig]) -> Vec<ProcessConfig> {
        let Some(server) = &self.program.server else { return Vec::new() };
        let count = u16::try_from(clients.len() + 1).expect("a scenario has fewer clients than that");
        let process = |id: u16| {
            let caller = Some(Box::new(Caller::new(server.clone(), id, count, clients.get(usize::from(id)))));
            ProcessConfig::Program(Arc::new(ProgramConfig { kind: self.clone(), node: node.clone(), caller }))
        };
        (0..count).map(process).collect()
    }

    fn with_settings(&self, scenario: &Scenario) -> Result<Option<Arc<dyn NodeKind>>, Unavailable> {
        Ok(Self::of(&self.implementation, scenario)?.map(|kind| Arc::new(kind) as Arc<dyn NodeKind>))
    }

    fn previous(&self, scenario: &Scenario) -> Result<Arc<dyn NodeKind>, Unavailable> {
        let previous =
            self.implementation.previous().map(|previous| Self::of(previous, scenario)).transpose()?;
        Ok(Arc::new(previous.flatten().ok_or_else(|| no_previous(self.declaration()))?))
    }

    fn outage(&self) -> Option<&str> {
        None
    }

    /// Its own files count as its log. Damage to our store of keys would show nothing about the program.
    fn file(&self, role: File) -> Option<FileId> {
        (role == File::Log && self.declaration().abilities().storage == Storage::OwnFiles).then_some(LOG)
    }

    fn files(&self) -> &[FileId] {
        &[LOG]
    }

    fn may_overlook(&self, _: &[FileId]) -> bool {
        true
    }

    fn files_with(&self, _: &Durable, _: u32) -> Vec<(FileId, Vec<u8>)> {
        unreachable!("`ProgramKind::of` refuses initial disks")
    }

    fn recover(&self, _: Files<'_>, _: Members, known: &NodeState) -> Option<Recovered> {
        let log = &known.durable.log;
        let configuration = (known.members_index, (*known.members).clone());
        Some(Recovered { configuration, unapplied: Vec::new(), last: (log.last_term(), log.last_index()) })
    }
}

impl RunningNode for ProgramProcess {
    fn store(&self) -> Option<&Machine> {
        Some(self.machine.store())
    }

    fn unapplied(&self) -> usize {
        0
    }

    fn is_held(&self) -> bool {
        false
    }

    fn is_blocked(&self) -> bool {
        false
    }

    fn has_disk_error(&self) -> bool {
        self.files.has_failed
    }

    fn watched_call(&self) -> Option<(&str, VirtualTime)> {
        self.oldest_watch()
    }

    fn running_request(&self) -> Option<(&str, VirtualTime)> {
        self.requests.oldest_running()
    }

    fn operation_result(&self) -> Option<Result<(), &str>> {
        self.requests.operation_result()
    }

    fn waiting_reads(&self) -> usize {
        self.requests.reads()
    }

    fn heard(&self) -> Option<&Acknowledgements> {
        Some(&self.acknowledgements)
    }

    fn will_leave_joint(&self) -> bool {
        false
    }

    fn configuration_at(&self, _: u64) -> Option<Members> {
        None
    }
}
