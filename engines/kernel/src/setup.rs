//! What a machine starts with.

use crate::identity::{Account, USER};
use crate::library::Library;
use crate::root::Root;
use seaworthy_linux::FileOptions;
use seaworthy_linux::coverage::FunctionCoverage;
use sim_core::Span;
use std::path::PathBuf;
use std::sync::Arc;

/// A machine and its first program.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The path of the program on the machine, and then its arguments.
    pub command: Vec<String>,
    /// The working directory of that program, in place of `/`.
    pub directory: Option<String>,
    /// A directory that the machine creates if it is missing.
    pub provided_directory: Option<String>,
    /// The image that the machine sees in place of the real system.
    pub root: Option<Arc<Root>>,
    /// The ids of the user and the group of its programs, in place of 1000.
    pub user: Option<[u32; 2]>,
    /// Whether the machine writes `/etc/hosts` and the like again, as a container runtime does at each start.
    pub renews_host_files: bool,
    /// Whether the machine leads the output of the SDKs of Antithesis to `/dev/assertions`.
    pub takes_assertions: bool,
    /// The name and the value of each environment variable. The machine adds only those for assertions.
    pub environment: Vec<(String, String)>,
    /// The path and the contents of files that are not on the disk, and can only be read or run. A relative
    /// path begins at `/`.
    pub files: Vec<(String, String)>,
    /// The same for files that are no text, and cannot be run.
    pub data_files: Vec<(String, Arc<[u8]>)>,
    /// The options of the [files](Self::files).
    pub file_options: FileOptions,
    /// The real files and folders that programs may read, besides the system's programs and libraries.
    pub mounts: Vec<Mount>,
    /// The number of the machine, which gives it its name and its address: 0 is `node0` at 10.0.0.1.
    pub machine: u16,
    /// The number of machines whose names it knows.
    pub nodes: u16,
    /// The host names of the first machines. Each still answers to its name with a number too.
    pub host_names: Vec<String>,
    /// Whether the first program reads [`Kernel::add_input`](crate::Kernel::add_input), and not `/dev/null`.
    /// Its standard output then has its answers, and a write to that takes time like any other call.
    pub has_input: bool,
    /// The most bytes of memory that its processes may write.
    pub memory_max: u64,
    /// The most real processor time that a thread may take between two system calls. A loop that takes longer
    /// counts as a busy wait.
    pub computation_max: Span,
    /// The least timeout of a thread that only polls.
    pub poll_interval: Span,
    /// Whether the first program begins with only one of the cores, as under `taskset`.
    pub has_one_core: bool,
    /// Whether `cpuid` is trapped if the processor can do that. Otherwise it is patched in all files.
    pub traps_cpuid: bool,
    /// The real files that earlier machines have read.
    pub library: Arc<Library>,
    /// Collects which functions of one program run. That changes nothing in the run.
    pub coverage: Option<Arc<FunctionCoverage>>,
}

impl Setup {
    /// The default of [`Self::memory_max`].
    pub const MEMORY_MAX: u64 = 2 << 30;

    /// The default of [`Self::computation_max`].
    pub const COMPUTATION_MAX: Span = Span::from_secs(20);

    /// Returns the only machine of a network, which runs a command without any environment.
    #[must_use]
    pub fn new(command: Vec<String>, library: Arc<Library>) -> Self {
        Self {
            command,
            directory: None,
            provided_directory: None,
            root: None,
            user: None,
            renews_host_files: false,
            takes_assertions: false,
            environment: Vec::new(),
            files: Vec::new(),
            data_files: Vec::new(),
            file_options: Default::default(),
            mounts: Vec::new(),
            machine: 0,
            nodes: 1,
            host_names: Vec::new(),
            has_input: false,
            memory_max: Self::MEMORY_MAX,
            computation_max: Self::COMPUTATION_MAX,
            poll_interval: Span::ZERO,
            has_one_core: false,
            traps_cpuid: true,
            library,
            coverage: None,
        }
    }

    /// Returns the account of a process without a parent.
    pub(crate) fn account(&self) -> Account {
        match self.user {
            Some([user, group]) => Account { user: user.into(), group: group.into(), may_switch: user == 0 },
            // The entry script of an image may expect to be `root`, and switch to the user of the server.
            None => Account { user: USER, group: USER, may_switch: self.root.is_some() },
        }
    }

    /// Returns the names of a machine, with its host name first.
    pub(crate) fn names_of(&self, machine: u16) -> Vec<String> {
        let mut names = Vec::from_iter(self.host_names.get(usize::from(machine)).cloned());
        names.push(format!("node{machine}"));
        names.dedup();
        names
    }

    /// Returns the permissions of one of the [files](Self::files).
    pub(crate) fn mode_of(&self, path: &str) -> u16 {
        self.file_options.modes.iter().find(|(other, _)| other == path).map_or(0o755, |(_, mode)| *mode)
    }
}

/// A real file or folder that a machine can read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mount {
    /// Its absolute path on the machine. The program never learns the real one, so that a run does not depend
    /// on where a project lies.
    pub path: String,
    /// Its absolute real path.
    pub real: PathBuf,
}

impl Mount {
    /// The name that no folder of a mount shows: Python's cache. A run must not depend on whether the user
    /// has run a script before.
    pub const HIDDEN: &str = "__pycache__";
}
