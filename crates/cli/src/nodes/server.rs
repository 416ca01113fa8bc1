//! Finds the server that a directory stands for, and loads servers.

use super::go;
use super::project::{NamedNode, Project, Source, main_node};
use crate::bundle::Bundle;
use crate::context::{Context, Started};
use crate::edition::{Counting, GoNode, Progress};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::report::argument;
use seaworthy_failure::words::shown;
use seaworthy_native::Loaded;
use seaworthy_record::text::escaped;
use seaworthy_server::exec::NodeConfig;
use seaworthy_server::{BuiltClient, ConfigText, NativeConfig, ResolvedConfig, ServerError};
use std::path::Path;

/// Loads a server of the project. `directory` has its client, if that is in Go. `what` names the option that
/// asks for it.
pub(super) fn load(
    what: &str,
    project: &Project,
    directory: Option<&str>,
    config: &ResolvedConfig,
    context: &Context,
    output: &mut Output,
) -> Result<Started, Failure> {
    let client = project.resolve(directory.unwrap_or("."));
    let progress = &mut |line: &str| output.info(&escaped(line));
    let loaded = match &config.native {
        Some(native) => {
            let name = config.variant.as_ref().unwrap_or(&config.name).clone();
            let text = ConfigText { name, project: Some(project.text.clone()), ..ConfigText::default() };
            let native = &NativeConfig { text: Some(text), ..native.clone() };
            load_program(&project.resolve("."), &client, config, native, context.counting(), progress)
        }
        None => (context.edition.go(what)?.server)(&client, config, context.counting(), progress),
    };

    let GoNode { node, digest } = loaded.map_err(|error| failure(what, project, error, output))?;
    Ok(Started { node, program: None, package_digest: Some(digest) })
}

/// Loads the server of `--use-files`.
pub(super) fn load_stored(path: &Path) -> Result<Started, Failure> {
    let Loaded { node, digest, .. } = seaworthy_native::load_stored(path)
        .map_err(|error| go::failure(&format!("--use-files {}", shown(path)), &error.to_string()))?;
    Ok(Started { node, program: None, package_digest: Some(digest) })
}

/// Returns the arguments that run a stored server.
pub(super) fn use_files(path: &Path) -> Vec<String> {
    vec!["--use-files".to_string(), argument(path)]
}

/// Returns an error with its position in the project file, or else after `what`.
pub(crate) fn failure(what: &str, project: &Project, error: ServerError, output: &Output) -> Failure {
    match error {
        ServerError::Template { template, part, message } => {
            project.template_failure(&template, part, &message, output)
        }
        ServerError::Host(message) => go::failure("the native engine cannot run here", &message),
        other => go::failure(what, &other.to_string()),
    }
}

/// Returns the server configuration that `--node` names. It must describe a Linux program.
pub(crate) fn native_config<'a>(
    project: &'a Project,
    label: &str,
    role: Option<&str>,
) -> Result<NodeConfig<'a>, Failure> {
    let refuse = |why: &str| Failure::new(Exit::Usage, format!("--node {}: {why}", escaped(label)));
    let Some(node) = project.node(label) else {
        return Err(refuse(&match &project.unread {
            Some(unread) => format!("{}\nto read it, add `{}`", unread.reason(), unread.option()),
            None if project.exists() => {
                format!("the project file has no such node{}", super::advice(project, label))
            }
            None => format!("there is no project file {}", project.name()),
        }));
    };

    let config = node.server().filter(|config| config.native.is_some());
    let config = config.ok_or_else(|| refuse("expected a server that is configured with a `program`"))?;
    let names = config.role_names();
    let role = match role {
        None => config.main_role(),
        Some(_) if names.is_empty() => return Err(refuse("this server has no `roles`, so leave out --role")),
        Some(role) => names.iter().position(|name| *name == role).ok_or_else(|| {
            refuse(&format!("there is no role `{}`: expected one of {}", escaped(role), names.join(", ")))
        })?,
    };
    Ok(NodeConfig { directory: project.resolve("."), config, role })
}

/// Loads a server that is a Linux program. `directory` is that of the project file.
fn load_program(
    directory: &Path,
    go_client: &Path,
    config: &ResolvedConfig,
    native: &NativeConfig,
    counting: Counting<'_>,
    progress: Progress<'_>,
) -> Result<GoNode, ServerError> {
    let module = Bundle::installed().go_module;
    let build_client = &mut || {
        let program = crate::go_build::native_client(go_client, module, progress)?;
        Ok(BuiltClient { program, arguments: Vec::new() })
    };
    let Loaded { node, digest, coverage } =
        seaworthy_native::load_program(directory, config, native, build_client, counting.is_some())?;
    if let Some((counting, coverage)) = counting.zip(coverage) {
        counting.declare_functions(coverage);
    }
    Ok(GoNode { node, digest })
}

/// Returns the servers whose client is in a directory. Without any, the directory of the project file stands
/// for all servers, unless it is a node itself.
pub(super) fn all_in<'a>(project: &'a Project, directory: &Path) -> Vec<&'a NamedNode> {
    let Ok(directory) = directory.canonicalize() else { return Vec::new() };
    let is_here = |path: &str| project.resolve(path).canonicalize().is_ok_and(|path| path == directory);
    let has_client_here = |node: &&NamedNode| match &node.source {
        Source::Server { directory, .. } => directory.as_deref().is_some_and(is_here),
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
