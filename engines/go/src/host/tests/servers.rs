//! Tests how servers are started, called, operated and checked.

use super::fake_server::Deed::{self, *};
use super::fake_server::{Asked, Fake};
use super::program_warnings;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::{Property, RuleId, Violation};
use seaworthy_runner::step_skip_reason;
use seaworthy_scenario::Step;
use sim_core::{DeathKind, ProcessId, Span};

pub(super) const STORE: &str = "Setup Put Get CompareAndSwap Delete State Leader Join Remove";
const LOG: &str = "Append Read";

pub(super) const WORK: &str = r#""workload": { "clients": 2, "operations": 40, "think": ["10ms", "20ms"] },
    "steps": [{ "await_clients": { "within": "200s" } }, { "sleep": "3s" }]"#;

pub(super) fn healthy() -> Fake {
    Fake::new(STORE, |_| Serve)
}

/// Does this if the condition holds, and serves otherwise.
pub(super) fn when(condition: bool, deed: Deed) -> Deed {
    if condition { deed } else { Serve }
}

#[track_caller]
pub(super) fn passes(fake: &Fake, fields: &str) -> Outcome {
    let outcome = fake.run(fields).unwrap();
    assert_eq!(outcome.violations, []);
    outcome
}

#[track_caller]
pub(super) fn failure(fake: &Fake, fields: &str) -> Violation {
    fake.run(fields).unwrap().violation().expect("the run fails").clone()
}

/// Node 1 leads for ten seconds, and then node 2. Only the leader serves.
pub(super) fn only_the_leader(asked: &Asked) -> Deed {
    let leads = asked.node == if asked.at < 10 { 1 } else { 2 };
    match asked.operation.as_str() {
        "Leader" => when(leads, Return("true")),
        "State" => Serve,
        _ => when(!leads, Refuse),
    }
}

#[test]
fn healthy_servers_serve_every_call_and_their_final_check_does_not_wait() {
    for fields in [STORE, LOG, "Put Get", "Put Get StaleReads"] {
        let outcome = passes(&Fake::new(fields, |_| Serve), WORK);
        assert_eq!(outcome.run_stats.calls, 80, "{fields}");
        assert_eq!(outcome.run_stats.answers, 80, "{fields}");
        assert_eq!(outcome.at.since(outcome.ending.unwrap().at), Span::ZERO);
        assert_eq!(program_warnings(&outcome), [""; 0]);
        assert!(outcome.recognition.unwrap().is_opaque());
    }
}

#[test]
fn a_change_without_a_sync_is_at_stake_until_linux_has_surely_stored_it() {
    for (age, is_lost) in [("39s", true), ("41s", false)] {
        let fake = Fake { makes_directory: true, ..healthy() };
        passes(&fake, &format!(r#""steps": [{{ "sleep": "{age}" }}, {{ "reboot": 0 }}]"#));
        assert_eq!(fake.world.lock().unwrap().made, [true, is_lost], "{age}");
    }
}

#[test]
fn a_client_needs_a_store_or_a_log() {
    for (fields, error) in [("Put", "needs `Put` and `Get`"), ("Put Get Append Read", "one client for each")]
    {
        assert!(Fake::new(fields, |_| Serve).connect("1").unwrap_err().to_string().contains(error));
    }
}

#[test]
fn clients_and_steps_find_the_only_node_that_serves() {
    for fields in [STORE, LOG, "Put Get", "Put Get Leader"] {
        assert!(passes(&Fake::new(fields, only_the_leader), WORK).run_stats.answers > 50);
    }

    let steps = r#""steps": [{ "call": { "op": { "put": { "key": "x", "value": "1" } }, "bind": "old" } },
        { "assert": { "leader_is": "old" } }, { "assert": { "count": { "of": "followers", "equals": 2 } } },
        { "call": { "op": { "get": "x" }, "to": 0, "expect": "not_leader" } }, { "kill": "leader" },
        { "assert": { "no_leader": {} } }, { "until": { "that": { "leader_is": 2 }, "within": "9s" } },
        { "call": { "op": { "get": "x" }, "expect": { "value": "1" } } }]"#;
    passes(&Fake::new(STORE, only_the_leader), steps);
}

#[test]
fn a_restarted_leader_no_longer_counts_as_one() {
    let steps = r#""steps": [{ "reboot": "leader" }, { "assert": { "no_leader": {} } }]"#;
    passes(&Fake::new(STORE, only_the_leader), steps);
}

#[test]
fn the_number_of_clients_is_limited() {
    passes(&healthy(), r#""workload": { "clients": 32 }, "steps": []"#);
    let error = healthy().run(r#""workload": { "clients": 33 }, "steps": []"#).unwrap_err();
    assert!(error.message.contains("at most 32"), "{}", error.message);
}

#[test]
fn a_node_without_a_connection_has_not_refused_a_call() {
    let fake = Fake::new(STORE, |it| when(it.key == "x", NotConnect));
    let steps = r#""steps": [{ "call": { "op": { "get": "x" }, "to": 0, "expect": "not_leader" } }]"#;
    assert_eq!(failure(&fake, steps).rule_id(), Some(RuleId::UnexpectedCallResult));
}

#[test]
fn a_watch_must_report_a_new_write_at_the_end() {
    const WATCHED: &str = "Append Read Watch";
    passes(&Fake::new(WATCHED, |_| Serve), WORK);

    // The end comes during the longest back-off.
    let late = Fake::new(WATCHED, |it| when(it.operation == "Watch" && it.at < 4, Fail));
    let hurried = r#""workload": { "clients": 1, "operations": 1 }, "steps": [{ "sleep": "3500ms" }],
        "end": { "live": { "within": "100ms" } }"#;
    passes(&late, hurried);

    let silent = Fake::new(WATCHED, |it| when(it.operation == "Watch" && it.node == 1, Hang));
    let found = failure(&silent, WORK);
    assert_eq!(found.rule_id(), Some(RuleId::WatchSilent));
    assert_eq!(found.node, Some(ProcessId(1)));

    let broken = failure(&Fake::new(WATCHED, |it| when(it.operation == "Watch", Fail)), WORK);
    assert!(broken.what.ends_with("broken"), "{broken}");
}

#[test]
fn a_watch_that_fails_moves_on_and_is_repeated_ever_more_slowly() {
    let refuses = |it: &Asked| when(it.operation == "Watch" && (it.node != 2 || it.at < 20), Refuse);
    let fake = Fake::new("Append Read Watch", refuses);
    passes(&fake, WORK);

    let attempts = fake.world.lock().unwrap().asked.iter().filter(|it| it.operation == "Watch").count();
    assert!((20..50).contains(&attempts), "{attempts}");
}

#[test]
fn an_append_that_was_refused_must_not_be_in_the_log() {
    let steps = r#""steps": [{ "sleep": "1s" },
        { "call": { "op": { "put": { "key": "x", "value": "a" } }, "to": 0, "expect": "not_leader" } },
        { "call": { "op": { "get": "k2" } } }]"#;
    let fake = Fake::new(LOG, |it| match (it.operation.as_str(), it.at) {
        ("Append", 1..) => Refuse,
        ("Read", 1..) => Return("a"),
        _ => Serve,
    });
    assert_eq!(failure(&fake, steps).rule_id(), Some(RuleId::EntryInvented));
}

#[test]
fn only_a_stale_read_may_miss_an_entry() {
    let lagging = |it: &Asked| when(it.operation == "Read" && it.at == 1, Return(""));
    let steps = r#""steps": [{ "call": { "op": { "put": { "key": "x", "value": "newer" } } } },
        { "sleep": "1s" }, { "call": { "op": { "get": "k1" } } }]"#;
    passes(&Fake::new("Append Read StaleReads", lagging), steps);
    assert_eq!(failure(&Fake::new(LOG, lagging), steps).rule_id(), Some(RuleId::EntryLost));
}

#[test]
fn replicas_that_nothing_reads_get_a_warning() {
    let warnings = program_warnings(&passes(&Fake::new("Put Get", only_the_leader), WORK));
    assert!(warnings.concat().contains("no `State`"), "{warnings:?}");
}

#[test]
fn a_panic_fails_after_a_join() {
    let fake = Fake { at_signal: Some(DeathKind::Panic), ..healthy() };
    let steps = r#""steps": [{ "administer": { "operation": "join", "node": 2 } }, { "shutdown": 2 }]"#;
    let joining = format!(r#""members": {{ "voters": [0, 1] }}, {steps}"#);
    assert_eq!(failure(&fake, &joining).property, Property::NoPanic);
}

#[test]
fn a_wiped_majority_waives_what_rests_on_its_disks() {
    let fake = Fake::new(STORE, |it| when(it.operation == "State" && it.node == 1, Return("a")));
    let outcome = passes(&fake, r#""steps": [{ "kill": [1, 2] }, { "wipe": [1, 2] }]"#);
    for property in [Property::Linearizability, Property::ReplicaConsistency, Property::NoPanic] {
        assert!(outcome.is_waived(property), "{property}");
    }
}

#[test]
fn a_wiped_minority_waives_nothing_and_stays_down_with_a_warning() {
    let wipe = r#""steps": [{ "kill": 1 }, { "wipe": 1 }]"#;
    let outcome = passes(&Fake::new(STORE, |it| when(it.node == 1 && it.at > 0, Fail)), wipe);
    assert_eq!(outcome.waived().iter().find(|(property, _)| !property.is_inner()), None);
    assert_eq!(program_warnings(&outcome), ["the liveness check has left out the damaged node 1"]);

    let differs = Fake::new(STORE, |it| when(it.operation == "State" && it.node == 2, Return("a")));
    assert_eq!(failure(&differs, wipe).rule_id(), Some(RuleId::QuietReplicasDiffer));
}

#[test]
fn a_server_that_ends_during_bootstrap_and_never_serves_has_no_verdict() {
    let fake = Fake { exiting: Some(1), ..Fake::new(STORE, |_| Fail) };
    let error =
        fake.run(r#""program": { "while_forming": true }, "steps": [{ "sleep": "3s" }]"#).unwrap_err();
    assert!(error.message.contains("the end; it ended at its first start"), "{}", error.message);
}

#[test]
fn a_call_appends_to_a_log_and_reads_a_position() {
    let steps = r#""steps": [{ "call": { "op": { "append": { "key": "x", "value": "a" } }, "expect": "ok" } },
        { "call": { "op": { "get": "k2" }, "expect": { "value": "a" } } },
        { "call": { "op": { "get": "k3" }, "expect": "not_found" } }]"#;
    passes(&Fake::new(LOG, |_| Serve), steps);
}

#[test]
fn a_write_with_an_unknown_outcome_is_never_repeated() {
    let fake = Fake::new(STORE, |it| when(it.operation == "Put" && it.key == "x", Fail));
    passes(
        &fake,
        r#""steps": [{ "call": { "op": { "put": { "key": "x", "value": "1" } }, "expect": "timeout" } }]"#,
    );
    assert_eq!(
        fake.world.lock().unwrap().asked.iter().filter(|it| it.key == "x").count(),
        3,
        "and two reads"
    );
}

#[test]
fn a_cluster_may_start_slowly_but_must_serve() {
    assert_eq!(passes(&Fake::new(STORE, |it| when(it.at < 50, Hang)), WORK).run_stats.answers, 80);

    let never = failure(&Fake::new(STORE, |_| Fail), WORK);
    assert_eq!(never.rule_id(), Some(RuleId::NoFirstWrite));
    assert!(never.what.contains("broken"), "{}", never.what);
    passes(&healthy(), r#""down": [0, 1], "steps": [{ "sleep": "1s" }]"#);
}

#[test]
fn every_member_must_serve_after_the_healing() {
    passes(&Fake::new(STORE, |it| when((2..60).contains(&it.at), Fail)), WORK);

    let stuck = Fake::new(STORE, |it| when(it.at >= 2 && it.node == 1, Hang));
    let found = failure(&stuck, WORK);
    assert_eq!(found.rule_id(), Some(RuleId::NoService));
    assert_eq!(found.node, Some(ProcessId(1)));
    let killed = failure(&stuck, r#""steps": [{ "kill": 1 }, { "sleep": "3s" }]"#);
    assert_eq!(killed.rule_id(), Some(RuleId::NotRestarted));
}

#[test]
fn the_final_reads_find_what_one_node_has_lost() {
    for fields in ["Put Get", "Put Get StaleReads"] {
        let fake = Fake::new(fields, |it| when(it.at >= 2 && it.node == 2 && it.key == "k1", Return("")));
        assert_eq!(failure(&fake, WORK).property, Property::Linearizability);
    }
}

#[test]
fn stale_reads_may_lag_for_a_while() {
    let lagging = |it: &Asked| {
        when(
            it.operation == "Get" && it.node == 1 && it.at < 20 && (it.at > 0 || it.key != "Probe"),
            Return(""),
        )
    };
    passes(&Fake::new("Put Get StaleReads", lagging), WORK);
    assert_eq!(failure(&Fake::new("Put Get", lagging), WORK).property, Property::Linearizability);
}

#[test]
fn replicas_may_differ_for_a_while() {
    passes(
        &Fake::new(STORE, |it| when(it.operation == "State" && it.node == 1 && it.at < 50, Return("a"))),
        WORK,
    );
    let fake = Fake::new(STORE, |it| when(it.operation == "State" && it.node == 1, Return("a")));
    assert_eq!(failure(&fake, WORK).rule_id(), Some(RuleId::QuietReplicasDiffer));
}

#[test]
fn calls_that_never_succeed_get_a_warning() {
    let all = Fake::new("Put Get", |it| when(it.at < 3 && it.key.starts_with('k'), Fail));
    assert_eq!(program_warnings(&passes(&all, WORK)).len(), 2);

    let one =
        Fake::new(STORE, |it| when(it.at < 3 && it.operation == "Put" && it.key.starts_with('k'), Fail));
    assert_eq!(
        program_warnings(&passes(&one, WORK)),
        ["no call of the client's `Put` succeeded; the last error: broken"]
    );
}

#[test]
fn the_keys_of_the_workload_must_take_writes_at_the_end() {
    let locked = Fake::new(STORE, |it| when(it.operation == "Put" && it.key.starts_with('k'), Fail));
    assert_eq!(failure(&locked, WORK).rule_id(), Some(RuleId::OperationFails));

    let stuck = Fake::new(STORE, |it| when(it.operation == "Put" && it.node == 1 && it.at >= 2, Hang));
    assert_eq!(failure(&stuck, WORK).rule_id(), Some(RuleId::OperationHangs));
}

#[test]
fn a_panic_fails_during_bootstrap_and_after_a_removal() {
    let panicking = Fake { at_signal: Some(DeathKind::Panic), ..healthy() };
    for fields in [
        r#""program": { "while_forming": true }, "steps": [{ "shutdown": 2 }]"#,
        r#""steps": [{ "administer": { "operation": "remove", "node": 2 } }, { "shutdown": 2 }]"#,
    ] {
        passes(&healthy(), fields);
        assert_eq!(failure(&panicking, fields).property, Property::NoPanic);
    }
}

#[test]
fn a_panic_of_the_client_is_no_verdict() {
    let error = Fake::new(STORE, |it| when(it.key == "k1", Panic)).run(WORK).unwrap_err();
    assert!(error.message.contains("a client error"), "{}", error.message);
}

#[test]
fn a_server_may_exit_after_sigterm_but_not_panic() {
    let steps =
        r#""steps": [{ "pause": 1 }, { "shutdown": [0, 1] }, { "assert": { "up": { "equals": 1 } } }]"#;
    assert_eq!(program_warnings(&passes(&healthy(), steps)), [""; 0]);
    let deaf = Fake { at_signal: None, ..healthy() };
    assert_eq!(failure(&deaf, steps).rule_id(), Some(RuleId::SigtermIgnored));
    assert_eq!(program_warnings(&passes(&deaf, &steps.replace("pause", "isolate"))).len(), 2);
    assert_eq!(
        failure(&Fake { at_signal: Some(DeathKind::Panic), ..healthy() }, steps).property,
        Property::NoPanic
    );
}

#[test]
fn only_a_removed_node_may_exit_and_it_joins_with_an_empty_disk() {
    let fake = Fake { exiting: Some(2), ..Fake::new(STORE, only_the_leader) };
    assert_eq!(failure(&fake, WORK).property, Property::NoPanic);

    let remove = r#"{ "administer": { "operation": "remove", "node": 2 } }, { "sleep": "3s" }"#;
    passes(&fake, &format!(r#""steps": [{remove}]"#));
    assert!(fake.world.lock().unwrap().asked.iter().all(|it| it.node != 2 || it.at == 0));

    let outcome = passes(
        &fake,
        &format!(r#""steps": [{remove}, {{ "administer": {{ "operation": "join", "node": 2 }} }}]"#),
    );
    let (_, last) = fake.world.lock().unwrap().starts.pop().unwrap();
    assert_eq!(last.node, 2);
    assert_eq!(last.members, [0, 1, 2]);
    assert!(last.is_joining);
    assert!(!last.is_restart);
    assert_eq!(outcome.causes(), passes(&healthy(), WORK).causes());
}

#[test]
fn a_node_whose_removal_is_uncertain_keeps_its_disk_and_need_not_serve() {
    let fake = Fake::new(STORE, |it| when(it.operation == "remove" || (it.node == 2 && it.at > 0), Hang));
    let steps = r#""steps": [{ "administer": { "operation": "remove", "node": 2, "may_fail": true } },
        { "administer": { "operation": "join", "node": 2, "may_fail": true } }]"#;
    passes(&fake, steps);
    assert_eq!(fake.world.lock().unwrap().starts.len(), 3);
    assert_eq!(failure(&fake, &steps.replace("true", "false")).property, Property::Expectation);
}

#[test]
fn a_spare_node_starts_only_when_it_joins() {
    let steps = r#""members": { "voters": [0, 1] }, "steps": [{ "restart": "all" },
        { "assert": { "up": { "equals": 2 } } }, { "administer": { "operation": "join", "node": 2 } },
        { "assert": { "count": { "of": "members", "equals": 3 } } }, { "assert": { "up": { "equals": 3 } } }]"#;
    passes(&healthy(), steps);
}

#[test]
fn an_upgrade_begins_on_the_previous_version_and_keeps_changed_settings() {
    let fake = healthy();
    let steps = r#""steps": [{ "restart_with": { "nodes": "all", "version": "previous" } },
        { "restart_with": { "nodes": 0, "settings": { "sync": "off" } } },
        { "restart_with": { "nodes": 0, "version": "current" } }, { "restart_with": { "nodes": 0, "settings": {} } }]"#;
    passes(&fake, steps);

    let world = fake.world.lock().unwrap();
    let starts = world.starts.iter().filter(|(_, it)| it.node == 0);
    let starts: Vec<_> =
        starts.map(|(version, it)| (*version, &*it.settings["sync"], it.is_restart)).collect();
    assert_eq!(starts, [("1", "on", false), ("1", "off", true), ("2", "off", true), ("2", "on", true)]);
}

#[test]
fn steps_that_need_the_raft_or_another_client_are_refused() {
    let fake = Fake::new("Put Get", |_| Serve);
    let cases = [
        (r#"{ "propose": "x" }"#, "use `call`"),
        (r#"{ "elect": 0 }"#, "use `administer`"),
        (r#"{ "kill": "leader" }"#, "no `Leader`"),
        (r#"{ "assert": { "not": { "logs_equal": {} } } }"#, "shows no terms"),
        (r#"{ "call": { "op": { "delete": "x" } } }"#, "lacks the operation"),
        (r#"{ "call": { "op": { "put": { "key": "x", "value": "" } } } }"#, "empty value"),
        (r#"{ "administer": { "operation": "join", "node": 0 } }"#, "no such administrative operation"),
    ];

    for (step, reason) in cases {
        let skipped = step_skip_reason(&Step::from_json(step).unwrap(), fake.connect("1").ok().as_ref());
        assert!(skipped.as_ref().is_some_and(|it| it.contains(reason)), "{step}: {skipped:?}");
        assert!(failure(&fake, &format!(r#""steps": [{step}]"#)).what.contains(reason), "{step}");
    }
}
