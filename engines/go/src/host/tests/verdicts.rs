//! Tests the last reads of a run and its warnings, on a server that answers as each test says.

use super::fake_server::Deed::*;
use super::fake_server::{Asked, Deed, Fake};
use super::servers::{STORE, WORK, failure, healthy, only_the_leader, passes, when};
use seaworthy_node::NodeRole;
use seaworthy_outcome::{Outcome, WarningKind};
use seaworthy_record::violation::RuleId;
use seaworthy_server::Roster;
use sim_core::{ProcessId, Span};

/// A write, and a fault that the end of the run heals after two seconds.
const FAILOVER: &str = r#""steps": [{ "call": { "op": { "put": { "key": "x", "value": "1" } }, "to": 1 } },
    { "isolate": 0 }, { "sleep": "2s" }]"#;

fn warnings(outcome: &Outcome) -> Vec<(WarningKind, Option<ProcessId>)> {
    outcome.caveats.iter().filter_map(|it| it.server.as_ref()).map(|it| (it.kind, it.node)).collect()
}

fn ending(outcome: &Outcome) -> Span {
    outcome.at.since(outcome.ending.unwrap().at)
}

fn reads_x(asked: &Asked) -> bool {
    asked.operation == "Get" && asked.key == "x"
}

#[test]
fn only_the_reads_on_new_connections_tell_a_lost_write_from_a_stale_read() {
    let lost = Fake::new("Put Get", |it| when(reads_x(it) && it.is_reconnected, Return("")));
    assert_eq!(failure(&lost, FAILOVER).signature().as_str(), "linearizability: not_linearizable lost_write");

    let kept = Fake::new("Put Get", |it| when(reads_x(it) && !it.is_reconnected, Return("")));
    assert_eq!(failure(&kept, FAILOVER).signature().as_str(), "linearizability: not_linearizable stale_read");
}

/// Runs a write and a fault on two stores behind a proxy. Returns the signatures.
fn behind_proxy(fields: &'static str, deed: fn(&Asked) -> Deed) -> Vec<String> {
    let store = NodeRole { name: "store".into(), serves_clients: false, ..NodeRole::default() };
    let proxy = NodeRole { name: "proxy".into(), votes: false, ..NodeRole::default() };
    let fake = Fake { roster: Roster::new(vec![store, proxy]), ..Fake::new(fields, deed) };
    let scenario = r#""roles": ["store", "store", "proxy"], "steps": [{ "sleep": "1s" },
        { "call": { "put": { "key": "x", "value": "1" } } }, { "sleep": "1s" },
        { "call": { "put": { "key": "x", "value": "2" } } }, { "isolate": 0 }, { "sleep": "2s" }]"#;

    let outcome = fake.run(scenario).unwrap();
    if outcome.violations.is_empty() {
        assert_eq!(warnings(&outcome), [(WarningKind::LimitedClient, None)]);
    }
    outcome.violations.iter().map(|it| it.signature().to_string()).collect()
}

#[test]
fn stale_reads_through_a_proxy_may_miss_a_write_only_until_the_time_limit() {
    let run = |deed| behind_proxy("Put Get StaleReads", deed);
    let lost = ["linearizability: not_linearizable lost_write"];
    assert_eq!(run(|it| when(it.operation == "Put" && it.key == "x", Discard)), lost);
    assert_eq!(run(|it| when(it.operation == "Put" && it.at == 2, Discard)), lost);
    assert_eq!(run(|it| when(reads_x(it) && it.at < 70, Return("1"))), [""; 0]);

    let refuses_at_times = |it: &Asked| when(reads_x(it), if it.at % 40 > 37 { Refuse } else { Return("1") });
    assert_eq!(run(refuses_at_times), lost);
}

#[test]
#[ignore = "slow"]
fn a_log_whose_last_reads_lag_loses_no_probe() {
    let lagging = |it: &Asked| when(it.operation == "Read" && it.is_reconnected, Lag);
    passes(&Fake::new("Append Read StaleReads", lagging), FAILOVER);
    assert_eq!(behind_proxy("Publish Read StaleReads", lagging), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn a_log_with_stale_reads_that_loses_entries_in_a_failover_is_no_outage() {
    let run = |deed| behind_proxy("Publish Read StaleReads", deed);
    let lost = ["stream_consistency: append_lost"];
    assert_eq!(run(|it| when(it.operation == "Publish" && it.at == 2, Discard)), lost);
    // The deposed leader takes the first probe.
    assert_eq!(run(|it| when(it.operation == "Publish" && it.at == 4, Discard)), lost);

    let reused = ["stream_consistency: position_reused log"];
    assert_eq!(run(|it| when(it.is_reconnected, RollBack)), reused);
    let lost_probes = |it: &Asked| when(it.operation == "Read" && it.at >= 4, RollBack);
    assert_eq!(behind_proxy("Append Read StaleReads", lost_probes), reused);
}

#[test]
fn the_last_reads_wait_for_one_leader_or_else_for_fifteen_election_timeouts() {
    // Node 0 is deposed after 40 s, and takes the write with it.
    let slow = Fake::new("Put Get Leader", |it| match it.operation.as_str() {
        "Leader" => when(it.node == 1 || (it.node == 0 && it.at < 40), Return("true")),
        _ => when(reads_x(it) && it.at >= 40, Return("")),
    });
    assert!(failure(&slow, FAILOVER).signature().as_str().ends_with("lost_write"));

    assert_eq!(ending(&passes(&Fake::new(STORE, only_the_leader), FAILOVER)).nanos() / 1_000_000_000, 0);
    for fields in ["Put Get", "Put Get Leader"] {
        let seconds = ending(&passes(&Fake::new(fields, |_| Serve), FAILOVER)).nanos() / 1_000_000_000;
        assert_eq!(seconds, 15, "{fields}");
    }
}

#[test]
fn two_nodes_must_not_keep_claiming_to_lead() {
    let two = Fake::new(STORE, |it| when(it.operation == "Leader" && it.node > 0, Return("true")));
    let found = failure(&two, FAILOVER);
    assert_eq!(found.signature().as_str(), "convergence: no_progress elect in end");
    assert!(found.what.ends_with("nodes 1 and 2 still claim to lead"), "{}", found.what);
}

#[test]
fn a_warning_that_fails_the_run_hides_no_other_violation() {
    let fake = Fake::new(STORE, |it| match it.operation.as_str() {
        "Leader" => Return("true"),
        "Put" => when(it.at > 0 && it.node == 1, Refuse),
        _ => when(reads_x(it) && it.is_reconnected, Return("")),
    });
    let outcome = Fake { fail_on: WarningKind::ALL.to_vec(), ..fake }.run(FAILOVER).unwrap();
    let rules = Vec::from_iter(outcome.violations.iter().filter_map(|it| it.rule_id()));
    assert_eq!(rules, [RuleId::NoService, RuleId::NotLinearizable, RuleId::ServerWarning]);
}

#[test]
#[ignore = "slow"]
fn a_node_that_took_writes_must_not_refuse_them_unless_it_only_follows() {
    let refusing = |deed: fn(&Asked) -> _| Fake::new("Put Get State", deed);
    let found =
        failure(&refusing(|it| when(it.operation == "Put" && it.at > 0 && it.node == 1, Refuse)), FAILOVER);
    assert_eq!((found.rule_id(), found.node), (Some(RuleId::NoService), Some(ProcessId(1))));

    // Two nodes took writes before the fault, but each may have led a group for its key.
    let all_but_one = refusing(|it| when(it.operation == "Put" && it.at > 0 && it.node != 2, Refuse));
    let named = [0, 1].map(|node| (WarningKind::RefusingNode, Some(ProcessId(node))));
    assert_eq!(warnings(&passes(&all_but_one, FAILOVER)), named);

    // Node 1 was the leader, and now node 2 is.
    let late = FAILOVER.replace("2s", "12s");
    assert_eq!(warnings(&passes(&Fake::new(STORE, only_the_leader), &late)), []);

    // Node 1 serves until the moment at which node 2 does.
    let busy = r#""workload": { "clients": 1, "operations": 900, "think": ["10ms", "20ms"] },
        "steps": [{ "isolate": 0 }, { "sleep": "12s" }]"#;
    assert_eq!(warnings(&passes(&Fake::new(STORE, only_the_leader), busy)), []);

    // The deposed leader still answers for a second, in turns with its successor.
    let overlapping = |it: &Asked| if it.at == 10 && it.node == 1 { Serve } else { only_the_leader(it) };
    let calls = [2, 1, 2].map(|node| format!(r#"{{ "call": {{ "get": "x", "to": {node} }} }}"#)).join(",");
    let in_turns =
        format!(r#""steps": [{{ "isolate": 0 }}, {{ "sleep": "10s" }}, {calls}, {{ "sleep": "2s" }}]"#);
    assert_eq!(warnings(&passes(&Fake::new(STORE, overlapping), &in_turns)), []);
}

#[test]
fn an_exit_before_the_first_write_has_no_verdict() {
    let fake = Fake { exiting: Some(1), ..Fake::new(STORE, |it| when(it.at < 5, Fail)) };
    let error = fake.run(WORK).unwrap_err();
    assert!(error.message.contains("it ended before the cluster had served"), "{}", error.message);

    let bootstrap = r#""program": { "while_forming": true }, "steps": [{ "sleep": "3s" }]"#;
    let outcome = passes(&Fake { exiting: Some(1), ..healthy() }, bootstrap);
    assert_eq!(warnings(&outcome), [(WarningKind::EarlyExit, Some(ProcessId(1)))]);
}
