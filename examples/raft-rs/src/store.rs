//! The crate's `Storage`: the log in memory, with every write that has begun. The disk belongs to the host.

use crate::choices::{Applied, Choices};
use crate::convert;
use prost::Message as _;
use raft::eraftpb as proto;
use raft::{GetEntriesContext, RaftState, Storage, StorageError};
use seaworthy::node::{Configuration, Entry, EntryKind, LogIndex, LogWrite, Snapshot, Start};
use std::cell::Cell;
use std::sync::Arc;

pub struct Store {
    /// The term, vote and commit index that the node started with.
    initial: proto::HardState,
    /// The index of the state machine and the configuration that the crate starts with.
    pub initially_applied: u64,
    snapshot: Option<Arc<Snapshot>>,
    /// The index and term before the first entry.
    base: (u64, u64),
    entries: Vec<proto::Entry>,
    /// The configuration at the base, then those in the log, each with its index.
    configurations: Vec<(u64, Arc<Configuration>)>,
    /// Whether the crate waits for a newer snapshot.
    pub needs_snapshot: Cell<bool>,
    /// See [`Choices::sends_any_snapshot`].
    sends_any_snapshot: bool,
    /// Whether a read of entries is asynchronous, where the crate allows that.
    pub must_fetch: bool,
    /// The asynchronous reads in progress.
    pub fetches: Cell<Vec<GetEntriesContext>>,
}

impl Store {
    pub fn recover(Start { durable, configuration, metadata, .. }: &Start, choices: &Choices) -> Self {
        let (covered, configuration) = match &durable.snapshot {
            Some(snapshot) => (snapshot.index.0, Arc::clone(&snapshot.membership)),
            None => (0, Arc::new(configuration.clone())),
        };
        let commit = metadata.as_slice().try_into().map_or(0, u64::from_le_bytes).max(covered);
        let mut store = Self {
            initial: proto::HardState {
                term: durable.hard.term.0,
                vote: durable.hard.vote.map_or(raft::INVALID_ID, convert::raft_id),
                commit,
            },
            initially_applied: if choices.applied == Applied::Committed { commit } else { covered },
            snapshot: durable.snapshot.clone(),
            base: (durable.base.0.0, durable.base.1.0),
            entries: Vec::new(),
            configurations: vec![(0, configuration)],
            needs_snapshot: Cell::new(false),
            sends_any_snapshot: choices.sends_any_snapshot,
            must_fetch: choices.fetches_entries,
            fetches: Cell::default(),
        };

        for (index, entry) in (store.base.0 + 1..).zip(&durable.log) {
            if index <= covered && matches!(entry.kind, EntryKind::Change(_)) {
                // The change is unknown without the configuration before it, so the log begins here.
                store.entries.clear();
                store.base = (index, entry.term.0);
            } else {
                store.push(convert::raft_entry(index, entry, store.configuration_at(index)), entry);
            }
        }
        store
    }

    fn push(&mut self, entry: proto::Entry, converted: &Entry) {
        if let EntryKind::Change(configuration) = &converted.kind {
            self.configurations.push((entry.index, Arc::clone(configuration)));
        }
        self.entries.push(entry);
    }

    fn position(&self, index: u64) -> usize {
        usize::try_from(index - self.base.0 - 1).expect("the log fits in memory")
    }

    pub fn snapshot_index(&self) -> u64 {
        self.snapshot.as_ref().map_or(0, |snapshot| snapshot.index.0)
    }

    pub fn configuration_at(&self, index: u64) -> &Arc<Configuration> {
        &self.configurations.iter().rfind(|(at, _)| *at <= index).expect("the first one has index 0").1
    }

    /// Returns the first configuration entry after `after`, up to `last`.
    pub fn next_change(&self, after: u64, last: u64) -> Option<&proto::Entry> {
        let (index, _) = self.configurations.iter().find(|(at, _)| after < *at && *at <= last)?;
        Some(self.entry(*index))
    }

    pub fn entry(&self, index: u64) -> &proto::Entry {
        &self.entries[self.position(index)]
    }

    /// Converts an entry of this log for the host.
    pub fn convert(&self, entry: &proto::Entry) -> Entry {
        convert::entry(entry, self.configuration_at(entry.index - 1))
    }

    /// Replaces the end of the log. Returns the same change for the disk.
    pub fn append(&mut self, entries: Vec<proto::Entry>) -> Option<LogWrite> {
        let first = entries.first()?.index;
        self.entries.truncate(self.position(first));
        self.configurations.retain(|(index, _)| *index < first);
        let mut written = Vec::with_capacity(entries.len());
        for entry in entries {
            let converted = self.convert(&entry);
            self.push(entry, &converted);
            written.push(converted);
        }
        Some(LogWrite { first: LogIndex(first), entries: written.into() })
    }

    /// Replaces everything by a snapshot from the leader.
    pub fn install(&mut self, snapshot: &Arc<Snapshot>) {
        self.base = (snapshot.index.0, snapshot.term.0);
        self.entries.clear();
        self.configurations = vec![(0, Arc::clone(&snapshot.membership))];
        self.snapshot = Some(Arc::clone(snapshot));
    }

    /// Stores a snapshot of the node's own state machine, and returns it.
    pub fn add_snapshot(&mut self, index: LogIndex, data: Arc<[u8]>) -> Arc<Snapshot> {
        let term = seaworthy::node::Term(self.entry(index.0).term);
        let membership = Arc::clone(self.configuration_at(index.0));
        Arc::clone(self.snapshot.insert(Arc::new(Snapshot { index, term, membership, data })))
    }

    /// Drops the entries that the snapshot covers, except for the last `keep`. Returns the new base, if any.
    pub fn compact(&mut self, keep: u64) -> Option<LogIndex> {
        let base = self.snapshot_index().checked_sub(keep).filter(|base| *base > self.base.0)?;
        let last = self.position(base);
        self.base = (base, self.entries[last].term);
        self.entries.drain(..=last);
        self.configurations[0].1 = Arc::clone(self.configuration_at(base));
        self.configurations.retain(|(index, _)| *index == 0 || *index > base);
        Some(LogIndex(base))
    }
}

impl Storage for Store {
    fn initial_state(&self) -> raft::Result<RaftState> {
        let configuration = self.configuration_at(self.initially_applied);
        Ok(RaftState::new(self.initial.clone(), convert::raft_configuration(configuration)))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        bytes_max: impl Into<Option<u64>>,
        context: GetEntriesContext,
    ) -> raft::Result<Vec<proto::Entry>> {
        if low <= self.base.0 {
            return Err(StorageError::Compacted.into());
        }
        if self.must_fetch && context.can_async() {
            let mut fetches = self.fetches.take();
            fetches.push(context);
            self.fetches.set(fetches);
            return Err(StorageError::LogTemporarilyUnavailable.into());
        }
        let entries = &self.entries[self.position(low)..self.position(high)];
        let mut bytes = 0;
        let bytes_max = bytes_max.into().unwrap_or(raft::NO_LIMIT);
        let excess = entries.iter().position(|entry| {
            bytes += entry.encoded_len() as u64;
            bytes > bytes_max
        });
        Ok(entries[..excess.map_or(entries.len(), |count| count.max(1))].to_vec())
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index <= self.base.0 {
            return if index == self.base.0 { Ok(self.base.1) } else { Err(StorageError::Compacted.into()) };
        }
        self.entries
            .get(self.position(index))
            .map(|entry| entry.term)
            .ok_or_else(|| StorageError::Unavailable.into())
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.base.0 + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.base.0 + self.entries.len() as u64)
    }

    fn snapshot(&self, index_min: u64, to: u64) -> raft::Result<proto::Snapshot> {
        let snapshot = self.snapshot.as_ref().filter(|snapshot| snapshot.index.0 >= index_min);
        // A node ignores a snapshot from before it joined.
        let is_usable = snapshot.is_some_and(|snapshot| snapshot.membership.contains(convert::node_id(to)));
        if !is_usable {
            self.needs_snapshot.set(true);
        }
        match snapshot {
            Some(snapshot) if is_usable || self.sends_any_snapshot => Ok(convert::raft_snapshot(snapshot)),
            _ => Err(StorageError::SnapshotTemporarilyUnavailable.into()),
        }
    }
}
