//! The HTTP interface for clients, which `lib.rs` describes.

use crate::Raft;
use crate::bugs::Bug;
use crate::storage::StateMachine;
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use axum::{Json, Router};
use openraft::ReadPolicy;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{ClientWriteError, LinearizableReadError, RaftError};
use openraft_store::{Answer, Command, Holder, Replica, Status};
use std::fmt::Display;

/// Keeps a batch of entries small enough for the time limit of a call between nodes.
const COMMAND_BYTES_MAX: usize = 64 * 1024;

#[derive(Clone)]
struct Node {
    raft: Raft,
    state_machine: StateMachine,
    bug: Option<Bug>,
}

type Failure = (StatusCode, String);
type Reply<T> = Result<Json<T>, Failure>;

pub(crate) fn routes(raft: Raft, state_machine: StateMachine, bug: Option<Bug>) -> Router {
    Router::new()
        .route("/write", post(write))
        .route("/keys/{key}", get(value))
        .route("/locks/{name}", get(holder))
        .route("/node/replica", get(replica))
        .route("/node/status", get(status))
        .route("/node/snapshot", post(snapshot))
        .layer(DefaultBodyLimit::max(COMMAND_BYTES_MAX))
        .with_state(Node { raft, state_machine, bug })
}

async fn write(node: State<Node>, Json(command): Json<Command>) -> Reply<Answer> {
    match node.raft.client_write(command).await {
        Ok(response) => Ok(Json(response.data.expect("the state machine answers each command"))),
        Err(RaftError::APIError(ClientWriteError::ForwardToLeader(leader))) => Err(misdirected(leader)),
        // Even an entry that this node has discarded may be committed by another leader.
        Err(error) => Err(unavailable(error)),
    }
}

async fn value(node: State<Node>, Path(key): Path<String>) -> Reply<Option<String>> {
    read_barrier(&node).await?;
    node.state_machine.value(key).await.map(Json).map_err(unavailable)
}

async fn holder(node: State<Node>, Path(name): Path<String>) -> Reply<Option<Holder>> {
    read_barrier(&node).await?;
    let lock = node.state_machine.lock(name).await.map_err(unavailable)?;
    Ok(Json(lock.holder()))
}

/// Waits until a quorum confirms that this node still leads, and until it has applied all that was committed.
async fn read_barrier(node: &Node) -> Result<(), Failure> {
    if node.bug == Some(Bug::ReadWithoutBarrier) && node.raft.is_leader() {
        // Wrong: another node may lead by now, and a new leader may not have applied all older entries.
        return Ok(());
    }

    match node.raft.ensure_linearizable(ReadPolicy::ReadIndex).await {
        Ok(_) => Ok(()),
        Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(leader))) => Err(misdirected(leader)),
        Err(error) => Err(unavailable(error)),
    }
}

async fn replica(node: State<Node>) -> Reply<Replica> {
    node.state_machine.replica().await.map(Json).map_err(unavailable)
}

async fn status(node: State<Node>) -> Json<Status> {
    let metrics = node.raft.metrics();
    let metrics = metrics.borrow_watched();
    Json(Status { id: metrics.id, term: metrics.current_term, leads: metrics.state.is_leader() })
}

async fn snapshot(node: State<Node>) -> Reply<()> {
    node.raft.trigger().snapshot().await.map(Json).map_err(unavailable)
}

fn misdirected(leader: impl Display) -> Failure {
    (StatusCode::MISDIRECTED_REQUEST, leader.to_string())
}

fn unavailable(error: impl Display) -> Failure {
    (StatusCode::SERVICE_UNAVAILABLE, error.to_string())
}
