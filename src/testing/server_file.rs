//! Describes a configuration file of a server for a test.

use super::server_values::{add_entry, set};
use seaworthy_scenario::project::forms::Entries;
use seaworthy_scenario::project::keys::{File, FileOptions};
use seaworthy_scenario::project::place::Located;
use seaworthy_scenario::project::scalars::Mode;

/// A configuration file of a [`Server`](super::Server) that has a mode, or is writable.
///
/// ```
/// # use seaworthy::prelude::*;
/// let settings = ServerFile::new("/data/store.conf", "id = {{ id }}").mode(0o600).writable(true);
/// let server = Server::new("target/debug/store").file(settings);
/// ```
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[must_use = "pass it to `Server::file`"]
pub struct ServerFile {
    path: String,
    text: String,
    mode: Option<u32>,
    is_writable: bool,
}

impl ServerFile {
    /// Describes a read-only file by its path on the machine, and the template of its contents.
    pub fn new(path: &str, text: &str) -> Self {
        Self { path: path.into(), text: text.into(), mode: None, is_writable: false }
    }

    /// Sets its permissions, such as `0o600`. The default is `0o755`.
    pub fn mode(self, mode: u32) -> Self {
        Self { mode: Some(mode), ..self }
    }

    /// Says whether it is written to each new disk, where the server can change it.
    pub fn writable(self, is_writable: bool) -> Self {
        Self { is_writable, ..self }
    }

    /// Adds it to the key `files`.
    #[track_caller]
    pub(super) fn add_to(self, files: &mut Option<Located<Entries<File>>>) {
        let mut options = FileOptions { text: set(self.text), mode: None, writable: set(self.is_writable) };
        if let Some(mode) = self.mode {
            options.mode = set(Mode(mode));
        }
        add_entry(files, &self.path, File::Options(options));
    }
}
