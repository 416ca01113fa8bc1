//! Sets of semaphores.
//!
//! As on Linux, the call that changes a set also makes the operations that have waited for that. So a thread
//! that waits for zero goes on even if the value is raised again before its next turn.

use super::{DATA, Kind};
use crate::abi::{Plain, SegmentStatus, SemaphoreOperation, SemaphoresStatus};
use crate::call::{Event, Incomplete, OnSignal, Result, Wait, fail_if, int, short, size, word};
use crate::calls::system_calls;
use crate::{Current, TaskId};
use seaworthy_linux::Handle;
use sim_core::small_map::SmallMap;
use syscalls::Errno;

/// The limits of Linux for a value, the semaphores of a set, and the operations of a call.
const VALUE_MAX: i32 = 32_767;
const COUNT_MAX: i32 = 32_000;
const OPERATIONS_MAX: u32 = 500;

/// The bytes of a semaphore in the file of its set: its value and its last process.
pub(super) const SAVED_SIZE: u64 = 8;

#[derive(Clone, Debug)]
pub(super) struct Semaphore {
    value: i32,
    last_process: i32,
    /// What the end of each process adds to the value.
    adjustments: SmallMap<TaskId, i32>,
}

impl Semaphore {
    const fn new(value: i32, last_process: i32) -> Self {
        Self { value, last_process, adjustments: SmallMap::new() }
    }
}

/// Returns the bytes for the file of a set. They have the values that the end of all processes would leave.
pub(super) fn saved(semaphores: &[Semaphore]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for Semaphore { value, last_process, adjustments } in semaphores {
        let value = value + adjustments.values().sum::<i32>();
        [value.clamp(0, VALUE_MAX), *last_process].encode(&mut bytes);
    }
    bytes
}

/// What has become of the operations of a call.
#[derive(Clone, Copy, Debug)]
enum Progress {
    Done,
    Failed(Errno),
    BlockedAt(SemaphoreOperation),
}

/// Makes all operations of a call, or none.
fn operate(semaphores: &mut [Semaphore], operations: &[SemaphoreOperation], process: TaskId) -> Progress {
    let mut changed = SmallMap::new();
    for operation in operations {
        let index = usize::from(operation.index);
        let change = i32::from(operation.change.cast_signed());
        let flags = i32::from(operation.flags);
        let semaphore = changed.get_or_insert_with(index, || semaphores[index].clone());

        semaphore.value += change;
        semaphore.last_process = process.0;
        if semaphore.value < 0 || (change == 0 && semaphore.value != 0) {
            let may_wait = flags & libc::IPC_NOWAIT == 0;
            return if may_wait { Progress::BlockedAt(*operation) } else { Progress::Failed(Errno::EAGAIN) };
        }
        if semaphore.value > VALUE_MAX {
            return Progress::Failed(Errno::ERANGE);
        }
        if flags & libc::SEM_UNDO != 0 {
            let adjustment = semaphore.adjustments.get_or_default(process);
            *adjustment -= change;
            if i16::try_from(*adjustment).is_err() {
                return Progress::Failed(Errno::ERANGE);
            }
        }
    }

    for (index, semaphore) in changed {
        semaphores[index] = semaphore;
    }
    Progress::Done
}

#[derive(Clone, Debug)]
struct QueuedCall {
    thread: TaskId,
    set: i32,
    operations: Vec<SemaphoreOperation>,
    progress: Progress,
}

/// The calls that have had to wait, by their tickets. One is over once its thread no longer has the ticket.
#[derive(Clone, Debug, Default)]
pub(super) struct Queue {
    calls: SmallMap<u64, QueuedCall>,
    last_ticket: u64,
}

system_calls! {
    |this|
    semget(key: Int, count: Int, flags: Flags) => {
        fail_if(!(0..=COUNT_MAX).contains(&count), Errno::EINVAL)?;
        this.get_object(Kind::Semaphores, key, word(count), flags)
    };
    semop(id: Int, operations: Address, count: Unsigned) => this.use_semaphores(id, operations, count, 0);
    semtimedop(id: Int, operations: Address, count: Unsigned, timeout: In<Time>) =>
        this.use_semaphores(id, operations, count, timeout);
    semctl(id: Int, index: Int, command: Int, argument: Word) =>
        this.control_semaphores(id, index, command, argument);
}

impl Current<'_> {
    pub(super) fn load_semaphores(&mut self, file: Handle, count: u64) -> Result<Vec<Semaphore>> {
        let mut bytes = self.load_from_disk(file, DATA..DATA + count * SAVED_SIZE)?.bytes;
        bytes.resize(size(count * SAVED_SIZE), 0);
        let pairs = bytes.chunks(size(SAVED_SIZE)).map(<[i32; 2]>::decode);
        Ok(pairs.map(|[value, process]| Semaphore::new(value, process)).collect())
    }

    fn semaphores(&mut self, id: i32) -> Result<&mut [Semaphore]> {
        Ok(&mut self.object(Kind::Semaphores, id)?.semaphores)
    }

    fn semaphore(&mut self, id: i32, index: i32) -> Result<&mut Semaphore> {
        Ok(self.semaphores(id)?.get_mut(size(word(index))).ok_or(Errno::EINVAL)?)
    }

    /// Returns the queue without the calls that are over.
    fn semaphore_queue(&mut self) -> &mut Queue {
        let threads = &self.kernel.threads;
        let queue = &mut self.kernel.files.system_v.queue;
        queue.calls.retain(|ticket, call| {
            threads.get(&call.thread).is_some_and(|thread| thread.attempt.ticket == Some(*ticket))
        });
        queue
    }

    fn use_semaphores(&mut self, id: i32, address: u64, count: u32, timeout: u64) -> Result {
        let until = self.timeout_at(timeout, None)?;
        let progress = match self.thread().attempt.ticket {
            Some(ticket) => self.objects().queue.calls[&ticket].progress,
            None => self.begin_operations(id, address, count)?,
        };
        match progress {
            Progress::Done => Ok(0),
            Progress::Failed(error) => Err(error.into()),
            Progress::BlockedAt(_) => {
                fail_if(self.is_due(until), Errno::EAGAIN)?;
                Err(Incomplete::Waits(Wait { event: Event::Wake, until, on_signal: OnSignal::Fails }))
            }
        }
    }

    fn begin_operations(&mut self, id: i32, address: u64, count: u32) -> Result<Progress> {
        fail_if(count > OPERATIONS_MAX, Errno::E2BIG)?;
        fail_if(count == 0, Errno::EINVAL)?;
        let operations: Vec<SemaphoreOperation> = self.read_array(address, count.into())?;
        let length = self.semaphores(id)?.len();
        fail_if(operations.iter().any(|operation| usize::from(operation.index) >= length), Errno::EFBIG)?;

        let thread = self.thread;
        let progress = self.try_operations(id, &operations, thread);
        if let Progress::BlockedAt(_) = progress {
            let queue = self.semaphore_queue();
            queue.last_ticket += 1;
            queue.calls.insert(queue.last_ticket, QueuedCall { thread, set: id, operations, progress });
            self.thread().attempt.ticket = Some(queue.last_ticket);
        } else {
            self.serve_semaphore_queue(id);
            self.save_object(id)?;
        }
        Ok(progress)
    }

    fn try_operations(&mut self, id: i32, operations: &[SemaphoreOperation], thread: TaskId) -> Progress {
        let now = self.wall_seconds();
        let process = self.kernel.threads[&thread].process;
        let Some(set) = self.objects().by_id.get_mut(&id) else { return Progress::Failed(Errno::EIDRM) };
        let progress = operate(&mut set.semaphores, operations, process);
        if let Progress::Done = progress {
            set.status.used = now;
        }
        progress
    }

    /// Ends all calls that no longer have to wait for a set.
    fn serve_semaphore_queue(&mut self, id: i32) {
        let mut calls = core::mem::take(&mut self.semaphore_queue().calls);
        // Calls that only wait for zero come first, and each call that ends may unblock an earlier one.
        while self.serve_one_call(&mut calls, id, false) || self.serve_one_call(&mut calls, id, true) {}
        self.objects().queue.calls = calls;
    }

    /// Ends the oldest call that can end, of those that do or do not change values. Returns whether one has.
    fn serve_one_call(&mut self, calls: &mut SmallMap<u64, QueuedCall>, id: i32, changes: bool) -> bool {
        let is_blocked = |call: &QueuedCall| matches!(call.progress, Progress::BlockedAt(_));
        for call in calls.values_mut().filter(|call| call.set == id && is_blocked(call)) {
            if call.operations.iter().any(|operation| operation.change != 0) == changes {
                call.progress = self.try_operations(id, &call.operations, call.thread);
            }
            if !is_blocked(call) {
                self.kernel.wake_thread(call.thread);
                return true;
            }
        }
        false
    }

    /// Undoes the operations with `SEM_UNDO` of this process, which ends.
    pub(in crate::files) fn undo_semaphores(&mut self) {
        let process = self.process;
        for thread in self.kernel.threads.values_mut().filter(|thread| thread.process == process) {
            thread.attempt.ticket = None;
        }

        let mut changed = Vec::new();
        for (id, set) in self.objects().by_id.iter_mut() {
            for semaphore in &mut set.semaphores {
                if let Some(adjustment) = semaphore.adjustments.remove(&process).filter(|it| *it != 0) {
                    semaphore.value = (semaphore.value + adjustment).clamp(0, VALUE_MAX);
                    semaphore.last_process = process.0;
                    changed.push(*id);
                }
            }
        }

        changed.dedup();
        for id in changed {
            self.serve_semaphore_queue(id);
            // The file does not grow, so this fails only on a machine that has stopped.
            let _ = self.save_object(id);
        }
    }

    fn set_semaphores(&mut self, id: i32, first: i32, values: &[i32]) -> Result {
        fail_if(values.iter().any(|value| !(0..=VALUE_MAX).contains(value)), Errno::ERANGE)?;
        for (value, index) in values.iter().zip(first..=i32::MAX) {
            *self.semaphore(id, index)? = Semaphore::new(*value, self.process.0);
        }
        self.object(Kind::Semaphores, id)?.status.changed = self.wall_seconds();
        self.serve_semaphore_queue(id);
        self.save_object(id)
    }

    fn count_blocked_calls(&mut self, id: i32, index: i32, waits_for_zero: bool) -> Result {
        self.semaphore(id, index)?;
        let is_meant = |call: &&QueuedCall| {
            let Progress::BlockedAt(operation) = call.progress else { return false };
            call.set == id && operation.index == short(index) && (operation.change == 0) == waits_for_zero
        };
        Ok(self.semaphore_queue().calls.values().filter(is_meant).count() as u64)
    }

    fn control_semaphores(&mut self, id: i32, index: i32, command: i32, argument: u64) -> Result {
        match command {
            libc::GETVAL => Ok(word(self.semaphore(id, index)?.value)),
            libc::GETPID => Ok(word(self.semaphore(id, index)?.last_process)),
            libc::GETNCNT | libc::GETZCNT => self.count_blocked_calls(id, index, command == libc::GETZCNT),
            libc::GETALL => {
                let values = Vec::from_iter(self.semaphores(id)?.iter().map(|it| short(it.value)));
                self.write_array(argument, &values)?;
                Ok(0)
            }
            libc::SETVAL => self.set_semaphores(id, index, &[int(argument)]),
            libc::SETALL => {
                let count = self.semaphores(id)?.len() as u64;
                let values: Vec<u16> = self.read_array(argument, count)?;
                self.set_semaphores(id, 0, &Vec::from_iter(values.into_iter().map(i32::from)))
            }

            libc::IPC_STAT => {
                let SegmentStatus { ownership, size: count, used, changed, .. } =
                    self.object(Kind::Semaphores, id)?.status;
                self.write(argument, SemaphoresStatus { ownership, used, changed, count, ..Plain::ZERO })?;
                Ok(0)
            }
            libc::IPC_SET => self.set_ownership(Kind::Semaphores, id, argument),
            libc::IPC_RMID => {
                self.remove_object(Kind::Semaphores, id)?;
                self.serve_semaphore_queue(id);
                Ok(0)
            }
            _ => Err(self.refuse(&format!("semctl({command})"), Errno::EINVAL)),
        }
    }
}
