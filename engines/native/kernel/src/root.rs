//! An unpacked image, which takes the place of the real system. Decides which of its directories are on the
//! disk, so that programs can create files in them.
//!
//! A disk gets those at its start. Adding one later would make all unsynced changes durable, and hide bugs.
//! It does not get all, because each directory slows down the disk, and an image may have many thousands.

use crate::library::Library;
use std::collections::VecDeque;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// The directories of an image that no machine shows, because it has its own.
pub(crate) const REPLACED: [&str; 3] = ["dev", "proc", "sys"];

/// The directories with programs and libraries. Within them, only an empty directory is meant for data.
const PROGRAMS: [&str; 5] = ["usr", "lib", "lib64", "bin", "sbin"];

/// The usual directories of libraries.
const LIBRARIES: [&str; 7] = [
    "usr/local/lib",
    "usr/lib/x86_64-linux-gnu",
    "lib/x86_64-linux-gnu",
    "usr/lib64",
    "lib64",
    "usr/lib",
    "lib",
];

/// The most empty directories that a disk gets, and the most others.
const DIRECTORIES_MAX: usize = 500;

/// The most names that are searched for those.
const NAMES_MAX: usize = 200_000;

/// The real directory that a machine sees at `/`.
#[derive(Debug)]
pub struct Root {
    /// Its absolute real path, without links.
    pub real: PathBuf,
    /// The relative paths of the directories that a disk gets. They pass no link.
    pub(crate) directories: Vec<PathBuf>,
}

impl Root {
    /// Searches an image level by level. It skips what it cannot read: a run that needs that has no verdict.
    #[must_use]
    pub fn read(real: PathBuf, library: &Library) -> Self {
        let mut empty = Vec::new();
        let mut others = Vec::new();
        let mut waiting = VecDeque::from([PathBuf::new()]);
        let mut names_left = NAMES_MAX;

        while let Some(directory) = waiting.pop_front() {
            let Ok(names) = library.names(&real.join(&directory)) else { continue };
            for name in names.iter().take(names_left) {
                let path = directory.join(OsStr::from_bytes(name));
                let is_directory = real.join(&path).symlink_metadata().is_ok_and(|status| status.is_dir());
                if is_directory && !is_within(&path, &REPLACED) {
                    waiting.push_back(path);
                }
            }
            names_left = names_left.saturating_sub(names.len());

            if names.is_empty() {
                empty.push(directory);
            } else if !is_within(&directory, &PROGRAMS) {
                others.push(directory);
            }
        }

        empty.truncate(DIRECTORIES_MAX);
        others.truncate(DIRECTORIES_MAX);
        Self { real, directories: [others, empty].concat() }
    }

    /// Returns the real folders in which gdb finds its libraries.
    pub(crate) fn folders_for_gdb(&self) -> Vec<PathBuf> {
        let existing = LIBRARIES.iter().filter_map(|path| self.real.join(path).canonicalize().ok());
        existing.filter(|folder| folder.starts_with(&self.real)).collect()
    }
}

fn is_within(path: &Path, directories: &[&str]) -> bool {
    directories.iter().any(|directory| path.starts_with(directory))
}
