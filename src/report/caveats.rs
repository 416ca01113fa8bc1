//! The caveats of a run or of many, in the shapes that reports need. The runner has their sentences.

use crate::execute::{CaveatKind, CaveatLine, Outcome};
use crate::scenario::Scenario;

/// Returns the lines that go below the verdict of a run. A failure has only those that may explain it.
///
/// Those about the node are left to [`recognition`](super::text::recognition), which a report has once.
pub(crate) fn below_verdict(scenario: &Scenario, outcome: &Outcome) -> Vec<CaveatLine> {
    let has_passed = outcome.verdict.as_expected();
    let mut lines = outcome.caveat_lines(Some(scenario));
    lines.retain(|line| !line.kind.is_about_node() && (has_passed || line.kind.explains_failure()));
    lines
}

/// Lines about caveats in the two lists that JSON, traces and pages have. They may contain text of the user.
#[derive(Default)]
pub(crate) struct Sentences {
    pub(crate) warnings: Vec<String>,
    /// All the others.
    pub(crate) caveats: Vec<String>,
}

impl Sentences {
    /// Sorts the lines about one run.
    pub(crate) fn of_run(lines: &[CaveatLine]) -> Self {
        Self::of(lines, CaveatKind::is_warning)
    }

    /// Sorts the lines about many runs.
    #[cfg(feature = "cli")]
    pub(crate) fn of_runs(lines: &[CaveatLine]) -> Self {
        Self::of(lines, is_warning_of_runs)
    }

    fn of(lines: &[CaveatLine], is_warning: fn(CaveatKind) -> bool) -> Self {
        let mut sentences = Self::default();
        for line in lines {
            let list = if is_warning(line.kind) { &mut sentences.warnings } else { &mut sentences.caveats };
            list.push(line.to_string());
        }
        sentences
    }
}

/// Returns whether a kind is among the `warnings` of many runs. Released documents have the notes there.
#[cfg(feature = "cli")]
pub(crate) fn is_warning_of_runs(kind: CaveatKind) -> bool {
    kind.is_warning() || kind == CaveatKind::Note
}
