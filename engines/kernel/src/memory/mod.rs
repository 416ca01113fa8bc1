//! The memory of programs.
//!
//! We choose every address, so none depends on the real machine. As on Linux without its randomisation, a new
//! mapping takes the highest free range below the stack. Memory is only reserved: a page costs nothing until
//! it is written. A machine that has written more than its limit ends the run without a verdict.

mod calls;
mod copies;
mod disk_files;
mod loader;
mod regions;
mod space;
mod vdso;
pub(crate) mod voidstar;
mod writer;

pub(crate) use loader::Start;
pub(crate) use regions::{Contents, DiskFile, Region, Sharing};
pub(crate) use space::AddressSpace;

use crate::call::{Incomplete, PAGE, Result};
use crate::calls::system_calls;
use crate::identity::STACK_SIZE;
use crate::{Current, Kernel};
use core::ops::Range;
use disk_files::CachedFile;
use seaworthy_trap::{GUEST_END, SharedMemory};
use sim_core::disk::tree::Inode;
use sim_core::small_map::SmallMap;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The top of the first thread's stack.
const STACK_TOP: u64 = GUEST_END - (1 << 32);

/// The address of a program that can be loaded anywhere. Its heap follows it.
const PROGRAM_BASE: u64 = 0x5555_0000_0000;

/// The lowest address that a program may map.
const ADDRESS_MIN: u64 = 0x1_0000;

/// The addresses from which we choose.
const MAPPINGS: Range<u64> = 1 << 32..STACK_TOP - (1 << 30);

const fn page_start(address: u64) -> u64 {
    address - address % PAGE
}

const fn page_end(address: u64) -> u64 {
    page_start(address.saturating_add(PAGE - 1))
}

/// The number of an address space. The child of a `vfork` has that of its parent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SpaceId(u64);

impl SpaceId {
    /// The id for a process that has no program yet, or has ended.
    pub(crate) const NONE: Self = Self(0);

    pub(crate) const fn number(self) -> u64 {
        self.0
    }
}

/// A place in memory, which is the same for all processes that share it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Location {
    /// An address as an operation with `FUTEX_PRIVATE_FLAG` names it, whatever is mapped there.
    Address(SpaceId, u64),
    Private(SpaceId, u64),
    /// A child has shared memory at the same address as its parent.
    Shared(u64),
    /// A position in a file of the disk.
    File(Inode, u64),
}

/// The address spaces of a machine.
#[derive(Debug, Default)]
pub(crate) struct Spaces {
    all: SmallMap<SpaceId, AddressSpace>,
    count: u64,
    files: SmallMap<Inode, CachedFile>,
}

impl Spaces {
    pub(crate) fn get(&self, id: SpaceId) -> Option<&AddressSpace> {
        self.all.get(&id)
    }

    pub(crate) fn get_mut(&mut self, id: SpaceId) -> &mut AddressSpace {
        self.all.get_mut(&id).expect("a process that runs has memory")
    }

    fn add(&mut self, space: AddressSpace) -> SpaceId {
        self.count += 1;
        self.all.insert(SpaceId(self.count), space);
        SpaceId(self.count)
    }

    /// Returns each piece of shared memory that has no file, once.
    fn shared_pieces(&self) -> Vec<&Arc<SharedMemory>> {
        let mut seen = BTreeSet::new();
        let mut pieces = Vec::new();
        for region in self.all.values().flat_map(|space| space.regions.iter()) {
            if let Contents::Shared { memory, .. } = &region.contents
                && seen.insert(Arc::as_ptr(memory))
            {
                pieces.push(memory);
            }
        }
        pieces
    }

    /// Returns the bytes of real memory that mapped files and other shared memory take.
    fn shared_bytes(&self) -> u64 {
        let of_files = self.files.values().map(|file| &file.memory);
        let others = self.shared_pieces().into_iter().map(Arc::as_ref);
        of_files.chain(others).filter_map(SharedMemory::resident_bytes).sum()
    }
}

impl Kernel {
    /// Ends the run if the programs have written more memory than the machine may.
    pub(crate) fn check_memory(&mut self) -> Result<()> {
        let written = self.spaces.all.values_mut().filter_map(|space| space.real().ok()?.resident_bytes());
        if written.sum::<u64>() + self.spaces.shared_bytes() <= self.setup.memory_max {
            return Ok(());
        }
        let limit = self.setup.memory_max >> 20;
        Err(Incomplete::Unsupported(format!(
            "the program needs more than {limit} MiB; raise `memory` in the server configuration"
        )))
    }

    /// Returns the bytes of real memory that its programs have written, and the number of their real
    /// processes. Returns `None` for a clone that the real machine has refused.
    #[must_use]
    pub fn real_size(&self) -> Option<(u64, u64)> {
        let written: Option<u64> = self.spaces.all.values().map(AddressSpace::resident_bytes).sum();
        Some((written? + self.spaces.shared_bytes(), self.spaces.all.len() as u64))
    }
}

system_calls! {
    include calls;
}

impl Current<'_> {
    pub(crate) fn space(&mut self) -> &mut AddressSpace {
        let id = self.process().space;
        self.kernel.spaces.get_mut(id)
    }

    /// Ends the run if a fault at this address is an overflow of a stack that Linux would have extended.
    pub(crate) fn check_stack(&mut self, address: u64) -> Result<()> {
        let is_below_stack = (MAPPINGS.end..STACK_TOP - STACK_SIZE).contains(&address);
        if is_below_stack && self.process().limits.has_raised_stack() {
            let size = STACK_SIZE >> 20;
            return Err(Incomplete::lacks(format_args!(
                "needs more than {size} MiB of stack in its first thread"
            )));
        }
        Ok(())
    }

    pub(crate) fn locate(&mut self, address: u64) -> Location {
        match self.space().regions.at(address) {
            Some(Region { contents: Contents::Shared { .. }, .. }) => Location::Shared(address),
            Some(Region { range, contents: Contents::Disk(file), .. }) if file.is_shared() => {
                Location::File(file.inode, file.offset + (address - range.start))
            }
            _ => Location::Private(self.process().space, address),
        }
    }

    /// Returns a copy of this address space, for a child.
    pub(crate) fn fork_space(&mut self) -> Result<SpaceId> {
        let mut copy = self.space().fork();
        copy.real()?;
        for region in self.space().regions.iter().filter(|region| !region.is_inherited) {
            copy.unmap(region.range.clone())?;
        }
        Ok(self.kernel.spaces.add(copy))
    }

    /// Takes this process out of its address space, which ends unless another process uses it.
    pub(crate) fn leave_space(&mut self) -> Result<()> {
        // Its last call may have written to a mapping, which other processes already see.
        let written = if self.process().space == SpaceId::NONE { Ok(()) } else { self.write_stores() };

        let id = core::mem::replace(&mut self.process().space, SpaceId::NONE);
        if self.kernel.processes.values().all(|process| process.space != id) {
            self.kernel.spaces.all.remove(&id);
            self.release_unmapped_files();
        }
        written
    }
}
