//! Robust mutexes, whose next owner learns that the last one has died.
//!
//! The C library keeps a list of those that a thread holds. When the thread ends, we mark each of them, and
//! wake a thread that waits for it.

use crate::abi::RobustList;
use crate::call::{Incomplete, Result};
use crate::{Current, TaskId};

/// The most entries of a list that Linux follows.
const ENTRIES_MAX: usize = 2_048;

/// The parts of the futex of a mutex.
const HAS_WAITERS: i32 = 1 << 31;
const OWNER_DIED: i32 = 1 << 30;
const OWNER: i32 = OWNER_DIED - 1;

impl Current<'_> {
    /// Releases the robust mutexes of all threads of this process.
    pub(super) fn abandon_all_mutexes(&mut self) -> Result<()> {
        let own = self.kernel.threads.iter().filter(|(_, thread)| thread.process == self.process);
        let threads: Vec<TaskId> = own.map(|(id, _)| *id).collect();
        threads.into_iter().try_for_each(|thread| self.kernel.current(thread, self.world).abandon_mutexes())
    }

    /// Releases the robust mutexes of this thread.
    pub(super) fn abandon_mutexes(&mut self) -> Result<()> {
        let head = core::mem::take(&mut self.thread().robust_list);
        if head == 0 {
            return Ok(());
        }
        match self.abandon_list(head) {
            // Linux stops at a bad address.
            Err(Incomplete::Failed(_)) => Ok(()),
            result => result,
        }
    }

    fn abandon_list(&mut self, head: u64) -> Result<()> {
        let RobustList { first: mut entry, futex_offset, in_progress } = self.read(head)?;
        for _ in 0..ENTRIES_MAX {
            if entry == head {
                break;
            }
            let next: u64 = self.read(entry)?;
            self.abandon(entry.wrapping_add(futex_offset))?;
            entry = next;
        }

        // The thread was about to take this one, or has released it and not yet woken a waiter.
        if in_progress != 0 {
            let futex = in_progress.wrapping_add(futex_offset);
            if self.read::<i32>(futex)? & OWNER == 0 {
                self.wake_one(futex);
            }
            self.abandon(futex)?;
        }
        Ok(())
    }

    fn abandon(&mut self, futex: u64) -> Result<()> {
        let value = self.read::<i32>(futex)?;
        if value & OWNER != self.thread.0 {
            return Ok(());
        }

        self.write::<i32>(futex, value & HAS_WAITERS | OWNER_DIED)?;
        self.wake_one(futex);
        // The mutex may be in a mapped file, and this process may never compute again.
        self.write_stores()
    }
}
