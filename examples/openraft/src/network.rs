//! Both ends of openraft's RPCs. A call sends a message, and waits for the response with the same id or for
//! its time limit.

use crate::message::{Message, Request, Response, span};
use crate::server::{Handle, Raft};
use crate::types::{RaftSnapshot, Types, Vote, raft_snapshot};
use futures_util::future::{Either, select};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Timeout};
use openraft::network::v2::RaftNetworkV2;
use openraft::network::{RPCOption, RPCTypes, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use seaworthy::node::{Host, NodeId, Role, Snapshot};
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::oneshot;

type Reply<T> = Result<T, RPCError<Types>>;

/// The client for one other node.
pub(crate) struct Peer {
    server: Handle,
    target: u16,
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
        Peer { server: self.clone(), target }
    }
}

impl Peer {
    fn send(&self, request: Request) -> (Call<'_>, oneshot::Receiver<Response>) {
        let mut server = self.server.lock();
        // A pre-vote changes nothing that openraft stores or publishes.
        if matches!(request, Request::PreVote(_)) && server.role == Role::Follower {
            server.report_role(Role::PreCandidate);
        }
        let id = server.last_call.wrapping_add(1);
        let (sender, response) = oneshot::channel();
        server.last_call = id;
        server.calls.insert(id, sender);
        server.host.send(NodeId(self.target), Message::Request(id, request));
        (Call(&self.server, id), response)
    }

    async fn call(
        &self,
        action: RPCTypes,
        request: Request,
        option: RPCOption,
    ) -> Result<Response, Timeout<Types>> {
        let (_call, response) = self.send(request);
        let timeout = option.hard_ttl();
        let response = seaworthy_runtime::timeout(timeout, response).await.ok().and_then(Result::ok);
        response.ok_or_else(|| Timeout { action, id: self.server.lock().id.0, target: self.target, timeout })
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
}

fn mismatch(response: &Response) -> ! {
    unreachable!("{response:?} has the id of another kind of call")
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = Arc<Snapshot>;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Reply<AppendEntriesResponse<Types>> {
        match self.call(RPCTypes::AppendEntries, Request::Append(request), option).await? {
            Response::Append { response, .. } => Ok(response),
            other => mismatch(&other),
        }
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
        let call = self.call(RPCTypes::InstallSnapshot, Request::Snapshot(vote, snapshot.snapshot), option);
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
        self.send(Request::Transfer(request));
        Ok(Ok(()))
    }
}

/// Hands a request to openraft. Returns the response, if there is one.
pub(crate) async fn serve(raft: &Raft, server: &Handle, request: Request) -> Option<Response> {
    let term = request.describe().term();

    Some(match request {
        Request::Vote(request) => Response::Vote(raft.vote(request).await.ok()?),
        Request::PreVote(request) => Response::PreVote { term, response: raft.pre_vote(request).await.ok()? },
        Request::Append(request) => {
            server.lock().on_leader_contact(term);
            let (prev_index, last_index) = span(&request);
            Response::Append {
                term,
                prev_index,
                last_index,
                response: raft.append_entries(request).await.ok()?,
            }
        }
        Request::Snapshot(vote, snapshot) => {
            server.lock().on_leader_contact(term);
            let index = snapshot.index.0;
            let bytes = snapshot.data.len() as u64;
            let vote = raft.install_full_snapshot(vote, raft_snapshot(snapshot)).await.ok()?.vote;
            Response::Snapshot { term, index, bytes, vote }
        }
        Request::Transfer(request) => {
            _ = raft.handle_transfer_leader(request).await;
            return None;
        }
    })
}
