//! Chooses the failures of a list of scenarios that are shown in full.

use seaworthy_campaign::SHOWN_MAX;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::{RuleId, Violation};

/// The reports of the first failures. One that breaks a new rule takes the place of a repetition.
#[derive(Default)]
pub(super) struct Shown {
    reports: Vec<(Option<RuleId>, String)>,
    /// The number of failures without a report.
    pub(super) left_out: usize,
}

impl Shown {
    pub(super) fn add(&mut self, outcome: &Outcome, report: impl FnOnce() -> String) {
        let rule = outcome.violation().and_then(Violation::rule_id);
        if self.reports.len() == SHOWN_MAX {
            self.left_out += 1;
            if self.position(rule).is_some() {
                return;
            }
            let Some(repetition) = self.last_repetition() else { return };
            self.reports.remove(repetition);
        }
        self.reports.push((rule, report()));
    }

    pub(super) fn reports(&self) -> impl Iterator<Item = &str> {
        self.reports.iter().map(|(_, report)| report.as_str())
    }

    fn position(&self, rule: Option<RuleId>) -> Option<usize> {
        self.reports.iter().position(|(shown, _)| *shown == rule)
    }

    fn last_repetition(&self) -> Option<usize> {
        (0..self.reports.len()).rfind(|index| self.position(self.reports[*index].0) != Some(*index))
    }
}
