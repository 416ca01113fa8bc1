//! Pins the decisions about damage, health, outages, members, leaders and shutdowns.

use super::administration::{standing_after_removal, why_not_added, why_not_removed};
use super::{damage, health, leaders, liveness, outage, shutdown};
use crate::commands::{Obstacle, OpenSetup};
use crate::fixtures::{cluster, found, nodes, offer, refused, server};
use crate::state::{ClusterState, Past, Standing};
use crate::task::Reply;
use crate::verdict::{Exemption, NoVerdictReason};
use seaworthy_node::{FaultTolerance, NodeRole, ServerOffer};
use seaworthy_scenario::{Scenario, Step};
use sim_core::{ProcessId, Span};

const NODE: ProcessId = ProcessId(1);

fn open_setup(cluster: &mut ClusterState, obstacle: Obstacle) {
    cluster.commands.open_setups.insert(NODE, OpenSetup { count: 0, obstacle });
}

#[test]
fn a_cluster_must_survive_damage_to_a_minority_of_its_initial_voters() {
    use FaultTolerance::{Undeclared, Voters};
    for (letters, initial, damaged, fault_tolerance, survives) in [
        ("mmm", "012", "1", Undeclared, true),
        ("mmm", "012", "12", Undeclared, false),
        ("mmmm", "0123", "12", Undeclared, false),
        ("mmmmm", "01234", "12", Undeclared, true),
        ("mmmmm", "01234", "12", Voters(2), true),
        ("mmmmm", "01234", "12", Voters(1), false),
        ("mmmp", "0123", "1", Undeclared, true),
        ("mmmp", "0123", "3", Undeclared, false),
        ("mmms", "012", "1", Undeclared, true),
        ("mmmmu", "01234", "1", Undeclared, false),
    ] {
        let offer = ServerOffer { fault_tolerance, ..offer(&[]) };
        let found = damage::must_survive(&cluster(letters), &nodes(initial), &nodes(damaged), &offer);
        assert_eq!(found, survives, "{letters} without {damaged}, {fault_tolerance:?}");
    }
}

#[test]
fn no_damage_is_confined_after_a_join_or_if_the_voters_lack_the_data() {
    let mut rejoined = cluster("mmm");
    rejoined.nodes[2].has_joined = true;
    assert!(!damage::must_survive(&rejoined, &nodes("012"), &[NODE], &offer(&[])));

    let roles = vec![NodeRole { serves_clients: false, ..NodeRole::default() }];
    assert!(!damage::must_survive(
        &cluster("mmm"),
        &nodes("012"),
        &[NODE],
        &ServerOffer { roles, ..offer(&[]) }
    ));
}

#[test]
fn only_a_minority_of_stopping_voters_may_be_down_in_a_healthy_cluster() {
    for (up, down, stopping, is_enough) in [
        ("0123", "", "", true),
        ("013", "2", "2", true),
        ("013", "2", "1", false),
        ("03", "12", "12", false),
        ("03", "1", "1", false),
        ("012", "3", "3", false),
    ] {
        let found =
            health::has_enough_members(&cluster("mmmp").layout, &nodes(up), &nodes(down), &nodes(stopping));
        assert_eq!(found, is_enough, "{up} up, {down} down");
    }
}

#[test]
fn a_healthy_group_is_a_majority_without_a_link_to_the_other_nodes() {
    // Each pair of digits is a link in one direction.
    for (running, links, group) in [
        ("012", "01 02 12", Some("012")),
        ("012", "21", Some("12")),
        ("01", "01 02 12", Some("01")),
        ("012", "01 21", None),
        ("012", "", None),
        ("0", "01 02 12", None),
    ] {
        let is_open = |from, to| links.split(' ').any(|link| nodes(link) == [from, to]);
        let found =
            health::separate_majority(&cluster("mmm").layout, &nodes("012"), &nodes(running), &is_open);
        assert_eq!(found, group.map(nodes), "{running} with {links}");
    }
}

#[test]
fn a_run_begins_healthy_only_with_fast_and_reliable_links_and_disks() {
    for (fields, is_healthy) in [
        (r#""seed": 1"#, true),
        (r#""network": { "latency": { "constant": "100ms" } }"#, true),
        (r#""network": { "latency": { "constant": "101ms" } }"#, false),
        (r#""network": { "loss": "1%" }"#, false),
        (r#""network": { "corrupt": "1%" }"#, false),
        (r#""storage": { "write": { "constant": "100ms" } }"#, true),
        (r#""storage": { "write": { "constant": "101ms" } }"#, false),
        (r#""storage": { "capacity": 100000 }"#, false),
    ] {
        let text = format!(r#"{{ "name": "a", "nodes": 3, {fields}, "steps": [{{ "sleep": "1s" }}] }}"#);
        let scenario = Scenario::parse("a", &text).unwrap();
        assert_eq!(health::begins_healthy(&scenario, &server(&[])), is_healthy, "{fields}");
    }
}

#[test]
fn a_step_is_calm_if_it_only_waits_calls_or_looks() {
    for (step, is_calm) in [
        (r#"{ "sleep": "1s" }"#, true),
        (r#"{ "call": { "get": "k" } }"#, true),
        (r#"{ "await_service": "all" }"#, true),
        (r#"{ "assert": { "up": 0 } }"#, true),
        (r#"{ "kill": 0 }"#, false),
        (r#"{ "isolate": 0 }"#, false),
    ] {
        assert_eq!(health::is_calm(&Step::from_json(step).unwrap()), is_calm, "{step}");
    }
}

#[test]
fn a_failed_hook_blames_the_server_configuration_only_without_faults_and_limits() {
    for (past, may_be_limit, is_mistake) in
        [(Past::Calm, false, true), (Past::Calm, true, false), (Past::Faulty, false, false)]
    {
        let mut cluster = cluster("mmm");
        open_setup(&mut cluster, Obstacle { may_be_limit, ..Obstacle::new("failed") });
        let [reason] = &outage::reasons(&cluster, &[], past)[..] else { panic!("expected one reason") };
        assert_eq!((reason.kind, reason.node), (NoVerdictReason::FailedCommand, NODE));
        assert_eq!(reason.is_mistake, is_mistake);
    }
}

#[test]
fn an_outage_is_explained_by_unsupported_calls_false_starts_and_inconclusive_hooks() {
    use NoVerdictReason::{FailedCommand, FalseStart, UnsupportedCall};
    let cases: [(_, _, _, &[_]); 5] = [
        (false, false, false, &[]),
        (false, false, true, &[FailedCommand]),
        (false, true, true, &[FalseStart]),
        (true, false, false, &[UnsupportedCall]),
        (true, true, false, &[UnsupportedCall, FalseStart]),
    ];
    for (has_unsupported_call, has_false_start, is_inconclusive, kinds) in cases {
        let mut cluster = cluster("mmm");
        cluster.unsupported_calls.open.extend(has_unsupported_call.then(|| (NODE, "ioctl".into())));
        cluster.false_start = has_false_start.then(|| (NODE, "exit".into()));
        let obstacles = [(NODE, Obstacle { is_inconclusive, ..Obstacle::new("failed") })];

        let reasons = outage::reasons(&cluster, &obstacles, Past::Faulty);
        assert_eq!(Vec::from_iter(reasons.iter().map(|reason| reason.kind)), kinds);
    }
}

#[test]
fn a_healed_cluster_is_exempt_without_a_certain_quorum_or_after_an_interrupted_setup() {
    let cases: [(_, _, _, _, &[_]); 5] = [
        (true, false, false, Past::Faulty, &[]),
        (false, false, false, Past::Calm, &[Exemption::UncertainQuorum]),
        (true, true, false, Past::Faulty, &[Exemption::InterruptedSetup]),
        (true, true, false, Past::Calm, &[]),
        (true, true, true, Past::Faulty, &[]),
    ];
    for (has_quorum, has_open_setup, has_false_start, past, exemptions) in cases {
        let mut cluster = cluster("mmm");
        cluster.false_start = has_false_start.then(|| (NODE, "exit".into()));
        if has_open_setup {
            open_setup(&mut cluster, Obstacle::new("failed"));
        }
        assert_eq!(liveness::exemptions(&cluster, has_quorum, past), exemptions);
    }
}

#[test]
fn a_node_is_removed_only_if_another_member_has_its_role() {
    for (letters, is_asked) in [
        ("mm", true),
        ("mu", true),
        ("mj", true),
        ("mr", false),
        ("ms", false),
        ("um", false),
        ("ru", false),
        ("pm", false),
    ] {
        assert_eq!(why_not_removed(&cluster(letters), NODE, false).is_none(), is_asked, "{letters}");
    }
}

#[test]
fn a_node_is_added_only_while_no_other_change_is_open() {
    for (letters, is_asked) in
        [("ms", true), ("mrr", true), ("mm", false), ("mu", false), ("msj", false), ("msu", false)]
    {
        assert_eq!(why_not_added(&cluster(letters), NODE).is_none(), is_asked, "{letters}");
    }
}

#[test]
fn a_node_counts_as_removed_only_if_no_request_about_it_is_open() {
    for (before, reply, after) in [
        (Standing::Member, found(""), Standing::Removed),
        (Standing::Uncertain, found(""), Standing::Uncertain),
        (Standing::Member, Reply::timeout(), Standing::Uncertain),
        (Standing::Joining, refused(), Standing::Joining),
        (Standing::Member, Reply::Unconnected(String::new()), Standing::Member),
    ] {
        assert_eq!(standing_after_removal(before, &reply), after);
    }
}

#[test]
fn the_newest_claim_to_lead_comes_first() {
    for (earlier, claimants, ordered) in
        [("", "1", "1"), ("0", "02", "20"), ("20", "02", "20"), ("20", "01", "10")]
    {
        assert_eq!(leaders::latest_first(&nodes(earlier), &nodes(claimants)), nodes(ordered));
    }
}

#[test]
fn faults_slow_clocks_and_disk_errors_excuse_a_slow_shutdown() {
    let cases: [(_, _, _, &[_]); 4] = [
        (true, 89, false, &[]),
        (true, 88, false, &[Exemption::ActiveFault]),
        (false, 90, false, &[Exemption::ActiveFault]),
        (true, 90, true, &[Exemption::DiskError]),
    ];
    for (is_healthy, seconds, has_new_error, exemptions) in cases {
        assert_eq!(
            shutdown::status(is_healthy, Span::from_secs(seconds), has_new_error).exemptions,
            exemptions
        );
    }
}

#[test]
fn a_joining_node_must_serve_only_while_all_members_are_certain() {
    for (letters, members, serving) in [("mjrs", "01", "01"), ("mju", "012", "0")] {
        assert_eq!(cluster(letters).members(), nodes(members));
        assert_eq!(cluster(letters).serving(), nodes(serving));
    }
}
