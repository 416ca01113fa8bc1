//! Makes responders, with which a follower's state machine shows its answers.
//!
//! openraft 0.10 passes a responder only if a client waits, and has no public way to create one. So each node
//! also runs a Raft of one member in memory. A blank write to that Raft gives a responder, whose answer
//! arrives as the result of the write.

use super::SupportedConfig;
use futures_util::{Stream, TryStreamExt};
use openraft::entry::{RaftEntry, RaftPayload};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError};
use openraft::network::RPCOption;
use openraft::raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::storage::{ApplyResponder, EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft::{
    Config, LogState, Raft, RaftLogReader, RaftNetworkFactory, RaftNetworkV2, RaftSnapshotBuilder,
    SnapshotPolicy,
};
use openraft_0_10 as openraft;
use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::mpsc;

pub(super) struct Responders<C: SupportedConfig> {
    raft: Raft<C, Handover<C>>,
    created: mpsc::UnboundedReceiver<ApplyResponder<C>>,
}

impl<C: SupportedConfig> Responders<C> {
    pub(super) async fn start(id: C::NodeId, node: C::Node) -> Self {
        let config =
            Config { enable_tick: false, snapshot_policy: SnapshotPolicy::Never, ..Config::default() };
        let (sender, created) = mpsc::unbounded_channel();
        let raft = Raft::new(id.clone(), Arc::new(config), Unused, Log(Arc::default()), Handover(sender));
        let raft = raft.await.expect("a Raft in memory starts");

        raft.initialize(BTreeMap::from([(id.clone(), node)])).await.expect("its log is empty");
        raft.wait(None).current_leader(id, "responders").await.expect("the only member wins");
        Self { raft, created }
    }

    /// Returns a responder that passes its answer to `take`.
    pub(super) async fn create(&mut self, take: impl FnOnce(C::R) + Send + 'static) -> ApplyResponder<C> {
        let raft = self.raft.clone();
        tokio::spawn(async move {
            // The write fails if the state machine drops the responder.
            if let Ok(response) = raft.write_blank().await {
                take(response.data);
            }
        });
        self.created.recv().await.expect("that Raft never stops")
    }
}

/// The id and the membership of each entry, which is blank otherwise.
type Entries<C> = BTreeMap<u64, (LogIdOf<C>, Option<<C as openraft::RaftTypeConfig>::Membership>)>;

#[derive(Clone)]
struct Log<C: SupportedConfig>(Arc<Mutex<Entries<C>>>);

impl<C: SupportedConfig> Log<C> {
    fn entries(&self) -> MutexGuard<'_, Entries<C>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<C: SupportedConfig> RaftLogReader<C> for Log<C> {
    async fn try_get_log_entries<Range: RangeBounds<u64>>(
        &mut self,
        range: Range,
    ) -> io::Result<Vec<C::Entry>> {
        let entry = |(id, members): (_, Option<_>)| {
            C::Entry::new(id, members.map_or_else(C::Payload::blank, C::Payload::membership))
        };
        Ok(self.entries().range(range).map(|(_, parts)| entry(parts.clone())).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<C::Vote>> {
        Ok(None)
    }
}

impl<C: SupportedConfig> RaftLogStorage<C> for Log<C> {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<C>> {
        Ok(LogState { last_purged_log_id: None, last_log_id: None })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, _: &C::Vote) -> io::Result<()> {
        Ok(())
    }

    async fn append<I: IntoIterator<Item = C::Entry>>(
        &mut self,
        new: I,
        flushed: IOFlushed<C>,
    ) -> io::Result<()> {
        self.entries().extend(new.into_iter().map(|it| (it.index(), (it.log_id(), it.get_membership()))));
        flushed.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, _: Option<LogIdOf<C>>) -> io::Result<()> {
        unreachable!("{UNUSED}")
    }

    async fn purge(&mut self, _: LogIdOf<C>) -> io::Result<()> {
        unreachable!("{UNUSED}")
    }
}

/// A state machine that hands its responders over.
struct Handover<C: SupportedConfig>(mpsc::UnboundedSender<ApplyResponder<C>>);

impl<C: SupportedConfig> RaftStateMachine<C> for Handover<C> {
    type SnapshotData = ();
    type SnapshotBuilder = Unused;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>)> {
        Ok(Default::default())
    }

    async fn apply<Entries>(&mut self, mut entries: Entries) -> io::Result<()>
    where
        Entries: Stream<Item = io::Result<EntryResponder<C>>> + Unpin + Send,
    {
        while let Some((_, responder)) = entries.try_next().await? {
            if let Some(responder) = responder {
                _ = self.0.send(responder);
            }
        }
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<C, ()>>> {
        Ok(None)
    }

    async fn get_snapshot_builder(&mut self) -> Unused {
        Unused
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<C>, (): ()) -> io::Result<()> {
        unreachable!("{UNUSED}")
    }
}

const UNUSED: &str = "this Raft has no peers and no snapshots";

struct Unused;

impl<C: SupportedConfig> RaftSnapshotBuilder<C> for Unused {
    type SnapshotData = ();

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<C, ()>> {
        unreachable!("{UNUSED}")
    }
}

impl<C: SupportedConfig> RaftNetworkFactory<C> for Unused {
    type Network = Self;

    async fn new_client(&mut self, _: C::NodeId, _: &C::Node) -> Self {
        Self
    }
}

impl<C: SupportedConfig> RaftNetworkV2<C> for Unused {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        _: AppendEntriesRequest<C>,
        _: RPCOption,
    ) -> Result<AppendResult<C>, RPCError<C>> {
        unreachable!("{UNUSED}")
    }

    async fn vote(&mut self, _: VoteRequest<C>, _: RPCOption) -> Result<VoteResponse<C>, RPCError<C>> {
        unreachable!("{UNUSED}")
    }

    async fn full_snapshot(
        &mut self,
        _: C::Vote,
        _: SnapshotOf<C, ()>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        unreachable!("{UNUSED}")
    }
}
