//! Describes a server, which only its clients can observe, and how its nodes start.

use crate::commands::{CommandRule, NamedTexts, Occasion};
use crate::layout::{Identity, Layout, Roster};
use core::fmt;
use seaworthy_node::{FaultTolerance, IdleChoice, ServerOffer, Setting, TimeoutRange};
use seaworthy_outcome::WarningKind;
use seaworthy_record::record::DeclaredEvents;
use seaworthy_record::text::short;
use seaworthy_scenario::Name;
use sim_core::{ProcessId, Span};
use std::collections::BTreeMap;
use std::sync::Arc;

/// What a server declares.
#[derive(Clone)]
pub struct Server {
    /// The name in reports.
    pub name: String,
    /// The version in reports.
    pub version: String,
    /// The settings that scenarios set and the search varies.
    pub settings: Vec<Setting>,
    /// The name and the description of each bug that `--mutation` can switch on.
    pub bugs: Vec<(String, String)>,
    /// The settings and bugs that change nothing.
    pub idle_choices: Vec<IdleChoice>,
    /// The numbers of voters that the search uses. The first is the default.
    pub sizes: Vec<u16>,
    /// Its heartbeat interval in nanoseconds, and its election timeouts.
    pub timing: (u64, TimeoutRange),
    /// The time between the first starts of two nodes.
    pub start_interval: Span,
    /// How many voters it can lose and still serve.
    pub fault_tolerance: FaultTolerance,
    /// Whether its nodes compare the commands that they apply, and assert their agreement.
    pub compares_replicas: bool,
    /// The kinds of warning that fail a run.
    pub fail_on: Vec<WarningKind>,
    /// How its nodes print their Raft events, if they do.
    pub events: Option<EventLines>,
    /// The roles of its nodes.
    pub roster: Roster,
    /// Returns what a node starts with. An error ends the run without a verdict.
    pub launch: Arc<Launcher>,
    /// The commands that run on its nodes, if it has any.
    pub operator: Option<Operator>,
}

impl Server {
    /// Returns the rules of the commands of all roles.
    pub(crate) fn rules(&self) -> impl Iterator<Item = &CommandRule> {
        self.operator.iter().flat_map(|operator| &operator.rules).flatten()
    }

    /// Returns the hook rules of the role with this index.
    pub(crate) fn rules_of(&self, role_index: usize) -> &[CommandRule] {
        self.operator.as_ref().map(|operator| operator.rules[role_index].as_slice()).unwrap_or_default()
    }

    pub(crate) fn has_command(&self, occasion: &Occasion) -> bool {
        self.rules().any(|rule| rule.occasion == *occasion)
    }

    pub(crate) fn has_command_on(&self, node: &Identity, occasion: &Occasion) -> bool {
        self.rules_of(node.role_index).iter().any(|rule| rule.occasion == *occasion)
    }

    /// Returns the time in which each command of a series can reach its limit once, and then succeed.
    pub(crate) fn time_for(&self, occasion: &Occasion) -> Span {
        let series = self.rules().filter(|rule| rule.occasion == *occasion);
        series.fold(Span::ZERO, |sum, rule| sum.plus(rule.timeout.times(2)))
    }
}

/// The key `events` of a server configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EventLines {
    /// The text that comes before the JSON of each event.
    pub prefix: String,
    /// What the events are.
    pub declared: DeclaredEvents,
}

/// The commands that run on the nodes of a server.
#[derive(Clone)]
pub struct Operator {
    /// The rule of each command of each role.
    pub rules: Vec<Vec<CommandRule>>,
    /// Returns the arguments of the command with an index among those of a node's role.
    pub launch: Arc<CommandLauncher>,
    /// The settings whose effect only a run shows: a command reads them, or a template with an output.
    pub settings: Vec<String>,
    /// The bugs for which the same holds.
    pub bugs: Vec<String>,
}

/// The type of [`Operator::launch`].
pub type CommandLauncher = dyn Fn(usize, &Placement) -> Result<Launch, LaunchError> + Send + Sync;

/// The type of [`Server::launch`].
pub type Launcher = dyn Fn(&Placement) -> Result<Launch, LaunchError> + Send + Sync;

/// A template that fails for a node which is about to start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LaunchError {
    /// The text of the template.
    pub template: String,
    /// What is wrong with it.
    pub message: String,
}

impl fmt::Display for LaunchError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` in the project file: {}", short(&self.template), self.message)
    }
}

impl core::error::Error for LaunchError {}

/// A node that is about to start.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    /// Its number, from 0.
    pub node: u16,
    /// All nodes, members or not.
    pub layout: Layout,
    /// The initial members that vote. For a voter that has joined: the current voters, including itself.
    pub members: Vec<u16>,
    /// The value of every setting.
    pub settings: BTreeMap<String, String>,
    /// The injected bug.
    pub bug: Option<String>,
    /// Whether the node was added to a running cluster.
    pub is_joining: bool,
    /// Whether the node has run on its disk before.
    pub is_restart: bool,
    /// What commands have printed so far.
    pub outputs: NamedTexts,
    /// The node that a command adds or removes.
    pub subject: Option<u16>,
}

impl Placement {
    /// Returns the first start of a node in a cluster whose nodes are all initial members.
    pub(crate) fn initial_member(&self, node: u16) -> Self {
        let members = self.layout.nodes(|node| node.role.votes).iter().map(|voter| voter.0).collect();
        Self { node, members, ..self.clone() }
    }

    /// Returns what the node is.
    #[must_use]
    pub fn identity(&self) -> &Identity {
        &self.layout[ProcessId(self.node)]
    }

    /// Returns each kind of start of each node, in a cluster with this layout, these settings and this bug.
    pub(crate) fn all_starts(self) -> impl Iterator<Item = Self> {
        let kinds = [(false, false), (false, true), (true, false), (true, true)];
        (0..self.layout.count()).flat_map(move |node| {
            let initial_member = self.initial_member(node);
            kinds.map(|(is_joining, is_restart)| Self { is_joining, is_restart, ..initial_member.clone() })
        })
    }
}

/// Collects a map. `collect` would compile a sort for each caller.
pub(crate) fn tree<V>(entries: impl Iterator<Item = (String, V)>) -> BTreeMap<String, V> {
    let mut map = BTreeMap::new();
    map.extend(entries);
    map
}

/// What a process starts with.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Launch {
    /// The arguments, without the name of the program.
    pub arguments: Vec<String>,
    /// The name and the value of each environment variable.
    pub environment: Vec<(String, String)>,
    /// The path and the contents of each configuration file.
    pub files: Vec<(String, String)>,
    /// The arguments of each command that prepares a new disk.
    pub before: Vec<Vec<String>>,
    /// The most bytes on the disk, in place of the default.
    pub disk: Option<u64>,
    /// An output that a template reads, and that does not exist yet. The other fields lack that template.
    pub awaited: Option<String>,
}

/// A server whose client has described itself.
pub(crate) struct ConnectedServer {
    pub(crate) server: Server,
    pub(crate) offer: ServerOffer,
    /// Whether a read may return an old state.
    pub(crate) has_stale_reads: bool,
    /// Whether every position or revision has an entry.
    pub(crate) is_consecutive: bool,
    /// Whether a watch may deliver an entry again, and out of order.
    pub(crate) redelivers: bool,
    /// Whether an acknowledgement also removes all earlier messages.
    pub(crate) is_cumulative: bool,
    /// Whether a new lease on a key detaches that key from its earlier lease.
    pub(crate) detaches: bool,
    /// The names of the client's invariants.
    pub(crate) invariants: Vec<String>,
    /// The names of the settings that the client reads.
    pub(crate) client_settings: Vec<String>,
    /// The time limit of the client's `Setup`, unless it is that of any other task.
    pub(crate) setup_limit: Option<Span>,
}

impl ConnectedServer {
    /// Returns the cluster of a scenario that the server has not refused.
    pub(crate) fn layout(&self, count: u16, roles: &[Name]) -> Layout {
        self.server.roster.of_scenario(count, roles).expect("a run with invalid host names is refused")
    }

    pub(crate) const fn heartbeat(&self) -> Span {
        Span::from_nanos(self.server.timing.0)
    }

    pub(crate) const fn election_timeout_min(&self) -> Span {
        Span::from_nanos(self.server.timing.1.min_ns)
    }

    pub(crate) const fn election_timeout_max(&self) -> Span {
        Span::from_nanos(self.server.timing.1.max_ns)
    }
}
