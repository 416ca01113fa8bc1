//! The lines of a report about the warnings of one run.

use super::Outcome;
use crate::warning::print::{excuse, first_idle_lines, gone_from};
use crate::warning::{RunWarning, RunWarningKind, WarningFacts, WarningLine, some_names};
use seaworthy_record::record::Cause;
use seaworthy_record::violation::Property;
use seaworthy_scenario::Scenario;

impl Outcome {
    /// Returns the lines about all warnings of the run, the worst first. With the scenario, those of steps
    /// have their file and line.
    #[must_use]
    pub fn warning_lines(&self, scenario: Option<&Scenario>) -> Vec<WarningLine> {
        let mut lines = self.impact_lines();
        let of_kind = |kind| self.caveats.iter().filter(move |warning| warning.kind() == kind);
        let line = |warning| WarningLine::of(warning, scenario);

        for kind in RunWarningKind::ALL.iter().copied() {
            match kind {
                RunWarningKind::LostWrite | RunWarningKind::LostEntry => {}
                RunWarningKind::Waiver => {
                    lines.extend(of_kind(kind).filter_map(|waiver| self.waiver_line(waiver)))
                }
                RunWarningKind::Breach => {
                    let broken: Vec<Property> = of_kind(kind).flat_map(|it| it.properties.clone()).collect();
                    let named = lines.iter().filter(|line| line.kind == kind).count();
                    if broken.len() > named {
                        let sentence = format!("broken after that: {}", some_names(broken.iter().copied()));
                        lines.push(WarningLine::new(kind, &broken, sentence));
                    }
                }
                RunWarningKind::IdleStep => {
                    // With `check_steps`, the first one is the violation.
                    let failed_step = self.violation().and_then(|violation| violation.step.as_deref());
                    let is_reported = scenario.is_some_and(|scenario| scenario.check_steps)
                        && of_kind(kind).next().is_some_and(|first| first.step.as_deref() == failed_step);
                    let idle = Vec::from_iter(of_kind(kind).skip(is_reported.into()));
                    lines.extend(first_idle_lines(idle.into_iter().map(line)));
                }
                RunWarningKind::UnsupportedCall => {
                    lines.extend(WarningLine::of_unsupported_calls(of_kind(kind)))
                }
                _ => lines.extend(of_kind(kind).map(line)),
            }
        }
        lines
    }

    /// Returns the warnings about a lost entry and about the first property that was broken after a waiver.
    fn impact_lines(&self) -> Vec<WarningLine> {
        let mut causes = Vec::new();
        for warning in &self.caveats {
            if let WarningFacts::Waiver { cause, .. } | WarningFacts::ChecksRestarted { cause, .. } =
                warning.facts
            {
                causes.push(cause);
            }
        }
        let excuse = excuse(&causes);

        let mut lines = Vec::new();
        for warning in &self.caveats {
            if let WarningFacts::LostWrite { index } | WarningFacts::LostEntry { index } = warning.facts {
                let sentence =
                    format!("warning: {}, {excuse} {}", warning.kind().summary(), gone_from(index));
                lines.push(WarningLine::new(warning.kind(), &warning.properties, sentence));
            }
        }

        // A loss says more than the rules that it breaks. With `check_only`, the first of them is its cause.
        let first = self.caveats.iter().find(|warning| warning.kind() == RunWarningKind::Breach);
        if let Some(RunWarning { facts: WarningFacts::Breach { violation }, properties, .. }) = first
            && (lines.is_empty() || causes.contains(&Cause::CheckOnly))
        {
            let sentence =
                format!("warning: {} was broken, {excuse}: {}", violation.property, violation.headline());
            lines.push(WarningLine::new(RunWarningKind::Breach, properties, sentence));
        }
        lines
    }

    /// Returns the line of a waiver without the properties that were violated before it.
    fn waiver_line(&self, waiver: &RunWarning) -> Option<WarningLine> {
        let mut waiver = waiver.clone();
        waiver.properties.retain(|property| self.violations.iter().all(|found| found.property != *property));
        (!waiver.properties.is_empty()).then(|| WarningLine::of(&waiver, None))
    }
}
