//! Reads answers, and turns their actions into calls of a host.

use super::values::{Bytes, Configuration, Entry, List, Snapshot, TimerName};
use super::{Message, excerpt, parse};
use seaworthy_node::{
    BadChange, HardState, Host, LogIndex, LogWrite, NodeId, Payload, ReadId, Refusal, Report, Role, Term,
    TimeoutRange, Timer, Write,
};
use serde::Deserialize;
use serde_json::value::RawValue;

/// The answer to an event.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Answer {
    actions: List<Action>,
    leader: Option<u16>,
    panic: Option<String>,
}

impl Answer {
    /// Reads a line. An error continues the sentence "the program …".
    pub(crate) fn parse(line: &[u8]) -> Result<Self, String> {
        parse(line)
    }

    /// Returns the failure that the node reports, if any.
    pub(crate) fn panic(&self) -> Option<String> {
        self.panic.as_deref().map(excerpt)
    }

    /// Performs the actions. Returns the leader that the node knows of.
    pub(crate) fn perform(self, host: &mut impl Host<Message>) -> Option<NodeId> {
        for action in self.actions.0 {
            action.perform(host);
        }
        self.leader.map(NodeId)
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Action {
    Send {
        to: u16,
        message: Message,
    },
    Persist(Persist),
    SetTimer {
        #[serde(with = "TimerName")]
        timer: Timer,
        min_ns: u64,
        max_ns: u64,
    },
    RearmTimer {
        #[serde(with = "TimerName")]
        timer: Timer,
    },
    CancelTimer {
        #[serde(with = "TimerName")]
        timer: Timer,
    },
    Apply {
        index: u64,
        entry: Entry,
    },
    Install {
        snapshot: Snapshot,
    },
    RequestSnapshot {},
    Accept {
        index: u64,
        term: u64,
    },
    Refuse(Refuse),
    Forward {
        to: u16,
    },
    ServeRead {
        read: u64,
        index: u64,
    },
    RefuseRead {
        read: u64,
    },
    Role {
        #[serde(with = "RoleName")]
        role: Role,
        term: u64,
    },
    Configuration {
        index: u64,
        configuration: Configuration,
    },
    Term {
        term: u64,
    },
    Vote {
        term: u64,
        candidate: u16,
    },
    Appended {
        first: u64,
        entries: List<Entry>,
    },
    Truncated {
        first: u64,
    },
    Committed {
        index: u64,
    },
}

impl Action {
    fn perform(self, host: &mut impl Host<Message>) {
        match self {
            Self::Send { to, message } => host.send(NodeId(to), message),
            Self::Persist(Persist { write, metadata, entry_fields }) => {
                for (index, fields) in entry_fields {
                    host.set_entry_fields(index, fields.get().as_bytes());
                }
                if let Some(metadata) = metadata {
                    host.set_metadata(metadata.get().as_bytes());
                }
                host.persist(&write);
            }

            Self::SetTimer { timer, min_ns, max_ns } => {
                host.set_timer(timer, TimeoutRange { min_ns, max_ns })
            }
            Self::RearmTimer { timer } => host.rearm_timer(timer),
            Self::CancelTimer { timer } => host.cancel_timer(timer),

            Self::Apply { index, entry } => host.apply(LogIndex(index), &entry.0),
            Self::Install { snapshot } => host.install(&snapshot.into()),
            Self::RequestSnapshot {} => host.request_snapshot(),

            Self::Accept { index, term } => host.accept(LogIndex(index), Term(term)),
            Self::Refuse(Refuse(reason, None)) => host.refuse(reason),
            Self::Refuse(Refuse(reason, Some(command))) => {
                host.refuse_proposal(&Payload::new(&command.0), reason)
            }
            Self::Forward { to } => host.forward(NodeId(to)),
            Self::ServeRead { read, index } => host.serve_read(ReadId(read), LogIndex(index)),
            Self::RefuseRead { read } => host.refuse_read(ReadId(read)),

            Self::Role { role, term } => host.report(&Report::Role { role, term: Term(term) }),
            Self::Configuration { index, configuration } => {
                host.report(&Report::Membership { index: LogIndex(index), membership: configuration.0 });
            }
            Self::Term { term } => host.report(&Report::Term(Term(term))),
            Self::Vote { term, candidate } => {
                host.report(&Report::Vote { term: Term(term), candidate: NodeId(candidate) });
            }
            Self::Appended { first, entries } => {
                host.report(&Report::Appended { first: LogIndex(first), entries: entries.into() });
            }
            Self::Truncated { first } => host.report(&Report::Truncated { from: LogIndex(first) }),
            Self::Committed { index } => host.report(&Report::Committed(LogIndex(index))),
        }
    }
}

#[derive(Deserialize)]
#[serde(remote = "Role", rename_all = "snake_case")]
enum RoleName {
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

#[derive(Deserialize)]
#[serde(try_from = "PersistFields")]
struct Persist {
    write: Write,
    entry_fields: Vec<(LogIndex, Box<RawValue>)>,
    metadata: Option<Box<RawValue>>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "the fields of a write")]
struct PersistFields {
    term: Option<u64>,
    vote: Option<u16>,
    snapshot: Option<Snapshot>,
    first: Option<u64>,
    entries: List<Entry>,
    compact: Option<u64>,
    metadata: Option<Box<RawValue>>,
}

impl TryFrom<PersistFields> for Persist {
    type Error = &'static str;

    fn try_from(fields: PersistFields) -> Result<Self, Self::Error> {
        let PersistFields { term, vote, snapshot, first, mut entries, compact, metadata } = fields;
        if vote.is_some() && term.is_none() {
            return Err("`persist` has a `vote`, but no `term`");
        }
        if !entries.0.is_empty() && first.is_none() {
            return Err("`persist` has `entries`, but not the index of the `first` one");
        }
        let indexed = (first.unwrap_or(0)..=u64::MAX).map(LogIndex).zip(&mut entries.0);
        let entry_fields = indexed.filter_map(|(index, entry)| Some((index, entry.1.take()?))).collect();
        let write = Write {
            hard: term.map(|term| HardState { term: Term(term), vote: vote.map(NodeId) }),
            snapshot: snapshot.map(Into::into),
            log: first.map(|first| LogWrite { first: LogIndex(first), entries: entries.into() }),
            compact: LogIndex(compact.unwrap_or(0)),
        };
        Ok(Self { write, entry_fields, metadata })
    }
}

/// A refusal, and the command if it is that of an earlier proposal.
#[derive(Deserialize)]
#[serde(try_from = "RefuseFields")]
struct Refuse(Refusal, Option<Bytes>);

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with a `reason`")]
struct RefuseFields {
    reason: Reason,
    leader: Option<u16>,
    node: Option<u16>,
    command: Option<Bytes>,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Reason {
    NotLeader,
    Busy,
    Transferring,
    TooMuchUncommitted,
    TooMuchUnapplied,
    ChangePending,
    NoCommitInTerm,
    Joint,
    NotJoint,
    NoVoters,
    TooManyMembers,
    NotAVoter,
    NotAMember,
    NoSnapshot,
}

impl TryFrom<RefuseFields> for Refuse {
    type Error = &'static str;

    fn try_from(RefuseFields { reason, leader, node, command }: RefuseFields) -> Result<Self, Self::Error> {
        let node = node.map(NodeId).ok_or("this `reason` needs a `node`");
        let reason = match reason {
            Reason::NotLeader => Refusal::NotLeader { leader: leader.map(NodeId) },
            Reason::Busy => Refusal::Busy,
            Reason::Transferring => Refusal::Transferring,
            Reason::TooMuchUncommitted => Refusal::TooMuchUncommitted,
            Reason::TooMuchUnapplied => Refusal::TooMuchUnapplied,
            Reason::ChangePending => Refusal::ChangePending,
            Reason::NoCommitInTerm => Refusal::NoCommitInTerm,
            Reason::Joint => Refusal::BadChange(BadChange::Joint),
            Reason::NotJoint => Refusal::BadChange(BadChange::NotJoint),
            Reason::NoVoters => Refusal::BadChange(BadChange::NoVoters),
            Reason::TooManyMembers => Refusal::BadChange(BadChange::TooMany),
            Reason::NotAVoter => Refusal::NotAVoter(node?),
            Reason::NotAMember => Refusal::NotAMember(node?),
            Reason::NoSnapshot => Refusal::NoSnapshot,
        };
        Ok(Self(reason, command))
    }
}
