//! The verdict of a run as text.

use super::{on_node, title};
use crate::execute::build::abilities;
use crate::execute::{IdleStep, Outcome, Verdict};
use crate::fuzz::{Strategy, Warnings};
use crate::record::DeathKind;
use crate::record::Recognition;
use crate::scenario::{Scenario, Seed};
use crate::text::{escaped, time};
use crate::view::{self, Records};
use crate::violation::{Property, RuleId, Violation};

/// Returns the verdict of a run and its replay line as text.
#[must_use]
pub fn text(scenario: &Scenario, outcome: &Outcome, replay: &str) -> String {
    let mut lines = verdict_lines(scenario, outcome);
    lines.extend(recognition(outcome.recognition.as_ref()).iter().map(|line| format!("  {line}")));
    format!("{}\nreplay: {replay}", lines.join("\n"))
}

/// Returns what was recognised in a whole program, and what is not checked. A report has these lines once.
pub(crate) fn recognition(recognition: Option<&Recognition>) -> Vec<String> {
    recognition.map(view::recognition).unwrap_or_default()
}

/// Returns indented lines with the stack, the blocked goroutines and the stalls of a program that has failed.
fn gist(scenario: &Scenario, outcome: &Outcome, violation: &Violation) -> Vec<String> {
    let gist =
        Records::whole(scenario.nodes, &outcome.happened.evidence).gist(violation, outcome.happened.stalls);
    gist.iter().map(|line| format!("  {}", clipped(line))).collect()
}

/// Returns the verdict, and below it what is wrong and what a pass does not show.
pub(crate) fn verdict_lines(scenario: &Scenario, outcome: &Outcome) -> Vec<String> {
    let name = if is_drawn(scenario) {
        on_node("a random scenario", scenario.implementation.as_deref())
    } else {
        title(scenario)
    };
    let name = escaped(&name);
    let seed = Seed(outcome.seed);
    let end = time(outcome.at.nanos());
    let ended = |word: &str| format!("{word} {name}  seed {seed}  ended at {end}");

    let mut lines = match (outcome.verdict, outcome.violation()) {
        (Verdict::Passed, _) | (Verdict::Failed, None) => vec![ended(outcome.verdict.word())],
        (Verdict::FailedAsExpected(property), _) => {
            let found = outcome.violations.iter().find(|violation| violation.property == property);
            let demand = format!("  the scenario demands a violation of {property}, and it happened:");
            let found = found.into_iter().flat_map(|found| [finding(found), gist(scenario, outcome, found)]);
            [ended("PASS"), demand].into_iter().chain(found.flatten()).collect()
        }
        (Verdict::FailedToFail(property), _) => {
            vec![
                ended("FAIL"),
                format!("  the scenario demands a violation of {property}, but there was none"),
            ]
        }
        (Verdict::Failed, Some(violation)) => failure(scenario, outcome, violation),
    };

    let mut notes = warnings(scenario, outcome);
    notes.extend(outcome.excused.iter().map(|why| format!("liveness was not checked: {why}")));
    if outcome.verdict == Verdict::Passed {
        // The user has not written the options of a random scenario.
        let unwritten = if is_drawn(scenario) { scenario.unused() } else { Vec::new() };
        notes.extend(outcome.notes.iter().map(note));
        notes.extend(outcome.caveats(scenario).into_iter().filter(|caveat| !unwritten.contains(caveat)));
    }
    lines.extend(notes.iter().map(|note| format!("  {}", clipped(note))));
    lines
}

/// Returns the file and the line of the step that found a violation.
pub(crate) fn location(scenario: &Scenario, violation: &Violation) -> Option<String> {
    scenario.location_of(violation.step.as_deref()?).map(|location| escaped(&location))
}

/// Returns the warnings about a run, and then its idle steps. They may contain text of the user.
pub(crate) fn warnings(scenario: &Scenario, outcome: &Outcome) -> Vec<String> {
    [Warnings::of_run(outcome), idle_lines(scenario, outcome)].concat()
}

/// Returns a sentence for each step that the user has written, and that did nothing.
pub(crate) fn idle_lines(scenario: &Scenario, outcome: &Outcome) -> Vec<String> {
    // The scenarios in a capsule are known only by their names.
    let is_shrunk = scenario.name.strip_prefix("shrunk_").is_some_and(|it| it.parse::<Property>().is_ok());
    if is_drawn(scenario) || is_shrunk {
        return Vec::new();
    }

    // With `check_steps`, the first one is the violation.
    let failed_step = outcome.violation().and_then(|violation| violation.step.as_deref());
    let steps = match outcome.idle_steps.as_slice() {
        [first, rest @ ..] if scenario.check_steps && failed_step == Some(&first.step) => rest,
        all => all,
    };
    IdleStep::lines(steps, scenario)
}

/// Returns a note in one line, with its rule.
pub(crate) fn note(note: &Violation) -> String {
    let rule = note.rule_id().map_or_else(|| note.property.name(), RuleId::name);
    format!("note {rule} (legal): {}", note.what_without_step())
}

/// Returns whether the search has drawn a scenario. Its name then only says how.
fn is_drawn(scenario: &Scenario) -> bool {
    Strategy::of_scenario(scenario).is_some()
}

fn failure(scenario: &Scenario, outcome: &Outcome, violation: &Violation) -> Vec<String> {
    let Violation { property, record, at, cause, .. } = violation;
    let node = scenario.implementation.as_deref();
    let seed = Seed(outcome.seed);
    let subject = match node {
        // Its seed is not the one that the search printed.
        _ if scenario.name == format!("shrunk_{property}") => on_node("in the minimal reproduction", node),
        _ if !is_drawn(scenario) => format!("in {}  seed {seed}", title(scenario)),
        Some(node) => format!("on {node}  seed {seed}"),
        None => format!("seed {seed}"),
    };

    let mut lines =
        vec![format!("FAIL {property}  {}  at {}, record {record}", escaped(&subject), time(at.nanos()))];
    lines.extend(finding(violation));
    lines.extend(gist(scenario, outcome, violation));
    lines.extend(location(scenario, violation).map(|location| format!("  the step is at {location}")));
    lines.extend(cause.as_ref().map(|cause| format!("  cause: {}", clipped(cause))));
    if violation.death_kind() == Some(DeathKind::InvalidAction) && !abilities(scenario).has_inferred_records {
        lines.push("  this is a mistake in the adapter: `seaworthy check-node` says what to change".into());
    }

    let others: Vec<&str> =
        outcome.violations[1..].iter().take(4).map(|other| other.property.name()).collect();
    if !others.is_empty() {
        lines.push(format!("  also: {}", others.join(", ")));
    }
    lines
}

/// The most lines of a violation's text in a report.
const DETAILS_MAX: usize = 9;

/// Returns what is wrong as indented lines: the headline if it says more, and the details.
pub(crate) fn finding(violation: &Violation) -> Vec<String> {
    let headline = violation.headline();
    let details = violation.details();
    let mut lines: Vec<&str> = details.lines().map(str::trim_start).collect();
    if lines.len() > DETAILS_MAX {
        // Of a history, the last calls are those that contradict the others.
        lines.splice(2..lines.len() + 3 - DETAILS_MAX, ["(`explain` prints all lines)"]);
    }
    let letters = |text: &str| text.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "");
    let says_more = lines.first().is_some_and(|first| letters(first) != letters(&headline));
    let headline = says_more.then(|| format!("  {}:", clipped(&headline)));
    headline.into_iter().chain(lines.iter().map(|line| format!("  {}", clipped(line)))).collect()
}

/// Returns a text as one line of at most 400 characters that is safe to print.
pub(crate) fn clipped(text: &str) -> String {
    let clean = escaped(text.trim_end());
    match clean.char_indices().nth(400) {
        Some((end, _)) => format!("{}…", &clean[..end]),
        None => clean,
    }
}
