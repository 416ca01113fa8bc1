//! Says how a violation can depend on what a crash has lost.

use super::recorded::RecordedCrash;
use seaworthy_record::violation::{Anomaly, Facts, Property, Violation};
use sim_core::{Span, Stamp};

/// How soon a node must die after it has come upon a damaged file, so that this file is suspect.
const DEATH_DELAY_MAX: Span = Span::from_secs(1);

/// The words by which a server's assertion says that it is about a recovery.
const OF_RECOVERY: [&str; 4] = ["restart", "crash", "recover", "power loss"];

/// The kind of a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symptom {
    /// A node dies.
    Death,
    /// The cluster has lost a write that it had acknowledged.
    LostWrite,
    /// A node has forgotten what it had to keep across a restart.
    LostState,
    /// A later call has found the write that a read misses, so the cluster has not lost it.
    StaleRead,
    /// An assertion of a server that is not about a recovery.
    Unrelated,
    Other,
}

impl Symptom {
    pub(super) fn of(violation: &Violation) -> Self {
        use Property::{Durability, DurableVote, LeaderCompleteness, MonotonicDurableTerm};
        let facts = violation.facts.as_deref();

        match (facts, facts.and_then(Facts::anomaly)) {
            (Some(Facts::ServerAssertion { message, .. }), _) => {
                let message = message.to_lowercase();
                let is_of_recovery = OF_RECOVERY.iter().any(|word| message.contains(word));
                if is_of_recovery { Self::LostState } else { Self::Unrelated }
            }
            (Some(Facts::ReplicasDisagree { .. }), _) => Self::LostWrite,
            (_, Some(Anomaly::StaleRead)) => Self::StaleRead,
            (_, Some(Anomaly::LostWrite | Anomaly::MissingWrite))
            | (Some(Facts::EntryLost { .. } | Facts::AppendLost { .. } | Facts::MessageLost { .. }), _) => {
                Self::LostWrite
            }
            _ if violation.death_kind().is_some() => Self::Death,
            _ => match violation.property {
                Durability | DurableVote | MonotonicDurableTerm => Self::LostState,
                LeaderCompleteness => Self::LostWrite,
                _ => Self::Other,
            },
        }
    }

    /// Returns whether the node and the time of a crash fit the violation. At `seen`, that node has come upon
    /// the loss.
    pub(super) fn fits(self, violation: &Violation, crash: &RecordedCrash<'_>, seen: Stamp) -> bool {
        match self {
            Self::Death => {
                violation.node == Some(crash.node) && violation.at.since(seen.at) <= DEATH_DELAY_MAX
            }
            Self::LostState => violation.node.is_none_or(|node| node == crash.node),
            Self::LostWrite => {
                // A crash before the write cannot have lost it.
                let calls = violation.conflicting_calls();
                calls.is_empty() || calls.iter().any(|call| *call < crash.restart.number)
            }
            Self::StaleRead | Self::Unrelated | Self::Other => false,
        }
    }

    /// Returns whether the loss of an [optional](seaworthy_record::record::UnsyncedOperation::is_optional)
    /// change can cause it. Such a loss breaks no promise, but a node may fail to start from what it leaves.
    pub(super) const fn counts_optional_changes(self) -> bool {
        !matches!(self, Self::LostWrite | Self::LostState)
    }
}
