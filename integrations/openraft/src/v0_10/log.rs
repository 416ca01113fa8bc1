//! Passes each call of openraft 0.10 to the monitor and to the application's log store.

use super::{Context, SupportedConfig, facts};
use crate::facts::{self as plain, StoredLog, next_index};
use crate::monitor::Removal;
use crate::node::or_stop;
use crate::sample::keeps_order;
use openraft::storage::{IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::TypeConfigExt;
use openraft::type_config::alias::LogIdOf;
use openraft::{LogIdOptionExt, LogState, RaftLogReader};
use openraft_0_10 as openraft;
use std::io;

pub(super) struct MonitoredLog<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> {
    pub(super) log: L,
    pub(super) context: Context<C, L, M>,
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> MonitoredLog<C, L, M> {
    pub(super) async fn read_all(&mut self) -> StoredLog {
        let names = &self.context.monitor.names;
        let mut reader = self.log.get_log_reader().await;
        let vote = or_stop("RaftLogReader::read_vote", reader.read_vote().await);
        let state = or_stop("RaftLogStorage::get_log_state", self.log.get_log_state().await);
        let [purged, last] =
            [state.last_purged_log_id, state.last_log_id].map(|id| Some(facts::log_id::<C>(names, &id?)));

        let range = next_index(purged)..next_index(last);
        let entries = if range.is_empty() { Ok(Vec::new()) } else { reader.try_get_log_entries(range).await };
        let found = or_stop("RaftLogReader::try_get_log_entries", entries);
        let entries = facts::entries::<C>(names, &found);
        for (entry, found) in entries.iter().zip(&found) {
            self.context.monitor.reread(entry, || keeps_order(found));
        }
        StoredLog { vote: vote.map(|vote| facts::vote::<C>(names, &vote)), purged, last, entries }
    }

    pub(super) async fn committed(&mut self) -> Option<plain::LogId> {
        let id = or_stop("RaftLogStorage::read_committed", self.log.read_committed().await)?;
        Some(facts::log_id::<C>(&self.context.monitor.names, &id))
    }

    async fn check_removal(&mut self, removal: Removal) {
        let monitor = &self.context.monitor;
        let Some(range) = monitor.next_to(removal) else { return };
        let entries = self.log.get_log_reader().await.try_get_log_entries(range).await;
        let entries = or_stop("RaftLogReader::try_get_log_entries", entries);
        monitor.removed(removal, &facts::entries::<C>(&monitor.names, &entries));
    }
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> RaftLogStorage<C>
    for MonitoredLog<C, L, M>
{
    type LogReader = L::LogReader;

    async fn get_log_state(&mut self) -> io::Result<LogState<C>> {
        self.log.get_log_state().await
    }

    async fn get_log_reader(&mut self) -> L::LogReader {
        self.log.get_log_reader().await
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogIdOf<C>>> {
        self.log.read_committed().await
    }

    async fn save_vote(&mut self, vote: &C::Vote) -> io::Result<()> {
        let monitor = &self.context.monitor;
        monitor.voting(facts::vote::<C>(&monitor.names, vote));
        or_stop("RaftLogStorage::save_vote", self.log.save_vote(vote).await);
        monitor.voted();
        // openraft now sends the replies that have waited for the flush of earlier entries.
        monitor.flushed_by_vote();
        Ok(())
    }

    async fn save_committed(&mut self, last: Option<LogIdOf<C>>) -> io::Result<()> {
        let monitor = &self.context.monitor;
        monitor.committed(last.as_ref().map(|id| facts::log_id::<C>(&monitor.names, id)));
        or_stop("RaftLogStorage::save_committed", self.log.save_committed(last).await);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> io::Result<()>
    where
        I: IntoIterator<Item = C::Entry> + Send,
    {
        let context = self.context.clone();
        let entries = Vec::from_iter(entries);
        let ids = context.monitor.appending(&facts::entries::<C>(&context.monitor.names, &entries));

        let (sender, flushed) = C::oneshot();
        tokio::spawn(async move {
            // A store that drops the callback has promised nothing. It does so if `append` fails.
            if let Ok(result) = flushed.await {
                or_stop("the flush of RaftLogStorage::append", result);
                context.monitor.flushed(ids);
                callback.io_completed(Ok(()));
            }
        });
        or_stop("RaftLogStorage::append", self.log.append(entries, IOFlushed::signal(sender)).await);
        Ok(())
    }

    async fn truncate_after(&mut self, last_kept: Option<LogIdOf<C>>) -> io::Result<()> {
        self.context.monitor.truncating(last_kept.next_index());
        or_stop("RaftLogStorage::truncate_after", self.log.truncate_after(last_kept).await);
        self.check_removal(Removal::Truncation).await;
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<C>) -> io::Result<()> {
        let monitor = &self.context.monitor;
        monitor.purging(facts::log_id::<C>(&monitor.names, &last));
        or_stop("RaftLogStorage::purge", self.log.purge(last).await);
        self.check_removal(Removal::Purge).await;
        Ok(())
    }
}
