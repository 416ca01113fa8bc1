//! The shared memory and the semaphores of System V, and what both have: keys, ids and owners.
//!
//! Each object is a file in the hidden directory in memory, so it outlasts a kill but no crash, as on Linux.
//! Its name has its kind and its id, such as `m7`. Its first page has its status, and its data follows. A new
//! kernel reads those files at the first call that needs one. Permissions are not checked.

mod segments;
mod semaphores;

use super::node::{DiskNode, DiskPath};
use crate::Current;
use crate::abi::{Ownership, Plain, SegmentStatus};
use crate::call::{PAGE, Result, fail_if, int, word};
use crate::calls::system_calls;
use crate::time::SECOND;
use seaworthy_linux::{Handle, Update};
use sim_core::small_map::SmallMap;
use syscalls::Errno;

/// The position of an object's data in its file.
const DATA: u64 = PAGE;

const PERMISSIONS: i32 = 0o777;

/// The bit in the mode of an object that ends with its last attachment: `SHM_DEST`.
const REMOVED: i32 = 0o1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Segment,
    Semaphores,
}

impl Kind {
    fn file_name(self, id: i32) -> Vec<u8> {
        format!("{}{id}", if self == Self::Segment { 'm' } else { 's' }).into_bytes()
    }

    /// Returns the most objects of this kind, which is the default of Linux.
    const fn count_max(self) -> usize {
        match self {
            Self::Segment => 4_096,
            Self::Semaphores => 32_000,
        }
    }

    /// Returns the bytes of the data of a new object.
    fn data_size(self, size: u64) -> Result {
        fail_if(size == 0, Errno::EINVAL)?;
        fail_if(size > segments::SIZE_MAX, Errno::ENOMEM)?;
        Ok(match self {
            Self::Segment => size.next_multiple_of(PAGE),
            Self::Semaphores => size * semaphores::SAVED_SIZE,
        })
    }
}

#[derive(Clone, Debug)]
struct Object {
    kind: Kind,
    file: DiskNode,
    /// A set of semaphores uses a part of these fields. Its size is the number of its semaphores.
    status: SegmentStatus,
    semaphores: Vec<semaphores::Semaphore>,
}

/// The objects of a machine.
#[derive(Clone, Debug, Default)]
pub(super) struct Objects {
    /// The hidden directory, once its files have been read.
    directory: Option<Handle>,
    by_id: SmallMap<i32, Object>,
    next_id: i32,
    queue: semaphores::Queue,
}

system_calls! {
    include segments, semaphores;
}

impl Current<'_> {
    const fn objects(&mut self) -> &mut Objects {
        &mut self.kernel.files.system_v
    }

    const fn wall_seconds(&self) -> u64 {
        self.wall_time() / SECOND
    }

    /// Returns the hidden directory. The first call reads the objects that earlier programs have left.
    fn load_objects(&mut self) -> Result<Handle> {
        if let Some(directory) = self.objects().directory {
            return Ok(directory);
        }

        let directory = self.open_with(Handle::ROOT, Update::OpenHidden)?.at;
        for entry in self.list_on_disk(directory.base, u64::MAX)? {
            let Ok(id) = String::from_utf8_lossy(&entry.name[1..]).parse() else { continue };
            let kind =
                if entry.name == Kind::Segment.file_name(id) { Kind::Segment } else { Kind::Semaphores };
            let file = self.open_on_disk(&directory.join(&entry.name), libc::O_RDWR, 0)?;
            let status = SegmentStatus::decode(&self.load_from_disk(file.at.base, 0..DATA)?.bytes);
            self.add_object(id, kind, file, status)?;
        }
        self.objects().directory = Some(directory.base);
        Ok(directory.base)
    }

    fn add_object(&mut self, id: i32, kind: Kind, file: DiskNode, status: SegmentStatus) -> Result<()> {
        let count = if kind == Kind::Semaphores { status.size } else { 0 };
        let semaphores = self.load_semaphores(file.at.base, count)?;
        let objects = self.objects();
        objects.by_id.insert(id, Object { kind, file, status, semaphores });
        objects.next_id = objects.next_id.max(id + 1);
        Ok(())
    }

    fn object(&mut self, kind: Kind, id: i32) -> Result<&mut Object> {
        self.load_objects()?;
        Ok(self.objects().by_id.get_mut(&id).filter(|object| object.kind == kind).ok_or(Errno::EINVAL)?)
    }

    /// Writes what a kill must keep of an object to its file.
    fn save_object(&mut self, id: i32) -> Result {
        let object = &self.objects().by_id[&id];
        let handle = object.file.at.base;
        for (offset, bytes) in [(0, object.status.to_bytes()), (DATA, semaphores::saved(&object.semaphores))]
        {
            self.update(handle, Update::Store { offset, bytes: &bytes })?;
        }
        Ok(0)
    }

    /// Serves `shmget` and `semget`.
    fn get_object(&mut self, kind: Kind, key: i32, size: u64, flags: i32) -> Result {
        let directory = DiskPath::of(self.load_objects()?);
        let creates = flags & libc::IPC_CREAT != 0;
        let of_kind = self.objects().by_id.iter().filter(|(_, object)| object.kind == kind);
        if key != libc::IPC_PRIVATE {
            if let Some((id, object)) = of_kind.clone().find(|(_, object)| object.status.ownership.key == key)
            {
                fail_if(creates && flags & libc::IPC_EXCL != 0, Errno::EEXIST)?;
                fail_if(size > object.status.size, Errno::EINVAL)?;
                return Ok(word(*id));
            }
            fail_if(!creates, Errno::ENOENT)?;
        }
        let file_size = DATA + kind.data_size(size)?;
        fail_if(of_kind.count() >= kind.count_max(), Errno::ENOSPC)?;

        let id = self.objects().next_id;
        let file =
            self.open_on_disk(&directory.join(&kind.file_name(id)), libc::O_RDWR | libc::O_CREAT, 0)?;
        self.update(file.at.base, Update::Resize(file_size.cast_signed()))?;

        let user = int(self.process().account.user);
        let mode = flags & PERMISSIONS;
        let status = SegmentStatus {
            ownership: Ownership {
                key,
                user,
                group: user,
                creating_user: user,
                creating_group: user,
                mode,
                ..Ownership::ZERO
            },
            size,
            changed: self.wall_seconds(),
            creator: self.process.0,
            ..SegmentStatus::ZERO
        };
        self.add_object(id, kind, file, status)?;
        self.save_object(id)?;
        Ok(word(id))
    }

    /// Serves `IPC_SET`.
    fn set_ownership(&mut self, kind: Kind, id: i32, address: u64) -> Result {
        let Ownership { user, group, mode, .. } = self.read(address)?;
        let now = self.wall_seconds();
        let status = &mut self.object(kind, id)?.status;
        let mode = status.ownership.mode & !PERMISSIONS | mode & PERMISSIONS;
        status.ownership = Ownership { user, group, mode, ..status.ownership };
        status.changed = now;
        self.save_object(id)
    }

    /// Serves `IPC_RMID`.
    fn remove_object(&mut self, kind: Kind, id: i32) -> Result {
        let directory = self.load_objects()?;
        let ownership = &mut self.object(kind, id)?.status.ownership;
        if ownership.mode & REMOVED == 0 {
            ownership.mode |= REMOVED;
            ownership.key = libc::IPC_PRIVATE;
            self.update(directory, Update::Remove { path: &kind.file_name(id), is_directory: false })?;
            self.free_removed_objects();
        }
        Ok(0)
    }

    /// Frees the objects that have been removed, and that no process has attached.
    pub(super) fn free_removed_objects(&mut self) {
        let files = &mut self.kernel.files;
        let mut handles = Vec::new();
        files.system_v.by_id.retain(|_, Object { file, status, .. }| {
            let stays = status.ownership.mode & REMOVED == 0 || files.mapped.contains_key(&file.inode);
            if !stays {
                handles.push(file.at.base);
            }
            stays
        });
        for handle in handles {
            self.close_on_disk(handle);
        }
    }
}
