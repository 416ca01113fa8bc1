//! Old names of public items, kept so that existing programs compile. New code uses the current names.

use crate::inspect::PendingEvent;
use crate::{
    Effects, FaultMix, Interest, MessageId, Observer, Process, ProcessId, Simulation, Span, TimerId,
    VirtualTime, WriteId,
};

pub use crate::disk::{CrashKeeps as Kept, FsyncMode as Honesty};
pub use crate::inspect::{Due as When, EventKind as What, PendingEvent as Coming};
pub use crate::plan::PlannedFault as Planned;
pub use crate::stream::RandomStream as Stream;

#[doc(hidden)]
impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    pub fn coming(&self) -> Vec<PendingEvent<P::Facts>> {
        self.pending_events()
    }

    pub fn redraw(&mut self, seed: u64) {
        self.reseed(seed);
    }

    pub fn fire_timer(&mut self, process: ProcessId, timer: TimerId) -> bool {
        self.timer(process, timer).fire()
    }

    pub fn hold_timer(&mut self, process: ProcessId, timer: TimerId) {
        self.timer(process, timer).hold();
    }

    pub fn release_timer(&mut self, process: ProcessId, timer: TimerId) {
        self.timer(process, timer).release();
    }

    pub fn pin_timer(&mut self, process: ProcessId, timer: TimerId, delays: impl IntoIterator<Item = Span>) {
        self.timer(process, timer).pin(delays);
    }
}

#[doc(hidden)]
impl<P: Process> Effects<'_, P> {
    pub fn processes(&self) -> u16 {
        self.process_count()
    }

    #[inline]
    pub fn coming_sync(&self) -> WriteId {
        self.next_sync_id()
    }

    pub fn draw_timer(&mut self, timer: TimerId, min: Span, max: Span, epoch: u64) {
        self.set_random_timer(timer, min, max, epoch);
    }
}

#[doc(hidden)]
impl Interest {
    pub const fn and(self, other: Self) -> Self {
        self.union(other)
    }
}

#[doc(hidden)]
impl FaultMix {
    pub fn everything(begin: VirtualTime, down_max: u16) -> Self {
        Self::network_and_processes(begin, down_max)
    }
}

#[doc(hidden)]
impl MessageId {
    #[inline]
    pub const fn as_sent(self) -> Self {
        self.original()
    }
}
