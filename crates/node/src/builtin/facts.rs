//! Describes the messages of the built-in node.

use crate::MessageFacts;
use raft_node::{AppendResult, Message};

/// The frequent messages first, as `if`s: they predict better than a jump table over all kinds.
#[inline(always)]
pub(super) fn facts(message: &Message) -> MessageFacts {
    if let Message::AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit, round: _ } =
        message
    {
        MessageFacts::AppendEntries {
            term: term.0,
            prev_index: prev_log_index.0,
            prev_term: prev_log_term.0,
            entries: u32::try_from(entries.len()).unwrap_or(u32::MAX),
            commit: leader_commit.0,
        }
    } else if let Message::AppendEntriesResponse { term, result, round: _, holds: _ } = message {
        answer(term.0, *result)
    } else {
        rare_facts(message)
    }
}

#[inline]
const fn answer(term: u64, result: AppendResult) -> MessageFacts {
    match result {
        AppendResult::Accepted { match_index } => {
            MessageFacts::AppendEntriesAccepted { term, match_index: match_index.0 }
        }
        AppendResult::Rejected { prev_log_index, conflict } => MessageFacts::AppendEntriesRefused {
            term,
            prev_index: prev_log_index.0,
            conflict_index: conflict.index.0,
            conflict_term: match conflict.term {
                Some(term) => Some(term.0),
                None => None,
            },
        },
    }
}

#[inline(never)]
fn rare_facts(message: &Message) -> MessageFacts {
    match message {
        Message::AppendEntries { .. } | Message::AppendEntriesResponse { .. } => {
            unreachable!("`facts` handles the frequent messages")
        }
        Message::RequestVote { term, last_log_index, last_log_term, forced, priority: _ } => {
            MessageFacts::RequestVote {
                term: term.0,
                last_index: last_log_index.0,
                last_term: last_log_term.0,
                transfer: *forced,
            }
        }
        Message::RequestVoteResponse { term, granted } => {
            MessageFacts::RequestVoteResponse { term: term.0, granted: *granted }
        }
        Message::PreVote { term, last_log_index, last_log_term, priority: _ } => {
            MessageFacts::PreVote { term: term.0, last_index: last_log_index.0, last_term: last_log_term.0 }
        }
        Message::PreVoteResponse { term, granted } => {
            MessageFacts::PreVoteResponse { term: term.0, granted: *granted }
        }
        Message::InstallSnapshot { term, meta, offset, total, chunk, round: _ } => {
            MessageFacts::InstallSnapshot {
                term: term.0,
                index: meta.index.0,
                offset: *offset,
                bytes: u32::try_from(chunk.len()).unwrap_or(u32::MAX),
                done: offset.saturating_add(chunk.len() as u64) >= *total,
            }
        }
        Message::InstallSnapshotResponse { term, index, received, done, round: _ } => {
            MessageFacts::InstallSnapshotResponse {
                term: term.0,
                index: index.0,
                received: *received,
                installed: *done,
            }
        }
        Message::TimeoutNow { term } => MessageFacts::TimeoutNow { term: term.0 },
        Message::ReadIndex { term, id } => MessageFacts::ReadIndex { term: term.0, read: id.0 },
        Message::ReadIndexResponse { term, id, index } => {
            MessageFacts::ReadIndexResponse { term: term.0, read: id.0, index: index.map(|index| index.0) }
        }
        Message::Forward { term, payload } => {
            MessageFacts::Forward { term: term.0, bytes: u32::try_from(payload.len()).unwrap_or(u32::MAX) }
        }
    }
}
