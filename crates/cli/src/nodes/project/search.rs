//! Finds the project file for a command line that names none.
//!
//! The file can start commands, and other users can write to directories such as `/tmp`. So the search reads
//! the nearest file only if all of this holds:
//!
//! - It is in the directory in which the search begins, or above it in the same repository.
//! - If it is above, it belongs to the user or to the owner of that directory. The second case is a checkout
//!   that a container or a build server has mounted. Git has a similar rule since CVE-2022-24765.
//! - The same goes for a file in that directory itself, if it is sticky and writable for all, like `/tmp`.
//!
//! A file with a nearly right name ends the search too, unless the right one is next to it.

use super::{NAME, near_miss};
use std::path::{Path, PathBuf};

/// A directory with one of these entries is the root of a repository.
const ROOT_MARKS: [&str; 3] = [".git", ".hg", ".jj"];

/// The project file that is nearest to a directory.
#[derive(Debug)]
pub(super) enum Nearest {
    /// It may be read.
    Trusted(PathBuf),
    /// It is read only if `--project` names it.
    Unread(Unread),
    /// It would be read if its name were right.
    Misnamed(PathBuf),
}

/// A project file that the search has found and left alone.
#[derive(Debug)]
pub(in crate::nodes) struct Unread {
    pub(super) path: PathBuf,
    pub(super) why: UnreadReason,
}

/// Why a project file is not read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UnreadReason {
    /// It is above a directory that is in no repository.
    NoRepository,
    /// It belongs to another user.
    Stranger,
}

/// Returns the nearest file from a directory upwards. The empty path is the current directory.
pub(super) fn nearest(directory: &Path) -> Option<Nearest> {
    let start = directory.join(".").canonicalize().ok()?;
    let root = start.ancestors().position(is_root);
    let searched = start.ancestors().take(root.map_or(usize::MAX, |root| root + 1));
    let (depth, name) = searched.enumerate().find_map(|(depth, above)| {
        // Another user must not be able to stop all commands with such a file.
        let counts = |name: &String| name == NAME || !is_strangers(&above.join(name), &start, depth);
        Some((depth, name_in(above).filter(counts)?))
    })?;

    let upwards: PathBuf = core::iter::repeat_n("..", depth).collect();
    let path = directory.join(upwards).join(&name);
    let why = if is_strangers(&path, &start, depth) {
        UnreadReason::Stranger
    } else if root.is_none() && depth > 0 {
        UnreadReason::NoRepository
    } else if name == NAME {
        return Some(Nearest::Trusted(path));
    } else {
        return Some(Nearest::Misnamed(path));
    };
    Some(Nearest::Unread(Unread { path, why }))
}

/// Returns the name of the project file in a directory, or else that of a file that was meant to be it.
pub(super) fn name_in(directory: &Path) -> Option<String> {
    if directory.join(NAME).symlink_metadata().is_ok() {
        return Some(NAME.to_string());
    }
    near_miss::find(directory)
}

/// Returns whether a file below the current directory is another user's, and that directory is shared.
pub(super) fn is_strangers_below(file: &Path) -> bool {
    is_strangers(file, Path::new("."), 0)
}

fn is_root(directory: &Path) -> bool {
    ROOT_MARKS.iter().any(|mark| directory.join(mark).symlink_metadata().is_ok())
}

/// Returns whether a file that is `depth` directories above `start` belongs to another user.
#[cfg(unix)]
fn is_strangers(file: &Path, start: &Path, depth: usize) -> bool {
    use std::os::unix::fs::MetadataExt;

    /// The mode of `/tmp`: sticky, and writable for all.
    const SHARED: u32 = 0o1002;

    let Ok(start) = start.metadata() else { return true };
    if depth == 0 && start.mode() & SHARED != SHARED {
        return false;
    }

    // A link decides in which directory the commands run, and its target what they are.
    let trusted = [nix::unistd::geteuid().as_raw(), start.uid()];
    let mut entries = [file.symlink_metadata(), file.metadata()].into_iter().flatten();
    entries.any(|entry| !trusted.contains(&entry.uid()))
}

/// Returns false: the standard library knows no owners of files here.
#[cfg(not(unix))]
const fn is_strangers(_: &Path, _: &Path, _: usize) -> bool {
    false
}
