//! Which of a server's own assertions its runs have reached.

use seaworthy_record::record::AssertionKind;
use seaworthy_record::text::escaped;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The most assertions. The first ones by their messages stay, whatever the order of the runs is.
const KEPT_MAX: usize = 4_096;

/// The most assertions that a line names.
const NAMED_MAX: usize = 40;

/// The runs that have reached each assertion, by its message. It leaves out those that no run may reach.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssertionCounts(BTreeMap<String, Runs>);

/// The number of runs that have reached an assertion, and of those in which it was true at least once.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Runs {
    reached: u64,
    held: u64,
}

impl AssertionCounts {
    /// Returns whether the server has reported no such assertion.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Notes an assertion within one run. `holds` is `None` if the server only declares it.
    pub(super) fn note(&mut self, kind: AssertionKind, message: &str, holds: Option<bool>) {
        if !matches!(kind, AssertionKind::Unreachable | AssertionKind::Agreement) {
            let runs = self.0.entry(message.to_string()).or_default();
            runs.reached |= u64::from(holds.is_some());
            runs.held |= u64::from(holds == Some(true));
            self.limit();
        }
    }

    pub(super) fn merge(&mut self, next: &Self) {
        for (message, runs) in &next.0 {
            let sum = self.0.entry(message.clone()).or_default();
            sum.reached = sum.reached.saturating_add(runs.reached);
            sum.held = sum.held.saturating_add(runs.held);
        }
        self.limit();
    }

    fn limit(&mut self) {
        while self.0.len() > KEPT_MAX {
            self.0.pop_last();
        }
    }

    pub(super) fn is_plausible(&self, runs: u64) -> bool {
        self.0.values().all(|it| it.held <= it.reached && it.reached <= runs)
    }

    /// Returns printable lines about the assertions of the runs that have passed.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        if self.is_empty() {
            return Vec::new();
        }

        let all = self.0.len();
        let held = self.0.values().filter(|runs| runs.held > 0).count();
        let first = if all >= KEPT_MAX { "the first " } else { "" };
        let mut lines = vec![format!("assertions true in a passed run: {held} of {first}{all}")];
        lines.extend(self.line("never reached", |runs| runs.reached == 0));
        lines.extend(self.line("never true", |runs| runs.reached > 0 && runs.held == 0));
        lines
    }

    fn line(&self, label: &str, is_listed: fn(Runs) -> bool) -> Option<String> {
        let mut listed = self.0.iter().filter(|(_, runs)| is_listed(**runs));
        let mut names = Vec::from_iter(listed.by_ref().take(NAMED_MAX).map(|(name, _)| format!("`{name}`")));
        let others = listed.count();
        if others > 0 {
            names.push(format!("and {others} more"));
        }
        (!names.is_empty()).then(|| escaped(&format!("assertions {label}: {}", names.join(", "))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sum_is_bounded_and_does_not_depend_on_the_order_of_its_runs() {
        let run = |first: usize, holds: Option<bool>| {
            let mut counts = AssertionCounts::default();
            for number in first..first + KEPT_MAX {
                counts.note(AssertionKind::Sometimes, &format!("{number:05}"), holds);
            }
            counts
        };
        let mut sum = run(0, None);
        let mut reversed = run(50, Some(true));
        sum.merge(&reversed);
        reversed.merge(&run(0, None));

        assert_eq!(sum, reversed);
        assert!(sum.lines()[0].ends_with("4046 of the first 4096"));
        assert!(sum.lines()[1].ends_with("`00039`, and 10 more"));
    }
}
