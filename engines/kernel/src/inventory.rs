//! What machines have read of the real machine, in a form that can take its place on another one.
//!
//! The paths in an inventory are only keys. The contents of a file are in a copy that is named by its hash,
//! so no path of an inventory is ever opened.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The most links between the name of a library and its file.
const LINKS_MAX: usize = 8;

/// The type of a real file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RealKind {
    /// A regular file.
    Regular,
    /// A directory.
    Directory,
    /// A symbolic link with its target.
    Link(PathBuf),
}

/// What we use of the status of a real file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RealStatus {
    /// Its type.
    pub kind: RealKind,
    /// Its size in bytes.
    pub size: u64,
    /// The time of its last change, in nanoseconds since 1970.
    pub modified: i64,
    /// Whether any user may execute it.
    pub is_executable: bool,
    /// Whether all users may read it.
    pub is_public: bool,
}

/// The answers that a [`Library`](crate::Library) has got from the real machine, by real path.
#[derive(Debug, Default)]
pub struct Inventory {
    /// The status of each path that was looked up, or `None` if it was missing.
    pub statuses: BTreeMap<PathBuf, Option<RealStatus>>,
    /// The names in each directory that was listed, in ascending order.
    pub listings: BTreeMap<PathBuf, Arc<[Vec<u8>]>>,
    /// The hash of each file that was opened.
    pub hashes: BTreeMap<PathBuf, u64>,
}

impl Inventory {
    /// Returns the path of the copy with this hash in a folder.
    #[must_use]
    pub fn copy_in(folder: &Path, hash: u64) -> PathBuf {
        folder.join(format!("{hash:016x}"))
    }
}

/// An inventory with the folder of its copies.
#[derive(Debug)]
pub(crate) struct StoredFiles {
    pub(crate) inventory: Inventory,
    pub(crate) folder: PathBuf,
}

fn not_stored() -> io::Error {
    io::Error::other("it is not among the stored files, because the recorded runs did not need it")
}

impl StoredFiles {
    pub(crate) fn status(&self, path: &Path) -> io::Result<Option<RealStatus>> {
        if let Some(status) = self.inventory.statuses.get(path) {
            return Ok(status.clone());
        }

        let (directory, name) = path.parent().zip(path.file_name()).ok_or_else(not_stored)?;
        let exists = self.names(directory)?.iter().any(|listed| listed == name.as_bytes());
        if exists { Err(not_stored()) } else { Ok(None) }
    }

    pub(crate) fn names(&self, path: &Path) -> io::Result<Arc<[Vec<u8>]>> {
        self.inventory.listings.get(path).cloned().ok_or_else(not_stored)
    }

    pub(crate) fn hash(&self, path: &Path) -> io::Result<u64> {
        self.inventory.hashes.get(path).copied().ok_or_else(not_stored)
    }

    pub(crate) fn copy_of(&self, path: &Path) -> io::Result<PathBuf> {
        Ok(Inventory::copy_in(&self.folder, self.hash(path)?))
    }

    /// Returns each copy under the names of its file and of the links to it, because gdb finds libraries by
    /// name. Among files with one name, a copy that is `mapped` wins.
    pub(crate) fn copies_by_name(&self, mapped: &[&PathBuf]) -> Vec<(OsString, PathBuf)> {
        let mut copies = BTreeMap::new();
        for (path, hash) in &self.inventory.hashes {
            let copy = Inventory::copy_in(&self.folder, *hash);
            if mapped.contains(&&copy) || !copies.contains_key(&path.file_name()) {
                copies.insert(path.file_name(), copy);
            }
        }

        for _ in 0..LINKS_MAX {
            for (path, status) in &self.inventory.statuses {
                if let Some(RealStatus { kind: RealKind::Link(target), .. }) = status
                    && let Some(copy) = copies.get(&target.file_name()).cloned()
                    && (mapped.contains(&&copy) || !copies.contains_key(&path.file_name()))
                {
                    copies.insert(path.file_name(), copy);
                }
            }
        }
        copies.into_iter().filter_map(|(name, copy)| Some((name?.into(), copy))).collect()
    }
}
