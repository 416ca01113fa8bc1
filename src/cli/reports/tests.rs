//! Checks the private reports with the caveats that no run of the built-in node has.
//! `tests/it/caveats/forms.rs` checks the other reports and the other kinds.

use super::junit::{Package, Properties, Report};
use super::overview::CaveatOverview;
use crate::execute::{Caveat, CaveatFacts, Caveats, Outcome, Run};
use crate::report::Replay;
use crate::scenario::Scenario;
use crate::testing::warnings;
use crate::violation::{Facts, Property, Violation};
use core::time::Duration;
use sim_core::{ProcessId, Stamp, VirtualTime};

/// Returns a caveat of each kind, and words that each of its sentences has.
fn examples() -> [(CaveatFacts, &'static str); 6] {
    let node = ProcessId(1);
    let facts = Facts::StepImpossible { reason: "harmless".into() };
    let violation = Box::new(Violation::of(facts, Stamp { number: 1, at: VirtualTime::ZERO }, None));

    [
        (CaveatFacts::Note { violation }, "(legal"),
        (CaveatFacts::MissedStall { node, point: "before Lock".into() }, "its stall before Lock"),
        (CaveatFacts::OpaqueEntries, "log_matching and"),
        (CaveatFacts::ServerProblem { what: "no Put succeeded".into() }, "no Put succeeded"),
        (CaveatFacts::OpenCall { node, call: "Apply".into() }, "Apply had not returned on node 1"),
        (CaveatFacts::NotChecked { because: "it hides its votes".into() }, "because it hides its votes"),
    ]
}

#[test]
fn the_caveats_of_other_nodes_are_in_junit_in_lists_of_files_and_in_rust_tests() {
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

        let mut overview = CaveatOverview::default();
        overview.add("story", &Caveats::of(&outcome));
        assert_eq!(overview.lines("scenario"), [format!("{} (1 scenario: story)", kind.summary())]);

        let news = warnings::lines(&scenario, &outcome, |_| false).news;
        assert!(news.concat().contains(words), "{kind:?} in a Rust test: {news:?}");
    }
}
