//! Descriptors, and all that they can stand for except files.
//!
//! A descriptor is a number in the table of a process. It names a [`Description`], which `dup` and `fork`
//! share. That has the flags, and names a [`Resource`] such as a pipe. It lasts until its last descriptor is
//! closed, no call waits on it, and no message of a Unix socket carries it.
//!
//! No resource blocks: it fails with `EAGAIN`, and [`waiting`] turns that into a wait. When a resource
//! changes, it [wakes](crate::Kernel::wake) its description, which is also an edge for `epoll`.
//!
//! | module | job |
//! |---|---|
//! | `table`, `numbers` | the numbers of a process, `dup`, `close`, `fcntl` and `ioctl` |
//! | `transfers`, `buffers`, `splice` | `read` and `write`; the memory that they use; `splice` |
//! | `waiting`, `poll`, `epoll` | readiness and blocking; the calls that wait for several descriptors |
//! | `pipes`, `streams` | pipes; standard input, output and error |
//! | `notifiers` | `eventfd`, `timerfd` and `signalfd` |
//! | `watches`, `processes` | `inotify`; the descriptors that name a process |
//! | `sockets` | TCP, UDP, Unix sockets and netlink |

mod buffers;
mod epoll;
mod notifiers;
mod numbers;
mod pipes;
mod poll;
mod processes;
mod sockets;
mod splice;
mod streams;
mod table;
mod transfers;
mod waiting;
mod watches;

pub(crate) use buffers::{Buffers, Source};
pub(crate) use watches::{EVENTS_MAX, FileEvent, INSTANCES_MAX, WATCHES_MAX};

use crate::abi;
use crate::call::{Result, fail_if};
use crate::calls::system_calls;
use crate::world::Stream;
use crate::{Current, TaskId};
use epoll::Epoll;
use notifiers::Notifiers;
use pipes::{Pipe, PipeId};
use sim_core::small_map::{SmallMap, SmallSet};
use sockets::Sockets;
use std::collections::{BTreeMap, BTreeSet};
use streams::Streams;
use syscalls::Errno;
use table::Table;
use waiting::Waiter;
use watches::Watches;

/// What a description is ready for. `poll` and `epoll` use the same bits.
type Events = i32;

const READABLE: Events = libc::EPOLLIN | libc::EPOLLRDNORM;
const WRITABLE: Events = libc::EPOLLOUT | libc::EPOLLWRNORM;

/// The events that a program gets without asking.
const BROKEN: Events = libc::EPOLLERR | libc::EPOLLHUP;

/// The events of a change that concerns every waiter.
const ANY: Events = !0;

/// Returns the events whose conditions hold.
fn events_if(conditions: &[(bool, Events)]) -> Events {
    conditions.iter().filter(|(holds, _)| *holds).fold(0, |all, (_, events)| all | events)
}

/// Returns the bytes of a field in a structure of the program. They are 0 if the structure is too short.
fn field<const N: usize>(bytes: &[u8], offset: usize) -> [u8; N] {
    bytes.get(offset..).and_then(<[u8]>::first_chunk).copied().unwrap_or([0; N])
}

/// An open file. The module `files` chooses the number, and keeps the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FileId(pub(crate) u64);

/// What the module `files` needs to know about a descriptor.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Entry {
    /// Its file, unless it is a pipe, a socket or the like.
    pub(crate) file: Option<FileId>,
    /// Its access mode and its status flags.
    pub(crate) flags: i32,
}

/// What `fstat` and `/proc/self/fd` show of a descriptor that is no file.
#[derive(Clone, Debug)]
pub(crate) struct Pseudo {
    pub(crate) mode: u32,
    pub(crate) inode: u64,
    /// The target of its link, such as `pipe:[7]`.
    pub(crate) name: String,
}

/// The id of a description. A machine never reuses one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct DescriptionId(u64);

/// What a description stands for. A resource without an id of its own is kept by that of the description.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Resource {
    File(FileId),
    Output(Stream),
    Pipe(PipeId),
    Counter,
    Timer,
    Signals,
    Epoll,
    Socket,
    Watches,
    Process(TaskId),
}

/// An open description.
#[derive(Clone, Debug)]
struct Description {
    resource: Resource,
    /// The access mode and the status flags.
    flags: i32,
    /// The number of descriptors, calls, messages and backlogs that keep it open.
    references: u64,
    /// Each epoll that watches it, with the descriptor under which it does.
    watchers: SmallSet<(DescriptionId, i32)>,
}

impl Description {
    const fn can_read(&self) -> bool {
        matches!(self.flags & (abi::O_ACCMODE | libc::O_PATH), libc::O_RDONLY | libc::O_RDWR)
    }

    const fn can_write(&self) -> bool {
        matches!(self.flags & (abi::O_ACCMODE | libc::O_PATH), libc::O_WRONLY | libc::O_RDWR)
    }

    const fn is_blocking(&self) -> bool {
        self.flags & libc::O_NONBLOCK == 0
    }
}

/// The descriptors of a machine.
#[derive(Clone, Debug, Default)]
pub(crate) struct Descriptors {
    tables: SmallMap<TaskId, Table>,
    // What a program can have thousands of is in trees, so that closing one does not move the others.
    descriptions: BTreeMap<DescriptionId, Description>,
    /// The last number that a description or a pipe has got.
    last_number: u64,
    /// What each thread waits for.
    waiters: SmallMap<TaskId, Waiter>,
    /// Each description of those waiters, with their threads.
    waited_for: BTreeSet<(DescriptionId, TaskId)>,
    streams: Streams,
    pipes: BTreeMap<PipeId, Pipe>,
    notifiers: Notifiers,
    epolls: BTreeMap<DescriptionId, Epoll>,
    sockets: Sockets,
    watches: Watches,
    /// Each process that has a description, with that description.
    of_processes: BTreeSet<(TaskId, DescriptionId)>,
}

impl Descriptors {
    const fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    /// Adds a description. The caller has its only reference.
    fn open(&mut self, resource: Resource, flags: i32) -> DescriptionId {
        let id = DescriptionId(self.next_number());
        let description = Description { resource, flags, references: 1, watchers: SmallSet::new() };
        self.descriptions.insert(id, description);
        id
    }

    fn description(&mut self, id: DescriptionId) -> &mut Description {
        self.descriptions.get_mut(&id).expect("a reference keeps a description open")
    }

    /// Adds a reference.
    fn share(&mut self, id: DescriptionId) {
        self.description(id).references += 1;
    }
}

system_calls! {
    include epoll, notifiers, pipes, poll, processes, sockets, splice, table, transfers, watches;
}

impl Current<'_> {
    /// Returns the file and the flags of a descriptor.
    pub(crate) fn entry(&mut self, descriptor: i32) -> Result<Entry> {
        let id = self.find_description(descriptor)?;
        let Description { resource, flags, .. } = *self.description(id);
        let file = if let Resource::File(file) = resource { Some(file) } else { None };
        Ok(Entry { file, flags })
    }

    /// Describes a descriptor that is no file.
    pub(crate) fn pseudo_status(&mut self, descriptor: i32) -> Result<Pseudo> {
        let id = self.find_description(descriptor)?;
        let pipe = |inode| Pseudo { mode: libc::S_IFIFO | 0o600, inode, name: format!("pipe:[{inode}]") };
        let anonymous = |kind| Pseudo { mode: 0o600, inode: id.0, name: format!("anon_inode:[{kind}]") };

        Ok(match self.description(id).resource {
            Resource::File(_) => return Err(Errno::EINVAL.into()),
            Resource::Output(stream) => pipe(streams::inode(stream)),
            Resource::Pipe(PipeId(inode)) => pipe(inode),
            Resource::Counter => anonymous("eventfd"),
            Resource::Timer => anonymous("timerfd"),
            Resource::Signals => anonymous("signalfd"),
            Resource::Epoll => anonymous("eventpoll"),
            Resource::Watches => Pseudo { name: "anon_inode:inotify".into(), ..anonymous("") },
            Resource::Process(_) => anonymous("pidfd"),
            Resource::Socket => {
                Pseudo { mode: libc::S_IFSOCK | 0o777, inode: id.0, name: format!("socket:[{}]", id.0) }
            }
        })
    }

    /// Opens a pipe or a standard stream again, as a path such as `/dev/stderr` does.
    pub(crate) fn reopen_descriptor(&mut self, descriptor: i32, flags: i32) -> Result {
        let old = self.find_description(descriptor)?;
        // Such an end would not keep its pipe open.
        fail_if(flags & libc::O_PATH != 0 || flags & abi::O_ACCMODE == abi::O_ACCMODE, Errno::EINVAL)?;

        let id = match self.description(old).resource {
            Resource::Pipe(pipe) => self.open_pipe_end(pipe, table::kept_flags(flags)),
            output @ Resource::Output(_) => self.kernel.descriptors.open(output, table::kept_flags(flags)),
            _ => return Err(Errno::ENXIO.into()),
        };
        self.install(id, flags)
    }

    fn description(&mut self, id: DescriptionId) -> &mut Description {
        self.kernel.descriptors.description(id)
    }

    /// Drops a reference, and with the last one closes the resource.
    fn release(&mut self, id: DescriptionId) {
        // A socket can hold other sockets, to any depth.
        let mut released = vec![id];
        while let Some(id) = released.pop() {
            let description = self.description(id);
            description.references -= 1;
            if description.references > 0 {
                continue;
            }

            let Description { resource, flags, .. } = *description;
            match resource {
                Resource::File(file) => {
                    self.announce_closing(file, flags);
                    self.release_file(file);
                }
                Resource::Output(_) => {}
                Resource::Pipe(pipe) => self.close_pipe_end(pipe, id),
                Resource::Counter | Resource::Timer | Resource::Signals => self.close_notifier(id),
                Resource::Epoll => self.kernel.descriptors.close_epoll(id),
                Resource::Socket => released.extend(self.close_socket(id)),
                Resource::Watches => self.kernel.descriptors.watches.close(id),
                Resource::Process(process) => {
                    self.kernel.descriptors.of_processes.remove(&(process, id));
                }
            }
            self.kernel.descriptors.stop_watching(id);
            self.kernel.descriptors.descriptions.remove(&id);
        }
    }
}
