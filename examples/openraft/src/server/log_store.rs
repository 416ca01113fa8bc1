//! openraft's log store on the host's write-ahead log.

use crate::server::{Handle, Server, Waiter};
use crate::types::{Content, LogId, RaftEntry, Types, Vote, host_entry, log_id, position};
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use seaworthy::node::{Entries, EntryKind, HardState, Host, LogIndex, LogWrite, NodeId, Role, Term, Write};
use std::io::Result;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;
use tokio::sync::oneshot;

/// openraft has no term without a vote. If a scenario puts one on a disk, the node has voted for this id.
const NO_NODE: u16 = u16::MAX;

/// The durable state that a [`Write`] has no field for.
#[derive(Default)]
pub(crate) struct Metadata {
    /// The last committed vote: the term and its leader. It replaces openraft's vote in that term, but not
    /// Raft's.
    pub(crate) leader: Option<(Term, NodeId)>,
    commit: u64,
}

impl Metadata {
    fn encode(&self) -> Vec<u8> {
        let leader = self.leader.into_iter().flat_map(|(term, node)| [term.0, node.0.into()]);
        [self.commit].into_iter().chain(leader).flat_map(u64::to_le_bytes).collect()
    }

    pub(crate) fn decode(bytes: &[u8]) -> Self {
        let word = |place: usize| bytes.as_chunks().0.get(place).copied().map(u64::from_le_bytes);
        let leader = word(1).zip(word(2)).map(|(term, node)| (Term(term), NodeId(node as u16)));
        Self { leader, commit: word(0).unwrap_or(0) }
    }
}

impl Server {
    pub(crate) fn last_log_id(&self) -> LogId {
        log_id(self.disk.last_index(), self.disk.log.last().map_or(self.disk.base.1, |entry| entry.term))
    }

    fn raft_entry(&self, index: u64) -> Option<RaftEntry> {
        let (term, kind) = if index == 0 && self.disk.base.0 == LogIndex::ZERO {
            (Term(0), EntryKind::Change(Arc::clone(&self.founders)))
        } else {
            self.entry(index).map(|entry| (entry.term, entry.kind.clone()))?
        };
        Some(RaftEntry { log_id: log_id(LogIndex(index), term), payload: Content(kind) })
    }

    /// Begins to write a vote. In openraft, the vote also decides the role.
    fn write_vote(&mut self, vote: &Vote) -> oneshot::Receiver<()> {
        let term = Term(vote.leader_id.term);
        let node = NodeId(vote.leader_id.voted_for);
        let candidate = if vote.committed {
            self.metadata.leader = Some((term, node));
            self.host.set_metadata(&self.metadata.encode());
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

    /// Reports the commit index. Writes it only for leader restore, whose documentation asks for that.
    fn write_commit(&mut self, index: u64) -> Option<oneshot::Receiver<()>> {
        self.report_commit(index);
        self.settings.restores_leader.then(|| {
            self.metadata.commit = index;
            self.host.set_metadata(&self.metadata.encode());
            self.write_durably(Write::default())
        })
    }
}

impl Handle {
    /// Makes openraft's main task wait for a write.
    async fn block_until(&self, durable: oneshot::Receiver<()>) -> Result<()> {
        self.lock().is_blocked = true;
        durable.await.map_err(std::io::Error::other)?;
        self.lock().is_blocked = false;
        Ok(())
    }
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
        self.block_until(durable).await
    }

    async fn save_committed(&mut self, commit: Option<LogId>) -> Result<()> {
        let Some(durable) = self.lock().write_commit(position(commit).0) else { return Ok(()) };
        self.block_until(durable).await
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>> {
        let mut server = self.lock();
        let index = server.metadata.commit;
        let commit = server.entry(index).map(|entry| log_id(LogIndex(index), entry.term));
        server.report_commit(position(commit).0);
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
        let mut server = self.lock();
        let id = server.write(Write { log, ..Write::default() });
        server.writes.push_back((id, Waiter::Callback(callback)));
        Ok(())
    }

    // This and `purge` need not wait: openraft asks only that writes become durable in order.
    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<()> {
        let log = LogWrite { first: LogIndex(position(last).0 + 1), entries: Entries::from_slice(&[]) };
        self.lock().write(Write { log: Some(log), ..Write::default() });
        Ok(())
    }

    async fn purge(&mut self, last: LogId) -> Result<()> {
        let mut server = self.lock();
        if last.index > server.disk.base.0.0 {
            server.write(Write { compact: LogIndex(last.index), ..Write::default() });
        }
        Ok(())
    }
}
