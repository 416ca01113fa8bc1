//! Checks the private reports with the warnings that the built-in node never causes.
//! `tests/it/caveats/forms.rs` checks the other reports and the other kinds.

mod examples;

use super::junit::{Package, Properties, Report};
use super::overview::WarningOverview;
use core::time::Duration;
use examples::examples;
use seaworthy_checker::violation::Property;
use seaworthy_failure::report::Replay;
use seaworthy_runner::{Caveat, Caveats, Outcome, Run};
use seaworthy_scenario::Scenario;

#[test]
fn the_warnings_of_other_nodes_are_in_junit_and_in_file_lists() {
    let scenario = Scenario::new("story", 3);
    let passed = Run::new(&scenario).run().unwrap();

    for (facts, words) in examples() {
        let kind = facts.kind();
        let caveats = vec![Caveat::new(facts, &[Property::DurableVote])];
        let outcome = Outcome { caveats, ..passed.clone() };

        let mut properties = Properties::new(Some(&scenario));
        properties.add_run(&outcome, &Replay::default());
        let mut report = Report::new(Package::Run);
        let suite = report.add_properties("story", None, properties, Duration::ZERO);
        let output = suite.system_out.as_ref().map_or("", |text| text.as_str());
        assert!(output.contains(words), "{kind:?} in JUnit: {output}");

        let mut overview = WarningOverview::default();
        overview.add("story", &Caveats::of(&outcome));
        assert_eq!(overview.lines("scenario", false), [format!("{} (1 scenario: story)", kind.summary())]);
    }
}
