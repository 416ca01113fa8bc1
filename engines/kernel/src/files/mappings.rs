//! Maps files, and keeps the mappings of the disk's files equal to those files.
//!
//! All mappings of such a file share one copy of it, so a store shows in all of them at once. Each change of
//! the file is written to that copy. Each time that a thread stops computing, what it has stored in shared
//! mappings becomes a write to the file. So a kill keeps every store, and a power loss may lose those that no
//! sync has covered.
//!
//! For example, a program stores a byte, and then calls `read`. The byte is written before that call, and the
//! record of the write names the line of the call.
//!
//! We find stores by comparing pages with the file, so a store of an equal byte is no write. That changes
//! with the first failed sync, after which the file may show data that will never be durable. A program may
//! store that data again, so every store then writes its whole page, as on Linux. Such data can outlast the
//! program whose sync has failed, so the same holds once a program stores to a file that has some.

use super::disk::Loaded;
use super::node::{Device, DiskNode, Fixed, Node, Source, unreadable};
use crate::call::{Incomplete, PAGE, Result, fail_if, size};
use crate::image::Image;
use crate::memory::{Contents, DiskFile, Region, Sharing};
use crate::signals::{End, Signal};
use crate::world::World;
use crate::{Current, Kernel};
use core::cmp::Reverse;
use core::ops::Range;
use seaworthy_linux::{FileKind, Handle, SyncCall, Update};
use sim_core::DeathKind;
use sim_core::disk::tree::Inode;
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;
use std::sync::Arc;
use syscalls::Errno;

/// The bytes that are loaded at once.
const PORTION: u64 = 1 << 20;

/// The most bytes of a mapping up to the last one that was written, with the holes between them.
const LOADED_MAX: u64 = 16 << 30;

/// The size of the largest program or library on the disk.
const PROGRAM_MAX: u64 = 1 << 30;

/// Neighbouring pages of a file in which a thread has changed something.
struct Change {
    inode: Inode,
    offset: u64,
    /// The size of the file.
    size: u64,
    old: Vec<u8>,
    new: Vec<u8>,
}

impl Change {
    /// Returns the range from the first byte that differs to the last, or with `is_whole` all bytes.
    fn differing(&self, is_whole: bool) -> Range<usize> {
        let differs = |index: &usize| is_whole || self.old[*index] != self.new[*index];
        let first = (0..self.old.len()).find(differs).expect("a change has a difference");
        first..1 + (0..self.old.len()).rfind(differs).unwrap_or(first)
    }
}

/// Whether the kernel knows of a failed sync.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum SyncFailure {
    #[default]
    None,
    /// One has failed, and pages are still writable from earlier stores.
    New,
    /// Every store faults first, so a writable page has a new store.
    Handled,
}

impl Kernel {
    /// Protects all shared pages after the first failed sync.
    pub(super) fn handle_sync_failure(&mut self, world: &mut dyn World) {
        if self.files.sync_failure != SyncFailure::New {
            return;
        }

        for thread in Vec::from_iter(self.threads.keys().copied()) {
            let mut current = self.current(thread, world);
            if let Err(Incomplete::Unsupported(why)) = current.write_stores() {
                current.die(DeathKind::Unsupported, why);
            }
        }
        self.files.sync_failure = SyncFailure::Handled;
    }
}

impl Current<'_> {
    /// Returns the absolute path without links, and the contents, of a file that may be executed.
    pub(crate) fn open_program(&mut self, path: &[u8]) -> Result<(Vec<u8>, Arc<Image>)> {
        let node = self.find(libc::AT_FDCWD, path, true)?.existing()?;
        fail_if(node.kind() != FileKind::Regular || !self.metadata(&node)?.is_executable(), Errno::EACCES)?;
        let path = self.shown_path(&node)?;
        let node = self.with_bytes(node);
        if let Node::Fixed(fixed) = &node {
            self.report_use(fixed)?;
        }
        Ok((path, self.image_of(&node)?))
    }

    /// Reports the use of a program under a path that may contain links.
    pub(crate) fn report_use_as(&mut self, path: &[u8]) -> Result<()> {
        let node = self.find(libc::AT_FDCWD, path, true)?.existing()?;
        let Node::Fixed(fixed) = self.with_bytes(node) else { return Ok(()) };
        self.report_use(&Fixed { path: path.to_vec(), ..fixed })
    }

    /// Returns the contents that a file has now.
    fn image_of(&mut self, node: &Node) -> Result<Arc<Image>> {
        match node {
            Node::Fixed(Fixed { source: Source::Real(real), .. }) => {
                let library = &self.kernel.setup.library;
                let image = library.open(&real.path, &real.status).and_then(|_| library.image(&real.path));
                image.map_err(|error| unreadable(&real.path, &error))
            }
            Node::Fixed(Fixed { source: Source::Text { bytes, .. }, .. }) => {
                Ok(Arc::new(Image::of_bytes(bytes.to_vec())))
            }
            Node::Fixed(_) => Err(Errno::ENODEV.into()),
            Node::Disk(node) => {
                let handle = self.open_on_disk(&node.at, libc::O_RDONLY, 0)?.at.base;
                let bytes = self.load_program(handle);
                self.close_on_disk(handle);
                Ok(Arc::new(Image::of_bytes(bytes?)))
            }
        }
    }

    fn load_program(&mut self, handle: Handle) -> Result<Vec<u8>> {
        let length = self.load_from_disk(handle, 0..0)?.size;
        if length > PROGRAM_MAX {
            return Err(Incomplete::lacks("executes a file on its disk that has more than 1 GiB"));
        }

        let mut bytes = Vec::new();
        for start in (0..length).step_by(size(PORTION)) {
            bytes.extend(self.load_from_disk(handle, start..start + PORTION)?.bytes);
            bytes.resize(size(length.min(start + PORTION)), 0);
        }
        Ok(bytes)
    }

    /// Maps the file of a descriptor at a range, in place of what that had.
    pub(crate) fn map_file(
        &mut self,
        number: i32,
        range: Range<u64>,
        protection: i32,
        is_shared: bool,
        offset: u64,
    ) -> Result<()> {
        let description = self.file_of(number, Errno::ENODEV)?;
        let node = self.open_file(description.file).node.clone();
        let sharing = match (is_shared, description.writes()) {
            (false, _) => Sharing::Private,
            (true, false) => Sharing::ReadOnly,
            (true, true) => Sharing::Writable,
        };
        fail_if(offset.saturating_add(range.end - range.start).cast_signed() < 0, Errno::EOVERFLOW)?;
        fail_if(!description.reads(), Errno::EACCES)?;
        fail_if(sharing == Sharing::ReadOnly && protection & libc::PROT_WRITE != 0, Errno::EACCES)?;

        let is_code = protection & libc::PROT_EXEC != 0;
        let path = self.shown_path(&node)?.into();
        let node = self.with_bytes(node);
        let contents = match &node {
            Node::Fixed(Fixed { source: Source::Device(Device::Zero), .. }) => {
                Contents::zeros(&range, is_shared)?
            }
            _ if node.kind() != FileKind::Regular => return Err(Errno::ENODEV.into()),
            // A library on the disk needs an image for its `cpuid` and its stacks.
            Node::Disk(node) if is_shared || !is_code || !self.is_binary(node)? => {
                let size = self.hold_mapped(node)?;
                let file =
                    DiskFile { inode: node.inode, opened: description.file, path, offset, size, sharing };
                return self.map_disk_file(&Region::new(range, protection, Contents::Disk(file)));
            }
            _ => Contents::File { path, image: self.image_of(&node)?, offset },
        };
        self.space().map(Region::new(range, protection, contents))
    }

    fn is_binary(&mut self, open: &DiskNode) -> Result<bool> {
        Ok(self.load_from_disk(open.at.base, 0..4)?.bytes == b"\x7fELF")
    }

    /// Keeps a file open for its mappings, and returns its size.
    pub(super) fn hold_mapped(&mut self, node: &DiskNode) -> Result {
        if !self.kernel.files.mapped.contains_key(&node.inode) {
            let handle = self.open_on_disk(&node.at, libc::O_RDWR, 0)?.at.base;
            self.kernel.files.mapped.insert(node.inode, handle);
        }
        Ok(self.status_on_disk(&node.at)?.size)
    }

    /// Closes the files that are no longer mapped.
    pub(crate) fn release_unmapped_files(&mut self) {
        self.release_locks_of_closed_files();
        for (inode, handle) in self.kernel.files.mapped.clone() {
            if !self.kernel.spaces.has_mapped(|file| file.inode == inode) {
                self.kernel.files.mapped.remove(&inode);
                self.kernel.spaces.forget_file(inode);
                self.close_on_disk(handle);
            }
        }
        self.free_removed_objects();
    }

    /// Maps a region of a file that is kept open for that, and fills it.
    pub(crate) fn map_disk_file(&mut self, region: &Region) -> Result<()> {
        let inode = region.disk_file().expect("the region is of the disk").inode;
        let space = self.process().space;
        for part in self.kernel.spaces.map_file(space, region)? {
            self.load_for_mappings(inode, part)?;
        }
        Ok(())
    }

    fn load_for_mappings(&mut self, inode: Inode, part: Range<u64>) -> Result<()> {
        let handle = self.kernel.files.mapped[&inode];
        let zeros = vec![0; size(PORTION)];
        for start in part.clone().step_by(size(PORTION)) {
            if start - part.start >= LOADED_MAX {
                return Err(Incomplete::lacks("maps a file whose data spans more than 16 GiB"));
            }

            let Loaded { size: file_size, bytes, .. } =
                self.load_from_disk(handle, start..part.end.min(start + PORTION))?;
            // A hole must take no memory.
            if !zeros.starts_with(&bytes) {
                self.kernel.spaces.follow_file(inode, file_size, start, &bytes)?;
            }
            if bytes.len() < size(PORTION) {
                break;
            }
        }
        Ok(())
    }

    /// Lets the mappings of a file show its size, and its bytes in a range that a call may have changed.
    pub(super) fn show_in_mappings(&mut self, inode: Inode, range: Range<u64>) -> Result<()> {
        let Some(&handle) = self.kernel.files.mapped.get(&inode) else { return Ok(()) };
        let Loaded { size, bytes, .. } = self.load_from_disk(handle, range.clone())?;
        self.kernel.spaces.follow_file(inode, size, range.start, &bytes)
    }

    /// Writes what this thread has stored in shared mappings to their files.
    pub(crate) fn write_stores(&mut self) -> Result<()> {
        let changes = self.find_changes()?;
        for change in self.in_order_of_writing(changes)? {
            self.write_change(change)?;
        }
        if self.kernel.files.sync_failure != SyncFailure::None {
            self.space().protect_stored_pages()?;
        }
        Ok(())
    }

    /// Puts the changes that need the most disk space first, unless all fit. We do not know the order of the
    /// stores. Linux ends a program at the first one that does not fit, so the program never overwrites a
    /// header after that.
    fn in_order_of_writing(&mut self, changes: Vec<Change>) -> Result<Vec<Change>> {
        if changes.len() < 2 {
            return Ok(changes);
        }

        let mut sized = Vec::new();
        let mut free_space = 0;
        for change in changes {
            let Range { start, end } = change.differing(self.writes_whole_pages());
            let handle = self.kernel.files.mapped[&change.inode];
            let loaded =
                self.load_from_disk(handle, change.offset + start as u64..change.offset + end as u64)?;
            free_space = loaded.free_space;
            sized.push((loaded.growth, change));
        }

        if sized.iter().map(|(growth, _)| growth).sum::<u64>() <= free_space {
            return Ok(sized.into_iter().map(|(_, change)| change).collect());
        }

        // A change is at most a page, so there are few different growths.
        let mut by_growth: SmallMap<_, Vec<_>> = SmallMap::new();
        for (growth, change) in sized {
            by_growth.get_or_default(Reverse(growth)).push(change);
        }
        Ok(by_growth.into_values().flatten().collect())
    }

    fn writes_whole_pages(&self) -> bool {
        self.kernel.files.sync_failure == SyncFailure::Handled
    }

    fn find_changes(&mut self) -> Result<Vec<Change>> {
        let mut pages = BTreeMap::new();
        for page in self.space().stored_pages() {
            let handle = self.kernel.files.mapped[&page.inode];
            let Loaded { size, bytes: mut old, has_failed_writes, .. } =
                self.load_from_disk(handle, page.offset..page.offset + PAGE)?;
            old.resize(page.bytes.len(), 0);
            if has_failed_writes && self.kernel.files.sync_failure == SyncFailure::None {
                self.kernel.files.sync_failure = SyncFailure::Handled;
            }

            let has_changed = self.writes_whole_pages() || page.bytes != old;
            self.space().note_check(page.address, has_changed)?;
            // Two mappings of one page may both have stores, and then have the same bytes.
            if has_changed {
                let change = Change { inode: page.inode, offset: page.offset, size, old, new: page.bytes };
                pages.insert((page.inode, page.offset), change);
            }
        }

        let mut changes: Vec<Change> = Vec::new();
        for page in pages.into_values() {
            match changes.last_mut() {
                Some(last)
                    if last.inode == page.inode && last.offset + last.old.len() as u64 == page.offset =>
                {
                    last.old.extend(page.old);
                    last.new.extend(page.new);
                }
                _ => changes.push(page),
            }
        }
        Ok(changes)
    }

    fn write_change(&mut self, change: Change) -> Result<()> {
        let Range { start: first, end } = change.differing(self.writes_whole_pages());
        let Change { inode, offset, size: file_size, mut new, .. } = change;

        // What is stored beyond the end of the file in its last page is lost.
        let end_in_file = size(file_size.saturating_sub(offset)).clamp(first, end);
        new[end_in_file..end].fill(0);

        let start = offset + first as u64;
        let bytes = &new[first..end_in_file];
        match self.update(self.kernel.files.mapped[&inode], Update::Store { offset: start, bytes }) {
            Ok(count) if size(count) == bytes.len() => {}
            // Linux would have sent the signal at the store.
            Ok(_) | Err(Incomplete::Failed(_)) => {
                let message =
                    "the program was ended by SIGBUS: its disk has no room for a store to a mapped file";
                self.kernel.end.get_or_insert(End::Killed(Signal::BUS));
                self.die(DeathKind::Fatal, message.into());
                return Err(Incomplete::Leaves);
            }
            Err(other) => return Err(other),
        }
        self.kernel.spaces.follow_file(inode, file_size, offset + end_in_file as u64, &new[end_in_file..end])
    }

    /// Syncs the parts of files that the shared mappings in a range show, one after the other.
    pub(crate) fn sync_mappings(&mut self, range: Range<u64>) -> Result {
        self.resume_sync().transpose()?;

        let start = range.start.max(self.thread().attempt.progress);
        for region in self.space().regions.parts(&(start..range.end)) {
            if let Contents::Disk(DiskFile { inode, offset, sharing: Sharing::Writable, .. }) =
                region.contents
            {
                let sync =
                    SyncCall::Data { start: offset, end: offset + (region.range.end - region.range.start) };
                let result = self.sync_disk(self.kernel.files.mapped[&inode], sync);
                if !matches!(result, Err(Incomplete::Stalls)) {
                    self.thread().attempt.progress = region.range.end;
                }
                result?;
            }
        }
        Ok(0)
    }
}
