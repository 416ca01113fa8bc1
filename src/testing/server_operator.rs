//! Describes a server's hooks for a test: the key `operator` of its configuration.

use super::server::{Server, list, strings, table};
use core::convert::identity;
use seaworthy_record::text::toml_string;
use sim_core::Span;
use std::collections::BTreeMap;

/// One hook of a [`ServerOperator`]. An array of words converts to a hook with default options.
///
/// ```
/// # use seaworthy::prelude::*;
/// let init = ServerCommand::new(["store", "init"]).output("key").timeout(secs(5));
/// let operator = ServerOperator::new().setup(init);
/// ```
#[derive(Clone, Debug)]
#[must_use = "pass it to a method of `ServerOperator`"]
pub struct ServerCommand {
    /// Each key with its value in TOML.
    keys: BTreeMap<&'static str, String>,
}

impl ServerCommand {
    /// Describes a command by its program, and the templates of its arguments.
    pub fn new(words: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self { keys: BTreeMap::new() }.with("run", strings(words))
    }

    /// Keeps what it prints under a name, for templates and clients.
    pub fn output(self, name: &str) -> Self {
        self.with("output", toml_string(name))
    }

    /// Sets the time limit of each attempt, for `setup` and `after_start`. The default is 30 s.
    pub fn timeout(self, limit: impl Into<Span>) -> Self {
        self.with("timeout", toml_string(&limit.into().to_string()))
    }

    /// Sets the texts that a failed command prints only if it has certainly had no effect.
    pub fn no_effect(self, texts: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        self.with("no_effect", strings(texts))
    }

    fn with(mut self, key: &'static str, value: String) -> Self {
        self.keys.insert(key, value);
        self
    }

    fn value(self) -> String {
        table(self.keys, identity)
    }
}

impl<const N: usize> From<[&str; N]> for ServerCommand {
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
pub struct ServerOperator {
    setup: Vec<String>,
    after_start: Vec<String>,
    administer: BTreeMap<String, String>,
    others: BTreeMap<&'static str, String>,
}

impl ServerOperator {
    /// Creates an empty set of hooks.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a command that runs once for a new cluster, on its first initial member, until it succeeds.
    pub fn setup(mut self, command: impl Into<ServerCommand>) -> Self {
        self.setup.push(command.into().value());
        self
    }

    /// Adds a command that runs after each start of each node, until it succeeds.
    pub fn after_start(mut self, command: impl Into<ServerCommand>) -> Self {
        self.after_start.push(command.into().value());
        self
    }

    /// Sets the command that exits with the status 0 if its node leads.
    pub fn leader(mut self, command: impl Into<ServerCommand>) -> Self {
        self.others.insert("leader", command.into().value());
        self
    }

    /// Sets the command that adds the node `subject` to the cluster.
    pub fn join(mut self, command: impl Into<ServerCommand>) -> Self {
        self.others.insert("join", command.into().value());
        self
    }

    /// Sets the command that removes the node `subject` from the cluster.
    pub fn remove(mut self, command: impl Into<ServerCommand>) -> Self {
        self.others.insert("remove", command.into().value());
        self
    }

    /// Sets the command for an administrative operation that changes no value.
    pub fn administer(mut self, name: &str, command: impl Into<ServerCommand>) -> Self {
        self.administer.insert(name.into(), command.into().value());
        self
    }
}

impl Server {
    /// Sets the hooks. They replace the whole key `operator` of the project file.
    pub fn operator(self, operator: ServerOperator) -> Self {
        let named = operator.administer.iter().map(|(name, command)| (name.as_str(), command));
        let mut keys = operator.others;
        // An empty key of a role would replace the one that all roles share.
        if !operator.administer.is_empty() {
            keys.insert("administer", table(named, String::clone));
        }
        for (key, series) in [("setup", operator.setup), ("after_start", operator.after_start)] {
            if !series.is_empty() {
                keys.insert(key, list(series));
            }
        }
        self.with("operator", table(keys, identity))
    }
}
