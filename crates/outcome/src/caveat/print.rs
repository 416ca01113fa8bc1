//! The sentences about the caveats of one run and of many. They may contain text of a user or a node, so a
//! report must escape them.

use super::sum::{Case, KindSum};
use super::{Caveat, CaveatFacts, CaveatKind, Caveats, Runs};
use crate::{IdleStep, Outcome};
use core::cmp::Reverse;
use core::fmt;
use seaworthy_checker::record::{Cause, Recognition};
use seaworthy_checker::violation::{Property, RuleId};
use seaworthy_scenario::{Scenario, Seed};
use std::collections::BTreeSet;

/// The most properties or causes that a sentence names.
const NAMED_MAX: usize = 3;

/// The most idle steps that get a line each.
const IDLE_LINES_MAX: usize = 20;

/// A line of a report about caveats of one kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CaveatLine {
    /// The kind.
    pub kind: CaveatKind,
    /// The properties that the line concerns.
    pub properties: Vec<Property>,
    /// What it says, without its share of the runs.
    pub sentence: String,
    /// The number of runs that it is about.
    pub runs: u64,
    /// That share in words; empty for a single run, and if the sentence has it.
    share: String,
}

impl CaveatLine {
    fn new(kind: CaveatKind, properties: &[Property], sentence: String) -> Self {
        Self { kind, properties: properties.to_vec(), sentence, runs: 1, share: String::new() }
    }

    /// Returns the line of a caveat, which begins with the file and the line of an idle step.
    fn of(caveat: &Caveat, scenario: Option<&Scenario>) -> Self {
        let sentence = match caveat.idle_step().and_then(|idle| scenario?.location_of(&idle.step)) {
            Some(location) => format!("{location}: {caveat}"),
            None => caveat.to_string(),
        };
        Self::new(caveat.kind(), &caveat.properties, sentence)
    }

    fn in_runs(self, runs: u64, seed: Option<Seed>, total: u64) -> Self {
        let example = seed.map(|seed| format!(", such as seed {seed}")).unwrap_or_default();
        let share = if total == 1 { String::new() } else { format!(" ({runs} of {total} runs{example})") };
        Self { runs, share, ..self }
    }
}

impl fmt::Display for CaveatLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.sentence, self.share)
    }
}

impl fmt::Display for Caveat {
    /// Writes the caveat as a sentence.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let summary = self.kind().summary();
        let step = self.step.as_deref().unwrap_or("a step");

        match &self.facts {
            CaveatFacts::LostWrite { index } | CaveatFacts::LostEntry { index } => {
                write!(f, "{summary} {}", gone_from(*index))
            }
            CaveatFacts::Waiver { because, .. } => {
                write!(f, "waived, because {because}: {}", some_names(self.properties.iter().copied()))
            }
            CaveatFacts::ChecksRestarted { because, .. } => write!(f, "{summary}, because {because}"),
            CaveatFacts::Breach { violation } => {
                write!(f, "{} was broken after its waiver: {}", violation.property, violation.headline())
            }
            CaveatFacts::NodeStayedDown { node, error } => {
                write!(f, "node {node} never started again: {error}")
            }
            CaveatFacts::IdleStep { verb, reason } => {
                let idle = IdleStep { step: String::new(), verb: verb.clone(), reason: reason.clone() };
                let is_cut_off = self.properties.contains(&Property::Convergence);
                let rest = if is_cut_off { ", which also skips the liveness check" } else { "" };
                write!(f, "{step} {idle}{rest}")
            }
            CaveatFacts::LivenessSkipped { why } => write!(f, "{summary}: {why}"),
            CaveatFacts::Note { violation } => {
                let rule = violation.rule_id().map_or_else(|| violation.property.name(), RuleId::name);
                write!(f, "note {rule} (legal): {}", violation.what_without_step())
            }

            CaveatFacts::NoCalls => write!(f, "linearizability was not checked: {summary}"),
            CaveatFacts::NoCallServed => f.write_str(summary),
            CaveatFacts::NoCallChecked => {
                f.write_str("linearizability was not checked: no call counts for it")
            }
            CaveatFacts::LocalReads => write!(f, "{summary}: they may be stale"),
            CaveatFacts::Stopped => {
                write!(f, "the `stop` at {step} ended the run: no later step or liveness check ran")
            }
            CaveatFacts::SkippedDrill { drill, why } => write!(f, "the drill `{drill}` was skipped: {why}"),
            CaveatFacts::HealedInstead { what }
            | CaveatFacts::ServerProblem { what }
            | CaveatFacts::UnusedOption { what } => f.write_str(what),

            CaveatFacts::MissedStall { node, point } => {
                let space = if point.is_empty() { "" } else { " " };
                write!(f, "node {node} never reached its stall{space}{point}")
            }
            CaveatFacts::OpaqueEntries => f.write_str(
                "log_matching and leader_completeness were not checked: no entry in a call holds a command \
                 as it was proposed",
            ),
            CaveatFacts::OpenCall { node, call } => {
                write!(f, "{call} had not returned on node {node} when the run ended")
            }
            CaveatFacts::NotChecked { because } => {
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
    let sorted: BTreeSet<_> = properties.into_iter().map(|property| (is_minor(property), property)).collect();
    first_of(&sorted.into_iter().map(|(_, property)| property.name()).collect::<Vec<_>>())
}

fn first_of(names: &[&str]) -> String {
    match names.len() {
        0..=NAMED_MAX => names.join(", "),
        count => format!("{} and {} more", names[..NAMED_MAX - 1].join(", "), count + 1 - NAMED_MAX),
    }
}

fn in_runs(runs: u64) -> String {
    if runs == 1 { "1 run".to_string() } else { format!("{runs} runs") }
}

fn gone_from(index: u64) -> String {
    format!("(entries from index {index} on are gone)")
}

/// Says why a run went on after a violation.
fn excuse(causes: &[Cause]) -> &'static str {
    if causes.contains(&Cause::CheckOnly) && !causes.iter().any(|cause| cause.is_fault()) {
        "in a run with `check_only`"
    } else {
        "after a fault that Raft need not survive"
    }
}

/// Replaces the lines of idle steps beyond [`IDLE_LINES_MAX`] by their number.
fn first_idle_lines(mut lines: Vec<CaveatLine>) -> Vec<CaveatLine> {
    let count = lines.len();
    if count > IDLE_LINES_MAX {
        lines.truncate(IDLE_LINES_MAX);
        let rest = format!("{count} steps in all did nothing; `--format json` lists them");
        lines.push(CaveatLine::new(CaveatKind::IdleStep, &[], rest));
    }
    lines
}

impl IdleStep {
    /// Returns a sentence with the file and line for each of the first steps. They may contain text of the
    /// user.
    #[must_use]
    pub fn lines(steps: &[Self], scenario: &Scenario) -> Vec<String> {
        let lines = steps.iter().map(|step| CaveatLine::of(&step.clone().into(), Some(scenario)));
        first_idle_lines(lines.collect()).iter().map(ToString::to_string).collect()
    }
}

impl Outcome {
    /// Returns the lines about all caveats of the run, the worst first. With the scenario, those of steps
    /// have their file and line.
    #[must_use]
    pub fn caveat_lines(&self, scenario: Option<&Scenario>) -> Vec<CaveatLine> {
        let mut lines = self.harm_lines();
        let of_kind = |kind| self.caveats.iter().filter(move |caveat| caveat.kind() == kind);
        let line = |caveat| CaveatLine::of(caveat, scenario);

        for kind in CaveatKind::ALL.iter().copied() {
            match kind {
                CaveatKind::LostWrite | CaveatKind::LostEntry => {}
                CaveatKind::Waiver => {
                    lines.extend(of_kind(kind).filter_map(|waiver| self.waiver_line(waiver)))
                }
                CaveatKind::Breach => {
                    let broken: Vec<Property> = of_kind(kind).flat_map(|it| it.properties.clone()).collect();
                    let named = lines.iter().filter(|line| line.kind == kind).count();
                    if broken.len() > named {
                        let sentence = format!("broken after that: {}", some_names(broken.iter().copied()));
                        lines.push(CaveatLine::new(kind, &broken, sentence));
                    }
                }
                CaveatKind::IdleStep => {
                    // With `check_steps`, the first one is the violation.
                    let failed_step = self.violation().and_then(|violation| violation.step.as_deref());
                    let is_reported = scenario.is_some_and(|scenario| scenario.check_steps)
                        && of_kind(kind).next().is_some_and(|first| first.step.as_deref() == failed_step);
                    let idle = of_kind(kind).skip(usize::from(is_reported));
                    lines.extend(first_idle_lines(idle.map(line).collect()));
                }
                _ => lines.extend(of_kind(kind).map(line)),
            }
        }
        lines
    }

    /// Returns the warnings about a lost entry and about the first property that was broken after a waiver.
    fn harm_lines(&self) -> Vec<CaveatLine> {
        let mut causes = Vec::new();
        for caveat in &self.caveats {
            if let CaveatFacts::Waiver { cause, .. } | CaveatFacts::ChecksRestarted { cause, .. } =
                caveat.facts
            {
                causes.push(cause);
            }
        }
        let excuse = excuse(&causes);

        let mut lines = Vec::new();
        for caveat in &self.caveats {
            if let CaveatFacts::LostWrite { index } | CaveatFacts::LostEntry { index } = caveat.facts {
                let sentence = format!("warning: {}, {excuse} {}", caveat.kind().summary(), gone_from(index));
                lines.push(CaveatLine::new(caveat.kind(), &caveat.properties, sentence));
            }
        }

        // A loss says more than the rules that it breaks. With `check_only`, the first of them is its cause.
        let first = self.caveats.iter().find(|caveat| caveat.kind() == CaveatKind::Breach);
        if let Some(Caveat { facts: CaveatFacts::Breach { violation }, properties, .. }) = first
            && (lines.is_empty() || causes.contains(&Cause::CheckOnly))
        {
            let sentence =
                format!("warning: {} was broken, {excuse}: {}", violation.property, violation.headline());
            lines.push(CaveatLine::new(CaveatKind::Breach, properties, sentence));
        }
        lines
    }

    /// Returns the line of a waiver without the properties that were violated before it.
    fn waiver_line(&self, waiver: &Caveat) -> Option<CaveatLine> {
        let mut waiver = waiver.clone();
        waiver.properties.retain(|property| self.violations.iter().all(|found| found.property != *property));
        (!waiver.properties.is_empty()).then(|| CaveatLine::of(&waiver, None))
    }
}

impl Caveats {
    /// Returns the lines about all caveats of `total` runs, the worst first. With the scenario, those of
    /// steps have their file and line.
    #[must_use]
    pub fn lines(&self, scenario: Option<&Scenario>, total: u64) -> Vec<CaveatLine> {
        let mut lines = Vec::from_iter(self.harm_line());

        for (kind, sum) in &self.0 {
            let properties: Vec<Property> = sum.properties.keys().copied().collect();
            let runs = in_runs(sum.runs);
            let sentence = match kind {
                CaveatKind::LostWrite | CaveatKind::LostEntry => continue,
                CaveatKind::Waiver => {
                    format!(
                        "waived in {runs}, because of {}: {}",
                        causes(sum),
                        some_names(properties.clone())
                    )
                }
                CaveatKind::Breach => {
                    format!("broken after that in {runs}: {}", some_names(properties.clone()))
                }
                CaveatKind::NodeStayedDown => {
                    let example = sum.seed.map(|seed| format!(", such as seed {seed}")).unwrap_or_default();
                    format!("a node with a damaged disk never started again in {runs}{example}")
                }
                CaveatKind::Note => format!("notes (legal, and failures only with --strict): {}", rules(sum)),
                _ => {
                    lines.extend(case_lines(*kind, sum, scenario, total));
                    continue;
                }
            };
            lines.push(CaveatLine { runs: sum.runs, ..CaveatLine::new(*kind, &properties, sentence) });
        }
        lines
    }

    /// Returns the warning about the worst harm after a waiver.
    fn harm_line(&self) -> Option<CaveatLine> {
        let (kind, Runs { runs, seed }) = self.worst()?;
        let all = self.runs(CaveatKind::LostWrite).saturating_add(self.runs(CaveatKind::LostEntry));
        let rest = if all > runs { format!("; {all} lost a committed entry") } else { String::new() };
        let excuse = excuse(&self.causes().keys().copied().collect::<Vec<_>>());

        let sentence =
            format!("warning: {}, {excuse} ({}, such as seed {seed}{rest})", kind.summary(), in_runs(runs));
        let properties: Vec<Property> = self.properties(kind).keys().copied().collect();
        Some(CaveatLine { runs, ..CaveatLine::new(kind, &properties, sentence) })
    }

    /// Counts the kinds that are usual for random scenarios, in one sentence. It can stand for their lines.
    #[must_use]
    pub fn usual_if_drawn(&self) -> Option<String> {
        let usual = self.kinds().filter(|kind| kind.is_usual_if_drawn());
        let parts: Vec<String> =
            usual.map(|kind| format!("{} ({})", kind.summary(), in_runs(self.runs(kind)))).collect();
        (!parts.is_empty()).then(|| format!("usual for random scenarios: {}", parts.join(", ")))
    }

    /// Returns the worst warnings in a few words, except idle steps.
    #[must_use]
    pub fn brief(&self) -> Option<String> {
        let mut parts = Vec::new();
        if let Some((kind, _)) = self.worst() {
            parts.push(format!("warning: {}", kind.summary()));
        } else if self.runs(CaveatKind::Waiver) > 0 {
            parts.push(match self.properties(CaveatKind::Waiver).len() {
                1 => "1 property is waived".to_string(),
                count => format!("{count} properties are waived"),
            });
        }
        if self.runs(CaveatKind::NodeStayedDown) > 0 {
            parts.push(CaveatKind::NodeStayedDown.summary().to_string());
        }
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    /// Returns the number of rules with a note in words, unless there is none.
    #[must_use]
    pub fn brief_notes(&self) -> Option<String> {
        let count = self.0.get(&CaveatKind::Note)?.rules.len();
        Some(format!("{count} note{}", if count == 1 { "" } else { "s" }))
    }
}

/// Returns a line for each case of a kind, and one for the whole kind if the cases do not cover it.
fn case_lines(kind: CaveatKind, sum: &KindSum, scenario: Option<&Scenario>, total: u64) -> Vec<CaveatLine> {
    let line = |Case { caveat, runs, seed }: &Case| {
        let line = CaveatLine::of(caveat, scenario);
        if kind.is_about_node() {
            CaveatLine { runs: *runs, ..line }
        } else {
            line.in_runs(*runs, Some(*seed), total)
        }
    };
    let mut lines: Vec<CaveatLine> = sum.cases.iter().map(line).collect();
    if kind == CaveatKind::IdleStep {
        return first_idle_lines(lines);
    }

    // Older results have only the number of runs.
    let covered = sum.cases.iter().fold(0_u64, |covered, case| covered.saturating_add(case.runs));
    if sum.has_more || covered < sum.runs {
        let ways = if lines.is_empty() { "" } else { " in these and other ways" };
        let properties: Vec<Property> = sum.properties.keys().copied().collect();
        let whole = CaveatLine::new(kind, &properties, format!("{}{ways}", kind.summary()));
        lines.push(whole.in_runs(sum.runs, sum.seed, total));
    }
    lines
}

/// Names the causes of waivers, or the most frequent of many.
fn causes(sum: &KindSum) -> String {
    let mut causes = Vec::from_iter(&sum.causes);
    if causes.len() > NAMED_MAX {
        causes.sort_by_key(|(_, runs)| Reverse(**runs));
    }
    first_of(&causes.iter().map(|(cause, _)| cause.phrase()).collect::<Vec<_>>())
}

/// Names the rules of notes with their runs, the most frequent first.
fn rules(sum: &KindSum) -> String {
    let mut rules = Vec::from_iter(&sum.rules);
    rules.sort_by_key(|(_, runs)| Reverse(**runs));
    rules.iter().map(|(rule, runs)| format!("{rule} in {}", in_runs(**runs))).collect::<Vec<_>>().join(", ")
}
