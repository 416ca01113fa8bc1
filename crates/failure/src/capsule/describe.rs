//! Puts the result of a replay into words.

use super::basis::Basis;
use super::{Answer, Capsule};
use seaworthy_record::text::escaped;

impl Answer {
    /// Describes what became of the failure in `capsule`. Further lines are indented.
    #[must_use]
    pub fn describe(&self, capsule: &Capsule) -> String {
        match self {
            Self::Reproduced if capsule.lacks_verdict() => {
                "reproduced: the run has no verdict, for the same reason as in the capsule".to_string()
            }
            Self::Fixed if capsule.lacks_verdict() => "fixed: the run reaches its end".to_string(),
            Self::FailsOtherwise { violation } if violation.hindrance().is_some() => {
                format!("has no verdict for another reason: {}", escaped(&violation.first_line()))
            }
            Self::Reproduced => "reproduced: the digest is the same as in the capsule".to_string(),
            Self::StillFails => "still fails in the same way, by nearest match".to_string(),
            Self::FailsOtherwise { violation } => {
                format!("fails in another way: {}: {}", violation.property, escaped(&violation.first_line()))
            }
            Self::Fixed => "fixed: every recorded event could be repeated, and nothing fails".to_string(),
            Self::NotPossible { event, what } => {
                format!("event {event} of the schedule can no longer be repeated: {}", escaped(what))
            }
            Self::OtherViolation => "the run is reproduced, but it or its minimal reproduction violates \
                something other than the capsule says"
                .to_string(),
            Self::Edited { field } => format!(
                "the run is reproduced, but `{field}` in the capsule does not match it: \
                 the capsule was edited, or another build wrote it"
            ),
            Self::ReproductionDiffers { divergence } => {
                format!("the run is reproduced, but its minimal reproduction is not: {divergence}")
            }
            Self::Differs { divergence, event } => {
                format!("not reproduced: {divergence}\n  {}", difference(event.as_ref(), capsule))
            }
        }
    }
}

/// Describes the first event that differs from the capsule.
fn difference(event: Option<&(usize, String, String)>, capsule: &Capsule) -> String {
    match event {
        Some((number, there, here)) => format!(
            "event {number} is the first that differs\n    in the capsule: {}\n    in this run:    {}",
            escaped(there),
            escaped(here)
        ),
        None if Basis::of(&capsule.scenario) == Basis::Scenario => {
            "the server, its client, its configuration or the host's libraries have changed".to_string()
        }
        None if capsule.has_no_schedule() => {
            "the capsule has no schedule to compare, because the run was too long".to_string()
        }
        None => "the events are the same, but the nodes reacted differently".to_string(),
    }
}
