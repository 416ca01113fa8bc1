//! Raft's log and vote. Each change is durable before openraft learns that it is done.
//!
//! The commit index is not stored: the state machine is durable, so a restart has nothing to apply again.

use super::database::{Database, Record};
use super::events::Events;
use crate::bugs::Bug;
use crate::types::{Entry, LogId, Types, Vote};
use anyhow::Result;
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{LogIdOptionExt, LogState, RaftLogReader};
use redb::{Durability, ReadableTable, TableDefinition, WriteTransaction};
use std::io;
use std::ops::{Bound, RangeBounds};
use std::path::Path;

/// The JSON of each entry, by its index.
const ENTRIES: TableDefinition<u64, &[u8]> = TableDefinition::new("entries");

const VOTE: Record<Vote> = Record::new("vote");

/// The last entry that was purged.
const PURGED: Record<LogId> = Record::new("purged");

/// The last entry of the last snapshot that has replaced the whole log. Only the events need it.
const REPLACED: Record<LogId> = Record::new("replaced");

#[derive(Clone)]
pub(crate) struct Log {
    database: Database,
    events: Events,
    bug: Option<Bug>,
}

impl Log {
    pub(super) fn open(path: &Path, events: Events, bug: Option<Bug>) -> Result<Self> {
        let database = Database::open(path, |transaction| Ok(transaction.open_table(ENTRIES).map(drop)?))?;
        Ok(Self { database, events, bug })
    }

    /// Prints what the log holds when the node starts.
    pub(crate) async fn report_boot(&mut self) -> io::Result<()> {
        let replaced = self.database.read(|transaction| REPLACED.get(transaction)).await?;
        let last = self.get_log_state().await?.last_log_id;
        self.events.boot(self.read_vote().await?, last, replaced);
        Ok(())
    }

    /// Makes a durable change.
    async fn change(
        &self,
        change: impl FnOnce(&mut WriteTransaction) -> Result<()> + Send + 'static,
    ) -> io::Result<()> {
        self.database.write(change).await?;
        self.events.persist();
        Ok(())
    }
}

fn decode(json: &[u8]) -> Result<Entry> {
    Ok(serde_json::from_slice(json)?)
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(&mut self, range: R) -> io::Result<Vec<Entry>> {
        let bounds = (range.start_bound().cloned(), range.end_bound().cloned());
        self.database
            .read(move |transaction| {
                let entries = transaction.open_table(ENTRIES)?;
                entries.range(bounds)?.map(|row| decode(row?.1.value())).collect()
            })
            .await
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        self.database.read(|transaction| VOTE.get(transaction)).await
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        self.database
            .read(|transaction| {
                let last_purged_log_id = PURGED.get(transaction)?;
                let entries = transaction.open_table(ENTRIES)?;
                let last_log_id = match entries.last()? {
                    Some((_, json)) => Some(decode(json.value())?.log_id),
                    None => last_purged_log_id,
                };
                Ok(LogState { last_purged_log_id, last_log_id })
            })
            .await
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.events.vote(vote);
        let vote = *vote;
        let bug = self.bug;
        self.change(move |transaction| {
            if bug == Some(Bug::VoteWithoutSync) {
                // Wrong: only the next change of the log syncs the vote. A node that dies before
                // that forgets its vote, and follows the old leader again.
                transaction.set_durability(Durability::None)?;
            }
            VOTE.set(transaction, &vote)
        })
        .await
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        self.events.commit(committed);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + Send,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        for entry in &entries {
            self.events.append(entry);
        }
        self.change(move |transaction| {
            let mut table = transaction.open_table(ENTRIES)?;
            for entry in entries {
                table.insert(entry.log_id.index, serde_json::to_vec(&entry)?.as_slice())?;
            }
            Ok(())
        })
        .await?;

        flushed.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last_kept: Option<LogId>) -> io::Result<()> {
        let first = last_kept.next_index();
        self.events.truncate(first);
        self.change(move |transaction| {
            Ok(transaction.open_table(ENTRIES)?.retain_in(first.., |_, _| false)?)
        })
        .await
    }

    async fn purge(&mut self, last: LogId) -> io::Result<()> {
        let first_kept = last.index + 1;
        let mut end = Bound::Excluded(first_kept);
        if self.bug == Some(Bug::LogPurgedTooFar) {
            // Wrong: the log then lacks an entry that openraft may read, for a follower or at a restart.
            end = Bound::Included(first_kept);
        }

        let events = self.events;
        self.change(move |transaction| {
            let is_beyond_log = transaction.open_table(ENTRIES)?.get(last.index)?.is_none();
            if is_beyond_log {
                events.install(&last);
                REPLACED.set(transaction, &last)?;
            }
            transaction.open_table(ENTRIES)?.retain_in((Bound::Unbounded, end), |_, _| false)?;
            PURGED.set(transaction, &last)
        })
        .await
    }
}
