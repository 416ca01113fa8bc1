//! A server configuration as the user has written it, in a project file or in a Rust test.
//!
//! The types say only which forms a key takes. `seaworthy-server` checks the values, so that both sources
//! get the same errors.

use super::forms::{Array, Entries, Form, OneOrMore, Table};
use super::place::{ConfigError, List, Located};
use super::scalars::{Mebibytes, Mode, Panics, Tolerance, WarningName};
use super::value::SettingValue;
use core::fmt::Debug;
use seaworthy_node::Difference;
use serde::Serialize;
use sim_core::Span;

/// Declares a table of a server configuration, whose keys can be inherited and written.
macro_rules! keys {
    (
        $(#[$about:meta])*
        struct $name:ident expects $expected:literal { $($(#[$doc:meta])* $key:ident: $type:ty,)* }
    ) => {
        crate::toml_table! {
            $(#[$about])*
            #[derive(Clone, Debug, Serialize)]
            pub struct $name expects $expected, unknown unknown_key {
                $($(#[$doc])* #[serde(skip_serializing_if = "Option::is_none")] $key: $type,)*
            }
        }

        impl $name {
            /// Takes each key that is not set from `other`.
            #[must_use]
            pub fn or(self, other: Self) -> Self {
                Self { $($key: self.$key.or(other.$key),)* }
            }

            /// Returns the value of the key with this name, if it is set.
            #[must_use]
            pub fn get(&self, key: &str) -> Option<Located<&dyn Debug>> {
                match key {
                    $(stringify!($key) => self.$key.as_ref().map(Located::erased),)*
                    _ => None,
                }
            }
        }
    };
}

/// Returns the message about a key that is not among those of its table, with advice for a server.
fn unknown_key(key: &str, known: &[&str]) -> String {
    if known == RoleConfig::KEYS && key == "sizes" {
        return "a role has a `count` in place of `sizes`".into();
    }
    if known == RoleConfig::KEYS && ServerConfig::KEYS.contains(&key) {
        return format!("`{key}` holds for the whole cluster: move it to `[node.NAME]`");
    }

    let advice = if known == FileOptions::KEYS { "\nput quotes around a path with a dot" } else { "" };
    super::forms::unknown_key(key, known) + advice
}

keys! {
    /// A server configuration: the keys of a `[node.NAME]` with a `program` or a `server`.
    /// `docs/server-reference.md` explains them.
    struct ServerConfig expects "`[node.NAME]`" {
        /// The directory of a client in Go. Only this key also belongs to other nodes.
        go: String,
        /// The main package of a server in Go.
        server: String,
        /// The path or the name of a Linux program.
        program: String,
        /// The command of the client.
        client: Client,
        /// The node from which it takes the keys that it does not set.
        like: String,
        /// The version in reports.
        version: String,
        /// The templates of the arguments.
        arguments: List<String>,
        /// The template of each variable.
        environment: Entries<String>,
        /// Each configuration file, by its path.
        files: Entries<File>,
        /// The numbers of nodes that a search tries.
        sizes: List<u16>,
        /// The values of each setting that a search varies.
        settings: Entries<List<SettingValue>>,
        /// The description of each injected bug.
        bugs: Entries<String>,
        /// The interval of heartbeats.
        heartbeat: Span,
        /// The shortest and the longest election timeout.
        election_timeout: List<Span>,
        /// The time between the first starts of two nodes.
        start_interval: Span,
        /// How many voters it can lose and still serve.
        fault_tolerance: Tolerance,
        /// Whether its nodes compare the commands that they apply.
        compares_replicas: bool,
        /// The commands that prepare a new disk.
        before: List<Words>,
        /// What the server may read.
        folders: Folders,
        /// What the client may read.
        client_folders: Folders,
        /// The most memory of a node.
        memory: Mebibytes,
        /// The most data on the disk of a node.
        disk: Mebibytes,
        /// What a dead thread means.
        panics: Panics,
        /// The kinds of warning that fail a run.
        fail_on: List<WarningName>,
        /// How the nodes print their Raft events.
        events: Events,
        /// The unpacked image that the nodes see.
        root: String,
        /// The directory in which the server starts.
        working_directory: String,
        /// The user of the server.
        user: String,
        /// The unpacked image that the clients see.
        client_root: String,
        /// The virtual environment of a client in Python.
        client_venv: String,
        /// The hooks.
        operator: Hooks,
        /// The template of each node's host name.
        host: String,
        /// Each role, by its name.
        roles: Entries<RoleConfig>,
    }
}

impl ServerConfig {
    /// Takes each key that is not set from `lower`, also within a role. The roles of `lower` come first.
    #[must_use]
    pub fn over(mut self, mut lower: Self) -> Self {
        if let Some(Located { value: Entries(known), .. }) = &mut lower.roles
            && let Some(own) = self.roles.take()
        {
            for (name, role) in own.value.0 {
                match known.iter_mut().find(|(other, _)| other.value == name.value) {
                    Some((_, earlier)) => earlier.value = role.value.or(earlier.value.clone()),
                    None => known.push((name, role)),
                }
            }
        }
        self.or(lower)
    }
}

keys! {
    /// The keys of a role. Those after `may_exit` replace the same keys of the [`ServerConfig`].
    struct RoleConfig expects "the table of a role" {
        /// The numbers of its nodes that a search tries.
        count: OneOrMore<u16>,
        /// Whether its nodes count for a quorum.
        votes: bool,
        /// Whether they take the calls of clients.
        serves_clients: bool,
        /// Whether a search targets them with faults.
        suffers_faults: bool,
        /// Whether they may exit at any time.
        may_exit: bool,
        /// Their program.
        program: String,
        /// Their arguments.
        arguments: List<String>,
        /// Their variables.
        environment: Entries<String>,
        /// Their configuration files.
        files: Entries<File>,
        /// The commands that prepare their disks.
        before: List<Words>,
        /// Their hooks, each of which replaces only the same hook.
        operator: Hooks,
        /// What they may read.
        folders: Folders,
        /// Their image.
        root: String,
        /// Their working directory.
        working_directory: String,
        /// Their user.
        user: String,
        /// Their host names.
        host: String,
        /// The most memory of each.
        memory: Mebibytes,
        /// The most data on the disk of each.
        disk: Mebibytes,
        /// What a dead thread means.
        panics: Panics,
    }
}

impl RoleConfig {
    /// Returns the keys that a role has in common with a server configuration.
    #[must_use]
    pub fn into_shared(self) -> ServerConfig {
        ServerConfig {
            program: self.program,
            arguments: self.arguments,
            environment: self.environment,
            files: self.files,
            before: self.before,
            operator: self.operator,
            folders: self.folders,
            root: self.root,
            working_directory: self.working_directory,
            user: self.user,
            host: self.host,
            memory: self.memory,
            disk: self.disk,
            panics: self.panics,
            ..ServerConfig::default()
        }
    }
}

keys! {
    /// The key `operator`: the commands that run next to a server.
    struct Hooks expects "a table of commands" {
        /// What runs once for a new cluster.
        setup: List<Hook>,
        /// What runs after each start of a node.
        after_start: List<Hook>,
        /// Says whether its node leads.
        leader: Hook,
        /// Adds a node.
        join: Hook,
        /// Removes a node.
        remove: Hook,
        /// Each administrative operation, by its name.
        administer: Entries<Hook>,
    }
}

keys! {
    /// A hook with its options.
    struct HookOptions expects "a table with `run`" {
        /// The command.
        run: Words,
        /// The name under which its output is kept.
        output: String,
        /// The time limit of each attempt.
        timeout: Span,
        /// The texts that it prints only if it has had no effect.
        no_effect: OneOrMore<String>,
    }
}

keys! {
    /// A configuration file with its options.
    struct FileOptions expects "a table with `text`" {
        /// The template of its contents.
        text: String,
        /// Its permissions.
        mode: Mode,
        /// Whether the server can change it.
        writable: bool,
    }
}

keys! {
    /// The key `events`: how a server prints its Raft events.
    struct Events expects r#"a table such as { prefix = "EVENT ", tells = ["role", "append", "commit"] }"# {
        /// The text before each event.
        prefix: String,
        /// The names of the kinds that it prints.
        tells: List<String>,
        /// How its Raft differs from the paper.
        differences: List<Difference>,
    }
}

/// A program and its arguments.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub struct Words(pub List<String>);

impl Form for Words {
    const EXPECTED: &'static str = r#"a program and its arguments, such as ["mkdir", "-p", "/data"]"#;
    const EXPECTED_LIST: &'static str = "a list of commands";

    fn of_list(list: &Array<'_>) -> Result<Self, ConfigError> {
        Form::of_list(list).map(Self)
    }
}

/// The command of a client.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum Client {
    /// A program without arguments.
    Program(String),
    /// A program with arguments.
    Command(Words),
}

impl Form for Client {
    const EXPECTED: &'static str = Words::EXPECTED;

    fn of_text(text: &str) -> Result<Self, String> {
        Ok(Self::Program(text.into()))
    }

    fn of_list(list: &Array<'_>) -> Result<Self, ConfigError> {
        Words::of_list(list).map(Self::Command)
    }
}

/// A command under the key `operator`.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum Hook {
    /// A command with the default options.
    Command(Words),
    /// A command with options.
    Options(HookOptions),
}

impl Form for Hook {
    const EXPECTED: &'static str = Words::EXPECTED;
    const EXPECTED_LIST: &'static str = Words::EXPECTED_LIST;

    fn of_list(list: &Array<'_>) -> Result<Self, ConfigError> {
        Words::of_list(list).map(Self::Command)
    }

    fn of_table(table: &Table<'_>) -> Result<Self, ConfigError> {
        HookOptions::of_table(table).map(Self::Options)
    }
}

/// A configuration file.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum File {
    /// The template of a read-only file.
    Text(String),
    /// A file with options.
    Options(FileOptions),
}

impl Form for File {
    const EXPECTED: &'static str = "a string, or a table with `text`";

    fn of_text(text: &str) -> Result<Self, String> {
        Ok(Self::Text(text.into()))
    }

    fn of_table(table: &Table<'_>) -> Result<Self, ConfigError> {
        FileOptions::of_table(table).map(Self::Options)
    }
}

/// The real files and folders that a machine may read.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum Folders {
    /// Real paths, each of which appears at `/opt/NAME`.
    Real(List<String>),
    /// The real path of each path on the machine.
    Placed(Entries<String>),
}

impl Form for Folders {
    const EXPECTED: &'static str =
        r#"a list of real paths, or a table such as { "/opt/kafka" = "vendor/kafka" }"#;

    fn of_list(list: &Array<'_>) -> Result<Self, ConfigError> {
        Form::of_list(list).map(Self::Real)
    }

    fn of_table(table: &Table<'_>) -> Result<Self, ConfigError> {
        Form::of_table(table).map(Self::Placed)
    }
}
