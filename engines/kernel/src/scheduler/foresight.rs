//! Looks ahead, on a copy of the machine, whether a thread crashes right after a long loop.
//!
//! A wait can end by itself: it gives up after many attempts, or its counter overflows in a debug build. On
//! Linux, another thread would have ended it long before. So a loop that stays in place and then crashes
//! counts as a [wait](super::waits), like one that never ends.

use crate::call::Result;
use crate::stalls::AfterStop;
use crate::world::{Report, World};
use crate::{Current, State};
use seaworthy_linux::{Datagram, Errno, FileCall, FileResult, Handle, SocketAnswer, SocketCall};
use seaworthy_trap::{SharedClock, Stop};
use sim_core::DeathKind;
use sim_core::program::{Frame, Stalls};

/// The most turns for which we follow the thread.
const TURNS_MAX: usize = 256;

/// The world of the copy. It ends the look at the first use of the disk, the network or the ledger.
struct Preview<'a> {
    real: &'a dyn World,
    stalls: Stalls,
    has_crashed: bool,
    has_ended: bool,
}

impl World for Preview<'_> {
    fn file(&mut self, _: u64, _: Handle, _: FileCall<'_>) -> Option<FileResult> {
        self.has_ended = true;
        Some(Err(Errno::Device))
    }

    fn set_place(&mut self, _: Option<Frame>) {}

    fn socket(&mut self, _: u64, _: SocketCall<'_>) -> core::result::Result<SocketAnswer, Errno> {
        self.has_ended = true;
        // A process that ends closes its listeners, which must not fail.
        Ok(SocketAnswer::Done)
    }

    fn send_datagram(&mut self, _: Datagram) -> core::result::Result<(), Errno> {
        self.has_ended = true;
        Ok(())
    }

    fn stalls(&mut self) -> &mut Stalls {
        &mut self.stalls
    }

    fn ledger(&mut self) -> Option<&mut Vec<u8>> {
        self.has_ended = true;
        None
    }

    fn report(&mut self, report: Report<'_>) {
        self.has_crashed |= match report {
            // A thread of Rust can panic without an end of its process.
            Report::Printed(_, line) => self.real.needs_stack(line),
            Report::ChildFailed { .. } => true,
            _ => false,
        };
    }

    fn has_stopped(&self) -> bool {
        self.has_ended || self.has_crashed
    }
}

impl Current<'_> {
    /// Returns whether the thread crashes after this stop, before it waits or uses the disk or the network.
    /// The answer is false if neither another thread nor the signal of a timer could prevent that.
    pub(super) fn is_about_to_crash(&mut self, stop: Stop, mut clock: SharedClock) -> Result<bool> {
        let is_alone = self.kernel.threads.len() == 1 && self.kernel.next_signal_timer().is_none();
        if is_alone || self.world.busy_waits().is_none() {
            return Ok(false);
        }

        let mut copy = self.kernel.clone();
        let mut world =
            Preview { real: self.world, stalls: Stalls::default(), has_crashed: false, has_ended: false };

        copy.now = clock.now;
        let mut first = copy.current(self.thread, &mut world);
        // The real machine may have refused the copy.
        first.space().real()?;
        if let Ok(AfterStop::Stops(stop)) = first.on_stop(stop, &mut clock) {
            // A failure shows in the next turn.
            let _ = first.take_stop(stop);
        }

        for _ in 0..TURNS_MAX {
            let goes_on = copy.threads.get(&self.thread).is_some_and(|thread| {
                thread.paused_until <= copy.now && !matches!(thread.state, State::Waits(_))
            });
            if !goes_on || copy.death.is_some() || world.has_stopped() {
                break;
            }
            copy.current(self.thread, &mut world).take_turn();
        }

        let has_died = copy.death.as_ref().is_some_and(|death| death.kind != DeathKind::Unsupported);
        Ok(world.has_crashed || (has_died && copy.exit_status() != Some(0)))
    }
}
