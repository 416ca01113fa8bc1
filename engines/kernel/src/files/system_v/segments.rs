//! Segments of shared memory. An attachment is a shared mapping of the segment's file.
//!
//! We count attachments in the maps of the processes, so `fork`, `execve`, `munmap` and an exit need no code.

use super::{DATA, Kind, Object};
use crate::Current;
use crate::abi::SegmentStatus;
use crate::call::{Incomplete, PAGE, Result, fail_if};
use crate::calls::system_calls;
use crate::descriptors::FileId;
use crate::memory::{Contents, DiskFile, Region, Sharing};
use sim_core::disk::tree::Inode;
use syscalls::Errno;

/// The size of the largest segment. Linux refuses one that is far beyond its memory.
pub(super) const SIZE_MAX: u64 = 1 << 40;

const SHM_EXEC: i32 = 0o10_0000;

system_calls! {
    |this|
    shmget(key: Int, size: Size, flags: Flags) => {
        // As for `mmap`, the machine has no huge pages.
        fail_if(flags & libc::SHM_HUGETLB != 0, Errno::ENOMEM)?;
        this.get_object(Kind::Segment, key, size, flags)
    };
    shmat(id: Int, address: Address, flags: Flags) -> Address => this.attach_segment(id, address, flags);
    shmdt(address: Address) => this.detach_segment(address);
    shmctl(id: Int, command: Int, status: Address) => this.control_segment(id, command, status);
}

impl Current<'_> {
    fn attach_segment(&mut self, id: i32, address: u64, flags: i32) -> Result {
        let Object { file, status, .. } = self.object(Kind::Segment, id)?.clone();
        let wish = if flags & libc::SHM_RND == 0 { address } else { address - address % PAGE };
        let replaces = flags & libc::SHM_REMAP != 0;
        fail_if(replaces && wish == 0, Errno::EINVAL)?;
        let placement = match address {
            0 => 0,
            _ if replaces => libc::MAP_FIXED,
            _ => libc::MAP_FIXED_NOREPLACE,
        };
        let range = self.place(wish, status.size, placement).map_err(|error| match error {
            Incomplete::Failed(Errno::EEXIST) => Errno::EINVAL.into(),
            other => other,
        })?;

        let (sharing, mut protection) = match flags & libc::SHM_RDONLY {
            0 => (Sharing::Writable, libc::PROT_READ | libc::PROT_WRITE),
            _ => (Sharing::ReadOnly, libc::PROT_READ),
        };
        if flags & SHM_EXEC != 0 {
            protection |= libc::PROT_EXEC;
        }

        // Each attachment counts as an open file of its own, by which `shmdt` finds its parts.
        self.kernel.files.opened += 1;
        let mapped = DiskFile {
            inode: file.inode,
            opened: FileId(self.kernel.files.opened),
            path: format!("/SYSV{:08x} (deleted)", status.ownership.key).as_bytes().into(),
            offset: DATA,
            size: self.hold_mapped(&file)?,
            sharing,
        };
        self.map_disk_file(&Region::new(range.clone(), protection, Contents::Disk(mapped)))?;
        self.note_attachments(id, SegmentStatus { used: self.wall_seconds(), ..status })?;
        Ok(range.start)
    }

    fn detach_segment(&mut self, address: u64) -> Result {
        let mut found = None;
        for region in self.space().regions.parts(&(address..u64::MAX)) {
            let Some(file) = region.disk_file() else { continue };
            let segment = self.objects().by_id.iter().find(|(_, object)| object.file.inode == file.inode);
            if let Some((&id, _)) = segment
                && region.range.start - address == file.offset - DATA
                && *found.get_or_insert((id, file.opened)) == (id, file.opened)
            {
                self.unmap(region.range.start, region.range.end - region.range.start)?;
            }
        }

        let (id, _) = found.ok_or(Errno::EINVAL)?;
        let status = self.object(Kind::Segment, id)?.status;
        self.note_attachments(id, SegmentStatus { detached: self.wall_seconds(), ..status })
    }

    /// Sets the status of a segment that this process has attached or detached.
    fn note_attachments(&mut self, id: i32, status: SegmentStatus) -> Result {
        self.object(Kind::Segment, id)?.status = SegmentStatus { last_process: self.process.0, ..status };
        self.save_object(id)?;
        self.release_unmapped_files();
        Ok(0)
    }

    /// Counts as Linux does, where each part of an attachment with a protection of its own is one.
    fn count_attachments(&self, inode: Inode) -> u64 {
        let mut count = 0;
        let mut last = None;
        for (region, file) in self.kernel.spaces.regions_of(inode) {
            count += u64::from(last != Some((file.opened, region.protection, region.range.start)));
            last = Some((file.opened, region.protection, region.range.end));
        }
        count
    }

    fn control_segment(&mut self, id: i32, command: i32, address: u64) -> Result {
        match command {
            libc::IPC_RMID => self.remove_object(Kind::Segment, id),
            libc::IPC_SET => self.set_ownership(Kind::Segment, id, address),
            libc::IPC_STAT => {
                let Object { file, status, .. } = self.object(Kind::Segment, id)?.clone();
                self.write(
                    address,
                    SegmentStatus { attachments: self.count_attachments(file.inode), ..status },
                )?;
                Ok(0)
            }
            // Nothing is ever swapped out.
            libc::SHM_LOCK | libc::SHM_UNLOCK => self.object(Kind::Segment, id).map(|_| 0),
            _ => Err(self.refuse(&format!("shmctl({command})"), Errno::EINVAL)),
        }
    }
}
