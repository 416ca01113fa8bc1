//! Passes each call of openraft 0.9 to the monitor and to the application's state machine.

use super::{Context, SupportedConfig, facts};
use crate::facts::{LogId, Position, next_index};
use crate::monitor::Occasion;
use crate::monitor::files::Listing;
use crate::node::or_stop;
use crate::sample::Sample;
use openraft::entry::RaftPayload;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{RaftSnapshotBuilder, Snapshot, SnapshotMeta, StorageError, StoredMembership};
use openraft_0_9 as openraft;
use tokio::sync::watch;

pub(super) struct MonitoredMachine<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> {
    pub(super) context: Context<C, L, M>,
    /// The number of entries that it has.
    pub(super) progress: watch::Sender<u64>,
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> MonitoredMachine<C, L, M> {
    pub(super) async fn position(&mut self) -> Position {
        let (last, members) = or_stop("RaftStateMachine::applied_state", self.applied_state().await);
        facts::position(&self.context.monitor.names, last.as_ref(), &members)
    }

    pub(super) async fn has_reached(&self, last: Option<LogId>, occasion: Occasion) {
        self.context.machine.compare(last, occasion, &self.context.monitor).await;
        self.progress.send_replace(next_index(last));
    }
}

impl<C, L, M> RaftStateMachine<C> for MonitoredMachine<C, L, M>
where
    C: SupportedConfig,
    L: RaftLogStorage<C>,
    M: RaftStateMachine<C>,
{
    type SnapshotBuilder = MonitoredBuilder<C, L, M>;

    async fn applied_state(
        &mut self,
    ) -> Result<
        (Option<openraft::LogId<C::NodeId>>, StoredMembership<C::NodeId, C::Node>),
        StorageError<C::NodeId>,
    > {
        self.context.machine.lock().await.applied_state().await
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<C>>, StorageError<C::NodeId>> {
        Ok(current_snapshot(&self.context).await)
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<C::SnapshotData>, StorageError<C::NodeId>> {
        let data = self.context.machine.lock().await.begin_receiving_snapshot().await;
        Ok(or_stop("RaftStateMachine::begin_receiving_snapshot", data))
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        let builder = self.context.machine.lock().await.get_snapshot_builder().await;
        MonitoredBuilder { builder: Some(builder), context: self.context.clone() }
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<C::R>, StorageError<C::NodeId>>
    where
        I: IntoIterator<Item = C::Entry> + Send,
    {
        let monitor = &self.context.monitor;
        let entries = Vec::from_iter(entries);
        let is_request =
            Vec::from_iter(entries.iter().map(|it| !it.is_blank() && it.get_membership().is_none()));
        let facts = facts::entries::<C>(&monitor.names, &entries);
        monitor.applying(&facts);

        let answers =
            or_stop("RaftStateMachine::apply", self.context.machine.lock().await.apply(entries).await);
        for ((entry, answer), is_request) in facts.iter().zip(&answers).zip(is_request) {
            if is_request {
                monitor.answered(entry.id.index, &Sample::of(answer));
            }
        }
        if let Some(last) = facts.last() {
            self.has_reached(Some(last.id), Occasion::Apply).await;
        }
        Ok(answers)
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<C::NodeId, C::Node>,
        data: Box<C::SnapshotData>,
    ) -> Result<(), StorageError<C::NodeId>> {
        let snapshot = facts::snapshot(&self.context.monitor.names, meta);
        self.context.monitor.installing(&snapshot);
        let before = Listing::now();
        let result = self.context.machine.lock().await.install_snapshot(meta, data).await;
        or_stop("RaftStateMachine::install_snapshot", result);

        let position = self.position().await;
        self.context.monitor.installed(&snapshot, &position, &before);
        current_snapshot(&self.context).await;
        self.has_reached(snapshot.last, Occasion::Install).await;
        Ok(())
    }
}

/// Returns the current snapshot, and checks that it is not older than an earlier one.
async fn current_snapshot<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>>(
    context: &Context<C, L, M>,
) -> Option<Snapshot<C>> {
    let monitor = &context.monitor;
    let mut machine = context.machine.lock().await;
    let due = monitor.newest_snapshot();
    let snapshot = or_stop("RaftStateMachine::get_current_snapshot", machine.get_current_snapshot().await);

    let position = snapshot.as_ref().map(|it| facts::snapshot(&monitor.names, &it.meta));
    monitor.has_snapshot(&position.unwrap_or_default(), due);
    snapshot
}

/// Returns the position of the current snapshot.
pub(super) async fn snapshot_position<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>>(
    context: &Context<C, L, M>,
) -> Position {
    let snapshot = current_snapshot(context).await;
    snapshot.map(|it| facts::snapshot(&context.monitor.names, &it.meta)).unwrap_or_default()
}

pub(super) struct MonitoredBuilder<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> {
    /// It is gone after its build.
    builder: Option<M::SnapshotBuilder>,
    context: Context<C, L, M>,
}

impl<C, L, M> RaftSnapshotBuilder<C> for MonitoredBuilder<C, L, M>
where
    C: SupportedConfig,
    L: RaftLogStorage<C>,
    M: RaftStateMachine<C>,
{
    async fn build_snapshot(&mut self) -> Result<Snapshot<C>, StorageError<C::NodeId>> {
        self.context.before_build().await;
        let before = Listing::now();
        let mut builder = self.builder.take().expect("openraft uses a builder once");
        let snapshot = or_stop("RaftSnapshotBuilder::build_snapshot", builder.build_snapshot().await);
        // It may hold a lock that the state machine waits for.
        drop(builder);

        let monitor = &self.context.monitor;
        let built = facts::snapshot(&monitor.names, &snapshot.meta);
        monitor.built(&built, &before);
        current_snapshot(&self.context).await;
        Ok(snapshot)
    }
}
