//! An address space: a real process, and the map of its memory.

mod call_sites;
mod probes;

use super::regions::{Contents, Region, Regions, Sharing};
use crate::call::{Incomplete, PAGE, Result, fail_if, size};
use crate::image::Image;
use crate::processor::HALT;
use call_sites::{CallSites, expect_pointers};
use core::ops::Range;
use probes::CountedProgram;
use seaworthy_trap::{Backing, Process};
use sim_core::program::tracing::Memory;
use sim_core::small_map::SmallMap;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use syscalls::Errno;

pub(super) const READ_WRITE: i32 = libc::PROT_READ | libc::PROT_WRITE;

/// The pages of mapped files of the disk that are really writable, by address. They are in trees, because a
/// program may store to any number of pages in any order.
#[derive(Clone, Debug, Default)]
pub(super) struct Stores {
    /// Each has the number of checks since its last change.
    pub(super) shared: BTreeMap<u64, u8>,
    pub(super) private: BTreeSet<u64>,
}

impl Stores {
    pub(super) fn within(&self, range: Range<u64>) -> impl Iterator<Item = u64> {
        self.shared.range(range.clone()).map(|(page, _)| page).chain(self.private.range(range)).copied()
    }

    pub(super) fn forget(&mut self, range: &Range<u64>) {
        for page in Vec::from_iter(self.within(range.clone())) {
            self.shared.remove(&page);
            self.private.remove(&page);
        }
    }
}

#[derive(Debug)]
pub(crate) struct AddressSpace {
    /// The real process, or why a copy has none. Only a copy and a tracer need the lock.
    real: Mutex<Result<Process>>,
    pub(crate) regions: Regions,
    pub(super) stores: Stores,
    call_sites: CallSites,
    counted: Option<CountedProgram>,
    /// The addresses that `brk` has given out. The end need not be that of a page.
    pub(super) heap: Range<u64>,
    /// Whether the real processor lets `cpuid` run, so that it must be patched.
    patches_cpuid: bool,
}

impl AddressSpace {
    pub(super) fn new(traps_cpuid: bool) -> Result<Self> {
        let mut real = Process::new()?;
        let patches_cpuid = !(traps_cpuid && real.trap_cpuid());
        expect_pointers(&mut real);
        Ok(Self {
            real: Mutex::new(Ok(real)),
            regions: Regions::default(),
            stores: Stores::default(),
            call_sites: CallSites::default(),
            counted: None,
            heap: 0..0,
            patches_cpuid,
        })
    }

    /// Returns a copy that shares only the regions that are marked so. If it fails, the copy says so when it
    /// runs.
    pub(super) fn fork(&self) -> Self {
        let real = match &mut *self.real.lock().unwrap_or_else(PoisonError::into_inner) {
            Ok(real) => self.remove_needless_probes(real).and_then(|()| Ok(real.fork()?)),
            Err(why) => Err(why.clone()),
        };
        Self {
            real: Mutex::new(real),
            regions: self.regions.clone(),
            stores: self.stores.clone(),
            call_sites: self.call_sites.clone(),
            counted: self.counted.clone(),
            heap: self.heap.clone(),
            ..*self
        }
    }

    /// Ends the real process of a copy that has failed. The copy gives the reason when it runs.
    pub(super) fn abandon(&mut self, why: Incomplete) {
        self.real = Mutex::new(Err(why));
    }

    /// Returns the bytes that the real process has written, if there is one.
    pub(super) fn resident_bytes(&self) -> Option<u64> {
        let real = self.real.lock().unwrap_or_else(PoisonError::into_inner);
        Some(real.as_ref().ok()?.resident_bytes().unwrap_or(0))
    }

    pub(crate) fn real(&mut self) -> Result<&mut Process> {
        let real = self.real.get_mut().unwrap_or_else(PoisonError::into_inner);
        real.as_mut().map_err(|why| why.clone())
    }

    /// Reads up to the first page that the program may not read. Returns the number of bytes.
    pub(crate) fn read(&self, address: u64, bytes: &mut [u8]) -> usize {
        let real = self.real.lock().unwrap_or_else(PoisonError::into_inner);
        let Ok(real) = &*real else { return 0 };
        if self.is_own_data(address, bytes.len()) {
            real.read_own(address, bytes)
        } else {
            real.read(address, bytes)
        }
    }

    /// Lets `look` read the memory through a value that borrows nothing, and that shows the `replaced` bytes
    /// at their addresses. Afterwards that value reads nothing.
    pub(crate) fn lend_memory(&self, replaced: SmallMap<u64, u8>, look: impl FnOnce(Memory)) {
        let lent = Arc::new(Mutex::new(Err(Incomplete::Leaves)));
        let exchange = || {
            let [mut own, mut lent] =
                [&self.real, &*lent].map(|it| it.lock().unwrap_or_else(PoisonError::into_inner));
            core::mem::swap(&mut *own, &mut *lent);
        };

        let borrowed = lent.clone();
        let read = move |address: u64, bytes: &mut [u8]| {
            let real = borrowed.lock().unwrap_or_else(PoisonError::into_inner);
            let count = real.as_ref().map_or(0, |real| real.read(address, bytes));
            for (byte, address) in bytes[..count].iter_mut().zip(address..) {
                *byte = replaced.get(&address).copied().unwrap_or(*byte);
            }
            count
        };

        exchange();
        look(Box::new(read));
        exchange();
    }

    /// Returns whether some bytes can be read and written without a fault, and only in this address space.
    fn is_own_data(&self, address: u64, length: usize) -> bool {
        self.regions.at(address).is_some_and(|region| {
            let is_own = matches!(region.contents, Contents::Private | Contents::Heap | Contents::Stack);
            is_own && region.protection == READ_WRITE && length as u64 <= region.range.end - address
        })
    }

    /// Writes up to the first page that the program may not write. Returns the number of bytes.
    pub(crate) fn write(&mut self, address: u64, bytes: &[u8]) -> usize {
        if self.is_own_data(address, bytes.len()) {
            return self.real().map_or(0, |real| real.write_own(address, bytes));
        }

        let mut count = 0;
        loop {
            count += self.real().map_or(0, |real| real.write(address + count as u64, &bytes[count..]));
            if count == bytes.len() || !self.allow_store(address + count as u64).unwrap_or(false) {
                return count;
            }
        }
    }

    /// Writes to mapped memory, whatever its protection is. That is no store of the program.
    pub(crate) fn patch(&mut self, address: u64, bytes: &[u8]) -> Result<()> {
        if self.real()?.write(address, bytes) == bytes.len() {
            return Ok(());
        }

        let range = address..address + bytes.len() as u64;
        if self.can_have_probes(&range) {
            self.real()?.write_among_probes(address, bytes)?;
            return self.set_probes(&range);
        }

        let pages = super::page_start(address)..super::page_end(range.end);
        self.real()?.protect(pages.clone(), READ_WRITE)?;
        self.fill(address, bytes)?;
        self.restore_protection(&pages)
    }

    /// Writes to pages that are really writable. Only the real machine can make that fail.
    pub(super) fn fill(&mut self, address: u64, bytes: &[u8]) -> Result<()> {
        let count = self.real()?.write(address, bytes);
        self.check_transfer(count, bytes.len())
    }

    /// Reads a page that is really readable.
    pub(super) fn read_page(&mut self, page: u64) -> Result<Vec<u8>> {
        let mut bytes = vec![0; size(PAGE)];
        let count = self.read(page, &mut bytes);
        self.check_transfer(count, bytes.len())?;
        Ok(bytes)
    }

    fn check_transfer(&mut self, count: usize, expected: usize) -> Result<()> {
        if count == expected {
            return Ok(());
        }
        self.real()?.check()?;
        let why = "this machine cannot reach the memory of a guest; it may be out of memory, or a mapped \
                   file may have changed";
        Err(Incomplete::Unsupported(why.into()))
    }

    /// Maps a region in place of what its range had.
    pub(crate) fn map(&mut self, region: Region) -> Result<()> {
        let range = region.range.clone();
        self.stores.forget(&range);
        match &region.contents {
            Contents::Shared { memory, offset } => {
                let backing = Backing::Memory { memory, offset: *offset, is_shared: true };
                self.real()?.map(range, region.protection, backing)?;
            }
            Contents::File { image, offset, .. } => {
                self.map_image(range, region.protection, image, *offset)?
            }
            Contents::Disk(_) => unreachable!("`Spaces::map_file` maps the files of the disk"),
            Contents::Private | Contents::Heap | Contents::Stack => {
                self.real()?.map(range, region.protection, Backing::Zeros)?;
            }
        }

        let range = region.range.clone();
        self.regions.insert(region);
        self.set_probes(&range)
    }

    fn map_image(&mut self, range: Range<u64>, protection: i32, image: &Image, offset: u64) -> Result<()> {
        let in_file = offset..offset.saturating_add(range.end - range.start);
        let patches: Vec<u64> = match &image.binary {
            Ok(binary) if self.patches_cpuid && protection & libc::PROT_EXEC != 0 => {
                binary.cpuid_offsets().iter().copied().filter(|position| in_file.contains(position)).collect()
            }
            _ => Vec::new(),
        };

        let must_write = image.real_path.is_none() || !patches.is_empty();
        let backing =
            image.real_path.as_deref().map_or(Backing::Zeros, |path| Backing::File { path, offset });
        self.real()?.map(range.clone(), if must_write { READ_WRITE } else { protection }, backing)?;

        if image.real_path.is_none() {
            let [start, end] = [in_file.start, in_file.end].map(|position| size(position.min(image.size)));
            self.fill(range.start, &image.bytes()[start..end])?;
        }
        for position in patches {
            self.fill(range.start + (position - offset), &[HALT])?;
        }
        if must_write {
            self.real()?.protect(range, protection)?;
        }
        Ok(())
    }

    pub(super) fn unmap(&mut self, range: Range<u64>) -> Result<()> {
        self.stores.forget(&range);
        if !self.regions.remove(&range).is_empty() {
            self.real()?.unmap(range)?;
        }
        Ok(())
    }

    /// Changes the protection of a range that is mapped.
    pub(super) fn protect(&mut self, range: Range<u64>, protection: i32) -> Result<()> {
        let parts = self.regions.parts(&range);
        let files = Vec::from_iter(parts.iter().filter_map(Region::disk_file));
        let is_read_only = files.iter().any(|file| file.sharing == Sharing::ReadOnly);
        fail_if(is_read_only && protection & libc::PROT_WRITE != 0, Errno::EACCES)?;

        for region in self.regions.within(&range) {
            region.protection = protection;
        }
        if files.is_empty() {
            self.real()?.protect(range.clone(), protection)?;
            return self.set_probes(&range);
        }
        self.stores.shared.retain(|page, _| !range.contains(page));
        self.restore_protection(&range)
    }

    /// Moves the memory of a range that is mapped, in place of what its target had. It must show no file of
    /// the disk.
    pub(super) fn move_to(&mut self, range: &Range<u64>, target: u64) -> Result<()> {
        for region in self.regions.remove(range) {
            let moved = |address: u64| address - range.start + target;
            let new_range = moved(region.range.start)..moved(region.range.end);
            self.stores.forget(&new_range);
            self.real()?.move_to(region.range.clone(), new_range.start)?;
            self.regions.insert(Region { range: new_range.clone(), ..region });
            self.set_probes(&new_range)?;
        }
        Ok(())
    }
}
