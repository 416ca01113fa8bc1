//! Follows the replies of nodes to the requests of steps that expect a certain answer.

use crate::adapter::Request;
use seaworthy_outcome::refusal_reason;
use seaworthy_record::record::{Hash64, Note, Refusal};
use seaworthy_record::violation::Response;
use seaworthy_scenario::Answer;
use sim_core::{ProcessId, Reply};
use std::collections::BTreeMap;

/// The reply of a node to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeReply {
    /// The node appended the command.
    Accepted,
    /// The node forwarded the request to the leader.
    Forwarded,
    /// The node refused the request.
    Refused(Refusal),
}

impl NodeReply {
    const fn of(note: &Note) -> Self {
        match note {
            Note::Refused { why, .. } => Self::Refused(*why),
            Note::Forwarded { .. } => Self::Forwarded,
            _ => Self::Accepted,
        }
    }

    /// Returns whether this is the expected answer.
    pub(crate) fn meets(self, expected: Answer) -> bool {
        match expected {
            Answer::Any => true,
            Answer::Accepted => self == Self::Accepted,
            Answer::Forwarded => self == Self::Forwarded,
            Answer::Refused => matches!(self, Self::Refused(_)),
            Answer::NotLeader => self == Self::Refused(Refusal::NotLeader),
            Answer::Transferring => self == Self::Refused(Refusal::Transferring),
            Answer::TooMuchUncommitted => self == Self::Refused(Refusal::TooMuchUncommitted),
            Answer::TooMuchUnapplied => self == Self::Refused(Refusal::TooMuchUnapplied),
            Answer::ChangePending => self == Self::Refused(Refusal::ChangePending),
            Answer::NoCommitInTerm => self == Self::Refused(Refusal::NoCommitInTerm),
            Answer::BadChange => self == Self::Refused(Refusal::BadChange),
        }
    }
}

impl From<NodeReply> for Response {
    fn from(reply: NodeReply) -> Self {
        match reply {
            NodeReply::Accepted => Self::Accepted,
            NodeReply::Forwarded => Self::Forwarded,
            NodeReply::Refused(why) => Self::Refused(refusal_reason(why).to_string()),
        }
    }
}

/// A request whose step has taken silence for the refusal that it expects.
#[derive(Clone, Debug)]
pub(crate) struct AssumedRefusal {
    pub(crate) path: String,
    pub(crate) node: ProcessId,
    /// The request, as a violation names it.
    pub(crate) request: String,
    pub(crate) expected: Answer,
}

/// What a node has replied to one request so far.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Received {
    pub(crate) reply: Option<NodeReply>,
    /// Whether an answer has fitted both this request and another one.
    pub(crate) is_ambiguous: bool,
    /// The command, if the request is a proposal.
    command: Option<Hash64>,
}

impl Received {
    fn add(&mut self, reply: Reply<'_, Note>) {
        match reply {
            Reply::Handled => {}
            Reply::Ambiguous => self.is_ambiguous = true,
            Reply::Answer(note) => self.reply = Some(NodeReply::of(note)),
        }
    }
}

/// The replies that steps wait for.
#[derive(Clone, Debug, Default)]
pub(crate) struct Replies {
    /// The number of the latest request of a step.
    awaited: Option<u64>,
    /// What has come for that request.
    pub(crate) latest: Received,
    /// By the numbers of their requests.
    assumed: BTreeMap<u64, (AssumedRefusal, Received)>,
    /// The assumptions that a later answer has proved wrong, or may have.
    pub(crate) contradicted: Vec<(AssumedRefusal, Received)>,
}

impl Replies {
    /// Waits for the reply to this request.
    pub(crate) fn await_request(&mut self, number: u64, request: &Request) {
        let command = match request {
            Request::Propose { command, .. } => Some(Hash64::of_command(command.as_slice())),
            _ => None,
        };
        self.awaited = Some(number);
        self.latest = Received { command, ..Received::default() };

        // Another node may forward this request to one that has dropped an equal one.
        if let Request::Propose { .. } | Request::Change(_) = request {
            for (_, earlier) in self.assumed.values_mut() {
                earlier.is_ambiguous |= earlier.command == command;
            }
        }
    }

    /// Compares a later answer to the latest request with what its step has assumed.
    pub(crate) fn assume(&mut self, refusal: AssumedRefusal) {
        let number = self.awaited.expect("a step assumes the answer to a request that it has made");
        self.assumed.insert(number, (refusal, self.latest));
    }

    pub(crate) fn observe(&mut self, number: u64, reply: Reply<'_, Note>) {
        if self.awaited == Some(number) {
            self.latest.add(reply);
        }

        let Some((refusal, mut received)) = self.assumed.remove(&number) else { return };
        received.add(reply);
        match received.reply {
            Some(reply) if reply.meets(refusal.expected) => {}
            Some(_) => self.contradicted.push((refusal, received)),
            None => {
                self.assumed.insert(number, (refusal, received));
            }
        }
    }
}
