//! Decides which properties a file has enough events for. Only those can pass.

use crate::external::{EventKind, Header};
use crate::violation::Property;

/// A property, and whether it was checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checked {
    /// The property.
    pub property: Property,
    /// Whether it was checked.
    pub how: How,
}

/// Whether a property was checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum How {
    /// The property was checked, perhaps with exceptions.
    Judged {
        /// The number of checks.
        times: u64,
        /// What could not be checked, and why.
        but: Option<String>,
    },
    /// There was nothing to check.
    Idle,
    /// The property was not checked, because the file does not record enough.
    Untold {
        /// The missing kinds of event.
        why: String,
    },
}

use EventKind::{
    Append, Apply, Boot, Commit, Config, Install, Panic, Persist, ReadAsked, ReadReady, Role, Send, Snapshot,
    Term, Vote,
};

/// Returns the kinds of event that a file must record for a property to be checked.
const fn needs(property: Property) -> &'static [EventKind] {
    match property {
        Property::ElectionSafety => &[Role],
        Property::DurableVote => &[Vote],
        Property::LeaderAppendOnly => &[Role, Append],
        Property::LogMatching => &[Append],
        Property::LeaderCompleteness | Property::CommitLegality => &[Role, Append, Commit],
        Property::StateMachineSafety | Property::ExactlyOnce => &[Apply],
        Property::MonotonicDurableTerm => &[Term, Vote],
        Property::CommitMonotonic => &[Commit],
        Property::NoTruncationBelowCommit | Property::SnapshotConsistency => &[Append, Commit],
        Property::MessageSanity => &[Role, Term, Append, Commit, Send],
        Property::ConfigSafety | Property::CandidateIsVoter => &[Role, Append, Commit, Config],
        // Without snapshots, every compaction would seem to have none.
        Property::StateOrder => &[Append, Commit, Apply, Snapshot],
        Property::ReadSafety => &[Append, Commit, ReadAsked, ReadReady],
        Property::Durability => &[Boot, Term, Vote, Append],
        Property::NoPanic => &[Panic],
        // `check-history` checks what clients saw. The other properties apply only to runs of the simulator.
        Property::Linearizability
        | Property::Convergence
        | Property::Expectation
        | Property::Availability
        | Property::LeaderStability
        | Property::CatchUp
        | Property::PlannedChange
        | Property::BoundedState
        | Property::ResendLimit
        | Property::InFlightLimit => &[],
    }
}

/// Returns kinds of event of which a file must record at least one.
const fn needs_one_of(property: Property) -> &'static [EventKind] {
    match property {
        Property::SnapshotConsistency => &[Snapshot, Install],
        _ => &[],
    }
}

/// Returns why a file with this header cannot be checked for a property, or `None` if it can.
pub(super) fn untold(property: Property, header: &Header) -> Option<String> {
    let name = |kind: &EventKind| kind.name();
    let lacks: Vec<&str> = needs(property).iter().filter(|kind| !header.tells(**kind)).map(name).collect();
    if !lacks.is_empty() {
        return Some(format!("needs {}", lacks.join(", ")));
    }
    let some = needs_one_of(property);
    if !some.is_empty() && !some.iter().any(|kind| header.tells(*kind)) {
        return Some(format!("needs {}", some.iter().map(name).collect::<Vec<_>>().join(" or ")));
    }
    (property == Property::MessageSanity && header.sends_are_late)
        .then(|| "sends are told late (sends_are_late)".to_string())
}

/// Returns which part of a property cannot be checked, if any.
pub(super) fn but(property: Property, header: &Header, silent_boots: u64) -> Option<String> {
    let assumes = !header.tells(Persist);
    match property {
        Property::ElectionSafety if !header.tells(Vote) => {
            Some("votes are not recorded, so leaders need no quorum of votes".to_string())
        }
        Property::CommitLegality
        | Property::DurableVote
        | Property::MonotonicDurableTerm
        | Property::MessageSanity
        | Property::Durability
            if silent_boots == 0 && assumes =>
        {
            Some("persist is not recorded, so everything in memory counts as durable".to_string())
        }
        Property::DurableVote | Property::MonotonicDurableTerm | Property::Durability if silent_boots > 0 => {
            Some(format!("{silent_boots} boots do not report the term and log that were found"))
        }
        Property::StateMachineSafety if !header.tells(Commit) => {
            Some("commits are not recorded, so applied entries count as committed".to_string())
        }
        _ => None,
    }
}
