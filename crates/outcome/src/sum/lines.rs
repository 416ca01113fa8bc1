//! The lines of a report about the warnings of many runs.

use super::{Case, ExampleRun, KindSum, WarningSum};
use crate::warning::print::{NAMED_MAX, excuse, first_idle_lines, first_of};
use crate::warning::{RunWarningKind, WarningFacts, WarningLine, some_names};
use core::cmp::Reverse;
use seaworthy_record::violation::Property;
use seaworthy_scenario::Scenario;
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallSet;

impl WarningSum {
    /// Returns the lines about all warnings of `total` runs, the worst first. With the scenario, those of
    /// steps have their file and line.
    #[must_use]
    pub fn lines(&self, scenario: Option<&Scenario>, total: u64) -> Vec<WarningLine> {
        let mut lines = Vec::from_iter(self.impact_line());

        for (kind, sum) in &self.0 {
            let properties: Vec<Property> = sum.properties.keys().copied().collect();
            let runs = in_runs(sum.runs);
            let sentence = match kind {
                RunWarningKind::LostWrite | RunWarningKind::LostEntry => continue,
                RunWarningKind::Waiver => {
                    lines.extend(waiver_lines(sum));
                    continue;
                }
                RunWarningKind::Breach => {
                    format!("broken after that in {runs}: {}", some_names(properties.clone()))
                }
                RunWarningKind::NodeStayedDown => {
                    format!("a node with a damaged disk never started again in {runs}")
                }
                RunWarningKind::Note => {
                    format!("notes (legal, and failures only with --strict): {}", rules(sum))
                }
                RunWarningKind::UnsupportedCall => {
                    let line = WarningLine::of_unsupported_calls(sum.cases.iter().map(|case| &case.warning));
                    let sentence = line.map_or_else(|| kind.summary().to_string(), |line| line.sentence);
                    if sum.has_more { format!("{sentence} and others") } else { sentence }
                }
                _ => {
                    lines.extend(case_lines(*kind, sum, scenario, total));
                    continue;
                }
            };
            let share =
                if *kind == RunWarningKind::NodeStayedDown { such_as(sum.example()) } else { String::new() };
            lines.push(WarningLine {
                runs: sum.runs,
                share,
                ..WarningLine::new(*kind, &properties, sentence)
            });
        }
        lines
    }

    /// Returns the warning about the worst impact after a waiver.
    fn impact_line(&self) -> Option<WarningLine> {
        let kind = self.worst()?;
        let runs = self.runs(kind);
        let all = self.runs(RunWarningKind::LostWrite).saturating_add(self.runs(RunWarningKind::LostEntry));
        let rest = if all > runs { format!("; {all} lost a committed entry") } else { String::new() };
        let excuse = excuse(&self.causes().keys().copied().collect::<Vec<_>>());

        let sentence = format!("warning: {}, {excuse}", kind.summary());
        let share = format!(" ({}{}{rest})", in_runs(runs), such_as(self.example(kind)));
        let properties: Vec<Property> = self.properties(kind).keys().copied().collect();
        Some(WarningLine { runs, share, ..WarningLine::new(kind, &properties, sentence) })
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
        if let Some(kind) = self.worst() {
            parts.push(format!("warning: {}", kind.summary()));
        } else if self.runs(RunWarningKind::Waiver) > 0 {
            parts.push(match self.properties(RunWarningKind::Waiver).len() {
                1 => "1 property is waived".to_string(),
                count => format!("{count} properties are waived"),
            });
        }
        if self.runs(RunWarningKind::NodeStayedDown) > 0 {
            parts.push(RunWarningKind::NodeStayedDown.summary().to_string());
        }
        let of_server =
            SmallSet::from_iter(self.suspicions().filter_map(|(warning, _)| warning.warning_kind()));
        parts.extend(of_server.iter().map(ToString::to_string));
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    /// Returns the number of rules with a note in words, unless there is none.
    #[must_use]
    pub fn brief_notes(&self) -> Option<String> {
        let count = self.0.get(&RunWarningKind::Note)?.rules.len();
        Some(format!("{count} note{}", if count == 1 { "" } else { "s" }))
    }
}

/// Returns a line for each case of a kind, and one for the whole kind if the cases do not cover it.
fn case_lines(
    kind: RunWarningKind,
    sum: &KindSum,
    scenario: Option<&Scenario>,
    total: u64,
) -> Vec<WarningLine> {
    let line = |case: &Case| {
        let line = WarningLine::of(&case.warning, scenario);
        if kind.is_about_node() {
            WarningLine { runs: case.runs, ..line }
        } else {
            line.in_runs(case.runs, &such_as(Some(case.example())), total)
        }
    };
    if kind == RunWarningKind::IdleStep {
        return first_idle_lines(sum.cases.iter().map(line));
    }

    let mut lines: Vec<WarningLine> = sum.cases.iter().map(line).collect();
    if !sum.is_covered_by_cases() {
        let ways = if lines.is_empty() { "" } else { " in these and other ways" };
        let properties: Vec<Property> = sum.properties.keys().copied().collect();
        let whole = WarningLine::new(kind, &properties, format!("{}{ways}", kind.summary()));
        lines.push(whole.in_runs(sum.runs, &such_as(sum.example()), total));
    }
    lines
}

/// Returns a line for each reason of a waiver, and one for all waivers if those do not cover them.
fn waiver_lines(sum: &KindSum) -> Vec<WarningLine> {
    let line = |runs: u64, reason: &str, properties: &[Property], example: Option<ExampleRun<'_>>| {
        let sentence = format!("waived in {}, {reason}: {}", in_runs(runs), some_names(properties.to_vec()));
        let such_as = if runs == 1 { "" } else { "such as " };
        let share = example.map(|run| format!(" ({such_as}{run})")).unwrap_or_default();
        WarningLine { runs, share, ..WarningLine::new(RunWarningKind::Waiver, properties, sentence) }
    };

    let all_properties = Vec::from_iter(sum.properties.keys().copied());
    let mut lines = Vec::new();
    for case in &sum.cases {
        let WarningFacts::Waiver { because, .. } = &case.warning.facts else { continue };
        // The other runs may have other numbers.
        let may_differ = case.runs > 1 && because.contains(|letter: char| letter.is_ascii_digit());
        let reason = format!("{}because {because}", if may_differ { "for example " } else { "" });
        // An earlier waiver may have taken some properties in the example, but not in the other runs.
        let properties = if sum.cases.len() == 1 && sum.is_covered_by_cases() {
            &all_properties
        } else {
            &case.warning.properties
        };
        lines.push(line(case.runs, &reason, properties, Some(case.example())));
    }

    if !sum.is_covered_by_cases() {
        lines.push(line(sum.runs, &format!("because of {}", causes(sum)), &all_properties, sum.example()));
    }
    lines
}

/// Names the causes of waivers, or the most frequent of many.
fn causes(sum: &KindSum) -> String {
    let mut causes = Vec::from_iter(&sum.causes);
    if causes.len() > NAMED_MAX {
        sort_by_key(&mut causes, |(_, runs)| Reverse(**runs));
    }
    first_of(&causes.iter().map(|(cause, _)| cause.phrase()).collect::<Vec<_>>())
}

/// Names the rules of notes with their runs, the most frequent first.
fn rules(sum: &KindSum) -> String {
    let mut rules = Vec::from_iter(&sum.rules);
    sort_by_key(&mut rules, |(_, runs)| Reverse(**runs));
    rules.iter().map(|(rule, runs)| format!("{rule} in {}", in_runs(**runs))).collect::<Vec<_>>().join(", ")
}

fn such_as(example: Option<ExampleRun<'_>>) -> String {
    example.map(|run| format!(", such as {run}")).unwrap_or_default()
}

fn in_runs(runs: u64) -> String {
    if runs == 1 { "1 run".to_string() } else { format!("{runs} runs") }
}
