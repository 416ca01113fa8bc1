//! openraft's log store on the host's write-ahead log.

use crate::choices::{LogReads, LogWrites, SaveCommitted};
use crate::server::{Handle, STORAGE_DELAY, Server, Waiter};
use crate::types::{Content, LogId, NO_NODE, RaftEntry, Types, Vote, host_entry, log_id, position};
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use seaworthy::node::{Entries, Entry, EntryKind, HardState, LogIndex, LogWrite, NodeId, Role, Term, Write};
use std::io::Result;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;
use tokio::sync::oneshot;

impl Server {
    pub(crate) fn last_log_id(&self) -> LogId {
        log_id(self.disk.last_index(), self.disk.log.last().map_or(self.disk.base.1, |entry| entry.term))
    }

    fn raft_entry(&self, index: u64) -> Option<RaftEntry> {
        let (term, kind) = if index == 0 && self.disk.base.0 == LogIndex::ZERO {
            (Term(0), EntryKind::Change(Arc::clone(&self.initial)))
        } else {
            self.entry(index).map(|entry| (entry.term, entry.kind.clone()))?
        };
        Some(RaftEntry { log_id: log_id(LogIndex(index), term), payload: Content(kind) })
    }

    /// Begins to write a vote. In openraft, the vote also decides the role.
    fn write_vote(&mut self, vote: &Vote) -> oneshot::Receiver<()> {
        if self.role == Role::Leader {
            self.report_last_commit();
        }

        let term = Term(vote.leader_id.term);
        let node = NodeId(vote.leader_id.voted_for);
        let candidate = if vote.committed {
            self.metadata.leader = Some((term, node));
            self.metadata.may_restore = node == self.id && self.config.enable_leader_restore == Some(true);
            self.save_metadata();
            if self.disk.hard.term == term { self.disk.hard.vote } else { None }
        } else {
            Some(node).filter(|node| node.0 != NO_NODE)
        };

        let durable =
            self.write_durably(Write { hard: Some(HardState { term, vote: candidate }), ..Write::default() });
        self.report_role(match (node == self.id, vote.committed) {
            (true, true) => Role::Leader,
            (true, false) => Role::Candidate,
            (false, _) => Role::Follower,
        });
        self.restart_timer(vote.committed);
        durable
    }

    /// Reports the commit index, and saves it as the setting says. Returns what to wait for.
    fn write_commit(&mut self, index: u64) -> Option<oneshot::Receiver<()>> {
        self.report_commit(index);
        if self.choices.save_committed != SaveCommitted::Off {
            self.metadata.commit = index;
            self.save_metadata();
        }
        (self.choices.save_committed == SaveCommitted::Durable).then(|| self.write_durably(Write::default()))
    }

    /// Begins to write entries. Returns what to wait for.
    fn write_entries(
        &mut self,
        log: Option<LogWrite>,
        callback: IOFlushed<Types>,
    ) -> Option<oneshot::Receiver<()>> {
        let blocks = self.choices.log_writes == LogWrites::Blocking || self.writes_before_sending();
        // The checks would count the votes of a restored leader in its new configuration.
        let is_change = |entry: &Entry| matches!(entry.kind, EntryKind::Change(_));
        if self.metadata.may_restore && log.iter().any(|log| log.entries.as_slice().iter().any(is_change)) {
            self.metadata.may_restore = false;
            self.save_metadata();
        }

        self.is_log_blank = false;
        self.guards.has_entries_after_snapshot = false;
        let id = self.write(Write { log, ..Write::default() });
        self.writes.push_back((id, Waiter::Callback(callback, self.last_log_id())));
        blocks.then(|| self.await_writes())
    }
}

impl Handle {
    /// Removes entries. That need not wait: openraft asks only that writes become durable in order.
    async fn remove(&self, write: Write) -> Result<()> {
        let durable = self.lock().write_durably(write);
        if self.lock().choices.log_writes == LogWrites::Blocking {
            wait_for(durable).await?;
        }
        Ok(())
    }
}

async fn wait_for(durable: oneshot::Receiver<()>) -> Result<()> {
    durable.await.map_err(std::io::Error::other)
}

impl RaftLogReader<Types> for Handle {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(&mut self, range: R) -> Result<Vec<RaftEntry>> {
        let server = self.lock();
        let first = match range.start_bound() {
            Bound::Included(index) => *index,
            Bound::Excluded(index) => index + 1,
            Bound::Unbounded => 0,
        };
        let indexes = (first..=server.disk.last_index().0).take_while(|index| range.contains(index));
        Ok(indexes.filter_map(|index| server.raft_entry(index)).collect())
    }

    async fn limited_get_log_entries(&mut self, start: u64, mut end: u64) -> Result<Vec<RaftEntry>> {
        let form = self.lock().choices.log_reads;
        match form {
            LogReads::Short if start < end => end = self.lock().draws.between(start + 1, end),
            LogReads::Slow => seaworthy_runtime::sleep(STORAGE_DELAY).await,
            LogReads::Short | LogReads::Full => {}
        }
        self.try_get_log_entries(start..end).await
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>> {
        let server = self.lock();
        let HardState { term, vote } = server.disk.hard;
        Ok(match server.metadata.leader {
            Some((led, leader)) if led == term => Some(Vote::new_committed(term.0, leader.0)),
            _ => (term.0 > 0).then(|| Vote::new(term.0, vote.map_or(NO_NODE, |node| node.0))),
        })
    }
}

impl RaftLogStorage<Types> for Handle {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let server = self.lock();
        if server.is_log_blank {
            return Ok(LogState::default());
        }
        let (base, term) = server.disk.base;
        Ok(LogState {
            last_purged_log_id: (base.0 > 0).then(|| log_id(base, term)),
            last_log_id: Some(server.last_log_id()),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<()> {
        let durable = self.lock().write_vote(vote);
        wait_for(durable).await
    }

    async fn save_committed(&mut self, commit: Option<LogId>) -> Result<()> {
        let Some(durable) = self.lock().write_commit(position(commit).0) else { return Ok(()) };
        wait_for(durable).await
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>> {
        let mut server = self.lock();
        let index = server.metadata.commit;
        let commit = server.entry(index).map(|entry| log_id(LogIndex(index), entry.term));
        if position(commit).0 > server.commit.0 {
            server.report_commit(index);
        }
        Ok(commit)
    }

    async fn append<I: IntoIterator<Item = RaftEntry> + Send>(
        &mut self,
        entries: I,
        callback: IOFlushed<Types>,
    ) -> Result<()> {
        let (indexes, entries): (Vec<_>, Vec<_>) = entries.into_iter().filter_map(host_entry).unzip();
        let log =
            indexes.first().map(|first| LogWrite { first: *first, entries: Entries::from_slice(&entries) });
        let Some(durable) = self.lock().write_entries(log, callback) else { return Ok(()) };
        wait_for(durable).await
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<()> {
        let log = LogWrite { first: LogIndex(position(last).0 + 1), entries: Entries::from_slice(&[]) };
        self.remove(Write { log: Some(log), ..Write::default() }).await
    }

    async fn purge(&mut self, last: LogId) -> Result<()> {
        self.lock().is_log_blank = false;
        if last.index > self.lock().disk.base.0.0 {
            self.remove(Write { compact: LogIndex(last.index), ..Write::default() }).await?;
        }
        Ok(())
    }
}
