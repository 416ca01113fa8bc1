//! Keeps the time of the last fault.

use crate::simulation::Simulation;
use crate::{Fault, Observer, Process, VirtualTime};

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Returns when a fault last began or ended, or a pin last dropped or delayed a message.
    ///
    /// Faults [without an effect](Self::has_effect) and changes of clocks do not count. Nor do faults at time
    /// zero, which set a run up: they count when they are undone.
    #[must_use]
    pub fn last_fault(&self) -> Option<VirtualTime> {
        self.world.last_fault.max(self.world.network.last_clog_end(self.now()))
    }

    /// Notes a fault that is about to be applied.
    pub(super) fn note_fault(&mut self, fault: &Fault) {
        let counts = match *fault {
            Fault::SetClock { .. } => false,
            Fault::HealDisk { process } => self.is_stalled(process),
            _ => self.has_effect(fault),
        };
        if counts && self.now() > VirtualTime::ZERO {
            self.world.last_fault = Some(self.now());
        }
    }
}
