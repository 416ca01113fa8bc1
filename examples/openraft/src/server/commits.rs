//! Reports the commit index.
//!
//! `save_committed` shows a commit. But a leader that commits and steps down in one batch of notifications
//! makes that call in a later term, where the checks would object. So a leader that steps down first reports
//! what a quorum has acknowledged.

use crate::server::Server;
use crate::types::{LogId, log_id};
use seaworthy::node::{Host, LogIndex, NodeId, Report};
use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct Acknowledgements {
    /// The last entry that each node has acknowledged.
    highest: BTreeMap<NodeId, Option<LogId>>,
    /// The commit index that was reported ahead of openraft.
    reported: u64,
}

impl Acknowledgements {
    pub(crate) fn add(&mut self, node: NodeId, entry: Option<LogId>) {
        let highest = self.highest.entry(node).or_default();
        *highest = entry.max(*highest);
    }
}

impl Server {
    pub(super) fn report_commit(&mut self, index: u64) {
        self.commit = LogIndex(index);
        self.host.report(&Report::Committed(LogIndex(index.max(self.acknowledgements.reported))));
    }

    pub(super) fn report_last_commit(&mut self) {
        let term = self.disk.hard.term;
        let is_committed = |index: &u64| {
            let holds = |node| {
                self.acknowledgements.highest.get(&node) >= Some(&Some(log_id(LogIndex(*index), term)))
            };
            self.entry(*index).is_some_and(|entry| entry.term == term)
                && self.configuration.1.is_quorum(holds)
        };
        if let Some(index) = (self.commit.0 + 1..=self.disk.last_index().0).rfind(is_committed) {
            self.acknowledgements.reported = index;
            self.host.report(&Report::Committed(LogIndex(index)));
        }
    }
}
