//! The locks of `flock` and `fcntl`, between the processes of a machine.
//!
//! A lock of `fcntl` belongs to a process, and ends when the process closes any descriptor of the file. Its
//! `F_OFD_` form and a lock of `flock` belong to an open file, which a mapping keeps open too. Locks of
//! `flock` conflict only with each other.

use super::node::Identity;
use super::open::Description;
use crate::abi::{FileLock, Plain};
use crate::call::{OnSignal, Result, fail_if};
use crate::descriptors::FileId;
use crate::{Current, Kernel, State, TaskId};
use sim_core::small_map::{SmallMap, SmallSet};
use std::collections::{BTreeMap, BTreeSet};
use syscalls::{Errno, Sysno};

/// The end of a lock that covers all that a file will ever have.
const NO_END: u64 = 1 << 63;

/// The command of `fcntl` that says how long data will live.
const SET_WRITE_HINT: i32 = 1_036;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    Process(TaskId),
    Description(FileId),
    Flock(FileId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Shared = 0,
    Exclusive = 1,
    Unlocked = 2,
}

/// A lock on the bytes from `start` to before `end`.
#[derive(Clone, Copy, Debug)]
struct Lock {
    file: Identity,
    owner: Owner,
    kind: Kind,
    start: u64,
    end: u64,
}

impl Lock {
    fn conflicts_with(&self, held: &Self) -> bool {
        let is_flock = |lock: &Self| matches!(lock.owner, Owner::Flock(_));
        let overlaps = self.file == held.file && self.start < held.end && held.start < self.end;
        let excludes = self.kind != Kind::Unlocked && [self.kind, held.kind].contains(&Kind::Exclusive);
        overlaps && excludes && self.owner != held.owner && is_flock(self) == is_flock(held)
    }

    /// Returns what `F_GETLK` says about it.
    fn describe(self) -> FileLock {
        let length = if self.end == NO_END { 0 } else { self.end - self.start };
        let process = if let Owner::Process(id) = self.owner { id.0.into() } else { -1 };
        FileLock {
            kind: self.kind as u16,
            start: self.start.cast_signed(),
            length: length.cast_signed(),
            process,
            ..FileLock::ZERO
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Locks {
    /// The locks on each file that has any.
    held: BTreeMap<Identity, Vec<Lock>>,
    /// The files with a lock that only a mapping keeps.
    kept_by_mappings: BTreeSet<Identity>,
    /// What each thread has last waited for. A signal may have ended that wait.
    wanted: SmallMap<TaskId, Lock>,
    /// Whether any thread has ever waited for a lock.
    has_waited: bool,
}

impl Locks {
    fn on(&self, file: Identity) -> impl Iterator<Item = &Lock> {
        self.held.get(&file).into_iter().flatten()
    }

    /// Moves the locks of a file to its copy.
    pub(super) fn move_to(&mut self, old: Identity, file: Identity) {
        for lock in self.held.remove(&old).unwrap_or_default() {
            self.set(Lock { file, ..lock });
        }
    }

    fn conflict(&self, lock: &Lock) -> Option<Lock> {
        self.on(lock.file).filter(|held| lock.conflicts_with(held)).min_by_key(|held| held.start).copied()
    }

    /// Replaces what the owner of a lock holds in its range. Neighbours of its kind become a part of it.
    fn set(&mut self, mut lock: Lock) {
        let Lock { start, end, .. } = lock;
        let mut kept = Vec::new();
        for held in self.held.remove(&lock.file).unwrap_or_default() {
            if held.owner != lock.owner || held.end < start || end < held.start {
                kept.push(held);
            } else if held.kind == lock.kind {
                lock.start = lock.start.min(held.start);
                lock.end = lock.end.max(held.end);
            } else {
                let rests = [Lock { end: start, ..held }, Lock { start: end, ..held }];
                kept.extend(rests.into_iter().filter(|rest| rest.start < rest.end));
            }
        }
        if lock.kind != Kind::Unlocked {
            kept.push(lock);
        }
        if !kept.is_empty() {
            self.held.insert(lock.file, kept);
        }
    }

    /// Returns whether waiting for a lock would close a cycle of waiting processes.
    fn would_deadlock(&self, lock: &Lock) -> bool {
        let mut seen = SmallSet::new();
        let mut next = vec![*lock];
        while let Some(wanted) = next.pop() {
            for held in self.on(wanted.file).filter(|held| wanted.conflicts_with(held)) {
                if seen.insert(held.owner) {
                    next.extend(self.wanted.values().filter(|other| other.owner == held.owner));
                }
            }
        }
        seen.contains(&lock.owner)
    }
}

impl Current<'_> {
    /// Serves `flock`.
    pub(super) fn lock_whole(&mut self, number: i32, operation: i32) -> Result {
        let kind = match operation & !libc::LOCK_NB {
            libc::LOCK_SH => Kind::Shared,
            libc::LOCK_EX => Kind::Exclusive,
            libc::LOCK_UN => Kind::Unlocked,
            _ => return Err(Errno::EINVAL.into()),
        };
        let id = self.file_of(number, Errno::EINVAL)?.file;
        let file = self.open_file(id).node.identity();

        // Linux gives up the old lock even if it cannot get the new one.
        self.release_locks(file, |held| held.owner == Owner::Flock(id));
        let lock = Lock { file, owner: Owner::Flock(id), kind, start: 0, end: NO_END };
        self.take_lock(lock, operation & libc::LOCK_NB == 0)
    }

    /// Serves the commands of `fcntl` that are only for files.
    pub(crate) fn control_file(&mut self, file: FileId, flags: i32, command: i32, address: u64) -> Result {
        let owner = match command {
            libc::F_GETLK | libc::F_SETLK | libc::F_SETLKW => Owner::Process(self.process),
            libc::F_OFD_GETLK | libc::F_OFD_SETLK | libc::F_OFD_SETLKW => Owner::Description(file),
            SET_WRITE_HINT => return Ok(0),
            _ => return Err(self.refuse_command(command)),
        };
        let request = self.read(address)?;
        let lock = self.requested_lock(file, owner, request)?;

        if matches!(command, libc::F_GETLK | libc::F_OFD_GETLK) {
            fail_if(lock.kind == Kind::Unlocked, Errno::EINVAL)?;
            let unlocked = FileLock { kind: Kind::Unlocked as u16, ..request };
            let answer = self.kernel.files.locks.conflict(&lock).map_or(unlocked, Lock::describe);
            self.write(address, answer)?;
            return Ok(0);
        }

        let description = Description { file, flags };
        fail_if(lock.kind == Kind::Shared && !description.reads(), Errno::EBADF)?;
        fail_if(lock.kind == Kind::Exclusive && !description.writes(), Errno::EBADF)?;
        self.take_lock(lock, matches!(command, libc::F_SETLKW | libc::F_OFD_SETLKW))
    }

    /// Returns the lock that a program asks for.
    fn requested_lock(&mut self, file: FileId, owner: Owner, request: FileLock) -> Result<Lock> {
        let FileLock { whence, start, length, .. } = request;
        let kinds = [Kind::Shared, Kind::Exclusive, Kind::Unlocked];
        let kind = kinds.into_iter().find(|kind| *kind as u16 == request.kind).ok_or(Errno::EINVAL)?;
        let base = match whence {
            0 => 0,
            1 => self.position(file)?,
            2 => self.size_of_file(file)?,
            _ => return Err(Errno::EINVAL.into()),
        };

        // The length may be negative.
        let first = base.checked_add_signed(start).ok_or(Errno::EINVAL)?;
        fail_if(first >= NO_END, Errno::EOVERFLOW)?;
        let second =
            if length == 0 { NO_END } else { first.checked_add_signed(length).ok_or(Errno::EINVAL)? };
        fail_if(second > NO_END, Errno::EOVERFLOW)?;

        let file = self.open_file(file).node.identity();
        Ok(Lock { file, owner, kind, start: first.min(second), end: first.max(second) })
    }

    fn take_lock(&mut self, lock: Lock, waits: bool) -> Result {
        let threads = &self.kernel.threads;
        let locks = &mut self.kernel.files.locks;
        // The current thread does not wait now.
        locks.wanted.retain(|id, _| {
            threads.get(id).is_some_and(|thread| {
                matches!(thread.state, State::Waits(_)) && thread.context.registers.rax == Sysno::fcntl as u64
            })
        });

        if locks.conflict(&lock).is_none() {
            locks.set(lock);
            // Only a waiting thread needs the notice, and most machines never have one.
            if locks.has_waited {
                self.kernel.note_change();
            }
            return Ok(0);
        }

        fail_if(!waits, Errno::EAGAIN)?;
        if let Owner::Process(_) = lock.owner {
            fail_if(locks.would_deadlock(&lock), Errno::EDEADLK)?;
            locks.wanted.insert(self.thread, lock);
        }
        locks.has_waited = true;
        Err(self.wait_for_change(None, OnSignal::Restarts))
    }

    fn release_locks(&mut self, file: Identity, ends: impl Fn(&Lock) -> bool) {
        let Some(mut held) = self.kernel.files.locks.held.remove(&file) else { return };
        let count = held.len();
        held.retain(|lock| !ends(lock));
        if held.len() < count {
            self.kernel.note_change();
        }
        if !held.is_empty() {
            self.kernel.files.locks.held.insert(file, held);
        }
    }

    /// Ends the locks that this process has on a file, of which it has closed a descriptor.
    pub(crate) fn on_file_closed(&mut self, file: FileId) {
        let owner = Owner::Process(self.process);
        let identity = self.open_file(file).node.identity();
        self.release_locks(identity, |held| held.owner == owner);
    }

    /// Ends the locks that belong to open files which have neither a descriptor nor a mapping any more.
    pub(super) fn release_locks_of_closed_files(&mut self) {
        for file in core::mem::take(&mut self.kernel.files.locks.kept_by_mappings) {
            self.release_orphaned_locks(file);
        }
    }

    /// Does the same for the locks on one file.
    pub(super) fn release_orphaned_locks(&mut self, file: Identity) {
        let Kernel { files, spaces, .. } = &mut *self.kernel;
        let mut closed = Vec::new();
        for owner in Vec::from_iter(files.locks.on(file).map(|held| held.owner)) {
            let (Owner::Description(id) | Owner::Flock(id)) = owner else { continue };
            if files.open.contains_key(&id) {
                continue;
            }
            if spaces.has_mapped(|mapped| mapped.opened == id) {
                files.locks.kept_by_mappings.insert(file);
            } else {
                closed.push(owner);
            }
        }
        self.release_locks(file, |held| closed.contains(&held.owner));
    }
}
