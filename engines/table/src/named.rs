//! Loads the server of a Rust test from a project file, from the keys that the test sets, or from both.
//!
//! The test's keys are TOML too, so one reader checks all. Their positions are counted from the end of the
//! file, so that each error finds its text.

use crate::load::load_program;
use crate::read::{is_server, read_keys};
use crate::values::{SpannedError, Text, parse, table};
use core::fmt;
use core::ops::Range;
use seaworthy_node::Implementation;
use seaworthy_record::text::diagnostics::{Excerpt, FileError, Problem, did_you_mean};
use seaworthy_record::text::{escaped, short};
use seaworthy_server::{BuiltClient, ConfigText, ServerError, ServerTable};
use std::path::Path;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The width of an error in columns.
const WIDTH: usize = 100;

/// A text in TOML.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    /// What errors call it.
    pub name: &'a str,
    /// Its content.
    pub text: &'a str,
}

/// Why the server of a test cannot be loaded.
#[derive(Debug)]
pub enum LoadError {
    /// A line of the project file is wrong, or a key that the test sets.
    Table(FileError),
    /// The node with this name is a `server` in Go.
    NeedsGoEngine(String),
    /// The server or its client fails, and no line is to blame.
    Server(ServerError),
}

impl fmt::Display for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Table(error) => f.write_str(error.render(false, WIDTH).trim_end()),
            Self::NeedsGoEngine(name) => {
                write!(f, "`{}` needs the Go engine: a Rust test runs only a `program`", escaped(name))
            }
            Self::Server(error) => error.fmt(f),
        }
    }
}

impl core::error::Error for LoadError {}

/// Loads the server configuration `name` from a project file in `directory`, or starts a new one if there is
/// no file. `keys` override its keys, and `client` replaces its client.
///
/// # Errors
///
/// If the server configuration is invalid, the server needs the Go engine, or its programs cannot start.
pub fn load_named(
    name: &str,
    file: Option<Source<'_>>,
    directory: &Path,
    keys: Source<'_>,
    client: Option<BuiltClient>,
) -> Result<Implementation, LoadError> {
    let config = ConfigText {
        name: name.into(),
        project: file.map(|file| file.text.into()),
        keys: keys.text.into(),
        has_test_client: client.is_some(),
    };
    let file_text = file.map_or("", |file| file.text);
    let shifted = shifted_keys(&config);
    let located = |(span, message): SpannedError| located(file, keys, span, &message);

    let server = table_of(&config).map_err(located)?;
    let Some(native) = &server.native else {
        return Err(LoadError::NeedsGoEngine(name.into()));
    };

    let in_go = "only the command line builds a client in Go: name one in Rust with `Server::client`";
    let build_client = &mut || client.clone().ok_or_else(|| in_go.to_string());
    match load_program(directory, &server, native, build_client, false) {
        Ok(loaded) => Ok(loaded.node),
        Err(ServerError::Template { template, part, message }) => {
            let text = if template.span.start > file_text.len() { &shifted } else { file_text };
            Err(located((template.locate(part, text), message)))
        }
        Err(error) => Err(LoadError::Server(error)),
    }
}

/// Returns the keys of a test at their positions after the project file.
fn shifted_keys(config: &ConfigText) -> String {
    " ".repeat(config.project.as_ref().map_or(0, String::len) + 1) + &config.keys
}

/// Reads the server configuration from the project file, and overrides its keys with those of the test.
pub(crate) fn table_of(config: &ConfigText) -> Result<ServerTable, SpannedError> {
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

/// Returns an error with its line, which is in the file or among the keys.
fn located(file: Option<Source<'_>>, keys: Source<'_>, span: Range<usize>, message: &str) -> LoadError {
    let shift = file.map_or(0, |file| file.text.len()) + 1;
    let excerpt = match file {
        Some(file) if span.start < shift => Excerpt::new(file.name, file.text, span.start, span.end),
        _ => Excerpt::new(
            keys.name,
            keys.text,
            span.start.saturating_sub(shift),
            span.end.saturating_sub(shift),
        ),
    };
    LoadError::Table(FileError::new(vec![Problem::new(message, "", excerpt)], 0))
}
