//! Makes a node of a whole server, from its table in the project file.

mod templates;
#[cfg(test)]
mod tests;

use crate::cache::{self, Cache};
use crate::guest::{self, Guest, whole};
use crate::{Compiled, compiled};
use seaworthy::cli::{Counting, GoNode, Progress, ServerError, ServerTable, Template};
use seaworthy_go_host::server_implementation;
use seaworthy_server::Server;
use std::path::Path;
use std::sync::Arc;
use templates::Templates;

/// The version of a server in the user's own module.
const LOCAL: &str = "local";

/// Builds a server, and the client in `directory`.
pub(crate) fn load(
    directory: &Path,
    table: &ServerTable,
    counting: Counting<'_>,
    progress: Progress<'_>,
) -> Result<GoNode, ServerError> {
    let templates = Templates::checked(table)?;
    connect(directory, table, templates, counting, progress).map_err(ServerError::Build)
}

fn connect(
    directory: &Path,
    table: &ServerTable,
    templates: Templates,
    counting: Counting<'_>,
    progress: Progress<'_>,
) -> Result<GoNode, String> {
    // The client comes first: it takes less time, and has more errors.
    let (_, client) = build(directory, None, None, progress)?;
    let (guest, server) = build(directory, Some(&table.package), counting, progress)?;

    let of_module = guest.version.strip_prefix('v');
    let version = table.version.as_deref().or(of_module).or(table.variant.as_deref()).unwrap_or(LOCAL);
    let declared = Server {
        name: table.name.clone(),
        version: version.to_string(),
        settings: table.settings.clone(),
        bugs: table.bugs.clone(),
        sizes: table.sizes.clone(),
        timing: table.timing(),
        start_interval: table.start_interval,
        launch: Arc::new(move |placement| templates.launch(placement)),
    };
    let node = server_implementation(declared, server.module, client.module);

    let digest = cache::name(&[&server.digest, &client.digest, &essence(table)].map(String::as_bytes));
    Ok(GoNode { node: node.map_err(|why| format!("{why}\nsee `seaworthy-go manual servers`"))?, digest })
}

/// Builds and compiles the main package `server`, or else the client.
fn build(
    directory: &Path,
    server: Option<&str>,
    counting: Counting<'_>,
    progress: Progress<'_>,
) -> Result<(Guest, Compiled), String> {
    let package = guest::directory(directory)?;
    let cache = Cache::open()?;
    let role = if server.is_some() { "server" } else { "client" };
    let name = cache::name(&[
        package.as_os_str().as_encoded_bytes(),
        if counting.is_some() { b"counted" } else { role.as_bytes() },
        server.unwrap_or_default().as_bytes(),
    ]);
    let file = format!("{name}.wasm");

    let (guest, code) = whole::with_progress(&format!("compiling the {role}"), progress, |busy| {
        let guest = cache::in_turn(&cache, &name, || match server {
            Some(server) => whole::server(directory, server, counting.is_some(), &cache, &file, busy),
            None => whole::client(directory, &cache, &file, busy),
        })?;
        compiled(&guest, counting, &cache, busy).map(|code| (guest, code))
    })?;
    crate::report_cgo(&guest, progress);
    Ok((guest, code))
}

/// Returns all of a table that decides a run. Its position in the file does not.
fn essence(table: &ServerTable) -> String {
    let texts = |named: &[(String, Template)]| -> Vec<[String; 2]> {
        named.iter().map(|(name, template)| [name.clone(), template.text.clone()]).collect()
    };
    let arguments: Vec<_> = table.arguments.iter().map(|template| &template.text).collect();
    let settings: Vec<_> = table.settings.iter().map(|setting| (&setting.name, &setting.values)).collect();
    let timing = (table.heartbeat_ns, table.election_timeout_ns, table.start_interval.nanos());
    serde_json::json!([
        arguments,
        texts(&table.environment),
        texts(&table.files),
        settings,
        table.sizes,
        timing
    ])
    .to_string()
}
