//! Passes each call of openraft 0.9 to the monitor and to the application's log store.

use super::{Context, SupportedConfig, facts};
use crate::facts::{self as plain, StoredLog, next_index};
use crate::monitor::Removal;
use crate::node::or_stop;
use crate::sample::keeps_order;
use openraft::storage::{LogFlushed, RaftLogStorage, RaftLogStorageExt, RaftStateMachine};
use openraft::{LogId, LogState, RaftLogReader, StorageError, Vote};
use openraft_0_9 as openraft;
use std::fmt::Debug;
use std::ops::RangeBounds;
use tokio::sync::watch;

pub(super) struct MonitoredLog<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> {
    pub(super) log: L,
    pub(super) context: Context<C, L, M>,
    /// The number of entries that the state machine has.
    pub(super) progress: watch::Receiver<u64>,
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> MonitoredLog<C, L, M> {
    pub(super) async fn read_all(&mut self) -> StoredLog {
        let names = &self.context.monitor.names;
        let vote = or_stop("RaftLogStorage::read_vote", self.log.read_vote().await);
        let state = or_stop("RaftLogStorage::get_log_state", self.log.get_log_state().await);
        let [purged, last] =
            [state.last_purged_log_id, state.last_log_id].map(|id| Some(facts::log_id(names, &id?)));

        // openraft 0.9 finishes a purge that has stored its point, but has not removed the entries.
        let last = last.and(last.max(purged));
        let range = next_index(purged)..next_index(last);
        let entries =
            if range.is_empty() { Ok(Vec::new()) } else { self.log.try_get_log_entries(range).await };
        let found = or_stop("RaftLogReader::try_get_log_entries", entries);
        let entries = facts::entries::<C>(names, &found);
        for (entry, found) in entries.iter().zip(&found) {
            self.context.monitor.reread(entry, || keeps_order(found));
        }
        StoredLog { vote: vote.map(|vote| facts::vote(names, &vote)), purged, last, entries }
    }

    pub(super) async fn committed(&mut self) -> Option<plain::LogId> {
        let id = or_stop("RaftLogStorage::read_committed", self.log.read_committed().await)?;
        Some(facts::log_id(&self.context.monitor.names, &id))
    }

    async fn check_removal(&mut self, removal: Removal) {
        let monitor = &self.context.monitor;
        let Some(range) = monitor.next_to(removal) else { return };
        let entries = self.log.try_get_log_entries(range).await;
        let entries = or_stop("RaftLogReader::try_get_log_entries", entries);
        monitor.removed(removal, &facts::entries::<C>(&monitor.names, &entries));
    }
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> RaftLogReader<C>
    for MonitoredLog<C, L, M>
{
    async fn try_get_log_entries<Range: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: Range,
    ) -> Result<Vec<C::Entry>, StorageError<C::NodeId>> {
        self.log.try_get_log_entries(range).await
    }
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> RaftLogStorage<C>
    for MonitoredLog<C, L, M>
{
    type LogReader = L::LogReader;

    async fn get_log_state(&mut self) -> Result<LogState<C>, StorageError<C::NodeId>> {
        self.log.get_log_state().await
    }

    async fn get_log_reader(&mut self) -> L::LogReader {
        self.log.get_log_reader().await
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<C::NodeId>>, StorageError<C::NodeId>> {
        self.log.read_vote().await
    }

    async fn read_committed(&mut self) -> Result<Option<LogId<C::NodeId>>, StorageError<C::NodeId>> {
        self.log.read_committed().await
    }

    async fn save_vote(&mut self, vote: &Vote<C::NodeId>) -> Result<(), StorageError<C::NodeId>> {
        let monitor = &self.context.monitor;
        monitor.voting(facts::vote(&monitor.names, vote));
        or_stop("RaftLogStorage::save_vote", self.log.save_vote(vote).await);
        monitor.voted();
        Ok(())
    }

    async fn save_committed(
        &mut self,
        last: Option<LogId<C::NodeId>>,
    ) -> Result<(), StorageError<C::NodeId>> {
        let monitor = &self.context.monitor;
        monitor.committed(last.as_ref().map(|id| facts::log_id(&monitor.names, id)));
        or_stop("RaftLogStorage::save_committed", self.log.save_committed(last).await);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<C>) -> Result<(), StorageError<C::NodeId>>
    where
        I: IntoIterator<Item = C::Entry> + Send,
    {
        let monitor = &self.context.monitor;
        let entries = Vec::from_iter(entries);
        let ids = monitor.appending(&facts::entries::<C>(&monitor.names, &entries));

        // openraft 0.9 itself waits for the flush before its next call.
        or_stop("RaftLogStorage::append", self.log.blocking_append(entries).await);
        monitor.flushed(ids);
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, first: LogId<C::NodeId>) -> Result<(), StorageError<C::NodeId>> {
        self.context.monitor.truncating(first.index);
        or_stop("RaftLogStorage::truncate", self.log.truncate(first).await);
        self.check_removal(Removal::Truncation).await;
        Ok(())
    }

    async fn purge(&mut self, last: LogId<C::NodeId>) -> Result<(), StorageError<C::NodeId>> {
        // openraft 0.9 purges while a snapshot is still being installed. A crash could then take both the
        // entries and the snapshot from a correct store.
        _ = self.progress.wait_for(|count| *count > last.index).await;

        let monitor = &self.context.monitor;
        monitor.purging(facts::log_id(&monitor.names, &last));
        or_stop("RaftLogStorage::purge", self.log.purge(last).await);
        self.check_removal(Removal::Purge).await;
        Ok(())
    }
}
