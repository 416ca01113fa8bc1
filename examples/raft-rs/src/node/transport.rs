//! Sends messages, and tells the crate the result of each snapshot.

use crate::choices::SnapshotReports;
use crate::convert::node_id;
use crate::node::RaftRs;
use raft::SnapshotStatus;
use raft::eraftpb::{Message, MessageType};
use seaworthy::node::Host;
use std::collections::BTreeSet;

#[derive(Default)]
pub struct Transport {
    /// The followers whose snapshot is sent, but not reported.
    unreported: BTreeSet<u64>,
    /// The followers for which a snapshot has failed.
    failed: BTreeSet<u64>,
}

impl RaftRs {
    pub fn send(&mut self, messages: Vec<Message>, host: &mut impl Host<Message>) {
        for message in messages {
            if message.msg_type() != MessageType::MsgSnapshot || self.begin_snapshot(message.to) {
                host.send(node_id(message.to), message);
            }
        }
    }

    /// Returns whether a snapshot leaves the node. If the network loses it, the follower refuses the next
    /// entries.
    fn begin_snapshot(&mut self, to: u64) -> bool {
        match self.choices.snapshot_reports {
            SnapshotReports::Failing if self.transport.failed.insert(to) => {
                self.report_snapshot(to, SnapshotStatus::Failure);
                return false;
            }
            SnapshotReports::Late => _ = self.transport.unreported.insert(to),
            _ => self.report_snapshot(to, SnapshotStatus::Finish),
        }
        true
    }

    pub fn report_late_snapshots(&mut self) {
        while let Some(to) = self.transport.unreported.pop_first() {
            self.report_snapshot(to, SnapshotStatus::Finish);
        }
    }
}
