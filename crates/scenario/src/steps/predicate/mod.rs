//! Predicates: conditions on the cluster at one moment.
//!
//! `driver/predicates/mod.rs` of the runner says how to add one.

mod check;
mod counts;
mod error;
mod leaders;
mod logs;
mod machines;
mod members;
mod printed;
mod references;
mod words;

pub use counts::{Calls, CountOf, Elapsed, LeadersElected, MessageBytes, Messages, Reads, WithoutService};
pub use error::PredicateError;
pub use leaders::{Among, Of, RoleIs, SingleLeader, TermIs, VoteIs};
pub use logs::{
    Amount, Committed, CommittedAt, DiskBytes, Entries, Index, IndexIs, LastEntry, NotCommitted, Which,
};
pub use machines::{ClientsDone, ValueIs};
pub use members::{InConfig, MembersAre, Membership};
pub use printed::Printed;
pub use words::{BoundNodes, PredicateWords};

use crate::bounds::Count;
use crate::inline::{InlineField, with_inline_field};
use crate::shorthand::{tagged, written_in_full};
use crate::target::Target;
use serde::{Deserialize, Serialize};

/// A condition on the cluster at one moment. Predicates without options may be written as a bare word.
/// One that cannot be evaluated, for example because of a random target, fails its step wherever it stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Predicate", transform = crate::transforms::bare_predicates))]
pub enum Predicate {
    /// There is a leader among the checked nodes, and no two of them lead the same term. The leader of the
    /// latest term counts.
    SingleLeader(SingleLeader),
    /// None of the nodes to check is a leader.
    NoLeader(Among),
    /// The leader that `single_leader` finds among the connected nodes is one of these.
    #[serde(deserialize_with = "crate::steps::nodes")]
    #[cfg_attr(test, schemars(with = "crate::steps::Nodes"))]
    LeaderIs(Target),
    /// The term of a node.
    Term(TermIs),
    /// All nodes to check are in the same term.
    TermsAgree(Among),
    /// The role of a node.
    Role(RoleIs),
    /// The vote of a node in its term.
    Vote(VoteIs),
    /// A number of nodes have applied a command, from any of its proposals.
    Committed(Committed),
    /// No node has applied a command since it last started.
    NotCommitted(NotCommitted),
    /// The commands in a node's log, in order.
    /// Empty entries do not count, so it holds whether or not new leaders append one.
    /// Nor does a term's first entry, if it only repeats the configuration.
    Entries(Entries),
    /// A command is applied at an index.
    CommittedAt(CommittedAt),
    /// The commit index of a node.
    CommitIndex(IndexIs),
    /// The index of the last entry of a node's log.
    LastIndex(IndexIs),
    /// The logs of all nodes to check are equal.
    LogsEqual(Among),
    /// Logs, commit index and applied index of all nodes to check are equal, and every entry is durable and
    /// committed.
    Synced(Among),
    /// Term, vote and log of each node are the same in memory and on disk.
    Durable(Of),
    /// The number of nodes that are up.
    Up(Count),
    /// The number of nodes of a target. Without a leader, `leader` has none.
    Count(CountOf),
    /// The number of messages sent.
    Messages(Messages),
    /// The bytes of messages sent.
    MessageBytes(MessageBytes),
    /// The virtual time that has passed.
    Elapsed(Elapsed),
    /// One of a node's indexes: commit, applied, last, base or snapshot.
    Index(Index),
    /// Index and term of the last entry of a node's log.
    LastEntry(LastEntry),
    /// The number of entries in a node's log, without those removed after a snapshot.
    LogLength(Amount),
    /// The size of a node's files in bytes.
    DiskBytes(DiskBytes),
    /// The number of file operations of a node, over all restarts.
    StorageOperations(Amount),
    /// The nodes have stopped because their disk failed.
    Halted(Of),
    /// The configuration of a node.
    Members(MembersAre),
    /// The configuration in effect on the nodes is joint.
    Joint(Of),
    /// Nodes are in the configuration in effect.
    InConfig(InConfig),
    /// None of the nodes is in the configuration in effect.
    NotInConfig(InConfig),
    /// The state machines of all nodes to check are equal.
    MachineEqual(Among),
    /// The value of a key in the state machine of a node.
    Value(ValueIs),
    /// Clients have finished all their operations.
    ClientsDone(ClientsDone),
    /// The number of client calls.
    Calls(Calls),
    /// The number of reads that bypass the log.
    Reads(Reads),
    /// The number of times that a node became leader.
    LeadersElected(LeadersElected),
    /// The longest time in which client calls waited and none was answered.
    WithoutService(WithoutService),
    /// A node has printed a line that contains a text.
    Printed(Printed),
    /// All of these hold.
    All(Vec<Self>),
    /// At least one of these holds.
    Any(Vec<Self>),
    /// This does not hold.
    Not(Box<Self>),
    /// A promise of the built-in node that Raft does not make.
    /// It is not checked on other nodes: there it counts as true, and so does a `not` around it, except in
    /// the condition of an `if`.
    BuiltinOnly(BuiltinOnly),
}

/// A promise of the built-in node that Raft does not make, such as a number of messages. Only the built-in
/// node is checked against it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "BuiltinOnly"))]
pub struct BuiltinOnly {
    /// The predicate.
    #[cfg_attr(test, schemars(extend("inline" = "Predicate")))]
    pub that: Box<Predicate>,
    /// Why another correct Raft may differ, in one line of at most 200 characters.
    #[cfg_attr(test, schemars(length(min = 1, max = 200)))]
    pub why: String,
}

written_in_full!(BuiltinOnly);
with_inline_field!(BuiltinOnly, THAT, "an object with a predicate and `why`");

/// The field that holds a predicate.
pub(crate) const THAT: InlineField =
    InlineField { name: "that", variants: Predicate::NAMES, what: "predicate; `all` takes several" };

tagged!(Predicate, "one predicate, such as \"single_leader\" or {\"committed\": \"x\"}");

impl Predicate {
    /// The names of all predicates, in the order of the variants.
    pub const NAMES: &[&str] = &[
        "single_leader",
        "no_leader",
        "leader_is",
        "term",
        "terms_agree",
        "role",
        "vote",
        "committed",
        "not_committed",
        "entries",
        "committed_at",
        "commit_index",
        "last_index",
        "logs_equal",
        "synced",
        "durable",
        "up",
        "count",
        "messages",
        "message_bytes",
        "elapsed",
        "index",
        "last_entry",
        "log_length",
        "disk_bytes",
        "storage_operations",
        "halted",
        "members",
        "joint",
        "in_config",
        "not_in_config",
        "machine_equal",
        "value",
        "clients_done",
        "calls",
        "reads",
        "leaders_elected",
        "without_service",
        "printed",
        "all",
        "any",
        "not",
        "builtin_only",
    ];

    /// Returns its name in scenario files.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::SingleLeader(_) => "single_leader",
            Self::NoLeader(_) => "no_leader",
            Self::LeaderIs(_) => "leader_is",
            Self::Term(_) => "term",
            Self::TermsAgree(_) => "terms_agree",
            Self::Role(_) => "role",
            Self::Vote(_) => "vote",
            Self::Committed(_) => "committed",
            Self::NotCommitted(_) => "not_committed",
            Self::Entries(_) => "entries",
            Self::CommittedAt(_) => "committed_at",
            Self::CommitIndex(_) => "commit_index",
            Self::LastIndex(_) => "last_index",
            Self::LogsEqual(_) => "logs_equal",
            Self::Synced(_) => "synced",
            Self::Durable(_) => "durable",
            Self::Up(_) => "up",
            Self::Count(_) => "count",
            Self::Messages(_) => "messages",
            Self::MessageBytes(_) => "message_bytes",
            Self::Elapsed(_) => "elapsed",
            Self::Index(_) => "index",
            Self::LastEntry(_) => "last_entry",
            Self::LogLength(_) => "log_length",
            Self::DiskBytes(_) => "disk_bytes",
            Self::StorageOperations(_) => "storage_operations",
            Self::Halted(_) => "halted",
            Self::Members(_) => "members",
            Self::Joint(_) => "joint",
            Self::InConfig(_) => "in_config",
            Self::NotInConfig(_) => "not_in_config",
            Self::MachineEqual(_) => "machine_equal",
            Self::Value(_) => "value",
            Self::ClientsDone(_) => "clients_done",
            Self::Calls(_) => "calls",
            Self::Reads(_) => "reads",
            Self::LeadersElected(_) => "leaders_elected",
            Self::WithoutService(_) => "without_service",
            Self::Printed(_) => "printed",
            Self::All(_) => "all",
            Self::Any(_) => "any",
            Self::Not(_) => "not",
            Self::BuiltinOnly(_) => "builtin_only",
        }
    }

    /// Returns the predicates inside it.
    #[must_use]
    pub fn parts(&self) -> &[Self] {
        match self {
            Self::All(parts) | Self::Any(parts) => parts,
            Self::Not(inner) | Self::BuiltinOnly(BuiltinOnly { that: inner, .. }) => {
                core::slice::from_ref(inner)
            }
            _ => &[],
        }
    }

    /// Returns the first `single_leader`, `leader_is` or `printed` that this requires: `bind` names its node.
    #[must_use]
    pub fn subject(&self) -> Option<&Self> {
        match self {
            Self::SingleLeader(_) | Self::LeaderIs(_) | Self::Printed(_) => Some(self),
            Self::All(predicates) => predicates.iter().find_map(Self::subject),
            _ => None,
        }
    }

    /// Returns `single_leader` without options.
    #[must_use]
    pub fn single_leader() -> Self {
        Self::SingleLeader(SingleLeader::default())
    }

    /// Returns `no_leader` without options.
    #[must_use]
    pub fn no_leader() -> Self {
        Self::NoLeader(Among::default())
    }

    /// Returns `committed`: exactly `count` nodes have applied `command`.
    #[must_use]
    pub fn committed(command: impl Into<String>, count: u64) -> Self {
        Self::Committed(Committed { command: command.into(), on: Some(Count::exactly(count)), among: None })
    }

    /// Returns `not_committed`: no node has applied `command`.
    #[must_use]
    pub fn not_committed(command: impl Into<String>) -> Self {
        Self::NotCommitted(NotCommitted { command: command.into(), among: None })
    }

    /// Returns the negation.
    #[must_use]
    pub fn negated(self) -> Self {
        Self::Not(Box::new(self))
    }
}
