//! The server configuration keys for a Linux program. Paths are as the user has written them.

use super::Template;
use crate::commands::{CommandRule, Occasion};
use seaworthy_linux::FileOptions;
use seaworthy_node::ServerOffer;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The keys that require a `program`.
#[derive(Clone, Debug, Default)]
pub struct NativeConfig {
    /// The path or the name of the server.
    pub program: Template,
    /// The commands that prepare a new disk. Their arguments are templates.
    pub before: Vec<Command>,
    /// The commands that run next to the server.
    pub operator: Vec<OperatorCommand>,
    /// What the server and those commands may read.
    pub folders: Vec<Folder>,
    /// The client, unless it is a Go package. Its arguments are no templates.
    pub client: Option<Command>,
    /// What the client may read.
    pub client_folders: Vec<Folder>,
    /// The unpacked image that the nodes see in place of the real system.
    pub root: Option<Template>,
    /// The same for the clients.
    pub client_root: Option<Template>,
    /// The virtual environment of a client in Python.
    pub client_venv: Option<Template>,
    /// The absolute path on the machine at which the server and its commands start, in place of `/`.
    pub working_directory: Option<String>,
    /// The user of the server and its commands: a name or an id, perhaps with `:` and a group.
    pub user: Option<Template>,
    /// The modes of the configuration files, and which of them are on the disk.
    pub file_options: FileOptions,
    /// A node's memory limit in bytes, if one is configured.
    pub memory: Option<u64>,
    /// Whether a dead thread only gives a warning, because the server catches its panics on purpose.
    pub catches_panics: bool,
    /// The text of the whole server configuration. Without it, the server's files cannot be stored.
    pub text: Option<ConfigText>,
}

/// A server configuration as it was written, so that another machine can read it again.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ConfigText {
    /// The name in `[node.NAME]`.
    pub name: String,
    /// The text of the project file, if there is one.
    pub project: Option<String>,
    /// The keys that a Rust test has set, in TOML.
    pub keys: String,
    /// Whether that test is the client.
    pub has_test_client: bool,
}

/// A client that the server configuration does not name: a built Go package or a test program.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BuiltClient {
    /// The real path of its program.
    pub program: PathBuf,
    /// The words after that.
    pub arguments: Vec<String>,
}

/// A program with its arguments.
#[derive(Clone, Debug, Default)]
pub struct Command {
    /// Its path or its name.
    pub program: Template,
    /// The words after that.
    pub arguments: Vec<Template>,
}

/// A hook: a command under the key `operator`.
#[derive(Clone, Debug)]
pub struct OperatorCommand {
    /// What runs. Its arguments are templates.
    pub run: Command,
    /// When it runs, and what its end means.
    pub rule: CommandRule,
}

impl OperatorCommand {
    /// Returns whether it adds or removes a node.
    pub(super) fn has_subject(&self) -> bool {
        let Occasion::Administer(name) = &self.rule.occasion else { return false };
        ServerOffer::MEMBERSHIP.contains(&name.as_str())
    }
}

/// A real file or folder that a machine may read.
#[derive(Clone, Debug, Default)]
pub struct Folder {
    /// Its absolute path on the machine, if one is configured.
    pub path: Option<String>,
    /// Its real path.
    pub real: Template,
}

impl Folder {
    /// Checks a path that the user has chosen on the machine.
    ///
    /// # Errors
    ///
    /// If it is not absolute, or has a part that is no plain name.
    pub fn check_path(path: &str) -> Result<(), &'static str> {
        let is_name = |name: &str| !matches!(name, "" | "." | "..") && !name.contains(['\0', '{']);
        let is_valid = path.strip_prefix('/').is_some_and(|rest| rest.split('/').all(is_name));
        is_valid.then_some(()).ok_or("expected an absolute path on the machine, such as \"/opt/kafka\"")
    }
}
