//! Starts openraft 0.10 on an application's stores, and passes requests to it.

use super::log::MonitoredLog;
use super::machine::{MonitoredMachine, snapshot_position};
use super::network::Network;
use super::responders::Responders;
use super::{OnOpenraft, SupportedConfig};
use crate::facts::next_index;
use crate::monitor::Occasion;
use crate::node::timing::{ELECTION_TIMEOUT_MS, SNAPSHOT_TIMEOUT_MS, heartbeat_ms};
use crate::node::{Application, Context, Replica, Version, done, name_of_start, or_stop, reply};
use crate::sample::Sample;
use crate::snapshots::from_bytes;
use crate::wire::{Failure, Reply, Request, decode, encode};
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{InitializeError, RaftError};
use openraft::impls::ChangeMembers;
use openraft::raft::StreamAppendResult;
use openraft::storage::{RaftLogStorage, RaftStateMachine, Snapshot};
use openraft::{Config, LogIdOptionExt, Raft, ReadPolicy, SnapshotPolicy};
use openraft_0_10 as openraft;
use seaworthy_library::parts::launch::Launch;
use serde_json::json;
use std::sync::Arc;
use tokio::fs::{self, File};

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

/// Creates a file for a snapshot that arrives. On 0.10, that is the job of the transport.
async fn nameless_file() -> crate::Result<File> {
    const PATH: &str = "/tmp/received_snapshot";

    let file = File::options().read(true).write(true).create(true).truncate(true).open(PATH).await?;
    fs::remove_file(PATH).await?;
    Ok(file)
}

pub(crate) struct Running<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>>(
    Raft<C, MonitoredMachine<C, L, M>>,
);

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> Application for OnOpenraft<C, L, M> {
    type Config = C;
    type Log = L;
    type Machine = M;
    type NodeId = C::NodeId;
    type Node = C::Node;
    type SnapshotData = M::SnapshotData;
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> Version for OnOpenraft<C, L, M> {
    type Raft = Running<C, L, M>;

    fn usual_node() -> Option<C::Node> {
        // These are `BasicNode`, `NodeInfo` and `EmptyNode`, then `()` and `String`.
        let usual = [json!({ "addr": "", "raft_addr": "", "data": "" }), json!(null), json!("")];
        usual.into_iter().find_map(|node| serde_json::from_value(node).ok())
    }

    fn leaves_snapshots_at_end() -> bool {
        false
    }

    async fn start(log: L, context: Arc<Context<Self>>) -> Running<C, L, M> {
        let (id, node) = context.own().clone();
        let responders = Responders::start(id.clone(), node).await;
        let mut log = MonitoredLog { log, context: Arc::clone(&context) };
        let mut machine = MonitoredMachine { context: Arc::clone(&context), responders };

        // openraft 0.10 installs a snapshot that is ahead of the state machine.
        let position = machine.position().await;
        let snapshot = snapshot_position(&context).await;
        let recovered =
            if next_index(snapshot.last) > next_index(position.last) { &snapshot } else { &position };
        let stored = log.read_all().await;
        context.monitor.reopened(&stored, &position, &snapshot, recovered);
        context.machine.compare(position.last, Occasion::Restart, &context.monitor).await;

        let call = name_of_start(log.committed().await, &stored, recovered);
        let config = Arc::new(config(&context.launch).validate().expect("these options are valid"));
        let raft = or_stop(&call, Raft::new(id, config, Network(Arc::clone(&context)), log, machine).await);
        if let Some(members) = context.initial_members() {
            match raft.initialize(members).await {
                Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
                result => or_stop("Raft::initialize", result),
            }
        }
        Running(raft)
    }
}

impl<C, L, M> Replica<OnOpenraft<C, L, M>> for Running<C, L, M>
where
    C: SupportedConfig,
    L: RaftLogStorage<C>,
    M: RaftStateMachine<C>,
{
    fn leader(&self) -> Option<C::NodeId> {
        self.0.metrics().borrow_watched().current_leader.clone()
    }

    fn progress(&self) -> u64 {
        self.0.metrics().borrow_watched().last_applied.next_index()
    }

    async fn read_barrier(&self) -> Result<(), Failure> {
        self.0.ensure_linearizable(ReadPolicy::ReadIndex).await.map(drop).map_err(Failure::unknown)
    }

    async fn handle(
        &self,
        request: Request,
        bytes: Vec<u8>,
        context: &Context<OnOpenraft<C, L, M>>,
    ) -> Reply {
        let raft = &self.0;
        match request {
            Request::AppendEntries(json) => {
                // This is the form of the result that can be serialised.
                let result = raft.append_entries(decode(&json)).await;
                reply(result.map(|it| -> StreamAppendResult<C> { it.map_err(Into::into) }))
            }
            Request::Vote(json) => reply(raft.vote(decode(&json)).await),
            Request::InstallSnapshot(json) => {
                let (vote, meta) = decode(&json);
                let data = from_bytes(bytes, context.codec.as_ref(), nameless_file(), false).await;
                let snapshot = or_stop("receiving a snapshot", data);
                reply(raft.install_full_snapshot(vote, Snapshot { meta, snapshot }).await)
            }

            Request::Write(json) => {
                let response = raft.client_write(decode(&json)).await.map_err(Failure::unknown)?;
                context.monitor.answered(response.log_id.index, &Sample::of(&response.data));
                Ok(encode(&response.data))
            }
            Request::BuildSnapshot => reply(raft.trigger().snapshot().await),
            Request::Reconfigure => {
                reply(raft.change_membership(ChangeMembers::AddVoterIds([].into()), false).await.map(done))
            }
            Request::Join(number) => {
                // The node starts after this change, so it cannot catch up as a learner first.
                let change = ChangeMembers::AddVoters([context.nodes[number].clone()].into());
                reply(raft.change_membership(change, false).await.map(done))
            }
            Request::Remove(number) => {
                let change = ChangeMembers::RemoveVoters([context.nodes[number].0.clone()].into());
                reply(raft.change_membership(change, false).await.map(done))
            }
            Request::Query(_) | Request::Ping | Request::Progress => unreachable!("the node answers these"),
        }
    }

    async fn stopped(&self) -> String {
        let mut metrics = self.0.server_metrics();
        while metrics.changed().await.is_ok() {}
        let state = self.0.metrics().borrow_watched().running_state.clone();
        state.err().map(|error| error.to_string()).unwrap_or_default()
    }
}
