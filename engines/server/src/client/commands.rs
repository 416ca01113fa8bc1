//! Connects a client to the server configuration. Clients receive settings and hook outputs, and the admin
//! client records the administrative operations of hooks as its own.

use super::{Attempt, Caller};
use crate::commands::NamedTexts;
use crate::state::{clients, command_log};
use seaworthy_runner::adapter::program::Fx;

/// The least time between two looks for the reply of a command, in nanoseconds. Only a message could wake the
/// admin client, and faults would hit that message.
pub(super) const LOOK_MIN: u64 = 2_000_000;

/// It grows to one of this many parts of the time that the command has taken.
const LOOK_PARTS: u64 = 4;

impl Caller {
    /// Returns the settings that the client reads.
    pub fn settings<'a>(fx: Fx<'a, '_>) -> &'a NamedTexts {
        &clients(fx).client_settings
    }

    /// Returns what commands have printed so far.
    pub fn outputs<'a>(fx: Fx<'a, '_>) -> &'a NamedTexts {
        &command_log(fx).outputs
    }

    /// Ends the open task if a command does it, and has replied.
    pub(super) fn look_for_reply(&mut self, now: u64, fx: Fx<'_, '_>) {
        let Some(open) = &mut self.open else { return };
        let Attempt::OnNode(look) = open.attempt else { return };

        if let Some(reply) = command_log(fx).reply.take() {
            self.end(reply, now, fx);
        } else if look <= now {
            let pause = (fx.now().since(open.began).nanos() / LOOK_PARTS).max(LOOK_MIN);
            open.attempt = Attempt::OnNode(now.saturating_add(pause));
        }
    }
}
