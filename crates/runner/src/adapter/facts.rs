//! Describes messages for the record.

use super::{Answered, Message};
use raft_node::{Message as Raft, MessageKind};
use seaworthy_kv::{Answer, Body};
use seaworthy_node::{Builtin, Envelope, Node};
use seaworthy_record::record::{MessageFacts, Reply};
use sim_core::{Label, ProcessId};

/// The size of a client request without the command: ids and lengths.
const CLIENT_OVERHEAD_BYTES: u32 = 24;

/// The size of a read without those.
const READ_BYTES: u32 = 5;

/// The numbers of the kinds of message between a client and a node. They follow those of [`kind`].
const CLIENT_REQUEST: u8 = 12;
const CLIENT_REPLY: u8 = 13;

/// The frequent messages first, as `if`s, here and below: they predict better than a full jump table.
#[inline(always)]
pub(super) fn label(message: &Message) -> Label {
    if let Message::Raft(append @ Raft::AppendEntries { term, .. }) = message {
        Label { kind: kind(MessageKind::AppendEntries), epoch: term.0, bytes: append.bytes() }
    } else if let Message::Raft(answer @ Raft::AppendEntriesResponse { term, .. }) = message {
        Label { kind: kind(MessageKind::AppendEntriesResponse), epoch: term.0, bytes: answer.bytes() }
    } else {
        rare_label(message)
    }
}

/// Returns the number of a kind of message between nodes.
#[inline]
const fn kind(kind: MessageKind) -> u8 {
    match kind {
        MessageKind::RequestVote => 0,
        MessageKind::RequestVoteResponse => 1,
        MessageKind::AppendEntries => 2,
        MessageKind::AppendEntriesResponse => 3,
        MessageKind::PreVote => 4,
        MessageKind::PreVoteResponse => 5,
        MessageKind::InstallSnapshot => 6,
        MessageKind::InstallSnapshotResponse => 7,
        MessageKind::TimeoutNow => 8,
        MessageKind::ReadIndex => 9,
        MessageKind::ReadIndexResponse => 10,
        MessageKind::Forward => 11,
    }
}

#[inline(never)]
fn rare_label(message: &Message) -> Label {
    match message {
        Message::Raft(message) => {
            Label { kind: kind(message.kind()), epoch: message.term().0, bytes: message.bytes() }
        }
        Message::Guest(Envelope { facts, bytes, .. }) => {
            Label { kind: facts.kind(), epoch: facts.term(), bytes: *bytes }
        }
        Message::Program(packet) => {
            Label { kind: packet.facts().kind(), epoch: packet.facts().term(), bytes: packet.size() }
        }
        Message::Segment(segment) => segment.label,
        Message::Asked(request) => {
            let bytes = match &request.body {
                Body::Log(command) => u32::try_from(command.encode().len()).unwrap_or(u32::MAX),
                Body::Read { .. } => READ_BYTES,
                Body::Query { query, .. } => u32::try_from(query.len()).unwrap_or(u32::MAX),
            };
            Label {
                kind: CLIENT_REQUEST,
                epoch: request.id.request,
                bytes: bytes.saturating_add(CLIENT_OVERHEAD_BYTES),
            }
        }
        Message::Answered(answered) => {
            Label { kind: CLIENT_REPLY, epoch: answered.id.request, bytes: CLIENT_OVERHEAD_BYTES }
        }
    }
}

#[inline(always)]
pub(super) fn facts(message: &Message) -> MessageFacts {
    if let Message::Raft(message) = message { Builtin::describe(message) } else { rare_facts(message) }
}

#[inline(never)]
fn rare_facts(message: &Message) -> MessageFacts {
    match message {
        Message::Raft(message) => Builtin::describe(message),
        Message::Guest(envelope) => envelope.facts,
        Message::Program(packet) => packet.facts(),
        Message::Segment(segment) => segment.facts,
        Message::Asked(request) => MessageFacts::ClientRequest {
            number: request.id.request,
            read: matches!(request.body, Body::Read { .. } | Body::Query { .. }),
        },
        Message::Answered(answered) => {
            let Answered { id, answer, index } = &**answered;
            let reply = match answer {
                Answer::Done(_) | Answer::Read { .. } => Reply::Done(*index),
                Answer::NotLeader { hint } => Reply::NotLeader(hint.map(ProcessId)),
                Answer::Unavailable => Reply::Unavailable,
                Answer::SessionExpired => Reply::SessionExpired,
            };
            MessageFacts::ClientReply { number: id.request, reply }
        }
    }
}
