//! The map of an address space: which ranges are mapped, and to what.

use crate::call::{Incomplete, Result};
use crate::descriptors::FileId;
use crate::image::Image;
use core::ops::Range;
use seaworthy_trap::SharedMemory;
use sim_core::disk::tree::Inode;
use std::collections::BTreeMap;
use std::sync::Arc;

/// What the memory of a region is.
#[derive(Clone, Debug)]
pub(crate) enum Contents {
    /// It began as zeros.
    Private,
    /// It began as zeros, and `brk` has made it.
    Heap,
    /// It began as zeros, and is the stack of the first thread.
    Stack,
    /// It began as zeros, and the children of the process share it.
    Shared {
        memory: Arc<SharedMemory>,
        /// The position in that memory of the region's first byte.
        offset: u64,
    },
    /// It began as the bytes of a file that does not change.
    File {
        /// The path of the file on the machine.
        path: Arc<[u8]>,
        image: Arc<Image>,
        /// The position in the file of the region's first byte.
        offset: u64,
    },
    /// It shows a file of the disk, or one in memory.
    Disk(DiskFile),
}

impl Contents {
    /// Returns new memory without a file for a range.
    pub(crate) fn zeros(range: &Range<u64>, is_shared: bool) -> Result<Self> {
        if !is_shared {
            return Ok(Self::Private);
        }
        if range.end - range.start > SharedMemory::SIZE {
            let limit = SharedMemory::SIZE >> 40;
            return Err(Incomplete::lacks(format_args!(
                "maps more than {limit} TiB of shared memory at once"
            )));
        }
        Ok(Self::Shared { memory: Arc::new(SharedMemory::new()?), offset: 0 })
    }
}

/// The part of a file of the disk that a region shows.
#[derive(Clone, Debug)]
pub(crate) struct DiskFile {
    pub(crate) inode: Inode,
    /// The open file that was mapped. Its locks last as long as the mapping.
    pub(crate) opened: FileId,
    pub(crate) path: Arc<[u8]>,
    /// The position in the file of the region's first byte.
    pub(crate) offset: u64,
    /// The size that the whole file has now.
    pub(crate) size: u64,
    pub(crate) sharing: Sharing,
}

impl DiskFile {
    pub(crate) fn is_shared(&self) -> bool {
        self.sharing != Sharing::Private
    }
}

/// What a store to a mapped file does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sharing {
    /// It changes a copy of its page.
    Private,
    /// It is impossible, because the file was opened only for reading.
    ReadOnly,
    /// It changes the file.
    Writable,
}

/// Pages that one call has mapped, and that have one protection.
#[derive(Clone, Debug)]
pub(crate) struct Region {
    pub(crate) range: Range<u64>,
    pub(crate) protection: i32,
    pub(crate) contents: Contents,
    /// Whether the child of a `fork` gets it.
    pub(super) is_inherited: bool,
}

impl Region {
    pub(crate) const fn new(range: Range<u64>, protection: i32, contents: Contents) -> Self {
        Self { range, protection, contents, is_inherited: true }
    }

    pub(crate) const fn disk_file(&self) -> Option<&DiskFile> {
        if let Contents::Disk(file) = &self.contents { Some(file) } else { None }
    }

    /// Returns whether it has the code of a file, which the program cannot change without a call.
    pub(crate) const fn is_fixed_code(&self) -> bool {
        matches!(self.contents, Contents::File { .. }) && self.protection == libc::PROT_READ | libc::PROT_EXEC
    }

    /// Keeps the addresses below `address`, and returns the others.
    fn split_off(&mut self, address: u64) -> Self {
        let mut upper = Self { range: address..self.range.end, ..self.clone() };
        if let Contents::Shared { offset, .. }
        | Contents::File { offset, .. }
        | Contents::Disk(DiskFile { offset, .. }) = &mut upper.contents
        {
            *offset += address - self.range.start;
        }
        self.range.end = address;
        upper
    }
}

/// Regions that do not overlap, by their first addresses.
///
/// They are in a tree: new mappings get ever lower addresses, which is the worst order for a sorted vector.
#[derive(Clone, Debug, Default)]
pub(crate) struct Regions(BTreeMap<u64, Region>);

impl Regions {
    /// Returns all regions in ascending order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Region> {
        self.0.values()
    }

    /// Returns the region that contains an address.
    pub(crate) fn at(&self, address: u64) -> Option<&Region> {
        let (_, region) = self.0.range(..=address).next_back()?;
        (address < region.range.end).then_some(region)
    }

    /// Returns the parts of the regions that lie in a range, in ascending order.
    pub(crate) fn parts(&self, range: &Range<u64>) -> Vec<Region> {
        if range.is_empty() {
            return Vec::new();
        }

        let first = self.at(range.start).map_or(range.start, |region| region.range.start);
        let clip = |(_, region): (_, &Region)| {
            let mut part = region.clone().split_off(range.start.max(region.range.start));
            part.range.end = part.range.end.min(range.end);
            part
        };
        self.0.range(first..range.end).map(clip).collect()
    }

    pub(super) fn is_free(&self, range: &Range<u64>) -> bool {
        self.0.range(..range.end).next_back().is_none_or(|(_, region)| region.range.end <= range.start)
    }

    pub(super) fn is_mapped(&self, range: &Range<u64>) -> bool {
        let mut address = range.start;
        while address < range.end {
            let Some(region) = self.at(address) else { return false };
            address = region.range.end;
        }
        true
    }

    /// Returns the highest free range of a size within some addresses.
    pub(super) fn find_free(&self, size: u64, within: Range<u64>) -> Option<Range<u64>> {
        let mut end = within.end;
        for region in self.0.range(..end).rev().map(|(_, region)| region) {
            if end.saturating_sub(region.range.end) >= size {
                break;
            }
            end = region.range.start;
        }
        let start = end.checked_sub(size).filter(|start| *start >= within.start)?;
        Some(start..end)
    }

    fn split_at(&mut self, address: u64) {
        let Some((_, region)) = self.0.range_mut(..address).next_back() else { return };
        if address < region.range.end {
            let upper = region.split_off(address);
            self.0.insert(address, upper);
        }
    }

    /// Splits the regions at both ends of a range, and returns those within it.
    pub(super) fn within(&mut self, range: &Range<u64>) -> impl Iterator<Item = &mut Region> {
        self.split_at(range.start);
        self.split_at(range.end);
        self.0.range_mut(range.clone()).map(|(_, region)| region)
    }

    /// Removes and returns what a range has.
    pub(super) fn remove(&mut self, range: &Range<u64>) -> Vec<Region> {
        let starts: Vec<u64> = self.within(range).map(|region| region.range.start).collect();
        starts.iter().filter_map(|start| self.0.remove(start)).collect()
    }

    /// Puts a region in place of what its range had.
    pub(super) fn insert(&mut self, region: Region) {
        self.remove(&region.range);

        // The heap grows in many small steps.
        if let Some((_, below)) = self.0.range_mut(..region.range.start).next_back()
            && matches!((&below.contents, &region.contents), (Contents::Heap, Contents::Heap))
            && below.range.end == region.range.start
            && below.protection == region.protection
            && below.is_inherited == region.is_inherited
        {
            below.range.end = region.range.end;
        } else {
            self.0.insert(region.range.start, region);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::RandomStream;

    const END: u64 = 40;

    #[test]
    fn regions_agree_with_a_list_of_all_addresses() {
        let mut random = RandomStream::new(1, "regions", 0);
        let mut regions = Regions::default();
        let mut model = vec![None; 40];

        for protection in 0..2_000 {
            let start = random.below(END);
            let range = start..random.between(start + 1, END.min(start + 8));
            let indexes = |range: &Range<u64>| range.start.try_into().unwrap()..range.end.try_into().unwrap();
            let is_free = |range: &Range<u64>| model[indexes(range)].iter().all(Option::is_none);

            assert_eq!(regions.is_free(&range), is_free(&range));
            assert_eq!(regions.is_mapped(&range), model[indexes(&range)].iter().all(Option::is_some));
            assert_eq!(regions.at(start).map(|it| it.protection), model[indexes(&range)][0]);
            let parts = regions.parts(&range).into_iter();
            let protections = parts.flat_map(|part| part.range.map(move |_| part.protection));
            assert!(protections.eq(model[indexes(&range)].iter().flatten().copied()));
            let size = range.end - range.start;
            let highest = (2..=30 - size).rev().map(|start| start..start + size).find(is_free);
            assert_eq!(regions.find_free(size, 2..30), highest);

            if random.coin() {
                regions.remove(&range);
                model[indexes(&range)].fill(None);
            } else {
                model[indexes(&range)].fill(Some(protection));
                regions.insert(Region::new(range, protection, Contents::Private));
            }
        }
    }
}
