//! Says what has led to the failure of a test.
//!
//! A failure of the test's state machine is explained by its commands, and any other by the events of Raft.

use super::determinism::ADVICE;
use super::replicas::Journal;
use seaworthy_failure::capsule::KeepError;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::{self, Conditions, clipped, milder_disk, page};
use seaworthy_failure::shrink::DiskTrial;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::{RuleId, Violation};
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{Scenario, Step};
use seaworthy_view::{About, Kept};
use std::path::PathBuf;

/// The most events in a message. With the longest finding, the message then has less than 40 lines.
const EVENTS_MAX: usize = 14;

/// The most lines of commands, and the most events, in a message that has both.
const MIXED_MAX: usize = 7;

/// The most lines of commands at the top of an HTML report.
const PAGE_COMMANDS_MAX: usize = 40;

/// A run with all that can explain its failure.
pub(crate) struct ExplainedRun {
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
        Self::record(scenario, || page::read(scenario, scenario.seed.0, limits, recordings))
    }

    /// Explains the run that a closure makes.
    pub(crate) fn record(
        scenario: &Scenario,
        run: impl FnOnce() -> Result<(Outcome, Kept), Unavailable>,
    ) -> Result<Self, Unavailable> {
        let (recorded, journal) = Journal::of(run);
        let (outcome, kept) = recorded?;
        let is_call_or_wait =
            |step: &Step| matches!(step, Step::Call(_) | Step::Sleep(_) | Step::Until(_) | Step::TryUntil(_));
        Ok(Self { outcome, kept, journal, has_only_calls: scenario.steps.iter().all(is_call_or_wait) })
    }

    /// Returns the commands, the lines of the `finding`, and what else explains it. `name` is what they call
    /// the run.
    pub(super) fn lines(&self, finding: Vec<String>, name: &str) -> Vec<String> {
        let Some(violation) = self.outcome.violation() else { return finding };
        if self.is_of_machine() || self.has_only_calls && self.shows_commands() {
            return self.commands_with(finding, EVENTS_MAX);
        }
        let events_max = if self.shows_commands() { MIXED_MAX } else { EVENTS_MAX };
        [self.commands_with(finding, MIXED_MAX), events(name, violation, &self.kept, events_max)].concat()
    }

    /// Writes the HTML report, which begins as the message does.
    pub(super) fn write_page(
        &self,
        path: PathBuf,
        scenario: &Scenario,
        replay: String,
    ) -> Result<PathBuf, KeepError> {
        let finding = self.violation_with_commands().map(report::finding);
        let commands = self.commands_with(finding.unwrap_or_default(), PAGE_COMMANDS_MAX);
        page::write(
            path,
            &self.kept,
            &About { commands, ..report::about(scenario, &self.outcome, replay, None) },
        )
    }

    /// Returns whether the commands of the test's state machine explain the failure, or a part of it.
    pub(super) fn shows_commands(&self) -> bool {
        let rule = self.outcome.violation().and_then(Violation::rule_id);
        let is_of_test = matches!(rule, Some(RuleId::InvariantBroken | RuleId::TestFailed));
        self.is_of_machine() || is_of_test && !self.journal.commands(1).is_empty()
    }

    fn violation_with_commands(&self) -> Option<&Violation> {
        if self.shows_commands() { self.outcome.violation() } else { None }
    }

    fn is_of_machine(&self) -> bool {
        self.journal.has_failed()
            && self.outcome.violation().is_some_and(Violation::may_come_from_test_machine)
    }

    /// Puts the commands in front of a finding, and the state of the replica after it.
    fn commands_with(&self, mut finding: Vec<String>, commands_max: usize) -> Vec<String> {
        let Some(violation) = self.violation_with_commands() else { return finding };
        // The first line ends the list above it.
        if let Some(first) = finding.first_mut() {
            *first = first.trim_start().to_string();
        }

        let mut details = Vec::new();
        if self.is_of_machine() {
            let has_state = matches!(
                violation.rule_id(),
                Some(RuleId::WrongAnswer | RuleId::ReplicasDiffer | RuleId::RestoredOtherState)
            );
            if !has_state {
                details.extend(self.journal.state_before());
            }
            details.extend_from_slice(self.journal.differences());
            if self.shows_nondeterminism() {
                details.push(format!(
                    "  cause: your state machine is not deterministic, or has a NaN: {ADVICE}"
                ));
            }
        }

        let clip = |lines: Vec<String>| lines.iter().map(|line| clipped(line)).collect();
        [clip(self.journal.commands(commands_max)), finding, clip(details)].concat()
    }

    /// Returns what the test's state machine has done, in about `lines_max` lines.
    pub(super) fn machine_lines(&self, lines_max: usize) -> Vec<String> {
        let lines = [self.journal.differences(), &self.journal.commands(lines_max)].concat();
        lines.iter().map(|line| clipped(line)).collect()
    }

    /// Returns whether replicas differ, although each began in the initial state.
    pub(super) fn shows_nondeterminism(&self) -> bool {
        self.outcome.violation().is_some_and(is_between_replicas) && !self.journal.has_restores()
    }
}

/// Returns whether two replicas of the test's state machine differ after the same commands.
pub(super) fn is_between_replicas(violation: &Violation) -> bool {
    matches!(violation.rule_id(), Some(RuleId::ReplicasDiffer | RuleId::AnswersDiffer))
}

/// Returns the decisive events of a run, under a heading. What a server shows follows them.
fn events(run: &str, violation: &Violation, kept: &Kept, max: usize) -> Vec<String> {
    let events = kept.records().decisive_events(violation, max);
    let heading = (!events.is_empty()).then(|| format!("the decisive events of {run}:"));
    let evidence = if kept.records().is_opaque() { kept.records().evidence(violation) } else { Vec::new() };
    heading.into_iter().chain(events.iter().chain(&evidence).map(|line| clipped(line))).collect()
}

/// Returns the version, the settings, the steps and the disk of a server, and the `trial` of a milder disk.
pub(super) fn conditions(scenario: &Scenario, outcome: &Outcome, trial: Option<DiskTrial>) -> Vec<String> {
    let lines = Conditions::of(scenario, outcome).into_iter().flat_map(|conditions| conditions.lines());
    lines.chain(trial.map(milder_disk)).map(|line| clipped(&line)).collect()
}
