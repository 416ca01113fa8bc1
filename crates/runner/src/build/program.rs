//! A whole program as a kind of node, whatever engine runs it.
//!
//! Every program has its own format on disk, and settings that a scenario chooses. All else comes from the
//! [`ForeignProgram`] in its [`Implementation`].

use crate::adapter::program::ForeignConfig;
use crate::adapter::{Durable, LOG, NodeConfig, ProcessConfig};
use crate::driver::cluster_kind::ClusterKind;
use crate::kind::{Files, NodeKind, Recovered, no_previous};
use crate::unavailable::Unavailable;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_node::{Declaration, Implementation, Storage, TimeoutRange};
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::Members;
use seaworthy_scenario::{File, Name, Scenario, UnusedKeys};
use sim_core::{FileId, Span};
use std::sync::Arc;

/// A program that its engine is ready to run.
pub trait ForeignProgram: Send + Sync {
    /// Returns how a cluster of it is seen and operated.
    fn cluster_kind(&self) -> Arc<dyn ClusterKind>;

    /// Returns what it does without a record of it, reported or inferred.
    fn unreported(&self) -> &[EventKind] {
        &[]
    }

    /// Returns why it cannot run a scenario, as words that follow its name.
    fn refusal(&self, _: &Scenario) -> Option<String> {
        None
    }

    /// Adds the keys of a scenario that have no effect on it, for a reason that its declaration lacks.
    fn find_unused(&self, _: &Scenario, _: &mut UnusedKeys) {}

    /// Returns what the simulator starts on a node.
    fn node(self: Arc<Self>, choices: Arc<Choices>, node: NodeConfig) -> Arc<dyn ForeignConfig>;
}

/// What a scenario has chosen for a program.
#[derive(Debug)]
pub struct Choices {
    /// The declaration for the chosen parts.
    pub declaration: Declaration,
    /// The number of nodes, members or not.
    pub nodes: u16,
    /// The role of each node, if they have roles.
    pub roles: Vec<Name>,
    /// The value of each setting, in the order of the declaration.
    pub settings: Vec<String>,
    /// The injected bug.
    pub bug: Option<String>,
    /// The time after which a call without a reply fails, unless that is the default.
    pub call_timeout: Option<Span>,
    /// The least time for which a thread waits if it only polls.
    pub poll_interval: Option<Span>,
    /// Whether it may use only one core.
    pub one_core: bool,
}

/// Returns the implementation whose nodes run a program.
#[must_use]
pub fn implementation_of(declaration: Declaration, program: Arc<dyn ForeignProgram>) -> Implementation {
    Implementation::of_program(declaration, program)
}

/// The intervals of a program are not in the order 0 < heartbeat < shortest timeout <= longest timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InvalidTiming;

/// Returns the timing that a program declares, or `None` if all is 0 and it follows the scenario.
pub const fn own_timing(
    heartbeat_ns: u64,
    election: TimeoutRange,
) -> Result<Option<(u64, TimeoutRange)>, InvalidTiming> {
    match (heartbeat_ns, election.min_ns, election.max_ns) {
        (0, 0, 0) => Ok(None),
        (1.., min_ns, max_ns) if heartbeat_ns < min_ns && min_ns <= max_ns => {
            Ok(Some((heartbeat_ns, election)))
        }
        _ => Err(InvalidTiming),
    }
}

/// A program with the choices of one scenario.
struct ProgramKind {
    implementation: Implementation,
    program: Arc<dyn ForeignProgram>,
    choices: Arc<Choices>,
}

/// Returns the program of an implementation, if it is one.
pub(super) fn program_of(implementation: &Implementation) -> Option<Arc<dyn ForeignProgram>> {
    implementation.program::<Arc<dyn ForeignProgram>>().map(Arc::unwrap_or_clone)
}

/// Returns the kind of an implementation, if that is a program.
///
/// # Errors
///
/// If the program cannot run the scenario.
pub(super) fn program_kind(
    implementation: &Implementation,
    scenario: &Scenario,
) -> Result<Option<Arc<dyn NodeKind>>, Unavailable> {
    let Some(program) = program_of(implementation) else { return Ok(None) };
    let node = implementation.declaration();
    if let Some(why) = refusal(node, &*program, scenario) {
        return Err(Unavailable { name: node.label(), message: format!("{} {why}", node.name()) });
    }

    let chosen = &scenario.program.settings;
    let settings = node.settings().iter().map(|one| chosen.get(&one.name).unwrap_or(&one.values[0]).clone());
    let choices = Arc::new(Choices {
        declaration: node.with_settings(chosen).into_owned(),
        nodes: scenario.nodes,
        roles: scenario.roles.clone(),
        settings: settings.collect(),
        bug: scenario.mutation.clone(),
        call_timeout: scenario.program.call_timeout,
        poll_interval: scenario.program.poll_interval,
        one_core: scenario.program.one_core,
    });
    Ok(Some(Arc::new(ProgramKind { implementation: implementation.clone(), program, choices })))
}

fn refusal(node: &Declaration, program: &dyn ForeignProgram, scenario: &Scenario) -> Option<String> {
    if !scenario.initial.is_empty() || scenario.past.is_some() {
        return Some("has its own format on disk, so a scenario cannot set `initial` or `past`".into());
    }
    seaworthy_scenario::adapt::wrong_roles(scenario, node)
        .or_else(|| program.refusal(scenario))
        .or_else(|| seaworthy_scenario::adapt::lacking_setting(scenario, node))
}

impl NodeKind for ProgramKind {
    fn declaration(&self) -> &Declaration {
        &self.choices.declaration
    }

    fn unreported(&self) -> &[EventKind] {
        self.program.unreported()
    }

    fn process(&self, node: NodeConfig, _: bool) -> ProcessConfig {
        ProcessConfig::Program(Arc::clone(&self.program).node(Arc::clone(&self.choices), node))
    }

    fn with_settings(&self, scenario: &Scenario) -> Result<Option<Arc<dyn NodeKind>>, Unavailable> {
        program_kind(&self.implementation, scenario)
    }

    fn previous(&self, scenario: &Scenario) -> Result<Arc<dyn NodeKind>, Unavailable> {
        let previous = self.implementation.previous().ok_or_else(|| no_previous(self.declaration()))?;
        let scenario =
            seaworthy_scenario::adapt::with_known_settings(scenario.clone(), previous.declaration());
        program_kind(previous, &scenario)?.ok_or_else(|| no_previous(self.declaration()))
    }

    fn find_unused(&self, scenario: &Scenario, unused: &mut UnusedKeys) {
        self.program.find_unused(scenario, unused);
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
        unreachable!("`program_kind` refuses initial disks")
    }

    fn recover(&self, _: Files<'_>, _: Members, known: &NodeState) -> Option<Recovered> {
        let log = &known.durable.log;
        let configuration = (known.members_index, (*known.members).clone());
        Some(Recovered { configuration, unapplied: Vec::new(), last: (log.last_term(), log.last_index()) })
    }
}
