//! Starts the command of a node, builds its Go package, or loads its server.

use super::project::{NamedNode, Project, Source};
use super::{engines, go, server};
use crate::context::{Context, Started};
use crate::edition::Lab;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::report::{argument, quoted};
use seaworthy_process::Program;
use sim_core::Span;
use std::io::Write;
use std::path::Path;
use std::time::Duration;

/// Loads the server that a directory stands for, if there is one.
pub(crate) fn start_server_in(
    project: &Project,
    directory: &Path,
    context: &Context,
    output: &mut Output,
) -> Result<Option<Started>, Failure> {
    let own = server::own_project(project, directory, output)?;
    let project = own.as_ref().unwrap_or(project);
    let found = server::find(project, directory, None)?;
    found.map(|node| start_entry(project, node, None, context, output)).transpose()
}

/// Builds the package of `--go`.
pub(crate) fn start_go(
    directory: &Path,
    lab: Option<Lab>,
    context: &Context,
    output: &mut Output,
) -> Result<Started, Failure> {
    let what = format!("--go {}", quoted(&argument(directory)));
    go::load(&what, directory, lab, context, output)
}

/// Starts the node that the project file has for `--node`, unless this program has a node of that name.
pub(crate) fn start_named(
    project: &Project,
    label: &str,
    timeout: Option<Span>,
    context: &Context,
    output: &mut Output,
) -> Result<Option<Started>, Failure> {
    if seaworthy_node::find(label).is_some() {
        return Ok(None);
    }
    project.node(label).map(|node| start_entry(project, node, timeout, context, output)).transpose()
}

/// Starts a node of the project file.
pub(super) fn start_entry(
    project: &Project,
    NamedNode { name, source }: &NamedNode,
    timeout: Option<Span>,
    context: &Context,
    output: &mut Output,
) -> Result<Started, Failure> {
    let what = |text: &str| format!("--node {name}, which is {} in {}", quoted(text), project.name());
    match source {
        Source::Command { command, timeout: own } => launch(project.directory(), command, timeout.or(*own))
            .map_err(|why| {
                not_started(&format!("--node {name}, whose command is in {}", project.name()), &why)
            }),
        Source::Go(package) => go::load(&what(package), &project.resolve(package), None, context, output),
        Source::Server(server) => {
            let what = format!("the server {name} in {}", project.name());
            engines::load(&what, project, server, context, output)
        }
    }
}

const TIMEOUT_DEFAULT: Span = Span::from_secs(1);

fn print_errors(text: &str) {
    let _ = writeln!(std::io::stderr().lock(), "{text}");
}

pub(super) fn launch(
    directory: Option<&Path>,
    command: &str,
    timeout: Option<Span>,
) -> Result<Started, String> {
    let limit = Duration::from_nanos(timeout.unwrap_or(TIMEOUT_DEFAULT).nanos());
    let program =
        Program::connect_in(directory, command, limit, print_errors).map_err(|error| error.to_string())?;

    let node = program.implementation();
    if let Some(why) = seaworthy_scenario::adapt::misdeclared(node.declaration()) {
        return Err(format!("the node {why}"));
    }
    Ok(Started { node, program: Some(program), package_digest: None })
}

/// Starts the program of `--node-command`.
pub(crate) fn start(command: &str, timeout: Option<Span>) -> Result<Started, Failure> {
    launch(None, command, timeout).map_err(|why| not_started("--node-command", &why))
}

/// Returns the error for a command that does not start. Reports repeat it, so it leaves out the command,
/// which may hold a secret.
pub(super) fn not_started(option: &str, why: &str) -> Failure {
    Failure::new(Exit::BadInput, format!("{option}: {why}"))
}
