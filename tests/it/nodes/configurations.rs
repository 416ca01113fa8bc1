//! Nodes that agree have the same configuration: the liveness check compares each one with its log.

use super::wrapped::{Quirk, with};
use crate::support::{play, scenario};
use seaworthy::{Run, Scenario};
use seaworthy_record::violation::{Facts, RuleId, Violation};
use sim_core::ProcessId;

/// Node 0 appends a change that a later leader replaces. `then` are further steps.
fn truncated(change: &str, then: &str) -> Scenario {
    scenario(&format!(
        r#""nodes": 4, "members": {{ "voters": [0, 1, 2] }}, "steps": [{{ "elect": 0 }},
        {{ "propose": "before" }}, {{ "until": {{ "committed": {{ "command": "before", "on": 3 }} }} }},
        {{ "isolate": 0 }}, {{ "change": {{ "to": 0, "changes": "{change}", "expect": "accepted" }} }},
        {{ "elect": 1 }}, {{ "propose": {{ "to": 1, "command": "after" }} }}, {{ "reconnect": 0 }},
        {{ "until": {{ "committed": {{ "command": "after", "on": 3 }} }} }}{then}]"#
    ))
}

/// A change is committed, and then these steps follow.
fn changed(change: &str, then: &str) -> Scenario {
    scenario(&format!(
        r#""nodes": 4, "members": {{ "voters": [0, 1, 2] }}, "steps": [{{ "elect": 0 }},
        {{ "propose": "x" }}, {{ "until": {{ "committed": {{ "command": "x", "on": 3 }} }} }},
        {{ "change": {{ "changes": "{change}", "expect": "accepted" }} }}{then}]"#
    ))
}

fn rules(found: &[Violation]) -> Vec<RuleId> {
    found.iter().filter_map(Violation::rule_id).collect()
}

#[test]
fn a_node_that_keeps_a_truncated_configuration_fails_the_run() {
    for change in ["+3", "-2", "learner +3"] {
        let keeps = with(Quirk::KeepsTruncated, "", truncated(change, ""));
        let outcome = play(&keeps);
        let violation = outcome.violation().unwrap_or_else(|| panic!("{change} passes"));
        assert!(
            matches!(violation.facts.as_deref(), Some(Facts::StaleConfig { index: 2, .. })),
            "{violation}"
        );
        assert_eq!(violation.node, Some(ProcessId(0)));
        assert_eq!(play(&keeps), outcome);
    }
}

#[cfg(feature = "mutations")]
#[test]
fn a_node_that_is_removed_must_not_keep_a_truncated_configuration_either() {
    // Node 0 never hears of its removal. With the bug it thinks that it has no vote, so it never campaigns.
    let removal = r#", { "hold_timers": 0 }, { "isolate": 0 }, { "change": { "to": 1, "changes": "-0" } },
        { "sleep": "100ms" }"#;
    let mut removed = truncated("-0", removal);
    assert_eq!(play(&removed).violations, []);
    removed.mutation = Some("members_not_taken_back".to_string());
    assert_eq!(rules(&play(&removed).violations), [RuleId::StaleConfig]);
}

#[test]
fn a_follower_that_misses_a_change_fails_unless_that_changes_only_learners() {
    assert_eq!(
        rules(&play(&with(Quirk::IgnoresChanges, "", changed("+3", ""))).violations)[..1],
        [RuleId::StaleConfig]
    );

    let learner = with(Quirk::IgnoresLearners, "", changed("learner +3", ""));
    let lenient = play(&learner);
    assert_eq!((rules(&lenient.violations), rules(&lenient.notes())), (vec![], vec![RuleId::StaleConfig]));
    assert_eq!(rules(&play(&Scenario { strict: true, ..learner }).violations), [RuleId::StaleConfig]);
}

#[test]
#[ignore = "slow"]
fn correct_nodes_pass_however_they_report_their_configuration() {
    let snapshots = r#", { "sleep": "100ms" }, { "snapshot": "members" }, { "sleep": "50ms" },
        { "compact": "members" }, { "reboot": 1 }"#;
    let scenarios = [
        truncated("+3", ""),
        truncated("-2", snapshots),
        changed("+3", ""),
        changed("+3", snapshots),
        changed("-2", ""),
        changed("-0", ""),
    ];
    for quirk in [Quirk::None, Quirk::HidesConfigurations, Quirk::ReportsLate] {
        for (number, scenario) in scenarios.iter().enumerate() {
            let scenario = with(quirk, "", scenario.clone());
            for seed in 0..test_host::bulk(2, 30) {
                let outcome = Run::new(&scenario).seed(seed).run().unwrap();
                assert_eq!(outcome.violations, [], "{quirk:?}, scenario {number}, seed {seed}");
                assert!(!rules(&outcome.notes()).contains(&RuleId::StaleConfig));
            }
        }
    }
}

#[cfg(feature = "mutations")]
#[test]
fn the_built_in_node_fails_with_a_truncated_configuration_and_explains_it() {
    let mut buggy = truncated("+3", "");
    assert_eq!(play(&buggy).violations, []);

    buggy.mutation = Some("members_not_taken_back".to_string());
    let (outcome, kept) = seaworthy_failure::report::page::record(&buggy, 1, Default::default()).unwrap();
    assert_eq!(outcome.violations[0].signature().as_str(), "convergence: stale_config in end");
    let explanation = kept.records().explanation(outcome.violation(), Default::default());
    let is_truncation =
        |text: &str| text.starts_with("node 0") && text.contains("truncates its log from index 2");
    assert!(
        explanation.listed.iter().any(|it| it.is_decisive && is_truncation(&it.text)),
        "{}",
        explanation.events
    );
}
