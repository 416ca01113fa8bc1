//! Futexes, on which all locks and condition variables rest.
//!
//! Linux promises no order among the threads that wait, so the seed chooses which of them wake.

use crate::call::{Event, Incomplete, OnSignal, Result, Wait, fail_if, int, size, word};
use crate::calls::{names, system_calls};
use crate::memory::Location;
use crate::time::Clock;
use crate::{Current, Kernel, TaskId};
use sim_core::small_map::SmallSet;
use syscalls::Errno;

const ALL_BITS: i32 = -1;

/// The futex on which a thread waits.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FutexWait {
    location: Location,
    bits: i32,
    is_woken: bool,
}

/// The threads that wait on each futex, and have not been woken.
#[derive(Clone, Debug, Default)]
pub(crate) struct Futexes {
    waiters: SmallSet<(Location, TaskId)>,
    /// The threads of the last operation. It only saves an allocation.
    chosen: Vec<TaskId>,
}

impl Kernel {
    /// Removes the threads that have ended while they waited on a futex.
    pub(super) fn forget_ended_waiters(&mut self) {
        self.futexes.waiters.retain(|(_, id)| self.threads.contains_key(id));
    }
}

system_calls! {
    |this|
    futex(address: Address, operation: Flags, value: Int, timeout: Word, target: Address, operand: Int) =>
        this.futex(address, operation, value, timeout, target, operand);
}

impl Current<'_> {
    /// Serves `futex`. `operand` is a set of bits, an expected value or an encoded change, by the operation.
    fn futex(
        &mut self,
        address: u64,
        operation: i32,
        value: i32,
        timeout: u64,
        target: u64,
        operand: i32,
    ) -> Result {
        // The operations on two futexes have a count in place of the timeout.
        let target_count = int(timeout);
        let is_on_wall_clock = operation & libc::FUTEX_CLOCK_REALTIME != 0;
        let clock = if is_on_wall_clock { Clock::Wall } else { Clock::Monotonic };
        fail_if(!address.is_multiple_of(4), Errno::EINVAL)?;

        let is_private = operation & libc::FUTEX_PRIVATE_FLAG != 0;
        let space = self.process().space;
        let [first, second] = [address, target]
            .map(|address| if is_private { Location::Address(space, address) } else { self.locate(address) });

        match operation & libc::FUTEX_CMD_MASK {
            libc::FUTEX_WAIT => self.wait_on_futex(address, first, value, timeout, None, ALL_BITS),
            libc::FUTEX_WAIT_BITSET => {
                self.wait_on_futex(address, first, value, timeout, Some(clock), operand)
            }
            // Linux wakes one thread even if the count is 0 or negative.
            libc::FUTEX_WAKE => Ok(self.wake(first, value.max(1), ALL_BITS)),
            libc::FUTEX_WAKE_BITSET => {
                fail_if(operand == 0, Errno::EINVAL)?;
                Ok(self.wake(first, value.max(1), operand))
            }
            libc::FUTEX_REQUEUE => self.requeue(first, value, second, target_count),
            libc::FUTEX_CMP_REQUEUE => {
                fail_if(self.read::<i32>(address)? != operand, Errno::EAGAIN)?;
                self.requeue(first, value, second, target_count)
            }
            libc::FUTEX_WAKE_OP => {
                let wakes_second = self.operate(target, operand)?;
                let woken = if wakes_second { self.wake(second, target_count.max(1), ALL_BITS) } else { 0 };
                Ok(self.wake(first, value.max(1), ALL_BITS) + woken)
            }
            // The C library tries `FUTEX_UNLOCK_PI` to learn whether mutexes can inherit priorities.
            other => {
                Err(self.refuse(&format!("futex({})", names::FUTEX_OPERATIONS.of(other)), Errno::ENOSYS))
            }
        }
    }

    /// Waits until the timeout, which is a time on `clock` or else a span.
    fn wait_on_futex(
        &mut self,
        address: u64,
        location: Location,
        expected: i32,
        timeout: u64,
        clock: Option<Clock>,
        bits: i32,
    ) -> Result {
        let until = self.timeout_at(timeout, clock)?;

        match self.thread().futex {
            Some(FutexWait { is_woken: true, .. }) => return Ok(0),
            // The call is made again. Only its first attempt compares the value.
            Some(_) => {}
            None => {
                fail_if(bits == 0, Errno::EINVAL)?;
                fail_if(self.read::<i32>(address)? != expected, Errno::EAGAIN)?;
                self.thread().futex = Some(FutexWait { location, bits, is_woken: false });
                self.kernel.futexes.waiters.insert((location, self.thread));
            }
        }

        fail_if(self.is_due(until), Errno::ETIMEDOUT)?;
        // After a handler, Linux restarts only a wait without a timeout.
        let on_signal = if until.is_some() { OnSignal::Fails } else { OnSignal::Restarts };
        Err(Incomplete::Waits(Wait { event: Event::Wake, until, on_signal }))
    }

    /// Wakes one thread that waits at an address without `FUTEX_PRIVATE_FLAG`.
    pub(super) fn wake_one(&mut self, address: u64) {
        let location = self.locate(address);
        self.wake(location, 1, ALL_BITS);
    }

    /// Ends the wait of this thread on a futex, if its call had one.
    pub(crate) fn leave_futex(&mut self) {
        if let Some(FutexWait { location, is_woken: false, .. }) = self.thread().futex.take() {
            self.kernel.futexes.waiters.remove(&(location, self.thread));
        }
    }

    fn wake(&mut self, location: Location, count: i32, bits: i32) -> u64 {
        self.take_waiters(location, count, bits, None)
    }

    fn requeue(&mut self, from: Location, woken: i32, to: Location, moved: i32) -> Result {
        fail_if(woken < 0 || moved < 0, Errno::EINVAL)?;
        let woken = self.wake(from, woken, ALL_BITS);
        Ok(woken + self.take_waiters(from, moved, ALL_BITS, Some(to)))
    }

    /// Moves at most `count` threads that wait at a location to a target, or wakes them. Returns their
    /// number.
    fn take_waiters(&mut self, location: Location, count: i32, bits: i32, target: Option<Location>) -> u64 {
        let kernel = &mut *self.kernel;
        let mut chosen = core::mem::take(&mut kernel.futexes.chosen);
        chosen.clear();

        let matches = |wait: FutexWait| wait.location == location && wait.bits & bits != 0 && !wait.is_woken;
        let waits = |id: &TaskId| kernel.threads.get(id).and_then(|thread| thread.futex).is_some_and(matches);
        let here = kernel.futexes.waiters.range((location, TaskId::INIT)..=(location, TaskId::END));
        chosen.extend(here.map(|(_, id)| *id).filter(waits));
        kernel.random.shuffle(&mut chosen);
        chosen.truncate(size(word(count)));

        for id in chosen.iter().copied() {
            let wait = kernel.threads.get_mut(&id).and_then(|it| it.futex.as_mut()).expect("it waits");
            kernel.futexes.waiters.remove(&(location, id));
            if let Some(target) = target {
                wait.location = target;
                kernel.futexes.waiters.insert((target, id));
            } else {
                wait.is_woken = true;
                kernel.wake_thread(id);
            }
        }

        let count = chosen.len() as u64;
        kernel.futexes.chosen = chosen;
        count
    }

    /// Changes a futex as the last argument of `FUTEX_WAKE_OP` says, and returns the result of its
    /// comparison.
    fn operate(&mut self, address: u64, encoded: i32) -> Result<bool> {
        // From the top: 4 bits for the operation, 4 for the comparison, and 12 with a sign for each operand.
        let operation = encoded >> 28 & 15;
        let comparison = encoded >> 24 & 15;
        let operand = encoded << 8 >> 20;
        let compared = encoded << 20 >> 20;
        let operand = if operation & libc::FUTEX_OP_OPARG_SHIFT != 0 { 1 << (operand & 31) } else { operand };

        let old = self.read::<i32>(address)?;
        let new = match operation & !libc::FUTEX_OP_OPARG_SHIFT {
            libc::FUTEX_OP_SET => operand,
            libc::FUTEX_OP_ADD => old.wrapping_add(operand),
            libc::FUTEX_OP_OR => old | operand,
            libc::FUTEX_OP_ANDN => old & !operand,
            libc::FUTEX_OP_XOR => old ^ operand,
            _ => return Err(Errno::ENOSYS.into()),
        };
        self.write::<i32>(address, new)?;

        match comparison {
            libc::FUTEX_OP_CMP_EQ => Ok(old == compared),
            libc::FUTEX_OP_CMP_NE => Ok(old != compared),
            libc::FUTEX_OP_CMP_LT => Ok(old < compared),
            libc::FUTEX_OP_CMP_LE => Ok(old <= compared),
            libc::FUTEX_OP_CMP_GT => Ok(old > compared),
            libc::FUTEX_OP_CMP_GE => Ok(old >= compared),
            _ => Err(Errno::ENOSYS.into()),
        }
    }
}
