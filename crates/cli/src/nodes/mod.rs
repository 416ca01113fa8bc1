//! Chooses the Raft implementation that a command runs.
//!
//! The command line decides first: `--use-files`, `--node`, `--node-command` or `--go`. Without those, a file
//! runs on the node that it names. A run that names none gets the [`implied`] node, such as the only node of
//! the project file.
//!
//! A file names a node, never a command, and a program starts only when a run needs it. If a capsule names
//! `other` and the project file has several nodes, `replay` asks for `--node other` instead of starting it.

mod capsules;
#[cfg_attr(not(feature = "servers"), path = "no_engines.rs")]
pub(crate) mod engines;
pub(crate) mod go;
pub(crate) mod implied;
pub(crate) mod project;
mod server;
mod starting;
#[cfg(feature = "servers")]
mod variants;

pub(crate) use capsules::stored_files_advice;
pub(super) use starting::{start, start_go, start_named, start_server_in};

use crate::args::{NodeArgs, OverrideArgs};
use crate::context::{Context, Started};
use crate::nodes::implied::Implied;
use crate::nodes::project::{NamedNode, Project, Source};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use clap::ValueEnum;
use seaworthy_campaign::Accepted;
use seaworthy_failure::report::{argument, quoted};
use seaworthy_failure::stored::{self, Fitted};
use seaworthy_failure::words::shown;
use seaworthy_fuzz::FaultKinds;
use seaworthy_node::{BUILTIN, Declaration, Implementation};
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::escaped;
use seaworthy_runner::build;
use seaworthy_scenario::Scenario;
use sim_core::Span;
use starting::{launch, not_started, start_entry};
use std::cell::OnceCell;
use std::path::Path;

/// Returns a node that this program has, for `--node`.
pub(super) fn named(project: &Project, label: &str, output: &mut Output) -> Result<Implementation, Failure> {
    let node = build::named_implementation(label)
        .map_err(|error| Failure::new(Exit::Usage, error.message + &advice(project, label)))?;
    warn_of_version(label, &node, output);
    Ok(node)
}

fn warn_of_version(label: &str, node: &Implementation, output: &mut Output) {
    let own = node.declaration().label();
    if version(label).is_some_and(|wanted| Some(wanted) != version(&own)) {
        output.warn(&format!("warning: running {own} instead of {}", escaped(label)));
    }
}

fn version(label: &str) -> Option<&str> {
    label.split_once('@').map(|(_, version)| version)
}

fn name(label: &str) -> &str {
    label.split_once('@').map_or(label, |(name, _)| name)
}

/// Returns further lines for the error that a node is unknown: the nodes that the project file can start.
fn advice(project: &Project, label: &str) -> String {
    let names = || project.nodes.iter().map(|node| node.name.as_str());
    let options: Vec<String> = names().map(|name| format!("`--node {name}`")).collect();
    if options.is_empty() {
        return String::new();
    }
    format!(
        "\n{} has an entry for {}{}",
        project.name(),
        options.join(", "),
        did_you_mean(name(label), names())
    )
}

/// The choice of a node for one command.
pub(crate) struct Nodes<'a> {
    pub(crate) context: &'a Context,
    /// The node that the command line names.
    chosen: Option<Implementation>,
    /// The node of this program.
    usual: Implementation,
    /// The node for runs that name none.
    pub(crate) implied: Implied,
    /// That node, once a run has needed it. A capsule of the built-in node does not.
    default: OnceCell<Implementation>,
    /// For the messages of starting it.
    output: Output,
    /// Whether the command repeats a replay line, which names every node but the built-in one.
    is_replay_line: bool,
    /// Whether the command runs files that may have different nodes.
    is_for_suite: bool,
    pub(crate) project: Project,
    /// `--project` and its value, if the command line has them.
    project_arguments: Vec<String>,
    /// The name by which `--node` started a node of the project file.
    short_name: OnceCell<String>,
    /// The name of the node of `--go`.
    go_name: OnceCell<String>,
}

impl<'a> Nodes<'a> {
    /// Looks up the node of the command line.
    pub(crate) fn new(args: &NodeArgs, context: &'a Context, output: &mut Output) -> Result<Self, Failure> {
        let mut project = Project::open(args.project.as_deref(), output)?;
        let mut file = args.project.clone();
        let mut server_name = None;
        if args.lab.is_none()
            && let Some(directory) = args.go.as_deref()
        {
            if file.is_none()
                && let Some(own) = server::own_project(&project, directory, output)?
            {
                file = Some(own.path().to_path_buf());
                project = own;
            }
            server_name =
                server::find(&project, directory, args.node.as_deref())?.map(|node| node.name.clone());
        }

        let file = file.iter().flat_map(|path| ["--project".to_string(), argument(path)]);
        let implied = Implied::find(&project, context.edition);
        context
            .set_has_own_raft(implied != Implied::Usual || implied::usual().declaration().name() != BUILTIN);
        let mut nodes = Self {
            context,
            chosen: None,
            usual: implied::usual(),
            implied,
            default: OnceCell::new(),
            output: output.for_messages(),
            is_replay_line: false,
            is_for_suite: false,
            project,
            project_arguments: file.collect(),
            short_name: OnceCell::new(),
            go_name: OnceCell::new(),
        };

        if let Some(path) = &args.use_files {
            let arguments = [server::use_files(path), nodes.project_arguments.clone()].concat();
            let node = context.connect(engines::load_stored(path)?, arguments, None);
            nodes.short_name = node.declaration().name().to_string().into();
            nodes.chosen = Some(node);
            return Ok(nodes);
        }

        let timeout = args.node_timeout;
        let started = if let Some(command) = &args.node_command {
            Some((start(command, timeout)?, "--node-command", command.clone()))
        } else if server_name.is_none()
            && let Some(directory) = args.go.clone().or_else(|| args.lab.is_some().then(|| ".".into()))
        {
            let started = start_go(&directory, args.lab, context, output)?;
            nodes.go_name = started.node.declaration().name().to_string().into();
            Some((started, "--go", argument(&directory)))
        } else {
            None
        };

        if let Some((started, option, value)) = started {
            let lab = args.lab.and_then(|lab| lab.to_possible_value());
            let lab = lab.iter().flat_map(|part| ["--lab", part.get_name()].map(String::from));
            let node = context.connect(
                started,
                [option.to_string(), value].into_iter().chain(lab).collect(),
                timeout,
            );
            let own = node.declaration().name();
            if let Some(label) = args.node.as_deref().filter(|label| name(label) != own) {
                let message = format!("--node {}: {option} starts the node {own}", escaped(label));
                return Err(Failure::new(Exit::Usage, message));
            }
            nodes.chosen = Some(node);
        }

        if let Some(label) = args.node.as_ref().or(server_name.as_ref()) {
            nodes.chosen = Some(nodes.choose(label, timeout, output)?);
        }
        if nodes.chosen.is_none() && (timeout.is_some() || args.previous.is_some()) {
            nodes.chosen = Some(nodes.default_node(timeout)?.clone());
        }
        if let Some(previous) = &args.previous {
            nodes.add_previous(args, previous, output)?;
        }

        if let Some(timeout) = timeout
            && context.node_program().is_none()
        {
            let node = nodes.chosen.as_ref().map(Implementation::declaration);
            if node.is_none_or(|node| {
                node.name() == BUILTIN || node.abilities().is_costly || node.abilities().is_opaque
            }) {
                let message = "--node-timeout needs --node-command, a --node that has a command in the \
                               project file, or a Rust adapter";
                return Err(Failure::new(Exit::Usage, message));
            }
            context.limit_events(timeout);
            if args.node.is_none() && args.previous.is_none() {
                // A file may still name its own node.
                nodes.chosen = None;
            }
        }
        Ok(nodes)
    }

    /// Says whether the command line has a digest, as every replay line does.
    pub(crate) fn with_digest(self, has_digest: bool) -> Self {
        Self { is_replay_line: has_digest, ..self }
    }

    /// Returns the implied node, and starts it at the first call.
    fn default_node(&self, timeout: Option<Span>) -> Result<&Implementation, Failure> {
        if let Some(node) = self.default.get() {
            return Ok(node);
        }

        let output = &mut self.output.for_messages();
        let node = match &self.implied {
            Implied::Usual => {
                go::warn_of_builtin(self.context.edition, output);
                self.usual.clone()
            }
            Implied::Named(name) => self.choose(name, timeout, output)?,
            Implied::Package => {
                let started = start_go(Path::new("."), None, self.context, output).map_err(|failure| {
                    Failure::new(failure.exit, failure.message + &advice(&self.project, ""))
                })?;
                self.go_name.get_or_init(|| started.node.declaration().name().to_string());
                self.context.connect(started, ["--go", "."].map(String::from).to_vec(), timeout)
            }
            Implied::Unclear(text) => return Err(Failure::new(Exit::Usage, text.clone())),
        };
        Ok(self.default.get_or_init(|| node))
    }

    /// Returns the node for a run that names none.
    fn node(&self) -> Result<&Implementation, Failure> {
        match &self.chosen {
            Some(chosen) => Ok(chosen),
            None if self.is_replay_line => Ok(&self.usual),
            None => self.default_node(None),
        }
    }

    /// Starts the node of `--previous` in the same way as the node itself.
    fn add_previous(&mut self, args: &NodeArgs, value: &str, output: &mut Output) -> Result<(), Failure> {
        let what = format!("--previous {}", quoted(value));
        let refuse = |exit, why: &str| Failure::new(exit, format!("{what}: {why}"));
        let node = self.chosen.clone().unwrap_or_else(|| self.usual.clone());
        if node.declaration().name() == BUILTIN {
            return Err(refuse(
                Exit::Usage,
                "the built-in node has one version: add --node, --node-command or --go",
            ));
        }

        let is_server = self.short_name.get().and_then(|name| self.project.node(name)?.server()).is_some();
        let previous = if is_server {
            // Two versions may declare one name, so the registered nodes cannot tell them apart.
            let started = match self.project.node(value).filter(|entry| entry.server().is_some()) {
                Some(entry) => Some(start_entry(&self.project, entry, None, self.context, output)?),
                None => start_server_in(&self.project, Path::new(value), self.context, output)?,
            };
            let why =
                format!("expected the name or the directory of a server{}", advice(&self.project, value));
            started.ok_or_else(|| refuse(Exit::Usage, &why))?
        } else if self.project.node(value).is_some_and(|entry| entry.server().is_some()) {
            return Err(refuse(Exit::Usage, "a server can only be the previous version of a server"));
        } else if args.node_command.is_some() {
            launch(None, value, args.node_timeout).map_err(|why| not_started("--previous", &why))?
        } else if self.go_name.get().is_some() {
            go::load(&what, Path::new(value), args.lab, self.context, output)?
        } else if let Some(started) =
            start_named(&self.project, value, args.node_timeout, self.context, output)?
        {
            started
        } else {
            Started { node: named(&self.project, value, output)?, program: None, package_digest: None }
        };

        let node = node
            .with_previous(previous.node.clone())
            .map_err(|error| refuse(Exit::Usage, &error.to_string()))?;
        self.context.connect_previous(previous, value);
        seaworthy_node::register(node.clone());
        self.chosen = Some(node);
        Ok(())
    }

    /// Returns the node with this name, and starts it if it is one of the project file.
    fn choose(
        &self,
        label: &str,
        timeout: Option<Span>,
        output: &mut Output,
    ) -> Result<Implementation, Failure> {
        let Some(started) = start_named(&self.project, label, timeout, self.context, output)? else {
            return named(&self.project, label, output);
        };
        let own = started.node.declaration().label();
        let arguments = vec!["--node".to_string(), own.replacen(name(&own), name(label), 1)];
        let node =
            self.context.connect(started, [arguments, self.project_arguments.clone()].concat(), timeout);
        warn_of_version(label, &node, output);

        self.short_name.get_or_init(|| name(label).to_string());
        Ok(node)
    }

    /// Returns the failures that the project file accepts for an implementation; `None` is the built-in one.
    pub(crate) fn accepted(
        &self,
        implementation: Option<&str>,
        scenario: Option<&str>,
        has_bug: bool,
    ) -> Accepted {
        let declared = name(implementation.unwrap_or(BUILTIN));
        let mut names = vec![declared];
        if declared != BUILTIN {
            names.extend(self.short_name.get().map(String::as_str));
        }
        self.project.accepted(&names, scenario, has_bug)
    }

    /// Returns the only kinds of fault to draw. A replay line names its own, whatever the project file says.
    pub(crate) fn faults(&self, args: &OverrideArgs) -> Option<FaultKinds> {
        if args.beyond_model || self.is_replay_line {
            args.faults
        } else {
            args.faults.or(self.project.faults)
        }
    }

    /// Starts the implied node if a file needs a node that is not running. Fails if it needs another one that
    /// the project file may name.
    pub(crate) fn check_started(&self, path: &Path, label: Option<&str>) -> Result<(), Failure> {
        if let Some(label) = label.filter(|label| seaworthy_node::find(label).is_none())
            && matches!(self.implied, Implied::Named(_) | Implied::Package)
            && (self.default.get().is_some() || self.context.node_arguments().is_empty())
        {
            let own = self.default_node(None)?.declaration().name();
            if name(label) != own {
                return Err(Failure::file(
                    path,
                    format!("this was recorded with the node {}, not with {own}", escaped(label)),
                ));
            }
        }

        if self.project.nodes.is_empty() {
            return Ok(());
        }

        let Some(label) = label else { return Ok(()) };
        let Err(error) = build::named_implementation(label) else { return Ok(()) };
        let message = match self.project.node(label) {
            Some(NamedNode { name, source }) => format!(
                "this needs the node {label}, and a file never chooses a program\nadd `--node {name}` to {} \
                 in {}",
                match source {
                    Source::Command { .. } => "run its command",
                    Source::Server(server) => engines::effect_of_choosing(label, server)?,
                    Source::Go(_) => "build its package",
                },
                self.project.name()
            ),
            None => error.message + &advice(&self.project, label),
        };
        Err(Failure::file(path, message))
    }

    /// Does the same for a command whose files may have different nodes: `--node-command` and `--go` then
    /// only add a node.
    pub(crate) fn for_any_file(
        args: &NodeArgs,
        context: &'a Context,
        output: &mut Output,
    ) -> Result<Self, Failure> {
        let mut nodes = Self::new(args, context, output)?;
        nodes.is_for_suite = true;
        if args.node.is_none() {
            nodes.chosen = None;
        }
        Ok(nodes)
    }

    /// Returns the node of the command line, or else all nodes, each with whether it is the default.
    pub(crate) fn listed(&self) -> Result<Vec<(Implementation, bool)>, Failure> {
        let is_single = self.chosen.is_some() || self.implied == Implied::Package;
        let all = if is_single { vec![self.node()?.clone()] } else { seaworthy_node::registered() };
        let is_default = |node: &Implementation| {
            self.implied == Implied::Usual && node.declaration() == self.usual.declaration()
        };
        Ok(all.into_iter().map(|node| (node.clone(), is_default(&node))).collect())
    }

    /// Returns the node for drawn scenarios.
    pub(crate) fn declaration(&self) -> Result<&Declaration, Failure> {
        Ok(self.node()?.declaration())
    }

    /// Gives the scenario of a file its node, and the injected bug of the command line. Returns the reason if
    /// it must be skipped.
    pub(crate) fn fit_or_skip(
        &self,
        path: &Path,
        scenario: &mut Scenario,
        mutation: Option<&String>,
    ) -> Result<Option<String>, Failure> {
        let is_unclear = matches!(self.implied, Implied::Unclear(_));
        let node = match (&self.chosen, scenario.implementation.as_deref()) {
            (Some(chosen), _) => Some(chosen),
            (None, None) if is_unclear && self.project.is_for_builtin(&scenario.name) => None,
            (None, None) => Some(self.node()?),
            // The current directory stands for `--go .`, which also runs the scenarios of other packages.
            (None, Some(label)) if self.implied == Implied::Package && name(label) != BUILTIN => {
                Some(self.default_node(None)?)
            }
            (None, label) => {
                self.check_started(path, label)?;
                None
            }
        };

        match stored::fit(scenario, node, &self.usual, mutation.map(String::as_str)) {
            Ok(Fitted::Ready) => Ok(None),
            Ok(Fitted::Skipped(reason)) => Ok(Some(reason)),
            Err(error) => Err(Failure::file(path, error)),
        }
    }

    /// Does the same for a command with a single scenario, which has nothing to do if that is skipped.
    pub(crate) fn fit(
        &self,
        path: &Path,
        scenario: &mut Scenario,
        mutation: Option<&String>,
    ) -> Result<(), Failure> {
        self.fit_or_skip(path, scenario, mutation)?.map_or(Ok(()), |reason| {
            Err(Failure::new(Exit::NothingSelected, format!("{}: skipped: {reason}", shown(path))))
        })
    }

    /// Checks that the command line names no other node than the one that a file was recorded with.
    pub(crate) fn check_recorded(&self, path: &Path, recorded: Option<&str>) -> Result<(), Failure> {
        let recorded = recorded.unwrap_or(BUILTIN);
        match self.chosen.as_ref().map(|chosen| chosen.declaration().name()) {
            Some(chosen) if name(recorded) != chosen => {
                let is_go = self.go_name.get().is_some() && recorded == BUILTIN;
                let advice = if is_go { "\nuse `--node builtin`, without --go" } else { "" };
                let message =
                    format!("this was recorded with the node {recorded}, not with {chosen}{advice}");
                Err(Failure::file(path, message))
            }
            _ => Ok(()),
        }
    }

    /// Returns the arguments that make `replay` run an implementation; `None` is the built-in one.
    pub(crate) fn arguments(&self, implementation: Option<&str>) -> Vec<String> {
        let Some(implementation) = implementation else {
            let is_plain = self.chosen.is_none() && !self.context.has_own_raft();
            let mut arguments =
                if is_plain { Vec::new() } else { vec!["--node".to_string(), BUILTIN.to_string()] };
            arguments.extend_from_slice(&self.project_arguments);
            return arguments;
        };
        if self.short_name.get().is_some() {
            return self.context.node_arguments();
        }
        if let Some(own) = self.go_name.get() {
            let other = ["--node", implementation].map(String::from);
            let node = if name(&other[1]) == own { self.context.node_arguments() } else { other.to_vec() };
            return [node, self.project_arguments.clone()].concat();
        }
        let named = ["--node", implementation].map(String::from);
        [&named[..], &self.context.node_arguments(), &self.project_arguments].concat()
    }
}
