//! Tests the check of bare quorums and the step `await_service`, on a server that answers as each test says.

use super::fake_server::Deed::*;
use super::fake_server::{Asked, Fake};
use super::servers::{STORE, failure, only_the_leader, passes, when};
use seaworthy_node::FaultTolerance;
use seaworthy_outcome::{Outcome, RunWarningKind, WarningKind};
use seaworthy_record::violation::{Facts, RuleId};
use sim_core::ProcessId;

const KEYS: &str = "Put Get";

/// Node 0 is down from the second second on.
const ONE_DOWN: &str = r#""steps": [{ "sleep": "2s" }, { "kill": 0 }],
    "end": { "live": { "core": "quorum", "within": "30s" } }"#;

fn warnings(outcome: &Outcome) -> Vec<(WarningKind, Option<ProcessId>)> {
    outcome.caveats.iter().filter_map(|it| it.server.as_ref()).map(|it| (it.kind, it.node)).collect()
}

fn quorum_checks(outcome: &Outcome) -> u64 {
    outcome.run_stats.server.as_ref().unwrap().activity.quorum_checks
}

/// Returns whether a call falls into the first round of [`ONE_DOWN`], if that round waits until its limit.
fn is_in_first_round(asked: &Asked) -> bool {
    (2..55).contains(&asked.at)
}

#[test]
fn a_bare_quorum_must_serve_both_a_write_and_a_read() {
    let no_write = Fake::new(KEYS, |it| when(is_in_first_round(it) && it.operation == "Put", Hang));
    let no_read = Fake::new(KEYS, |it| when(is_in_first_round(it) && it.operation == "Get", Refuse));
    for (fake, expected) in [(no_write, "Put"), (no_read, "Get")] {
        let found = failure(&fake, ONE_DOWN);
        let Some(Facts::NoQuorumService { down, operation, .. }) = found.facts.as_deref() else {
            panic!("{found:?}")
        };
        assert_eq!((&down[..], operation.as_deref()), (&[ProcessId(0)][..], Some(expected)));
        assert!(matches!(found.facts.as_deref(), Some(Facts::NoQuorumService { survives_one: None, .. })));
    }
}

#[test]
fn only_a_scenario_that_asks_for_the_check_gets_it() {
    let fake = Fake::new(KEYS, |_| Serve);
    assert_eq!(quorum_checks(&passes(&fake, ONE_DOWN)), 1);
    assert_eq!(quorum_checks(&passes(&fake, r#""steps": [{ "kill": 0 }]"#)), 0);
}

#[test]
fn the_second_round_takes_another_voter() {
    let fake = Fake::new(KEYS, |_| Serve);
    passes(&fake, ONE_DOWN);

    let starts = &fake.world.lock().unwrap().starts;
    let restarted = Vec::from_iter(starts.iter().filter(|(_, it)| it.is_restart).map(|(_, it)| it.node));
    assert!(matches!(restarted[restarted.len() - 2..], [0, 1 | 2]), "{restarted:?}");
}

#[test]
fn a_server_without_fault_tolerance_is_healed_at_once() {
    let fake = Fake { fault_tolerance: FaultTolerance::Voters(0), ..Fake::new(KEYS, |_| Serve) };
    let outcome = passes(&fake, ONE_DOWN);
    assert_eq!(quorum_checks(&outcome), 0);
    assert_eq!(outcome.sentences(RunWarningKind::HealedInstead).len(), 1);
}

#[test]
fn a_cluster_that_does_not_serve_with_all_its_nodes_either_fails_for_that() {
    let dead = Fake::new(KEYS, |it| when(it.at >= 2, Hang));
    assert_eq!(failure(&dead, ONE_DOWN).rule_id(), Some(RuleId::NoService));
}

#[test]
fn a_silent_follower_of_a_bare_quorum_fails_the_run() {
    let fake = Fake::new(KEYS, |it| when(is_in_first_round(it) && it.node == 2, NotConnect));
    let found = failure(&fake, ONE_DOWN);
    assert_eq!((found.rule_id(), found.node), (Some(RuleId::PartialQuorumService), Some(ProcessId(2))));
}

#[test]
fn the_followers_of_a_bare_quorum_may_refuse() {
    let fake = Fake::new(STORE, only_the_leader);
    assert_eq!(warnings(&passes(&fake, ONE_DOWN)), []);
}

#[test]
fn a_later_failure_does_not_hide_the_outage_of_a_bare_quorum() {
    let fake = Fake::new("Put Get State", |it| match it.operation.as_str() {
        "State" => when(it.node == 0, Return("another state")),
        _ => when(is_in_first_round(it), Hang),
    });
    let rules = Vec::from_iter(fake.run(ONE_DOWN).unwrap().violations.iter().map(|it| it.rule_id()));
    assert!(rules.len() > 1 && rules.contains(&Some(RuleId::NoQuorumService)), "{rules:?}");
}

#[test]
fn no_quorum_relies_on_a_member_that_has_never_answered() {
    let fake = Fake::new(KEYS, |_| Serve);
    let late = r#""down": [2], "steps": [{ "sleep": "1s" }], "end": { "live": { "core": "quorum" } }"#;
    assert_eq!(quorum_checks(&passes(&fake, late)), 1);

    let starts = &fake.world.lock().unwrap().starts;
    let last = &starts.last().unwrap().1;
    assert_eq!((last.node, last.is_restart), (2, false), "no other node has started since");
}

/// Returns steps that ask all nodes after these faults. Nothing is checked afterwards.
fn asking_after(faults: &str) -> String {
    format!(
        r#""steps": [{{ "sleep": "2s" }}, {faults} {{ "await_service": "all" }}], "end": {{ "stop": "done" }}"#
    )
}

fn with_stuck_node() -> Fake {
    Fake::new(KEYS, |it| when(it.at >= 2 && it.node == 1, Hang))
}

#[test]
fn a_stuck_node_of_a_healthy_cluster_fails_the_run() {
    let hanging_writes =
        Fake::new(KEYS, |it| when(it.at >= 2 && it.node == 1 && it.operation == "Put", Hang));
    let whole_cluster = Fake::new(KEYS, |it| when(it.at >= 2, Hang));
    for (fake, node) in [(with_stuck_node(), Some(1)), (hanging_writes, Some(1)), (whole_cluster, None)] {
        let found = failure(&fake, &asking_after(""));
        assert_eq!((found.rule_id(), found.node), (Some(RuleId::Stuck), node.map(ProcessId)));
    }
    assert_eq!(warnings(&passes(&Fake::new(KEYS, |_| Serve), &asking_after(""))), []);
}

#[test]
fn a_node_whose_stale_reads_never_catch_up_is_stuck() {
    let frozen = |it: &Asked| when(it.at >= 2 && it.node == 1 && it.operation == "Get", Return("probe.1;"));
    let found = failure(&Fake::new("Put Get StaleReads", frozen), &asking_after(""));
    assert_eq!((found.rule_id(), found.node), (Some(RuleId::Stuck), Some(ProcessId(1))));
}

#[test]
fn no_node_counts_as_stuck_while_a_fault_could_explain_that() {
    for fault in [
        r#"{ "pause": 1 }"#,
        r#"{ "isolate": 1 }"#,
        r#"{ "kill": [0, 2] }"#,
        r#"{ "cut": { "between": 0, "and": 2 } }"#,
        r#"{ "hold": { "from": 0, "to": 1 } }"#,
        r#"{ "clog": { "from": 0, "to": 1, "for": "1h" } }"#,
        r#"{ "set_link": { "from": 0, "to": 1, "loss": "50%" } }"#,
        r#"{ "hold_writes": 2 }"#,
        r#"{ "set_clock": { "nodes": 1, "drift": "-50%" } }"#,
    ] {
        let outcome = passes(&with_stuck_node(), &asking_after(&format!("{fault},")));
        assert_eq!(warnings(&outcome), [], "{fault}");
    }
}

#[test]
fn the_step_applies_the_rules_of_a_bare_quorum_while_a_voter_is_away() {
    for fault in [r#"{ "kill": 0 },"#, r#"{ "partition": [[0]] },"#] {
        let outcome = passes(&with_stuck_node(), &asking_after(fault));
        assert_eq!(warnings(&outcome), [(WarningKind::PartialService, Some(ProcessId(1)))], "{fault}");

        let dead = Fake::new(KEYS, |it| when(it.at >= 2, Hang));
        assert_eq!(failure(&dead, &asking_after(fault)).rule_id(), Some(RuleId::NoQuorumService));
        passes(&Fake { fault_tolerance: FaultTolerance::Voters(0), ..dead }, &asking_after(fault));
    }
}
