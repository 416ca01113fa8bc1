//! Queues: `Enqueue`, `Dequeue` and `Acknowledge`.
//!
//! The writes of a workload are enqueues, and its reads are dequeues. A client acknowledges most messages
//! with its next call. It abandons the others, which must then come again. At the end of a run, the admin
//! client drains the queue (`drain.rs`).

mod backlog;
mod drain;
#[cfg(test)]
mod tests;

pub(crate) use backlog::Backlog;
pub(crate) use drain::{consume, drain, remove_probes};

use super::turn::{Draw, Turn};
use crate::task::{Job, Reply};
use seaworthy_node::ClientOperation;
use seaworthy_record::record::{Action, Bytes, Call};
use sim_core::{ProcessId, Span};

/// A dequeue whose message must come again unless it is acknowledged.
pub(crate) const DEQUEUE: Job = Job::Dequeue { is_final: false };

/// A dequeue that helps to drain the queue at the end of the run.
pub(crate) const FINAL_DEQUEUE: Job = Job::Dequeue { is_final: true };

/// A client leaves one of this many messages unacknowledged.
const ABANDON_ONE_IN: u64 = 8;

/// The same among slow consumers. Only an unacknowledged message shows that a late acknowledgement has
/// removed too much.
const SLOW_ABANDON_ONE_IN: u64 = 2;

/// The same with cumulative acknowledgements, which then stop until that message comes again.
const CUMULATIVE_ABANDON_ONE_IN: u64 = 16;

/// A slow consumer holds one of this many messages. It handles the others at once.
const HOLD_ONE_IN: u64 = 3;

/// What one client remembers about its last message.
#[derive(Clone, Debug, Default)]
pub(crate) struct Consumer {
    /// The message of its last dequeue, with the node that has delivered it.
    held: Option<(ProcessId, Bytes)>,
    /// Whether it is working on that message, which it will then acknowledge.
    pub(crate) is_holding: bool,
}

impl Consumer {
    /// Returns the acknowledgement of its last message with the node to ask, unless it abandons the message.
    pub(crate) fn draw_acknowledgement(
        &mut self,
        turn: &Turn<'_>,
        backlog: &mut Backlog,
    ) -> Option<(Job, ProcessId)> {
        let (node, message) = self.held.take()?;
        if !turn.offers(ClientOperation::Acknowledge) {
            return None;
        }
        if !self.is_holding && turn.one_in(Draw::IsAbandoned, abandon_one_in(turn)) {
            backlog.abandon(&message);
            return None;
        }
        if backlog.blocks(&message) {
            return None;
        }

        let job = Job::Acknowledge(message);
        backlog.begin(&job, turn.now);
        Some((job, node))
    }

    /// Gives the acknowledgement of a `call` step its message. Returns the node that has delivered it.
    pub(crate) fn complete(&mut self, job: &mut Job) -> Option<ProcessId> {
        let Job::Acknowledge(message) = job else { return None };
        let (node, held) = self.held.take()?;
        *message = held;
        Some(node)
    }

    /// Keeps the message of a dequeue. A dequeue without one makes the client forget the previous message.
    pub(crate) fn note_result(&mut self, job: &Job, node: ProcessId, reply: &Reply) {
        if let Job::Dequeue { .. } = job {
            self.held = Some(node).zip(delivered(job, reply));
        }
    }

    /// Draws how long it holds the message of a dequeue, in nanoseconds. Client 0 keeps the queue moving.
    pub(crate) fn draw_hold(&mut self, turn: &Turn<'_>, job: &Job, reply: &Reply) -> u64 {
        let is_held =
            delivered(job, reply).is_some() && turn.client > 0 && turn.one_in(Draw::IsHeld, HOLD_ONE_IN);
        let hold = if is_held { turn.below(Draw::Hold, turn.workload.server.hold.nanos() + 1) } else { 0 };
        self.is_holding = hold > 0;
        hold
    }
}

fn abandon_one_in(turn: &Turn<'_>) -> u64 {
    if turn.server.is_cumulative {
        CUMULATIVE_ABANDON_ONE_IN
    } else if turn.workload.server.hold > Span::ZERO {
        SLOW_ABANDON_ONE_IN
    } else {
        ABANDON_ONE_IN
    }
}

fn delivered(job: &Job, reply: &Reply) -> Option<Bytes> {
    match (job, reply) {
        (Job::Dequeue { .. }, Reply::Served(served)) => served.value(),
        _ => None,
    }
}

pub(crate) const fn write(message: Bytes) -> Job {
    Job::Enqueue(message)
}

/// Returns what an action of a workload or a `call` step means for a queue.
pub(crate) fn job_of(action: Action) -> Job {
    match action {
        Action::Put(message) => write(message),
        // A delete names no message, so `Consumer::complete` adds it.
        Action::Delete => Job::Acknowledge(Bytes::default()),
        _ => DEQUEUE,
    }
}

/// Turns a call into one that removes a message.
pub(crate) fn purge(call: &mut Call) {
    call.action = Action::Get;
}

/// Returns the result of a job that no node needs to see: an acknowledgement without a message.
pub(crate) fn immediate_reply(job: &Job) -> Option<Reply> {
    let lacks_message = matches!(job, Job::Acknowledge(message) if message.0.is_empty());
    lacks_message.then(|| Reply::NoEffect("the client holds no message".into()))
}

/// Returns whether a job is meaningless at any other node, as an acknowledgement is.
pub(crate) const fn needs_its_node(job: &Job) -> bool {
    matches!(job, Job::Acknowledge(_))
}
