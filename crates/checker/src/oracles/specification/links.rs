//! The latest messages between each two nodes.

use sim_core::{MessageId, ProcessId, Span, Stamp, VirtualTime};

/// What has passed from one node to another. It outlasts their restarts.
#[derive(Clone, Copy, Debug, Default)]
struct Link {
    /// The last message that was sent.
    last: Option<MessageId>,
    sent_at: VirtualTime,
    /// The record of that message.
    sent_in: u64,
    /// No message that has arrived was sent after this record.
    arrived_from: u64,
    /// When the last message that has arrived was sent, or 0 if that is not known.
    departure: VirtualTime,
    /// When the last acknowledgement arrived.
    acknowledged_at: VirtualTime,
    /// Since when acknowledgements have arrived without a gap.
    steady_since: VirtualTime,
}

/// All links, by sender and receiver.
#[derive(Clone, Debug)]
pub(crate) struct Links {
    nodes: usize,
    all: Vec<Link>,
}

impl Links {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { nodes, all: vec![Link::default(); nodes * nodes] }
    }

    #[inline(always)]
    fn index(&self, from: ProcessId, to: ProcessId) -> usize {
        from.index() * self.nodes + to.index()
    }

    #[inline(always)]
    pub(crate) fn send(&mut self, stamp: Stamp, id: &MessageId) {
        let index = self.index(id.from, id.to);
        let link = &mut self.all[index];
        link.last = Some(*id);
        link.sent_at = stamp.at;
        link.sent_in = stamp.number;
    }

    #[inline(always)]
    pub(crate) fn deliver(&mut self, id: &MessageId) {
        let index = self.index(id.from, id.to);
        let link = &mut self.all[index];
        link.arrived_from = link.sent_in;
        link.departure = if link.last == Some(*id) { link.sent_at } else { VirtualTime::ZERO };
    }

    /// Notes an acknowledgement that has arrived. It begins a new series if it comes after more than `gap`.
    #[inline(always)]
    pub(crate) fn acknowledge(&mut self, id: &MessageId, at: VirtualTime, gap: Span) {
        let index = self.index(id.from, id.to);
        let link = &mut self.all[index];
        if at.since(link.acknowledged_at) > gap {
            link.steady_since = at;
        }
        link.acknowledged_at = at;
    }

    /// Returns the time for which acknowledgements have arrived without a `gap`, up to `at`.
    pub(crate) fn steady_for(&self, from: ProcessId, to: ProcessId, at: VirtualTime, gap: Span) -> Span {
        let link = (from.index() < self.nodes).then(|| &self.all[self.index(from, to)]);
        link.filter(|link| at.since(link.acknowledged_at) <= gap)
            .map_or(Span::ZERO, |it| at.since(it.steady_since))
    }

    /// Returns when the last message that has arrived was sent, or 0 if that is not known.
    pub(crate) fn departure(&self, from: ProcessId, to: ProcessId) -> VirtualTime {
        self.all[self.index(from, to)].departure
    }

    /// Returns whether a response that has just arrived ends a round trip of less than `limit`. A node that
    /// makes calls may never see a slower one.
    #[inline(always)]
    pub(crate) fn is_timely(&self, response: &MessageId, at: VirtualTime, limit: Span) -> bool {
        let back = &self.all[self.index(response.from, response.to)];
        let there = &self.all[self.index(response.to, response.from)];
        back.last == Some(*response) && at.since(there.departure) < limit
    }

    /// Returns whether `to` may have received a message that `from` has sent after a record.
    pub(crate) fn has_news(&self, from: ProcessId, to: ProcessId, record: u64) -> bool {
        from.index() < self.nodes && self.all[self.index(from, to)].arrived_from > record
    }
}
