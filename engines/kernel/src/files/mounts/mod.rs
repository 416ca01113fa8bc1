//! Mounts read-only files and folders when a machine starts, and finds what they contain.
//!
//! The directories above a mount are ordinary ones of the disk, so a server can write next to its
//! configuration file. They are durable from the start, and cannot be removed or renamed.

mod image;
mod writable;

pub(crate) use writable::Copies;

use super::generated;
use super::node::{DiskPath, Fixed, Node, Origin, Real, Source, join, unreadable};
use super::paths::{Found, names};
use crate::Current;
use crate::call::{Incomplete, Result, fail_if};
use crate::inventory::RealKind;
use crate::setup::Mount;
use crate::world::Report;
use seaworthy_linux::{Handle, Update};
use sim_core::Digest;
use sim_core::disk::tree::Inode;
use sim_core::small_map::SmallMap;
use std::ffi::OsStr;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use syscalls::Errno;

/// The real folders with programs and libraries.
const SYSTEM: [&str; 5] = ["/usr", "/lib", "/lib64", "/bin", "/sbin"];

/// The beginnings of the names in the real `/etc` that those programs need.
const SYSTEM_SETTINGS: [&str; 10] = [
    // Not `ld.so.preload`, which would put the monitoring tools of the real machine into every program.
    "ld.so.cache",
    "ld.so.conf",
    "ld-musl",
    "alternatives",
    "ssl",
    "pki",
    "ca-certificates",
    "crypto-policies",
    "java",
    "python",
];

/// The directory whose files are in memory.
const SHARED_MEMORY: &[u8] = b"/dev/shm";

fn is_system_setting(name: &str) -> bool {
    SYSTEM_SETTINGS.iter().any(|start| name.starts_with(start))
}

fn misplaced(path: &str, error: &Incomplete) -> Incomplete {
    Incomplete::Unsupported(format!("nothing can be put at `{}`: {error}", path.escape_debug()))
}

#[derive(Clone, Debug, Default)]
pub(super) struct Mounts {
    /// The mounts in each directory, by its path and their names.
    by_directory: SmallMap<Vec<u8>, SmallMap<Vec<u8>, Source>>,
    /// The paths of the directories of the disk that the start has provided, such as those above a mount.
    parents: SmallMap<Inode, Vec<u8>>,
    /// The real path without links, and the path on the machine, of each mount of the user.
    user_paths: Vec<(PathBuf, PathBuf)>,
    /// The directory of the image below each directory of the disk that has one, and has been looked up.
    image: SmallMap<Inode, Fixed>,
    /// The generated settings below each directory of the disk, by its path and their names.
    settings: SmallMap<Vec<u8>, SmallMap<Vec<u8>, Source>>,
}

impl Mounts {
    /// Returns the path of a directory of the disk, if the start has provided it.
    pub(super) fn parent(&self, directory: Inode) -> Option<&[u8]> {
        self.parents.get(&directory).map(Vec::as_slice)
    }

    /// Returns whether a directory has a mount, at any depth.
    pub(super) fn has_mount_in(&self, directory: &[u8]) -> bool {
        let start = join(directory, b"");
        self.by_directory
            .iter()
            .any(|(path, mounts)| !mounts.is_empty() && join(path, b"").starts_with(&start))
    }

    /// Returns the directory of the image that lies below one of the disk.
    pub(super) fn image_at(&self, directory: Inode) -> Option<&Fixed> {
        self.image.get(&directory)
    }

    /// Returns the mount that has a name in a directory of the disk.
    pub(super) fn on_disk(&self, directory: Inode, name: &[u8]) -> Option<Fixed> {
        let parent = self.parent(directory)?;
        let source = self.by_directory.get(parent)?.get(name)?.clone();
        Some(Fixed { path: join(parent, name), source })
    }

    /// Returns the mounts in a directory, by name.
    pub(super) fn within(&self, directory: &[u8]) -> SmallMap<Vec<u8>, Source> {
        self.by_directory.get(directory).cloned().unwrap_or_default()
    }

    /// Returns what a link in a mount says on the machine. Its real target may name the real folder.
    fn translate(&self, target: &Path) -> PathBuf {
        let translated = self.user_paths.iter().find_map(|(real, path)| {
            Some(path.components().chain(target.strip_prefix(real).ok()?.components()).collect())
        });
        translated.unwrap_or_else(|| target.into())
    }
}

impl Current<'_> {
    /// Adds all mounts. A later one hides an earlier one with its path.
    pub(super) fn add_mounts(&mut self) -> Result<()> {
        let setup = self.kernel.setup.clone();
        match &setup.root {
            Some(root) => self.mount_image(root)?,
            None => self.mount_system()?,
        }
        for (directory, sources) in generated::mounts(&setup, &self.host_name()) {
            match directory.as_str() {
                "/etc" | "/var" => self.add_settings(directory.as_bytes(), sources)?,
                _ => self.mount_in(directory.as_bytes(), sources)?,
            }
        }
        self.provide_directory(SHARED_MEMORY)?;
        self.update(Handle::ROOT, Update::MountMemory(SHARED_MEMORY))?;

        // An outer mount comes first, because it may have links on the way to an inner one.
        let mut by_path: SmallMap<_, Vec<_>> = SmallMap::new();
        for mount in &setup.mounts {
            by_path.get_or_default(&mount.path).push(mount);
        }
        for mount in by_path.values().flatten() {
            let real =
                setup.library.without_links(&mount.real).map_err(|error| unreadable(&mount.real, &error))?;
            let Some(source) = self.real_source(real.clone(), Origin::User)? else {
                return Err(unreadable(&real, &std::io::Error::other("it is neither a file nor a folder")));
            };
            self.mounts_mut().user_paths.push((real, mount.path.clone().into()));
            self.mount(&mount.path, source)?;
        }

        for (path, text) in setup.files.iter().filter(|(path, _)| !setup.file_options.writable.contains(path))
        {
            self.mount(
                path,
                Source::Text { bytes: text.as_bytes().into(), permissions: setup.mode_of(path) },
            )?;
        }
        for (path, bytes) in &setup.data_files {
            self.mount(path, Source::Text { bytes: bytes.clone(), permissions: 0o644 })?;
        }
        if let Some(path) = &setup.provided_directory {
            self.provide_directory(path.as_bytes()).map_err(|error| misplaced(path, &error))?;
        }
        for path in &setup.file_options.writable {
            self.add_writable_file(&setup, path).map_err(|error| misplaced(path, &error))?;
        }
        Ok(())
    }

    fn mount_system(&mut self) -> Result<()> {
        let settings = Path::new("/etc");
        let names =
            self.kernel.setup.library.names(settings).map_err(|error| unreadable(settings, &error))?;
        let names = names.iter().filter_map(|name| str::from_utf8(name).ok());
        let needed = names.filter(|name| is_system_setting(name));

        // The directory comes first, so that its inode does not depend on the real one.
        self.provide_directory(b"/etc")?;
        for path in SYSTEM.map(String::from).into_iter().chain(needed.map(|name| format!("/etc/{name}"))) {
            if let Some(source) = self.real_source(path.clone().into(), Origin::System)? {
                self.mount(&path, source)?;
            }
        }
        Ok(())
    }

    fn mounts_mut(&mut self) -> &mut Mounts {
        Arc::make_mut(&mut self.kernel.files.mounts)
    }

    fn mount(&mut self, path: &str, source: Source) -> Result<()> {
        let trimmed = path.trim_end_matches('/');
        let (directory, name) = trimmed.rsplit_once('/').unwrap_or(("", trimmed));
        let mounted = fail_if(matches!(name, "" | "." | ".."), Errno::EINVAL)
            .and_then(|()| self.mount_in(directory.as_bytes(), vec![(name, source)]));
        mounted.map_err(|error| misplaced(path, &error))
    }

    fn mount_in(&mut self, directory: &[u8], sources: Vec<(&str, Source)>) -> Result<()> {
        let path = self.provide_directory(directory)?;
        let named = sources.into_iter().map(|(name, source)| (name.into(), source));
        self.mounts_mut().by_directory.get_or_default(path).extend(named);
        Ok(())
    }

    /// Creates the directories of a path that are missing, and returns that path without links.
    fn provide_directory(&mut self, path: &[u8]) -> Result<Vec<u8>> {
        let mut directory = Node::ROOT;
        let mut reached = self.note_parent(&directory)?;
        for name in names(path) {
            match self.walk(directory.clone(), name, true, &mut 0)? {
                Found::Node(_) => {}
                Found::Vacant(DiskPath { base, path }) => {
                    self.update(base, Update::ProvideDirectory(&path))?;
                }
                Found::Absent => {
                    let mounts = self.mounts_mut().by_directory.get_or_default(reached);
                    mounts.insert(name.to_vec(), Source::Directory);
                }
            }

            directory = self.walk(directory, name, true, &mut 0)?.existing()?;
            fail_if(!directory.is_directory(), Errno::ENOTDIR)?;
            reached = self.note_parent(&directory)?;
        }
        Ok(reached)
    }

    /// Notes that a directory is above a mount, and returns its path.
    fn note_parent(&mut self, directory: &Node) -> Result<Vec<u8>> {
        let Node::Disk(on_disk) = directory else { return self.path_of(directory) };
        if let Some(path) = self.kernel.files.mounts.parent(on_disk.inode) {
            return Ok(path.to_vec());
        }

        let path = self.path_of(directory)?;
        self.mounts_mut().parents.insert(on_disk.inode, path.clone());
        Ok(path)
    }

    /// Returns what a machine sees of a real path.
    fn real_source(&self, path: PathBuf, origin: Origin) -> Result<Option<Source>> {
        let status = self.kernel.setup.library.status(&path).map_err(|error| unreadable(&path, &error))?;
        // A system file that only some users may read is hidden, so that the user makes no difference.
        let Some(status) = status.filter(|status| status.is_public || origin != Origin::System) else {
            return Ok(None);
        };

        Ok(Some(match status.kind {
            RealKind::Link(target) => {
                let target = match origin {
                    Origin::System | Origin::Image => target,
                    Origin::User => self.kernel.files.mounts.translate(&target),
                };
                Source::Link(target.into_os_string().into_vec())
            }
            RealKind::Regular | RealKind::Directory => Source::Real(Real { path, status, origin }),
        }))
    }

    fn real_source_in(&self, directory: &Real, name: &[u8]) -> Result<Option<Source>> {
        if directory.origin == Origin::User && name == Mount::HIDDEN.as_bytes() {
            return Ok(None);
        }
        self.real_source(directory.path.join(OsStr::from_bytes(name)), directory.origin)
    }

    /// Reports a file that a program opens or executes, if it is a regular file of the real machine.
    pub(super) fn report_use(&mut self, file: &Fixed) -> Result<()> {
        if let Source::Real(Real { path, status, .. }) = &file.source
            && status.kind == RealKind::Regular
        {
            let hash = self.kernel.setup.library.note_use(path).map_err(|error| unreadable(path, &error))?;
            self.world.report(Report::Used { path: &file.path, hash });
        }
        Ok(())
    }

    /// Returns what has a name in a directory that is not on the disk. The name is neither `.` nor `..`.
    pub(super) fn source_in(&mut self, directory: &Fixed, name: &[u8]) -> Result<Option<Source>> {
        let mounts = self.kernel.files.mounts.by_directory.get(&directory.path);
        match (mounts.and_then(|mounts| mounts.get(name)), &directory.source) {
            (Some(mount), _) => Ok(Some(mount.clone())),
            (None, Source::Real(real)) => self.real_source_in(real, name),
            (None, other) => {
                let source = self.process_source(other, name);
                if source.is_none() {
                    self.report_miss(&directory.path, name);
                }
                Ok(source)
            }
        }
    }

    /// Returns the entries of a directory that is not on the disk, by name.
    pub(super) fn sources_in(&mut self, directory: &Fixed) -> Result<SmallMap<Vec<u8>, Source>> {
        let mut sources = self.process_sources(&directory.source);
        if let Source::Real(real) = &directory.source {
            let library = &self.kernel.setup.library;
            for name in library.names(&real.path).map_err(|error| unreadable(&real.path, &error))?.iter() {
                sources.extend(self.real_source_in(real, name)?.map(|source| (name.clone(), source)));
            }

            let mut digest = Digest::new();
            for name in sources.keys() {
                digest.bytes(name);
            }
            self.world.report(Report::Used { path: &directory.path, hash: digest.value() });
        }
        sources.extend(self.kernel.files.mounts.within(&directory.path));
        Ok(sources)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_finds_the_real_libraries_but_preloads_none() {
        let names = ["ld.so.cache", "ld.so.conf.d", "ld.so.preload"];
        assert_eq!(names.map(is_system_setting), [true, true, false]);
    }
}
