//! The descriptors that name a process, which Linux calls `pidfd`. One is readable once its process has
//! ended. A machine never reuses the id of a process, so the id is all that it needs.

use super::{ANY, DescriptionId, Events, READABLE, Resource, events_if};
use crate::call::{Result, fail_if};
use crate::calls::system_calls;
use crate::{Current, TaskId};
use syscalls::Errno;

system_calls! {
    |this|
    pidfd_open(process: Int, flags: Flags) => {
        fail_if(process <= 0 || flags & !libc::O_NONBLOCK != 0, Errno::EINVAL)?;
        let id = TaskId(process);
        if !this.kernel.processes.contains_key(&id) && id != TaskId::INIT {
            let is_thread = this.kernel.threads.contains_key(&id);
            return Err(if is_thread { Errno::EINVAL } else { Errno::ESRCH }.into());
        }
        this.open_process(id, flags)
    };
}

impl Current<'_> {
    /// Returns a new descriptor for a process. Of the flags, only `O_NONBLOCK` counts.
    pub(crate) fn open_process(&mut self, process: TaskId, flags: i32) -> Result {
        let descriptors = &mut self.kernel.descriptors;
        let id = descriptors.open(Resource::Process(process), libc::O_RDWR | flags & libc::O_NONBLOCK);
        descriptors.of_processes.insert((process, id));
        self.install(id, libc::O_CLOEXEC)
    }

    /// Returns the process that a descriptor names.
    pub(crate) fn named_process(&mut self, descriptor: i32) -> Result<TaskId> {
        let id = self.find_description(descriptor)?;
        let Resource::Process(process) = self.description(id).resource else {
            return Err(Errno::EBADF.into());
        };
        Ok(process)
    }

    pub(super) fn process_readiness(&self, id: TaskId) -> Events {
        let has_ended = self.kernel.processes.get(&id).is_none_or(|process| process.end.is_some());
        events_if(&[(has_ended && id != TaskId::INIT, READABLE)])
    }

    /// Wakes the descriptions of this process, which has ended.
    pub(crate) fn wake_process_descriptors(&mut self) {
        let range = (self.process, DescriptionId(0))..=(self.process, DescriptionId(u64::MAX));
        for (_, id) in Vec::from_iter(self.kernel.descriptors.of_processes.range(range).copied()) {
            self.kernel.wake(id, ANY);
        }
    }
}
