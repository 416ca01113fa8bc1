//! Writes in progress, and the messages that wait for them.
//!
//! A message that promises durable state leaves the node only when that state cannot be lost (Raft figure 2:
//! "Updated on stable storage before responding to RPCs").

use std::collections::VecDeque;
use std::sync::Arc;

use crate::entry::Entries;
use crate::log::Log;
use crate::message::Message;
use crate::step::{Output, Outputs, make_room};
use crate::storage::{HardState, LogWrite, Snapshot, Write};
use crate::types::{LogIndex, NodeId, PersistId, Term};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Durability {
    /// Set while the host repairs the state that it started the node from. Until then no write counts as
    /// durable. The index is the last one up to which that state matches the log in memory.
    repairing: Option<LogIndex>,
    /// The last write that was requested.
    requested: PersistId,
    /// The last write that is durable along with all earlier ones.
    durable: PersistId,
    /// The write that has, or will have, the current hard state.
    hard_state_write: PersistId,
    /// The writes after `durable`, oldest first.
    pub(crate) in_progress: VecDeque<WriteInProgress>,
    /// Messages that wait for a write, in the order of those writes.
    waiting: VecDeque<WaitingMessage>,
    /// The last index up to which the durable log matches the log in memory.
    durable_index: LogIndex,
    /// Whether the current step has changed any durable state.
    changed: bool,
    /// Whether the current step has changed the hard state.
    hard_state_changed: bool,
    /// How the current step has changed the log.
    log_change: Option<LogWrite>,
    /// The snapshot that the current step has taken or installed.
    new_snapshot: Option<Arc<Snapshot>>,
    /// The index up to which the current step compacts the log; zero if it does not.
    compacted: LogIndex,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct WriteInProgress {
    /// The last index up to which the durable log will match the log in memory after this write. Lowered when
    /// the log in memory is truncated: an old write must not confirm the entries that replace its own.
    last_index: LogIndex,
    /// Durable, but not all earlier writes are.
    done: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct WaitingMessage {
    after: PersistId,
    to: NodeId,
    message: Message,
}

impl Durability {
    /// Starts with a durable log that ends at `durable_index`.
    pub(crate) fn new(durable_index: LogIndex) -> Self {
        Self {
            repairing: None,
            requested: PersistId(0),
            durable: PersistId(0),
            hard_state_write: PersistId(0),
            in_progress: VecDeque::new(),
            waiting: VecDeque::new(),
            durable_index,
            changed: false,
            hard_state_changed: false,
            log_change: None,
            new_snapshot: None,
            compacted: LogIndex::ZERO,
        }
    }

    /// Starts with a log that ends at `last_index` and is not durable before write 0.
    pub(crate) fn repairing(last_index: LogIndex) -> Self {
        Self { repairing: Some(last_index), ..Self::new(LogIndex::ZERO) }
    }

    /// Returns the last index up to which the durable log matches the log in memory.
    #[inline]
    pub(crate) fn durable_index(&self) -> LogIndex {
        self.durable_index
    }

    #[inline]
    pub(crate) fn hard_state_changed(&mut self) {
        self.changed = true;
        self.hard_state_changed = true;
        self.hard_state_write = self.latest_write();
    }

    #[inline]
    pub(crate) fn is_hard_state_durable(&self) -> bool {
        self.is_durable(self.hard_state_write)
    }

    /// Returns the last durable write, if a later one is in progress.
    #[inline]
    pub(crate) fn waits_after(&self) -> Option<PersistId> {
        (self.requested > self.durable).then_some(self.durable)
    }

    /// Returns the message that began to wait last.
    pub(crate) fn last_waiting(&self) -> Option<&Message> {
        self.waiting.back().map(|waiting| &waiting.message)
    }

    /// Notes that `entries` were appended at `first`.
    pub(crate) fn log_appended(&mut self, first: LogIndex, entries: Entries) {
        // If an earlier change of this step starts lower, these entries are too few. `request_write` then
        // takes them from the log.
        let first = self.log_change.as_ref().map_or(first, |earlier| earlier.first.min(first));
        self.changed = true;
        self.log_change = Some(LogWrite { first, entries });
    }

    /// Notes that the entries from `first` on were removed.
    pub(crate) fn log_truncated(&mut self, first: LogIndex) {
        self.invalidate(first);
        self.log_appended(first, Entries::None);
    }

    /// Earlier writes no longer match the log in memory from `first` on.
    fn invalidate(&mut self, first: LogIndex) {
        let kept = first.prev();
        self.durable_index = self.durable_index.min(kept);
        self.repairing = self.repairing.map(|last_index| last_index.min(kept));
        for write in &mut self.in_progress {
            write.last_index = write.last_index.min(kept);
        }
    }

    /// Notes a new snapshot whose last entry is in the log.
    pub(crate) fn snapshot_taken(&mut self, snapshot: Arc<Snapshot>) {
        self.changed = true;
        self.new_snapshot = Some(snapshot);
    }

    /// Notes that a snapshot replaced the whole log. The log may have conflicted with it after `agreed`.
    pub(crate) fn log_replaced(&mut self, snapshot: Arc<Snapshot>, agreed: LogIndex) {
        self.invalidate(agreed.next());
        self.snapshot_taken(snapshot);
    }

    /// Notes that the entries up to `base` were dropped from the log in memory, and may be dropped from the
    /// durable one.
    pub(crate) fn log_compacted(&mut self, base: LogIndex) {
        self.changed = true;
        self.compacted = base;
    }

    /// Returns the write that includes every change so far, in this step or before.
    #[inline]
    pub(crate) fn latest_write(&self) -> PersistId {
        if self.changed { self.requested.next() } else { self.requested }
    }

    /// Returns whether a write and all earlier ones are durable.
    #[inline]
    pub(crate) fn is_durable(&self, id: PersistId) -> bool {
        id <= self.durable && self.repairing.is_none()
    }

    /// Sends a message as soon as every change so far is durable.
    #[inline]
    pub(crate) fn send_when_durable(&mut self, to: NodeId, message: Message, out: &mut Outputs) {
        let after = self.latest_write();
        if self.is_durable(after) {
            out.push(Output::Send { to, message });
        } else {
            self.waiting.push_back(WaitingMessage { after, to, message });
        }
    }

    /// Requests one write for all changes of the step that ends, if there are any.
    #[inline]
    pub(crate) fn flush(&mut self, hard_state: HardState, log: &Log, out: &mut Outputs) {
        if self.changed {
            self.request_write(hard_state, log, out);
        }
    }

    fn request_write(&mut self, hard_state: HardState, log: &Log, out: &mut Outputs) {
        self.changed = false;
        let hard = core::mem::take(&mut self.hard_state_changed).then_some(hard_state);
        let mut change = self.log_change.take();
        let last_index = log.last_index();
        if let Some(LogWrite { first, entries }) = &mut change
            && first.advanced_by(entries.len()) != last_index.next()
        {
            *entries = log.run(*first, usize::MAX);
        }
        let snapshot = self.new_snapshot.take();
        let compact = core::mem::take(&mut self.compacted);

        self.requested = self.requested.next();
        self.in_progress.push_back(WriteInProgress { last_index, done: false });
        make_room(out);
        out.push(Output::Persist {
            id: self.requested,
            write: Write { hard, snapshot, log: change, compact },
        });
    }

    /// Handles a finished write, and sends the messages that waited for it. Returns whether anything became
    /// durable.
    ///
    /// Messages of an earlier term are dropped: no node can use them, and a later write may have undone what
    /// they say.
    pub(crate) fn on_persisted(&mut self, id: PersistId, term: Term, out: &mut Outputs) -> bool {
        let durable = self.durable;
        let repairing = self.repairing;

        if id == PersistId(0) {
            if let Some(last_index) = self.repairing.take() {
                self.durable_index = last_index;
            }
        } else {
            let position = id.0.checked_sub(self.durable.0.saturating_add(1));
            let Some(write) = position
                .and_then(|position| usize::try_from(position).ok())
                .and_then(|position| self.in_progress.get_mut(position))
            else {
                return false;
            };
            write.done = true;
        }

        if self.repairing.is_some() {
            return false;
        }
        while self.in_progress.front().is_some_and(|write| write.done) {
            let write = self.in_progress.pop_front().expect("the front was just checked");
            self.durable = self.durable.next();
            self.durable_index = self.durable_index.max(write.last_index);
        }

        while self.waiting.front().is_some_and(|waiting| waiting.after <= self.durable) {
            let WaitingMessage { to, message, .. } =
                self.waiting.pop_front().expect("the front was just checked");
            if message.term() == term {
                out.push(Output::Send { to, message });
            }
        }
        self.durable > durable || self.repairing != repairing
    }
}

#[cfg(test)]
mod tests {
    use super::Durability;
    use crate::entry::{Entries, Entry, EntryKind};
    use crate::log::Log;
    use crate::step::Output;
    use crate::storage::{Durable, HardState};
    use crate::types::{LogIndex, Term};

    fn entries(terms: &[u64]) -> Vec<Entry> {
        terms.iter().map(|term| Entry { term: Term(*term), kind: EntryKind::Noop }).collect()
    }

    /// A step that finds a conflict truncates and appends. Any other combination must reach the disk as well.
    #[test]
    fn one_write_holds_all_changes_of_a_step() {
        // Each change: the first index, and the terms of the entries from there.
        let rows: [&[(u64, &[u64])]; 6] = [
            &[(4, &[2])],
            &[(4, &[2]), (5, &[2, 2])],
            &[(4, &[2]), (3, &[])],
            &[(4, &[2, 2]), (3, &[3])],
            &[(2, &[]), (2, &[3, 3]), (3, &[4])],
            &[(1, &[2, 2, 2]), (4, &[2]), (2, &[])],
        ];

        for changes in rows {
            let mut durable = Durable { log: entries(&[1, 1, 1]), ..Durable::default() };
            let mut log = Log::new(durable.base, durable.log.clone());
            let mut durability = Durability::new(log.last_index());
            for (first, new) in changes {
                let first = LogIndex(*first);
                if first <= log.last_index() {
                    log.truncate(first);
                    durability.log_truncated(first);
                }
                log.append(&entries(new));
                durability.log_appended(first, Entries::from(entries(new)));
            }

            let mut out = Vec::new();
            durability.flush(durable.hard, &log, &mut out);
            let Some(Output::Persist { id, write }) = out.pop() else { panic!("no write was requested") };
            durable.apply(write);
            assert_eq!(durable.log, log.entries(), "{changes:?}");
            assert!(durability.on_persisted(id, Term(0), &mut out));
            assert_eq!(durability.durable_index(), log.last_index(), "{changes:?}");
        }
    }

    #[test]
    fn a_step_without_changes_requests_no_write() {
        let mut out = Vec::new();
        Durability::new(LogIndex(0)).flush(HardState::default(), &Log::default(), &mut out);
        assert_eq!(out, []);
    }
}
