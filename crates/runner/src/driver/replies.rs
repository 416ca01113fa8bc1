//! Compares the replies of nodes with what steps have assumed.

use crate::driver::step_path::without_rounds;
use crate::driver::{Driver, Halt};
use crate::observers::replies::{AssumedRefusal, Received};
use seaworthy_outcome::IdleReason;
use seaworthy_record::violation::Facts;

impl Driver<'_> {
    /// Returns what a node has replied to the latest request of a step.
    pub(crate) fn received(&self) -> Received {
        self.sim.observer().requests.replies.latest
    }

    /// Fails if a node has answered a request otherwise than its step has assumed.
    pub(crate) fn check_assumed_refusals(&mut self) -> Result<(), Halt> {
        while let Some((refusal, received)) = self.sim.observer_mut().requests.replies.contradicted.pop() {
            let AssumedRefusal { path, node, request, .. } = refusal;
            if let Some(reply) = received.reply
                && !received.is_ambiguous
            {
                let facts = Facts::UnexpectedResponse { request, response: reply.into() };
                return Err(self.failed_at(&path, Some(node), facts));
            }
            self.idle().add_later(without_rounds(&path), IdleReason::AmbiguousAnswer(node));
        }
        Ok(())
    }
}
