//! Old names, kept for programs that use them. No other code of this crate may use them.

use crate::{Config, Durable, LocalTime, Message, NodeId, Outputs, RaftNode};

#[doc(hidden)]
pub use crate::{BadConfiguration as BadMembership, Configuration as Membership, NO_ROUND as ROUND_OVER};

#[doc(hidden)]
impl RaftNode {
    #[inline]
    pub fn hear(&mut self, now: LocalTime, from: NodeId, message: &mut Message, out: &mut Outputs) {
        self.step_message(now, from, message, out);
    }

    #[must_use]
    pub fn start_mending(config: Config, durable: &Durable, now: LocalTime, out: &mut Outputs) -> Self {
        Self::start_repairing(config, durable, now, out)
    }
}

#[cfg(feature = "mutations")]
#[doc(hidden)]
#[expect(non_upper_case_globals, reason = "this was a variant")]
impl crate::Mutation {
    pub const LaterTermNotTold: Self = Self::HigherTermNotSent;
}
