//! The descriptors of each process, and the calls that copy, close and control them.

use super::numbers::TakenNumbers;
use super::{Description, DescriptionId, FileId, Resource};
use crate::abi;
use crate::call::{Incomplete, Result, fail_if, int, word};
use crate::calls::{names, system_calls};
use crate::{Current, TaskId};
use std::collections::BTreeMap;
use syscalls::Errno;

/// The flags that `F_SETFL` changes.
const CHANGEABLE_FLAGS: i32 = libc::O_APPEND | libc::O_NONBLOCK | libc::O_DIRECT | libc::O_NOATIME;

/// `O_LARGEFILE` as Linux has it. It is 0 in the C library.
const LARGE_FILE: i32 = 0o100_000;

#[derive(Clone, Copy, Debug)]
struct Slot {
    id: DescriptionId,
    closes_on_exec: bool,
}

/// The descriptors of a process.
#[derive(Clone, Debug, Default)]
pub(super) struct Table {
    slots: BTreeMap<i32, Slot>,
    taken: TakenNumbers,
    /// The highest descriptor that it has ever had.
    highest: i32,
}

impl Table {
    fn insert(&mut self, number: i32, slot: Slot) {
        self.slots.insert(number, slot);
        self.taken.insert(number);
        self.highest = self.highest.max(number);
    }

    fn remove(&mut self, number: i32) -> Option<Slot> {
        self.taken.remove(number);
        self.slots.remove(&number)
    }
}

/// Returns the flags of `open` that a description keeps.
pub(super) const fn kept_flags(flags: i32) -> i32 {
    let kept = flags & !(libc::O_CREAT | libc::O_EXCL | libc::O_NOCTTY | libc::O_TRUNC | libc::O_CLOEXEC);
    if flags & libc::O_PATH == 0 { kept | LARGE_FILE } else { kept }
}

system_calls! {
    |this|
    close(descriptor: Descriptor) => this.close_descriptor(descriptor);
    close_range(first: Int, last: Int, flags: Flags) => this.close_range(first, last, flags);
    dup(descriptor: Descriptor) => this.duplicate(descriptor, 0, false);
    dup2(old: Descriptor, new: Descriptor) =>
        if old == new { this.slot(old).map(|_| word(old)) } else { this.duplicate_to(old, new, 0) };
    dup3(old: Descriptor, new: Descriptor, flags: Flags) => this.duplicate_to(old, new, flags);
    fcntl(descriptor: Descriptor, command: Int, argument: Word) =>
        this.control_descriptor(descriptor, command, argument);
    ioctl(descriptor: Descriptor, request: Flags, argument: Word) =>
        this.control_device(descriptor, request, argument);
}

impl Current<'_> {
    fn table(&mut self) -> &mut Table {
        self.kernel.descriptors.tables.get_or_default(self.process)
    }

    fn slot(&mut self, descriptor: i32) -> Result<&mut Slot> {
        Ok(self.table().slots.get_mut(&descriptor).ok_or(Errno::EBADF)?)
    }

    pub(super) fn find_description(&mut self, descriptor: i32) -> Result<DescriptionId> {
        Ok(self.slot(descriptor)?.id)
    }

    /// Returns the number that the next descriptor gets.
    pub(crate) fn free_descriptor(&mut self) -> Result<i32> {
        self.lowest_free(0)
    }

    fn lowest_free(&mut self, least: i32) -> Result<i32> {
        let free = self.table().taken.lowest_free(least);
        fail_if(!self.is_within_limit(free), Errno::EMFILE)?;
        Ok(free)
    }

    /// Returns whether a new descriptor may have a number.
    fn is_within_limit(&mut self, number: i32) -> bool {
        (0..self.process().limits.descriptors()).contains(&number)
    }

    /// Returns the number of descriptors for which Linux would have made room in this process.
    pub(super) fn table_size(&mut self) -> u64 {
        word(self.table().highest + 1).next_multiple_of(64)
    }

    pub(crate) fn closes_on_exec(&mut self, descriptor: i32) -> Result<bool> {
        Ok(self.slot(descriptor)?.closes_on_exec)
    }

    /// Returns the descriptors of this process, in order.
    pub(crate) fn descriptor_numbers(&mut self) -> Vec<i32> {
        self.table().slots.keys().copied().collect()
    }

    /// Returns a descriptor for a file that was opened with `flags`. Releases the file if there is none.
    pub(crate) fn install_file(&mut self, file: FileId, flags: i32) -> Result {
        let id = self.kernel.descriptors.open(Resource::File(file), kept_flags(flags));
        self.install(id, flags)
    }

    /// Turns a reference into a descriptor, or else drops it. Of the flags, only `O_CLOEXEC` counts.
    pub(super) fn install(&mut self, id: DescriptionId, flags: i32) -> Result {
        let number = self.free_descriptor().inspect_err(|_| self.release(id))?;
        self.table().insert(number, Slot { id, closes_on_exec: flags & libc::O_CLOEXEC != 0 });
        Ok(word(number))
    }

    /// Turns both references or none into descriptors, and writes the two numbers to an address.
    pub(super) fn install_pair(&mut self, ids: [DescriptionId; 2], flags: i32, address: u64) -> Result {
        let first = self.install(ids[0], flags).inspect_err(|_| self.release(ids[1]))?;
        let second = self.install(ids[1], flags).inspect_err(|_| self.close_if_open(int(first)))?;

        let written = self.write(address, [int(first), int(second)]);
        if written.is_err() {
            self.close_if_open(int(first));
            self.close_if_open(int(second));
        }
        written?;
        Ok(0)
    }

    /// Gives a new child the descriptors of this process.
    pub(crate) fn pass_on_descriptors(&mut self, child: TaskId) {
        let table = self.table().clone();
        for slot in table.slots.values() {
            self.kernel.descriptors.share(slot.id);
        }
        self.kernel.descriptors.tables.insert(child, table);
    }

    pub(crate) fn close_descriptors_on_exec(&mut self) {
        self.end_waits_of_process();
        for (descriptor, slot) in self.table().slots.clone() {
            if slot.closes_on_exec {
                self.close_if_open(descriptor);
            }
        }
    }

    pub(crate) fn close_all_descriptors(&mut self) {
        self.end_waits_of_process();
        for descriptor in self.descriptor_numbers() {
            self.close_if_open(descriptor);
        }
        self.kernel.descriptors.tables.remove(&self.process);

        if self.process == self.kernel.first {
            self.print_unfinished_lines();
        }
    }

    fn close_descriptor(&mut self, descriptor: i32) -> Result {
        self.slot(descriptor)?;
        self.close_if_open(descriptor);
        Ok(0)
    }

    fn close_if_open(&mut self, descriptor: i32) {
        let Some(Slot { id, .. }) = self.table().remove(descriptor) else { return };
        if let Description { resource: Resource::File(file), flags, .. } = *self.description(id)
            && flags & libc::O_PATH == 0
        {
            self.on_file_closed(file);
        }
        self.release(id);
    }

    fn close_range(&mut self, first: i32, last: i32, flags: i32) -> Result {
        let range = first.cast_unsigned()..=last.cast_unsigned();
        let flags = flags.cast_unsigned();
        let known = libc::CLOSE_RANGE_CLOEXEC | libc::CLOSE_RANGE_UNSHARE;
        fail_if(range.is_empty() || flags & !known != 0, Errno::EINVAL)?;

        let threads = self.kernel.threads.values().filter(|thread| thread.process == self.process).count();
        if flags & libc::CLOSE_RANGE_UNSHARE != 0 && threads > 1 {
            return Err(self.refuse("close_range(CLOSE_RANGE_UNSHARE)", Errno::ENOSYS));
        }

        // Both numbers are unsigned, so a negative one is above all descriptors.
        let [first, last] = [first, last].map(|number| if number < 0 { i32::MAX } else { number });
        for descriptor in Vec::from_iter(self.table().slots.range(first..=last).map(|(number, _)| *number)) {
            if flags & libc::CLOSE_RANGE_CLOEXEC == 0 {
                self.close_if_open(descriptor);
            } else {
                self.slot(descriptor)?.closes_on_exec = true;
            }
        }
        Ok(0)
    }

    fn duplicate(&mut self, descriptor: i32, least: i32, closes_on_exec: bool) -> Result {
        let id = self.find_description(descriptor)?;
        fail_if(least != 0 && !self.is_within_limit(least), Errno::EINVAL)?;
        let number = self.lowest_free(least)?;

        self.kernel.descriptors.share(id);
        self.table().insert(number, Slot { id, closes_on_exec });
        Ok(word(number))
    }

    fn duplicate_to(&mut self, descriptor: i32, number: i32, flags: i32) -> Result {
        fail_if(descriptor == number || flags & !libc::O_CLOEXEC != 0, Errno::EINVAL)?;
        fail_if(!self.is_within_limit(number), Errno::EBADF)?;
        self.slot(descriptor)?;

        self.close_if_open(number);
        self.duplicate(descriptor, number, flags != 0)
    }

    fn control_descriptor(&mut self, descriptor: i32, command: i32, value_or_address: u64) -> Result {
        let argument = int(value_or_address);
        let Slot { id, closes_on_exec } = *self.slot(descriptor)?;
        let Description { resource, flags, .. } = *self.description(id);

        match (command, resource) {
            (libc::F_DUPFD, _) => self.duplicate(descriptor, argument, false),
            (libc::F_DUPFD_CLOEXEC, _) => self.duplicate(descriptor, argument, true),
            (libc::F_GETFD, _) => Ok(closes_on_exec.into()),
            (libc::F_SETFD, _) => self.set_close_on_exec(descriptor, argument & libc::FD_CLOEXEC != 0),
            (libc::F_GETFL, _) => Ok(word(flags)),
            _ if flags & libc::O_PATH != 0 => Err(Errno::EBADF.into()),
            (libc::F_SETFL, _) => self.set_status_flags(id, argument),

            (libc::F_GETPIPE_SZ | libc::F_SETPIPE_SZ, Resource::Pipe(pipe)) => {
                self.size_pipe(pipe, (command == libc::F_SETPIPE_SZ).then_some(argument))
            }
            (libc::F_GETPIPE_SZ | libc::F_SETPIPE_SZ, _) if !matches!(resource, Resource::Output(_)) => {
                Err(Errno::EBADF.into())
            }
            (_, Resource::File(file)) => self.control_file(file, flags, command, value_or_address),
            (libc::F_GET_SEALS | libc::F_ADD_SEALS, _) => Err(Errno::EINVAL.into()),
            _ => Err(self.refuse_command(command)),
        }
    }

    /// Fails an unsupported `fcntl` command.
    pub(crate) fn refuse_command(&mut self, command: i32) -> Incomplete {
        self.refuse(&format!("fcntl({})", names::DESCRIPTOR_COMMANDS.of(command)), Errno::EINVAL)
    }

    /// Fails an unsupported `ioctl` request.
    pub(crate) fn refuse_request(&mut self, request: u64) -> Incomplete {
        let name = match names::DEVICE_REQUESTS.find(int(request)) {
            Some(name) => name,
            // The request is for a terminal. No descriptor is one, so it fails on Linux too.
            None if request.to_le_bytes()[1] == b'T' => return Errno::ENOTTY.into(),
            None => format!("{request:#x}"),
        };
        self.refuse(&format!("ioctl({name})"), Errno::ENOTTY)
    }

    fn set_close_on_exec(&mut self, descriptor: i32, closes_on_exec: bool) -> Result {
        self.slot(descriptor)?.closes_on_exec = closes_on_exec;
        Ok(0)
    }

    fn set_status_flags(&mut self, id: DescriptionId, flags: i32) -> Result {
        let description = self.description(id);
        let is_file = matches!(description.resource, Resource::File(_));
        if !is_file && flags & (libc::O_ASYNC | libc::O_DIRECT) != 0 {
            return Err(self.refuse("O_ASYNC or O_DIRECT for a pipe or a socket", Errno::EINVAL));
        }

        description.flags = description.flags & !CHANGEABLE_FLAGS | flags & CHANGEABLE_FLAGS;
        Ok(0)
    }

    fn control_device(&mut self, descriptor: i32, request: i32, argument: u64) -> Result {
        let request = u64::from(request.cast_unsigned());
        let id = self.find_description(descriptor)?;
        let Description { resource, flags, .. } = *self.description(id);
        fail_if(flags & libc::O_PATH != 0, Errno::EBADF)?;

        match (request, resource) {
            (abi::FIOCLEX, _) => self.set_close_on_exec(descriptor, true),
            (abi::FIONCLEX, _) => self.set_close_on_exec(descriptor, false),
            (abi::FIONBIO, _) => {
                let added = if self.read::<i32>(argument)? == 0 { 0 } else { libc::O_NONBLOCK };
                self.description(id).flags = flags & !libc::O_NONBLOCK | added;
                Ok(0)
            }

            (_, Resource::File(file)) => self.file_ioctl(file, request, argument),
            (abi::FIOASYNC, _) => {
                let added = if self.read::<i32>(argument)? == 0 { 0 } else { libc::O_ASYNC };
                self.set_status_flags(id, flags | added)
            }
            (abi::FIONREAD, Resource::Pipe(pipe)) => {
                let count = self.kernel.descriptors.pipes[&pipe].length();
                self.write::<i32>(argument, int(count))?;
                Ok(0)
            }
            (abi::FIONREAD, Resource::Watches) => {
                let count = self.kernel.descriptors.watches.unread(id);
                self.write::<i32>(argument, int(count))?;
                Ok(0)
            }
            (abi::FIONREAD, Resource::Output(_)) => {
                self.write::<i32>(argument, 0)?;
                Ok(0)
            }
            (_, Resource::Socket) => self.socket_ioctl(id, request, argument),
            _ => Err(self.refuse_request(request)),
        }
    }
}
