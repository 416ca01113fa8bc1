//! What a timer must know about the signal that it sends.

use super::{Cause, Signal, Target};
use crate::Kernel;

impl Kernel {
    /// Returns whether a signal would become pending: its target exists, does not ignore it, and does not
    /// have it yet.
    pub(crate) fn would_queue(&self, target: Target, signal: Signal, cause: Cause) -> bool {
        let receiver = match target {
            Target::Process(id) => self.threads.values().find(|thread| thread.process == id),
            Target::Thread(id) => self.threads.get(&id),
        };
        let Some(thread) = receiver else { return false };
        let process = &self.processes[&thread.process].signals;

        let pending = match target {
            Target::Process(_) => &process.pending,
            Target::Thread(_) => &thread.signals.pending,
        };
        let is_ignored = process.ignores(signal) && !thread.signals.blocks(signal);
        !is_ignored && pending.find_equal(signal, cause).is_none()
    }
}
