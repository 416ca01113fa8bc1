//! Messages that wait at their sender, because the bandwidth of their link is limited.

use super::Network;
use crate::order;
use crate::small_map::{SmallMap, SmallSet};
use crate::{MessageId, ProcessId, Span, VirtualTime};
use std::collections::VecDeque;

/// The latest messages of each limited link, with the time at which their last byte enters it.
pub(super) type SendQueues = SmallMap<(ProcessId, ProcessId), VecDeque<(MessageId, VirtualTime)>>;

impl Network {
    /// Queues a message behind the others of its link. Returns the delay that the bandwidth adds.
    pub(crate) fn enqueue(&mut self, id: MessageId, bytes: u64, now: VirtualTime) -> Span {
        let link = self.link_mut(id.from, id.to);
        let start = now.max(link.clogged_until);
        let enters_at = link.busy_until.max(start).after(link.quality.bandwidth.time_for(bytes));
        link.busy_until = enters_at;

        let queue = self.send_queues.get_or_default((id.from, id.to));
        while queue.front().is_some_and(|(_, at)| *at <= now) {
            queue.pop_front();
        }
        queue.push_back((id, enters_at));
        enters_at.since(start)
    }

    /// Returns the delay that the bandwidth still adds to a message or its copy.
    pub(crate) fn queue_delay(&self, id: MessageId, now: VirtualTime) -> Span {
        let start = now.max(self.link(id.from, id.to).clogged_until);
        let mut queue = self.send_queues.get(&(id.from, id.to)).into_iter().flatten();
        let original = queue.find(|(queued, _)| *queued == id.original());
        original.map_or(Span::ZERO, |(_, at)| start.max(*at).since(start))
    }

    /// Returns the messages of a process that have not entered their links in full.
    pub(crate) fn unsent(&self, from: ProcessId, now: VirtualTime) -> SmallSet<MessageId> {
        let queues = self.send_queues.range((from, ProcessId(0))..=(from, ProcessId(u16::MAX)));
        let unsent = queues.flat_map(|(_, queue)| queue).filter(|(_, at)| *at > now);
        order::sorted_set(unsent.map(|(id, _)| *id))
    }

    /// Removes the matching messages from the queues, so that new ones wait only for the others.
    pub(crate) fn dequeue(&mut self, matches: impl Fn(&MessageId) -> bool) {
        let mut queues = core::mem::take(&mut self.send_queues);
        for ((from, to), queue) in &mut queues {
            queue.retain(|(id, _)| !matches(id));
            let link = self.link_mut(*from, *to);
            link.busy_until = link.busy_until.min(queue.back().map_or(VirtualTime::ZERO, |(_, at)| *at));
        }
        self.send_queues = queues;
    }
}
