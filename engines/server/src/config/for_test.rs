//! Resolves the server configuration of a Rust test: the project file's keys, and over them the test's own.

use super::ResolvedConfig;
use super::native::ConfigText;
use super::resolve::resolve_with_any_client;
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::short;
use seaworthy_scenario::project::keys::ServerConfig;
use seaworthy_scenario::project::place::{ConfigError, Place, Text};
use seaworthy_scenario::project::{Document, NodeSection, server_keys};

const NO_SERVER: &str = "this node is not a server: expected a `program`";

/// Resolves the node `name` of a project file, or a new one if there is no file. `keys` replace its keys.
/// With `has_test_client`, the test also replaces its client.
///
/// # Errors
///
/// If the file has no such server, or the server configuration is invalid.
pub fn resolve_for_test(
    name: &Text,
    project: Option<&str>,
    keys: &ServerConfig,
    has_test_client: bool,
) -> Result<ResolvedConfig, ConfigError> {
    let document = Document::parse(project.unwrap_or_default())?;
    let nodes = document.nodes()?;
    let (name, configured) = match nodes.iter().find(|node| node.name.value == name.value) {
        Some(node) if node.get("command").is_some() => return Err(node.name.error(NO_SERVER)),
        Some(node) => (&node.name, node.read::<ServerConfig>()?),
        None if project.is_some() => return Err(no_such_node(&name.value, &nodes)),
        None => (name, ServerConfig::default()),
    };
    let own = keys.clone().over(configured);
    if server_keys().all(|key| own.get(key).is_none()) {
        return Err(name.error(NO_SERVER));
    }

    let mut configured = resolve_with_any_client(name, &own, &nodes)?;
    let Some(native) = &mut configured.server.native else { return Ok(configured.server) };
    if has_test_client {
        // In the file, these keys apply to the configured client, which may be inherited through `like`.
        native.client = None;
        if keys.client_folders.is_none() {
            native.client_folders.clear();
        }
        if keys.client_root.is_none() {
            native.client_root = None;
        }
        if keys.client_venv.is_none() {
            native.client_venv = None;
        }
    } else if native.client.is_none() && configured.directory.is_none() {
        return Err(name.error("this node has no `client`: add `.client(TEST)` to the server"));
    }

    native.text = Some(ConfigText {
        name: name.value.clone(),
        project: project.map(String::from),
        keys: keys_to_toml(keys),
        has_test_client,
    });
    Ok(configured.server)
}

/// Resolves a server configuration that was stored with a capsule.
///
/// # Errors
///
/// If it is invalid. The place may be in either of its texts.
pub fn resolve_stored(text: &ConfigText) -> Result<ResolvedConfig, ConfigError> {
    let keys: ServerConfig = Document::parse(&text.keys)?.read()?;
    let name = Place::default().holding(text.name.clone());
    let mut config = resolve_for_test(&name, text.project.as_deref(), &keys, text.has_test_client)?;
    if let Some(native) = &mut config.native {
        native.text = Some(text.clone());
    }
    Ok(config)
}

/// Returns keys in TOML, as the files next to a capsule store those of a test.
#[must_use]
pub fn keys_to_toml(keys: &ServerConfig) -> String {
    toml::to_string(keys).expect("TOML can write every value of a server configuration")
}

fn no_such_node(name: &str, nodes: &[NodeSection<'_>]) -> ConfigError {
    let names = || nodes.iter().map(|node| node.name.value.as_str());
    let mut advice = did_you_mean(name, names());
    if advice.is_empty() && !nodes.is_empty() {
        advice = format!("\nits nodes are: {}", Vec::from_iter(names().map(short)).join(", "));
    }
    ConfigError::in_file(0..0, format!("this file has no node `{}`{advice}", short(name)))
}
