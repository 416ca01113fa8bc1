//! Decides which properties a file has enough events for. Only those can pass.

use crate::events::Header;
use crate::raft::EventKind;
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

use EventKind::{Commit, Persist, Vote};

/// Returns why a file with this header cannot be checked for a property, or `None` if it can.
pub fn why_unchecked(property: Property, header: &Header) -> Option<String> {
    let reported = EventKind::ALL.iter().copied().filter(|kind| header.records(*kind)).collect();
    if let Some(lack) = property.lacks(reported) {
        return Some(format!("needs {lack}"));
    }
    (property == Property::MessageSanity && header.sends_are_late)
        .then(|| "the header sets sends_are_late".to_string())
}

/// Returns which part of a property cannot be checked, if any.
pub fn limitation(property: Property, header: &Header, silent_boots: u64) -> Option<String> {
    let assumes = !header.records(Persist);
    match property {
        Property::ElectionSafety if !header.records(Vote) => {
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
        Property::StateMachineSafety if !header.records(Commit) => {
            Some("commits are not recorded, so applied entries count as committed".to_string())
        }
        _ => None,
    }
}
