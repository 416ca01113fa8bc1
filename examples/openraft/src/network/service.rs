//! The serving end of the RPCs.

use crate::message::{Message, Request, Response, span};
use crate::network::durable_term;
use crate::server::{Handle, Raft};
use crate::types::{RaftSnapshot, Types, Vote, position};
use openraft::ReadPolicy;
use openraft::raft::AppendEntriesRequest;
use seaworthy::node::{Host, LogIndex, NodeId};
use std::sync::Arc;

/// Hands a request to openraft. Returns the response, if there is one.
pub(crate) async fn serve(raft: &Raft, server: &Handle, request: Request) -> Option<Response> {
    let term = request.describe().term();

    match request {
        Request::Vote(request) if !request.leadership_transfer && server.lock().has_forgotten_lease() => None,
        Request::Vote(request) => raft.vote(request).await.ok().map(Response::Vote),
        Request::PreVote(request) => {
            Some(Response::PreVote { term, response: raft.pre_vote(request).await.ok()? })
        }
        Request::Append(request, _) => append(raft, server, request).await,
        Request::Snapshot(vote, snapshot) => install(raft, server, vote, *snapshot).await,
        Request::Transfer(request) => {
            _ = raft.handle_transfer_leader(request).await;
            None
        }

        Request::Read { read, .. } => {
            server.recover(raft).await?;
            // The checks allow only a committed index in the response.
            let entry = raft.ensure_linearizable(ReadPolicy::ReadIndex).await.ok().map(|read| *read.log_id());
            let term = entry.map_or_else(|| durable_term(raft), |entry| entry.leader_id.term);
            Some(Response::Read { term, read, entry })
        }
        Request::Blank { .. } => {
            _ = raft.write_blank().await;
            None
        }
    }
}

async fn append(raft: &Raft, server: &Handle, request: AppendEntriesRequest<Types>) -> Option<Response> {
    let term = request.vote.leader_id.term;
    let leader = NodeId(request.vote.leader_id.voted_for);
    let commit = LogIndex(position(request.leader_commit).0);
    let (prev_index, last_index) = span(&request);
    server.lock().on_leader_contact(term);
    let response = raft.append_entries(request).await.ok()?;

    let mut server = server.lock();
    if response.is_success() && last_index == commit.0 && server.needs_new_entry(commit) {
        server.host.send(leader, Message::Request(0, Request::Blank { term }));
    }
    Some(Response::Append { term, prev_index, last_index, response })
}

async fn install(raft: &Raft, server: &Handle, vote: Vote, snapshot: RaftSnapshot) -> Option<Response> {
    let term = vote.leader_id.term;
    let content = Arc::clone(&snapshot.snapshot);
    server.lock().on_leader_contact(term);
    let vote = raft.install_full_snapshot(vote, snapshot).await.ok()?.vote;

    if server.lock().confirms_from_log(&content) {
        let durable = server.lock().await_writes();
        durable.await.ok()?;
    }
    Some(Response::Snapshot { term, index: content.index.0, bytes: content.data.len() as u64, vote })
}
