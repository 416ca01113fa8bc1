//! Keeps clients from acknowledging past a message that must still come, if acknowledgements are cumulative.
//!
//! Such an acknowledgement would remove that message, and so hide its loss. No verdict depends on this
//! module: the oracle knows what each acknowledgement covers.

use crate::task::{Job, Reply};
use seaworthy_record::record::Bytes;
use sim_core::VirtualTime;
use sim_core::small_map::{SmallMap, SmallSet};

#[derive(Clone, Debug)]
struct Message {
    began: VirtualTime,
    /// When its enqueue or its first delivery succeeded.
    stored: Option<VirtualTime>,
    /// Whether it is confirmed and not delivered yet.
    is_awaited: bool,
    /// Whether a client has left it unacknowledged on purpose since its last delivery.
    is_abandoned: bool,
}

/// What the clients of a queue with cumulative acknowledgements tell each other.
#[derive(Clone, Debug, Default)]
pub(crate) struct Backlog {
    /// The messages of the workload.
    messages: SmallMap<Bytes, Message>,
    /// The messages that the admin client left unacknowledged since one of them was last redelivered.
    withheld: SmallSet<Bytes>,
    /// The time up to which an acknowledgement may cover all enqueues that have begun.
    covered_until: Option<VirtualTime>,
}

impl Backlog {
    /// Notes that a client of the workload begins a call.
    pub(crate) fn begin(&mut self, job: &Job, now: VirtualTime) {
        match job {
            Job::Enqueue(value) => {
                let message = Message { began: now, stored: None, is_awaited: false, is_abandoned: false };
                self.messages.insert(value.clone(), message);
            }
            Job::Acknowledge(value) => {
                let stored = self.messages.get(value).and_then(|message| message.stored);
                self.covered_until = self.covered_until.max(Some(stored.unwrap_or(now)));
            }
            _ => {}
        }
    }

    /// Notes the end of that call.
    pub(crate) fn end(&mut self, job: &Job, reply: &Reply, now: VirtualTime) {
        let (value, is_enqueue) = match (job, reply) {
            (Job::Enqueue(value), Reply::Served(_)) => (Some(value.clone()), true),
            (Job::Dequeue { .. }, Reply::Served(served)) => (served.value(), false),
            _ => return,
        };
        if let Some(message) = value.and_then(|value| self.messages.get_mut(&value)) {
            message.is_awaited = is_enqueue && (message.is_awaited || message.stored.is_none());
            message.is_abandoned &= is_enqueue;
            message.stored.get_or_insert(now);
        }
    }

    /// Notes that a message must come again, unless an acknowledgement may cover it.
    pub(crate) fn abandon(&mut self, value: &Bytes) {
        if let Some(message) = self.messages.get_mut(value) {
            message.is_abandoned = true;
        }
    }

    /// Returns whether a message that was stored before the enqueue of this one must still come.
    pub(crate) fn blocks(&self, value: &Bytes) -> bool {
        let Some(own) = self.messages.get(value) else { return false };
        self.messages.values().any(|other| self.must_come(other) && other.stored < Some(own.began))
    }

    fn must_come(&self, message: &Message) -> bool {
        message.is_awaited || (message.is_abandoned && self.covered_until < Some(message.began))
    }

    /// Notes that the admin client does not acknowledge a message. Returns false if it has come again,
    /// because a queue may then offer the same messages for ever.
    pub(crate) fn withhold(&mut self, value: Bytes) -> bool {
        let is_new = self.withheld.insert(value);
        if !is_new {
            self.withheld = SmallSet::new();
        }
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_abandoned_message_blocks_later_ones_unless_an_acknowledgement_may_cover_it() {
        let [first, second, third] = b"xyz".map(|byte| Bytes([byte].into()));
        let mut backlog = Backlog::default();
        for (time, value) in [(1, &first), (2, &second), (3, &third)] {
            let began = VirtualTime::from_nanos(time);
            let message = Message { began, stored: Some(began), is_awaited: false, is_abandoned: false };
            backlog.messages.insert(value.clone(), message);
        }

        let mut covered = backlog.clone();
        covered.begin(&Job::Acknowledge(second), VirtualTime::from_nanos(4));
        covered.abandon(&first);
        backlog.abandon(&first);
        assert!(backlog.blocks(&third) && !covered.blocks(&third));
    }
}
