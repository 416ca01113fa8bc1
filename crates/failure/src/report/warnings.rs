//! The warnings of one or many runs, in the forms that reports need. The runner writes their sentences.

use seaworthy_outcome::{Outcome, Severity, Verdict, WarningKind, WarningLine};
use seaworthy_scenario::Scenario;
use serde_json::{Value, json};

/// Returns the lines that go below the verdict of a run. A failure has only those that may explain it.
///
/// Those about the node are left to [`recognition`](super::text::recognition), which a report has once.
pub fn below_verdict(scenario: &Scenario, outcome: &Outcome) -> Vec<WarningLine> {
    let shows_all = outcome.verdict.as_expected() || outcome.verdict == Verdict::Undecided;
    let may_explain = |line: &WarningLine| {
        line.kind.explains_failure() || line.warning.is_some_and(WarningKind::is_suspicious)
    };
    let mut lines = outcome.warning_lines(Some(scenario));
    lines.retain(|line| !line.kind.is_about_node() && (shows_all || may_explain(line)));
    lines
}

/// Warnings, split into the two lists of JSON, traces and HTML reports. They may contain the user's text.
#[derive(Default)]
pub struct Sentences {
    /// The sentences of the serious and the urgent warnings.
    pub serious: Vec<String>,
    /// All the others.
    pub minor: Vec<String>,
}

impl Sentences {
    /// Sorts the lines about one or many runs.
    pub fn of(lines: &[WarningLine]) -> Self {
        let mut sentences = Self::default();
        for line in lines {
            sentences.add(line.severity(), line.to_string());
        }
        sentences
    }

    /// Adds a sentence to the list of its severity.
    pub fn add(&mut self, severity: Severity, sentence: String) {
        let list = if severity == Severity::Minor { &mut self.minor } else { &mut self.serious };
        list.push(sentence);
    }

    /// Returns both lists, each with its key in JSON and JUnit.
    pub fn lists(&self) -> [(&'static str, &[String]); 2] {
        [("warnings", self.serious.as_slice()), ("caveats", self.minor.as_slice())]
    }

    /// Adds both lists to a JSON object.
    pub fn add_to(&self, object: &mut Value) {
        for (key, list) in self.lists() {
            object[key] = json!(list);
        }
    }
}
