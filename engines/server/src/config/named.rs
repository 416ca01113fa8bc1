//! Reads the server configuration of a Rust test: the project file's keys and the test's own.
//!
//! The test's keys are TOML too, so one reader checks all. Their positions are counted from the end of the
//! file, so that each error finds its text.

use super::read::{is_server, read_keys};
use super::values::{SpannedError, Text, parse, table};
use super::{ConfigText, ResolvedConfig};
use seaworthy_text::diagnostics::did_you_mean;
use seaworthy_text::short;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// Returns the keys of a test at their positions after the project file.
pub fn shifted_keys(config: &ConfigText) -> String {
    " ".repeat(config.project.as_ref().map_or(0, String::len) + 1) + &config.keys
}

/// Reads the server configuration from the project file, and overrides its keys with those of the test.
pub fn config_of(config: &ConfigText) -> Result<ResolvedConfig, SpannedError> {
    let name = config.name.as_str();
    let has_client = config.has_test_client;
    let keys = &shifted_keys(config);
    let file_text = config.project.as_deref().unwrap_or_default();
    let root = parse(file_text)?;
    let none = DeTable::new();
    let nodes = root.get("node").map(|nodes| table(nodes, "`[node.NAME]`")).transpose()?.unwrap_or(&none);

    let (span, mut own) = match nodes.get_key_value(name) {
        Some((key, value)) => (key.span(), table(value, "`[node.NAME]`")?.clone()),
        None if config.project.is_some() => return Err(no_such_node(name, nodes)),
        None => (1..1, DeTable::new()),
    };
    let mut keys = parse(keys)?;
    // In the file, these keys apply to the configured client, which may be inherited through `like`.
    let [keeps_folders, keeps_root, keeps_venv] =
        ["client_folders", "client_root", "client_venv"].map(|key| !has_client || keys.contains_key(key));
    merge_roles(&mut own, &mut keys);
    own.extend(keys);
    if !is_server(&own) {
        return Err((span, "this node is not a server: expected a `program`".to_string()));
    }

    let mut read = read_keys(Text { span: span.clone(), text: name }, &own, nodes, false)?;
    if let Some(native) = &mut read.server.native {
        if !has_client && native.client.is_none() && read.directory.is_none() {
            return Err((span, "this node has no `client`: add `.client(TEST)` to the server".to_string()));
        }
        native.text = Some(config.clone());
        if has_client {
            native.client = None;
        }
        if !keeps_folders {
            native.client_folders.clear();
        }
        if !keeps_root {
            native.client_root = None;
        }
        if !keeps_venv {
            native.client_venv = None;
        }
    }
    Ok(read.server)
}

/// Merges a test's roles into the configured roles, if both exist. Each key of a role replaces only that key,
/// so that a test can name just the program.
fn merge_roles<'a>(own: &mut DeTable<'a>, keys: &mut DeTable<'a>) {
    let Some(DeValue::Table(roles)) = own.get_mut("roles").map(Spanned::get_mut) else { return };
    let Some(DeValue::Table(of_test)) = keys.remove("roles").map(Spanned::into_inner) else { return };

    for (name, role) in of_test {
        match (roles.get_mut(&name).map(Spanned::get_mut), role.get_ref()) {
            (Some(DeValue::Table(known)), DeValue::Table(changes)) => known.extend(changes.clone()),
            _ => drop(roles.insert(name, role)),
        }
    }
}

fn no_such_node(name: &str, nodes: &DeTable<'_>) -> SpannedError {
    let names = || nodes.keys().map(|key| &**key.get_ref());
    let mut advice = did_you_mean(name, names());
    if advice.is_empty() && !nodes.is_empty() {
        advice = format!("\nits nodes are: {}", Vec::from_iter(names().map(short)).join(", "));
    }
    (0..0, format!("this file has no node `{}`{advice}", short(name)))
}
