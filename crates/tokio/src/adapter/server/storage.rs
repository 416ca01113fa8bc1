//! The node's term, vote, log and snapshot: a copy in memory for reads, and writes that complete later.

use super::Server;
use crate::Adapter;
use seaworthy_node::{
    Action, Configuration, Durable, Entry, EntryKind, HardState, LogIndex, LogWrite, NodeId, Payload,
    PersistId, Snapshot, Start, Term, Write,
};
use std::collections::{BTreeMap, VecDeque};
use std::ops::{Bound, RangeBounds};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::sync::oneshot;

pub(super) struct Storage {
    /// The result of all writes so far, durable or not.
    written: Durable,
    /// The library's own fields of the written entries, and of those in the next write.
    fields: BTreeMap<LogIndex, Payload>,
    next_fields: Vec<(LogIndex, Payload)>,
    /// The configuration before the first entry.
    initial: Arc<Configuration>,
    /// Whether the host waits for each write, and reports none.
    blocks: bool,
    /// The highest index that the log has had before a write.
    pub(super) longest: LogIndex,
    last_write: PersistId,
    /// The writes that are not durable, oldest first.
    pending: VecDeque<(PersistId, oneshot::Sender<()>)>,
}

impl Storage {
    pub(super) fn new(start: &Start, blocks: bool) -> Self {
        Self {
            written: start.durable.clone(),
            fields: start.entry_fields.clone(),
            next_fields: Vec::new(),
            initial: Arc::new(start.configuration.clone()),
            blocks,
            longest: LogIndex::ZERO,
            last_write: PersistId(0),
            pending: VecDeque::new(),
        }
    }

    pub(super) fn entry(&self, index: LogIndex) -> Option<&Entry> {
        let offset = index.0.checked_sub(self.written.base.0.next().0)?;
        self.written.log.get(usize::try_from(offset).ok()?)
    }

    pub(super) fn last_entry(&self) -> (LogIndex, Term) {
        let written = &self.written;
        (written.last_index(), written.log.last().map_or(written.base.1, |entry| entry.term))
    }

    /// Returns the last entry if it is of the current term, and no write is pending.
    pub(super) fn stored_in_term(&self) -> Option<(LogIndex, Term)> {
        let (index, term) = self.last_entry();
        (self.pending.is_empty() && term == self.written.hard.term).then_some((index, term))
    }

    pub(super) fn configuration(&self) -> &Arc<Configuration> {
        let in_log = self.written.log.iter().rev().find_map(|entry| match &entry.kind {
            EntryKind::Change(configuration) => Some(configuration),
            EntryKind::Noop | EntryKind::Command(_) => None,
        });
        let in_snapshot = self.written.snapshot.as_ref().map(|snapshot| &snapshot.membership);
        in_log.or(in_snapshot).unwrap_or(&self.initial)
    }

    fn begin(&mut self, write: Write) -> Written {
        if let Some(log) = &write.log {
            self.fields.split_off(&log.first);
        }
        self.fields.extend(self.next_fields.drain(..));

        self.longest = self.longest.max(self.written.last_index());
        self.written.apply(write);
        if self.blocks {
            return Written(None);
        }

        let (sender, receiver) = oneshot::channel();
        self.last_write = self.last_write.next();
        self.pending.push_back((self.last_write, sender));
        Written(Some(receiver))
    }
}

/// A write that has begun. Await it to wait until it is durable. The write goes on if this is dropped.
///
/// If your library's storage is synchronous, drop it and declare
/// [`BlockingStorage`](seaworthy_node::Convention::BlockingStorage).
#[derive(Debug)]
#[must_use = "await the write, or drop it and declare `Convention::BlockingStorage`"]
pub struct Written(Option<oneshot::Receiver<()>>);

impl Future for Written {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        self.0.as_mut().map_or(Poll::Ready(()), |durable| Pin::new(durable).poll(context).map(drop))
    }
}

/// # Storage
///
/// Reads show each write at once, even before it is durable. Writes become durable in order. A crash may lose
/// one that is not durable yet, together with all later ones.
impl<A: Adapter> Server<A> {
    /// Returns the term and the vote.
    #[must_use]
    pub fn hard_state(&self) -> HardState {
        self.state().storage.written.hard
    }

    /// Returns the index and the term of the last entry. For an empty log, they are the snapshot's or 0.
    #[must_use]
    pub fn last_entry(&self) -> (LogIndex, Term) {
        self.state().storage.last_entry()
    }

    /// Returns the entry at an index, if the log has it.
    #[must_use]
    pub fn entry(&self, index: LogIndex) -> Option<Entry> {
        self.state().storage.entry(index).cloned()
    }

    /// Returns the entries in a range of indexes that the log has, each with its index.
    #[must_use]
    pub fn entries(&self, indexes: impl RangeBounds<u64>) -> Vec<(LogIndex, Entry)> {
        let storage = &self.state().storage;
        let from = match indexes.start_bound() {
            Bound::Included(first) | Bound::Excluded(first) => *first,
            Bound::Unbounded => 0,
        };
        let stored = from.max(storage.written.base.0.next().0)..=storage.written.last_index().0;
        let wanted = stored.skip_while(|index| *index == from && !indexes.contains(index));
        let wanted = wanted.take_while(|index| indexes.contains(index)).map(LogIndex);
        wanted.filter_map(|index| Some((index, storage.entry(index)?.clone()))).collect()
    }

    /// Returns the latest snapshot.
    #[must_use]
    pub fn snapshot(&self) -> Option<Arc<Snapshot>> {
        self.state().storage.written.snapshot.clone()
    }

    /// Returns the latest configuration in the log, or else that of the snapshot, or else the initial one.
    #[must_use]
    pub fn configuration(&self) -> Arc<Configuration> {
        Arc::clone(self.state().storage.configuration())
    }

    /// Writes the term and the vote.
    pub fn save_vote(&self, term: Term, vote: Option<NodeId>) -> Written {
        self.persist(Write { hard: Some(HardState { term, vote }), ..Write::default() })
    }

    /// Replaces the log from `first` on. Without entries, that truncates it.
    pub fn replace_log(&self, first: LogIndex, entries: impl IntoIterator<Item = Entry>) -> Written {
        let entries = Vec::from_iter(entries);
        // To truncate after the end changes nothing, but the host would take it for a gap.
        let first = if entries.is_empty() { first.min(self.last_entry().0.next()) } else { first };
        self.persist(Write { log: Some(LogWrite { first, entries: entries.into() }), ..Write::default() })
    }

    /// Writes entries from `first` on, and keeps any later ones, as a map from indexes to entries would.
    pub fn overwrite_log(&self, first: LogIndex, entries: impl IntoIterator<Item = Entry>) -> Written {
        let mut entries = Vec::from_iter(entries);
        for (index, entry) in self.entries(first.advanced_by(entries.len()).0..) {
            let fields = self.state().storage.fields.get(&index).cloned();
            if let Some(fields) = fields {
                self.set_entry_fields(index, fields.as_slice());
            }
            entries.push(entry);
        }
        self.replace_log(first, entries)
    }

    /// Begins any atomic write, such as a snapshot with a compaction.
    pub fn persist(&self, write: Write) -> Written {
        let mut state = self.state();
        state.record(Action::Persist(write.clone()));
        state.storage.begin(write)
    }

    /// Adds bytes to the next write, as [`Host::set_metadata`](seaworthy_node::Host::set_metadata) does.
    pub fn set_metadata(&self, bytes: &[u8]) {
        self.push(Action::SetMetadata(Payload::new(bytes)));
    }

    /// Adds the library's own fields of an entry to the next write, as
    /// [`Host::set_entry_fields`](seaworthy_node::Host::set_entry_fields) does.
    pub fn set_entry_fields(&self, index: LogIndex, bytes: &[u8]) {
        let fields = Payload::new(bytes);
        self.state().storage.next_fields.push((index, fields.clone()));
        self.push(Action::SetEntryFields(index, fields));
    }

    /// Wakes the tasks that wait for this write or an earlier one.
    pub(crate) fn finish_write(&self, write: PersistId) {
        let pending = &mut self.state().storage.pending;
        let count = pending.partition_point(|(id, _)| *id <= write);
        for (_, writer) in pending.drain(..count) {
            let _ = writer.send(());
        }
    }
}
