//! Describes a server's hooks for a test: the key `operator` of its configuration.

use super::server::Server;
use super::server_values::{add_entry, set, strings};
use seaworthy_scenario::project::forms::OneOrMore;
use seaworthy_scenario::project::keys::{Hook, HookOptions, Hooks, Words};
use seaworthy_scenario::project::place::{List, Located, Place};
use sim_core::Span;

/// One hook of a [`ServerOperator`]. An array of words converts to a hook with default options.
///
/// ```
/// # use seaworthy::prelude::*;
/// let init = ServerCommand::new(["store", "init"]).output("key").timeout(secs(5));
/// let operator = ServerOperator::new().setup(init);
/// ```
#[derive(Clone, Debug)]
#[must_use = "pass it to a method of `ServerOperator`"]
pub struct ServerCommand(HookOptions);

impl ServerCommand {
    /// Describes a command by its program, and the templates of its arguments.
    #[track_caller]
    pub fn new(words: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self(HookOptions { run: set(Words(strings(words))), ..HookOptions::default() })
    }

    /// Keeps what it prints under a name, for templates and clients.
    #[track_caller]
    pub fn output(mut self, name: &str) -> Self {
        self.0.output = set(name.to_string());
        self
    }

    /// Sets the time limit of each attempt, for `setup` and `after_start`. The default is 30 s.
    #[track_caller]
    pub fn timeout(mut self, limit: impl Into<Span>) -> Self {
        self.0.timeout = set(limit.into());
        self
    }

    /// Sets the texts that a failed command prints only if it has certainly had no effect.
    #[track_caller]
    pub fn no_effect(mut self, texts: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        self.0.no_effect = set(OneOrMore::More(strings(texts)));
        self
    }

    fn into_hook(self) -> Hook {
        Hook::Options(self.0)
    }

    /// Adds it to the hooks of a key, which need not be set yet.
    #[track_caller]
    fn add_to(self, series: &mut Option<Located<List<Hook>>>) {
        let place = Place::caller();
        let list = series.get_or_insert_with(|| place.holding(Vec::new()));
        list.value.push(place.holding(self.into_hook()));
    }
}

impl<const N: usize> From<[&str; N]> for ServerCommand {
    #[track_caller]
    fn from(words: [&str; N]) -> Self {
        Self::new(words)
    }
}

/// The hooks of a [`Server`]: commands that run on its nodes. See `seaworthy manual server-reference`.
///
/// ```
/// # use seaworthy::prelude::*;
/// let operator = ServerOperator::new()
///     .setup(ServerCommand::new(["store", "init"]).output("key"))
///     .after_start(["store", "unlock", "{{ outputs.key }}"]);
/// let server = Server::new("store").operator(operator);
/// ```
#[derive(Clone, Debug, Default)]
#[must_use = "pass it to `Server::operator`"]
pub struct ServerOperator(pub(super) Hooks);

impl ServerOperator {
    /// Creates an empty set of hooks.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a command that runs once for a new cluster, on its first initial member, until it succeeds.
    #[track_caller]
    pub fn setup(mut self, command: impl Into<ServerCommand>) -> Self {
        command.into().add_to(&mut self.0.setup);
        self
    }

    /// Adds a command that runs after each start of each node, until it succeeds.
    #[track_caller]
    pub fn after_start(mut self, command: impl Into<ServerCommand>) -> Self {
        command.into().add_to(&mut self.0.after_start);
        self
    }

    /// Sets the command that exits with the status 0 if its node leads.
    #[track_caller]
    pub fn leader(mut self, command: impl Into<ServerCommand>) -> Self {
        self.0.leader = set(command.into().into_hook());
        self
    }

    /// Sets the command that adds the node `subject` to the cluster.
    #[track_caller]
    pub fn join(mut self, command: impl Into<ServerCommand>) -> Self {
        self.0.join = set(command.into().into_hook());
        self
    }

    /// Sets the command that removes the node `subject` from the cluster.
    #[track_caller]
    pub fn remove(mut self, command: impl Into<ServerCommand>) -> Self {
        self.0.remove = set(command.into().into_hook());
        self
    }

    /// Sets the command for an administrative operation that changes no value.
    #[track_caller]
    pub fn administer(mut self, name: &str, command: impl Into<ServerCommand>) -> Self {
        if let Some(earlier) = &mut self.0.administer {
            earlier.value.0.retain(|(known, _)| known.value != name);
        }
        add_entry(&mut self.0.administer, name, command.into().into_hook());
        self
    }
}

impl Server {
    /// Sets the hooks. They replace the whole key `operator` of the project file.
    #[track_caller]
    pub fn operator(mut self, operator: ServerOperator) -> Self {
        self.config.operator = set(operator.0);
        self
    }
}
