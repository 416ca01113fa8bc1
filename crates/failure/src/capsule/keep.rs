//! Writes capsules to a directory.

use super::Capsule;
use core::fmt;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// A file or directory could not be written.
#[derive(Debug)]
pub struct KeepError {
    /// The path.
    pub path: PathBuf,
    /// The reason.
    pub error: io::Error,
}

impl fmt::Display for KeepError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.path.display(), self.error)
    }
}

impl core::error::Error for KeepError {}

/// Writes a capsule to a directory, which is created if needed. [`Capsule::file_name`] is its name.
///
/// # Errors
///
/// If the directory cannot be written.
pub fn keep(folder: &Path, capsule: &Capsule) -> Result<PathBuf, KeepError> {
    write(folder, &capsule.file_name(), &capsule.to_json())
}

/// Writes a file to a directory, which is created if needed.
pub fn write(folder: &Path, name: &str, text: &str) -> Result<PathBuf, KeepError> {
    let failed = |path: &Path| {
        let path = path.to_path_buf();
        move |error| KeepError { path, error }
    };
    std::fs::create_dir_all(folder).map_err(failed(folder))?;
    let path = folder.join(name);
    replace(&path, text).map_err(failed(&path))?;
    Ok(path)
}

/// Replaces a file atomically. Follows links, keeps permissions, and writes directly to devices and pipes.
pub fn replace(path: &Path, text: &str) -> io::Result<()> {
    let path = target(path);
    let there = std::fs::metadata(&path).ok();
    if there.as_ref().is_some_and(|there| !there.is_file()) {
        return std::fs::OpenOptions::new().write(true).open(&path)?.write_all(text.as_bytes());
    }
    if there.as_ref().is_some_and(|there| there.permissions().readonly()) {
        return Err(io::Error::new(io::ErrorKind::PermissionDenied, "the file is read-only"));
    }

    let (temporary, mut file) = match create_temporary(&path) {
        // The directory is protected, but the file is not.
        Err(error) if there.is_some() && error.kind() == io::ErrorKind::PermissionDenied => {
            return std::fs::write(&path, text);
        }
        created => created?,
    };

    let write = || {
        file.write_all(text.as_bytes())?;
        if let Some(there) = there {
            file.set_permissions(there.permissions())?;
        }
        file.sync_all()?;
        std::fs::rename(&temporary, &path)
    };
    let written = write();
    if written.is_err() {
        // The error of the write is the one to report.
        let _ = std::fs::remove_file(&temporary);
    }
    written
}

/// Returns the file that `path` leads to, which may not exist yet.
pub fn target(path: &Path) -> PathBuf {
    let mut path = path.to_path_buf();
    for _ in 0..LINKS_MAX {
        match (std::fs::canonicalize(&path), std::fs::read_link(&path)) {
            (Ok(target), _) => return target,
            (Err(_), Ok(link)) => path = path.with_file_name(link),
            (Err(_), Err(_)) => break,
        }
    }
    path
}

/// The most links to follow to a file that does not exist: they may form a circle.
const LINKS_MAX: usize = 40;

/// The most temporary names to try: killed programs may have left files behind.
const TEMPORARY_MAX: u32 = 100;

/// How many characters of the file's name go into the temporary name. Each has up to four bytes.
const NAME_MAX: usize = 60;

/// Creates a temporary file in the same directory without touching existing files.
fn create_temporary(path: &Path) -> io::Result<(PathBuf, std::fs::File)> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    // The name may have the maximum length already, so shorten it before appending the suffix.
    let name: String = name.chars().take(NAME_MAX).collect();

    let mut number = 0;
    loop {
        let end = if number == 0 { ".tmp".to_string() } else { format!(".{number}.tmp") };
        let temporary = path.with_file_name(format!("{name}{end}"));
        match std::fs::File::create_new(&temporary) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists && number < TEMPORARY_MAX => {
                number += 1
            }
            Ok(file) => return Ok((temporary, file)),
            Err(error) => {
                let what = format!("cannot create the temporary file {}: {error}", temporary.display());
                return Err(io::Error::new(error.kind(), what));
            }
        }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::replace;

    #[test]
    fn a_link_to_a_missing_file_remains_a_link() {
        let folder = std::env::temp_dir().join(format!("seaworthy-links-{}", std::process::id()));
        std::fs::create_dir_all(folder.join("there")).expect("the folder can be made");
        let first = folder.join("first");
        let second = folder.join("there/second");
        std::os::unix::fs::symlink("there/second", &first).expect("links can be made");
        std::os::unix::fs::symlink("file", &second).expect("links can be made");
        replace(&first, "text").expect("the file can be written");
        assert!(first.is_symlink() && second.is_symlink());
        assert_eq!(std::fs::read_to_string(folder.join("there/file")).expect("it was written"), "text");
        std::fs::remove_dir_all(folder).expect("it is there");
    }
}
