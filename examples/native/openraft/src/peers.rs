//! Both ends of the calls between nodes. Each is a POST with JSON in both directions.

use crate::Raft;
use crate::types::{Snapshot, SnapshotMeta, Types, Vote};
use anyhow::ensure;
use axum::body::{Body, to_bytes};
use axum::extract::{DefaultBodyLimit, State};
use axum::http::{Request, StatusCode, header};
use axum::routing::post;
use axum::{Json, Router};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, StreamAppendResult, VoteRequest, VoteResponse,
};
use openraft::{BasicNode, RaftNetworkFactory, RaftNetworkV2};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::fmt::Display;
use std::time::Duration;

/// The shortest time limit of a call. openraft suggests one heartbeat, which a slow disk would always miss.
const TIMEOUT_MIN: Duration = Duration::from_secs(1);

#[derive(Serialize, Deserialize)]
struct SnapshotRequest {
    vote: Vote,
    meta: SnapshotMeta,
    state: openraft_store::State,
}

/// The pool of connections to other nodes.
pub(crate) struct Network(Client<HttpConnector, Body>);

impl Network {
    pub(crate) fn new() -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        connector.set_connect_timeout(Some(TIMEOUT_MIN));
        Self(Client::builder(TokioExecutor::new()).build(connector))
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, _: u64, node: &BasicNode) -> Peer {
        Peer { client: self.0.clone(), address: node.addr.clone() }
    }
}

/// Calls one other node.
pub(crate) struct Peer {
    client: Client<HttpConnector, Body>,
    address: String,
}

impl Peer {
    /// Makes a call within its time limit. After `Unreachable`, openraft backs off and tries again.
    async fn call<Response: DeserializeOwned>(
        &self,
        name: &str,
        request: impl Serialize,
        option: RPCOption,
    ) -> Result<Response, Unreachable<Types>> {
        let limit = option.soft_ttl().max(TIMEOUT_MIN);
        let result = tokio::time::timeout(limit, self.post(name, request)).await;
        let result = result.unwrap_or_else(|elapsed| Err(elapsed.into()));
        result.map_err(|error| Unreachable::from_string(format!("{name} to {}: {error:#}", self.address)))
    }

    async fn post<Response: DeserializeOwned>(
        &self,
        name: &str,
        request: impl Serialize,
    ) -> anyhow::Result<Response> {
        let request = Request::post(format!("http://{}/raft/{name}", self.address))
            .header(header::CONTENT_TYPE, "application/json")
            .body(Body::from(serde_json::to_vec(&request)?))?;

        let (head, body) = self.client.request(request).await?.into_parts();
        let body = to_bytes(Body::new(body), usize::MAX).await?;
        ensure!(head.status.is_success(), "{}: {}", head.status, String::from_utf8_lossy(&body));
        Ok(serde_json::from_slice(&body)?)
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = openraft_store::State;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        let result: StreamAppendResult<Types> = self.call("append", request, option).await?;
        Ok(result.map_err(Into::into))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.call("vote", request, option).await?)
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.call("pre-vote", request, option).await?)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let request = SnapshotRequest { vote, meta: snapshot.meta, state: snapshot.snapshot };
        tokio::select! {
            closed = cancel => Err(closed.into()),
            response = self.call("snapshot", request, option) => Ok(response?),
        }
    }
}

type Reply<T> = Result<Json<T>, (StatusCode, String)>;

/// Returns the routes that answer the calls of [`Peer`].
pub(crate) fn routes(raft: Raft) -> Router {
    Router::new()
        .route("/raft/append", post(append))
        .route("/raft/vote", post(vote))
        .route("/raft/pre-vote", post(pre_vote))
        .route("/raft/snapshot", post(install_snapshot))
        // A snapshot is one request, of any size.
        .layer(DefaultBodyLimit::disable())
        .with_state(raft)
}

async fn append(
    raft: State<Raft>,
    Json(request): Json<AppendEntriesRequest<Types>>,
) -> Reply<StreamAppendResult<Types>> {
    // `StreamAppendResult` is the form of the result that can be serialized.
    reply(raft.append_entries(request).await.map(|result| result.map_err(Into::into)))
}

async fn vote(raft: State<Raft>, Json(request): Json<VoteRequest<Types>>) -> Reply<VoteResponse<Types>> {
    reply(raft.vote(request).await)
}

async fn pre_vote(raft: State<Raft>, Json(request): Json<VoteRequest<Types>>) -> Reply<VoteResponse<Types>> {
    reply(raft.pre_vote(request).await)
}

async fn install_snapshot(
    raft: State<Raft>,
    Json(request): Json<SnapshotRequest>,
) -> Reply<SnapshotResponse<Types>> {
    let snapshot = Snapshot { meta: request.meta, snapshot: request.state };
    reply(raft.install_full_snapshot(request.vote, snapshot).await)
}

fn reply<T>(result: Result<T, impl Display>) -> Reply<T> {
    result.map(Json).map_err(|error| (StatusCode::SERVICE_UNAVAILABLE, error.to_string()))
}
