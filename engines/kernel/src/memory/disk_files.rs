//! The memory of a mapped file of the disk. `files/mappings.rs` has the model.
//!
//! All mappings of a file show the same real pages, like those of Linux's page cache. A copy of the machine
//! gets a copy of those pages.
//!
//! The real protection of such a page is less than the program has asked for. We learn of the first store to
//! it by a fault, allow that page, and repeat the instruction. The program cannot notice that: no time
//! passes, and no other thread runs. A page beyond the end of the file allows nothing, and its fault is a
//! SIGBUS.

use super::regions::{Contents, DiskFile, Region};
use super::space::{AddressSpace, READ_WRITE};
use super::{SpaceId, Spaces, page_end, page_start};
use crate::call::{PAGE, Result, size};
use core::ops::Range;
use seaworthy_trap::{Backing, Context, Registers, SharedClock, SharedMemory, Stop};
use sim_core::disk::tree::Inode;
use sim_core::small_map::SmallMap;

/// The `si_code` of a SIGSEGV at a page that is mapped.
const FORBIDDEN: i32 = 2;

/// A shared page stays writable until this many checks in a row have found no change. A check costs much
/// less than a fault and two changes of the protection.
const IDLE_CHECKS_MAX: u8 = 8;

/// A shared page to which the program may have stored.
pub(crate) struct StoredPage {
    pub(crate) address: u64,
    pub(crate) inode: Inode,
    /// Its position in the file.
    pub(crate) offset: u64,
    pub(crate) bytes: Vec<u8>,
}

/// Returns the address in a region that shows a position of its file, or the nearest end of the region.
fn address_of(region: &Region, file: &DiskFile, position: u64) -> u64 {
    region.range.start.saturating_add(position.saturating_sub(file.offset)).min(region.range.end)
}

/// Returns the address at which the pages of a region are beyond the end of its file.
fn end_of_file(region: &Region, file: &DiskFile) -> u64 {
    address_of(region, file, page_end(file.size))
}

/// Returns the positions in its file that a region shows.
const fn shown_part(region: &Region, file: &DiskFile) -> Range<u64> {
    file.offset..file.offset + (region.range.end - region.range.start)
}

/// The real pages of a mapped file. Those that no mapping shows may not be loaded.
#[derive(Debug)]
pub(super) struct CachedFile {
    pub(super) memory: SharedMemory,
    size: u64,
}

impl CachedFile {
    pub(super) fn copy(&self) -> Result<Self> {
        Ok(Self { memory: self.memory.copy()?, size: self.size })
    }
}

impl Spaces {
    pub(crate) fn has_mapped(&self, is_meant: impl Fn(&DiskFile) -> bool) -> bool {
        let regions = self.all.values().flat_map(|space| space.regions.iter());
        regions.filter_map(Region::disk_file).any(is_meant)
    }

    /// Returns the regions of all address spaces that show a file.
    pub(crate) fn regions_of(&self, inode: Inode) -> impl Iterator<Item = (&Region, &DiskFile)> {
        self.all.values().flat_map(move |space| space.regions_of(inode))
    }

    /// Maps a region of a file in place of what its range had. Returns the parts of the file that no mapping
    /// has shown so far, which the caller must load.
    pub(crate) fn map_file(&mut self, id: SpaceId, region: &Region) -> Result<Vec<Range<u64>>> {
        let file = region.disk_file().expect("the region is of the disk");
        let mut missing = vec![shown_part(region, file)];
        for (other, file) in self.regions_of(file.inode) {
            let shown = shown_part(other, file);
            for part in core::mem::take(&mut missing) {
                let sides = [part.start..part.end.min(shown.start), part.start.max(shown.end)..part.end];
                missing.extend(sides.into_iter().filter(|side| !side.is_empty()));
            }
        }

        if !self.files.contains_key(&file.inode) {
            self.files.insert(file.inode, CachedFile { memory: SharedMemory::new()?, size: file.size });
        }
        let space = self.all.get_mut(&id).expect("a process that runs has memory");
        space.stores.forget(&region.range);
        space.attach(region, file, &self.files[&file.inode].memory)?;
        space.regions.insert(region.clone());
        space.restore_protection(&region.range)?;
        Ok(missing)
    }

    /// Frees the real pages of a file that is no longer mapped.
    pub(crate) fn forget_file(&mut self, inode: Inode) {
        self.files.remove(&inode);
    }

    /// Lets all mappings of a file show that it has a size, and some bytes at an offset.
    pub(crate) fn follow_file(&mut self, inode: Inode, size: u64, offset: u64, bytes: &[u8]) -> Result<()> {
        let Some(cached) = self.files.get_mut(&inode) else { return Ok(()) };
        if size < cached.size {
            cached.memory.clear_from(size)?;
        }
        if !bytes.is_empty() {
            cached.memory.write(offset, bytes)?;
        }
        if core::mem::replace(&mut cached.size, size) == size {
            return Ok(());
        }

        for space in self.all.values_mut() {
            let regions: Vec<_> =
                space.regions_of(inode).map(|(it, file)| (it.clone(), file.clone())).collect();
            for (region, file) in regions {
                space.follow_size(&region, &file, size)?;
            }
        }
        Ok(())
    }
}

impl AddressSpace {
    /// Runs a thread in the real process until it stops, and hides the stops that we cause.
    pub(crate) fn run(&mut self, context: &mut Context, clock: &mut SharedClock) -> Result<Stop> {
        let single_step = context.registers.flags & Registers::SINGLE_STEP;
        let mut has_passed_probe = false;
        loop {
            let stop = self.real()?.run(context, clock)?;
            if self.pass_probe(stop, &mut context.registers)? {
                has_passed_probe = true;
                context.registers.flags |= single_step;
                continue;
            }
            // Probes have taken this time, and must not make a short loop look like a busy wait.
            if has_passed_probe && stop == Stop::Tick && single_step == 0 {
                has_passed_probe = false;
                continue;
            }

            if stop == Stop::Call {
                self.note_call(&context.registers)?;
            }
            let Stop::Signal { number: libc::SIGSEGV, code: FORBIDDEN, address } = stop else {
                return Ok(stop);
            };

            if self.is_beyond_file(address) {
                return Ok(Stop::Signal { number: libc::SIGBUS, code: libc::BUS_ADRERR, address });
            }
            if !self.allow_store(address)? {
                return Ok(stop);
            }
            context.registers.flags |= single_step;
        }
    }

    /// Lets the real pages of a region show the memory of its file. They allow nothing yet.
    fn attach(&mut self, region: &Region, file: &DiskFile, memory: &SharedMemory) -> Result<()> {
        // A mapping can reach beyond the largest possible file.
        let end = address_of(region, file, SharedMemory::SIZE);
        let backing = Backing::Memory { memory, offset: file.offset, is_shared: file.is_shared() };
        for (part, backing) in [(region.range.start..end, backing), (end..region.range.end, Backing::Zeros)] {
            if !part.is_empty() {
                self.real()?.map(part, libc::PROT_NONE, backing)?;
            }
        }
        Ok(())
    }

    /// Lets a new copy of an address space show the files of its own machine.
    pub(super) fn separate_files(&mut self, files: &SmallMap<Inode, CachedFile>) -> Result<()> {
        for region in self.regions.clone().iter() {
            let Some(file) = region.disk_file() else { continue };
            let mut copies = Vec::new();
            for page in Vec::from_iter(self.stores.private.range(region.range.clone()).copied()) {
                self.real()?.protect(page..page + PAGE, libc::PROT_READ)?;
                copies.push((page, self.read_page(page)?));
            }

            self.attach(region, file, &files[&file.inode].memory)?;
            for (page, bytes) in copies {
                self.real()?.protect(page..page + PAGE, READ_WRITE)?;
                self.fill(page, &bytes)?;
            }
            self.restore_protection(&region.range)?;
        }
        Ok(())
    }

    fn disk_file_at(&self, address: u64) -> Option<(&Region, &DiskFile)> {
        let region = self.regions.at(address)?;
        Some((region, region.disk_file()?))
    }

    fn regions_of(&self, inode: Inode) -> impl Iterator<Item = (&Region, &DiskFile)> {
        let all = self.regions.iter().filter_map(|region| Some((region, region.disk_file()?)));
        all.filter(move |(_, file)| file.inode == inode)
    }

    fn is_beyond_file(&self, address: u64) -> bool {
        self.disk_file_at(address).is_some_and(|(region, file)| {
            region.protection != libc::PROT_NONE && address >= end_of_file(region, file)
        })
    }

    /// Makes a page really writable. Returns false if it already was, or the program may not write to it.
    pub(super) fn allow_store(&mut self, address: u64) -> Result<bool> {
        let page = page_start(address);
        let Some((region, file)) = self.disk_file_at(page) else { return Ok(false) };
        let protection = region.protection;
        if protection & libc::PROT_WRITE == 0 || page >= end_of_file(region, file) {
            return Ok(false);
        }

        let is_shared = file.is_shared();
        let is_new = if is_shared {
            self.stores.shared.insert(page, 0).is_none()
        } else {
            self.stores.private.insert(page)
        };
        self.real()?.protect(page..page + PAGE, protection)?;
        if is_new && !is_shared {
            // The page must stop following its file even if the store never happens, as it does in a copy.
            let bytes = self.read_page(page)?;
            self.fill(page, &bytes)?;
        }
        Ok(is_new)
    }

    /// Gives the real pages of a range the protection that their regions and their stores call for.
    pub(super) fn restore_protection(&mut self, range: &Range<u64>) -> Result<()> {
        for region in self.regions.parts(range) {
            let Region { range, protection, .. } = region.clone();
            let Contents::Disk(file) = &region.contents else {
                self.real()?.protect(range, protection)?;
                self.set_probes(&region.range)?;
                continue;
            };

            // A page that can be written can be read.
            let is_writable = protection & libc::PROT_WRITE != 0;
            let without_stores =
                if is_writable { protection & !libc::PROT_WRITE | libc::PROT_READ } else { protection };
            let end = end_of_file(&region, file);
            let mut parts = vec![(range.start..end, without_stores), (end..range.end, libc::PROT_NONE)];
            parts.extend(self.stores.within(range.start..end).map(|page| (page..page + PAGE, protection)));

            for (part, protection) in parts.into_iter().filter(|(part, _)| !part.is_empty()) {
                self.real()?.protect(part, protection)?;
            }
        }
        Ok(())
    }

    /// Returns the shared pages that are really writable.
    pub(crate) fn stored_pages(&self) -> Vec<StoredPage> {
        let read = |&address| {
            let (region, file) = self.disk_file_at(address).expect("a page with stores is mapped");
            let mut bytes = vec![0; size(PAGE)];
            // Nothing can be read if the real process has ended. Its next run says so.
            let is_read = self.read(address, &mut bytes) == bytes.len();
            let offset = file.offset + (address - region.range.start);
            is_read.then_some(StoredPage { address, inode: file.inode, offset, bytes })
        };
        self.stores.shared.keys().filter_map(read).collect()
    }

    /// Notes whether a stored page has differed from its file, and protects it again when it is idle.
    pub(crate) fn note_check(&mut self, page: u64, has_changed: bool) -> Result<()> {
        let idle_checks = self.stores.shared.entry(page).or_default();
        *idle_checks = if has_changed { 0 } else { *idle_checks + 1 };
        if *idle_checks < IDLE_CHECKS_MAX {
            return Ok(());
        }
        self.stores.shared.remove(&page);
        self.restore_protection(&(page..page + PAGE))
    }

    /// Makes the next store to each shared page fault again. The file must have the earlier stores.
    pub(crate) fn protect_stored_pages(&mut self) -> Result<()> {
        let pages = core::mem::take(&mut self.stores.shared);
        pages.into_keys().try_for_each(|page| self.restore_protection(&(page..page + PAGE)))
    }

    fn follow_size(&mut self, region: &Region, file: &DiskFile, new_size: u64) -> Result<()> {
        let resized = DiskFile { size: new_size, ..file.clone() };
        let old_end = end_of_file(region, file);
        let new_end = end_of_file(region, &resized);
        self.regions.insert(Region { contents: Contents::Disk(resized), ..region.clone() });

        if new_end < old_end {
            self.stores.forget(&(new_end..old_end));
            self.real()?.discard(new_end..old_end)?;
        }
        self.restore_protection(&(old_end.min(new_end)..old_end.max(new_end)))
    }
}
