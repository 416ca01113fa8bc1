//! Formats the verdict and the warnings of a [`Conclusion`]. Each function shows every warning that it gets.

use crate::conclusion::{Conclusion, Verdict, Warning};
use crate::terminal::annotation::github_line;
use crate::terminal::interrupt;
use crate::terminal::output::Output;
use seaworthy_failure::report::Sentences;
use seaworthy_outcome::WarningSum;
use serde_json::{Value, json};

/// Splits warnings into the serious and the minor ones. They may contain the user's text.
pub(crate) fn sentences<'a>(warnings: impl IntoIterator<Item = &'a Warning>) -> Sentences {
    let mut sentences = Sentences::default();
    for warning in warnings {
        sentences.add(warning.severity(), warning.to_string());
    }
    sentences
}

/// Returns whether a warning is the same for all runs of a node. The terminal and HTML show those with what
/// was recognised in the node.
pub(crate) fn is_about_node(warning: &Warning) -> bool {
    warning.line().is_some_and(|line| line.kind.is_about_node())
}

/// Returns the lines for the terminal.
pub(crate) fn lines<'a>(warnings: impl IntoIterator<Item = &'a Warning>) -> Vec<String> {
    warnings.into_iter().filter(|warning| !is_about_node(warning)).map(Warning::printable).collect()
}

/// Returns the row of a file with its warnings and notes in a few words.
pub(crate) fn row(verdict: String, warnings: &WarningSum) -> String {
    let parts = [verdict].into_iter().chain(warnings.brief()).chain(warnings.brief_notes());
    parts.collect::<Vec<_>>().join("  ")
}

/// Prints why a command did not do all of its work: as an error, unless the report shows something worse.
pub(crate) fn print_reason(conclusion: &Conclusion, output: &mut Output) {
    let Some(reason) = &conclusion.reason else { return };
    match conclusion.verdict {
        // The counts of a quiet report would look complete.
        Verdict::Fail | Verdict::NoVerdict | Verdict::NotReproduced if interrupt::is_requested() => {
            output.warn(reason)
        }
        Verdict::Fail | Verdict::Different | Verdict::NoVerdict | Verdict::NotReproduced => {
            output.info(reason)
        }
        Verdict::Undecided | Verdict::Incomplete | Verdict::NothingRun => output.error(reason),
        Verdict::Pass | Verdict::Interrupted => {}
    }
}

/// Adds the fields that the JSON documents of all concluded commands have.
pub(crate) fn with_conclusion(mut document: Value, conclusion: &Conclusion) -> Value {
    document["verdict"] = json!(conclusion.verdict.word());
    document["reason"] = json!(conclusion.reason);
    sentences(&conclusion.warnings).add_to(&mut document);
    document
}

/// Returns the annotations for GitHub. It shows only ten of each level, so the warnings of a level share one.
pub(crate) fn annotations(conclusion: &Conclusion) -> Vec<String> {
    let reason = conclusion.reason.as_deref();
    let mut lines = Vec::from_iter(reason.map(|why| github_line("error", conclusion.verdict.word(), why)));

    let (serious, others): (Vec<_>, Vec<_>) =
        conclusion.warnings.iter().partition(|warning| warning.is_serious());
    for (level, title, warnings) in [("warning", "warnings", serious), ("notice", "caveats", others)] {
        if !warnings.is_empty() {
            let text = Vec::from_iter(warnings.into_iter().map(Warning::printable)).join("\n");
            lines.push(github_line(level, title, &text));
        }
    }
    lines
}
