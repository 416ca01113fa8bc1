//! Picks the facts of some kinds out of the warnings of a run.

use super::Outcome;
use crate::caveat::{Caveat, CaveatFacts, CaveatKind};
use crate::idle::IdleStep;
use seaworthy_checker::oracles::LostEntry;
use seaworthy_record::record::Cause;
use seaworthy_record::violation::{Property, Violation};
use sim_core::ProcessId;

impl Outcome {
    /// Returns the sentence of each warning of this kind.
    #[must_use]
    pub fn sentences(&self, kind: CaveatKind) -> Vec<String> {
        self.caveats.iter().filter(|caveat| caveat.kind() == kind).map(ToString::to_string).collect()
    }

    /// Returns the first harmless breach of each rule that a correct Raft need not keep. In a strict
    /// scenario, and on the built-in node, these are violations.
    #[must_use]
    pub fn notes(&self) -> Vec<Violation> {
        let notes = self.caveats.iter().filter_map(|caveat| match &caveat.facts {
            CaveatFacts::Note { violation } => Some(Violation::clone(violation)),
            _ => None,
        });
        notes.collect()
    }

    /// Returns the faults outside Raft's model that have waived properties or restarted the checks, in order,
    /// each with its sentence.
    #[must_use]
    pub fn causes(&self) -> Vec<(Cause, String)> {
        let waivers = self.caveats.iter().filter_map(waiver);
        waivers.map(|(cause, because)| (cause, because.to_string())).collect()
    }

    /// Returns the waived properties, each with the sentence of its fault. They were checked until then.
    #[must_use]
    pub fn voided(&self) -> Vec<(Property, String)> {
        let mut waived = Vec::new();
        for caveat in &self.caveats {
            let Some((_, because)) = waiver(caveat) else { continue };
            waived.extend(caveat.properties.iter().map(|property| (*property, because.to_string())));
        }
        waived
    }

    /// Returns whether a fault has waived a property.
    #[must_use]
    pub fn is_waived(&self, property: Property) -> bool {
        self.caveats.iter().any(|caveat| waiver(caveat).is_some() && caveat.properties.contains(&property))
    }

    /// Returns the first violation of each waived property after its waiver. None changes the verdict.
    #[must_use]
    pub fn tolerated(&self) -> Vec<&Violation> {
        let breaches = self.caveats.iter().filter_map(|caveat| match &caveat.facts {
            CaveatFacts::Breach { violation } => Some(&**violation),
            _ => None,
        });
        breaches.collect()
    }

    /// Returns the first committed entry that was lost after a fault outside the model.
    #[must_use]
    pub fn lost_entry(&self) -> Option<LostEntry> {
        self.caveats.iter().find_map(|caveat| match caveat.facts {
            CaveatFacts::LostWrite { index } => Some(LostEntry { index, was_acknowledged: true }),
            CaveatFacts::LostEntry { index } => Some(LostEntry { index, was_acknowledged: false }),
            _ => None,
        })
    }

    /// Returns the nodes that refused to start from their disks and never started again, with their errors.
    #[must_use]
    pub fn refusals(&self) -> Vec<(ProcessId, String)> {
        let refusals = self.caveats.iter().filter_map(|caveat| match &caveat.facts {
            CaveatFacts::NodeStayedDown { node, error } => Some((*node, error.clone())),
            _ => None,
        });
        refusals.collect()
    }

    /// Returns why the liveness check was skipped. `None` if it ran, or if the scenario does not ask for it.
    #[must_use]
    pub fn excused(&self) -> Option<&str> {
        self.caveats.iter().find_map(|caveat| match &caveat.facts {
            CaveatFacts::LivenessSkipped { why } => Some(why.as_str()),
            _ => None,
        })
    }

    /// Returns the steps that did not do what they say. Only a written scenario has any.
    #[must_use]
    pub fn idle_steps(&self) -> Vec<IdleStep> {
        self.caveats.iter().filter_map(Caveat::idle_step).collect()
    }
}

/// Returns the fault of a warning and its sentence, if it is a waiver or a restart of the checks.
fn waiver(caveat: &Caveat) -> Option<(Cause, &str)> {
    match &caveat.facts {
        CaveatFacts::Waiver { cause, because } | CaveatFacts::ChecksRestarted { cause, because } => {
            Some((*cause, because.as_str()))
        }
        _ => None,
    }
}
