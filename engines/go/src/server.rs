//! Creates a node from a server configuration in the project file.

use crate::cache::{self, Cache};
use crate::guest::{self, Guest, server_build};
use crate::host::server_implementation;
use crate::{Compiled, compiled};
use seaworthy_cli::go_build::BuildError;
use seaworthy_cli::{Counting, GoNode, Progress};
use seaworthy_server::{ResolvedConfig, ServerError, Templates};
use std::path::Path;

/// Builds a server, and the client in `directory`.
pub(crate) fn load(
    directory: &Path,
    config: &ResolvedConfig,
    counting: Counting<'_>,
    progress: Progress<'_>,
) -> Result<GoNode, ServerError> {
    let templates = Templates::checked(config)?;
    connect(directory, config, templates, counting, progress)
        .map_err(|error| ServerError::Build(error.to_string()))
}

fn connect(
    directory: &Path,
    config: &ResolvedConfig,
    templates: Templates,
    counting: Counting<'_>,
    progress: Progress<'_>,
) -> Result<GoNode, BuildError> {
    // The client comes first: it takes less time, and has more errors.
    let (_, client) = build(directory, None, None, progress)?;
    let (guest, server) = build(directory, Some(&config.package), counting, progress)?;

    let declared = config.server(templates, guest.version.strip_prefix('v'));
    let node = server_implementation(declared, server.module, client.module);

    let disk = config.disk.unwrap_or(0).to_string();
    let digest =
        cache::name(&[&server.digest, &client.digest, &config.essence(), &disk].map(String::as_bytes));
    Ok(GoNode {
        node: node.map_err(|why| {
            BuildError::Engine(format!(
                "{why}\nsee `seaworthy-go manual server-reference` and `seaworthy-go manual clients`"
            ))
        })?,
        digest,
    })
}

/// Builds and compiles the main package `server`, or else the client.
fn build(
    directory: &Path,
    server: Option<&str>,
    counting: Counting<'_>,
    progress: Progress<'_>,
) -> Result<(Guest, Compiled), BuildError> {
    let package = guest::directory(directory)?;
    let cache = Cache::open()?;
    let role = if server.is_some() { "server" } else { "client" };
    let name = cache::name(&[
        package.as_os_str().as_encoded_bytes(),
        if counting.is_some() { b"counted" } else { role.as_bytes() },
        server.unwrap_or_default().as_bytes(),
    ]);
    let file = format!("{name}.wasm");

    let (guest, code) = server_build::with_progress(&format!("compiling the {role}"), progress, |busy| {
        let guest = cache::in_turn(&cache, &name, || match server {
            Some(server) => server_build::server(directory, server, counting.is_some(), &cache, &file, busy),
            None => server_build::client(directory, &cache, &file, busy),
        })?;
        compiled(&guest, counting, &cache, busy).map(|code| (guest, code))
    })?;
    crate::report_cgo(&guest, progress);
    Ok((guest, code))
}
