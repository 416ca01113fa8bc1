//! The verdict of a run as text.

use super::about::verdict;
use super::conditions::{Conditions, changed_settings};
use super::logs::log_lines;
use super::warnings::below_verdict;
use super::{on_node, role_counts, title};
use crate::words::full_seed_of;
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::record::{DeathKind, Recognition};
use seaworthy_record::text::{escaped, shortened, time};
use seaworthy_record::violation::{Hindrance, RuleId, Violation};
use seaworthy_runner::build::abilities;
use seaworthy_scenario::{Origin, Scenario};
use seaworthy_view::{self as view, Records};

/// Returns the verdict of a run and its replay line as text.
#[must_use]
pub fn text(scenario: &Scenario, outcome: &Outcome, replay: &str) -> String {
    let mut lines = verdict_lines(scenario, outcome);
    lines.extend(recognition(outcome.recognition.as_ref()).iter().map(|line| format!("  {line}")));
    format!("{}\nreplay: {replay}", lines.join("\n"))
}

/// Returns what was recognised in a whole program, and what is not checked. A report has these lines once.
pub fn recognition(recognition: Option<&Recognition>) -> Vec<String> {
    recognition.map(view::recognition).unwrap_or_default()
}

/// Returns indented lines with the redirected calls, the stack, the lost files and the stalls of a failure.
fn gist(scenario: &Scenario, outcome: &Outcome, violation: &Violation) -> Vec<String> {
    let gist =
        Records::whole(scenario.nodes, &outcome.run_stats.evidence).gist(violation, outcome.run_stats.stalls);
    let responses = outcome.run_stats.server.as_ref().map(|run| run.redirected.as_slice());
    let redirects = view::redirects(violation, responses.unwrap_or_default());
    redirects.iter().chain(&gist).map(|line| format!("  {}", clipped(line))).collect()
}

/// Returns the verdict, and below it what is wrong and what a pass does not show.
pub fn verdict_lines(scenario: &Scenario, outcome: &Outcome) -> Vec<String> {
    let name = if scenario.origin.is_drawn() {
        on_node("a random scenario", scenario.implementation.as_deref())
    } else {
        title(scenario)
    };
    let name = escaped(&name);
    let seed = full_seed_of(scenario, outcome.seed);
    let end = time(outcome.at.nanos());
    let ended = |word: &str| format!("{word} {name}  seed {seed}  ended at {end}");

    let mut lines = match (outcome.verdict, outcome.violation()) {
        (Verdict::Passed | Verdict::Undecided, _) | (Verdict::Failed | Verdict::NoVerdict, None) => {
            vec![ended(outcome.verdict.word())]
        }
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
        (Verdict::Failed | Verdict::NoVerdict, Some(violation)) => failure(scenario, outcome, violation),
    };

    lines[0] += &role_counts(scenario);
    lines.extend(
        below_verdict(scenario, outcome).iter().map(|line| format!("  {}", clipped(&line.to_string()))),
    );
    lines
}

/// Returns the file and the line of the step that found a violation.
pub fn location(scenario: &Scenario, violation: &Violation) -> Option<String> {
    scenario.location_of(violation.step.as_deref()?).map(|location| escaped(&location))
}

/// Returns a printable line for each step that did nothing.
pub fn idle_lines(scenario: &Scenario, outcome: &Outcome) -> Vec<String> {
    let mut lines = outcome.warning_lines(Some(scenario));
    lines.retain(|line| line.kind == seaworthy_outcome::RunWarningKind::IdleStep);
    lines.iter().map(|line| clipped(&line.sentence)).collect()
}

/// Returns the printable verdict on a scenario whose steps do nothing in every run, with their reasons.
pub fn always_idle_lines(scenario: &Scenario, idle: &seaworthy_outcome::AlwaysIdle) -> Vec<String> {
    let mut lines = vec![format!("FAIL {}  {}", escaped(&super::search_title(scenario)), idle.headline())];
    lines.extend(idle.details(scenario).iter().map(|line| format!("  {}", clipped(line))));
    lines
}

/// Returns the printable lines that follow the explanation of a violation and the conditions of its run.
pub fn remarks(scenario: &Scenario, outcome: &Outcome, violation: &Violation) -> Vec<String> {
    let mut lines = Vec::from_iter(location(scenario, violation).map(|at| format!("The step is at {at}.")));
    if Conditions::of(scenario, outcome).is_none() {
        lines.extend(changed_settings(scenario));
    }
    lines.extend(idle_lines(scenario, outcome));

    // The explanation has the logs of the nodes.
    if let Some(Hindrance::Client(_)) = violation.hindrance() {
        lines.extend(log_lines(outcome, scenario.nodes));
    }
    lines
}

/// Returns a note in one line, with its rule.
pub fn note(note: &Violation) -> String {
    use seaworthy_outcome::{RunWarning, WarningFacts};
    RunWarning::new(WarningFacts::Note { violation: note.clone().into() }, &[note.property]).to_string()
}

fn failure(scenario: &Scenario, outcome: &Outcome, violation: &Violation) -> Vec<String> {
    let Violation { property, record, at, cause, .. } = violation;
    let node = scenario.implementation.as_deref();
    let seed = full_seed_of(scenario, outcome.seed);
    let subject = match (&*scenario.origin, node) {
        // Its seed is not the one that the search printed.
        (Origin::Shrunk, _) => on_node("in the minimal reproduction", node),
        (Origin::Derived { .. }, _) => on_node("in a nearby run", node),
        (Origin::Drawn(_) | Origin::Trial(_), Some(node)) => format!("on {node}  seed {seed}"),
        (Origin::Drawn(_), None) => format!("seed {seed}"),
        _ => format!("in {}  seed {seed}", title(scenario)),
    };

    let verdict = verdict(outcome.verdict.word(), Some(*property));
    let mut lines =
        vec![format!("{verdict}  {}  at {}, record {record}", escaped(&subject), time(at.nanos()))];
    lines.extend(finding(violation));
    lines.extend(step_rule(violation).map(|rule| format!("  {rule}: {}", violation.rule())));
    lines.extend(gist(scenario, outcome, violation));
    // The finding about a replay may quote the excuse already.
    let excuse = violation.hindrance().map(Hindrance::excuse).filter(|it| !violation.what.contains(it));
    lines.extend(excuse.map(|excuse| format!("  {excuse}")));
    lines.extend(location(scenario, violation).map(|location| format!("  the step is at {location}")));
    lines.extend(cause.as_ref().map(|cause| format!("  cause: {}", clipped(cause))));
    if property.is_inner() && outcome.recognition.as_ref().is_some_and(|it| it.events.is_some()) {
        lines
            .push("  this trusts the events that the server prints: a late or wrong one can cause it".into());
    }
    if violation.death_kind() == Some(DeathKind::InvalidAction) && !abilities(scenario).has_inferred_records {
        lines.push("  this is a mistake in the adapter: `seaworthy check-node` says what to change".into());
    }

    let others = &outcome.violations[1..];
    if outcome.run_stats.server.is_some() {
        // Each has a cause of its own, and may be the only one that no entry accepts.
        lines.extend(others.iter().map(|other| format!("  also: {}", clipped(other.signature().as_str()))));
    } else {
        lines.extend(other_violations(others));
    }

    lines.extend(log_lines(outcome, scenario.nodes).iter().map(|line| format!("  {}", clipped(line))));
    let conditions = Conditions::of(scenario, outcome).map(|it| it.lines()).unwrap_or_default();
    lines.extend(conditions.iter().map(|line| format!("  {}", clipped(line))));
    lines
}

fn step_rule(violation: &Violation) -> Option<RuleId> {
    violation.rule_id().filter(|rule| rule.is_about_step())
}

/// Returns a line with the properties of the later violations, and one for each wrong step.
fn other_violations(others: &[Violation]) -> Vec<String> {
    let harms = others.iter().filter(|other| step_rule(other).is_none());
    let names = Vec::from_iter(harms.take(4).map(|other| other.property.name()));
    let harms = (!names.is_empty()).then(|| format!("  also: {}", names.join(", ")));

    let line =
        |other: &Violation| Some(format!("  also {}: {}", step_rule(other)?, clipped(&other.first_line())));
    harms.into_iter().chain(others.iter().filter_map(line)).collect()
}

/// The most lines of a violation's text in a report.
const DETAILS_MAX: usize = 9;

/// Returns what is wrong as indented lines: the headline if it says more, and the details.
pub fn finding(violation: &Violation) -> Vec<String> {
    let headline = violation.headline();
    let details = violation.details();
    let mut lines: Vec<&str> = details.lines().map(str::trim_start).collect();
    if lines.len() > DETAILS_MAX {
        // Of a history, the last calls are those that contradict the others.
        lines.splice(2..lines.len() + 3 - DETAILS_MAX, ["(`explain` prints all lines)"]);
    }
    let letters = |text: &str| text.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "");
    let says_more = lines.first().is_some_and(|first| !letters(first).starts_with(&letters(&headline)));
    let headline =
        (says_more && violation.hindrance().is_none()).then(|| format!("  {}:", clipped(&headline)));
    headline.into_iter().chain(lines.iter().map(|line| format!("  {}", clipped(line)))).collect()
}

/// Returns a text as one line of at most 400 characters that is safe to print.
pub fn clipped(text: &str) -> String {
    shortened(&escaped(text.trim_end()), 400, "…").into_owned()
}
