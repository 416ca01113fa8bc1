//! What a process notes about itself, when it happens.

use crate::raft::{Effect, Hash64, Members, ReadKind, Refusal, Role, SnapshotFacts};
use crate::record::{Call, ClientNote, Directive, ProgramNote, Return};
use crate::violation::BrokenRule;
use serde::{Deserialize, Serialize};
use sim_core::{Digest, Encode, ProcessId, WriteId};

/// A note of a process about itself, written when it happens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Note {
    /// The node has started with this state from its disk.
    /// Follows `Booted` and the optional notes `Mending` and `RecoveredBase`.
    Recovered {
        /// The term.
        term: u64,
        /// The vote in that term.
        vote: Option<ProcessId>,
        /// The last index of its log.
        last_index: u64,
        /// The hash of the log up to there (see [`Hash64::then`]; 0 for an empty log).
        last_hash: Hash64,
        /// The snapshot, if there is one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        snapshot: Option<Box<SnapshotFacts>>,
    },
    /// The node changed its role.
    Role {
        /// The new role.
        role: Role,
        /// The term of the role.
        term: u64,
    },
    /// The node advanced to a new term, in memory. That clears its vote.
    Term {
        /// The new term.
        term: u64,
    },
    /// The node voted, in memory.
    Vote {
        /// The term.
        term: u64,
        /// The candidate.
        candidate: ProcessId,
    },
    /// The node appended an entry to its log, in memory.
    Append {
        /// The entry's index.
        index: u64,
        /// The entry's term.
        term: u64,
        /// The hash of its command.
        command: Hash64,
    },
    /// The node removed the end of its log, in memory.
    Truncate {
        /// The first index removed.
        from: u64,
    },
    /// The node issued a write. Once `WriteDurable` reports it, the write survives a crash.
    Persist {
        /// The write.
        write: WriteId,
        /// The term and vote written, if any.
        hard: Option<(u64, Option<ProcessId>)>,
        /// The part of the log written: the first index, and the number of entries of the log in memory. It
        /// replaces everything that was durable from the first index on.
        log: Option<(u64, u64)>,
    },
    /// The node advanced its commit index.
    Commit {
        /// The new commit index.
        index: u64,
    },
    /// The node applied an entry to its state machine.
    Apply {
        /// The entry's index.
        index: u64,
        /// The entry's term.
        term: u64,
        /// The hash of its command.
        command: Hash64,
        /// The hash of the state machine after the entry.
        state: Hash64,
        /// The effect of the entry.
        effect: Effect,
    },
    /// A client sent a command to the node.
    Proposed {
        /// The hash of the command.
        command: Hash64,
        /// The command in readable form.
        text: Box<str>,
    },
    /// The node appended a client's command to its log.
    Accepted {
        /// The index.
        index: u64,
        /// The term.
        term: u64,
    },
    /// The node refused a client's command.
    Refused {
        /// The leader that the node knows of.
        leader: Option<ProcessId>,
        /// The reason.
        why: Refusal,
    },
    /// The node forwarded a client's command to the leader.
    Forwarded {
        /// The leader that the node knows of.
        to: ProcessId,
    },
    /// The node uses this configuration from now on: it began with it, appended it, returned to it when it
    /// removed a later one, or installed it with a snapshot.
    Members {
        /// The index of the entry that holds the configuration; 0 for the initial one.
        index: u64,
        /// The configuration.
        members: Box<Members>,
    },
    /// The node took a snapshot of its state machine, in memory.
    Snapshot(Box<SnapshotFacts>),
    /// The node replaced its state by a snapshot from its leader, in memory. This removes the log up to the
    /// snapshot's last entry. Later entries stay only if the log held that entry.
    Installed(Box<SnapshotFacts>),
    /// The write that the node just issued holds the snapshot that it last took or installed.
    PersistSnapshot {
        /// The write.
        write: WriteId,
        /// The last index that the snapshot covers.
        index: u64,
    },
    /// The node dropped the beginning of its log, in memory. A snapshot covers it.
    Compacted {
        /// The last index dropped.
        base: u64,
    },
    /// The write that the node just issued drops the beginning of the log on its disk.
    PersistCompacted {
        /// The write.
        write: WriteId,
        /// The last index dropped.
        base: u64,
    },
    /// The node was asked for a read that bypasses the log.
    ReadAsked {
        /// The node's name for the read, unique until the node restarts.
        read: u64,
        /// How the read is served.
        kind: ReadKind,
    },
    /// The node may serve the read from a state that covers this index.
    ReadReady {
        /// The node's name for the read.
        read: u64,
        /// The index.
        index: u64,
    },
    /// The node will not serve the read.
    ReadRefused {
        /// The node's name for the read.
        read: u64,
    },
    /// The node has stopped, because its disk failed.
    StorageFailed {
        /// What failed, in a sentence.
        what: Box<str>,
    },
    /// The node's disk holds data that cannot be trusted, and the node has not started.
    StorageCorrupt {
        /// What is wrong, in a sentence.
        what: Box<str>,
    },
    /// The node found an incomplete write after a crash, or a corrupt byte that has a second copy, and
    /// repairs it. What the next `Recovered` reports beyond the durable state becomes durable with this
    /// write, not earlier.
    Mending {
        /// The write.
        write: WriteId,
        /// The number of bytes that the node cuts off. It never confirmed them as durable.
        cut_bytes: u64,
        /// The number of writes that the node restored from their second copy.
        repaired_frames: u64,
    },
    /// A client calls.
    Call(Box<Call>),
    /// The client's open call was submitted to the log as this command. Retries use the same command.
    Submitted {
        /// The client's process in the history.
        client: u64,
        /// The number of the call among the client's calls.
        number: u64,
        /// The hash of the command.
        command: Hash64,
    },
    /// A client's call returned, or the client gave it up.
    Return(Box<Return>),
    /// A client has to open a session before its next call, or stops waiting for that without a call.
    AwaitsSession {
        /// Whether the wait begins.
        waits: bool,
    },
    /// The log that the next `Recovered` reports begins after this index. Without this note, a compaction
    /// that reached the disk but was not confirmed before the crash cannot be seen.
    RecoveredBase {
        /// The last index that was dropped from the log. Never 0.
        base: u64,
    },
    /// The state machine of the node differs from an independent model.
    DiffersFromModel {
        /// The last index that it has applied.
        index: u64,
        /// Whether the difference is in the sessions, not in the keys.
        is_of_sessions: bool,
        /// The difference, in a clause.
        how: Box<str>,
    },
    /// The state machine of a Rust test has broken a rule on this node.
    MachineFailed(BrokenRule),
    /// The node has stopped, because it received a snapshot that no state machine wrote.
    InvalidSnapshot {
        /// What is wrong with the snapshot, in a sentence.
        what: Box<str>,
    },
    /// Not a note of a process: what the runner tells the oracles.
    Directive(Box<Directive>),
    /// What only a whole program notes.
    Program(Box<ProgramNote>),
}

impl From<Directive> for Note {
    #[inline]
    fn from(directive: Directive) -> Self {
        Self::Directive(Box::new(directive))
    }
}

impl From<ClientNote> for Note {
    #[inline]
    fn from(note: ClientNote) -> Self {
        ProgramNote::Client(note).into()
    }
}

impl From<ProgramNote> for Note {
    #[inline]
    fn from(note: ProgramNote) -> Self {
        Self::Program(Box::new(note))
    }
}

impl Encode for Note {
    #[inline(always)]
    fn encode(&self, digest: &mut Digest) {
        let some = |process: Option<ProcessId>| process.map_or(0, |p| u64::from(p.0) + 1);

        match self {
            Self::Role { role, term } => digest.pair(1 | (*role as u64) << 8, *term),
            Self::Term { term } => digest.pair(2, *term),
            Self::Vote { term, candidate } => digest.pair(3 | u64::from(candidate.0) << 8, *term),
            Self::Append { index, term, command } => {
                digest.pair(4 | index << 8, *term);
                digest.word(command.0);
            }
            Self::Truncate { from } => digest.pair(5, *from),
            Self::Persist { write, hard, log } => {
                let flags = u64::from(hard.is_some()) | u64::from(log.is_some()) << 1;
                digest.pair(6 | flags << 8, write.0);
                if let Some((term, vote)) = hard {
                    digest.pair(*term, some(*vote));
                }
                if let Some((first, count)) = log {
                    digest.pair(*first, *count);
                }
            }
            Self::Commit { index } => digest.pair(7, *index),
            Self::Apply { index, term, command, state, effect } => {
                digest.pair(8 | index << 8 | (*effect as u64) << 60, *term);
                digest.pair(command.0, state.0);
            }
            Self::Proposed { command, text } => {
                digest.pair(9, command.0);
                digest.text(text);
            }
            Self::Accepted { index, term } => digest.pair(10 | index << 8, *term),
            Self::Refused { leader, why } => digest.pair(11 | (*why as u64) << 8, some(*leader)),

            Self::Recovered { .. }
            | Self::Forwarded { .. }
            | Self::Members { .. }
            | Self::Snapshot(_)
            | Self::Installed(_)
            | Self::PersistSnapshot { .. }
            | Self::Compacted { .. }
            | Self::PersistCompacted { .. }
            | Self::ReadAsked { .. }
            | Self::ReadReady { .. }
            | Self::ReadRefused { .. }
            | Self::StorageFailed { .. }
            | Self::StorageCorrupt { .. }
            | Self::Call(_)
            | Self::AwaitsSession { .. }
            | Self::Submitted { .. }
            | Self::Mending { .. }
            | Self::RecoveredBase { .. }
            | Self::InvalidSnapshot { .. }
            | Self::DiffersFromModel { .. }
            | Self::MachineFailed(_)
            | Self::Directive(_)
            | Self::Program(_)
            | Self::Return(_) => self.encode_rare(digest),
        }
    }

    #[inline(always)]
    fn owns_nothing(&self) -> bool {
        matches!(self, Self::Append { .. } | Self::Persist { .. } | Self::Commit { .. } | Self::Apply { .. })
    }
}

/// Compiles only if the notes that [`Note::owns_nothing`] names own no memory.
/// The simulator never drops them, so it would leak.
const _: fn(&Note) = |note| {
    const fn is_copy<T: Copy>(_: T) {}
    match *note {
        Note::Append { index, term, command } => is_copy((index, term, command)),
        Note::Persist { write, hard, log } => is_copy((write, hard, log)),
        Note::Commit { index } => is_copy(index),
        Note::Apply { index, term, command, state, effect } => is_copy((index, term, command, state, effect)),
        _ => {}
    }
};

impl Note {
    /// Encodes the rare notes outside the hot path. The numbers continue those of `encode`.
    #[cold]
    #[inline]
    fn encode_rare(&self, digest: &mut Digest) {
        match self {
            Self::Recovered { term, vote, last_index, last_hash, snapshot } => {
                digest.pair(
                    vote.map_or(0, |p| u64::from(p.0) + 1) << 8 | u64::from(snapshot.is_some()) << 40,
                    *term,
                );
                digest.pair(*last_index, last_hash.0);
                if let Some(snapshot) = snapshot {
                    snapshot.encode(digest);
                }
            }
            Self::Forwarded { to } => digest.pair(12, u64::from(to.0)),
            Self::Members { index, members } => {
                digest.pair(13, *index);
                members.encode(digest);
            }
            Self::Snapshot(facts) => {
                digest.word(14);
                facts.encode(digest);
            }
            Self::Installed(facts) => {
                digest.word(15);
                facts.encode(digest);
            }
            Self::PersistSnapshot { write, index } => {
                digest.pair(16, write.0);
                digest.word(*index);
            }
            Self::Compacted { base } => digest.pair(17, *base),
            Self::PersistCompacted { write, base } => {
                digest.pair(18, write.0);
                digest.word(*base);
            }

            Self::ReadAsked { read, kind } => digest.pair(19 | (*kind as u64) << 8, *read),
            Self::ReadReady { read, index } => {
                digest.pair(20, *read);
                digest.word(*index);
            }
            Self::ReadRefused { read } => digest.pair(21, *read),

            Self::StorageFailed { what } => {
                digest.word(22);
                digest.text_without_addresses(what);
            }
            Self::StorageCorrupt { what } => {
                digest.word(27);
                digest.text(what);
            }
            Self::Call(call) => {
                digest.word(23);
                call.encode(digest);
            }
            Self::Return(back) => {
                digest.word(24);
                back.encode(digest);
            }
            Self::AwaitsSession { waits } => digest.pair(28, u64::from(*waits)),
            Self::RecoveredBase { base } => digest.pair(29, *base),
            Self::InvalidSnapshot { what: _ } => digest.word(30),
            Self::MachineFailed(broken) => {
                digest.word(41);
                digest.text(broken.0.rule_id().name());
            }
            Self::DiffersFromModel { index, is_of_sessions, how: _ } => {
                digest.pair(40 | u64::from(*is_of_sessions) << 8, *index)
            }
            Self::Directive(directive) => {
                digest.word(31);
                directive.encode(digest);
            }
            Self::Program(note) => {
                digest.word(32);
                note.encode(digest);
            }
            Self::Submitted { client, number, command } => {
                digest.pair(25 | client << 8, *number);
                digest.word(command.0);
            }
            Self::Mending { write, cut_bytes, repaired_frames } => {
                digest.pair(26, write.0);
                digest.pair(*cut_bytes, *repaired_frames);
            }

            Self::Role { .. }
            | Self::Term { .. }
            | Self::Vote { .. }
            | Self::Append { .. }
            | Self::Truncate { .. }
            | Self::Persist { .. }
            | Self::Commit { .. }
            | Self::Apply { .. }
            | Self::Proposed { .. }
            | Self::Accepted { .. }
            | Self::Refused { .. } => unreachable!("`encode` knows what is noted all the time"),
        }
    }
}
