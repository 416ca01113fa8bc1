//! Control over a single timer, for tests that need an exact schedule.

use crate::panics::catch_panic;
use crate::simulation::Simulation;
use crate::simulation::world::timers::Timer;
use crate::simulation::world::{TIMER, World};
use crate::{Observer, Process, Span, VirtualTime};

/// Control over one timer of one process. [`Simulation::timer`] returns it.
#[derive(Debug)]
pub struct TimerControl<'a, P: Process, O> {
    pub(crate) simulation: &'a mut Simulation<P, O>,
    /// The index in `World::timers`.
    pub(crate) index: usize,
}

impl<P: Process, O: Observer<P::Facts, P::Note>> TimerControl<'_, P, O> {
    fn slot(&mut self) -> &mut Timer {
        &mut self.simulation.world.timers[self.index]
    }

    /// Fires the timer now if it is armed, and returns whether it was. A paused process handles it when it is
    /// resumed.
    pub fn fire(&mut self) -> bool {
        if !core::mem::replace(&mut self.slot().armed, false) {
            return false;
        }
        let (process, timer) = World::<P>::timer_at(self.index);
        if self.simulation.is_paused(process) {
            let index = u32::try_from(self.index).expect("processes times timers fit in 30 bits");
            self.simulation.world.push_backlog(process, TIMER | index);
        } else if let Err(report) = catch_panic(|| self.simulation.fire(process, timer)) {
            self.simulation.handle_panic(report);
        }
        true
    }

    /// Restarts the timer with `min` if it runs with a shorter delay that was pinned. A process that restarts
    /// a timer keeps its delay, so a pin can outlive [`Simulation::unpin_all`].
    pub fn lengthen_pinned(&mut self, min: Span) {
        let slot = self.slot();
        if slot.is_pinned && slot.armed && slot.delay < min {
            slot.range = (min, min);
            slot.delay = min;
            let (process, timer) = World::<P>::timer_at(self.index);
            self.simulation.world.rearm_timer(process, timer);
        }
    }

    /// Returns whether the timer is held.
    #[must_use]
    pub fn is_held(&self) -> bool {
        self.simulation.world.timers[self.index].held
    }

    /// Holds the timer back: until [`Self::release`], only [`Self::fire`] fires it. Restarting the process
    /// does not release it.
    pub fn hold(&mut self) {
        self.slot().held = true;
    }

    /// Undoes [`Self::hold`]. If the timer would have fired in the meantime, it is due now.
    pub fn release(&mut self) {
        let now = self.simulation.world.now;
        let slot = self.slot();
        let was_held = core::mem::replace(&mut slot.held, false);
        if was_held && slot.armed {
            let due = slot.deadline.max(now);
            let (process, timer) = World::<P>::timer_at(self.index);
            self.simulation.world.arm(process, timer, due);
        }
    }

    /// Sets the delays that the timer gets the next times it is set, in order, instead of the delays that its
    /// process asks for. They follow the delays pinned before, and are measured by the process's own clock.
    pub fn pin(&mut self, delays: impl IntoIterator<Item = Span>) {
        self.slot().pins.extend(delays);
    }

    /// Returns when the timer will fire, or `None` if it is not armed.
    #[must_use]
    pub fn deadline(&self) -> Option<VirtualTime> {
        let slot = &self.simulation.world.timers[self.index];
        slot.armed.then_some(slot.deadline)
    }
}
