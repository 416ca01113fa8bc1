//! Finds the server that a directory stands for.

use super::project::{NamedNode, Project, Source, main_node};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::report::argument;
use seaworthy_failure::words::shown;
use std::path::Path;

/// Returns the arguments that run a stored server.
pub(super) fn use_files(path: &Path) -> Vec<String> {
    vec!["--use-files".to_string(), argument(path)]
}

/// Returns the servers whose client is in a directory. Without any, the directory of the project file stands
/// for all servers, unless it is a node itself.
pub(super) fn all_in<'a>(project: &'a Project, directory: &Path) -> Vec<&'a NamedNode> {
    let Ok(directory) = directory.canonicalize() else { return Vec::new() };
    let is_here = |path: &str| project.resolve(path).canonicalize().is_ok_and(|path| path == directory);
    let has_client_here = |node: &&NamedNode| match &node.source {
        Source::Server(server) => server.directory.as_deref().is_some_and(is_here),
        Source::Command { .. } | Source::Go(_) => false,
    };
    let with_client: Vec<_> = project.nodes.iter().filter(has_client_here).collect();

    let is_node = directory.join("seaworthy.go").exists()
        || project.nodes.iter().any(|node| matches!(&node.source, Source::Go(package) if is_here(package)));
    if with_client.is_empty() && is_here(".") && !is_node {
        return project.nodes.iter().filter(|node| node.server().is_some()).collect();
    }
    with_client
}

/// Returns the project file in or above a directory, if only that one has a server for the directory.
pub(super) fn own_project(
    current: &Project,
    directory: &Path,
    output: &Output,
) -> Result<Option<Project>, Failure> {
    if !all_in(current, directory).is_empty() {
        return Ok(None);
    }
    Ok(Project::with_servers_near(directory, output)?.filter(|own| !all_in(own, directory).is_empty()))
}

/// Returns the server that a directory stands for. `label`, from `--node`, chooses among several.
pub(super) fn find<'a>(
    project: &'a Project,
    directory: &Path,
    label: Option<&str>,
) -> Result<Option<&'a NamedNode>, Failure> {
    let all = all_in(project, directory);
    let found = match label {
        Some(label) => all.iter().copied().find(|node| node.name == super::name(label)),
        None => main_node(&all),
    };
    if found.is_some() || all.is_empty() {
        return Ok(found);
    }

    let options: Vec<String> = all.iter().map(|node| format!("`--node {}`", node.name)).collect();
    let message = format!("{}: choose a server of this directory: {}", shown(directory), options.join(", "));
    Err(Failure::new(Exit::Usage, message))
}
