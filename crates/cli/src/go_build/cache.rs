//! The cache of compiled packages: one private directory of files that appear completely or not at all.
//!
//! Any file may be removed at any time. Some hold machine code, so only files that no other user can have
//! written are opened. Each ends with a checksum, and a damaged one counts as missing. The directory may also
//! have files of others, which stay.
//!
//! A build (`.wasm`) is named after the directory of its package, and its machine code (`.code`) after the
//! bytes of the build. So a copy of a package in another directory is built again, but not compiled again. A
//! client for Linux (`.elf`) is named after its bytes.

#![expect(clippy::disallowed_types, reason = "the ages of files decide only what is compiled again")]

use crate::go_build::errors::BuildError;
use sha2::{Digest, Sha256};
use sim_core::order::sort;
use std::fs::{self, File, Metadata};
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use tempfile::{NamedTempFile, TempDir};

/// The size in bytes above which the least recently used files are removed.
pub const SIZE_MAX: u64 = 4 << 30;

/// The variable of the environment that moves the cache.
const VARIABLE: &str = "SEAWORTHY_CACHE";

/// What the names of temporary files and directories begin with.
const TEMPORARY: &str = "seaworthy-temporary-";

/// The age at which they are taken for the remains of a process that was killed.
const TEMPORARY_AGE_MAX: Duration = Duration::from_secs(6 * 3600);

/// Returns a name that stands for all these inputs.
pub fn name(inputs: &[&[u8]]) -> String {
    let mut digest = Sha256::new();
    for input in inputs {
        digest.update(input.len().to_le_bytes());
        digest.update(input);
    }
    format!("{:x}", digest.finalize())
}

/// Returns whether a file is named as those that the cache stores.
fn is_stored(name: &str) -> bool {
    let digest = [".wasm", ".wasm.json", ".json", ".code", ".elf"]
        .iter()
        .find_map(|end| name.strip_suffix(end))
        .unwrap_or_default();
    digest.len() == 2 * Sha256::output_size() && digest.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Returns the end of a file with these contents. That of a file of zeros is not zero.
fn checksum(contents: &[u8]) -> [u8; 4] {
    (!crc32c::crc32c(contents)).to_le_bytes()
}

/// Returns the directory in which this system keeps the caches of a user.
fn user_caches() -> Option<PathBuf> {
    let named = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let below_home = if cfg!(target_os = "macos") { "Library/Caches" } else { ".cache" };
    named(if cfg!(windows) { "LOCALAPPDATA" } else { "XDG_CACHE_HOME" })
        .or_else(|| Some(std::env::home_dir()?.join(below_home)))
}

/// Returns whether only the owner of `ours` can change a file or directory.
#[cfg(unix)]
fn is_private(file: &Metadata, ours: &Metadata) -> bool {
    use std::os::unix::fs::MetadataExt;
    file.uid() == ours.uid() && file.mode() & 0o022 == 0
}

/// Windows lets no other user into the directory for local data.
#[cfg(not(unix))]
const fn is_private(_: &Metadata, _: &Metadata) -> bool {
    true
}

/// The directory of the cache.
pub struct Cache {
    directory: PathBuf,
    /// Describes a file that this process created, and thus its user.
    ours: Metadata,
}

impl Cache {
    /// Opens the user's cache.
    pub fn open() -> Result<Self, BuildError> {
        let named = std::env::var_os(VARIABLE).filter(|path| !path.is_empty()).map(PathBuf::from);
        let parent = named.or_else(|| Some(user_caches()?.join("seaworthy")));
        let parent = parent.ok_or_else(|| {
            BuildError::Cache(format!("there is no home for a cache: set {VARIABLE} to a directory"))
        })?;
        Self::open_in(&parent).map_err(|error| unusable(&parent.join("go"), &error))
    }

    /// Opens the cache in a directory.
    pub fn open_in(parent: &Path) -> io::Result<Self> {
        let directory = std::path::absolute(parent.join("go"))?;
        let mut builder = fs::DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder.recursive(true).create(&directory)?;
        let ours = tempfile::tempfile_in(&directory)?.metadata()?;
        if !is_private(&directory.metadata()?, &ours) {
            return Err(io::Error::other("another user can write to it"));
        }
        Ok(Self { directory, ours })
    }

    /// Returns the path of a file.
    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.join(name)
    }

    /// Returns a directory for the files of one build.
    pub fn scratch(&self) -> Result<TempDir, BuildError> {
        TempDir::with_prefix_in(TEMPORARY, &self.directory).map_err(|error| self.unusable(&error))
    }

    /// Opens a file that this user stored, and marks it as used. It still ends with its checksum.
    pub fn find(&self, name: &str) -> Option<File> {
        self.checked(name).map(|(file, _)| file)
    }

    /// Returns what this user stored, and marks it as used.
    pub fn read(&self, name: &str) -> Option<Vec<u8>> {
        self.checked(name).map(|(_, contents)| contents)
    }

    fn checked(&self, name: &str) -> Option<(File, Vec<u8>)> {
        let path = self.directory.join(name);
        path.symlink_metadata().ok().filter(Metadata::is_file)?;
        let mut file = File::options().read(true).write(cfg!(windows)).open(path).ok()?;
        file.metadata().ok().filter(|own| is_private(own, &self.ours))?;
        let _ = file.set_modified(SystemTime::now());

        let mut contents = Vec::new();
        file.read_to_end(&mut contents).and_then(|_| file.rewind()).ok()?;
        let stored = contents.split_off(contents.len().checked_sub(size_of::<u32>())?);
        (stored == checksum(&contents)).then_some((file, contents))
    }

    /// Stores a file in place of any other of that name, and returns it.
    pub fn store(&self, name: &str, bytes: &[u8]) -> Result<File, BuildError> {
        let write = || {
            let mut file = NamedTempFile::with_prefix_in(TEMPORARY, &self.directory)?;
            file.write_all(bytes)?;
            file.write_all(&checksum(bytes))?;
            // Otherwise a power failure could leave the name with a part of the bytes.
            file.as_file().sync_all()?;
            let written = file.reopen()?;
            file.persist(self.directory.join(name))?;
            Ok(written)
        };
        write().map_err(|error| self.unusable(&error))
    }

    /// Stores a file that this user may execute. A loader ignores the checksum at its end.
    pub(crate) fn store_program(&self, name: &str, bytes: &[u8]) -> Result<(), BuildError> {
        self.store(name, bytes)?;
        #[cfg(unix)]
        fs::set_permissions(self.path(name), std::os::unix::fs::PermissionsExt::from_mode(0o700))
            .map_err(|error| self.unusable(&error))?;
        Ok(())
    }

    /// Removes the least recently used files until at most `size_max` bytes remain, and what killed processes
    /// left behind.
    pub fn trim(&self, size_max: u64) {
        let mut files = Vec::new();
        for entry in self.directory.read_dir().into_iter().flatten().flatten() {
            let Ok(metadata) = entry.metadata() else { continue };
            let path = entry.path();
            let used = metadata.modified().unwrap_or(SystemTime::UNIX_EPOCH);
            if entry.file_name().to_string_lossy().starts_with(TEMPORARY) {
                if used.elapsed().is_ok_and(|age| age > TEMPORARY_AGE_MAX) {
                    let _ = if metadata.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
                }
            } else if is_stored(&entry.file_name().to_string_lossy()) {
                files.push((used, metadata.len(), path));
            }
        }

        sort(&mut files);
        let mut kept = 0;
        for (_, size, path) in files.into_iter().rev() {
            kept += size;
            if kept > size_max {
                let _ = fs::remove_file(path);
            }
        }
    }

    /// Returns the message for an error in the directory of the cache.
    pub fn unusable(&self, error: &io::Error) -> BuildError {
        unusable(&self.directory, error)
    }
}

fn unusable(directory: &Path, error: &io::Error) -> BuildError {
    BuildError::Cache(format!(
        "cannot use the cache {}: {error}\nset {VARIABLE} to a directory of your own",
        directory.display()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cache() -> (TempDir, Cache) {
        let parent = TempDir::new().expect("there is a temporary directory");
        let cache = Cache::open_in(parent.path()).expect("the directory is ours");
        (parent, cache)
    }

    fn age(path: &Path, hours: u64) {
        let time = SystemTime::now() - Duration::from_secs(hours * 3600);
        File::open(path).and_then(|file| file.set_modified(time)).expect("the file is ours");
    }

    #[test]
    fn a_name_depends_on_where_each_input_ends() {
        assert_ne!(name(&[b"ab", b"c"]), name(&[b"a", b"bc"]));
        assert_eq!(name(&[b"ab", b"c"]), name(&[b"ab", b"c"]));
    }

    #[test]
    #[cfg(unix)]
    fn an_open_file_keeps_its_bytes_when_it_is_replaced() {
        let (_parent, cache) = cache();
        assert!(cache.find("a.code").is_none());
        let mut old = cache.store("a.code", b"old").unwrap();
        cache.store("a.code", b"new").unwrap();

        let mut kept = [0; 3];
        old.read_exact(&mut kept).unwrap();
        assert_eq!(&kept, b"old");
        assert_eq!(cache.read("a.code").unwrap(), b"new");
    }

    #[test]
    fn a_damaged_file_counts_as_missing() {
        let (_parent, cache) = cache();
        cache.store("a.code", &[7; 100]).unwrap();
        let path = cache.directory.join("a.code");
        let whole = fs::read(&path).unwrap();

        for damaged in [&whole[..50], &[], &[0; 4], &[&whole[..9], &[0], &whole[10..]].concat()] {
            fs::write(&path, damaged).unwrap();
            assert!(cache.find("a.code").is_none() && cache.read("a.code").is_none());
        }
    }

    #[test]
    fn the_least_recently_used_files_go_first() {
        let (_parent, cache) = cache();
        let names = [name(&[b"a"]) + ".code", name(&[b"b"]) + ".wasm", name(&[b"c"]) + ".code"];
        for (name, hours) in names.iter().zip([3, 2, 1]) {
            cache.store(name, &[0; 100]).unwrap();
            age(&cache.directory.join(name), hours);
        }

        cache.find(&names[0]).unwrap();
        cache.trim(299);
        assert_eq!(names.map(|name| cache.find(&name).is_some()), [true, false, true]);
    }

    #[test]
    fn every_kind_of_stored_file_is_trimmed() {
        let (_parent, cache) = cache();
        for end in [".wasm", ".wasm.json", ".json", ".code", ".elf"] {
            let name = name(&[b"a"]) + end;
            cache.store(&name, b"bytes").unwrap();
            cache.trim(0);
            assert!(cache.find(&name).is_none(), "{end}");
        }
    }

    #[cfg(unix)]
    #[test]
    fn the_files_of_others_stay() {
        let (_parent, cache) = cache();
        let others = ["tmpl/page", "go.json", "game.wasm", "ab.lock"].map(|name| cache.directory.join(name));
        fs::create_dir(cache.directory.join("tmpl")).unwrap();
        for path in &others {
            fs::write(path, "theirs").unwrap();
            age(path, 48);
            age(path.parent().unwrap(), 48);
        }

        cache.trim(0);
        assert_eq!(others.map(|path| fs::read_to_string(path).unwrap()), ["theirs"; 4]);
    }

    #[cfg(unix)]
    #[test]
    fn only_old_remains_of_other_processes_are_removed() {
        let (_parent, cache) = cache();
        let old = cache.scratch().unwrap();
        let running = cache.scratch().unwrap();
        fs::write(old.path().join("program.wasm"), "half").unwrap();
        age(old.path(), 7);
        cache.trim(0);
        assert!(!old.path().exists() && running.path().exists());
    }

    #[cfg(unix)]
    #[test]
    fn what_another_user_can_write_is_not_used() {
        use std::os::unix::fs::{PermissionsExt, chown, symlink};
        let (parent, cache) = cache();
        let path = |name: &str| cache.directory.join(name);
        for name in ["shared.code", "foreign.code", "own.code"] {
            cache.store(name, b"code").unwrap();
        }
        fs::set_permissions(path("shared.code"), PermissionsExt::from_mode(0o664)).unwrap();
        symlink(path("own.code"), path("link.code")).unwrap();
        assert!(cache.find("shared.code").is_none() && cache.find("link.code").is_none());
        assert!(cache.find("own.code").is_some());
        // Only root can give a file away.
        if chown(path("foreign.code"), Some(54_321), None).is_ok() {
            assert!(cache.find("foreign.code").is_none());
        }
        fs::set_permissions(&cache.directory, PermissionsExt::from_mode(0o777)).unwrap();
        assert!(Cache::open_in(parent.path()).is_err_and(|error| error.to_string().contains("another user")));
    }
}
