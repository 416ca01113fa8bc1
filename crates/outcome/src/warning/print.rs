//! The sentence about each warning. It may contain text of a user or a node, so a report must escape it.

use super::WarningKind;
use super::kind::{RunWarning, RunWarningKind, WarningFacts};
use crate::idle::IdleStep;
use core::fmt;
use seaworthy_record::record::{Cause, Recognition};
use seaworthy_record::violation::{Property, RuleId};
use seaworthy_scenario::Scenario;
use sim_core::small_map::SmallSet;

/// The most properties or causes that a sentence names.
pub(crate) const NAMED_MAX: usize = 3;

/// The most idle steps that get a line each.
const IDLE_LINES_MAX: usize = 20;

/// The text before the names of unsupported system calls.
const UNSUPPORTED: &str = "unsupported system calls";

/// A line of a report about warnings of one kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WarningLine {
    /// The kind.
    pub kind: RunWarningKind,
    /// The more specific kind, if the warning is about a server.
    pub warning: Option<WarningKind>,
    /// The properties that the line concerns.
    pub properties: Vec<Property>,
    /// What it says, without its share of the runs.
    pub sentence: String,
    /// The number of runs that it is about.
    pub runs: u64,
    /// What follows the sentence: that share unless the sentence has it, and an example. It is safe to print,
    /// and must not be clipped.
    pub share: String,
}

impl WarningLine {
    pub(crate) fn new(kind: RunWarningKind, properties: &[Property], sentence: String) -> Self {
        Self { kind, warning: None, properties: properties.to_vec(), sentence, runs: 1, share: String::new() }
    }

    /// Returns the line of a warning, which begins with the file and the line of an idle step.
    pub(crate) fn of(warning: &RunWarning, scenario: Option<&Scenario>) -> Self {
        let sentence = match warning.idle_step().and_then(|idle| scenario?.location_of(&idle.step)) {
            Some(location) => format!("{location}: {warning}"),
            None => warning.to_string(),
        };
        Self { warning: warning.warning_kind(), ..Self::new(warning.kind(), &warning.properties, sentence) }
    }

    /// Returns one line about all unsupported system calls among these warnings, if there are any.
    pub(crate) fn of_unsupported_calls<'a>(warnings: impl Iterator<Item = &'a RunWarning>) -> Option<Self> {
        let calls = warnings.filter_map(|warning| match &warning.facts {
            WarningFacts::UnsupportedCall { call } => Some(call.as_str()),
            _ => None,
        });
        let calls = Vec::from_iter(calls).join(", ");
        (!calls.is_empty())
            .then(|| Self::new(RunWarningKind::UnsupportedCall, &[], format!("{UNSUPPORTED}: {calls}")))
    }

    pub(crate) fn in_runs(self, runs: u64, example: &str, total: u64) -> Self {
        let share = if total == 1 { String::new() } else { format!(" ({runs} of {total} runs{example})") };
        Self { runs, share, ..self }
    }
}

impl fmt::Display for WarningLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.sentence, self.share)
    }
}

impl fmt::Display for RunWarning {
    /// Writes the warning as a sentence.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let summary = self.kind().summary();
        let step = self.step.as_deref().unwrap_or("a step");

        match &self.facts {
            WarningFacts::LostWrite { index } | WarningFacts::LostEntry { index } => {
                write!(f, "{summary} {}", gone_from(*index))
            }
            WarningFacts::Waiver { because, .. } => {
                write!(f, "waived, because {because}: {}", some_names(self.properties.iter().copied()))
            }
            WarningFacts::ChecksRestarted { because, .. } => write!(f, "{summary}, because {because}"),
            WarningFacts::Breach { violation } => {
                write!(f, "{} was broken after its waiver: {}", violation.property, violation.headline())
            }
            WarningFacts::NodeStayedDown { node, error } => {
                write!(f, "node {node} never started again: {error}")
            }
            WarningFacts::IdleStep { verb, reason } => {
                let idle = IdleStep { step: String::new(), verb: verb.clone(), reason: reason.clone() };
                let is_cut_off = self.properties.contains(&Property::Convergence);
                let rest = if is_cut_off { ", which also skips the liveness check" } else { "" };
                write!(f, "{step} {idle}{rest}")
            }
            WarningFacts::LivenessSkipped { why } => write!(f, "{summary}: {why}"),
            WarningFacts::Note { violation } => {
                let rule = violation.rule_id().map_or_else(|| violation.property.name(), RuleId::name);
                write!(f, "note {rule} (legal): {}", violation.what_without_step())
            }

            WarningFacts::NoCalls => write!(f, "linearizability was not checked: {summary}"),
            WarningFacts::NoCallServed => f.write_str(summary),
            WarningFacts::NoCallChecked => {
                f.write_str("linearizability was not checked: no call counts for it")
            }
            WarningFacts::LocalReads => write!(f, "{summary}: they may be stale"),
            WarningFacts::Stopped => {
                write!(f, "the `stop` at {step} ended the run: no later step or liveness check ran")
            }
            WarningFacts::SkippedRequest { what } => write!(f, "at the end, {what}"),
            WarningFacts::SkippedDrill { drill, why } => write!(f, "the drill `{drill}` was skipped: {why}"),
            WarningFacts::HealedInstead { what }
            | WarningFacts::Undecided { what }
            | WarningFacts::ServerProblem { what }
            | WarningFacts::UnusedOption { what } => f.write_str(what),

            WarningFacts::MissedStall { node, point } => {
                let space = if point.is_empty() { "" } else { " " };
                write!(f, "node {node} never reached its stall{space}{point}")
            }
            WarningFacts::OpaqueEntries => f.write_str(
                "log_matching and leader_completeness were not checked: no entry in a call holds a command \
                 as it was proposed",
            ),
            WarningFacts::OpenCall { node, call } => {
                write!(f, "{call} had not returned on node {node} when the run ended")
            }
            WarningFacts::ExcusedExit { what } => write!(f, "excused: {what}"),
            WarningFacts::WrittenBack { path } => {
                write!(f, "a limit made unsynced changes in {path} durable, which can hide a missing sync")
            }
            WarningFacts::UnsupportedCall { call } => write!(f, "{UNSUPPORTED}: {call}"),
            WarningFacts::RulesOff { because } => write!(f, "{}: {because}", self.kind().summary()),
            WarningFacts::NotChecked { because } => {
                f.write_str(&Recognition::sentence(&self.properties, because))
            }
        }
    }
}

/// Returns the names of a few properties, or of the first ones and the number of the rest.
#[must_use]
pub fn some_names(properties: impl IntoIterator<Item = Property>) -> String {
    // These two matter most to users.
    let is_minor = |property| !matches!(property, Property::Durability | Property::Linearizability);
    let sorted = SmallSet::from_iter(properties.into_iter().map(|property| (is_minor(property), property)));
    first_of(&sorted.into_iter().map(|(_, property)| property.name()).collect::<Vec<_>>())
}

pub(crate) fn first_of(names: &[&str]) -> String {
    match names.len() {
        0..=NAMED_MAX => names.join(", "),
        count => format!("{} and {} more", names[..NAMED_MAX - 1].join(", "), count + 1 - NAMED_MAX),
    }
}

pub(crate) fn gone_from(index: u64) -> String {
    format!("(entries from index {index} on are gone)")
}

/// Says why a run went on after a violation.
pub(crate) fn excuse(causes: &[Cause]) -> &'static str {
    if causes.contains(&Cause::CheckOnly) && !causes.iter().any(|cause| cause.is_fault()) {
        "in a run with `check_only`"
    } else {
        "after a fault that Raft need not survive"
    }
}

/// Replaces the lines of idle steps beyond [`IDLE_LINES_MAX`] by their number. Makes only the others,
/// because each line parses the file.
pub(crate) fn first_idle_lines(all: impl ExactSizeIterator<Item = WarningLine>) -> Vec<WarningLine> {
    let count = all.len();
    let mut lines = Vec::from_iter(all.take(IDLE_LINES_MAX));
    if count > IDLE_LINES_MAX {
        let rest = format!("{count} steps in all did nothing; `--format json` lists them");
        lines.push(WarningLine::new(RunWarningKind::IdleStep, &[], rest));
    }
    lines
}

impl IdleStep {
    /// Returns a sentence with the file and line for each of the first steps. They may contain text of the
    /// user.
    #[must_use]
    pub fn lines(steps: &[Self], scenario: &Scenario) -> Vec<String> {
        let lines = steps.iter().map(|step| WarningLine::of(&step.clone().into(), Some(scenario)));
        first_idle_lines(lines).iter().map(ToString::to_string).collect()
    }
}
