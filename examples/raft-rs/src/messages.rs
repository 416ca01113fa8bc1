//! Describes the crate's messages in the terms of the Raft paper.

use crate::context::Context;
use raft::eraftpb::{Message, MessageType};
use seaworthy::node::MessageFacts;

pub fn saturated(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

/// Whether a vote request belongs to a leadership transfer.
pub fn is_transfer(message: &Message) -> bool {
    message.context == raft::CAMPAIGN_TRANSFER
}

pub fn describe(message: &Message) -> MessageFacts {
    let Message { term, index, log_term, commit, reject, ref entries, .. } = *message;
    let read = || Context::decode(&entries[0].data).number;
    match message.msg_type() {
        MessageType::MsgAppend | MessageType::MsgHeartbeat => MessageFacts::AppendEntries {
            term,
            prev_index: index,
            prev_term: log_term,
            entries: saturated(entries.len()),
            commit,
        },
        MessageType::MsgAppendResponse if reject => MessageFacts::AppendEntriesRefused {
            term,
            prev_index: index,
            conflict_index: message.reject_hint,
            conflict_term: (log_term > 0).then_some(log_term),
        },
        MessageType::MsgAppendResponse | MessageType::MsgHeartbeatResponse => {
            MessageFacts::AppendEntriesAccepted { term, match_index: index }
        }
        MessageType::MsgRequestVote => MessageFacts::RequestVote {
            term,
            last_index: index,
            last_term: log_term,
            transfer: is_transfer(message),
        },
        MessageType::MsgRequestVoteResponse => MessageFacts::RequestVoteResponse { term, granted: !reject },
        MessageType::MsgRequestPreVote => {
            MessageFacts::PreVote { term, last_index: index, last_term: log_term }
        }
        MessageType::MsgRequestPreVoteResponse => MessageFacts::PreVoteResponse { term, granted: !reject },
        MessageType::MsgSnapshot => MessageFacts::InstallSnapshot {
            term,
            index: message.get_snapshot().get_metadata().index,
            offset: 0,
            bytes: saturated(message.get_snapshot().data.len()),
            done: true,
        },
        MessageType::MsgTimeoutNow => MessageFacts::TimeoutNow { term },
        MessageType::MsgReadIndex => MessageFacts::ReadIndex { term, read: read() },
        MessageType::MsgReadIndexResp => {
            MessageFacts::ReadIndexResponse { term, read: read(), index: Some(index) }
        }
        MessageType::MsgPropose => MessageFacts::Forward { term, bytes: saturated(entries[0].data.len()) },
        MessageType::MsgTransferLeader => MessageFacts::other("TransferLeader", term),
        local => unreachable!("{local:?} does not leave a node"),
    }
}
