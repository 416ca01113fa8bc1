//! Says what a passing run has not shown.
//!
//! A test prints each kind of warning once, and without a stack. An expected warning goes to the output that
//! the test harness captures, where `--nocapture` shows it. A test of many seeds holds its lines back until
//! it has passed, so that a failure stands alone.

use super::{RunningTest, edit, environment};
use crate::WarningKind;
use core::fmt::Display;
use seaworthy_outcome::{Outcome, RunWarning, RunWarningKind, ServerWarning, WarningFacts};
use seaworthy_record::record::Cause;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::RuleId;
use seaworthy_scenario::Scenario;
use sim_core::small_map::SmallSet;
use std::sync::{Arc, Mutex, PoisonError};

/// What tells the warnings of two runs apart, without their nodes and times.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Subject {
    Kind(RunWarningKind),
    Waiver(Cause),
    Note(Option<RuleId>),
    Warning(WarningKind, String),
    Text(String),
}

impl Subject {
    fn of(warning: &RunWarning, scenario: &Scenario) -> Self {
        if let Some(server) = &warning.server {
            return Self::of_warning(server);
        }

        match &warning.facts {
            WarningFacts::Waiver { cause, .. } => Self::Waiver(*cause),
            WarningFacts::Note { violation } => Self::Note(violation.rule_id()),
            WarningFacts::IdleStep { verb, .. } => {
                let step = warning.step.as_deref().unwrap_or_default();
                // A test may draw its steps, so without a file only the verb identifies one.
                Self::Text(scenario.file_path().map_or_else(|| verb.clone(), |path| format!("{path} {step}")))
            }
            WarningFacts::SkippedDrill { .. }
            | WarningFacts::UnusedOption { .. }
            | WarningFacts::RulesOff { .. }
            | WarningFacts::NotChecked { .. } => Self::Text(warning.to_string()),
            WarningFacts::UnsupportedCall { call } => Self::Text(call.clone()),
            _ => Self::Kind(warning.kind()),
        }
    }

    fn of_warning(ServerWarning { kind, subject, .. }: &ServerWarning) -> Self {
        let subject = match kind {
            WarningKind::AfterDiskFault => String::new(),
            // Its subject is a line of code.
            WarningKind::SurvivedPanic => subject.clone(),
            _ => subject.replace(char::is_numeric, ""),
        };
        Self::Warning(*kind, subject)
    }
}

/// Returns a sentence with only the first frame of its stack.
fn without_callers(sentence: &str) -> &str {
    sentence.split_once(RunWarning::CALLER).map_or(sentence, |(start, _)| start)
}

/// Returns whether a warning comes from the node or its client, so that every test on that node gets it.
fn is_of_node(warning: &RunWarning) -> bool {
    let kind = warning.kind();
    kind.is_about_node()
        || kind == RunWarningKind::UnsupportedCall
        || warning.warning_kind() == Some(WarningKind::LimitedClient)
}

/// Those of them that a test of this program has shown, each with its node.
static SHOWN_OF_NODES: Mutex<SmallSet<(Option<String>, String)>> = Mutex::new(SmallSet::new());

/// Returns what collects the warnings of the running test.
fn holder() -> Option<Arc<HeldLines>> {
    RunningTest::with(|test| edit(&test.held_warnings, |held| held.upgrade()))
}

/// The warnings of a test of many seeds. Dropping the last clone prints them, unless the test has failed.
#[derive(Clone, Debug, Default)]
pub(crate) struct HeldWarnings(Arc<HeldLines>);

impl HeldWarnings {
    /// Collects the warnings of the running test from now on, unless something else does.
    pub(crate) fn hold(&self) {
        // A process that proptest has forked exits without dropping anything.
        if holder().is_none() && !environment::is_forked() {
            RunningTest::with(|test| test.held_warnings.set(Arc::downgrade(&self.0)));
        }
    }
}

/// The lines about some runs, each with the name of its run.
#[derive(Debug, Default)]
pub(super) struct HeldLines(Mutex<Vec<(String, Lines)>>);

impl Drop for HeldLines {
    fn drop(&mut self) {
        // `proptest!` drops its strategies during the panic with which it fails.
        if std::thread::panicking() {
            return;
        }
        for (run, lines) in self.0.get_mut().unwrap_or_else(PoisonError::into_inner) {
            lines.print(run);
        }
    }
}

/// Prints the warnings of a run, except those that an earlier run of the test reported. `is_known` says which
/// ones the author of the test expects.
pub(crate) fn print(
    run: impl Display,
    scenario: &Scenario,
    outcome: &Outcome,
    is_known: impl Fn(&RunWarning) -> bool,
) {
    let mut shown = SHOWN_OF_NODES.lock().unwrap_or_else(PoisonError::into_inner);
    let key = |warning: &RunWarning| (scenario.implementation.clone(), warning.to_string());
    let is_old =
        |warning: &RunWarning| is_known(warning) || (is_of_node(warning) && shown.contains(&key(warning)));
    let lines = lines(scenario, outcome, is_old);
    shown.extend(outcome.caveats.iter().filter(|warning| is_of_node(warning) && !is_known(warning)).map(key));
    drop(shown);

    if lines.news.is_empty() && lines.expected.is_empty() {
        return;
    }

    // A server warning may reveal a bug by itself, such as a panic that the server survived.
    match holder() {
        Some(held) if outcome.run_stats.server.is_none() => {
            held.0.lock().unwrap_or_else(PoisonError::into_inner).push((run.to_string(), lines));
        }
        _ => lines.print(&run),
    }
}

/// The lines about one run.
#[derive(Debug)]
pub(crate) struct Lines {
    /// Those that a passing test shows.
    pub(crate) news: Vec<String>,
    /// Those that the test harness captures.
    expected: Vec<String>,
}

impl Lines {
    fn print(&self, run: &dyn Display) {
        for line in &self.news {
            environment::warn(&format!("{run}: {line}"));
        }
        for line in &self.expected {
            print_captured(&format!("{run}: {line}"));
        }
    }
}

/// Returns the lines for [`print()`], and counts them as printed.
pub(crate) fn lines(scenario: &Scenario, outcome: &Outcome, is_known: impl Fn(&RunWarning) -> bool) -> Lines {
    let is_news = |warning: &RunWarning| {
        let kind = warning.kind();
        // Most tests of elections and logs have no client.
        let is_usual =
            kind == RunWarningKind::NoCalls || (!scenario.origin.is_written() && kind.is_usual_if_drawn());
        !is_usual && !is_known(warning)
    };

    let news = outcome.caveats.iter().filter(|warning| is_news(warning));
    let expected = outcome.caveats.iter().filter(|warning| !is_news(warning));
    Lines {
        news: new_lines(news, true, scenario, outcome),
        expected: new_lines(expected, false, scenario, outcome),
    }
}

/// Returns the lines of the warnings that the test has not printed yet.
fn new_lines<'a>(
    warnings: impl Iterator<Item = &'a RunWarning>,
    as_news: bool,
    scenario: &Scenario,
    outcome: &Outcome,
) -> Vec<String> {
    let mut printed = RunningTest::with(|test| test.printed_warnings.take());
    let mut all = Vec::new();
    for warning in warnings {
        let subject = || Subject::of(warning, scenario);
        let is_new = !printed.contains(&(subject(), true)) && printed.insert((subject(), as_news));
        all.push((warning, is_new));
    }
    RunningTest::with(|test| test.printed_warnings.set(printed));

    // The impact after a waiver is printed with that waiver.
    let is_about_waiver =
        |warning: &RunWarning| warning.kind().is_serious() && warning.kind() != RunWarningKind::IdleStep;
    let has_new_impact = all.iter().any(|(warning, is_new)| *is_new && is_about_waiver(warning));
    all.retain(|(warning, is_new)| *is_new || (has_new_impact && is_about_waiver(warning)));

    let warnings: Vec<RunWarning> = all.iter().map(|(warning, _)| (*warning).clone()).collect();
    if warnings.is_empty() {
        return Vec::new();
    }

    let lines = Outcome { caveats: warnings, ..outcome.clone() }.warning_lines(Some(scenario));
    lines.iter().map(|line| without_callers(&line.to_string()).to_string()).collect()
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
    use seaworthy_record::violation::Property;
    use seaworthy_runner::Run;

    #[test]
    fn a_problem_of_a_server_is_news_in_a_search_too_but_only_once() {
        let drawn = seaworthy_fuzz::draw(1);
        let passed = Run::new(&Scenario::new("story", 3)).run().unwrap();
        let news = |what: &str| {
            let warnings = vec![RunWarning::of_server(WarningKind::SupervisedExit, None, what)];
            lines(&drawn, &Outcome { caveats: warnings, ..passed.clone() }, |_| false).news.len()
        };
        assert_eq!(["node 1 ended: a", "node 2 ended: a", "node 1 ended: b"].map(news), [1, 0, 1]);
    }

    #[test]
    fn the_panics_of_one_place_or_of_a_full_disk_get_one_line_without_a_stack() {
        let scenario = Scenario::new("story", 3);
        let panics = [
            (WarningKind::SurvivedPanic, "a.rs:1", "node 1 panicked: key a; at a.rs:1, called from b.rs:2"),
            (WarningKind::SurvivedPanic, "a.rs:1", "node 2 panicked: key b; at a.rs:1, called from c.rs:3"),
            (WarningKind::SurvivedPanic, "a.rs:2", "node 2 panicked: key b; at a.rs:2"),
            (WarningKind::AfterDiskFault, "a.rs:5", "node 1 panicked: no log; at a.rs:5"),
            (WarningKind::AfterDiskFault, "a.rs:9", "node 1 panicked: no vote; at a.rs:9"),
        ];
        let warnings = panics
            .map(|(kind, line, what)| RunWarning::of_server(kind, None, what).with_subject(line.into()));
        let outcome = Outcome { caveats: warnings.into(), ..Run::new(&scenario).run().unwrap() };
        assert_eq!(
            lines(&scenario, &outcome, |_| false).news,
            ["node 1 panicked: key a; at a.rs:1", panics[2].2, panics[3].2]
        );
    }

    #[test]
    fn the_warnings_of_other_nodes_are_in_rust_tests() {
        let scenario = Scenario::new("story", 3);
        let passed = Run::new(&scenario).run().unwrap();

        for (facts, words) in examples::examples() {
            let kind = facts.kind();
            let warnings = vec![RunWarning::new(facts, &[Property::DurableVote])];
            let outcome = Outcome { caveats: warnings, ..passed.clone() };

            let news = lines(&scenario, &outcome, |_| false).news;
            assert!(news.concat().contains(words), "{kind:?} in a Rust test: {news:?}");
        }
    }
}
