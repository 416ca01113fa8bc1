//! Reads through `RawNode::read_index`. The crate drops reads it cannot serve, so the adapter tracks them.

use crate::context::Context;
use crate::node::RaftRs;
use raft::eraftpb::Message;
use raft::{ReadOnlyOption, ReadState};
use seaworthy::node::{Host, LogIndex, ReadId, ReadMode};

#[derive(Default)]
pub struct Reads {
    /// The reads that wait for the leader's first commit in its term.
    waiting: Vec<(ReadId, ReadMode)>,
    /// The reads that the crate has.
    asked: Vec<ReadId>,
    /// The term and the leader that all of them depend on.
    leadership: (u64, u64),
}

impl RaftRs {
    pub fn read(&mut self, id: ReadId, mode: ReadMode, host: &mut impl Host<Message>) {
        let raft = &self.raw.raft;
        let context = Context { node: raft.id, number: id.0 };
        let has_leader = raft.leader_id != raft::INVALID_ID;
        if !has_leader || (self.leads() && !raft.commit_to_current_term()) {
            if self.choices.passes_invalid {
                // The crate should drop it. If it answers a read that waits, the host checks that answer.
                self.raw.read_index(context.encode());
            }
            return if has_leader { self.reads.waiting.push((id, mode)) } else { host.refuse_read(id) };
        }

        self.reads.asked.push(id);
        let usual = raft.read_only.option;
        if self.reads_alone() || (mode == ReadMode::Lease && self.holds_lease(host.now())) {
            self.raw.raft.read_only.option = ReadOnlyOption::LeaseBased;
        }
        self.raw.read_index(context.encode());
        self.raw.raft.read_only.option = usual;
    }

    /// Refuses the reads of an earlier leadership, and passes on those that need not wait any more.
    pub fn update_reads(&mut self, host: &mut impl Host<Message>) {
        let raft = &self.raw.raft;
        let Reads { waiting, asked, leadership } = &mut self.reads;
        if *leadership != (raft.term, raft.leader_id) {
            *leadership = (raft.term, raft.leader_id);
            for id in asked.drain(..).chain(waiting.drain(..).map(|(id, _)| id)) {
                host.refuse_read(id);
            }
        } else if !waiting.is_empty() && raft.commit_to_current_term() {
            for (id, mode) in std::mem::take(waiting) {
                self.read(id, mode, host);
            }
        }
    }

    pub fn finish_read(&mut self, state: &ReadState, host: &mut impl Host<Message>) {
        let Context { node, number } = Context::decode(&state.request_ctx);
        if node == raft::INVALID_ID {
            self.confirm_lease(number);
        } else if let Some(position) = self.reads.asked.iter().position(|id| id.0 == number) {
            host.serve_read(self.reads.asked.remove(position), LogIndex(state.index));
        } else if let Some(position) = self.reads.waiting.iter().position(|(id, _)| id.0 == number) {
            host.serve_read(self.reads.waiting.remove(position).0, LogIndex(state.index));
        }
    }
}
