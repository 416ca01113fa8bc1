//! Writes a `Ready` to the host's disk, and holds back what must wait until it is durable.

use crate::convert::{self, optional_node_id};
use crate::node::RaftRs;
use raft::Ready;
use raft::eraftpb::Message;
use seaworthy::node::{HardState, Host, LogIndex, PersistId, Report, Term, Write};

/// A write in progress, and what waits for it.
pub struct Unsynced {
    write: PersistId,
    /// The number of the last `Ready` that is persisted with it.
    ready: u64,
    messages: Vec<Message>,
    /// Whether it changes the term or the vote.
    pub has_hard_state: bool,
}

/// Gives the hard state and the snapshot a write each, and leaves only the last part in `write`.
fn write_all_but_last(write: &mut Write, host: &mut impl Host<Message>) {
    if write.hard.is_some() && (write.snapshot.is_some() || write.log.is_some()) {
        host.persist(&Write { hard: write.hard.take(), ..Write::default() });
    }
    if write.snapshot.is_some() && write.log.is_some() {
        host.persist(&Write { snapshot: write.snapshot.take(), ..Write::default() });
    }
}

impl RaftRs {
    /// Begins the write of a `Ready`, if it needs one, and reports its commit index.
    pub fn persist(&mut self, ready: &mut Ready, host: &mut impl Host<Message>) {
        let commit = ready.hs().map_or(self.commit, |state| state.commit);
        let hard = ready.hs().map_or(self.hard, |state| HardState {
            term: Term(state.term),
            vote: optional_node_id(state.vote),
        });
        let hard = (std::mem::replace(&mut self.hard, hard) != hard).then_some(hard);

        let store = self.raw.mut_store();
        let snapshot = (!ready.snapshot().is_empty()).then(|| convert::snapshot(ready.snapshot()));
        if let Some(snapshot) = &snapshot {
            store.install(snapshot);
            host.install(snapshot);
            self.applied = snapshot.index.0;
            self.handed_out = snapshot.index.0;
        }
        let log = store.append(ready.take_entries());

        let before = std::mem::replace(&mut self.commit, commit);
        // A crash can follow the write at once, so report first, unless the commit covers new entries.
        let report = Report::Committed(LogIndex(commit));
        let is_written = log.as_ref().is_none_or(|log| commit < log.first.0);
        if before != commit && is_written {
            host.report(&report);
        }

        let mut write = Write { hard, snapshot, log, ..Write::default() };
        if self.choices.separates_writes {
            write_all_but_last(&mut write, host);
        }
        let decides_configuration = self.store_commit(before, host);
        if ready.must_sync() || decides_configuration {
            self.begin_write(&write, ready.number(), hard.is_some(), host);
        }
        if !is_written {
            host.report(&report);
        }
    }

    /// Reports and stores a commit index that followed from the write of a `Ready`.
    pub fn persist_commit(&mut self, commit: u64, ready: u64, host: &mut impl Host<Message>) {
        let before = std::mem::replace(&mut self.commit, commit);
        host.report(&Report::Committed(LogIndex(commit)));
        if self.store_commit(before, host) {
            self.begin_write(&Write::default(), ready, false, host);
        }
    }

    /// Adds a new commit index to the next write. Returns whether it decides the configuration, and so needs
    /// a write now.
    fn store_commit(&self, before: u64, host: &mut impl Host<Message>) -> bool {
        if before != self.commit {
            host.set_metadata(&self.commit.to_le_bytes());
        }
        self.raw.store().next_change(before, self.commit).is_some()
    }

    fn begin_write(
        &mut self,
        write: &Write,
        ready: u64,
        has_hard_state: bool,
        host: &mut impl Host<Message>,
    ) {
        let write = host.persist(write);
        if !self.blocks {
            self.unsynced.push_back(Unsynced { write, ready, messages: Vec::new(), has_hard_state });
        }
    }

    /// Finishes a `Ready` once all writes so far are durable, even if it has no write of its own.
    pub fn finish_after_writes(
        &mut self,
        ready: u64,
        mut messages: Vec<Message>,
        host: &mut impl Host<Message>,
    ) {
        if let Some(last) = self.unsynced.back_mut() {
            last.ready = ready;
            last.messages.append(&mut messages);
        } else {
            self.raw.on_persist_ready(ready);
            self.send(messages, host);
        }
    }

    pub fn on_durable(&mut self, write: PersistId, host: &mut impl Host<Message>) {
        // The crate does not wait for the node's own snapshots and compactions.
        if self.unsynced.front().is_some_and(|first| first.write == write)
            && let Some(Unsynced { ready, messages, .. }) = self.unsynced.pop_front()
        {
            self.raw.on_persist_ready(ready);
            self.send(messages, host);
            self.advance_applied();
        }
    }
}
