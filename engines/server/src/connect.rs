//! Checks what a server and its client declare, and makes an implementation of them.

use crate::cluster::ThroughClients;
use crate::commands::Occasion;
use crate::description::ClientDescription;
use crate::engine::{Engine, NoDescription, OnEngine};
use crate::node::ServerNode;
use crate::server::{ConnectedServer, Placement, Server, tree};
use crate::workload::{OperationsError, check_operations, declarations, is_reserved, offered_work};
use core::fmt;
use seaworthy_kv::ServerWork;
use seaworthy_node::{
    BUILTIN, ClientOperation, Declaration, Difference, IdleChoice, Implementation, Program, Recognition,
    ServerOffer,
};
use seaworthy_record::text::{escaped, short};
use seaworthy_record::violation::Property;
use seaworthy_runner::adapter::program::ForeignConfig;
use seaworthy_runner::adapter::{self, NodeConfig};
use seaworthy_runner::build::clients::Clients;
use seaworthy_runner::internals::{
    Choices, ClusterKind, ForeignProgram, InvalidTiming, implementation_of, key_numbers, own_timing,
};
use seaworthy_scenario::{Name, Scenario, UnusedKeys};
use sim_core::program::Death;
use sim_core::small_map::SmallSet;
use std::sync::Arc;

/// The most clients of a server. Each needs tens of megabytes.
const CLIENTS_MAX: u16 = 32;

/// Why a server cannot be a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConnectError {
    /// It has the name of the built-in node.
    ReservedName,
    /// The setting with this name has no values.
    EmptySetting(String),
    /// Its intervals are not in order.
    InvalidTiming,
    /// Its name or its version is invalid, for this reason.
    InvalidDeclaration(String),
    /// Its client died before it described itself.
    ClientDied(Death),
    /// Its client is invalid: it does this.
    InvalidClient(String),
}

impl fmt::Display for ConnectError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ReservedName => write!(f, "the name `{BUILTIN}` belongs to Seaworthy's own node"),
            Self::EmptySetting(name) => write!(f, "the setting `{}` has no values", escaped(name)),
            Self::InvalidTiming => f.write_str("expected a `heartbeat` below the `election_timeout`"),
            Self::InvalidDeclaration(reason) => f.write_str(reason),
            Self::ClientDied(Death { message, stack, .. }) => {
                let location = stack.first().map(|frame| format!(" at {frame}")).unwrap_or_default();
                f.write_str(&escaped(&format!("the program ended before its start{location}: {message}")))
            }
            Self::InvalidClient(does) => write!(f, "the client {does}"),
        }
    }
}

impl core::error::Error for ConnectError {}

impl From<NoDescription> for ConnectError {
    fn from(error: NoDescription) -> Self {
        match error {
            NoDescription::Died(death) => Self::ClientDied(death),
            NoDescription::Invalid(does) => Self::InvalidClient(does),
        }
    }
}

/// Why the description of a client is invalid. Its text continues "the client …".
enum OfferError {
    InvalidName(String),
    ReservedName { name: &'static str, field: &'static str },
    Operations(OperationsError),
    AlsoHook(String),
    UnknownSetting(String),
}

impl fmt::Display for OfferError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InvalidName(why) => write!(f, "has an invalid key in `Administer`: {}", escaped(why)),
            Self::ReservedName { name, field } => {
                write!(f, "has `{name}` in `Administer`: set the field `{field}` instead")
            }
            Self::Operations(error) => error.fmt(f),
            Self::AlsoHook(name) => {
                write!(f, "has `{name}`, which is also a hook under `operator`: remove one of them")
            }
            Self::UnknownSetting(name) => {
                let name = escaped(&short(name));
                write!(f, "reads the setting `{name}`: add it to `settings` in the server configuration")
            }
        }
    }
}

/// Returns the implementation whose nodes run a server on an engine.
///
/// # Errors
///
/// If the client dies or offers too little, or the server's declaration is invalid.
pub fn implementation(mut server: Server, engine: Arc<dyn Engine>) -> Result<Implementation, ConnectError> {
    if server.name == BUILTIN {
        return Err(ConnectError::ReservedName);
    }
    if let Some(empty) = server.settings.iter().find(|setting| setting.values.is_empty()) {
        return Err(ConnectError::EmptySetting(empty.name.clone()));
    }

    let client = engine.describe_client()?;
    let mut offer =
        offer(&mut server, &client).map_err(|error| ConnectError::InvalidClient(error.to_string()))?;
    offer.stalls_at_sites = engine.stalls_at_sites();

    let (heartbeat_ns, election) = server.timing;
    let mut program = Program::default();
    program.timing =
        own_timing(heartbeat_ns, election).map_err(|InvalidTiming| ConnectError::InvalidTiming)?;
    program.settings.clone_from(&server.settings);
    program.bugs.clone_from(&server.bugs);
    program.has_files = true;
    program.has_sockets = true;
    program.may_diverge = engine.may_diverge();
    program.shares_starts = engine.shares_starts();
    program.recognition = recognition(&server, &offer, &client);
    program.server = Some(offer.clone());

    let declaration = Declaration::try_new(&server.name, &server.version)
        .map_err(ConnectError::InvalidDeclaration)?
        .with_differences([Difference::PanicsAfterDataLoss])
        .with_program(program);

    let ClientDescription { has_stale_reads, is_consecutive, redelivers, invariants, settings, .. } = client;
    let server = Arc::new(ConnectedServer {
        server,
        offer,
        has_stale_reads,
        is_consecutive,
        redelivers,
        is_cumulative: client.is_cumulative,
        detaches: client.detaches,
        invariants,
        client_settings: settings,
        setup_limit: engine.setup_limit(),
    });
    Ok(implementation_of(declaration, Arc::new(ServerProgram { server, engine })))
}

fn offer(server: &mut Server, client: &ClientDescription) -> Result<ServerOffer, OfferError> {
    check_operations(client).map_err(OfferError::Operations)?;

    let mut administration = SmallSet::from_iter(client.administration.clone());
    if let Some(why) = client.administration.iter().find_map(|name| name.parse::<Name>().err()) {
        return Err(OfferError::InvalidName(why));
    }
    let changes =
        [("Join", ServerOffer::JOIN, client.can_join), ("Remove", ServerOffer::REMOVE, client.can_remove)];
    for (field, name, is_offered) in changes {
        if administration.contains(name) {
            return Err(OfferError::ReservedName { name, field });
        }
        if is_offered {
            administration.insert(name.to_string());
        }
    }

    let of_client = administration.clone();
    let mut offered = client.operations.clone();
    for rule in server.rules() {
        let is_new = match &rule.occasion {
            Occasion::Setup | Occasion::AfterStart => true,
            Occasion::Administer(name) => {
                administration.insert(name.clone());
                !of_client.contains(name)
            }
            Occasion::Leader => {
                offered.push(ClientOperation::Leader);
                !client.operations.contains(&ClientOperation::Leader)
            }
        };
        if !is_new {
            return Err(OfferError::AlsoHook(rule.occasion.to_string()));
        }
    }

    assign_administration(server, &of_client);

    let operations = ClientOperation::ALL.into_iter().filter(|operation| offered.contains(operation));
    Ok(ServerOffer {
        sizes: server.sizes.clone(),
        roles: server.roster.named().to_vec(),
        operations: operations.collect(),
        administration: administration.into_iter().collect(),
        restarts_differently: restarts_differently(server),
        deduplicates: client.deduplicates,
        value_max: client.value_max.try_into().unwrap_or(u32::MAX),
        idle_choices: idle_choices(server, client)?,
        prints_events: server.events.is_some(),
        fault_tolerance: server.fault_tolerance,
        stalls_at_sites: false,
    })
}

/// Gives each role the operations of its own commands, and the voters also those of the client.
fn assign_administration(server: &mut Server, of_client: &SmallSet<String>) {
    for role_index in 0..server.roster.roles.len() {
        let mut names =
            if server.roster.roles[role_index].votes { of_client.clone() } else { SmallSet::new() };
        for rule in server.rules_of(role_index) {
            if let Occasion::Administer(name) = &rule.occasion {
                names.insert(name.clone());
            }
        }
        server.roster.roles[role_index].administration = names.into_iter().collect();
    }
}

/// Returns the choices that change nothing, neither through templates nor through the client.
fn idle_choices(server: &Server, client: &ClientDescription) -> Result<Vec<IdleChoice>, OfferError> {
    for name in &client.settings {
        if !server.settings.iter().any(|setting| setting.name == *name) {
            return Err(OfferError::UnknownSetting(name.clone()));
        }
    }

    let mut idle = server.idle_choices.clone();
    idle.retain(|choice| match choice {
        IdleChoice::UnusedSetting { name } | IdleChoice::EqualValues { name, .. } => {
            !client.settings.contains(name)
        }
        _ => true,
    });
    Ok(idle)
}

/// Returns whether an initial member of the default cluster is launched differently when it restarts.
fn restarts_differently(server: &Server) -> bool {
    let voters = server.sizes.first().copied().unwrap_or(1);
    let layout =
        server.roster.with_voters(voters).expect("the server configuration was tried with this size");
    let defaults = server.settings.iter().map(|setting| (setting.name.clone(), setting.values[0].clone()));
    let usual = Placement { layout, settings: tree(defaults), ..Placement::default() };

    let launch = |node, is_restart| (server.launch)(&Placement { is_restart, ..usual.initial_member(node) });
    (0..usual.layout.count()).any(|node| launch(node, false) != launch(node, true))
}

fn recognition(server: &Server, offer: &ServerOffer, client: &ClientDescription) -> Recognition {
    let operations = offer.operations.iter().map(|operation| operation.name());
    let names: Vec<&str> = operations.chain(offer.administration.iter().map(String::as_str)).collect();

    let source = if server.operator.is_some() { "a client and an operator" } else { "a client" };
    let mut recognised = vec![format!("{source} with {}", names.join(", "))];
    recognised.extend(declarations(client, offer).map(String::from));
    let mut recognition = match &server.events {
        Some(lines) => Recognition::with_events(recognised, lines.declared.clone()),
        None => Recognition::opaque(recognised),
    };
    if server.compares_replicas {
        recognition.recognised.push("nodes that compare the commands that they apply".into());
        for (properties, _) in &mut recognition.unchecked {
            properties.retain(|property| *property != Property::StateMachineSafety);
        }
    }
    recognition
}

/// Returns a key that a step names, and that belongs to `workload.server`.
fn reserved_key(scenario: &Scenario, work: ServerWork) -> Option<String> {
    key_numbers(scenario).keys().map(ToString::to_string).find(|key| is_reserved(key, work))
}

/// A server as the runner knows it.
struct ServerProgram {
    server: Arc<ConnectedServer>,
    engine: Arc<dyn Engine>,
}

impl ForeignProgram for ServerProgram {
    fn cluster_kind(&self) -> Arc<dyn ClusterKind> {
        Arc::new(ThroughClients::new(self.server.clone(), self.engine.clone()))
    }

    fn refusal(&self, scenario: &Scenario) -> Option<String> {
        if scenario.workload.is_some() && !self.server.offer.stores_values() {
            return Some(
                "has neither keys nor a log nor a queue for a workload: a Rust test must draw its commands"
                    .into(),
            );
        }

        let work =
            scenario.workload.as_ref().map(|workload| offered_work(workload.server, &self.server.offer));
        if let Some(key) = work.and_then(|work| reserved_key(scenario, work)) {
            return Some(format!("needs the key `{key}` for `workload.server`, so no step may use it"));
        }

        if let Err(error) = self.server.server.roster.of_scenario(scenario.nodes, &scenario.roles) {
            return Some(format!("cannot name these nodes: {}", escaped(&error.message.replace('\n', "; "))));
        }

        let has_too_many = Clients::of(scenario).count() > CLIENTS_MAX;
        has_too_many.then(|| format!("runs each client as a program, and takes at most {CLIENTS_MAX}"))
    }

    fn find_unused(&self, scenario: &Scenario, unused: &mut UnusedKeys) {
        crate::unused::find(&self.server, scenario, unused);
    }

    fn node(self: Arc<Self>, choices: Arc<Choices>, node: NodeConfig) -> Arc<dyn ForeignConfig> {
        let initial_members = adapter::members(&node.raft.membership).voters;
        let process = ServerNode::new(
            self.server.clone(),
            choices,
            sim_core::ProcessId(node.raft.id.0),
            &initial_members,
        );
        Arc::new(OnEngine { engine: self.engine.clone(), process })
    }
}
