//! The server configuration, and the [`Server`] that it describes. The command line and Rust tests share this
//! module, so a key means the same in both, and has the same errors.
//!
//! The project file or a test sets the keys of a
//! [`ServerConfig`](seaworthy_scenario::project::keys::ServerConfig). That value is checked, and becomes a
//! [`ResolvedConfig`] with all defaults and inherited keys, which an engine loads.
//!
//! | module | job |
//! |---|---|
//! | `resolve/`, `for_test.rs` | the checks, the defaults, `like` and roles; a test's keys over the file's |
//! | `native.rs` | the resolved keys of a Linux program |
//! | `templates.rs`, `variables.rs`, `outputs.rs`, `effects.rs` | the templates, and what they read |
//!
//! To add a key, declare it in [`seaworthy_scenario::project::keys`], check it in `resolve/`, store it in
//! [`ResolvedConfig`], give it a method in `src/testing/server.rs` of the root package, and describe it in
//! `docs/server-reference.md`. If each role can have its own value, add it to `RoleConfig` too.

mod effects;
mod for_test;
mod native;
mod outputs;
mod resolve;
mod templates;
#[cfg(test)]
mod tests;
mod variables;

pub use for_test::{keys_to_toml, resolve_for_test, resolve_stored};
pub use native::{BuiltClient, Command, ConfigText, Folder, NativeConfig, OperatorCommand};
pub use resolve::{ConfiguredServer, resolve};
pub use templates::Templates;

use crate::layout::Roster;
use crate::server::{EventLines, Operator, Server};
use core::fmt;
use core::ops::Range;
use seaworthy_node::{FaultTolerance, NodeRole, Setting, TimeoutRange};
use seaworthy_outcome::WarningKind;
use seaworthy_scenario::NODES_MAX;
use seaworthy_scenario::project::SettingValue;
use seaworthy_scenario::project::place::Place;
use serde_json::json;
use sim_core::Span;
use sim_core::small_map::SmallMap;
use std::sync::Arc;

/// The version of a server that has no other.
const LOCAL: &str = "local";

/// The most bytes that the templates of a node give together.
const SIZE_MAX: usize = 1 << 20;

/// A checked server configuration, with its defaults and the keys that it inherits.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ResolvedConfig {
    /// The name that the node declares.
    pub name: String,
    /// The name of this server configuration, if it is `like` the one with that name.
    pub variant: Option<String>,
    /// The version, if one is configured.
    pub version: Option<String>,
    /// The main package in Go: an import path, or a path from the directory of the client. It is empty if
    /// `program` is set.
    pub package: String,
    /// The program, and the keys that only a program has.
    pub native: Option<NativeConfig>,
    /// The arguments, without the name of the program.
    pub arguments: Vec<Template>,
    /// The name and the value of each variable.
    pub environment: Vec<(String, Template)>,
    /// The path and the contents of each configuration file.
    pub files: Vec<(String, Template)>,
    /// The numbers of voters that a search tries. The first is the usual one.
    pub sizes: Vec<u16>,
    /// What a search varies.
    pub settings: Vec<Setting>,
    /// The values that are no strings, by the name of their setting and their text.
    typed_values: SmallMap<(String, String), SettingValue>,
    /// The name and the description of each injected bug.
    pub bugs: Vec<(String, String)>,
    /// The interval of heartbeats.
    pub heartbeat_ns: u64,
    /// The shortest and the longest election timeout.
    pub election_timeout_ns: [u64; 2],
    /// The time between the first starts of two nodes.
    pub start_interval: Span,
    /// How many voters it can lose and still serve.
    pub fault_tolerance: FaultTolerance,
    /// Whether its nodes compare the commands that they apply.
    pub compares_replicas: bool,
    /// The kinds of warning that fail a run, in order.
    pub fail_on: Vec<WarningKind>,
    /// How its nodes print their Raft events, if they do.
    pub events: Option<EventLines>,
    /// The most bytes on the disk of a node, in place of the default.
    pub disk: Option<u64>,
    /// The host name of each node, in place of the default.
    pub host: Option<Template>,
    /// What its nodes are for.
    pub role: NodeRole,
    /// The server configuration of each role, including inherited keys. If there are any, the other fields
    /// are those of the first role that votes.
    pub roles: Vec<Self>,
}

impl ResolvedConfig {
    /// Returns the server configuration of each role, or this one if there are no roles.
    #[must_use]
    pub fn role_configs(&self) -> &[Self] {
        if self.roles.is_empty() { core::slice::from_ref(self) } else { &self.roles }
    }

    /// Returns the index of the first role that votes, in [`Self::role_configs`].
    #[must_use]
    pub fn main_role(&self) -> usize {
        self.roles.iter().position(|config| config.role.votes).unwrap_or(0)
    }

    /// Returns the names of its roles.
    #[must_use]
    pub fn role_names(&self) -> Vec<&str> {
        self.roles.iter().map(|config| config.role.name.as_str()).collect()
    }

    fn roster(&self) -> Roster {
        let host = |config: &Self| config.host.as_ref().map(|host| host.text.clone());
        let (roles, hosts) =
            self.role_configs().iter().map(|config| (config.role.clone(), host(config))).unzip();
        Roster { roles, hosts }
    }

    /// Adds a setting with its values, the default first. Their texts must differ.
    pub fn add_setting(&mut self, name: &str, values: Vec<SettingValue>) {
        self.settings
            .push(Setting { name: name.into(), values: values.iter().map(ToString::to_string).collect() });
        for value in values.into_iter().filter(|value| !matches!(value, SettingValue::Text(_))) {
            self.typed_values.insert((name.into(), value.to_string()), value);
        }
    }

    /// Returns the interval of heartbeats in nanoseconds, and the election timeouts.
    #[must_use]
    pub const fn timing(&self) -> (u64, TimeoutRange) {
        let [min_ns, max_ns] = self.election_timeout_ns;
        (self.heartbeat_ns, TimeoutRange { min_ns, max_ns })
    }

    /// Returns what decides a run in the keys that both engines have. Their positions in the file do not.
    #[must_use]
    pub fn essence(&self) -> String {
        let texts = |named: &[(String, Template)]| -> Vec<[String; 2]> {
            named.iter().map(|(name, template)| [name.clone(), template.text.clone()]).collect()
        };
        let arguments: Vec<_> = self.arguments.iter().map(|template| &template.text).collect();
        let settings: Vec<_> = self.settings.iter().map(|setting| (&setting.name, &setting.values)).collect();
        let timing = (self.heartbeat_ns, self.election_timeout_ns, self.start_interval.nanos());
        let mut essence =
            json!([arguments, texts(&self.environment), texts(&self.files), settings, self.sizes, timing]);

        // Stored results contain the digest of a server configuration without these.
        if !self.typed_values.is_empty() {
            essence = json!([essence, Vec::from_iter(self.typed_values.keys())]);
        }
        if !self.fail_on.is_empty() {
            essence = json!([essence, { "fail_on": self.fail_on }]);
        }
        if let Some(EventLines { prefix, declared }) = &self.events {
            essence = json!([essence, { "events": [prefix, declared] }]);
        }
        if self.fault_tolerance != FaultTolerance::Undeclared {
            essence = json!([essence, { "fault_tolerance": self.fault_tolerance.of(NODES_MAX.into()) }]);
        }
        if self.compares_replicas {
            essence = json!([essence, { "compares_replicas": true }]);
        }
        essence.to_string()
    }

    /// Returns the configured server. `built` is the version that its build shows, if any.
    #[must_use]
    pub fn server(&self, templates: Templates, built: Option<&str>) -> Server {
        let version = self.version.as_deref().or(built).or(self.variant.as_deref()).unwrap_or(LOCAL);
        let templates = Arc::new(templates);
        Server {
            name: self.name.clone(),
            version: version.to_string(),
            settings: self.settings.clone(),
            bugs: self.bugs.clone(),
            idle_choices: effects::idle_choices(self, &templates),
            sizes: self.sizes.clone(),
            timing: self.timing(),
            start_interval: self.start_interval,
            fault_tolerance: self.fault_tolerance,
            compares_replicas: self.compares_replicas,
            fail_on: self.fail_on.clone(),
            events: self.events.clone(),
            roster: self.roster(),
            operator: self.operator(templates.clone()),
            launch: Arc::new(move |placement| templates.launch(placement)),
        }
    }

    fn operator(&self, templates: Arc<Templates>) -> Option<Operator> {
        self.all_commands().next()?;

        let rules = |config: &Self| config.commands().iter().map(|command| command.rule.clone()).collect();
        let settings = self.settings.iter().map(|setting| &setting.name);
        let bugs = self.bugs.iter().map(|(name, _)| name);
        Some(Operator {
            rules: self.role_configs().iter().map(rules).collect(),
            launch: Arc::new(move |index, placement| templates.launch_command(index, placement)),
            settings: settings.filter(|name| self.is_read_in_run("settings", name)).cloned().collect(),
            bugs: bugs.filter(|name| self.is_read_in_run("bugs", name)).cloned().collect(),
        })
    }

    /// Returns whether a template that only a run can fill in may read `variable.field`.
    fn is_read_in_run(&self, variable: &str, field: &str) -> bool {
        let outputs = self.output_names();
        let waiting = self.templates().filter(|it| outputs.iter().any(|name| it.may_read("outputs", name)));
        waiting.chain(self.command_templates()).any(|template| template.may_read(variable, field))
    }

    fn commands(&self) -> &[OperatorCommand] {
        self.native.as_ref().map(|native| native.operator.as_slice()).unwrap_or_default()
    }

    /// Returns the commands of all roles.
    fn all_commands(&self) -> impl Iterator<Item = &OperatorCommand> {
        self.role_configs().iter().flat_map(Self::commands)
    }

    fn output_names(&self) -> Vec<&str> {
        self.all_commands().filter_map(|command| command.rule.output.as_deref()).collect()
    }

    fn command_templates(&self) -> impl Iterator<Item = &Template> {
        self.all_commands().flat_map(|command| &command.run.arguments)
    }

    /// Returns all templates of all roles, except their host names.
    fn templates(&self) -> impl Iterator<Item = &Template> {
        self.role_configs().iter().flat_map(Self::start_templates).chain(self.command_templates())
    }

    fn start_templates(&self) -> impl Iterator<Item = &Template> {
        let named = self.environment.iter().chain(&self.files).map(|(_, template)| template);
        let before = self.before().iter().flat_map(|command| &command.arguments);
        self.arguments.iter().chain(named).chain(before)
    }

    /// Returns the value of a setting that has this text.
    fn value(&self, name: &str, text: &str) -> SettingValue {
        let typed = self.typed_values.get(&(name.into(), text.into()));
        let other = || self.unlisted_number(name, text).unwrap_or_else(|| SettingValue::Text(text.into()));
        typed.cloned().unwrap_or_else(other)
    }

    /// Returns a number that only a scenario has chosen, if the default of its setting is a number too.
    fn unlisted_number(&self, name: &str, text: &str) -> Option<SettingValue> {
        let setting = self.settings.iter().find(|setting| setting.name == name)?;
        let has_type = self.typed_values.get(&(name.into(), setting.values.first()?.clone())).is_some();
        let is_listed = setting.values.iter().any(|value| value == text);
        if !has_type || is_listed {
            return None;
        }
        text.parse().ok().map(SettingValue::Number)
    }

    fn before(&self) -> &[Command] {
        self.native.as_ref().map_or(&[], |native| &native.before)
    }
}

/// A string of a server configuration, with its place. Most are filled in for each node.
#[derive(Clone, Debug, Default)]
pub struct Template {
    /// The value of the string.
    pub text: String,
    /// Where it was written.
    pub place: Place,
}

impl Template {
    /// Returns where a part of the text is in the file. If the string has escapes, that is all of it.
    #[must_use]
    pub fn locate(&self, part: Option<Range<usize>>, file: &str) -> Range<usize> {
        let span = self.place.span();
        let offset = file.get(span.clone()).and_then(|written| written.find(&self.text));
        match (part.filter(|part| self.text.get(part.clone()).is_some()), offset) {
            (Some(part), Some(offset)) => {
                let start = span.start + offset;
                start + part.start..start + part.end
            }
            _ => span,
        }
    }

    /// Returns whether the template may read `variable.field`. One that uses the variable as a whole may read
    /// every field.
    fn may_read(&self, variable: &str, field: &str) -> bool {
        self.text.split(variable).skip(1).any(|after| {
            let Some(rest) = after.strip_prefix('.') else { return true };
            let mut words = rest.trim_start().split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
            words.next() == Some(field)
        })
    }

    /// Returns an error about the whole string.
    #[must_use]
    pub fn error(&self, message: String) -> ServerError {
        ServerError::Template { template: self.clone(), part: None, message }
    }
}

/// Why a server cannot be a node. A text may have several lines, and need not be escaped.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ServerError {
    /// A template or another string in the server configuration is invalid.
    Template {
        /// The string.
        template: Template,
        /// The wrong bytes of its text, if they are known.
        part: Option<Range<usize>>,
        /// What is wrong.
        message: String,
    },
    /// The server or its client cannot be built or started.
    Build(String),
    /// This machine cannot run Linux programs, regardless of the server configuration.
    Host(String),
}

impl fmt::Display for ServerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Template { message, .. } | Self::Build(message) | Self::Host(message)) = self;
        f.write_str(message)
    }
}
