//! Passes each call of openraft 0.10 to the monitor and to the application's state machine.

use super::responders::Responders;
use super::{Context, SupportedConfig, facts};
use crate::facts::{Entry, Position};
use crate::monitor::Occasion;
use crate::monitor::files::Listing;
use crate::node::or_stop;
use crate::sample::Sample;
use futures_util::{Stream, TryStreamExt, stream};
use openraft::RaftSnapshotBuilder;
use openraft::entry::RaftEntry;
use openraft::storage::{ApplyResponder, EntryResponder, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft_0_10 as openraft;
use std::io;

/// A node asks for no answer at one in this many entries, so that `apply` also runs as on a usual follower.
const UNANSWERED_ONE_IN: u64 = 3;

pub(super) struct MonitoredMachine<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> {
    pub(super) context: Context<C, L, M>,
    pub(super) responders: Responders<C>,
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> MonitoredMachine<C, L, M> {
    pub(super) async fn position(&mut self) -> Position {
        let (last, members) = or_stop("RaftStateMachine::applied_state", self.applied_state().await);
        facts::position::<C>(&self.context.monitor.names, last.as_ref(), &members)
    }

    /// Returns a responder that passes its answer to the monitor, for most entries with a request.
    async fn listen(&mut self, id: LogIdOf<C>, entry: &Entry) -> Option<ApplyResponder<C>> {
        let index = entry.id.index;
        let is_skipped = (index + self.context.launch.number as u64).is_multiple_of(UNANSWERED_ONE_IN);
        if is_skipped || entry.configuration.is_some() || entry.sample == Sample::of(&C::Entry::new_blank(id))
        {
            return None;
        }

        let context = self.context.clone();
        Some(
            self.responders.create(move |answer| context.monitor.answered(index, &Sample::of(&answer))).await,
        )
    }
}

impl<C, L, M> RaftStateMachine<C> for MonitoredMachine<C, L, M>
where
    C: SupportedConfig,
    L: RaftLogStorage<C>,
    M: RaftStateMachine<C>,
{
    type SnapshotData = M::SnapshotData;
    type SnapshotBuilder = MonitoredBuilder<C, L, M>;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>)> {
        self.context.machine.lock().await.applied_state().await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<C, M::SnapshotData>>> {
        Ok(current_snapshot(&self.context).await)
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        let builder = self.context.machine.lock().await.try_create_snapshot_builder(force).await?;
        Some(MonitoredBuilder { builder: Some(builder), context: self.context.clone() })
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        let builder = self.context.machine.lock().await.get_snapshot_builder().await;
        MonitoredBuilder { builder: Some(builder), context: self.context.clone() }
    }

    async fn apply<Entries>(&mut self, entries: Entries) -> io::Result<()>
    where
        Entries: Stream<Item = io::Result<EntryResponder<C>>> + Unpin + Send,
    {
        let mut entries: Vec<EntryResponder<C>> = entries.try_collect().await?;
        let mut facts = Vec::new();
        for (entry, responder) in &mut entries {
            let fact = facts::entry::<C>(&self.context.monitor.names, entry);
            if responder.is_none() {
                *responder = self.listen(entry.log_id(), &fact).await;
            }
            facts.push(fact);
        }

        let Self { context, .. } = self;
        context.monitor.applying(&facts);
        let result = context.machine.lock().await.apply(stream::iter(entries.into_iter().map(Ok))).await;
        or_stop("RaftStateMachine::apply", result);
        if let Some(last) = facts.last() {
            context.machine.compare(Some(last.id), Occasion::Apply, &context.monitor).await;
        }
        Ok(())
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<C>, data: M::SnapshotData) -> io::Result<()> {
        let snapshot = facts::snapshot::<C>(&self.context.monitor.names, meta);
        self.context.monitor.installing(&snapshot);
        let before = Listing::now();
        let result = self.context.machine.lock().await.install_snapshot(meta, data).await;
        or_stop("RaftStateMachine::install_snapshot", result);

        let position = self.position().await;
        self.context.monitor.installed(&snapshot, &position, &before);
        current_snapshot(&self.context).await;
        self.context.machine.compare(snapshot.last, Occasion::Install, &self.context.monitor).await;
        Ok(())
    }
}

/// Returns the current snapshot, and checks that it is not older than an earlier one.
async fn current_snapshot<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>>(
    context: &Context<C, L, M>,
) -> Option<SnapshotOf<C, M::SnapshotData>> {
    let monitor = &context.monitor;
    let mut machine = context.machine.lock().await;
    let due = monitor.newest_snapshot();
    let snapshot = or_stop("RaftStateMachine::get_current_snapshot", machine.get_current_snapshot().await);

    let position = snapshot.as_ref().map(|it| facts::snapshot::<C>(&monitor.names, &it.meta));
    monitor.has_snapshot(&position.unwrap_or_default(), due);
    snapshot
}

/// Returns the position of the current snapshot.
pub(super) async fn snapshot_position<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>>(
    context: &Context<C, L, M>,
) -> Position {
    let snapshot = current_snapshot(context).await;
    snapshot.map(|it| facts::snapshot::<C>(&context.monitor.names, &it.meta)).unwrap_or_default()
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
    type SnapshotData = M::SnapshotData;

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<C, M::SnapshotData>> {
        self.context.before_build().await;
        let before = Listing::now();
        let mut builder = self.builder.take().expect("openraft uses a builder once");
        let snapshot = or_stop("RaftSnapshotBuilder::build_snapshot", builder.build_snapshot().await);
        // It may hold a lock that the state machine waits for.
        drop(builder);

        let monitor = &self.context.monitor;
        let built = facts::snapshot::<C>(&monitor.names, &snapshot.meta);
        monitor.built(&built, &before);
        current_snapshot(&self.context).await;
        Ok(snapshot)
    }
}
