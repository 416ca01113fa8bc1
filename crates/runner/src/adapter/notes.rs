//! Converts the types of the Raft node to the types of records.

use super::AnyProcess;
use raft_node::{Configuration, Entry, EntryKind, Event, NodeId, RoleKind};
use seaworthy_record::record::{Effect, Hash64, Members, Note, ReadKind, Refusal, Role};
use sim_core::{Effects, ProcessId, Reply};

/// Returns the process of a node.
pub const fn process(node: NodeId) -> ProcessId {
    ProcessId(node.0)
}

/// Returns the node id of a process.
#[must_use]
pub const fn node_id(process: ProcessId) -> NodeId {
    NodeId(process.0)
}

/// Converts a configuration to the type that records use.
#[must_use]
pub fn members(membership: &Configuration) -> Members {
    let list = |ids: &[NodeId]| ids.iter().copied().map(process).collect();
    Members {
        voters: list(membership.voters()),
        outgoing: list(membership.outgoing()),
        learners: list(membership.learners()),
        learners_next: list(membership.learners_next()),
    }
}

/// Returns the hash of a configuration in a log.
#[cold]
#[inline(never)]
pub(super) fn change_hash(membership: &Configuration) -> Hash64 {
    let mut bytes = Vec::with_capacity(membership.encoded_len());
    membership.encode(&mut bytes);
    Hash64::of_command(&bytes)
}

/// Returns the hash of the contents of an entry.
#[inline(always)]
#[must_use]
pub fn command_hash(entry: &Entry) -> Hash64 {
    match &entry.kind {
        EntryKind::Noop => Hash64::NOOP,
        EntryKind::Command(payload) => Hash64::of_command(payload.as_slice()),
        EntryKind::Change(membership) => change_hash(membership),
    }
}

/// Records a rare note. Out of line, to keep the hot code small.
#[inline(never)]
pub(super) fn rare(fx: &mut Effects<'_, AnyProcess>, note: Note) {
    fx.note(note);
}

#[inline]
pub(super) fn event(event: &Event, fx: &mut Effects<'_, AnyProcess>) {
    if let Event::Appended { first, entries } = event {
        for (index, entry) in (first.0..).zip(entries.as_slice()) {
            fx.note(Note::Append { index, term: entry.term.0, command: command_hash(entry) });
        }
    } else if let Event::Committed(index) = event {
        fx.note(Note::Commit { index: index.0 });
    } else {
        rare_event(event, fx);
    }
}

#[cold]
fn rare_event(event: &Event, fx: &mut Effects<'_, AnyProcess>) {
    match event {
        Event::Appended { .. } | Event::Committed(_) => {}
        Event::Role { role, term } => {
            let role = match role {
                RoleKind::Follower => Role::Follower,
                RoleKind::PreCandidate => Role::PreCandidate,
                RoleKind::Candidate => Role::Candidate,
                RoleKind::Leader => Role::Leader,
            };
            rare(fx, Note::Role { role, term: term.0 });
        }
        Event::Term(term) => rare(fx, Note::Term { term: term.0 }),
        Event::Vote { term, candidate } => {
            rare(fx, Note::Vote { term: term.0, candidate: process(*candidate) });
        }

        Event::Truncated { from } => rare(fx, Note::Truncate { from: from.0 }),
        Event::Membership { index, membership } => {
            rare(fx, Note::Members { index: index.0, members: Box::new(members(membership)) });
        }
        Event::Compacted { base } => rare(fx, Note::Compacted { base: base.0 }),
        // `server.rs` records snapshots, since it knows the contents.
        Event::SnapshotTaken { .. } | Event::SnapshotInstalled { .. } => {}
    }
}

pub(super) fn refusal(reason: raft_node::Refusal) -> (Option<ProcessId>, Refusal) {
    match reason {
        raft_node::Refusal::NotLeader { leader } => (leader.map(process), Refusal::NotLeader),
        raft_node::Refusal::Transferring => (None, Refusal::Transferring),
        raft_node::Refusal::TooMuchUncommitted => (None, Refusal::TooMuchUncommitted),
        raft_node::Refusal::TooMuchUnapplied => (None, Refusal::TooMuchUnapplied),
        raft_node::Refusal::Busy => (None, Refusal::Busy),
        raft_node::Refusal::ChangePending => (None, Refusal::ChangePending),
        raft_node::Refusal::NoCommitInTerm => (None, Refusal::NoCommitInTerm),
        raft_node::Refusal::BadChange(_) => (None, Refusal::BadChange),
        raft_node::Refusal::NotAVoter(_)
        | raft_node::Refusal::NotAMember(_)
        | raft_node::Refusal::NoSuccessor
        | raft_node::Refusal::NoSnapshot => (None, Refusal::Impossible),
    }
}

/// Converts the kind of a read to the type of records.
pub const fn read_kind(kind: seaworthy_kv::ReadKind) -> ReadKind {
    match kind {
        seaworthy_kv::ReadKind::Log => ReadKind::Log,
        seaworthy_kv::ReadKind::ReadIndex => ReadKind::ReadIndex,
        seaworthy_kv::ReadKind::Lease => ReadKind::Lease,
        seaworthy_kv::ReadKind::Follower => ReadKind::Follower,
        seaworthy_kv::ReadKind::Local => ReadKind::Local,
    }
}

/// Converts the effect of a command to the type of records.
pub const fn effect(effect: seaworthy_kv::Effect) -> Effect {
    match effect {
        // Opening a session twice is allowed: the client uses the first one, and the other expires.
        seaworthy_kv::Effect::Opaque | seaworthy_kv::Effect::Opened { .. } => Effect::Carried,
        seaworthy_kv::Effect::Executed { .. } => Effect::Done,
        seaworthy_kv::Effect::Duplicate { .. } => Effect::Repeated,
        seaworthy_kv::Effect::Stale { .. } | seaworthy_kv::Effect::Expired { .. } => Effect::Ignored,
    }
}

/// Records an answer. It is the reply to the request that is being handled, if that still needs one.
#[inline]
pub fn answer(fx: &mut Effects<'_, AnyProcess>, note: Note) {
    if let Some(request) = fx.take_request() {
        fx.reply(request, Reply::Answer(&note));
    }
    fx.note(note);
}
