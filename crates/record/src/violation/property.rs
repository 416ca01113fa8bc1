//! The properties that are checked.

use core::fmt;
use core::str::FromStr;
use serde::{Deserialize, Serialize};

macro_rules! properties {
    ($($property:ident, $name:literal, $rule:literal;)*) => {
        /// A property of a run.
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
        )]
        #[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
        #[serde(rename_all = "snake_case")]
        pub enum Property {
            $(#[doc = $rule] $property,)*
        }

        impl Property {
            /// Every property, in the order of reports.
            pub const ALL: &[Self] = &[$(Self::$property,)*];

            /// Returns what the property demands, with its source.
            #[must_use]
            pub const fn rule(self) -> &'static str {
                match self {
                    $(Self::$property => $rule,)*
                }
            }

            /// Returns the name in scenario files, traces and reports.
            #[inline]
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$property => $name,)*
                }
            }
        }
    };
}

// Name in Rust, name in files, and the rule. Reports and saved results have this order: add rows at the end.
properties! {
    ElectionSafety, "election_safety",
        "Each term has at most one leader, elected by a quorum (Raft §5.2).";
    DurableVote, "durable_vote",
        "A node votes at most once in a term, and its vote is durable before it is sent (Raft §5.2, Figure \
         2).";
    LeaderAppendOnly, "leader_append_only",
        "A leader never overwrites or removes entries of its own log (Raft §5.3).";
    LogMatching, "log_matching",
        "If two logs have an entry with the same index and term, they are identical up to that entry (Raft \
         §5.3).";
    LeaderCompleteness, "leader_completeness",
        "A leader's log holds every entry that was committed in an earlier term (Raft §5.4).";
    StateMachineSafety, "state_machine_safety",
        "No two nodes apply different commands at the same index (Raft §5.4.3).";
    CommitLegality, "commit_legality",
        "A leader commits up to an entry of its own term, once that entry is durable on a quorum (Raft \
         §5.4.2).";
    MonotonicDurableTerm, "monotonic_durable_term",
        "The term on a node's disk never decreases, and the vote in a term never changes.";
    CommitMonotonic, "commit_monotonic",
        "A node's commit index never decreases until the node restarts.";
    NoTruncationBelowCommit, "no_truncation_below_commit",
        "A node never removes an entry that it knows to be committed.";
    MessageSanity, "message_sanity",
        "A message claims nothing that its sender's state and disk do not support.";
    ConfigSafety, "config_safety",
        "Configurations change one at a time, and the quorums of consecutive ones overlap (Raft §6, thesis \
         §4.1).";
    SnapshotConsistency, "snapshot_consistency",
        "A snapshot matches the committed log up to its index (Raft §7).";
    StateOrder, "state_order",
        "Compacted ≤ snapshot ≤ applied ≤ committed ≤ last index, and no disk is compacted beyond its \
         snapshot.";
    ExactlyOnce, "exactly_once",
        "A client's command takes effect once, even if the log holds it several times (Raft §8, thesis \
         §6.3).";
    ReadSafety, "read_safety",
        "A read that bypasses the log sees everything that was committed when it was requested (thesis \
         §6.4).";
    Durability, "durability",
        "A disk returns what was durable on it, and committed entries stay on the disks of a quorum.";
    Linearizability, "linearizability",
        "To clients, the cluster behaves like one machine that executes one operation at a time (Herlihy and \
         Wing 1990).";
    NoPanic, "no_panic",
        "No process panics.";
    Convergence, "convergence",
        "Once a quorum is healed, the cluster elects a leader, commits, agrees, and serves requests.";
    Expectation, "expectation",
        "The scenario's assertions hold.";
    CandidateIsVoter, "candidate_is_voter",
        "A node that knows it has no vote does not start an election (thesis §4.2.2).";
    Availability, "availability",
        "A connected quorum serves writes and every kind of read within a few round trips.";
    LeaderStability, "leader_stability",
        "A leader that a quorum can reach is not deposed (thesis §9.6).";
    CatchUp, "catch_up",
        "A connected follower catches up, even while clients write.";
    PlannedChange, "planned_change",
        "A transfer, or the removal or shutdown of the leader, costs less than an election timeout (thesis \
         §3.10).";
    BoundedState, "bounded_state",
        "Logs, queues and sessions stay within the limits that the options set.";
    ResendLimit, "resend_limit",
        "A leader sends entries or snapshot chunks again only after a rejection or a timeout.";
    InFlightLimit, "in_flight_limit",
        "A leader keeps its limits for unacknowledged messages and bytes.";
    StreamConsistency, "stream_consistency",
        "The clients of a server see one sequence of revisions or log entries, without loss, gaps or steps \
         back. A queue loses and invents no message.";
    ReplicaConsistency, "replica_consistency",
        "The replicas of a server are equal once the cluster is quiet.";
    LeaseConsistency, "lease_consistency",
        "A key with a lease stays for its lifetime, is removed after it, and never comes back.";
    Conformance, "conformance",
        "Given what it has received, a node does only what Raft's rules allow, and does in time what they \
         demand (Raft Figure 2).";
}

impl Property {
    /// The properties about service: a cluster that breaks them is safe, but stalls or wastes.
    pub const SERVICE: [Self; 7] = [
        Self::Availability,
        Self::LeaderStability,
        Self::CatchUp,
        Self::PlannedChange,
        Self::BoundedState,
        Self::ResendLimit,
        Self::InFlightLimit,
    ];

    /// The properties that are checked only for opaque servers, through their clients.
    pub const OUTSIDE: [Self; 3] =
        [Self::StreamConsistency, Self::ReplicaConsistency, Self::LeaseConsistency];

    /// Returns whether the check needs to see roles, terms, logs or messages.
    #[inline]
    #[must_use]
    pub fn is_inner(self) -> bool {
        !Self::OUTSIDE.contains(&self)
            && !matches!(self, Self::Linearizability | Self::NoPanic | Self::Convergence | Self::Expectation)
    }

    /// Returns whether the liveness check or a drill checks the property, after the last step of a scenario.
    #[inline]
    #[must_use]
    pub const fn needs_live_end(self) -> bool {
        matches!(
            self,
            Self::Convergence
                | Self::Availability
                | Self::LeaderStability
                | Self::CatchUp
                | Self::PlannedChange
                | Self::BoundedState
                | Self::ReplicaConsistency
        )
    }
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Property {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::ALL
            .iter()
            .find(|property| property.name() == text)
            .copied()
            .ok_or_else(|| format!("there is no property `{text}`"))
    }
}
