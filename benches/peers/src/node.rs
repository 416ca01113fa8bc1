//! A node of the `raft` crate that keeps its log in memory.

use crate::NODES;
use raft::prelude::{Config, Entry, Message, RawNode};
use raft::{StateRole, storage::MemStorage};
use std::cell::Cell;

thread_local! {
    /// The messages that all nodes have received.
    pub(crate) static DELIVERED: Cell<u64> = const { Cell::new(0) };
    /// The commands that node 1 has applied.
    pub(crate) static APPLIED: Cell<u64> = const { Cell::new(0) };
}

/// A node with 50 ms heartbeats and election timeouts of 150 to 300 ms. Call [`Node::flush`] after each
/// input.
pub struct Node {
    raw: RawNode<MemStorage>,
    proposed: u64,
}

impl Node {
    /// Starts a node with an empty log.
    pub fn new(id: u64) -> Self {
        let config = Config {
            id,
            heartbeat_tick: 5,
            election_tick: 15,
            min_election_tick: 15,
            max_election_tick: 30,
            max_size_per_msg: 1 << 20,
            max_inflight_msgs: 256,
            ..Config::default()
        };
        let storage = MemStorage::new_with_conf_state((NODES, []));
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        Self { raw: RawNode::new(&config, storage, &logger).expect("the options are valid"), proposed: 0 }
    }

    /// Advances the node's clock by [`TICK`](crate::TICK).
    pub fn tick(&mut self) {
        self.raw.tick();
    }

    /// Handles a message.
    pub fn receive(&mut self, message: Message) {
        DELIVERED.set(DELIVERED.get() + 1);
        self.raw.step(message).expect("the message is from a member");
    }

    /// Returns whether the node takes itself for the leader.
    pub fn leads(&self) -> bool {
        self.raw.raft.state == StateRole::Leader
    }

    /// Proposes a command of 16 bytes, if the node leads.
    pub fn propose(&mut self) {
        if self.leads() {
            let command = u128::from(self.proposed).to_le_bytes().to_vec();
            self.raw.propose(Vec::new(), command).expect("a leader takes commands");
            self.proposed += 1;
        }
    }

    /// Stores, sends and applies all that is ready. Writes take no time, and no log is compacted.
    pub fn flush(&mut self, mut send: impl FnMut(Message)) {
        while self.raw.has_ready() {
            let mut ready = self.raw.ready();
            for message in ready.take_messages() {
                send(message);
            }
            self.apply(&ready.take_committed_entries());
            if !ready.entries().is_empty() {
                self.raw.store().wl().append(ready.entries()).expect("the entries continue the log");
            }
            if let Some(hard) = ready.hs() {
                self.raw.store().wl().set_hardstate(hard.clone());
            }
            for message in ready.take_persisted_messages() {
                send(message);
            }

            let mut rest = self.raw.advance(ready);
            if let Some(commit) = rest.commit_index() {
                self.raw.store().wl().mut_hard_state().set_commit(commit);
            }
            for message in rest.take_messages() {
                send(message);
            }
            self.apply(&rest.take_committed_entries());
            self.raw.advance_apply();
        }
    }

    fn apply(&self, entries: &[Entry]) {
        if self.raw.raft.id == 1 {
            let commands = entries.iter().filter(|entry| !entry.data.is_empty()).count();
            APPLIED.set(APPLIED.get() + commands as u64);
        }
    }
}
