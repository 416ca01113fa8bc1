//! An idle step, and its sentence.

use core::fmt;
use seaworthy_record::record::{Refusal, StepRefusal};
use seaworthy_record::text::literal;
use serde::{Deserialize, Serialize};
use sim_core::ProcessId;
use sim_core::order::sort_by_cached_key;

/// A step of a scenario that did not do what it says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdleStep {
    /// Its path in the file: `steps[3].then[0]`.
    pub step: String,
    /// Its verb.
    pub verb: String,
    /// Why it did nothing.
    pub reason: IdleReason,
}

/// Why a step did not do what it says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum IdleReason {
    /// No node took one of its requests.
    Refused {
        /// The first node that refused.
        node: ProcessId,
        /// Its reason.
        why: StepRefusal,
    },
    /// This node gave an answer that fits both its request and another one.
    AmbiguousAnswer(ProcessId),
    /// Its client call was refused, or got no answer.
    NotServed,
    /// It had nothing to act on, or its node ignored it.
    NoEffect,
    /// It gave up before its end.
    Unfinished,
    /// It adds this node as a voter, or replaces another by it. The node is a voter already.
    VoterAlready(ProcessId),
    /// It adds this node as a learner, which is one already.
    LearnerAlready(ProcessId),
    /// It removes this node, which is no member.
    NoMember(ProcessId),
    /// It transfers the leadership from this node to itself.
    LeadsAlready(ProcessId),
    /// The operation or message that it waited for did not come.
    NeverFired,
    /// Its predicate names this command, which no step proposes.
    UnknownCommand(String),
    /// It says that this command is not committed, before any step has proposed it.
    NotProposed(String),
    /// Its predicate names this key, which no call uses.
    UnknownKey(String),
    /// It or its predicate has this target, which matched no node.
    NoNode(String),
    /// Its predicate is about this node, which was down.
    NodeDown(ProcessId),
    /// Its predicate compares nodes, and found only this one.
    OneNode(ProcessId),
    /// Its predicate asks about an entry that this node has compacted.
    Compacted(ProcessId),
    /// Its predicate limits the time without service, and no client waited.
    NoCall,
    /// It says that this command is not committed, which nodes had applied before they crashed.
    AppliedBeforeCrash(String),
    /// Its predicate was decided by this command, but not by its latest proposal.
    EarlierProposal(String),
    /// Its predicate found a leader, although another node was in a higher term.
    HigherTerm {
        /// The leader.
        leader: ProcessId,
        /// The node in a higher term.
        node: ProcessId,
    },
    /// Its predicate found the nodes in sync, although this one had not applied all committed entries.
    Unapplied(ProcessId),
    /// Its predicate cannot be evaluated. The text names the cause and the correction.
    NotEvaluated(String),
    /// A part of its predicate has the same result in every run. The text says which, and why.
    Constant(String),
    /// A field that would state an expectation is `null`.
    Null {
        /// The name of the field.
        field: String,
        /// What to write instead.
        advice: String,
    },
    /// It is a read with `at_least_index`, which this node did not serve.
    UncheckedIndex(ProcessId),
    /// It is a local read that expects no result.
    UncheckedRead,
    /// It is a `stop` whose reason reads like nodes.
    StopsNoNode,
    /// It follows a `stop`.
    Unreachable,
    /// Its fault ended at the instant at which it began.
    NoTime,
}

impl IdleReason {
    /// Returns whether the step is wrong as it is written, so that `validate` refuses the file.
    #[must_use]
    pub const fn is_error(&self) -> bool {
        matches!(self, Self::NotEvaluated(_) | Self::Null { .. })
    }
}

impl fmt::Display for IdleStep {
    /// Writes the verb and the reason. They may contain text of the user.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` ", self.verb)?;

        match &self.reason {
            IdleReason::Refused { node, why } => match why {
                StepRefusal::Down => write!(f, "did not reach node {node}: it is down"),
                StepRefusal::Unanswered => write!(f, "got no answer from node {node}"),
                StepRefusal::CannotRead => write!(f, "was refused by node {node}"),
                StepRefusal::Answered(why) => write!(f, "was refused by node {node}: {}", self.refusal(*why)),
            },
            IdleReason::AmbiguousAnswer(node) => {
                write!(f, "is not checked: an answer of node {node} fits several open requests")
            }
            IdleReason::NotServed => f.write_str("was refused or got no answer"),
            IdleReason::NoEffect if self.verb == "restart" => {
                f.write_str("had no effect: it starts only nodes that are down, unlike `reboot`")
            }
            IdleReason::NoEffect => f.write_str("had no effect"),
            IdleReason::Unfinished => f.write_str("gave up before its end"),
            IdleReason::VoterAlready(node) => write!(f, "did not add node {node}: it is a voter already"),
            IdleReason::LearnerAlready(node) => write!(f, "did not add node {node}: it is a learner already"),
            IdleReason::NoMember(node) => write!(f, "did not remove node {node}: it is no member"),
            IdleReason::LeadsAlready(node) => write!(f, "had no effect: node {node} already leads"),
            IdleReason::NeverFired => f.write_str("never fired"),

            IdleReason::UnknownCommand(command) => {
                write!(f, "names {}, which no step proposes", literal(command))
            }
            IdleReason::NotProposed(command) => {
                write!(f, "names {}, which was not proposed before", literal(command))
            }
            IdleReason::UnknownKey(key) => write!(f, "names the key {}, which no call uses", literal(key)),
            IdleReason::NoNode(target) if self.verb == "restart" => {
                write!(f, "is about `{target}`, which matched no node: \"crashed\" names those that are down")
            }
            IdleReason::NoNode(target) => write!(f, "is about `{target}`, which matched no node"),
            IdleReason::NodeDown(node) => {
                write!(
                    f,
                    "is about node {node}, which was down: `restart` it, or check only nodes that are up"
                )
            }
            IdleReason::OneNode(node) => {
                write!(f, "compares node {node} only with itself: name more `nodes`")
            }
            IdleReason::Compacted(node) => {
                write!(f, "asks about an entry that node {node} has compacted: leave out `at`")
            }
            IdleReason::NoCall => f.write_str("measures no call: no client waited in that time"),
            IdleReason::AppliedBeforeCrash(command) => write!(
                f,
                "holds only because a crash resets what a node has applied: {} was committed, so \
                 check before the crash",
                literal(command)
            ),
            IdleReason::EarlierProposal(command) => write!(
                f,
                "counted an earlier proposal of {}, and not the latest: give each proposal its own \
                 command",
                literal(command)
            ),
            IdleReason::HigherTerm { leader, node } => write!(
                f,
                "took node {leader} for the leader, although node {node} was in a higher term: add \
                 `terms_agree`, or name the `nodes` of `single_leader`"
            ),
            IdleReason::Unapplied(node) => write!(
                f,
                "found the nodes `synced`, although node {node} had not applied its log: add `committed` \
                 for the last command"
            ),
            IdleReason::NotEvaluated(error) => write!(f, "cannot be evaluated: {error}"),
            IdleReason::Constant(why) => write!(f, "checks nothing with {why}"),
            IdleReason::Null { field, advice } => {
                write!(f, "checks nothing with \"{field}\": null: {advice}")
            }

            IdleReason::UncheckedIndex(node) => write!(
                f,
                "did not check `at_least_index`, because node {node} served no read: add \
                 \"expect\": \"served\""
            ),
            IdleReason::UncheckedRead => {
                f.write_str("is not checked: a local read may be stale, and this one has no `expect`")
            }
            IdleReason::StopsNoNode => {
                f.write_str("ends the run and stops no node: use `shutdown` or `crash`")
            }
            IdleReason::Unreachable => f.write_str("never runs: it follows a `stop`"),
            IdleReason::NoTime => f.write_str("lasted no time: wait after it, for example with `sleep`"),
        }
    }
}

impl IdleStep {
    /// Describes a refusal of its request.
    fn refusal(&self, why: Refusal) -> &'static str {
        match (why, self.verb.as_str()) {
            (Refusal::Impossible, "transfer") => "the successor is no voter, or is not ready to lead",
            (Refusal::Impossible, "hand_over") => "no other voter is ready to lead",
            (Refusal::Impossible, "send_snapshot") => {
                "it has no snapshot, or the receiver is no other member"
            }
            (Refusal::NoCommitInTerm, _) => concat!(
                "it has not committed an entry in its term; before this step, write ",
                r#"{ "call": { "put": { "key": "ready", "value": "1" } } }"#
            ),
            (Refusal::ChangePending, "change") => {
                r#"another change is in progress; to wait for it, write { "sleep": "1s" } before this step"#
            }
            _ => refusal_reason(why),
        }
    }

    /// Sorts steps by their paths, and keeps only the first reason of each.
    pub fn sort_and_dedup(steps: &mut Vec<Self>) {
        sort_by_cached_key(steps, Self::position);
        steps.dedup_by(|later, first| later.step == first.step);
    }

    /// Returns a key that sorts steps by their indexes.
    fn position(&self) -> (Vec<usize>, String) {
        (self.step.split(['[', ']']).filter_map(|part| part.parse().ok()).collect(), self.step.clone())
    }
}

/// Describes a refusal.
#[must_use]
pub const fn refusal_reason(why: Refusal) -> &'static str {
    match why {
        Refusal::NotLeader => "it does not lead",
        Refusal::Transferring => "it is transferring its leadership",
        Refusal::TooMuchUncommitted => "too much is uncommitted",
        Refusal::TooMuchUnapplied => "too much is unapplied",
        Refusal::Busy => "it is busy",
        Refusal::ChangePending => "another change is in progress",
        Refusal::NoCommitInTerm => "it has not committed an entry in its term",
        Refusal::BadChange => "the change is not possible",
        Refusal::Impossible => "the node or the snapshot that it needs is not available",
    }
}
