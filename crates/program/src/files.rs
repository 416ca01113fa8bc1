//! What the records say about the files of a program.

use crate::site::Frame;
use serde::{Deserialize, Serialize};
use sim_core::disk::tree::Survival;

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
}

impl FileOperation {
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
}
