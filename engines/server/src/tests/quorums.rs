//! Tests what a bare quorum must serve, and what the report says about its outage.

use super::script::Answer::{Refused, Silent};
use super::script::{Fake, fake};
use super::{SLEEP, assert_runs};
use seaworthy_node::ClientOperation::Lease;
use seaworthy_node::FaultTolerance;
use seaworthy_record::violation::Facts;

const ALL: &str = "012";
const SHORT: &str = "'end': { 'live': { 'core': 'quorum', 'within': '20s' } }";
const SUSTAINED: &str = "'end': { 'live': { 'core': 'quorum', 'within': '20s', 'sustained': true } }";

/// Node 0 is down from the third second on, and the first round ends before the 35th if it waits in vain.
const ONE_DOWN: &str = "{ 'sleep': '3s' }, { 'kill': 0 }";

/// Returns five nodes that serve only while `quorum` of them run.
fn five_needing(quorum: usize) -> Fake {
    fake().with(|it| it.nodes = 5).with(|it| it.quorum = quorum).keys(SHORT)
}

/// Returns the facts `has_served` and `survives_one` of a run that fails for its bare quorum.
#[track_caller]
fn explanation(fake: Fake, steps: &str) -> [bool; 2] {
    let violations = fake.run(steps).outcome.violations;
    let Some(Facts::NoQuorumService { has_served, survives_one, .. }) = violations[0].facts.as_deref() else {
        panic!("{violations:?}")
    };
    assert_eq!(violations[0].what.contains("`fault_tolerance = 1`"), survives_one.is_some());
    [has_served.is_some(), survives_one.is_some()]
}

#[test]
fn a_minority_stays_down_unless_the_configuration_or_the_scenario_names_a_number() {
    let declaring = |tolerance| five_needing(4).with(|it| it.server.fault_tolerance = tolerance);
    let only_one = "'program': { 'fault_tolerance': 1 }";
    assert_runs([
        (five_needing(3), SLEEP, "passed"),
        (five_needing(4), SLEEP, "no_quorum_service"),
        (declaring(FaultTolerance::Voters(1)), SLEEP, "passed"),
        (five_needing(4).keys(only_one), SLEEP, "passed"),
        (declaring(FaultTolerance::Minority).keys(only_one), SLEEP, "no_quorum_service"),
    ]);
}

#[test]
fn only_a_cluster_that_needs_a_second_missing_voter_to_stop_gets_advice() {
    let in_a_step = "{ 'sleep': '3s' }, { 'kill': [0, 1] }, { 'await_service': 2 }";
    assert_eq!(explanation(five_needing(4), SLEEP), [false, true]);
    assert_eq!(explanation(five_needing(4), in_a_step), [false, true]);
    assert_eq!(explanation(five_needing(5), SLEEP), [false, false]);
    assert_eq!(explanation(fake().with(|it| it.quorum = 3).keys(SHORT), SLEEP), [false, false]);

    // This outage does not come back when the same voters are down again.
    assert_eq!(explanation(five_needing(3).answers("01234", "*", 3..30, Refused), ONE_DOWN), [false, false]);
}

#[test]
fn a_quorum_that_stops_under_load_fails_only_the_sustained_check() {
    let tiring = || fake().answers(ALL, "put", 12..45, Refused);
    assert_eq!(explanation(tiring().keys(SUSTAINED), ONE_DOWN), [true, false]);
    assert_runs([
        (fake().keys(SUSTAINED), ONE_DOWN, "passed"),
        (fake().answers(ALL, "put", 12..25, Refused).keys(SUSTAINED), ONE_DOWN, "passed"),
    ]);
}

#[test]
fn a_sustained_quorum_must_serve_each_kind_of_call_that_has_worked() {
    let leases = |end| {
        let workload = "'workload': { 'clients': 1, 'operations': 2, 'server': { 'lease': 100 } }";
        fake().offers(&[Lease]).answers(ALL, "lease", 3..30, Refused).keys(workload).keys(end)
    };
    assert_runs([(leases(SHORT), ONE_DOWN, "passed"), (leases(SUSTAINED), ONE_DOWN, "no_quorum_service")]);
}

#[test]
fn the_workload_goes_on_in_a_sustained_round_and_calls_only_the_quorum() {
    let run = |end| {
        let workload = "'workload': { 'clients': 2, 'operations': 1000, 'think': ['100ms', '200ms'] }";
        fake().keys(workload).keys(end).run(ONE_DOWN).outcome
    };
    let [short, sustained, again] = [SHORT, SUSTAINED, SUSTAINED].map(run);
    assert_eq!(sustained.digest, again.digest);

    let further_calls = sustained.run_stats.calls - short.run_stats.calls;
    assert!(further_calls > 40, "{further_calls}");
    assert_eq!(sustained.run_stats.answers - short.run_stats.answers, further_calls);
}

#[test]
fn a_node_must_serve_in_a_bare_quorum_only_if_it_is_a_voter_that_serves_as_a_follower() {
    let flawed = |node, answer| fake().answers(node, "*", 3..30, answer).keys(SHORT);
    assert_runs([
        (flawed("2", Silent), ONE_DOWN, "partial_quorum_service@2, partial_service@2"),
        (flawed("2", Refused), ONE_DOWN, "partial_quorum_service@2, partial_service@2"),
        (fake().answers("2", "*", 3..15, Silent).keys(SHORT), ONE_DOWN, "passed"),
        (flawed("3", Silent).with_extra_node(true), ONE_DOWN, "passed, partial_service@3"),
    ]);
}
