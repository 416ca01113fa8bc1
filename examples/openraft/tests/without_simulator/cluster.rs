//! A plain cluster of openraft: its default types, storage in memory, and direct calls as the network.

use crate::binding::Deterministic;
use futures_util::{Stream, TryStreamExt};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::v2::RaftNetworkV2;
use openraft::network::{RPCOption, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::storage::{
    EntryResponder, IOFlushed, LogState, RaftLogReader, RaftLogStorage, RaftSnapshotBuilder, RaftStateMachine,
};
use openraft::type_config::alias::{
    EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};
use openraft::{Config, LogIdOptionExt};
use std::collections::BTreeSet;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

openraft::declare_raft_types!(pub(crate) Types: R = (), Node = (), AsyncRuntime = Deterministic);

type Raft = openraft::Raft<Types, Store>;

fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().expect("no holder has panicked")
}

#[derive(Clone, Default)]
pub(crate) struct Cluster {
    nodes: Arc<Mutex<Vec<Raft>>>,
    is_cut: Arc<Mutex<bool>>,
}

impl Cluster {
    /// Starts the nodes, and gives node 0 a second to become the leader.
    pub(crate) async fn start(count: u64, config: Config) -> Self {
        let config = Arc::new(config.validate().expect("the options are valid"));
        let cluster = Self::default();
        for id in 0..count {
            let store = Store::default();
            let node = Raft::new(id, Arc::clone(&config), cluster.clone(), store.clone(), store).await;
            lock(&cluster.nodes).push(node.expect("the node starts"));
        }

        let first = cluster.node(0);
        seaworthy_runtime::spawn(async move { first.initialize(BTreeSet::from_iter(0..count)).await });
        seaworthy_runtime::sleep(Duration::from_secs(1)).await;
        cluster
    }

    pub(crate) fn node(&self, id: u64) -> Raft {
        lock(&self.nodes)[id as usize].clone()
    }

    pub(crate) fn cut_all_links(&self) {
        *lock(&self.is_cut) = true;
    }
}

pub(crate) struct Link(Cluster, u64);

impl Link {
    fn target(&self) -> Result<Raft, Unreachable<Types>> {
        if *lock(&self.0.is_cut) { Err(Unreachable::from_string("cut")) } else { Ok(self.0.node(self.1)) }
    }
}

impl RaftNetworkFactory<Types> for Cluster {
    type Network = Link;

    async fn new_client(&mut self, target: u64, (): &()) -> Link {
        Link(self.clone(), target)
    }
}

impl RaftNetworkV2<Types> for Link {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<Types>, RPCError<Types>> {
        Ok(self.target()?.append_entries(request).await.expect("the node runs"))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.target()?.vote(request).await.expect("the node runs"))
    }

    async fn full_snapshot(
        &mut self,
        _: VoteOf<Types>,
        _: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        unreachable!("no test takes a snapshot")
    }
}

#[derive(Clone, Default)]
pub(crate) struct Store {
    vote: Arc<Mutex<Option<VoteOf<Types>>>>,
    log: Arc<Mutex<Vec<EntryOf<Types>>>>,
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<EntryOf<Types>>> {
        Ok(lock(&self.log).iter().filter(|entry| range.contains(&entry.log_id.index)).cloned().collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(*lock(&self.vote))
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        Ok(LogState {
            last_purged_log_id: None,
            last_log_id: lock(&self.log).last().map(|entry| entry.log_id),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        *lock(&self.vote) = Some(*vote);
        Ok(())
    }

    async fn append<I: IntoIterator<Item = EntryOf<Types>> + Send>(
        &mut self,
        entries: I,
        callback: IOFlushed<Types>,
    ) -> io::Result<()> {
        lock(&self.log).extend(entries);
        callback.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        lock(&self.log).truncate(last.next_index() as usize);
        Ok(())
    }

    async fn purge(&mut self, _: LogIdOf<Types>) -> io::Result<()> {
        unreachable!("no test takes a snapshot")
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    type SnapshotData = ();

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<Types, ()>> {
        unreachable!("no test takes a snapshot")
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotData = ();
    type SnapshotBuilder = Self;

    // openraft asks only when it starts, and no test restarts a node.
    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        Ok(Default::default())
    }

    async fn apply<S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send>(
        &mut self,
        mut entries: S,
    ) -> io::Result<()> {
        while let Some((_, responder)) = entries.try_next().await? {
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Types>, (): ()) -> io::Result<()> {
        unreachable!("no test takes a snapshot")
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<Types, ()>>> {
        Ok(None)
    }
}
