//! Writes the writable files of the setup to a new disk, before its first program starts.
//!
//! A mark on the disk says that they are complete and durable. If a fault comes first, no program starts, and
//! the next kernel writes them again. After the mark they belong to the programs, which may also remove them.

use super::misplaced;
use crate::Current;
use crate::call::{Incomplete, Result, fail_if};
use crate::files::node::{DiskPath, Node, join};
use crate::files::paths::Found;
use crate::setup::Setup;
use seaworthy_linux::{Handle, Update, is_in_memory};
use syscalls::Errno;

/// The mark, a directory of the disk. The mount with the same path hides it from programs.
const MARK: &[u8] = b"/sys";

impl Current<'_> {
    pub(super) fn add_writable_files(&mut self, setup: &Setup) -> Result<()> {
        if setup.writable_files.is_empty() {
            return Ok(());
        }

        let is_new = self.find_on_disk(&DiskPath::of(Handle::ROOT).join(MARK)).is_err();
        for path in &setup.writable_files {
            let at = self.uncover_disk(path, is_new).map_err(|error| misplaced(path, &error))?;
            if is_new && let Some((_, text)) = setup.files.iter().find(|(other, _)| other == path) {
                self.write_whole(&at, text.as_bytes(), setup.mode_of(path))?;
            }
        }
        if is_new {
            // This also makes the files durable.
            self.update(Handle::ROOT, Update::ProvideDirectory(MARK))?;
        }
        Ok(())
    }

    /// Lets a path show only what the disk has there, and returns that place.
    fn uncover_disk(&mut self, path: &str, is_new: bool) -> Result<DiskPath> {
        let (directory, name) = path.rsplit_once('/').unwrap_or(("", path));
        let name = name.as_bytes();
        let directory = self.provide_directory(directory.as_bytes())?;
        let parent = match self.walk(Node::ROOT, &directory, true, &mut 0)? {
            Found::Node(Node::Disk(parent)) if !is_in_memory(parent.inode) => parent,
            _ => return Err(Incomplete::Unsupported("a writable file needs a directory of the disk".into())),
        };
        if is_new && let Found::Node(old) = self.walk(Node::Disk(parent.clone()), name, false, &mut 0)? {
            fail_if(old.is_directory(), Errno::EISDIR)?;
        }

        let mounts = self.mounts_mut();
        mounts.covered.insert(join(&directory, name));
        mounts.by_directory.get_or_default(directory).remove(name);
        Ok(parent.at.join(name))
    }

    fn write_whole(&mut self, at: &DiskPath, bytes: &[u8], mode: u16) -> Result<()> {
        let handle = self.open_on_disk(at, libc::O_CREAT | libc::O_WRONLY | libc::O_TRUNC, mode)?.at.base;
        // Unlike a write, a store is never cut short.
        let stored =
            if bytes.is_empty() { Ok(0) } else { self.update(handle, Update::Store { offset: 0, bytes }) };
        self.close_on_disk(handle);
        stored.map(drop)
    }
}
