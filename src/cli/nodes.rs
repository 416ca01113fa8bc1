//! Chooses the Raft implementation that a command runs.

use crate::cli::output::{Output, counted, shown};
use crate::cli::project::{Accepted, NodeCommand, Project};
use crate::cli::{Exit, Failure};
use crate::execute::{adapt_written, build, skip_reason};
use crate::node::{BUILTIN, Declaration, Implementation};
use crate::parallel::{Flow, in_order};
use crate::report::{argument, quoted};
use crate::scenario::{Expect, Scenario};
use crate::text::diagnostics::did_you_mean;
use crate::text::escaped;
use clap::Args;
use seaworthy_process::{Pipeline, Program};
use serde_json::{Value, json};
use sim_core::Span;
use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// The options that choose a node.
#[derive(Args, Debug)]
pub(crate) struct NodeArgs {
    /// Raft implementation to run; `nodes` lists them [default: the one that the file names, or this program's]
    #[arg(long, value_name = "NAME", help_heading = "Raft implementation")]
    node: Option<String>,
    /// Shell command that starts a Raft implementation in any language; see `seaworthy manual node-protocol`
    #[arg(long, value_name = "COMMAND", help_heading = "Raft implementation", value_parser = command)]
    node_command: Option<String>,
    /// Time limit for each answer of a node's command [default: 1s]
    #[arg(long, value_name = "DURATION", help_heading = "Raft implementation")]
    #[arg(value_parser = timeout)]
    node_timeout: Option<Span>,
    #[arg(long, value_name = "FILE", help = PROJECT, help_heading = "Raft implementation", overrides_with = "project")]
    pub(crate) project: Option<PathBuf>,
}

impl NodeArgs {
    pub(crate) const fn is_used(&self) -> bool {
        self.node.is_some() || self.node_command.is_some()
    }
}

/// The help of `--project`.
pub(super) const PROJECT: &str =
    "Project file with commands for --node and accepted failures [default: the nearest seaworthy.toml]";

const TIMEOUT_DEFAULT: Span = Span::from_secs(1);

pub(super) fn command(text: &str) -> Result<String, &'static str> {
    if text.trim().is_empty() {
        Err("expected a command, such as \"python3 raft.py\"")
    } else {
        Ok(text.into())
    }
}

pub(super) fn timeout(text: &str) -> Result<Span, String> {
    let span = text.parse::<Span>().map_err(|error| error.to_string())?;
    if span < Span::from_millis(1) { Err("expected at least 1ms".into()) } else { Ok(span) }
}

/// The program of a node's command, and the arguments that connect to it. Like the registry, it outlives every [`Nodes`].
static CONNECTED: OnceLock<(Arc<Program>, Vec<String>)> = OnceLock::new();

/// Whether the standard error of nodes is dropped.
static IS_MUTED: AtomicBool = AtomicBool::new(false);

fn print_errors(text: &str) {
    if !IS_MUTED.load(Ordering::Relaxed) {
        let _ = writeln!(std::io::stderr().lock(), "{text}");
    }
}

/// Drops the standard error of nodes during experiments that the user has not asked for.
pub(super) fn muted<T>(experiments: impl FnOnce() -> T) -> T {
    IS_MUTED.store(true, Ordering::Relaxed);
    let result = experiments();
    IS_MUTED.store(false, Ordering::Relaxed);
    result
}

fn launch(directory: Option<&Path>, command: &str, timeout: Option<Span>) -> Result<Arc<Program>, String> {
    let limit = Duration::from_nanos(timeout.unwrap_or(TIMEOUT_DEFAULT).nanos());
    Program::connect_in(directory, command, limit, print_errors)
}

/// Starts the program of `--node-command`.
pub(super) fn start(command: &str, timeout: Option<Span>) -> Result<Arc<Program>, Failure> {
    launch(None, command, timeout)
        .map_err(|why| Failure::new(Exit::BadInput, format!("--node-command {}: {why}", quoted(command))))
}

/// Starts the command that the project file has for `--node`, unless this program has a node of that name.
pub(super) fn start_named(
    project: &Project,
    label: &str,
    timeout: Option<Span>,
) -> Result<Option<Arc<Program>>, Failure> {
    let named = project.command(label).filter(|_| crate::node::find(label).is_none());
    let Some(NodeCommand { name, command, timeout: own }) = named else { return Ok(None) };
    launch(project.directory(), command, timeout.or(*own)).map(Some).map_err(|why| {
        let what = format!("--node {name}, which is {} in {}: {why}", quoted(command), project.name());
        Failure::new(Exit::BadInput, what)
    })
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
    let names = || project.commands.iter().map(|command| command.name.as_str());
    let options: Vec<String> = names().map(|name| format!("`--node {name}`")).collect();
    if options.is_empty() {
        return String::new();
    }
    format!(
        "\n{} has a command for {}{}",
        project.name(),
        options.join(", "),
        did_you_mean(name(label), names())
    )
}

/// Registers the node of a program. `arguments` start it again.
fn connect(program: Arc<Program>, mut arguments: Vec<String>, timeout: Option<Span>) -> Implementation {
    arguments.extend(timeout.iter().flat_map(|timeout| ["--node-timeout".to_string(), timeout.to_string()]));
    let implementation = CONNECTED.get_or_init(|| (program, arguments)).0.implementation();
    crate::node::register(implementation.clone());
    implementation
}

/// Returns the arguments that connect to the node, for replay lines.
pub(crate) fn connection() -> &'static [String] {
    CONNECTED.get().map_or(&[], |(_, arguments)| arguments)
}

/// Returns how many processes of `--node-command` were lost so far, by cause.
fn lost_processes() -> BTreeMap<String, u64> {
    CONNECTED.get().map(|(program, _)| program.lost_processes()).unwrap_or_default()
}

/// Returns a warning if a process of `--node-command` was lost so far.
pub(crate) fn warning() -> Option<String> {
    let lost = lost_processes();
    let causes: Vec<&str> = lost.keys().map(String::as_str).collect();
    let times = counted(lost.values().sum::<u64>(), "time");
    (!lost.is_empty())
        .then(|| escaped(&format!("warning: the node's process was lost {times}: {}", causes.join("; "))))
}

/// Prints a JSON document, with the processes of `--node-command` that were lost so far.
pub(crate) fn print_json(mut document: Value, output: &mut Output) -> std::io::Result<()> {
    if CONNECTED.get().is_some() {
        document["lost_processes"] = json!(lost_processes());
    }
    output.json(&document)
}

/// Makes `count` independent runs, and passes their results to `take` as [`in_order`] does. A program that declares `pipelining`
/// serves several at once. If it fails there, the remaining ones are made one by one.
pub(crate) fn run_in_order<R: Send>(
    count: u64,
    run: impl Fn(u64) -> Option<R> + Sync,
    mut take: impl FnMut(R) -> Flow,
) {
    let (mut taken, mut flow) = (0, Flow::Continue);
    if let Some(pipeline) = CONNECTED.get().and_then(|(program, _)| program.pipeline()) {
        let shared = |index| pipeline.run(|| run(index)).flatten();
        in_order(count, Pipeline::RUNS, shared, |_, result| {
            (taken, flow) = (taken + 1, take(result));
            flow
        });
    }
    if flow == Flow::Continue {
        in_order(count - taken, 1, |index| run(taken + index), |_, result| take(result));
    }
}

/// Ends the processes of `--node-command`.
pub(crate) fn disconnect() {
    if let Some((program, _)) = CONNECTED.get() {
        program.close();
    }
}

/// The choice of a node for one command.
pub(crate) struct Nodes {
    /// The node that the command line names.
    chosen: Option<Implementation>,
    /// The node for scenarios that name none.
    usual: Implementation,
    pub(crate) project: Project,
    /// `--project` and its value, if the command line has them.
    project_arguments: Vec<String>,
    /// The name by which `--node` started a command of the project file.
    short_name: Option<String>,
}

impl Nodes {
    /// Looks up the node of the command line.
    pub(crate) fn new(args: &NodeArgs, output: &mut Output) -> Result<Self, Failure> {
        // The first node that the program registered comes after the built-in one.
        let usual =
            crate::node::registered().into_iter().take(2).next_back().expect("there is a built-in node");
        let project = Project::open(args.project.as_deref(), output)?;
        let file = args.project.iter().flat_map(|path| ["--project".to_string(), argument(path)]);
        let mut nodes =
            Self { chosen: None, usual, project, project_arguments: file.collect(), short_name: None };
        let timeout = args.node_timeout;
        if let Some(command) = &args.node_command {
            let arguments = vec!["--node-command".to_string(), command.clone()];
            let node = connect(start(command, timeout)?, arguments, timeout);
            let started = node.declaration().name();
            if let Some(label) = args.node.as_deref().filter(|label| name(label) != started) {
                let message = format!("--node {}: --node-command starts the node {started}", escaped(label));
                return Err(Failure::new(Exit::Usage, message));
            }
            nodes.chosen = Some(node);
        }
        if let Some(label) = &args.node {
            nodes.choose(label, timeout, output)?;
        }
        if timeout.is_some() && CONNECTED.get().is_none() {
            let message =
                "--node-timeout needs --node-command, or a --node that has a command in the project file";
            return Err(Failure::new(Exit::Usage, message));
        }
        Ok(nodes)
    }

    /// Chooses the node of `--node`. Nothing else starts a command of the project file.
    fn choose(&mut self, label: &str, timeout: Option<Span>, output: &mut Output) -> Result<(), Failure> {
        let Some(program) = start_named(&self.project, label, timeout)? else {
            self.chosen = Some(named(&self.project, label, output)?);
            return Ok(());
        };
        let own = program.implementation().declaration().label();
        let arguments = vec!["--node".to_string(), own.replacen(name(&own), name(label), 1)];
        let node = connect(program, [arguments, self.project_arguments.clone()].concat(), timeout);
        warn_of_version(label, &node, output);
        (self.chosen, self.short_name) = (Some(node), Some(name(label).to_string()));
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

    /// Fails if a file needs a node that is not running, and the project file may have its command.
    pub(crate) fn check_started(&self, path: &Path, label: Option<&str>) -> Result<(), Failure> {
        let Some(label) = label.filter(|_| !self.project.commands.is_empty()) else { return Ok(()) };
        let Err(error) = build::named_implementation(label) else { return Ok(()) };
        let message = match self.project.command(label) {
            Some(NodeCommand { name, .. }) => format!(
                "this needs the node {label}, and a file never starts a program\nadd `--node {name}` to run its command in {}",
                self.project.name()
            ),
            None => error.message + &advice(&self.project, label),
        };
        Err(Failure::file(path, message))
    }

    /// Does the same for a command whose files may have different nodes: `--node-command` then only makes its node available.
    pub(crate) fn for_any_file(args: &NodeArgs, output: &mut Output) -> Result<Self, Failure> {
        let nodes = Self::new(args, output)?;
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

    /// Gives the scenario of a file its node, and the injected bug of the command line. Returns the reason if it must be skipped.
    pub(crate) fn fit_or_skip(
        &self,
        path: &Path,
        scenario: &mut Scenario,
        mutation: Option<&String>,
    ) -> Result<Option<String>, Failure> {
        if self.chosen.is_none() {
            self.check_started(path, scenario.implementation.as_deref())?;
        }
        let own = scenario.implementation.as_deref().map(build::named_implementation).transpose();
        let node = match &self.chosen {
            Some(chosen) => chosen,
            None => own.as_ref().map_err(|error| Failure::file(path, error))?.as_ref().unwrap_or(&self.usual),
        };
        let node = node.declaration();
        if mutation.is_some() {
            scenario.mutation = None;
        }
        // A reproduction on this node runs strictly: shrinking may have added steps that the node ignores.
        if scenario.expect != Expect::Pass && matches!(&own, Ok(Some(own)) if own.declaration() == node) {
            scenario.implementation = node.label_in_files();
        } else if let Some(reason) = skip_reason(scenario, node) {
            return Ok(Some(reason));
        } else {
            adapt_written(scenario, node);
        }
        if mutation.is_some() {
            scenario.mutation = mutation.cloned();
        }
        build::mutation(scenario).map_err(|error| Failure::file(path, error))?;
        Ok(None)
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
            Some(chosen) if name(recorded) != chosen => Err(Failure::file(
                path,
                format!("this was recorded with the node {recorded}, not with {chosen}"),
            )),
            _ => Ok(()),
        }
    }

    /// Returns the arguments that make `replay` run an implementation; `None` is the built-in one.
    pub(crate) fn arguments(&self, implementation: Option<&str>) -> Vec<String> {
        if self.short_name.is_some() {
            return connection().to_vec();
        }
        let is_plain = self.chosen.is_none() && self.usual.declaration().name() == BUILTIN;
        if implementation.is_none() && is_plain {
            return self.project_arguments.clone();
        }
        let named = ["--node", implementation.unwrap_or(BUILTIN)].map(String::from);
        [&named[..], connection(), &self.project_arguments].concat()
    }
}
