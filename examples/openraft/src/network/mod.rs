//! The calling end of openraft's RPCs. A call sends a message, and waits for the response with the same id
//! or for its time limit.

mod service;
mod streams;

pub(crate) use service::serve;
pub(crate) use streams::Streams;

use crate::choices::{Appends, Choices, RpcError};
use crate::message::{Message, Request, Response, StreamPosition};
use crate::server::{Handle, Raft};
use crate::types::{LogId, RaftSnapshot, Types, Vote};
use futures_util::future::{BoxFuture, Either, select};
use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable};
use openraft::network::v2::RaftNetworkV2;
use openraft::network::{Backoff, RPCOption, RPCTypes, RaftNetworkFactory, stream_append_sequential};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendResult, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use seaworthy::node::{Host, NodeId, Role, Snapshot};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;

/// The most requests of a pipelined stream that wait for a response.
const WINDOW: usize = 8;

type Reply<T> = Result<T, RPCError<Types>>;

/// The client for one other node.
#[derive(Clone)]
pub(crate) struct Peer {
    server: Handle,
    choices: Choices,
    target: NodeId,
    is_for_heartbeats: bool,
}

/// Forgets a call when it ends, also if openraft drops its future.
struct Call<'a>(&'a Handle, u64);

impl Drop for Call<'_> {
    fn drop(&mut self) {
        self.0.lock().calls.remove(&self.1);
    }
}

impl RaftNetworkFactory<Types> for Handle {
    type Network = Peer;

    async fn new_client(&mut self, target: u16, (): &()) -> Peer {
        Peer::new(self, NodeId(target))
    }

    async fn new_heartbeat_client(&mut self, target: u16, (): &()) -> Peer {
        Peer { is_for_heartbeats: true, ..Peer::new(self, NodeId(target)) }
    }
}

impl Peer {
    pub(crate) fn new(server: &Handle, target: NodeId) -> Self {
        Self { server: server.clone(), choices: server.lock().choices, target, is_for_heartbeats: false }
    }

    fn send(&self, request: Request) -> (Call<'_>, oneshot::Receiver<Response>) {
        let server = &mut *self.server.lock();
        // A pre-vote changes nothing that openraft stores or publishes.
        if matches!(request, Request::PreVote(_)) && server.role == Role::Follower {
            server.report_role(Role::PreCandidate);
        }

        let id = server.next_call();
        let (sender, response) = oneshot::channel();
        server.calls.insert(id, sender);
        server.guards.unanswered.entry(self.target).or_insert(server.now);
        let replicates =
            !self.is_for_heartbeats && matches!(request, Request::Append(..) | Request::Snapshot(..));
        if !(replicates && server.is_deaf_to(self.target)) {
            server.host.send(self.target, Message::Request(id, request));
        }
        (Call(&self.server, id), response)
    }

    async fn call(&self, action: RPCTypes, request: Request, option: RPCOption) -> Reply<Response> {
        let timeout = option.hard_ttl();
        let (_call, response) = self.send(request);
        let error = if self.server.lock().breaks_call() {
            *self.server.lock().draws.pick(&RpcError::ALL)
        } else if let Ok(Ok(response)) = seaworthy_runtime::timeout(timeout, response).await {
            return Ok(response);
        } else {
            self.choices.rpc_error
        };

        Err(match error {
            RpcError::Timeout => {
                Timeout { action, id: self.server.lock().id.0, target: self.target.0, timeout }.into()
            }
            RpcError::Unreachable => {
                self.server.lock().unreachable.insert(self.target);
                Unreachable::from_string("no response").into()
            }
            RpcError::Network => NetworkError::from_string("no response").into(),
        })
    }

    async fn ask_for_vote(&self, request: Request, option: RPCOption) -> Reply<VoteResponse<Types>> {
        match self.call(RPCTypes::Vote, request, option).await? {
            Response::Vote(response) | Response::PreVote { response, .. } => {
                if !response.vote_granted {
                    self.server.lock().on_vote_refused(response.last_log_id);
                }
                Ok(response)
            }
            other => mismatch(&other),
        }
    }

    /// Asks the leader which entry a read must wait for.
    pub(crate) async fn ask_for_read(&self, term: u64, read: u64) -> Option<LogId> {
        let timeout = self.server.lock().lease();
        let (_call, response) = self.send(Request::Read { term, read });
        match seaworthy_runtime::timeout(timeout, response).await.ok()?.ok()? {
            Response::Read { entry, .. } => entry,
            other => mismatch(&other),
        }
    }

    async fn append(&self, request: Request, option: RPCOption) -> Reply<AppendEntriesResponse<Types>> {
        match self.call(RPCTypes::AppendEntries, request, option).await? {
            Response::Append { response, .. } => Ok(response),
            other => mismatch(&other),
        }
    }

    async fn append_in_stream(
        self,
        request: AppendEntriesRequest<Types>,
        position: StreamPosition,
        option: RPCOption,
    ) -> Reply<StreamAppendResult<Types>> {
        let prev = request.prev_log_id;
        let last = last_log_id(&request);
        let response = self.append(Request::Append(request, Some(position)), option).await?;
        Ok(response.into_stream_result(prev, last))
    }
}

pub(crate) fn durable_term(raft: &Raft) -> u64 {
    raft.watch_vote_progress().get().map_or(0, |vote| vote.leader_id.term)
}

fn last_log_id(request: &AppendEntriesRequest<Types>) -> Option<LogId> {
    request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id)
}

fn mismatch(response: &Response) -> ! {
    unreachable!("{response:?} has the id of another kind of call")
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = Arc<Snapshot>;

    async fn append_entries(
        &mut self,
        mut request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Reply<AppendEntriesResponse<Types>> {
        let is_partial = self.choices.appends == Appends::Partial && !request.entries.is_empty();
        if is_partial {
            let mut server = self.server.lock();
            let count = if server.breaks_call() { 0 } else { 1 + server.draws.index(request.entries.len()) };
            request.entries.truncate(count);
        }

        let last = last_log_id(&request);
        let response = self.append(Request::Append(request, None), option).await?;
        if response.is_success() {
            self.server.lock().acknowledgements.add(self.target, last);
        }
        Ok(if is_partial && response.is_success() {
            AppendEntriesResponse::PartialSuccess(last)
        } else {
            response
        })
    }

    fn stream_append<'s, S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Reply<BoxStream<'s, Reply<StreamAppendResult<Types>>>>> {
        if self.server.lock().breaks_call() {
            return Box::pin(async { Err(NetworkError::from_string("no connection").into()) });
        }
        if self.choices.appends != Appends::Pipelined || self.is_for_heartbeats {
            return stream_append_sequential(self, input, option);
        }

        let stream = self.server.lock().next_call();
        let peer = self.clone();
        let calls = input.enumerate().map(move |(seq, request)| {
            self.clone().append_in_stream(request, StreamPosition { stream, seq }, option.clone())
        });
        let results = calls.buffered(WINDOW).inspect(move |result| {
            if let Ok(Ok(last)) = result {
                peer.server.lock().acknowledgements.add(peer.target, *last);
            }
        });
        Box::pin(std::future::ready(Ok(results.boxed())))
    }

    async fn vote(&mut self, request: VoteRequest<Types>, option: RPCOption) -> Reply<VoteResponse<Types>> {
        self.ask_for_vote(Request::Vote(request), option).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Reply<VoteResponse<Types>> {
        self.ask_for_vote(Request::PreVote(request), option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: RaftSnapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let call = self.call(RPCTypes::InstallSnapshot, Request::Snapshot(vote, Box::new(snapshot)), option);
        match select(pin!(cancel), pin!(call)).await {
            Either::Left((closed, _)) => Err(closed.into()),
            Either::Right((response, _)) => match response? {
                Response::Snapshot { vote, .. } => Ok(SnapshotResponse { vote }),
                other => mismatch(&other),
            },
        }
    }

    // openraft only logs the response, so there is none.
    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> Reply<TransferLeaderResponse<Types>> {
        self.server.lock().on_transfer();
        let durable = self.server.lock().give_up_restore();
        if let Some(durable) = durable {
            _ = durable.await;
        }
        self.send(Request::Transfer(request));
        Ok(Ok(()))
    }

    fn backoff(&self) -> Option<Backoff> {
        let delays = [0, 5, 20].map(Duration::from_millis);
        self.choices.has_own_backoff.then(|| Backoff::new(delays.into_iter().cycle()))
    }
}
