//! Hides the idle wake-ups of a node [on tokio](crate::Abilities::runs_on_tokio).
//!
//! Such a node sets [`Timer::Batch`] for each of its own timers, and a library may have one that fires every
//! millisecond. With a record for each time, traces would show little else, and runs would reach their limit
//! of events.

use crate::{Action, Envelope, Host, Timer};

/// One in this many idle wake-ups counts as an event, so that the limit of events still ends every run.
const COUNTED_ONE_IN: u64 = 16;

#[derive(Clone, Debug, Default)]
pub(super) struct WakeUps {
    /// Whether the current event is a wake-up that has no record so far.
    is_hidden: bool,
    idle_count: u64,
}

impl WakeUps {
    pub(super) const fn begin(&mut self) {
        self.is_hidden = true;
    }

    /// Sets the timer that is among the actions, and records the current wake-up if others remain.
    pub(super) fn filter(&mut self, actions: &mut Vec<Action<Envelope>>, host: &mut impl Host<Envelope>) {
        actions.retain(|action| {
            let Action::SetTimer(Timer::Batch, range) = action else { return true };
            host.set_wake_up(range.max_ns);
            false
        });
        if !actions.is_empty() {
            self.show(host);
        }
    }

    /// Records the current wake-up, if it is hidden so far.
    pub(super) fn show(&mut self, host: &mut impl Host<Envelope>) {
        if core::mem::take(&mut self.is_hidden) {
            host.record_wake_up();
        }
    }

    pub(super) fn end(&mut self, host: &mut impl Host<Envelope>) {
        if core::mem::take(&mut self.is_hidden) {
            self.idle_count += 1;
            if !self.idle_count.is_multiple_of(COUNTED_ONE_IN) {
                host.discount_wake_up();
            }
        }
    }
}
