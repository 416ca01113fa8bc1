//! Loads servers into their engines. `no_engines.rs` has the same functions for a program without them.

use super::go;
use super::project::{Project, Server};
use crate::bundle::Bundle;
use crate::context::{Context, Started};
use crate::edition::{Counting, GoNode, Progress};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::words::shown;
use seaworthy_native::Loaded;
use seaworthy_record::text::escaped;
use seaworthy_server::exec::NodeConfig;
use seaworthy_server::{BuiltClient, ConfigText, NativeConfig, ResolvedConfig, ServerError, call_log};
use std::fs::File;
use std::path::Path;

/// Loads a server of the project. `what` names the option that asks for it.
pub(super) fn load(
    what: &str,
    project: &Project,
    server: &Server,
    context: &Context,
    output: &mut Output,
) -> Result<Started, Failure> {
    let config = &server.config;
    let client = project.resolve(server.directory.as_deref().unwrap_or("."));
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

/// Says what `--node` does for a server, to complete "add `--node NAME` to".
pub(super) fn effect_of_choosing(_: &str, server: &Server) -> Result<&'static str, Failure> {
    Ok(if server.config.native.is_some() { "run its program" } else { "build its package" })
}

/// Calls `run`, and writes the system calls of its nodes to a file.
pub(crate) fn log_calls<T>(
    path: &Path,
    output: &mut Output,
    run: impl FnOnce(&mut Output) -> T,
) -> Result<T, Failure> {
    let file = File::create(path).map_err(|error| Failure::file(path, error))?;

    let (result, error) = call_log::record(file, || run(output));
    if let Some(error) = error {
        output.not_written(Failure::file(path, error));
    }
    Ok(result)
}

/// Returns an error with its position in the project file, or else after `what`.
pub(crate) fn failure(what: &str, project: &Project, error: ServerError, output: &Output) -> Failure {
    match error {
        ServerError::Template { template, part, message } => {
            project.failure_at(template.locate(part, &project.text), &message, output)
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

    let config = node.server().map(|server| &server.config).filter(|config| config.native.is_some());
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
