//! What every machine of one kind has: its programs, its real files, its environment and its limits.

use seaworthy_kernel::{Library, Mount, Root, Setup};
use seaworthy_linux::FileOptions;
use seaworthy_server::{Launch, Layout, NativeConfig};
use serde::{Deserialize, Serialize};
use sim_core::record::{Command, CommandKind};
use sim_core::small_map::SmallMap;
use std::sync::Arc;

/// The directory in which a machine sees the real files named in the server configuration.
pub(crate) const NAMED: &str = "/opt";

/// The directories with the system's programs, in the order of `PATH`.
pub(crate) const SYSTEM_PATH: [&str; 6] =
    ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/// The variables of every machine, besides the paths for programs and libraries. Python would otherwise fill
/// the disk with its caches.
const ENVIRONMENT: [(&str, &str); 5] =
    [("HOME", "/"), ("LANG", "C.UTF-8"), ("PYTHONDONTWRITEBYTECODE", "1"), ("TZ", "UTC"), ("USER", "user")];

/// The user named in the server configuration.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct User {
    /// Its id, and that of its group.
    pub(crate) ids: [u32; 2],
    pub(crate) name: String,
    pub(crate) home: String,
}

/// The machines of the nodes, or those of the clients.
#[derive(Clone, Debug)]
pub(crate) struct Installation {
    pub(crate) mounts: Vec<Mount>,
    pub(crate) root: Option<Arc<Root>>,
    pub(crate) user: Option<User>,
    pub(crate) working_directory: Option<String>,
    pub(crate) file_options: FileOptions,
    /// The directory with the packages of a virtual environment.
    pub(crate) python_path: Option<String>,
    pub(crate) memory_max: u64,
    pub(crate) traps_cpuid: bool,
    pub(crate) library: Arc<Library>,
}

/// The number of a machine, and the nodes whose names it knows.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Position<'a> {
    pub(crate) machine: u16,
    pub(crate) cluster: Option<&'a Layout>,
}

impl Position<'_> {
    /// That of the only machine of a trial.
    pub(crate) const ALONE: Self = Self { machine: 0, cluster: None };
}

/// Returns what an observer sees of the command that a machine starts.
pub(crate) fn command_of<'a>(setup: &'a Setup, kind: CommandKind<'a>) -> Command<'a> {
    Command {
        kind,
        words: &setup.command,
        directory: setup.directory.as_deref(),
        environment: &setup.environment,
        files: &setup.files,
        ..Command::default()
    }
}

impl Installation {
    /// Adds what the server configuration says about the machine of a node.
    pub(crate) fn for_node(self, native: &NativeConfig) -> Self {
        Self {
            working_directory: native.working_directory.clone(),
            file_options: native.file_options.clone(),
            memory_max: native.memory.unwrap_or(self.memory_max),
            ..self
        }
    }

    /// Does the same for the machine of a client.
    pub(crate) fn for_client(self, native: &NativeConfig) -> Self {
        Self { memory_max: native.memory.unwrap_or(0).max(self.memory_max), ..self }
    }

    /// Returns a machine that runs a program with the environment and the files of `launch`.
    pub(crate) fn setup(
        &self,
        program: &str,
        arguments: &[String],
        launch: &Launch,
        at: Position<'_>,
    ) -> Setup {
        let mut environment = SmallMap::from(ENVIRONMENT.map(|(name, value)| (name.into(), value.into())));
        environment.insert("PATH".to_string(), format!("{NAMED}:{}", SYSTEM_PATH.join(":")));
        environment.insert("LD_LIBRARY_PATH".to_string(), format!("{NAMED}:{NAMED}/lib"));
        environment.extend(self.python_path.clone().map(|path| ("PYTHONPATH".to_string(), path)));
        if let Some(User { name, home, .. }) = self.user.clone() {
            environment.extend([("USER".to_string(), name), ("HOME".to_string(), home)]);
        }
        environment.extend(launch.environment.iter().cloned());

        let command = [&[program.to_string()], arguments].concat();
        Setup {
            environment: environment.into_iter().collect(),
            files: launch.files.clone(),
            file_options: self.file_options.clone(),
            mounts: self.mounts.clone(),
            root: self.root.clone(),
            user: self.user.as_ref().map(|user| user.ids),
            // Only a new disk has commands in `before`, and the server must see their edits.
            renews_host_files: launch.before.is_empty(),
            directory: self.working_directory.clone(),
            provided_directory: self.working_directory.clone(),
            machine: at.machine,
            nodes: at.cluster.map_or(1, Layout::count),
            host_names: at.cluster.map(Layout::hosts).unwrap_or_default(),
            memory_max: self.memory_max,
            traps_cpuid: self.traps_cpuid,
            ..Setup::new(command, self.library.clone())
        }
    }
}
