//! Says what has led to the failure of a test.
//!
//! A failure of the test's state machine is explained by its commands, and any other by the events of Raft.

use super::determinism::ADVICE;
use super::replicas::Journal;
use crate::execute::{Limits, Outcome, Unavailable};
use crate::report::{Conditions, clipped, milder_disk, page};
use crate::scenario::{Scenario, Step};
use crate::shrink::DiskTrial;
use crate::view::Kept;
use crate::violation::{RuleId, Violation};
use seaworthy_failure::recordings::Recordings;

/// The most events in a message. With the longest finding, the message then has less than 40 lines.
const EVENTS_MAX: usize = 14;

/// The most lines of commands in a message that has events too.
const COMMANDS_BEFORE_EVENTS_MAX: usize = 6;

/// A run with all that can explain its failure.
pub(super) struct ExplainedRun {
    pub(super) outcome: Outcome,
    pub(super) kept: Kept,
    journal: Journal,
    has_only_calls: bool,
}

impl ExplainedRun {
    pub(super) fn of(
        scenario: &Scenario,
        limits: Limits,
        recordings: &Recordings,
    ) -> Result<Self, Unavailable> {
        let (recorded, journal) = Journal::of(|| page::read(scenario, scenario.seed.0, limits, recordings));
        let (outcome, kept) = recorded?;
        let is_call_or_wait = |step: &Step| matches!(step, Step::Call(_) | Step::Sleep(_) | Step::Until(_));
        Ok(Self { outcome, kept, journal, has_only_calls: scenario.steps.iter().all(is_call_or_wait) })
    }

    /// Returns the lines that follow the finding. `name` is what they call the run.
    pub(super) fn lines(&self, name: &str) -> Vec<String> {
        let Some(violation) = self.outcome.violation() else { return Vec::new() };
        let is_invariant = violation.rule_id() == Some(RuleId::InvariantBroken);
        let is_of_machine = self.journal.has_failed() && violation.may_come_from_test_machine();
        let commands = self.journal.commands(EVENTS_MAX);

        let lines = if is_of_machine {
            [self.journal.differences(), &self.cause(violation), &commands].concat()
        } else if !is_invariant {
            events(name, violation, &self.kept)
        } else if self.has_only_calls && !commands.is_empty() {
            commands
        } else {
            [self.journal.commands(COMMANDS_BEFORE_EVENTS_MAX), events(name, violation, &self.kept)].concat()
        };
        lines.iter().map(|line| clipped(line)).collect()
    }

    /// Returns what the test's state machine has done, in about `lines_max` lines.
    pub(super) fn machine_lines(&self, lines_max: usize) -> Vec<String> {
        let lines = [self.journal.differences(), &self.journal.commands(lines_max)].concat();
        lines.iter().map(|line| clipped(line)).collect()
    }

    /// Names the cause if replicas differ, although each began in the initial state.
    fn cause(&self, violation: &Violation) -> Vec<String> {
        if !is_between_replicas(violation) || self.journal.has_restores() {
            return Vec::new();
        }
        vec![format!("  cause: your state machine is not deterministic, or has a NaN: {ADVICE}")]
    }
}

/// Returns whether two replicas of the test's state machine differ after the same commands.
pub(super) fn is_between_replicas(violation: &Violation) -> bool {
    matches!(violation.rule_id(), Some(RuleId::ReplicasDiffer | RuleId::AnswersDiffer))
}

/// Returns the decisive events of a run, under a heading. What a whole server shows follows them.
pub(super) fn events(run: &str, violation: &Violation, kept: &Kept) -> Vec<String> {
    let events = kept.records().decisive_events(violation, EVENTS_MAX);
    let heading = (!events.is_empty()).then(|| format!("the decisive events of {run}:"));
    let evidence = if kept.records().is_opaque() { kept.records().evidence(violation) } else { Vec::new() };
    heading.into_iter().chain(events.iter().chain(&evidence).map(|line| clipped(line))).collect()
}

/// Returns the version, the settings, the steps and the disk of a whole server, and the `trial` of a milder
/// disk.
pub(super) fn conditions(scenario: &Scenario, outcome: &Outcome, trial: Option<DiskTrial>) -> Vec<String> {
    let lines = Conditions::of(scenario, outcome).into_iter().flat_map(|conditions| conditions.lines());
    lines.chain(trial.map(milder_disk)).map(|line| clipped(&line)).collect()
}
