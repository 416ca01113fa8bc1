//! What the runner can ask a running node, and the answers of those inside our server.

use super::{Acknowledgements, Entry, EntryKind, LogIndex, NodeProcess};
use core::hash::{Hash, Hasher};
use seaworthy_kv::Machine;
use seaworthy_node::{Builtin, Difference, Guest};
use seaworthy_record::record::Members;
use sim_core::VirtualTime;

/// What the records of a running node do not show. Each default is the answer of a node that lacks the thing.
pub trait RunningNode {
    /// Returns its key-value store, if it runs ours.
    fn store(&self) -> Option<&Machine> {
        None
    }

    /// Returns the number of committed entries that wait to be applied.
    fn unapplied(&self) -> usize {
        0
    }

    /// Returns whether its state machine is held.
    fn is_held(&self) -> bool {
        false
    }

    /// Returns whether it waits for a write, and takes no request until then.
    fn is_blocked(&self) -> bool {
        false
    }

    /// Returns whether its commit index is inferred, and not reported.
    fn is_commit_inferred(&self) -> bool {
        false
    }

    /// Returns whether it has acted, since its start, as a node with this difference does.
    fn shows(&self, _difference: Difference) -> bool {
        false
    }

    /// Returns whether it runs on after a disk error.
    fn has_disk_error(&self) -> bool {
        false
    }

    /// Returns the name and the start of its oldest open call that must return in time.
    fn watched_call(&self) -> Option<(&str, VirtualTime)> {
        None
    }

    /// Returns the function and the start of its oldest open request, if it declares that all of them end.
    fn running_request(&self) -> Option<(&str, VirtualTime)> {
        None
    }

    /// Returns the result of its latest administrative operation, if that has ended.
    fn operation_result(&self) -> Option<Result<(), &str>> {
        None
    }

    /// Returns the number of reads that it has neither served nor refused.
    fn waiting_reads(&self) -> usize {
        0
    }

    /// Returns the number of requests of clients that wait for their command, if that is known.
    fn waiting_writes(&self) -> usize {
        0
    }

    /// Returns whether it uses a joint configuration that a leader leaves by itself.
    fn will_leave_joint(&self) -> bool {
        false
    }

    /// Returns the configuration in the entry at an index of its log, if that holds one.
    fn configuration_at(&self, _index: u64) -> Option<Members> {
        None
    }

    /// Returns what it has heard from other nodes.
    fn heard(&self) -> Option<&Acknowledgements> {
        None
    }

    /// Returns the entry at an index of its log, if that is known.
    fn entry(&self, _index: u64) -> Option<&Entry> {
        None
    }

    /// Returns the size of the entry at an index of its log in bytes, or 0 if that is not known.
    fn entry_bytes(&self, _index: u64) -> u64 {
        0
    }

    /// Returns about how many bytes it keeps in memory besides its log, its snapshot and its state machine,
    /// if that is known.
    fn footprint(&self) -> Option<u64> {
        None
    }
}

/// A node whose state can be read.
trait InspectableNode {
    fn entry_at(&self, index: u64) -> Option<&Entry>;

    fn blocks(&self) -> bool {
        false
    }

    fn hides_commits(&self) -> bool {
        false
    }

    /// Returns its size besides its log and its snapshot.
    fn size(&self) -> Option<u64> {
        None
    }

    /// Returns whether it has acted as a node with this difference does.
    fn has_shown(&self, _difference: Difference) -> bool {
        false
    }
}

/// Returns the number of bytes that a value hashes. A derived hash covers every field, and so every queue.
fn size_of(value: &(impl Hash + ?Sized)) -> u64 {
    struct Counter(u64);
    impl Hasher for Counter {
        fn write(&mut self, bytes: &[u8]) {
            self.0 += bytes.len() as u64;
        }

        fn finish(&self) -> u64 {
            self.0
        }
    }

    let mut counter = Counter(0);
    value.hash(&mut counter);
    counter.finish()
}

impl InspectableNode for Builtin {
    fn entry_at(&self, index: u64) -> Option<&Entry> {
        let view = self.raft().view();
        view.log.get(usize::try_from(index.checked_sub(view.base.0.0 + 1)?).ok()?)
    }

    fn size(&self) -> Option<u64> {
        let view = self.raft().view();
        // It keeps a snapshot for each member that has yet to receive one, however long that is away.
        let is_sending = view.peers().any(|peer| peer.gets_snapshot);
        (!is_sending)
            .then(|| size_of(self.raft()).saturating_sub(size_of(view.log) + size_of(&view.snapshot)))
    }
}

impl InspectableNode for Guest {
    fn entry_at(&self, index: u64) -> Option<&Entry> {
        self.entry(LogIndex(index))
    }

    fn blocks(&self) -> bool {
        self.is_blocked()
    }

    fn hides_commits(&self) -> bool {
        self.is_commit_inferred()
    }

    fn has_shown(&self, difference: Difference) -> bool {
        self.shows(difference)
    }
}

impl<N: InspectableNode> RunningNode for NodeProcess<N> {
    /// An operation is one event without an answer.
    fn operation_result(&self) -> Option<Result<(), &str>> {
        Some(Ok(()))
    }

    fn store(&self) -> Option<&Machine> {
        Some(self.server.machine())
    }

    fn unapplied(&self) -> usize {
        self.server.service.behind()
    }

    fn is_held(&self) -> bool {
        self.server.service.is_held()
    }

    fn is_blocked(&self) -> bool {
        self.node.blocks()
    }

    fn is_commit_inferred(&self) -> bool {
        self.node.hides_commits()
    }

    fn shows(&self, difference: Difference) -> bool {
        self.node.has_shown(difference)
    }

    fn waiting_reads(&self) -> usize {
        self.server.reads.len() + self.server.service.ready_reads()
    }

    fn waiting_writes(&self) -> usize {
        self.server.service.waiting_writes()
    }

    fn heard(&self) -> Option<&Acknowledgements> {
        Some(&self.server.acknowledgements)
    }

    fn entry(&self, index: u64) -> Option<&Entry> {
        self.node.entry_at(index)
    }

    fn entry_bytes(&self, index: u64) -> u64 {
        self.node.entry_at(index).map_or(0, |entry| entry.bytes().into())
    }

    fn footprint(&self) -> Option<u64> {
        Some(self.node.size()? + size_of(&(&self.server.reads, self.server.service.queues())))
    }

    fn will_leave_joint(&self) -> bool {
        self.server.leaves_joint
    }

    fn configuration_at(&self, index: u64) -> Option<Members> {
        match &self.node.entry_at(index)?.kind {
            EntryKind::Change(configuration) => Some(super::members(configuration)),
            EntryKind::Noop | EntryKind::Command(_) => None,
        }
    }
}
