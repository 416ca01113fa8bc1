//! Taking snapshots and compacting the log (Raft §7).
//!
//! The host decides when to take a snapshot. The node drops the entries that it covers only once it is
//! durable. Options keep some of those entries, so that a follower that is a little behind needs no snapshot.

use std::sync::Arc;

use super::RaftNode;
use crate::membership::Configuration;
use crate::progress::Progress;
use crate::role::Role;
use crate::step::{Event, Output, Outputs};
use crate::storage::Snapshot;
use crate::types::LogIndex;

impl RaftNode {
    /// Takes the host's snapshot of its state machine as of `index`.
    pub(crate) fn on_snapshot(&mut self, index: LogIndex, data: Arc<[u8]>, out: &mut Outputs) {
        let latest = self.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.index);
        if index <= latest || index > self.applied_index {
            return;
        }
        let Some(term) = self.log.term_at(index) else { return };
        let membership = Arc::clone(self.configuration_at(index));
        // A node that has just joined may not know the configuration at that index yet.
        if membership.is_empty() {
            return;
        }

        let snapshot = Arc::new(Snapshot { index, term, membership, data });
        self.snapshot = Some(Arc::clone(&snapshot));
        self.incoming_snapshot.take_if(|incoming| incoming.index() <= index);
        self.durability.snapshot_taken(snapshot);
        out.push(Output::Event(Event::SnapshotTaken { index, term }));

        let needed = self.entries_for_followers();
        if let Role::Leader(leader) = &mut self.role {
            leader.defers_compaction = needed > self.options.snapshot_keep;
        }
        self.on_compact(self.options.snapshot_keep.max(needed), out);
    }

    /// Returns how many entries to hold back from compaction; see [`crate::Options::catch_up_keep`].
    fn entries_for_followers(&self) -> u64 {
        bug_hook!(self.entries_for_followers());
        let (Role::Leader(leader), Some(snapshot)) = (&self.role, &self.snapshot) else { return 0 };
        let answers =
            |progress: &&Progress| self.now.since(progress.heard_at) <= self.options.election_timeout_ns.1;
        let needs = leader.progress.iter().filter(answers).filter_map(Progress::needs_log_after);
        let counts = needs
            .filter(|after| *after >= self.log.base().0)
            .map(|after| snapshot.index.0.saturating_sub(after.0));
        counts.filter(|count| *count <= self.options.catch_up_keep).max().unwrap_or(0)
    }

    /// Drops the entries that a leader kept for followers, once none of them needs any.
    #[inline]
    pub(super) fn resume_compaction(&mut self, out: &mut Outputs) {
        if matches!(&self.role, Role::Leader(leader) if leader.defers_compaction)
            && self.entries_for_followers() <= self.options.snapshot_keep
            && let Role::Leader(leader) = &mut self.role
        {
            leader.defers_compaction = false;
            self.on_compact(self.options.snapshot_keep, out);
        }
    }

    fn configuration_at(&self, index: LogIndex) -> &Arc<Configuration> {
        bug_hook!(self.configuration_at());
        self.configurations.at(index)
    }

    /// Drops the entries that the snapshot covers, except the last `keep` of them.
    pub(super) fn on_compact(&mut self, keep: u64, out: &mut Outputs) {
        let Some(latest) = self.snapshot.as_ref().map(|snapshot| snapshot.index) else { return };
        bug_hook!(self.on_compact(out));
        self.compact_when_durable(LogIndex(latest.0.saturating_sub(keep)), out);
    }

    /// Drops the entries up to `base` once the snapshot that replaces them is durable.
    pub(crate) fn compact_when_durable(&mut self, base: LogIndex, out: &mut Outputs) {
        let promised = self.pending_compactions.back().map_or_else(|| self.log.base().0, |(_, base)| *base);
        if base <= promised {
            return;
        }
        let write = self.durability.latest_write();
        if self.durability.is_durable(write) {
            self.compact(base, out);
        } else {
            // Keep the earlier compactions: if snapshots were taken faster than they become durable, nothing
            // would ever be dropped.
            self.pending_compactions.push_back((write, base));
        }
    }

    /// Drops the entries up to `base`. The snapshot that holds them is durable.
    #[cold]
    pub(super) fn compact(&mut self, base: LogIndex, out: &mut Outputs) {
        if base == self.log.base().0 {
            self.durability.log_compacted(base);
        } else if self.log.term_at(base).is_some() {
            self.log.compact(base);
            self.configurations.compact(base);
            self.durability.log_compacted(base);
            out.push(Output::Event(Event::Compacted { base }));
        }
    }
}
