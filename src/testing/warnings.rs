//! Says what a passing run has not shown.
//!
//! Every caveat is printed. One that is no news goes to the output that the test harness captures, where
//! `--nocapture` shows it.

use super::environment;
use crate::execute::{Caveat, CaveatFacts, CaveatKind, Outcome};
use crate::record::Cause;
use crate::scenario::Scenario;
use crate::text::escaped;
use crate::violation::RuleId;
use core::cell::Cell;
use core::fmt::Display;
use std::collections::BTreeSet;

/// What tells the caveats of two runs apart, without their nodes and times.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Kind(CaveatKind),
    Waiver(Cause),
    Note(Option<RuleId>),
    Text(String),
}

impl Subject {
    fn of(caveat: &Caveat, scenario: &Scenario) -> Self {
        match &caveat.facts {
            CaveatFacts::Waiver { cause, .. } => Self::Waiver(*cause),
            CaveatFacts::Note { violation } => Self::Note(violation.rule_id()),
            CaveatFacts::IdleStep { verb, .. } => {
                let step = caveat.step.as_deref().unwrap_or_default();
                // A test may draw its steps, so without a file only the verb identifies one.
                Self::Text(scenario.location_of(step).map_or_else(|| verb.clone(), |line| line + step))
            }
            CaveatFacts::SkippedDrill { .. } | CaveatFacts::UnusedOption { .. } => {
                Self::Text(caveat.to_string())
            }
            // Details, such as the last error, follow a semicolon.
            CaveatFacts::ServerProblem { what } => {
                Self::Text(what.split(';').next().unwrap_or(what).replace(char::is_numeric, ""))
            }
            _ => Self::Kind(caveat.kind()),
        }
    }
}

thread_local! {
    /// What the running test has printed, and whether as news. A test of many runs prints each subject once.
    static PRINTED: Cell<BTreeSet<(Subject, bool)>> = const { Cell::new(BTreeSet::new()) };
}

/// Prints the caveats of a run, except those that an earlier run of the test had. `is_known` says which ones
/// the author of the test expects.
pub(crate) fn print(
    run: impl Display,
    scenario: &Scenario,
    outcome: &Outcome,
    is_known: impl Fn(&Caveat) -> bool,
) {
    let Lines { news, expected } = lines(scenario, outcome, is_known);
    for line in news {
        environment::warn(&format!("{run}: {line}"));
    }
    for line in expected {
        print_captured(&format!("{run}: {line}"));
    }
}

/// The lines about one run.
pub(crate) struct Lines {
    /// Those that a passing test shows.
    pub(crate) news: Vec<String>,
    /// Those that the test harness captures.
    expected: Vec<String>,
}

/// Returns the lines for [`print()`], and counts them as printed.
pub(crate) fn lines(scenario: &Scenario, outcome: &Outcome, is_known: impl Fn(&Caveat) -> bool) -> Lines {
    let is_news = |caveat: &Caveat| {
        let kind = caveat.kind();
        // Most tests of elections and logs have no client.
        let is_usual =
            kind == CaveatKind::NoCalls || (!scenario.origin.is_written() && kind.is_usual_if_drawn());
        // A test has no summary that would count these, and one may be a panic.
        (!is_usual || kind == CaveatKind::ServerProblem) && !is_known(caveat)
    };

    let news = outcome.caveats.iter().filter(|caveat| is_news(caveat));
    let expected = outcome.caveats.iter().filter(|caveat| !is_news(caveat));
    Lines {
        news: new_lines(news, true, scenario, outcome),
        expected: new_lines(expected, false, scenario, outcome),
    }
}

/// Returns the lines of the caveats that the test has not printed yet.
fn new_lines<'a>(
    caveats: impl Iterator<Item = &'a Caveat>,
    as_news: bool,
    scenario: &Scenario,
    outcome: &Outcome,
) -> Vec<String> {
    let mut printed = PRINTED.take();
    let mut all = Vec::new();
    for caveat in caveats {
        let subject = (Subject::of(caveat, scenario), as_news);
        let is_new = !printed.contains(&subject);
        all.push((caveat, is_new.then_some(subject)));
    }

    // The harm after a waiver is printed with that waiver.
    let is_about_waiver =
        |caveat: &Caveat| caveat.kind().is_warning() && caveat.kind() != CaveatKind::IdleStep;
    let has_new_harm = all.iter().any(|(caveat, subject)| subject.is_some() && is_about_waiver(caveat));
    all.retain(|(caveat, subject)| subject.is_some() || (has_new_harm && is_about_waiver(caveat)));

    let caveats: Vec<Caveat> = all.iter().map(|(caveat, _)| (*caveat).clone()).collect();
    printed.extend(all.into_iter().filter_map(|(_, subject)| subject));
    PRINTED.set(printed);
    if caveats.is_empty() {
        return Vec::new();
    }

    let lines = Outcome { caveats, ..outcome.clone() }.caveat_lines(Some(scenario));
    lines.iter().map(ToString::to_string).collect()
}

#[expect(clippy::print_stderr, reason = "the test harness captures only these macros")]
fn print_captured(line: &str) {
    eprintln!("{}", escaped(line));
}

#[cfg(test)]
#[path = "../../crates/cli/src/reports/tests/examples.rs"]
mod examples;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::execute::Run;
    use crate::violation::Property;

    #[test]
    fn a_problem_of_a_server_is_news_in_a_search_too_but_only_once() {
        let drawn = crate::fuzz::draw(1);
        let passed = Run::new(&Scenario::new("story", 3)).run().unwrap();
        let news = |what: &str| {
            let caveats = vec![Caveat::new(CaveatFacts::ServerProblem { what: what.into() }, &[])];
            lines(&drawn, &Outcome { caveats, ..passed.clone() }, |_| false).news.len()
        };
        assert_eq!(["node 1 panicked: a", "node 2 panicked: a", "node 1 panicked: b"].map(news), [1, 0, 1]);
    }

    #[test]
    fn the_caveats_of_other_nodes_are_in_rust_tests() {
        let scenario = Scenario::new("story", 3);
        let passed = Run::new(&scenario).run().unwrap();

        for (facts, words) in examples::examples() {
            let kind = facts.kind();
            let caveats = vec![Caveat::new(facts, &[Property::DurableVote])];
            let outcome = Outcome { caveats, ..passed.clone() };

            let news = lines(&scenario, &outcome, |_| false).news;
            assert!(news.concat().contains(words), "{kind:?} in a Rust test: {news:?}");
        }
    }
}
