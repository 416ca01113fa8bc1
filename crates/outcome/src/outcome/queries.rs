//! Picks the facts of some kinds out of the warnings of a run.

use super::Outcome;
use crate::idle::IdleStep;
use crate::warning::{RunWarning, RunWarningKind, WarningFacts};
use seaworthy_checker::oracles::LostEntry;
use seaworthy_record::record::Cause;
use seaworthy_record::violation::{Property, Violation};
use sim_core::ProcessId;

impl Outcome {
    /// Returns the sentence of each warning of this kind.
    #[must_use]
    pub fn sentences(&self, kind: RunWarningKind) -> Vec<String> {
        self.caveats.iter().filter(|warning| warning.kind() == kind).map(ToString::to_string).collect()
    }

    /// Returns the first harmless breach of each rule that a correct Raft need not keep. In a strict
    /// scenario, and on the built-in node, these are violations.
    #[must_use]
    pub fn notes(&self) -> Vec<Violation> {
        let notes = self.caveats.iter().filter_map(|warning| match &warning.facts {
            WarningFacts::Note { violation } => Some(Violation::clone(violation)),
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
    pub fn waived(&self) -> Vec<(Property, String)> {
        let mut waived = Vec::new();
        for warning in &self.caveats {
            let Some((_, because)) = waiver(warning) else { continue };
            waived.extend(warning.properties.iter().map(|property| (*property, because.to_string())));
        }
        waived
    }

    /// Returns whether a fault has waived a property.
    #[must_use]
    pub fn is_waived(&self, property: Property) -> bool {
        self.caveats.iter().any(|warning| waiver(warning).is_some() && warning.properties.contains(&property))
    }

    /// Returns the first violation of each waived property after its waiver. None changes the verdict.
    #[must_use]
    pub fn tolerated(&self) -> Vec<&Violation> {
        let breaches = self.caveats.iter().filter_map(|warning| match &warning.facts {
            WarningFacts::Breach { violation } => Some(&**violation),
            _ => None,
        });
        breaches.collect()
    }

    /// Returns the first committed entry that was lost after a fault outside the model.
    #[must_use]
    pub fn lost_entry(&self) -> Option<LostEntry> {
        self.caveats.iter().find_map(|warning| match warning.facts {
            WarningFacts::LostWrite { index } => Some(LostEntry { index, was_acknowledged: true }),
            WarningFacts::LostEntry { index } => Some(LostEntry { index, was_acknowledged: false }),
            _ => None,
        })
    }

    /// Returns the nodes that refused to start from their disks and never started again, with their errors.
    #[must_use]
    pub fn refusals(&self) -> Vec<(ProcessId, String)> {
        let refusals = self.caveats.iter().filter_map(|warning| match &warning.facts {
            WarningFacts::NodeStayedDown { node, error } => Some((*node, error.clone())),
            _ => None,
        });
        refusals.collect()
    }

    /// Returns why the liveness check was skipped. `None` if it ran, or if the scenario does not ask for it.
    #[must_use]
    pub fn excused(&self) -> Option<&str> {
        self.caveats.iter().find_map(|warning| match &warning.facts {
            WarningFacts::LivenessSkipped { why } => Some(why.as_str()),
            _ => None,
        })
    }

    /// Returns the steps that did not do what they say. Only a written scenario has any.
    #[must_use]
    pub fn idle_steps(&self) -> Vec<IdleStep> {
        self.caveats.iter().filter_map(RunWarning::idle_step).collect()
    }
}

/// Returns the fault of a warning and its sentence, if it is a waiver or a restart of the checks.
fn waiver(warning: &RunWarning) -> Option<(Cause, &str)> {
    match &warning.facts {
        WarningFacts::Waiver { cause, because } | WarningFacts::ChecksRestarted { cause, because } => {
            Some((*cause, because.as_str()))
        }
        _ => None,
    }
}
