//! Checks the private reports with the warnings that the built-in node never causes.
//! `tests/it/warnings/forms.rs` checks the other reports and the other kinds.

mod examples;
mod warnings;

use super::junit::{Package, Properties, Report};
use crate::conclusion::Warning;
use crate::conclusion::overview::WarningOverview;
use core::time::Duration;
use examples::examples;
use seaworthy_failure::report::Replay;
use seaworthy_outcome::{Outcome, RunWarning, WarningSum};
use seaworthy_record::violation::Property;
use seaworthy_runner::Run;
use seaworthy_scenario::Scenario;

#[test]
fn the_warnings_of_other_nodes_are_in_junit_and_in_file_lists() {
    let scenario = Scenario::new("story", 3);
    let passed = Run::new(&scenario).run().unwrap();

    for (facts, words) in examples() {
        let kind = facts.kind();
        let warnings = vec![RunWarning::new(facts, &[Property::DurableVote])];
        let outcome = Outcome { caveats: warnings, ..passed.clone() };

        let mut properties = Properties::new(Some(&scenario));
        properties.add_run(&outcome, &Replay::default());
        let mut report = Report::new(Package::Run);
        let sum = WarningSum::of(&outcome);
        let warnings = Vec::from_iter(sum.lines(None, 1).into_iter().map(Warning::OfRuns));
        let suite = report.add_properties("story", None, properties, &warnings, Duration::ZERO);
        let output = suite.output.as_deref().unwrap_or_default();
        assert!(output.contains(words), "{kind:?} in JUnit: {output}");

        let mut overview = WarningOverview::default();
        overview.add("story", &sum);
        let lines = super::warnings::lines(&overview.warnings("scenario"));
        assert_eq!(lines, [format!("{} (1 scenario: story)", kind.summary())]);
    }
}
