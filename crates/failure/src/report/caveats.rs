//! The warnings of one or many runs, in the forms that reports need. The runner writes their sentences.

use seaworthy_outcome::{CaveatKind, CaveatLine, Outcome, Verdict, WarningKind};
use seaworthy_scenario::Scenario;

/// Returns the lines that go below the verdict of a run. A failure has only those that may explain it.
///
/// Those about the node are left to [`recognition`](super::text::recognition), which a report has once.
pub fn below_verdict(scenario: &Scenario, outcome: &Outcome) -> Vec<CaveatLine> {
    let shows_all = outcome.verdict.as_expected() || outcome.verdict == Verdict::Undecided;
    let may_explain = |line: &CaveatLine| {
        line.kind.explains_failure() || line.warning.is_some_and(WarningKind::is_suspicious)
    };
    let mut lines = outcome.caveat_lines(Some(scenario));
    lines.retain(|line| !line.kind.is_about_node() && (shows_all || may_explain(line)));
    lines
}

/// Warnings, split into the two lists of JSON, traces and HTML reports. They may contain the user's text.
#[derive(Default)]
pub struct Sentences {
    /// The sentences that are warnings.
    pub warnings: Vec<String>,
    /// All the others.
    pub caveats: Vec<String>,
}

impl Sentences {
    /// Sorts the lines about one run.
    pub fn of_run(lines: &[CaveatLine]) -> Self {
        Self::of(lines, CaveatKind::is_warning)
    }

    /// Sorts the lines about many runs.
    pub fn of_runs(lines: &[CaveatLine]) -> Self {
        Self::of(lines, is_warning_of_runs)
    }

    fn of(lines: &[CaveatLine], is_warning: fn(CaveatKind) -> bool) -> Self {
        let mut sentences = Self::default();
        for line in lines {
            let is_suspicious = line.warning.is_some_and(WarningKind::is_suspicious);
            let is_serious = is_suspicious || is_warning(line.kind);
            let list = if is_serious { &mut sentences.warnings } else { &mut sentences.caveats };
            list.push(line.to_string());
        }
        sentences
    }
}

/// Returns whether a kind is among the `warnings` of many runs. Released documents have the notes there.
pub fn is_warning_of_runs(kind: CaveatKind) -> bool {
    kind.is_warning() || kind == CaveatKind::Note
}
