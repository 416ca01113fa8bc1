//! Clusters whose nodes run different implementations.

use super::{on, raft};
use crate::support::scenario;
use seaworthy::{Run, Verdict};
use seaworthy_node::{Builtin, BuiltinSettings, Declaration, Difference, Feature, Implementation};
use seaworthy_record::record::Directive;
use seaworthy_record::violation::Property;
use sim_core::ProcessId;

/// Returns the built-in node with a declaration of its own.
fn next_version() -> Implementation {
    let features = Feature::ALL.iter().copied().filter(|feature| *feature != Feature::FlowControl);
    let declaration =
        Declaration::new("next", "2").with_features(features).with_differences([Difference::LateSends]);
    Implementation::new::<Builtin>(declaration, BuiltinSettings::default())
}

#[test]
fn each_node_is_checked_by_its_own_declaration() {
    let scenario = scenario(r#""steps": [LED, { "propose": "x" }, { "reboot": "all" }]"#);
    let run = || Run::new(&scenario).implementation(1, next_version());
    let mut records = Vec::new();
    let outcome = run().observer(&mut records).run().unwrap();
    assert_eq!(outcome.verdict, Verdict::Passed, "{:?}", outcome.violations);
    assert_eq!(outcome, run().run().unwrap());
    let Some(Directive::Rules(nodes)) = Directive::of(&records[0].1) else { panic!("{:?}", records[0]) };
    let rules = nodes
        .iter()
        .map(|node| (node.differences.late_sends, node.send_limits.is_some_and(|it| it.overdue.nanos() > 0)));
    assert_eq!(rules.collect::<Vec<_>>(), [(false, true), (true, false), (false, true)]);
}

#[test]
fn only_the_node_with_the_faulty_version_is_accused() {
    // Node 1 is elected with an entry of an earlier term, and replicates it.
    let fields = r#""initial": { "1": { "log": [1] } }, "steps": [{ "campaign": 1 }, { "sleep": "100ms" }],
        "end": { "stop": "only the commit matters" }"#;
    let scenario = on("small", scenario(fields));
    let accused = |faulty: u16| {
        let [_, with_bug] = raft::implementations();
        let outcome = Run::new(&scenario).implementation(faulty, with_bug).run().unwrap();
        outcome.violation().map(|violation| (violation.property, violation.node))
    };
    assert_eq!(accused(1), Some((Property::CommitLegality, Some(ProcessId(1)))));
    assert_eq!(accused(2), None);
}

#[test]
fn an_implementation_that_does_not_fit_the_cluster_is_refused() {
    let scenario = scenario(r#""steps": []"#);
    let error = |node, implementation| {
        Run::new(&scenario).implementation(node, implementation).run().unwrap_err().message
    };
    let [small, _] = raft::implementations();
    assert!(error(2, small).starts_with("small@1.0 on node 2 cannot read the messages of builtin@"));
    assert_eq!(error(3, next_version()), "there is no node 3 to run next@2: the cluster has 3 nodes");
}
