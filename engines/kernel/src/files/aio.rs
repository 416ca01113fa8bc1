//! Linux AIO: `io_setup`, `io_submit` and `io_getevents`.
//!
//! A request reads or writes when it is submitted. It is complete at once, unless it includes a sync.

use super::disk::{answer_of, count_of};
use super::open::Description;
use super::transfers::{DATA_SYNC, added_flags, offset_of};
use crate::abi::{AioControl, AioEvent, Plain};
use crate::call::{Incomplete, OnSignal, PAGE, Result, fail_if, size, word};
use crate::calls::system_calls;
use crate::descriptors::Buffers;
use crate::world::World;
use crate::{Current, Kernel, TaskId};
use seaworthy_linux::{FileCall, FileResult, SyncCall};
use sim_core::small_map::SmallMap;
use std::collections::VecDeque;
use syscalls::Errno;

/// The waiter of the first request. Those below are the ids of threads.
pub(super) const FIRST_WAITER: u64 = 1 << 32;

/// The most requests of a queue, as `aio-max-nr` has it, and the fewest for which Linux makes room.
const CAPACITY_MAX: u64 = 65_536;
const CAPACITY_MIN: u64 = 126;

/// The operations of an `iocb`.
const READ: u16 = 0;
const WRITE: u16 = 1;
const SYNC: u16 = 2;
const SYNC_DATA: u16 = 3;
const POLL: u16 = 5;
const READ_VECTORS: u16 = 7;
const WRITE_VECTORS: u16 = 8;

/// The flag of an `iocb` that names an eventfd.
const HAS_EVENTFD: i32 = 1;

/// The process of a queue, and the address that names the queue there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct QueueId(TaskId, u64);

/// What Linux calls a context.
#[derive(Clone, Debug)]
struct Queue {
    capacity: u64,
    /// The `io_event` of each complete request that the program has not fetched.
    events: VecDeque<AioEvent>,
}

#[derive(Clone, Copy, Debug)]
struct AioRequest {
    queue: QueueId,
    /// The address of its `iocb`, and the word `aio_data` in it.
    address: u64,
    data: u64,
    eventfd: Option<i32>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct AioRequests {
    queues: SmallMap<QueueId, Queue>,
    count: u64,
    /// The requests that wait for a sync, by waiter.
    running: SmallMap<u64, AioRequest>,
    /// The requests whose syncs have ended since the machine last ran.
    synced: Vec<(AioRequest, FileResult)>,
}

impl AioRequests {
    pub(super) fn note_sync(&mut self, waiter: u64, result: FileResult) {
        self.synced.extend(self.running.remove(&waiter).map(|request| (request, result)));
    }

    pub(super) fn end_process(&mut self, process: TaskId) {
        self.queues.retain(|id, _| id.0 != process);
    }

    fn queue(&mut self, id: QueueId) -> Result<&mut Queue> {
        Ok(self.queues.get_mut(&id).ok_or(Errno::EINVAL)?)
    }

    fn running_in(&self, id: QueueId) -> usize {
        self.running.values().filter(|request| request.queue == id).count()
    }
}

impl Kernel {
    /// Handles the syncs that have ended since the last step, and completes their requests.
    pub(crate) fn complete_requests(&mut self, world: &mut dyn World) {
        self.handle_sync_failure(world);
        for (request, result) in core::mem::take(&mut self.files.requests.synced) {
            let thread = self.threads.iter().find(|(_, thread)| thread.process == request.queue.0);
            if let Some((&thread, _)) = thread {
                let result = answer_of(result).map(|answer| count_of(&answer));
                // A sync meets no limit, and the queue may be gone.
                let _ = self.current(thread, world).complete(request, result);
            }
        }
    }
}

system_calls! {
    |this|
    io_setup(capacity: Unsigned, result: Address) => this.create_queue(capacity.into(), result);
    io_destroy(queue: Address) => this.destroy_queue(QueueId(this.process, queue));
    io_submit(queue: Address, count: Long, requests: Address) =>
        this.submit_all(QueueId(this.process, queue), count, requests);
    io_getevents(queue: Address, least: Long, most: Long, events: Address, timeout: In<Time>) =>
        this.fetch_events(QueueId(this.process, queue), least, most, events, timeout);
    io_pgetevents(
        queue: Address, least: Long, most: Long, events: Address, timeout: In<Time>, mask: Address,
    ) => this.refuse_call(Errno::ENOSYS);
    // Linux cannot cancel a read, a write or a sync either.
    io_cancel(queue: Address, request: Address, result: Address) => Err(Errno::EINVAL.into());
}

impl Current<'_> {
    fn create_queue(&mut self, capacity: u64, result: u64) -> Result {
        fail_if(self.read::<u64>(result)? != 0 || capacity == 0, Errno::EINVAL)?;
        fail_if(capacity > CAPACITY_MAX, Errno::EAGAIN)?;

        // libaio looks for a ring of events at this address. It makes the call if it finds only zeros.
        let address = self.map_zeros(PAGE)?;
        let queue = Queue { capacity: (2 * capacity).max(CAPACITY_MIN), events: VecDeque::new() };
        self.kernel.files.requests.queues.insert(QueueId(self.process, address), queue);
        self.write::<u64>(result, address)?;
        Ok(0)
    }

    fn destroy_queue(&mut self, id: QueueId) -> Result {
        self.kernel.files.requests.queue(id)?;
        if self.kernel.files.requests.running_in(id) > 0 {
            return Err(self.wait_for_change(None, OnSignal::Continues));
        }
        self.kernel.files.requests.queues.remove(&id);
        self.kernel.note_change();
        self.unmap(id.1, PAGE)
    }

    fn submit_all(&mut self, queue: QueueId, count: i64, list: u64) -> Result {
        let count = offset_of(count)?;
        self.kernel.files.requests.queue(queue)?;
        for index in self.thread().attempt.progress..count {
            // After a stall, the call goes on with this request.
            self.thread().attempt.progress = index;
            let address = self.read::<u64>(list.wrapping_add(8 * index));
            match address.and_then(|address| self.submit(queue, address)) {
                Err(Incomplete::Failed(_)) if index > 0 => return Ok(index),
                other => other?,
            }
        }
        Ok(count)
    }

    fn submit(&mut self, queue: QueueId, address: u64) -> Result<()> {
        let running = self.kernel.files.requests.running_in(queue);
        let Queue { capacity, events } = self.kernel.files.requests.queue(queue)?;
        fail_if(running + events.len() >= size(*capacity), Errno::EAGAIN)?;

        let control: AioControl = self.read(address)?;
        let AioControl { data, operation, descriptor, buffer, length, offset, reserved, .. } = control;
        fail_if(reserved != 0, Errno::EINVAL)?;
        if operation == POLL || self.entry(descriptor)?.file.is_none() {
            return Err(self.refuse("io_submit for polling, a pipe or a socket", Errno::EINVAL));
        }
        let mut description = self.file_of(descriptor, Errno::EINVAL)?;
        description.flags |= added_flags(control.transfer_flags)?;
        let eventfd = (control.flags & HAS_EVENTFD != 0).then_some(control.eventfd);
        eventfd.map(|number| self.entry(number)).transpose()?;

        self.kernel.files.requests.count += 1;
        let waiter = FIRST_WAITER + self.kernel.files.requests.count;
        let offset = offset_of(offset)?;
        let buffers = match operation {
            READ_VECTORS | WRITE_VECTORS => self.read_vectors(buffer, length)?,
            _ => Buffers::one(buffer, length),
        };

        // From here on, an error of the file belongs to the event.
        let result = match operation {
            READ | READ_VECTORS => {
                fail_if(!description.reads(), Errno::EBADF)?;
                self.read_to_buffers(description, Some(offset), &buffers).map(Some)
            }
            WRITE | WRITE_VECTORS => {
                fail_if(!description.writes(), Errno::EBADF)?;
                self.bytes_to_write(description, &buffers)
                    .and_then(|bytes| self.begin_write(waiter, description, Some(offset), &bytes))
            }
            SYNC => Ok(self.begin_sync(waiter, description, SyncCall::File)?),
            SYNC_DATA => Ok(self.begin_sync(waiter, description, DATA_SYNC)?),
            _ => return Err(Errno::EINVAL.into()),
        };

        let request = AioRequest { queue, address, data, eventfd };
        match result.transpose() {
            Some(result) => self.complete(request, result),
            None => {
                self.kernel.files.requests.running.insert(waiter, request);
                Ok(())
            }
        }
    }

    fn begin_sync(&mut self, waiter: u64, description: Description, sync: SyncCall) -> Result<Option<u64>> {
        let Some(handle) = self.handle_to_sync(description.file)? else { return Ok(Some(0)) };
        Ok(self.begin_on_disk(waiter, handle, FileCall::Sync(sync))?.as_ref().map(count_of))
    }

    fn complete(&mut self, request: AioRequest, result: Result) -> Result<()> {
        let result = match result {
            Err(Incomplete::Failed(error)) => word(-error.into_raw()),
            other => other?,
        };
        let queue = self.kernel.files.requests.queue(request.queue)?;
        queue.events.push_back(AioEvent {
            data: request.data,
            request: request.address,
            result,
            ..AioEvent::ZERO
        });
        self.kernel.note_change();

        if let Some(number) = request.eventfd {
            // The program may have closed it.
            let _ = self.signal_eventfd(number);
        }
        Ok(())
    }

    fn fetch_events(&mut self, id: QueueId, least: i64, most: i64, address: u64, timeout: u64) -> Result {
        let least = offset_of(least)?;
        let most = offset_of(most)?;
        fail_if(least > most, Errno::EINVAL)?;

        let until = self.timeout_at(timeout, None)?;
        let available = self.kernel.files.requests.queue(id)?.events.len() as u64;
        let is_interrupted = available > 0 && self.has_signal();
        if available < least && !self.is_due(until) && !is_interrupted {
            return Err(self.wait_for_change(until, OnSignal::Fails));
        }

        let count = available.min(most);
        let events: Vec<_> = self.kernel.files.requests.queue(id)?.events.drain(..size(count)).collect();
        self.write_array(address, &events)?;
        Ok(count)
    }
}
