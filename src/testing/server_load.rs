//! Loads the server of a Rust test from a project file, from the keys that the test sets, or from both.

use core::fmt;
use core::ops::Range;
use seaworthy_native::load_program;
use seaworthy_node::Implementation;
use seaworthy_server::config::values::SpannedError;
use seaworthy_server::config::{config_of, shifted_keys};
use seaworthy_server::{BuiltClient, ConfigText, ServerError};
use seaworthy_text::diagnostics::{Excerpt, FileError, Problem};
use seaworthy_text::escaped;
use std::path::Path;

/// The width of an error in columns.
const WIDTH: usize = 100;

/// A text in TOML.
#[derive(Clone, Copy, Debug)]
pub(super) struct Source<'a> {
    /// What errors call it.
    pub(super) name: &'a str,
    /// Its content.
    pub(super) text: &'a str,
}

/// Why the server of a test cannot be loaded.
#[derive(Debug)]
pub(super) enum LoadError {
    /// A line of the project file is wrong, or a key that the test sets.
    Config(FileError),
    /// The node with this name is a `server` in Go.
    NeedsGoEngine(String),
    /// The server or its client fails, and no line is to blame.
    Server(ServerError),
}

impl fmt::Display for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Config(error) => f.write_str(error.render(false, WIDTH).trim_end()),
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
pub(super) fn load_named(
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

    let server = config_of(&config).map_err(located)?;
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
    LoadError::Config(FileError::new(vec![Problem::new(message, "", excerpt)], 0))
}
