//! Starts openraft 0.9 on an application's stores, and passes requests to it.

use super::log::MonitoredLog;
use super::machine::{MonitoredMachine, snapshot_position};
use super::network::Network;
use super::{OnOpenraft, SupportedConfig};
use crate::monitor::Occasion;
use crate::node::timing::{ELECTION_TIMEOUT_MS, SNAPSHOT_TIMEOUT_MS, heartbeat_ms};
use crate::node::{Application, Context, Replica, Version, done, name_of_start, or_stop, reply};
use crate::snapshots::{cast, from_bytes};
use crate::wire::{Failure, Reply, Request, decode};
use openraft::error::{InitializeError, RaftError};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{ChangeMembers, Config, LogIdOptionExt, Raft, RaftTypeConfig, Snapshot, SnapshotPolicy};
use openraft_0_9 as openraft;
use seaworthy_library::parts::launch::Launch;
use std::marker::PhantomData;
use std::sync::Arc;
use tokio::io::AsyncSeek;
use tokio::sync::watch;

fn config(launch: &Launch) -> Config {
    Config {
        heartbeat_interval: heartbeat_ms(launch),
        election_timeout_min: ELECTION_TIMEOUT_MS[0],
        election_timeout_max: ELECTION_TIMEOUT_MS[1],
        install_snapshot_timeout: SNAPSHOT_TIMEOUT_MS,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(launch.setting("snapshot_every")),
        max_in_snapshot_log_to_keep: launch.setting("entries_kept"),
        ..Config::default()
    }
}

/// Shows whether openraft has its feature `generic-snapshot-data`, with which an application brings its own
/// transport. Without it, `RaftTypeConfig` demands data that can seek, and the compiler prefers the inherent
/// method.
struct DataOf<C>(PhantomData<C>);

impl<C: RaftTypeConfig<SnapshotData: AsyncSeek>> DataOf<C> {
    #[allow(dead_code, reason = "the features of openraft decide which method is used")]
    const fn has_default_transport(&self) -> bool {
        true
    }
}

#[allow(dead_code, reason = "the features of openraft decide which method is used")]
trait OwnTransport {
    fn has_default_transport(&self) -> bool {
        false
    }
}

impl<C> OwnTransport for DataOf<C> {}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> Application for OnOpenraft<C, L, M> {
    type Config = C;
    type Log = L;
    type Machine = M;
    type NodeId = C::NodeId;
    type Node = C::Node;
    type SnapshotData = C::SnapshotData;
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> Version for OnOpenraft<C, L, M> {
    type Raft = Raft<C>;

    fn usual_node() -> Option<C::Node> {
        Some(C::Node::default())
    }

    fn leaves_snapshots_at_end() -> bool {
        DataOf::<C>(PhantomData).has_default_transport()
    }

    async fn start(log: L, context: Arc<Context<Self>>) -> Raft<C> {
        let progress = watch::Sender::new(0);
        let mut log = MonitoredLog { log, context: Arc::clone(&context), progress: progress.subscribe() };
        let mut machine = MonitoredMachine { context: Arc::clone(&context), progress };

        // openraft 0.9 does not install the snapshot by itself, and lets a leader go on after a restart.
        let stored = log.read_all().await;
        let position = machine.position().await;
        context.monitor.reopened(&stored, &position, &snapshot_position(&context).await, &position);
        machine.has_reached(position.last, Occasion::Restart).await;
        if let Some(vote) = &stored.vote {
            context.monitor.resumes(vote);
        }

        let call = name_of_start(log.committed().await, &stored, &position);
        let config = Arc::new(config(&context.launch).validate().expect("these options are valid"));
        let raft = Raft::new(context.own().0.clone(), config, Network(Arc::clone(&context)), log, machine);
        let raft = or_stop(&call, raft.await);
        if let Some(members) = context.initial_members() {
            match raft.initialize(members).await {
                Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
                result => or_stop("Raft::initialize", result),
            }
        }
        raft
    }
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> Replica<OnOpenraft<C, L, M>>
    for Raft<C>
{
    fn leader(&self) -> Option<C::NodeId> {
        self.metrics().borrow().current_leader.clone()
    }

    fn progress(&self) -> u64 {
        self.metrics().borrow().last_applied.next_index()
    }

    async fn read_barrier(&self) -> Result<(), Failure> {
        // A leader that has restarted may not know what it had committed, so it waits for its whole log.
        let last = self.metrics().borrow().last_log_index;
        self.ensure_linearizable().await.map_err(Failure::unknown)?;
        self.wait(None).applied_index_at_least(last, "a read").await.map(drop).map_err(Failure::unknown)
    }

    async fn handle(
        &self,
        request: Request,
        bytes: Vec<u8>,
        context: &Context<OnOpenraft<C, L, M>>,
    ) -> Reply {
        match request {
            Request::AppendEntries(json) => reply(self.append_entries(decode(&json)).await),
            Request::Vote(json) => reply(self.vote(decode(&json)).await),
            Request::InstallSnapshot(json) => {
                let (vote, meta) = decode(&json);
                let new_file = async { Ok(cast(*self.begin_receiving_snapshot().await?)) };
                let is_at_end = OnOpenraft::<C, L, M>::leaves_snapshots_at_end();
                let data = from_bytes(bytes, context.codec.as_ref(), new_file, is_at_end).await;
                let data = or_stop("receiving a snapshot", data);
                reply(self.install_full_snapshot(vote, Snapshot { meta, snapshot: Box::new(data) }).await)
            }

            Request::Write(json) => {
                reply(self.client_write(decode(&json)).await.map(|response| response.data))
            }
            Request::BuildSnapshot => reply(self.trigger().snapshot().await),
            Request::Reconfigure => {
                reply(self.change_membership(ChangeMembers::AddVoterIds([].into()), false).await.map(done))
            }
            Request::Join(number) => {
                // The node starts after this change, so it cannot catch up as a learner first.
                let change = ChangeMembers::AddVoters([context.nodes[number].clone()].into());
                reply(self.change_membership(change, false).await.map(done))
            }
            Request::Remove(number) => {
                let change = ChangeMembers::RemoveVoters([context.nodes[number].0.clone()].into());
                reply(self.change_membership(change, false).await.map(done))
            }
            Request::Query(_) | Request::Ping | Request::Progress => unreachable!("the node answers these"),
        }
    }

    async fn stopped(&self) -> String {
        let mut metrics = self.server_metrics();
        while metrics.changed().await.is_ok() {}
        self.metrics().borrow().running_state.clone().err().map(|error| error.to_string()).unwrap_or_default()
    }
}
