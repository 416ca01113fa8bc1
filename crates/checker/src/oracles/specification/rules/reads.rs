//! The rule of reads that bypass the log: a quorum confirms the leader after the read has arrived (thesis
//! §6.4). Only a lease can replace that round.
//!
//! Any message counts as a confirmation, if its sender has sent it after the read arrived. The node that
//! collects them may be the reader, or one that the reader has heard from since.

use super::NodeStep;
use seaworthy_record::record::ReadKind;
use seaworthy_record::violation::Facts;
use sim_core::ProcessId;
use std::collections::VecDeque;

/// The reads that a node has neither served nor refused, each with the record of its request.
#[derive(Clone, Debug, Default)]
pub(crate) struct OpenReads(VecDeque<(u64, u64)>);

impl OpenReads {
    /// The most reads that are remembered. Older ones are not checked.
    const COUNT_MAX: usize = 256;

    /// Ends a read, and returns the record of its request.
    pub(crate) fn take(&mut self, read: u64) -> Option<u64> {
        let position = self.0.iter().position(|(open, _)| *open == read)?;
        self.0.remove(position).map(|(_, record)| record)
    }
}

impl NodeStep<'_> {
    pub(crate) fn begin_read(&mut self, read: u64, kind: ReadKind) {
        if self.shared.has_leases || !matches!(kind, ReadKind::ReadIndex | ReadKind::Follower) {
            return;
        }
        let reads = &mut self.own.reads.0;
        if reads.len() == OpenReads::COUNT_MAX {
            reads.pop_front();
        }
        reads.push_back((read, self.stamp.number));
    }

    /// Permission: a node serves a read only after a round of messages.
    pub(crate) fn serve_read(&mut self, read: u64) {
        let Some(asked) = self.own.reads.take(read) else { return };
        if self.shared.reconfigured_in > asked || self.shared.has_leases || self.shared.is_administered {
            return;
        }

        let has_heard = |from, to| from == to || self.shared.links.has_news(from, to, asked);
        let has_round = |collector: ProcessId| {
            let node = &self.cluster.nodes[collector.index()];
            let is_unknown = !node.up || node.members_index > node.commit;
            is_unknown || node.members.is_quorum(|voter| has_heard(voter, collector))
        };
        let heard = || self.cluster.those(|_| true).filter(|node| has_heard(*node, self.id));
        if !has_round(self.id) && !heard().any(has_round) {
            let heard = heard().filter(|node| *node != self.id).collect();
            self.suspect(Facts::ReadWithoutRound { read, heard });
        }
    }
}
