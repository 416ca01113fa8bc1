//! openraft's RPCs as messages, and their description in the terms of the Raft paper.

use crate::types::{LogId, RaftSnapshot, Types, Vote, position};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, TransferLeaderRequest, VoteRequest, VoteResponse,
};
use seaworthy::node::MessageFacts;
use std::time::Duration;

/// A request or a response, with the id of its call. A response also has the length of its sender's leases.
#[derive(Clone, Debug)]
pub(crate) enum Message {
    Request(u64, Request),
    Response { call: u64, response: Response, lease: Duration },
}

#[derive(Clone, Debug)]
pub(crate) enum Request {
    Vote(VoteRequest<Types>),
    PreVote(VoteRequest<Types>),
    Append(AppendEntriesRequest<Types>, Option<StreamPosition>),
    Snapshot(Vote, Box<RaftSnapshot>),
    Transfer(TransferLeaderRequest<Types>),
    /// A follower asks which entry a read must wait for.
    Read {
        term: u64,
        read: u64,
    },
    /// A follower asks for an empty entry.
    Blank {
        term: u64,
    },
}

/// Where a pipelined request belongs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StreamPosition {
    pub(crate) stream: u64,
    pub(crate) seq: usize,
}

/// openraft's responses have a meaning only together with their request. The numbers repeat the request for
/// the checks.
#[derive(Clone, Debug)]
pub(crate) enum Response {
    Vote(VoteResponse<Types>),
    PreVote { term: u64, response: VoteResponse<Types> },
    Append { term: u64, prev_index: u64, last_index: u64, response: AppendEntriesResponse<Types> },
    Snapshot { term: u64, index: u64, bytes: u64, vote: Vote },
    Read { term: u64, read: u64, entry: Option<LogId> },
}

/// Returns the index before the entries of a request, and that of the last one.
pub(crate) fn span(request: &AppendEntriesRequest<Types>) -> (u64, u64) {
    let prev_index = position(request.prev_log_id).0;
    (prev_index, request.entries.last().map_or(prev_index, |entry| entry.log_id.index))
}

impl Request {
    pub(crate) fn describe(&self) -> MessageFacts {
        match self {
            Self::Vote(VoteRequest { vote, last_log_id, leadership_transfer }) => {
                let (last_index, last_term) = position(*last_log_id);
                MessageFacts::RequestVote {
                    term: vote.leader_id.term,
                    last_index,
                    last_term,
                    transfer: *leadership_transfer,
                }
            }
            Self::PreVote(VoteRequest { vote, last_log_id, .. }) => {
                let (last_index, last_term) = position(*last_log_id);
                MessageFacts::PreVote { term: vote.leader_id.term, last_index, last_term }
            }

            Self::Append(request, _) => {
                let (prev_index, last_index) = span(request);
                MessageFacts::AppendEntries {
                    term: request.vote.leader_id.term,
                    prev_index,
                    prev_term: position(request.prev_log_id).1,
                    entries: (last_index - prev_index) as u32,
                    commit: position(request.leader_commit).0,
                }
            }
            Self::Snapshot(vote, snapshot) => MessageFacts::InstallSnapshot {
                term: vote.leader_id.term,
                index: snapshot.snapshot.index.0,
                offset: 0,
                bytes: snapshot.snapshot.data.len() as u32,
                done: true,
            },

            &Self::Read { term, read } => MessageFacts::ReadIndex { term, read },
            &Self::Blank { term } => MessageFacts::Forward { term, bytes: 0 },
            Self::Transfer(request) => {
                MessageFacts::TimeoutNow { term: request.from_leader().leader_id.term }
            }
        }
    }
}

impl Response {
    pub(crate) fn describe(&self) -> MessageFacts {
        match *self {
            Self::Vote(VoteResponse { vote, vote_granted: granted, .. }) => {
                MessageFacts::RequestVoteResponse { term: vote.leader_id.term, granted }
            }
            Self::PreVote { term, response: VoteResponse { vote, vote_granted: granted, .. } } => {
                MessageFacts::PreVoteResponse {
                    term: if granted { term } else { vote.leader_id.term },
                    granted,
                }
            }
            Self::Append { term, prev_index, last_index, ref response } => {
                let accepted = |match_index| MessageFacts::AppendEntriesAccepted { term, match_index };
                let refused = |term| MessageFacts::AppendEntriesRefused {
                    term,
                    prev_index,
                    conflict_index: prev_index,
                    conflict_term: None,
                };
                match response {
                    AppendEntriesResponse::Success => accepted(last_index),
                    AppendEntriesResponse::PartialSuccess(last) => accepted(position(*last).0),
                    AppendEntriesResponse::Conflict => refused(term),
                    AppendEntriesResponse::HigherVote(vote) => refused(vote.leader_id.term),
                }
            }

            Self::Read { term, read, entry } => {
                MessageFacts::ReadIndexResponse { term, read, index: entry.map(|entry| entry.index) }
            }
            // The leader takes every response without a higher vote as a confirmation.
            Self::Snapshot { term, index, bytes, vote } => MessageFacts::InstallSnapshotResponse {
                term: vote.leader_id.term,
                index,
                received: bytes,
                installed: vote.leader_id.term == term,
            },
        }
    }
}
