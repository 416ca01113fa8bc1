//! Remembers the candidates that do not fail in the same way.
//!
//! The ways to simplify a plan are repeated until nothing changes, so they propose many candidates twice.

use crate::shrink::plan::Form;
use seaworthy_runner::Nearest;
use seaworthy_scenario::{Scenario, Sleep, Step};
use sim_core::{Digest, Span};
use std::collections::BTreeMap;

/// All that decides the run of a candidate.
#[derive(PartialEq, Eq)]
pub(super) struct Candidate {
    pub(super) form: Form,
    /// Which message replaces a missing one, if steps deliver them.
    pub(super) nearest: Option<Nearest>,
    pub(super) liveness_limit: Option<Span>,
    pub(super) scenario: Scenario,
}

impl Candidate {
    /// Returns a number that few other candidates have. A digest of all fields would cost more than a run.
    fn bucket(&self) -> u64 {
        let mut digest = Digest::new();
        digest.word(self.scenario.seed.0);
        for step in &self.scenario.steps {
            digest.word(match step {
                Step::Sleep(Sleep::For(span)) => span.nanos(),
                other => other.family() as u64,
            });
        }
        digest.value()
    }
}

/// The size of a candidate's run.
#[derive(Clone, Copy)]
pub(super) struct PassedRun {
    pub(super) events: u64,
    /// What the budget has paid for it.
    pub(super) cost: u64,
}

/// The candidates that have ended without the failure.
#[derive(Default)]
pub(super) struct Passed(BTreeMap<u64, Vec<(Candidate, PassedRun)>>);

impl Passed {
    pub(super) fn get(&self, candidate: &Candidate) -> Option<PassedRun> {
        let similar = self.0.get(&candidate.bucket())?;
        similar.iter().find(|(other, _)| other == candidate).map(|(_, run)| *run)
    }

    pub(super) fn insert(&mut self, candidate: Candidate, run: PassedRun) {
        self.0.entry(candidate.bucket()).or_default().push((candidate, run));
    }
}
