//! Chooses the Raft implementation that a command runs.

pub(crate) mod go;
pub(crate) mod project;

use crate::cli::args::NodeArgs;
use crate::cli::context::{Context, Started};
use crate::cli::edition::Lab;
use crate::cli::nodes::project::{NamedNode, Project, Source};
use crate::cli::terminal::output::Output;
use crate::cli::{Exit, Failure};
use crate::execute::build;
use crate::node::{BUILTIN, Declaration, Implementation};
use crate::report::{argument, quoted};
use crate::scenario::Scenario;
use crate::search::Accepted;
use crate::stored::{self, Fitted};
use crate::text::diagnostics::did_you_mean;
use crate::text::escaped;
use crate::words::shown;
use clap::ValueEnum;
use seaworthy_process::Program;
use sim_core::Span;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

impl NodeArgs {
    /// Returns the directory of the Go package that the options mean, if any.
    fn package(&self, context: &Context, output: &mut Output) -> Option<PathBuf> {
        if self.is_used() {
            self.go.clone().or_else(|| self.lab.map(|_| ".".into()))
        } else {
            go::implied(context.edition, output)
        }
    }
}

/// Builds the package of `--go`.
pub(super) fn start_go(
    directory: &Path,
    lab: Option<Lab>,
    context: &Context,
    output: &mut Output,
) -> Result<Started, Failure> {
    let what = format!("--go {}", quoted(&argument(directory)));
    go::load(&what, directory, lab, context.edition, output)
}

/// Starts the node that the project file has for `--node`, unless this program has a node of that name.
pub(super) fn start_named(
    project: &Project,
    label: &str,
    timeout: Option<Span>,
    context: &Context,
    output: &mut Output,
) -> Result<Option<Started>, Failure> {
    let named = project.node(label).filter(|_| crate::node::find(label).is_none());
    let Some(NamedNode { name, source }) = named else { return Ok(None) };

    let what = |text: &str| format!("--node {name}, which is {} in {}", quoted(text), project.name());
    let started = match source {
        Source::Command { command, timeout: own } => {
            launch(project.directory(), command, timeout.or(*own))
                .map_err(|why| Failure::new(Exit::BadInput, format!("{}: {why}", what(command))))?
        }
        Source::Go(package) => {
            let directory = project.directory().map_or_else(|| package.into(), |own| own.join(package));
            go::load(&what(package), &directory, None, context.edition, output)?
        }
    };
    Ok(Some(started))
}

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
    /// The node for scenarios that name none.
    usual: Implementation,
    pub(crate) project: Project,
    /// `--project` and its value, if the command line has them.
    project_arguments: Vec<String>,
    /// The name by which `--node` started a node of the project file.
    short_name: Option<String>,
    /// The name of the node of `--go`.
    go_name: Option<String>,
}

impl<'a> Nodes<'a> {
    /// Looks up the node of the command line.
    pub(crate) fn new(args: &NodeArgs, context: &'a Context, output: &mut Output) -> Result<Self, Failure> {
        // The first node that the program registered comes after the built-in one.
        let usual =
            crate::node::registered().into_iter().take(2).next_back().expect("there is a built-in node");
        let project = Project::open(args.project.as_deref(), output)?;
        let file = args.project.iter().flat_map(|path| ["--project".to_string(), argument(path)]);
        let mut nodes = Self {
            context,
            chosen: None,
            usual,
            project,
            project_arguments: file.collect(),
            short_name: None,
            go_name: None,
        };

        let timeout = args.node_timeout;
        let started = if let Some(command) = &args.node_command {
            Some((start(command, timeout)?, "--node-command", command.clone()))
        } else if let Some(directory) = args.package(context, output) {
            let started = start_go(&directory, args.lab, context, output).map_err(|failure| {
                let others = if args.is_used() { String::new() } else { advice(&nodes.project, "") };
                Failure::new(failure.exit, failure.message + &others)
            })?;
            nodes.go_name = Some(started.node.declaration().name().to_string());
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

        if let Some(label) = &args.node {
            nodes.choose(label, timeout, output)?;
        }
        if let Some(previous) = &args.previous {
            nodes.add_previous(args, previous, output)?;
        }

        if timeout.is_some() && context.node_program().is_none() {
            let message =
                "--node-timeout needs --node-command, or a --node that has a command in the project file";
            return Err(Failure::new(Exit::Usage, message));
        }
        Ok(nodes)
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

        let previous = if args.node_command.is_some() {
            launch(None, value, args.node_timeout).map_err(|why| refuse(Exit::BadInput, &why))?
        } else if self.go_name.is_some() {
            go::load(&what, Path::new(value), args.lab, self.context.edition, output)?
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
        crate::node::register(node.clone());
        self.chosen = Some(node);
        Ok(())
    }

    /// Chooses the node of `--node`. Nothing else starts a node of the project file.
    fn choose(&mut self, label: &str, timeout: Option<Span>, output: &mut Output) -> Result<(), Failure> {
        let Some(started) = start_named(&self.project, label, timeout, self.context, output)? else {
            self.chosen = Some(named(&self.project, label, output)?);
            return Ok(());
        };
        let own = started.node.declaration().label();
        let arguments = vec!["--node".to_string(), own.replacen(name(&own), name(label), 1)];
        let node =
            self.context.connect(started, [arguments, self.project_arguments.clone()].concat(), timeout);
        warn_of_version(label, &node, output);

        self.chosen = Some(node);
        self.short_name = Some(name(label).to_string());
        Ok(())
    }

    /// Returns the failures that the project file accepts for an implementation; `None` is the built-in one.
    pub(crate) fn accepted(
        &self,
        implementation: Option<&str>,
        scenario: Option<&str>,
        has_bug: bool,
    ) -> Accepted {
        let declared = name(implementation.unwrap_or(BUILTIN));
        let names: Vec<&str> = [declared].into_iter().chain(self.short_name.as_deref()).collect();
        self.project.accepted(&names, scenario, has_bug)
    }

    /// Fails if a file needs a node that is not running, and the project file may name it.
    pub(crate) fn check_started(&self, path: &Path, label: Option<&str>) -> Result<(), Failure> {
        let Some(label) = label.filter(|_| !self.project.nodes.is_empty()) else { return Ok(()) };
        let Err(error) = build::named_implementation(label) else { return Ok(()) };
        let message = match self.project.node(label) {
            Some(NamedNode { name, source }) => format!(
                "this needs the node {label}, and a file never starts a program\nadd `--node {name}` to {} \
                 in {}",
                if matches!(source, Source::Go(_)) { "build its package" } else { "run its command" },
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
        let nodes = Self::new(args, context, output)?;
        Ok(Self { chosen: nodes.chosen.filter(|_| args.node.is_some()), ..nodes })
    }

    /// Returns the node of the command line, or else all nodes, each with whether it is the default.
    pub(crate) fn listed(&self) -> Vec<(Implementation, bool)> {
        let all = self.chosen.clone().map_or_else(crate::node::registered, |chosen| vec![chosen]);
        let is_usual = |node: &Implementation| node.declaration() == self.usual.declaration();
        all.into_iter().map(|node| (node.clone(), is_usual(&node))).collect()
    }

    /// Returns the node for drawn scenarios.
    pub(crate) fn declaration(&self) -> &Declaration {
        self.chosen.as_ref().unwrap_or(&self.usual).declaration()
    }

    /// Gives the scenario of a file its node, and the injected bug of the command line. Returns the reason if
    /// it must be skipped.
    pub(crate) fn fit_or_skip(
        &self,
        path: &Path,
        scenario: &mut Scenario,
        mutation: Option<&String>,
    ) -> Result<Option<String>, Failure> {
        if self.chosen.is_none() {
            self.check_started(path, scenario.implementation.as_deref())?;
        }

        match stored::fit(scenario, self.chosen.as_ref(), &self.usual, mutation.map(String::as_str)) {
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
                let is_go = self.go_name.is_some() && recorded == BUILTIN;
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
        if self.short_name.is_some() {
            return self.context.node_arguments();
        }
        if let Some(own) = &self.go_name {
            let other = ["--node", implementation.unwrap_or(BUILTIN)].map(String::from);
            let node = if name(&other[1]) == own { self.context.node_arguments() } else { other.to_vec() };
            return [node, self.project_arguments.clone()].concat();
        }
        let is_plain = self.chosen.is_none() && self.usual.declaration().name() == BUILTIN;
        if implementation.is_none() && is_plain {
            return self.project_arguments.clone();
        }
        let named = ["--node", implementation.unwrap_or(BUILTIN)].map(String::from);
        [&named[..], &self.context.node_arguments(), &self.project_arguments].concat()
    }
}

const TIMEOUT_DEFAULT: Span = Span::from_secs(1);

fn print_errors(text: &str) {
    let _ = writeln!(std::io::stderr().lock(), "{text}");
}

fn launch(directory: Option<&Path>, command: &str, timeout: Option<Span>) -> Result<Started, String> {
    let limit = Duration::from_nanos(timeout.unwrap_or(TIMEOUT_DEFAULT).nanos());
    let program =
        Program::connect_in(directory, command, limit, print_errors).map_err(|error| error.to_string())?;
    Ok(Started { node: program.implementation(), program: Some(program), package_digest: None })
}

/// Starts the program of `--node-command`.
pub(super) fn start(command: &str, timeout: Option<Span>) -> Result<Started, Failure> {
    launch(None, command, timeout)
        .map_err(|why| Failure::new(Exit::BadInput, format!("--node-command {}: {why}", quoted(command))))
}
