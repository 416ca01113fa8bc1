//! Chooses the Raft implementation that a command runs.

use crate::cli::output::{Output, counted, shown};
use crate::cli::{Exit, Failure};
use crate::execute::{adapt_written, build, skip_reason};
use crate::node::{BUILTIN, Declaration, Implementation};
use crate::report::quoted;
use crate::scenario::{Expect, Scenario};
use crate::text::escaped;
use clap::Args;
use seaworthy_process::Program;
use serde_json::{Value, json};
use sim_core::Span;
use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;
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
    /// Time limit for each answer of --node-command [default: 1s]
    #[arg(long, value_name = "DURATION", help_heading = "Raft implementation")]
    #[arg(requires = "node_command", value_parser = timeout)]
    node_timeout: Option<Span>,
}

impl NodeArgs {
    pub(crate) const fn is_used(&self) -> bool {
        self.node.is_some() || self.node_command.is_some()
    }
}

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

/// The program of `--node-command`, and the arguments that connect to it. Like the registry, it outlives every [`Nodes`].
static CONNECTED: OnceLock<(Arc<Program>, Vec<String>)> = OnceLock::new();

/// Starts the program of `--node-command`.
pub(super) fn start(command: &str, timeout: Option<Span>) -> Result<Arc<Program>, Failure> {
    let limit = Duration::from_nanos(timeout.unwrap_or(TIMEOUT_DEFAULT).nanos());
    Program::connect(command, limit, |text| _ = writeln!(std::io::stderr().lock(), "{text}"))
        .map_err(|why| Failure::new(Exit::BadInput, format!("--node-command {}: {why}", quoted(command))))
}

/// Starts the program of `--node-command`, and registers its node.
fn connect(command: &str, timeout: Option<Span>) -> Result<Implementation, Failure> {
    let program = start(command, timeout)?;
    let mut arguments = vec!["--node-command".to_string(), command.to_string()];
    arguments.extend(timeout.iter().flat_map(|timeout| ["--node-timeout".to_string(), timeout.to_string()]));
    let implementation = CONNECTED.get_or_init(|| (program, arguments)).0.implementation();
    crate::node::register(implementation.clone());
    Ok(implementation)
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
}

impl Nodes {
    /// Looks up the node of the command line.
    pub(crate) fn new(args: &NodeArgs, output: &mut Output) -> Result<Self, Failure> {
        // The first node that the program registered comes after the built-in one.
        let usual =
            crate::node::registered().into_iter().take(2).next_back().expect("there is a built-in node");
        let chosen =
            args.node_command.as_ref().map(|command| connect(command, args.node_timeout)).transpose()?;
        let mut nodes = Self { chosen, usual };
        if let Some(label) = &args.node {
            if let Some(started) = nodes.chosen.as_ref().map(|started| started.declaration().name())
                && label.split('@').next() != Some(started)
            {
                let message = format!("--node {}: --node-command starts the node {started}", escaped(label));
                return Err(Failure::new(Exit::Usage, message));
            }
            let named = build::named_implementation(label)
                .map_err(|error| Failure::new(Exit::Usage, error.message))?;
            let own = named.declaration().label();
            if label.contains('@') && *label != own {
                output.warn(&format!("warning: running {own} instead of {}", escaped(label)));
            }
            nodes.chosen = Some(named);
        }
        Ok(nodes)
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
            Some(name) if recorded.split('@').next() != Some(name) => Err(Failure::file(
                path,
                format!("this was recorded with the node {recorded}, not with {name}"),
            )),
            _ => Ok(()),
        }
    }

    /// Returns the arguments that make `replay` run an implementation; `None` is the built-in one.
    pub(crate) fn arguments(&self, implementation: Option<&str>) -> Vec<String> {
        let is_plain = self.chosen.is_none() && self.usual.declaration().name() == BUILTIN;
        if implementation.is_none() && is_plain {
            return Vec::new();
        }
        let named = ["--node", implementation.unwrap_or(BUILTIN)].map(String::from);
        [&named[..], connection()].concat()
    }
}
