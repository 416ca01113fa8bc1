//! What the records say about the files of a program.

use crate::CrashPoint;
use crate::disk::tree::Survival;
use crate::program::site::Frame;
use serde::{Deserialize, Serialize};

/// A storage operation on a file or a directory of a program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileOperation {
    /// Its number, which `crash_at` takes.
    pub number: u64,
    /// What it does.
    pub action: FileAction,
    /// The path of the file.
    pub path: String,
    /// The line that asked for it, if that is in the program's own code.
    pub at: Option<Frame>,
    /// The crash point, if a kill or a power loss hits it. Only the record of its beginning has this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub crash: Option<CrashPoint>,
}

impl FileOperation {
    /// Returns an operation without a source line, at which no crash happens.
    #[must_use]
    pub fn new(number: u64, action: FileAction, path: impl Into<String>) -> Self {
        Self { number, action, path: path.into(), at: None, crash: None }
    }

    /// Returns whether it removes or renames its path, which therefore comes back if a crash undoes it.
    #[must_use]
    pub const fn takes_name_away(&self) -> bool {
        matches!(self.action, FileAction::Remove | FileAction::Rename(_))
    }

    /// Returns whether its file is a pid file or a socket by its name, and so means nothing after a restart.
    #[must_use]
    pub fn is_on_process_file(&self) -> bool {
        let end = self.path.rsplit(['/', '.']).next().unwrap_or_default();
        ["pid", "pidfile", "sock", "socket"].contains(&end)
    }

    /// Returns whether its file has the name or the extension of a lock file.
    #[must_use]
    pub fn is_on_lock_file(&self) -> bool {
        let end = self.path.rsplit(['/', '.']).next().unwrap_or_default();
        ["lock", "lck", "lockfile"].iter().any(|name| name.eq_ignore_ascii_case(end))
    }
}

/// What a [`FileOperation`] does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FileAction {
    /// Creates the file.
    Create,
    /// Creates the directory.
    MakeDirectory,
    /// Writes to the file.
    Write {
        /// The position of the first byte.
        offset: u64,
        /// The number of bytes.
        bytes: u64,
    },
    /// Sets its size.
    Resize(u64),
    /// Moves it to this path.
    Rename(String),
    /// Gives it this path too.
    Link(String),
    /// Removes it.
    Remove,
    /// Syncs it.
    Sync,
    /// Reserves room for this many bytes.
    Allocate(u64),
}

/// An operation that was not durable when its node crashed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnsyncedOperation {
    /// The operation.
    pub operation: FileOperation,
    /// What is left of it.
    pub survival: Survival,
    /// Why it was not durable.
    pub why: Unsynced,
    /// What would have prevented its loss on ext4, besides the order of the journal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub safeguard: Option<Safeguard>,
    /// Whether it directly follows the event `commit`. It then stores only the commit index or the state
    /// machine, and neither needs to be durable.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub is_optional: bool,
}

impl UnsyncedOperation {
    /// The number of operations that the record of a crash lists without a gap. After those, it has only the
    /// first loss that each further [`Safeguard`] would have prevented.
    pub const LISTED_MAX: usize = 32;

    /// Returns an operation that is not optional, and that no safeguard protects.
    #[must_use]
    pub const fn new(operation: FileOperation, survival: Survival, why: Unsynced) -> Self {
        Self { operation, survival, why, safeguard: None, is_optional: false }
    }
}

/// A way in which ext4, with its default options, keeps more than the simulated disk with an ordered journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Safeguard {
    /// With `auto_da_alloc`, a rename that replaces a file first writes the new file back.
    FlushOnRename,
    /// With `auto_da_alloc`, closing a file that was truncated to zero writes it back. XFS does that too.
    FlushOnClose,
    /// The journal is committed every 5 s.
    PeriodicCommit,
    /// A file grows only with its data, so a lost append leaves no zeros.
    DataBeforeSize,
}

/// Why an operation was not durable at a crash. Only the last three are suspect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Unsynced {
    /// Its sync had not ended.
    DuringSync,
    /// The program had not come to its sync.
    BeforeSync,
    /// Its sync had not ended, and the program had sent a message before it began.
    LateSync,
    /// The program had gone on without a sync, and sent a message.
    NoSync,
    /// The program was killed before a sync, and has started again with what it had written.
    AfterKill,
}

/// A file that a crash has lost or damaged, and that the program has wanted since.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WantedFile {
    /// Its path now.
    pub path: String,
    /// What the program has done.
    pub lookup: Lookup,
    /// The operation that the crash has lost or torn.
    pub loss: UnsyncedOperation,
}

/// How a program comes upon a [`WantedFile`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Lookup {
    /// It reads or maps the file.
    Read,
    /// It looks for the path, and finds nothing.
    Missing,
    /// It lists the directory that lacks the file.
    Listing,
    /// It finds a path that it had removed or renamed, in a listing or by its name.
    Leftover,
}
