//! Writes and checks the copies of the files in an inventory. Each is named by its hash.

use seaworthy_kernel::{Inventory, Library, RealStatus};
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

/// The most bytes of all files of a server.
const TOTAL_MAX: u64 = 8 << 30;

/// Keeps two threads from writing the same copy.
static WRITER: Mutex<()> = Mutex::new(());

/// A real file that a run has opened.
struct Original<'a> {
    path: &'a Path,
    status: &'a RealStatus,
    hash: u64,
}

/// Returns the opened files of an inventory, unless they exceed a limit.
fn originals(inventory: &Inventory) -> io::Result<Vec<Original<'_>>> {
    let mut all = Vec::new();
    for (path, hash) in &inventory.hashes {
        let Some(Some(status)) = inventory.statuses.get(path) else {
            return Err(io::Error::other(format!("{} has a hash, but no status", path.display())));
        };
        if status.size > Library::HASHED_MAX {
            let limit = Library::HASHED_MAX >> 30;
            let path = path.display();
            return Err(io::Error::other(format!("{path} is too large: expected at most {limit} GiB")));
        }
        all.push(Original { path, status, hash: *hash });
    }

    if all.iter().map(|file| file.status.size).sum::<u64>() > TOTAL_MAX {
        let limit = TOTAL_MAX >> 30;
        return Err(io::Error::other(format!(
            "the files are too large: expected at most {limit} GiB in all"
        )));
    }
    Ok(all)
}

impl Original<'_> {
    /// Checks that a file has these contents. A link does not count, because it could lead anywhere.
    fn check(&self, copy: &Path) -> io::Result<()> {
        let status = copy.symlink_metadata()?;
        if !status.is_file() {
            return Err(io::Error::other("it is not a regular file"));
        }
        if status.len() != self.status.size || Library::hash_of(copy)? != self.hash {
            return Err(io::Error::other("its contents have changed"));
        }
        Ok(())
    }

    /// Makes a copy that is not executable, and that stays private if the original is.
    fn copy(&self, library: &Library, copy: &Path) -> io::Result<()> {
        let temporary = copy.with_extension(format!("{}.tmp", std::process::id()));
        let mode = if self.status.is_public { 0o644 } else { 0o600 };
        // A killed process with the same id may have left one behind.
        let _ = fs::remove_file(&temporary);

        let write = || {
            let mut file = File::options().write(true).create_new(true).mode(mode).open(&temporary)?;
            io::copy(&mut library.open(self.path, self.status)?, &mut file)?;
            self.check(&temporary)?;
            fs::rename(&temporary, copy)
        };
        write().inspect_err(|_| drop(fs::remove_file(&temporary)))
    }
}

/// Adds the copies that a folder lacks, and replaces the damaged ones.
pub(super) fn write(inventory: &Inventory, library: &Library, folder: &Path) -> io::Result<()> {
    let originals = originals(inventory)?;
    let _writer = WRITER.lock().unwrap_or_else(PoisonError::into_inner);
    fs::create_dir_all(folder).map_err(|error| {
        io::Error::other(format!("cannot create the folder {}: {error}", folder.display()))
    })?;

    for original in originals {
        let copy = Inventory::copy_in(folder, original.hash);
        if original.check(&copy).is_err() {
            let failed = |error| format!("cannot store {}: {error}", original.path.display());
            original.copy(library, &copy).map_err(|error| io::Error::other(failed(error)))?;
        }
    }
    Ok(())
}

/// Checks that a folder has an intact copy of each file.
pub(super) fn check(inventory: &Inventory, folder: &Path) -> io::Result<()> {
    for original in originals(inventory)? {
        let copy = Inventory::copy_in(folder, original.hash);
        let defect = match original.check(&copy) {
            Ok(()) => continue,
            Err(error) if error.kind() == ErrorKind::NotFound => "is missing".to_string(),
            Err(error) => format!("cannot be used: {error}"),
        };
        return Err(io::Error::other(format!(
            "{}, the stored copy of {}, {defect}; copy the whole folder of the capsule again",
            copy.display(),
            original.path.display()
        )));
    }
    Ok(())
}
