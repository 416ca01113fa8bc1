//! Work that waits for `Timer::Batch`: a `Ready` for several events, and asynchronous reads of entries.

use crate::node::RaftRs;
use raft::eraftpb::{Message, MessageType};
use seaworthy::node::{Event, Host, TimeoutRange, Timer};

/// How many of the longest delays fit in a heartbeat interval.
const DELAYS_PER_HEARTBEAT: u64 = 50;

impl RaftRs {
    /// Whether an event may share a `Ready` with others. The host must see each change of the role, the term
    /// and the configuration at once, so only replication under a known leader may.
    pub fn may_share_ready(&self, event: &Event<Message>) -> bool {
        use MessageType::{MsgAppend, MsgAppendResponse, MsgHeartbeat, MsgHeartbeatResponse, MsgSnapshot};

        let raft = &self.raw.raft;
        let is_replication = match event {
            Event::Message { message, .. } if message.term == raft.term => matches!(
                message.msg_type(),
                MsgAppend | MsgAppendResponse | MsgHeartbeat | MsgHeartbeatResponse | MsgSnapshot
            ),
            Event::Propose(_) | Event::Unreachable(_) | Event::Durable(_) => true,
            _ => false,
        };
        self.choices.batches_events && is_replication && raft.leader_id != raft::INVALID_ID
    }

    /// Starts the timer if work waits for it.
    pub fn schedule_deferred(&mut self, host: &mut impl Host<Message>) {
        let has_fetches = !self.raw.mut_store().fetches.get_mut().is_empty();
        if !self.has_batch_timer && (self.raw.has_ready() || has_fetches) {
            self.has_batch_timer = true;
            let max_ns = self.options.heartbeat_ns.div_ceil(DELAYS_PER_HEARTBEAT);
            host.set_timer(Timer::Batch, TimeoutRange { min_ns: max_ns.div_ceil(4), max_ns });
        }
    }

    /// Gives the crate the entries that it waits for.
    pub fn on_batch_timer(&mut self) {
        self.has_batch_timer = false;
        self.raw.mut_store().must_fetch = false;
        for context in self.raw.store().fetches.take() {
            self.raw.on_entries_fetched(context);
        }
        self.raw.mut_store().must_fetch = self.choices.fetches_entries;
    }
}
