//! Converts the stops and starts of nodes, with what they find on their disks.

use super::{Converter, NodeTracker};
use crate::cluster_state::DiskState;
use seaworthy_record::events::FoundOnDisk;
use seaworthy_record::events::initial_state::{facts_of, initial, unknown_log};
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{MessageFacts, Note, Record, SnapshotFacts};
use sim_core::{Observer, ProcessId, VirtualTime};
use std::sync::Arc;

impl<O: Observer<MessageFacts, Note>> Converter<O> {
    pub(super) fn forget(&mut self, node: ProcessId) {
        let snapshot = self.node(node).snapshot.clone();
        let tracker = &mut self.trackers[node.index()];
        tracker.snapshot = snapshot;
        tracker.pending.clear();
        tracker.open_election = None;
        tracker.replaced = None;
    }

    pub(crate) fn crash(&mut self, at: VirtualTime, node: ProcessId) {
        let lost = self.trackers[node.index()].pending.len();
        self.forget(node);
        let writes_lost = u32::try_from(lost).unwrap_or(u32::MAX);
        self.emit(at, &Record::Crashed { process: node, writes_lost, synced_lost: 0, operation: None });
    }

    pub(crate) fn boot(
        &mut self,
        at: VirtualTime,
        node: ProcessId,
        found: &FoundOnDisk,
    ) -> Result<(), String> {
        if self.node(node).up {
            self.crash(at, node);
        }

        let life = self.node(node).life + 1;
        if let Some(applied @ 1..) = found.applied {
            if life == 1 {
                return Err(
                    "`applied`: expected `snapshot_index` and `snapshot_term` at a first boot".to_string()
                );
            }
            self.keep_state(node, applied);
        }

        let durable = self.node(node).durable.clone();
        let held = self.trackers[node.index()].snapshot.take();
        self.emit(at, &Record::Booted { process: node, life });

        let (term, vote) = found.hard.unwrap_or((durable.term, durable.vote));
        let members = self.node(node).members.clone();
        let snapshot = found.snapshot.as_ref().map(|covered| {
            let is_it =
                |facts: &&Arc<SnapshotFacts>| (facts.index, facts.term) == (covered.index, covered.term);
            match [&durable.snapshot, &held].into_iter().flatten().find(is_it) {
                Some(facts) => (**facts).clone(),
                None => facts_of(covered, self.known_prefix(covered.index, covered.term), &members),
            }
        });
        // A state machine on disk counts as a snapshot, although the node does not call it one.
        let is_unchanged = !found.lacks_snapshot || found.applied > Some(0);
        let unchanged = if is_unchanged { durable.snapshot.as_deref() } else { None };
        let snapshot = snapshot.or_else(|| unchanged.cloned()).map(Box::new);

        // A node reports the log that it found at its first boot by appending it.
        let last_index = match found.last_index {
            Some(index) if life > 1 => index,
            _ => durable.log.last_index(),
        };
        let last_hash = match found.last_term {
            Some(term) if life > 1 && durable.log.term_at(last_index) != Some(term) => {
                self.known_prefix(last_index, term).unwrap_or_else(|| unknown_log(last_index, term))
            }
            _ => durable.log.prefix_at(last_index).unwrap_or_else(|| unknown_log(last_index, 0)),
        };

        if life > 1 && (found.hard.is_none() || found.last_index.is_none()) {
            self.trackers[node.index()].silent_boots += 1;
        }
        self.note(at, node, Note::Recovered { term, vote, last_index, last_hash, snapshot });

        // If the file records configurations, a node that joins later may begin with another one.
        let begins_so =
            |voters: &Vec<ProcessId>| !self.header.records(EventKind::Config) || voters.contains(&node);
        if life == 1 && self.header.voters.as_ref().is_some_and(begins_so) {
            let members = Box::new(initial(&self.header));
            self.note(at, node, Note::Members { index: 0, members });
        }
        Ok(())
    }

    /// Takes a node that is down for a new one, whose next boot is its first.
    pub(crate) fn replace(&mut self, node: ProcessId) {
        self.trackers[node.index()] = NodeTracker::default();
        self.judge.replace_node(node);
    }

    /// Takes the term from the disk of a node that is down, because its crash may have lost any term.
    pub(crate) fn forget_term(&mut self, node: ProcessId) {
        let disk = DiskState { term: 0, vote: None, ..self.node(node).durable.clone() };
        self.judge.begin_with(node, disk);
    }

    /// Removes the entries of a node from `first` on, which it turns out to have lost in its last crash.
    pub(crate) fn cut_log(&mut self, node: ProcessId, first: u64) {
        self.judge.cut_log(node, first);
    }

    /// A state machine that survives a restart acts as a snapshot of the applied entries. The log stays.
    fn keep_state(&mut self, node: ProcessId, applied: u64) {
        let committed = self.judge.committed_log();
        let known = self.node(node);
        let covered = known.durable.snapshot.as_ref().map_or(0, |facts| facts.index);
        let Some(term) = committed.term_at(applied) else {
            return;
        };
        let Some(log) = committed.prefix_at(applied) else {
            return;
        };
        if applied <= covered || known.durable.log.prefix_at(applied) != Some(log) {
            return;
        }
        let state = committed.applied(applied).map(|applied| applied.state).unwrap_or_default();
        let members = committed.members_at(applied).unwrap_or(&known.members).clone();

        let snapshot =
            Some(Arc::new(SnapshotFacts { index: applied, term, log, state, members, joint_entry: None }));
        let disk = DiskState { snapshot, ..known.durable.clone() };
        self.judge.begin_with(node, disk);
    }
}
