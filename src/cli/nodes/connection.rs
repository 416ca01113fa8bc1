//! The nodes that the command line has started, and their processes.

use crate::cli::output::{Output, counted};
use crate::cli::{Exit, Failure};
use crate::node::Implementation;
use crate::parallel::{Flow, in_order};
use crate::report::quoted;
use crate::text::escaped;
use seaworthy_process::{Pipeline, Program};
use serde_json::{Value, json};
use sim_core::Span;
use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

const TIMEOUT_DEFAULT: Span = Span::from_secs(1);

/// A node that this program has only because the command line asks for it.
pub(in crate::cli) struct Started {
    pub(in crate::cli) node: Implementation,
    /// The program of its command; none for a Go package.
    pub(in crate::cli) program: Option<Arc<Program>>,
}

/// The node that was started, and the arguments that start it again. Like the registry, it outlives every [`Nodes`].
static CONNECTED: OnceLock<(Started, Vec<String>)> = OnceLock::new();

/// The same for the node of `--previous`.
static PREVIOUS: OnceLock<(Started, Vec<String>)> = OnceLock::new();

/// Returns the programs of both.
fn programs() -> impl Iterator<Item = &'static Arc<Program>> {
    [&CONNECTED, &PREVIOUS].into_iter().filter_map(|started| started.get()?.0.program.as_ref())
}

/// Returns the program of the node's command.
pub(super) fn connected() -> Option<&'static Arc<Program>> {
    CONNECTED.get()?.0.program.as_ref()
}

/// Whether the standard error of nodes is dropped.
static IS_MUTED: AtomicBool = AtomicBool::new(false);

fn print_errors(text: &str) {
    if !IS_MUTED.load(Ordering::Relaxed) {
        let _ = writeln!(std::io::stderr().lock(), "{text}");
    }
}

/// Drops the standard error of nodes during experiments that the user has not asked for.
pub(in crate::cli) fn muted<T>(experiments: impl FnOnce() -> T) -> T {
    IS_MUTED.store(true, Ordering::Relaxed);
    let result = experiments();
    IS_MUTED.store(false, Ordering::Relaxed);
    result
}

pub(super) fn launch(
    directory: Option<&Path>,
    command: &str,
    timeout: Option<Span>,
) -> Result<Started, String> {
    let limit = Duration::from_nanos(timeout.unwrap_or(TIMEOUT_DEFAULT).nanos());
    let program = Program::connect_in(directory, command, limit, print_errors)?;
    Ok(Started { node: program.implementation(), program: Some(program) })
}

/// Starts the program of `--node-command`.
pub(in crate::cli) fn start(command: &str, timeout: Option<Span>) -> Result<Started, Failure> {
    launch(None, command, timeout)
        .map_err(|why| Failure::new(Exit::BadInput, format!("--node-command {}: {why}", quoted(command))))
}

/// Registers a node. `arguments` start it again.
pub(super) fn connect(started: Started, mut arguments: Vec<String>, timeout: Option<Span>) -> Implementation {
    arguments.extend(timeout.iter().flat_map(|timeout| ["--node-timeout".to_string(), timeout.to_string()]));
    let node = &CONNECTED.get_or_init(|| (started, arguments)).0.node;
    crate::node::register(node.clone());
    node.clone()
}

/// Registers a node again, with its previous version. `value` is that of `--previous`.
pub(super) fn connect_previous(
    node: Implementation,
    previous: Started,
    value: String,
) -> Result<Implementation, String> {
    let node = node.with_previous(previous.node.clone())?;
    PREVIOUS.get_or_init(|| (previous, vec!["--previous".to_string(), value]));
    crate::node::register(node.clone());
    Ok(node)
}

/// Returns the arguments that connect to the node, for replay lines.
pub(crate) fn connection() -> Vec<String> {
    [&CONNECTED, &PREVIOUS]
        .into_iter()
        .filter_map(OnceLock::get)
        .flat_map(|(_, arguments)| arguments.clone())
        .collect()
}

/// Returns how many processes of `--node-command` and `--previous` were lost so far, by cause.
fn lost_processes() -> BTreeMap<String, u64> {
    let mut all = BTreeMap::new();
    for (cause, count) in programs().flat_map(|program| program.lost_processes()) {
        *all.entry(cause).or_default() += count;
    }
    all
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
    if connected().is_some() {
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
    let mut taken = 0;
    let mut flow = Flow::Continue;
    // A pipeline knows only one program.
    if let Some(pipeline) =
        connected().filter(|_| PREVIOUS.get().is_none()).and_then(|program| program.pipeline())
    {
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
    programs().for_each(|program| program.close());
}
