//! The niceness, the policy and the cores of each thread. A program reads back what it has set, but none of
//! them decides which thread runs.

use crate::abi;
use crate::call::{Result, fail_if, int, size, word};
use crate::calls::system_calls;
use crate::processor::CORES;
use crate::{Current, TaskId};
use core::ops::RangeInclusive;
use syscalls::Errno;

const ALL_CORES: u64 = (1 << CORES) - 1;

/// The bytes of a set of cores.
const MASK_SIZE: u64 = 8;

const NICENESS: RangeInclusive<i32> = -20..=19;

/// The flag with which `rseq` ends a registration.
const UNREGISTERS: i32 = 1;

/// The settings of a thread, which its children inherit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Priorities {
    /// It is never negative, because that needs a privilege.
    pub(crate) niceness: i32,
    policy: i32,
    /// The set of cores on which it may run. It always runs on the first of them.
    pub(crate) cores: u64,
    /// The address of its `rseq`, which shows that core, or 0.
    pub(super) core_address: u64,
}

impl Default for Priorities {
    fn default() -> Self {
        Self { niceness: 0, policy: libc::SCHED_OTHER, cores: ALL_CORES, core_address: 0 }
    }
}

impl Priorities {
    pub(crate) const fn core(self) -> i32 {
        self.cores.trailing_zeros().cast_signed()
    }

    /// Returns its cores as `/proc` lists them. With two cores, no set has a gap.
    pub(crate) fn core_list(self) -> String {
        match self.cores.count_ones() {
            1 => self.core().to_string(),
            _ => format!("{}-{}", self.core(), self.cores.ilog2()),
        }
    }
}

system_calls! {
    |this|
    sched_getaffinity(thread: Int, length: Size, mask: Address) => this.get_affinity(thread, length, mask);
    sched_setaffinity(thread: Int, length: Size, mask: Address) => this.set_affinity(thread, length, mask);
    getcpu(core: Address, node: Address) => {
        let number = this.thread().priorities.core();
        this.offer::<i32>(core, number)?;
        this.offer::<i32>(node, 0)?;
        Ok(0)
    };
    // A thread is never moved within a computation.
    rseq(address: Address, length: Unsigned, flags: Flags, signature: Flags) => {
        let priorities = &mut this.thread().priorities;
        priorities.core_address = if flags & UNREGISTERS == 0 { address } else { 0 };
        let core = priorities.core();
        this.write(address, [core; 2])?;
        Ok(0)
    };

    sched_getparam(thread: Int, parameters: Address) => {
        this.priorities_of(thread)?;
        this.write::<i32>(parameters, 0)?;
        Ok(0)
    };
    sched_setparam(thread: Int, parameters: Address) => {
        let policy = this.priorities_of(thread)?.policy;
        this.set_policy(thread, policy, parameters)
    };
    sched_get_priority_max(policy: Int) => Ok(if is_real_time(policy) { 99 } else { 0 });
    sched_get_priority_min(policy: Int) => Ok(is_real_time(policy).into());
    sched_getscheduler(thread: Int) => Ok(word(this.priorities_of(thread)?.policy));
    sched_setscheduler(thread: Int, policy: Int, parameters: Address) =>
        this.set_policy(thread, policy, parameters);

    getpriority(kind: Int, id: Int) => {
        let threads = this.select_threads(kind, id)?;
        let least = threads.iter().map(|id| this.kernel.threads[id].priorities.niceness).min();
        // The call returns 20 less the niceness.
        Ok(word(20 - least.ok_or(Errno::ESRCH)?))
    };
    setpriority(kind: Int, id: Int, niceness: Int) => this.set_niceness(kind, id, niceness);
}

const fn is_real_time(policy: i32) -> bool {
    matches!(policy & !libc::SCHED_RESET_ON_FORK, libc::SCHED_FIFO | libc::SCHED_RR)
}

impl Current<'_> {
    /// Returns the thread with an id, or for 0 this one.
    const fn thread_or_own(&self, id: i32) -> TaskId {
        if id == 0 { self.thread } else { TaskId(id) }
    }

    fn priorities_of(&mut self, id: i32) -> Result<&mut Priorities> {
        let id = self.thread_or_own(id);
        Ok(&mut self.kernel.threads.get_mut(&id).ok_or(Errno::ESRCH)?.priorities)
    }

    fn get_affinity(&mut self, thread: i32, length: u64, address: u64) -> Result {
        fail_if(length == 0 || !length.is_multiple_of(MASK_SIZE), Errno::EINVAL)?;
        let cores = self.priorities_of(thread)?.cores;
        self.write::<u64>(address, cores)?;
        Ok(MASK_SIZE)
    }

    fn set_affinity(&mut self, thread: i32, length: u64, address: u64) -> Result {
        let mut mask = [0; size(MASK_SIZE)];
        let bytes = self.read_bytes(address, length.min(MASK_SIZE))?;
        mask[..bytes.len()].copy_from_slice(&bytes);
        let cores = u64::from_le_bytes(mask) & ALL_CORES;

        let priorities = self.priorities_of(thread)?;
        fail_if(cores == 0, Errno::EINVAL)?;
        priorities.cores = cores;
        let core = priorities.core();
        let core_address = priorities.core_address;
        // The thread may have unmapped that memory.
        let _ = self.kernel.current(self.thread_or_own(thread), self.world).offer(core_address, [core; 2]);
        Ok(0)
    }

    fn set_policy(&mut self, thread: i32, policy: i32, parameters: u64) -> Result {
        fail_if(parameters == 0, Errno::EINVAL)?;
        let priority = self.read::<i32>(parameters)?;
        let priorities = self.priorities_of(thread)?;
        fail_if(is_real_time(policy), Errno::EPERM)?;

        let ordinary = [libc::SCHED_OTHER, libc::SCHED_BATCH, libc::SCHED_IDLE];
        fail_if(priority != 0 || !ordinary.contains(&(policy & !libc::SCHED_RESET_ON_FORK)), Errno::EINVAL)?;
        priorities.policy = policy;
        Ok(0)
    }

    /// Returns the threads that `getpriority` and `setpriority` mean.
    fn select_threads(&mut self, kind: i32, id: i32) -> Result<Vec<TaskId>> {
        let processes = match kind {
            abi::PRIO_PROCESS => {
                self.priorities_of(id)?;
                return Ok(vec![self.thread_or_own(id)]);
            }
            abi::PRIO_PGRP if id == 0 || id > 1 => self.select_processes(-id),
            abi::PRIO_USER if id == 0 || id == int(self.process().account.user) => self.select_processes(-1),
            abi::PRIO_PGRP | abi::PRIO_USER => Vec::new(),
            _ => return Err(Errno::EINVAL.into()),
        };
        let threads = self.kernel.threads.iter().filter(|(_, thread)| processes.contains(&thread.process));
        Ok(threads.map(|(id, _)| *id).collect())
    }

    fn set_niceness(&mut self, kind: i32, id: i32, niceness: i32) -> Result {
        let niceness = niceness.clamp(*NICENESS.start(), *NICENESS.end());
        let threads = self.select_threads(kind, id)?;
        fail_if(threads.is_empty(), Errno::ESRCH)?;

        let mut result = Ok(0);
        for thread in threads {
            let priorities = self.priorities_of(thread.0)?;
            // A user without privileges can only lower the priority.
            if niceness < priorities.niceness {
                result = Err(Errno::EACCES.into());
            } else {
                priorities.niceness = niceness;
            }
        }
        result
    }
}
