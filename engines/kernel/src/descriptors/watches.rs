//! `inotify`: the watches of each instance, and its queue. `files/events.rs` makes the events.

use super::buffers::Buffers;
use super::{DescriptionId, Events, READABLE, Resource, events_if};
use crate::Current;
use crate::call::{Result, fail_if, size, word};
use crate::calls::system_calls;
use sim_core::disk::tree::Inode;
use sim_core::small_map::SmallMap;
use std::collections::{BTreeMap, VecDeque};
use syscalls::Errno;

/// The most events in a queue, and the most watches of a machine. These are defaults of Linux.
pub(crate) const EVENTS_MAX: usize = 16_384;
pub(crate) const WATCHES_MAX: usize = 65_536;

/// The most instances of a machine.
pub(crate) const INSTANCES_MAX: usize = 128;

/// The size of an `inotify_event` without its name. The size of the name is a multiple of it.
const HEADER_SIZE: usize = 16;

/// The bits of a mask that are no events.
const OPTIONS: u32 = libc::IN_ONLYDIR
    | libc::IN_DONT_FOLLOW
    | libc::IN_EXCL_UNLINK
    | libc::IN_MASK_CREATE
    | libc::IN_MASK_ADD
    | libc::IN_ONESHOT;

/// The bits that a program gets without asking.
const UNASKED: u32 = libc::IN_UNMOUNT | libc::IN_Q_OVERFLOW | libc::IN_IGNORED | libc::IN_ISDIR;

/// What has happened to a file.
#[derive(Clone, Debug)]
pub(crate) struct FileEvent {
    pub(crate) mask: u32,
    /// The number that the two events of a rename share, or 0.
    pub(crate) cookie: u32,
    /// The name of the file in the watched directory, or nothing for the watched file itself.
    pub(crate) name: Vec<u8>,
}

impl FileEvent {
    const fn unnamed(mask: u32) -> Self {
        Self { mask, cookie: 0, name: Vec::new() }
    }

    fn to_bytes(&self, watch: i32) -> Vec<u8> {
        let length =
            if self.name.is_empty() { 0 } else { (self.name.len() + 1).next_multiple_of(HEADER_SIZE) };
        let stored_length = u32::try_from(length).expect("a name is short");
        let mut bytes =
            [watch.cast_unsigned(), self.mask, self.cookie, stored_length].map(u32::to_le_bytes).concat();
        bytes.extend(&self.name);
        bytes.resize(HEADER_SIZE + length, 0);
        bytes
    }
}

/// A watched file, and whether it is on the disk. A mount can have the same inode.
type Watched = (Inode, bool);

#[derive(Clone, Copy, Debug)]
struct Watch {
    number: i32,
    mask: u32,
}

#[derive(Clone, Debug, Default)]
struct Instance {
    /// The file of each watch, by its number.
    files: BTreeMap<i32, Watched>,
    last_number: i32,
    /// The unread events, as a program reads them.
    queue: VecDeque<Vec<u8>>,
}

/// The instances of a machine.
#[derive(Clone, Debug, Default)]
pub(super) struct Watches {
    instances: SmallMap<DescriptionId, Instance>,
    by_file: BTreeMap<(Watched, DescriptionId), Watch>,
    last_cookie: u32,
}

impl Watches {
    fn instance(&mut self, id: DescriptionId) -> &mut Instance {
        self.instances.get_mut(&id).expect("the description is an instance of inotify")
    }

    fn on_disk(&self, inode: Inode) -> Vec<(DescriptionId, Watch)> {
        let range = ((inode, true), DescriptionId(0))..=((inode, true), DescriptionId(u64::MAX));
        self.by_file.range(range).map(|((_, id), watch)| (*id, *watch)).collect()
    }

    pub(super) fn readiness(&self, id: DescriptionId) -> Events {
        events_if(&[(!self.instances[&id].queue.is_empty(), READABLE)])
    }

    /// Returns the number of bytes in the queue of an instance.
    pub(super) fn unread(&self, id: DescriptionId) -> u64 {
        self.instances[&id].queue.iter().map(|event| event.len() as u64).sum()
    }

    pub(super) fn close(&mut self, id: DescriptionId) {
        for file in self.instances.remove(&id).unwrap_or_default().files.into_values() {
            self.by_file.remove(&(file, id));
        }
    }
}

system_calls! {
    |this|
    inotify_init() => this.open_watches(0);
    inotify_init1(flags: Flags) => this.open_watches(flags);
    inotify_add_watch(descriptor: Descriptor, path: Text, mask: Flags) =>
        this.add_watch(descriptor, path, mask.cast_unsigned());
    inotify_rm_watch(descriptor: Descriptor, watch: Int) => {
        let id = this.find_watches(descriptor)?;
        fail_if(!this.remove_watch(id, watch), Errno::EINVAL)?;
        Ok(0)
    };
}

impl Current<'_> {
    const fn watches(&mut self) -> &mut Watches {
        &mut self.kernel.descriptors.watches
    }

    fn open_watches(&mut self, flags: i32) -> Result {
        fail_if(flags & !(libc::IN_CLOEXEC | libc::IN_NONBLOCK) != 0, Errno::EINVAL)?;
        fail_if(self.watches().instances.len() >= INSTANCES_MAX, Errno::EMFILE)?;
        let id = self.kernel.descriptors.open(Resource::Watches, libc::O_RDONLY | flags & libc::IN_NONBLOCK);
        self.watches().instances.insert(id, Instance::default());
        self.install(id, flags)
    }

    fn find_watches(&mut self, descriptor: i32) -> Result<DescriptionId> {
        let id = self.find_description(descriptor)?;
        fail_if(self.description(id).resource != Resource::Watches, Errno::EINVAL)?;
        Ok(id)
    }

    fn add_watch(&mut self, descriptor: i32, path: u64, mask: u32) -> Result {
        fail_if(mask == 0 || mask & !(libc::IN_ALL_EVENTS | OPTIONS | UNASKED) != 0, Errno::EINVAL)?;
        let id = self.find_watches(descriptor)?;
        let adds = mask & libc::IN_MASK_ADD != 0;
        let must_create = mask & libc::IN_MASK_CREATE != 0;
        fail_if(adds && must_create, Errno::EINVAL)?;
        let file = self.find_watched(path, mask)?;

        let watches = self.watches();
        if let Some(watch) = watches.by_file.get_mut(&(file, id)) {
            fail_if(must_create, Errno::EEXIST)?;
            watch.mask = if adds { watch.mask | mask } else { mask };
            return Ok(word(watch.number));
        }

        fail_if(watches.by_file.len() >= WATCHES_MAX, Errno::ENOSPC)?;
        let instance = watches.instance(id);
        let number = instance.last_number.checked_add(1).ok_or(Errno::ENOSPC)?;
        instance.last_number = number;
        instance.files.insert(number, file);
        watches.by_file.insert((file, id), Watch { number, mask });
        Ok(word(number))
    }

    /// Removes a watch, and returns whether it has existed.
    fn remove_watch(&mut self, id: DescriptionId, number: i32) -> bool {
        let Some(file) = self.watches().instance(id).files.remove(&number) else { return false };
        self.watches().by_file.remove(&(file, id));
        self.push_event(id, number, &FileEvent::unnamed(libc::IN_IGNORED));
        true
    }

    pub(crate) fn has_watches(&self) -> bool {
        !self.kernel.descriptors.watches.by_file.is_empty()
    }

    pub(crate) fn is_watched(&mut self, inode: Inode) -> bool {
        !self.watches().on_disk(inode).is_empty()
    }

    /// Returns a number for the two events of a rename.
    pub(crate) fn next_cookie(&mut self) -> u32 {
        let watches = self.watches();
        watches.last_cookie = watches.last_cookie.checked_add(1).unwrap_or(1);
        watches.last_cookie
    }

    /// Gives an event to the watches of a file on the disk that have asked for it.
    pub(crate) fn queue_event(&mut self, inode: Inode, event: &FileEvent) {
        for (id, watch) in self.watches().on_disk(inode) {
            if watch.mask & event.mask & libc::IN_ALL_EVENTS != 0 {
                self.push_event(id, watch.number, event);
                if watch.mask & libc::IN_ONESHOT != 0 {
                    self.remove_watch(id, watch.number);
                }
            }
        }
    }

    /// Removes the watches of a file that no longer exists.
    pub(crate) fn end_watches(&mut self, inode: Inode) {
        for (id, watch) in self.watches().on_disk(inode) {
            self.remove_watch(id, watch.number);
        }
    }

    fn push_event(&mut self, id: DescriptionId, watch: i32, event: &FileEvent) {
        let queue = &mut self.watches().instance(id).queue;
        let is_full = queue.len() >= EVENTS_MAX;
        let bytes = if is_full {
            FileEvent::unnamed(libc::IN_Q_OVERFLOW).to_bytes(-1)
        } else {
            event.to_bytes(watch)
        };

        // Linux merges an event with the last one if they are equal. A full queue ends with one overflow.
        if queue.back() != Some(&bytes) && queue.len() <= EVENTS_MAX {
            queue.push_back(bytes);
            self.kernel.wake(id, READABLE);
        }
    }

    /// Reads as many whole events as fit.
    pub(super) fn read_events(&mut self, id: DescriptionId, buffers: &Buffers) -> Result {
        let queue = &self.watches().instance(id).queue;
        fail_if(queue.is_empty(), Errno::EAGAIN)?;

        let mut bytes = Vec::new();
        let mut count = 0;
        while let Some(event) = queue.get(count).filter(|it| bytes.len() + it.len() <= size(buffers.length()))
        {
            bytes.extend(event);
            count += 1;
        }
        fail_if(count == 0, Errno::EINVAL)?;

        self.watches().instance(id).queue.drain(..count);
        self.scatter(buffers, &bytes)
    }
}
