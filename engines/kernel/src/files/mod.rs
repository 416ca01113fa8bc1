//! Paths and files.
//!
//! # The model
//!
//! The tree of a machine is its simulated disk, with *mounts* on it. A mount is a file or a folder that can
//! only be read, and that no fault reaches. It hides what the disk has at its path, as on Linux.
//!
//! | mount | comes from |
//! |---|---|
//! | `/usr`, `/lib`, `/lib64`, `/bin`, `/sbin`, a part of `/etc` | the real system |
//! | `/proc`, `/sys`, the devices in `/dev` | the simulator |
//! | the [real paths](crate::Setup::mounts) and [files](crate::Setup::files) of the setup | the user |
//!
//! A machine with a [root](crate::Root) mounts nothing of the real system. Its image lies below the disk,
//! as `/etc/hosts` and the like do on every machine. A change copies such a file to the disk.
//!
//! We resolve every path name by name, and the target of a symbolic link is a path of the machine. So no link
//! leads to a real file that is not mounted. For example, `/opt/python -> /usr/bin/python3` works, and
//! `/opt/home -> /home` leads nowhere.
//!
//! A program sees no real path, owner, inode or order of names. It sees the real times of the system's files,
//! because Python checks its compiled modules by them.
//!
//! | file | contents |
//! |---|---|
//! | `node.rs`, `paths.rs` | what a path names, and how it is found |
//! | `mounts/`, `generated/`, `processes.rs` | the mounts; the texts that we provide; `/proc/PID` |
//! | `live.rs`, `missing.rs` | the texts that change; the missing paths that count as unsupported |
//! | `disk.rs` | the calls to `seaworthy-linux`, and the wait for a sync |
//! | `open.rs`, `status.rs`, `names.rs` | opening; `stat` and listings; changes of names and attributes |
//! | `transfers.rs`, `reads.rs`, `aio.rs` | reads, writes and syncs; the same with Linux AIO |
//! | `devices.rs` | writes to devices; the ways to `/dev/assertions` |
//! | `ledger.rs` | `/dev/ledger`, which all servers share |
//! | `permissions.rs`, `events.rs`, `splice.rs` | the checks of modes; events for `inotify`; `splice` |
//! | `locks.rs`, `mappings.rs` | `flock` and `fcntl`; `mmap` |
//! | `special.rs`, `system_v/` | `mknod` and `memfd_create`; shared memory and semaphores of System V |

mod aio;
mod devices;
mod disk;
mod events;
mod generated;
mod ledger;
mod live;
mod locks;
mod mappings;
mod missing;
mod mounts;
mod names;
mod node;
mod open;
mod paths;
mod permissions;
mod processes;
mod reads;
mod special;
mod splice;
mod status;
mod system_v;
mod transfers;

pub use devices::ASSERTION_VARIABLES;
pub(crate) use mounts::Copies;

use crate::call::{OnSignal, int};
use crate::calls::system_calls;
use crate::descriptors::FileId;
use crate::{Kernel, State, TaskId};
use aio::AioRequests;
use locks::Locks;
use mappings::SyncFailure;
use mounts::Mounts;
use open::{OpenFile, ProcessFiles};
use seaworthy_linux::{FileResult, Handle};
use sim_core::disk::tree::Inode;
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;
use std::sync::Arc;
use syscalls::Errno;

/// All that a machine knows about files, besides its disk.
#[derive(Clone, Debug, Default)]
pub(crate) struct Files {
    /// The mounts. After the start, they only learn which directories of the disk belong to the image.
    mounts: Arc<Mounts>,
    open: BTreeMap<FileId, OpenFile>,
    /// How often each file of the disk is among those.
    openings: BTreeMap<Inode, usize>,
    /// The number of files that have been opened.
    opened: u64,
    processes: SmallMap<TaskId, ProcessFiles>,
    locks: Locks,
    /// A handle of our own for each file of the disk that is mapped.
    mapped: SmallMap<Inode, Handle>,
    sync_failure: SyncFailure,
    requests: AioRequests,
    system_v: system_v::Objects,
    /// Whether a program has listened for TCP, chosen a port of UDP, or connected to another machine with
    /// TCP. That shows that the entry script has started the server.
    pub(crate) has_server_started: bool,
}

impl Kernel {
    /// Takes the result of a call for a file that has waited for a sync.
    pub fn on_sync(&mut self, waiter: u64, result: FileResult) {
        if result.is_err() && self.files.sync_failure == SyncFailure::None {
            self.files.sync_failure = SyncFailure::New;
        }

        if waiter >= aio::FIRST_WAITER {
            self.files.requests.note_sync(waiter, result);
        } else if let Some(thread) = self.threads.get_mut(&TaskId(int(waiter)))
            // After an `execve`, another thread may have the id.
            && matches!(thread.state, State::Waits(wait) if wait.on_signal == OnSignal::Continues)
        {
            thread.attempt.synced = Some(result);
            self.wake_thread(TaskId(int(waiter)));
        }
    }
}

system_calls! {
    include aio, names, open, special, status, system_v, transfers;
    |this|
    // Many file systems have no extended attributes, and `ls` asks for those of every file.
    getxattr(path: Text, attribute: Text, value: OutBytes, size: Size) => Err(Errno::EOPNOTSUPP.into());
    lgetxattr(path: Text, attribute: Text, value: OutBytes, size: Size) => Err(Errno::EOPNOTSUPP.into());
    fgetxattr(descriptor: Descriptor, attribute: Text, value: OutBytes, size: Size) =>
        Err(Errno::EOPNOTSUPP.into());
    listxattr(path: Text, list: OutBytes, size: Size) => Err(Errno::EOPNOTSUPP.into());
    llistxattr(path: Text, list: OutBytes, size: Size) => Err(Errno::EOPNOTSUPP.into());
    flistxattr(descriptor: Descriptor, list: OutBytes, size: Size) => Err(Errno::EOPNOTSUPP.into());
    setxattr(path: Text, attribute: Text, value: InBytes, size: Size, flags: Flags) =>
        this.refuse_call(Errno::EOPNOTSUPP);
    lsetxattr(path: Text, attribute: Text, value: InBytes, size: Size, flags: Flags) =>
        this.refuse_call(Errno::EOPNOTSUPP);
    fsetxattr(descriptor: Descriptor, attribute: Text, value: InBytes, size: Size, flags: Flags) =>
        this.refuse_call(Errno::EOPNOTSUPP);
    removexattr(path: Text, attribute: Text) => this.refuse_call(Errno::EOPNOTSUPP);
    lremovexattr(path: Text, attribute: Text) => this.refuse_call(Errno::EOPNOTSUPP);
    fremovexattr(descriptor: Descriptor, attribute: Text) => this.refuse_call(Errno::EOPNOTSUPP);

    name_to_handle_at(directory: Descriptor, path: Text, handle: Address, mount: Address, flags: Flags) =>
        this.refuse_call(Errno::EOPNOTSUPP);
    fanotify_init(flags: Flags, open_flags: Flags) => this.refuse_call(Errno::ENOSYS);
    openat2(directory: Descriptor, path: Text, how: Address, size: Size) => this.refuse_call(Errno::ENOSYS);
    fchmodat2(directory: Descriptor, path: Text, mode: Mode, flags: Flags) => this.refuse_call(Errno::ENOSYS);
    cachestat(descriptor: Descriptor, range: Address, result: Address, flags: Flags) =>
        this.refuse_call(Errno::ENOSYS);
}
