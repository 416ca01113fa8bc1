//! The system calls that map, move and protect memory.

use super::regions::{Contents, DiskFile, Region};
use super::space::READ_WRITE;
use super::{ADDRESS_MIN, MAPPINGS, STACK_TOP, page_end, page_start};
use crate::Current;
use crate::call::{Incomplete, PAGE, Result, TRANSFER_MAX, fail_if, size};
use crate::calls::system_calls;
use core::ops::Range;
use seaworthy_trap::GUEST_END;
use syscalls::Errno;

const PROTECTIONS: i32 = READ_WRITE | libc::PROT_EXEC;

/// The largest writable mapping without `MAP_NORESERVE`. Linux refuses one that is far beyond its memory.
const COMMITTED_MAX: u64 = 1 << 40;

/// The addresses of `MAP_32BIT`.
const LOW_MAPPINGS: Range<u64> = 1 << 30..1 << 31;

/// The addresses for memory without a file. They lie below the libraries, whose sizes would otherwise move
/// every heap, and so change when an allocator asks for more.
const ANONYMOUS_MAPPINGS: Range<u64> = MAPPINGS.start..MAPPINGS.end - (1 << 30);

/// The last advice of `madvise` that Linux knows.
const ADVICE_MAX: i32 = 25;

/// The part of the first thread's stack that Linux maps before the program starts.
const FIRST_STACK: u64 = 132 << 10;

/// Returns the pages of a range, which must be aligned and within the guest's addresses.
fn pages(address: u64, length: u64) -> Result<Range<u64>> {
    fail_if(!address.is_multiple_of(PAGE), Errno::EINVAL)?;
    let end = address.saturating_add(page_end(length));
    fail_if(end > GUEST_END, Errno::ENOMEM)?;
    Ok(address..end)
}

system_calls! {
    |this|
    mmap(
        address: Address, length: Size, protection: Flags, flags: Flags, descriptor: Descriptor, offset: Size,
    ) -> Address => {
        let map = |this: &mut Current<'_>| this.map(address, length, protection, flags, descriptor, offset);
        if flags & libc::MAP_FIXED == 0 { map(this) } else { this.replacing(address, length, map) }
    };
    munmap(address: Address, length: Size) =>
        this.replacing(address, length, |this| this.unmap(address, length));
    mprotect(address: Address, length: Size, protection: Flags) => this.protect(address, length, protection);
    mremap(address: Address, length: Size, new_length: Size, flags: Flags, target: Address) -> Address => {
        let remap = |this: &mut Current<'_>| this.remap(address, length, new_length, flags, target);
        if flags & libc::MREMAP_FIXED == 0 { remap(this) } else { this.replacing(target, new_length, remap) }
    };
    brk(end: Address) -> Address => this.set_heap_end(end);
    madvise(address: Address, length: Size, advice: Int) => this.advise(address, length, advice);
    mincore(address: Address, length: Size, result: Address) =>
        this.report_residence(address, length, result);
    msync(address: Address, length: Size, flags: Flags) => this.sync_memory(address, length, flags);

    // Nothing is ever swapped out.
    mlock(address: Address, length: Size) => Ok(0);
    munlock(address: Address, length: Size) => Ok(0);
    mlock2(address: Address, length: Size, flags: Flags) => Ok(0);
    mlockall(flags: Flags) => Ok(0);
    munlockall() => Ok(0);
}

impl Current<'_> {
    /// Makes a call that removes what a range has, and closes the files that only this range has mapped.
    fn replacing(&mut self, address: u64, length: u64, call: impl FnOnce(&mut Self) -> Result) -> Result {
        let parts = self.space().regions.parts(&(address..address.saturating_add(length)));
        let result = call(self);
        if parts.iter().any(|part| part.disk_file().is_some()) {
            self.release_unmapped_files();
        }
        result
    }

    fn mapped_pages(&mut self, address: u64, length: u64) -> Result<Range<u64>> {
        let range = pages(address, length)?;
        fail_if(!self.space().regions.is_mapped(&range), Errno::ENOMEM)?;
        Ok(range)
    }

    fn map(
        &mut self,
        wish: u64,
        length: u64,
        protection: i32,
        flags: i32,
        descriptor: i32,
        offset: u64,
    ) -> Result {
        let protection = protection & PROTECTIONS;
        fail_if(length == 0 || !offset.is_multiple_of(PAGE), Errno::EINVAL)?;
        fail_if(flags & (libc::MAP_SHARED | libc::MAP_PRIVATE) == 0, Errno::EINVAL)?;
        fail_if(flags & libc::MAP_HUGETLB != 0, Errno::ENOMEM)?;
        // Only persistent memory has it. A program that got it would never sync its stores.
        fail_if(flags & libc::MAP_SYNC != 0 && flags & libc::MAP_ANONYMOUS == 0, Errno::EOPNOTSUPP)?;

        let range = self.place(wish, length, flags)?;
        let start = range.start;
        let is_shared = flags & libc::MAP_SHARED != 0;
        if flags & libc::MAP_ANONYMOUS == 0 {
            self.map_file(descriptor, range, protection, is_shared, offset)?;
            return Ok(start);
        }

        let is_committed = protection & libc::PROT_WRITE != 0 && flags & libc::MAP_NORESERVE == 0;
        fail_if(is_committed && length > COMMITTED_MAX, Errno::ENOMEM)?;
        let contents = Contents::zeros(&range, is_shared)?;
        self.space().map(Region::new(range, protection, contents))?;
        Ok(start)
    }

    /// Maps zeros that the program can read and write, and returns their address.
    pub(crate) fn map_zeros(&mut self, length: u64) -> Result {
        let range = self.place(0, length, libc::MAP_ANONYMOUS)?;
        let start = range.start;
        self.space().map(Region::new(range, READ_WRITE, Contents::Private))?;
        Ok(start)
    }

    fn map_region(&mut self, region: Region) -> Result<()> {
        if region.disk_file().is_some() { self.map_disk_file(&region) } else { self.space().map(region) }
    }

    /// Chooses the addresses of a new mapping.
    pub(crate) fn place(&mut self, wish: u64, length: u64, flags: i32) -> Result<Range<u64>> {
        let regions = &self.space().regions;
        if flags & (libc::MAP_FIXED | libc::MAP_FIXED_NOREPLACE) != 0 {
            let range = pages(wish, length)?;
            fail_if(wish < ADDRESS_MIN, Errno::EPERM)?;
            fail_if(flags & libc::MAP_FIXED_NOREPLACE != 0 && !regions.is_free(&range), Errno::EEXIST)?;
            return Ok(range);
        }

        match pages(page_start(wish), length) {
            Ok(range) if range.start >= ADDRESS_MIN && regions.is_free(&range) => Ok(range),
            _ => {
                let within = if flags & libc::MAP_32BIT != 0 {
                    LOW_MAPPINGS
                } else if flags & libc::MAP_ANONYMOUS != 0 {
                    ANONYMOUS_MAPPINGS
                } else {
                    MAPPINGS
                };
                Ok(regions.find_free(page_end(length), within).ok_or(Errno::ENOMEM)?)
            }
        }
    }

    pub(crate) fn unmap(&mut self, address: u64, length: u64) -> Result {
        fail_if(length == 0, Errno::EINVAL)?;
        let range = pages(address, length).or(Err(Errno::EINVAL))?;
        self.space().unmap(range)?;
        Ok(0)
    }

    fn sync_memory(&mut self, address: u64, length: u64, flags: i32) -> Result {
        let is_valid = [0, libc::MS_SYNC, libc::MS_ASYNC].contains(&(flags & !libc::MS_INVALIDATE));
        fail_if(!is_valid, Errno::EINVAL)?;
        // Another thread may remove the mapping during a sync.
        let is_repeated = self.thread().attempt.is_repeated;
        let range = if is_repeated { pages(address, length) } else { self.mapped_pages(address, length) }?;
        if flags & libc::MS_SYNC == 0 { Ok(0) } else { self.sync_mappings(range) }
    }

    fn protect(&mut self, address: u64, length: u64, protection: i32) -> Result {
        fail_if(protection & !(PROTECTIONS | libc::PROT_GROWSDOWN) != 0, Errno::EINVAL)?;
        let range = self.mapped_pages(address, length)?;
        if !range.is_empty() {
            self.space().protect(range, protection & PROTECTIONS)?;
        }
        Ok(0)
    }

    fn remap(&mut self, address: u64, old_length: u64, new_length: u64, flags: i32, wish: u64) -> Result {
        let may_move = flags & libc::MREMAP_MAYMOVE != 0;
        let is_fixed = flags & libc::MREMAP_FIXED != 0;
        fail_if(flags & !(libc::MREMAP_MAYMOVE | libc::MREMAP_FIXED) != 0, Errno::EINVAL)?;
        fail_if(old_length == 0 || new_length == 0 || (is_fixed && !may_move), Errno::EINVAL)?;
        let old = pages(address, old_length)?;
        fail_if(!self.space().regions.is_mapped(&old) || self.is_unused_stack(address), Errno::EFAULT)?;

        let kept = address..address + page_end(old_length.min(new_length));
        let in_place = pages(address, new_length).ok();
        let new = match in_place {
            _ if is_fixed => self.place(wish, new_length, libc::MAP_FIXED)?,
            Some(new) if new.end <= old.end || self.space().regions.is_free(&(old.end..new.end)) => new,
            _ if may_move => self.place(0, new_length, libc::MAP_ANONYMOUS)?,
            _ => return Err(Errno::ENOMEM.into()),
        };
        fail_if(is_fixed && new.start < old.end && old.start < new.end, Errno::EINVAL)?;

        if kept.end < old.end {
            self.space().unmap(kept.end..old.end)?;
        }
        if new.start != address {
            self.move_memory(&kept, new.start)?;
        }
        self.extend_mapping(new.start + (kept.end - kept.start)..new.end)?;
        Ok(new.start)
    }

    /// Returns whether an address is in the part of the first thread's stack that Linux has not mapped yet.
    /// musl looks for the end of that stack with one `mremap` for each page.
    fn is_unused_stack(&mut self, address: u64) -> bool {
        let used = page_start(self.thread().context.registers.rsp).min(STACK_TOP - FIRST_STACK);
        let region = self.space().regions.at(address);
        region.is_some_and(|region| matches!(region.contents, Contents::Stack) && address < used)
    }

    fn move_memory(&mut self, range: &Range<u64>, target: u64) -> Result<()> {
        if self.space().stores.private.range(range.clone()).next().is_some() {
            return Err(Incomplete::lacks("moves a private mapping of a file to which it has written"));
        }

        for region in self.space().regions.parts(range) {
            let [start, end] = [region.range.start, region.range.end].map(|it| it - range.start + target);
            if region.disk_file().is_some() {
                self.space().unmap(region.range.clone())?;
                self.map_disk_file(&Region { range: start..end, ..region })?;
            } else {
                self.space().move_to(&region.range, start)?;
            }
        }
        Ok(())
    }

    /// Continues the region that ends where a range begins.
    fn extend_mapping(&mut self, range: Range<u64>) -> Result<()> {
        if range.is_empty() {
            return Ok(());
        }

        let mut region = self.space().regions.at(range.start - 1).expect("the old pages are mapped").clone();
        match &mut region.contents {
            Contents::File { offset, .. } | Contents::Disk(DiskFile { offset, .. }) => {
                *offset += range.start - region.range.start;
            }
            Contents::Shared { .. } => {
                return Err(Incomplete::lacks("enlarges shared memory without a file"));
            }
            Contents::Private | Contents::Heap | Contents::Stack => {}
        }
        self.map_region(Region { range, ..region })
    }

    fn set_heap_end(&mut self, end: u64) -> Result {
        let space = self.space();
        let old = page_end(space.heap.end);
        let new = page_end(end);
        if end < space.heap.start || new > MAPPINGS.end || (new > old && !space.regions.is_free(&(old..new)))
        {
            return Ok(space.heap.end);
        }

        if new > old {
            space.map(Region::new(old..new, READ_WRITE, Contents::Heap))?;
        } else if new < old {
            space.unmap(new..old)?;
        }
        space.heap.end = end;
        Ok(end)
    }

    fn advise(&mut self, address: u64, length: u64, advice: i32) -> Result {
        // Programs test for `MADV_WIPEONFORK`, and trust the answer only if an unknown advice fails.
        fail_if(advice == libc::MADV_WIPEONFORK || !(0..=ADVICE_MAX).contains(&advice), Errno::EINVAL)?;
        let range = self.mapped_pages(address, length)?;
        if advice == libc::MADV_REMOVE {
            return Err(self.refuse("madvise(MADV_REMOVE)", Errno::EOPNOTSUPP));
        }

        if matches!(advice, libc::MADV_DONTFORK | libc::MADV_DOFORK) {
            for region in self.space().regions.within(&range) {
                region.is_inherited = advice == libc::MADV_DOFORK;
            }
        }

        // Linux may drop freed pages at any time, so we always do it at once.
        if matches!(advice, libc::MADV_DONTNEED | libc::MADV_FREE) && !range.is_empty() {
            self.discard(range)?;
        }
        Ok(0)
    }

    /// Resets private pages to zeros, or to the bytes of their file.
    fn discard(&mut self, range: Range<u64>) -> Result<()> {
        let parts = self.space().regions.parts(&range);
        if !parts.iter().any(|part| matches!(part.contents, Contents::File { .. } | Contents::Disk(_))) {
            return Ok(self.space().real()?.discard(range)?);
        }

        for part in parts {
            let has_copies = self.space().stores.private.range(part.range.clone()).next().is_some();
            match part.contents {
                Contents::Disk(_) if !has_copies => {}
                Contents::Disk(_) | Contents::File { .. } => self.map_region(part)?,
                _ => self.space().real()?.discard(part.range)?,
            }
        }
        Ok(())
    }

    /// Says that every page is in memory, because the real machine decides which are.
    fn report_residence(&mut self, address: u64, length: u64, result: u64) -> Result {
        let range = self.mapped_pages(address, length)?;
        let count = (range.end - range.start) / PAGE;
        fail_if(count > TRANSFER_MAX, Errno::EAGAIN)?;
        self.write_bytes(result, &vec![1; size(count)])?;
        Ok(0)
    }
}
