//! The HTTP interface for clients. Bodies are JSON, except those of errors.
//!
//! | request | response |
//! |---|---|
//! | `POST /write` with a [`Command`] | the value that the key had before, or `null` |
//! | `GET /keys/KEY` | the value, or `null`; linearizable |
//! | `GET /node/keys` | all keys and values of this node, which may be behind |
//! | `GET /node/leads` | whether this node believes that it leads |
//! | `POST /node/snapshot` | `null`; starts a snapshot, after which the node purges its log |
//!
//! Only the leader serves the first two. The status 421 says that a write has had no effect. After 503 its
//! outcome is unknown.

use crate::Raft;
use crate::storage::StateMachine;
use crate::types::{Command, Pairs};
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use axum::{Json, Router};
use openraft::ReadPolicy;
use openraft::errors::{ClientWriteError, LinearizableReadError, RaftError};
use std::fmt::Display;

/// Keeps a batch of entries small enough for the time limit of a call between nodes.
const COMMAND_BYTES_MAX: usize = 64 * 1024;

#[derive(Clone)]
struct Node {
    raft: Raft,
    state_machine: StateMachine,
}

type Failure = (StatusCode, String);

pub(crate) fn routes(raft: Raft, state_machine: StateMachine) -> Router {
    Router::new()
        .route("/write", post(write))
        .route("/keys/{key}", get(read))
        .route("/node/keys", get(own_pairs))
        .route("/node/leads", get(leads))
        .route("/node/snapshot", post(snapshot))
        .layer(DefaultBodyLimit::max(COMMAND_BYTES_MAX))
        .with_state(Node { raft, state_machine })
}

async fn write(node: State<Node>, Json(command): Json<Command>) -> Result<Json<Option<String>>, Failure> {
    match node.raft.client_write(command).await {
        Ok(response) => Ok(Json(response.data)),
        Err(RaftError::APIError(ClientWriteError::ForwardToLeader(leader))) => Err(misdirected(leader)),
        // Even an entry that this node has discarded may be committed by another leader.
        Err(error) => Err(unavailable(error)),
    }
}

async fn read(node: State<Node>, Path(key): Path<String>) -> Result<Json<Option<String>>, Failure> {
    // The barrier: a quorum confirms that this node still leads, and it applies all that was committed.
    match node.raft.ensure_linearizable(ReadPolicy::ReadIndex).await {
        Ok(_) => node.state_machine.get(key).await.map(Json).map_err(unavailable),
        Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(leader))) => Err(misdirected(leader)),
        Err(error) => Err(unavailable(error)),
    }
}

async fn own_pairs(node: State<Node>) -> Result<Json<Pairs>, Failure> {
    node.state_machine.pairs().await.map(Json).map_err(unavailable)
}

async fn leads(node: State<Node>) -> Json<bool> {
    Json(node.raft.is_leader())
}

async fn snapshot(node: State<Node>) -> Result<Json<()>, Failure> {
    node.raft.trigger().snapshot().await.map(Json).map_err(unavailable)
}

fn misdirected(leader: impl Display) -> Failure {
    (StatusCode::MISDIRECTED_REQUEST, leader.to_string())
}

fn unavailable(error: impl Display) -> Failure {
    (StatusCode::SERVICE_UNAVAILABLE, error.to_string())
}
