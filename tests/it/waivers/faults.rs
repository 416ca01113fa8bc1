//! Faults outside Raft's model waive the properties that rely on the model.

use crate::support::{passes, play, scenario};
use seaworthy_checker::oracles::Judge;
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::violation::Property;

const LIE: &str = r#"{ "lie_about_fsync": "f" }, { "propose": "x" }, { "sleep": "100ms" }, { "isolate": "l" }, { "crash": "f" },
    { "restart": "f" }, { "sleep": "2s" }"#;

#[test]
fn lost_acknowledged_writes_waive_most_properties() {
    let outcome = passes(&format!("\"steps\": [LED, {LIE}]"));
    let because: Vec<String> = outcome.waived().into_iter().map(|(_, because)| because).collect();
    assert!(because[0].contains("that it had reported as durable"), "{because:?}");
    let is_waived = |property| outcome.waived().iter().any(|(other, _)| *other == property);
    assert!(is_waived(Property::ElectionSafety) && is_waived(Property::Linearizability));
    assert!(!is_waived(Property::NoPanic) && !is_waived(Property::LeaderAppendOnly));
}

#[test]
fn wiped_disks_waive_properties_only_if_they_had_durable_state() {
    let used = passes(r#""steps": [LED, { "crash": "f" }, { "wipe": "f" }, { "restart": "f" }]"#);
    assert!(used.waived().iter().all(|(_, because)| because.contains("was wiped")));
    assert!(used.waived().iter().any(|(property, _)| *property == Property::DurableVote));
    let empty = passes(
        r#""down": [2], "steps": [{ "wipe": 2 }, { "restart": 2 }, { "until": { "that": "single_leader" } }]"#,
    );
    assert_eq!(empty.waived(), []);
}

#[test]
fn a_wiped_node_that_stays_down_waives_nothing() {
    let outcome = passes(
        r#""steps": [LED, { "crash": "f" }, { "wipe": "f" }, { "sleep": "1s" }], "end": { "stop": "for good" }"#,
    );
    assert_eq!((outcome.waived(), outcome.lost_entry()), (vec![], None));
}

#[test]
fn wiping_every_copy_of_an_entry_loses_it_even_if_no_node_restarts() {
    let steps = r#""steps": [LED, { "propose": "x" }, { "sleep": "100ms" }, { "crash": "all" }, { "wipe": "all" }],
        "end": { "stop": "nothing is left" }"#;
    let outcome = passes(steps);
    assert_eq!(outcome.lost_entry().map(|lost| (lost.index, lost.was_acknowledged)), Some((1, false)));
    assert_eq!((outcome.waived().len(), outcome.tolerated()[0].property), (1, Property::Durability));
    let strict = play(&scenario(&format!(r#""check_anyway": ["durability"], {steps}"#)));
    assert_eq!(strict.violation().map(|found| found.property), Some(Property::Durability));
}

/// The old leader replaces its uncommitted entries, but its disk only pretends to, so they are back after the
/// crash.
#[test]
fn the_checks_follow_a_node_that_restarts_with_entries_that_it_had_replaced() {
    let outcome = passes(
        r#""raft": { "noop_on_election": true }, "steps": [LED, { "isolate": "l" },
        { "repeat": { "times": 4, "steps": [{ "propose": { "to": "l", "command": "old{round}" } }] } }, { "sleep": "1s" },
        { "lie_about_fsync": "l" }, "heal", { "until": { "that": "synced" } }, { "reboot": "l" },
        { "assert": { "last_index": { "of": "l", "equals": 5 } } }, { "reboot": ["f", "g"] },
        { "sleep": "2s" }, { "assert": "synced" }]"#,
    );
    assert!(outcome.causes().len() == 1 && outcome.lost_entry().is_none(), "{:?}", outcome.causes());
    assert!(
        outcome.tolerated().iter().all(|found| found.property == Property::Durability),
        "{:?}",
        outcome.tolerated()
    );
}

#[test]
fn checks_count_only_until_their_waiver() {
    let counts = |time: &str| {
        let steps = format!(
            r#"LED, {{ "crash": "f" }}, {{ "wipe": "f" }}, {{ "restart": "f" }}, {{ "sleep": "{time}" }}"#
        );
        let run_stats =
            passes(&format!(r#""workload": {{ "clients": 1, "operations": 500 }}, "steps": [{steps}]"#))
                .run_stats;
        let count = |property| {
            Judge::SAFETY.iter().position(|own| *own == property).map(|index| run_stats.judged[index])
        };
        (count(Property::MessageSanity), run_stats.operations_judged, count(Property::CommitMonotonic))
    };
    let short = counts("1ms");
    let long = counts("1s");
    assert!(short.0 > Some(0) && short.0 == long.0 && long.1 == 0 && short.2 < long.2, "{short:?} {long:?}");
}

#[test]
fn a_node_that_cannot_start_is_named_until_it_does() {
    let rot = r#"LED, { "propose": "x" }, { "sleep": "50ms" }, { "snapshot": "f" }, { "sleep": "50ms" },
        { "rot": { "nodes": "f", "file": "snapshot" } }, { "reboot": "f" }"#;
    let refusals = passes(&format!(r#""steps": [{rot}]"#)).refusals();
    assert!(matches!(&refusals[..], [(_, error)] if error.contains("snapshot is corrupt")), "{refusals:?}");
    assert_eq!(passes(&format!(r#""steps": [{rot}, {{ "wipe": "f" }}]"#)).refusals(), []);
}

#[test]
fn faults_within_the_model_waive_nothing() {
    let honest = LIE.replace("{ \"lie_about_fsync\": \"f\" }, ", "");
    assert_eq!(passes(&format!("\"steps\": [LED, {honest}]")).waived(), []);
    let leases = r#""raft": { "check_quorum": true, "lease_reads": true }"#;
    let clock = |drift: &str| {
        format!("{leases}, \"steps\": [LED, {{ \"set_clock\": {{ \"nodes\": \"f\", {drift} }} }}]")
    };
    assert_eq!(passes(&clock(r#""drift": "1%""#)).waived(), []);
    let fast = passes(&clock(r#""drift": "1.1%""#)).waived();
    let names: Vec<Property> = fast.iter().map(|(property, _)| *property).collect();
    assert_eq!(names, [Property::ReadSafety, Property::Linearizability]);
    assert_eq!(passes(&clock(r#""step": "-1s""#)).waived(), fast);
    assert_eq!(
        passes(&format!("{leases}, \"clocks\": {{ \"0\": {{ \"drift\": \"3%\" }} }}")).waived().len(),
        2
    );
}

/// The leader relies on its lease for 1 s. The others elect a new leader after 300 ms, so the old one serves
/// stale reads.
#[test]
fn leases_that_outlast_other_election_timeouts_waive_read_safety() {
    let run = |lease_reads: bool| {
        format!(
            r#""raft": {{ "check_quorum": true, "lease_reads": true, "noop_on_election": true, "heartbeat": "50ms" }},
            "node_options": {{ "0": {{ "election_timeout": ["1s", "2s"], "lease_reads": {lease_reads} }} }},
            "steps": [LED, {{ "propose": "x" }}, {{ "sleep": "100ms" }}, {{ "transfer": {{ "from": "l", "to": 0 }} }},
            {{ "sleep": "200ms" }}, {{ "isolate": 0 }}, {{ "sleep": "600ms" }}, {{ "propose": "y" }}, {{ "sleep": "50ms" }},
            {{ "read": {{ "at": 0, "kind": "lease", "within": "10ms", "expect": "{}" }} }}]"#,
            if lease_reads { "served" } else { "unanswered" }
        )
    };
    let uneven = passes(&run(true)).waived();
    let names: Vec<Property> = uneven.iter().map(|(property, _)| *property).collect();
    assert_eq!(names, [Property::ReadSafety, Property::Linearizability]);
    assert_eq!(uneven[0].1, "the lease of node 0 outlasts the election timeout of node 1");
    assert_eq!(passes(&run(false)).waived(), []);
}

/// The log of `f` is complete.
const COMPLETE: &str = r#"{ "index": { "of": "f", "which": "last", "equals": 21 } }"#;

/// A follower misses 20 entries, catches up while `damage` affects its disk, and restarts. Then the predicate
/// `then` must hold.
fn catch_up_on_a_bad_disk(damage: &str, then: &str) -> Outcome {
    play(&scenario(&format!(
        r#""steps": [LED, {{ "propose": "x" }}, {{ "sleep": "50ms" }}, {{ "isolate": "f" }},
        {{ "repeat": {{ "times": 20, "steps": [{{ "propose": "y{{round}}" }}] }} }}, {damage}, {{ "sleep": "200ms" }},
        {{ "crash": "f" }}, {{ "restart": "f" }}, {{ "assert": {then} }}, {{ "stop": "that is all" }}]"#
    )))
}

/// Wherever the writes land in the older part of the files (190 bytes of the log), the node repairs its log
/// or refuses to start.
#[test]
#[ignore = "slow"]
fn misdirected_writes_that_can_be_found_waive_nothing() {
    for (log, tail) in (0..190).step_by(7).flat_map(|at| [(at, at), (at, 0), (at, 60), (30, at)]) {
        let damage = format!(
            r#"{{ "misdirect_write": {{ "nodes": "f", "file": "log", "at": {log} }} }},
            {{ "misdirect_write": {{ "nodes": "f", "file": "tail", "at": {tail} }} }}, {{ "heal": {{}} }}"#
        );
        let then = format!(r#"{{ "any": [{{ "halted": {{ "of": "f" }} }}, {COMPLETE}] }}"#);
        let outcome = catch_up_on_a_bad_disk(&damage, &then);
        assert_eq!(outcome.verdict, Verdict::Passed, "at {log} and {tail}: {:?}", outcome.violations);
        assert_eq!(outcome.waived(), [], "at {log} and {tail}");
    }
}

/// The disk looks as if the node had crashed before the write was durable.
#[test]
fn misdirected_writes_that_leave_no_trace_waive_most_properties() {
    let misdirect =
        |file| format!(r#"{{ "misdirect_write": {{ "nodes": "f", "file": "{file}", "at": 1000000 }} }}"#);
    let log = misdirect("log");
    let tail = misdirect("tail");
    let lost = format!(r#"{{ "not": {COMPLETE} }}"#);
    let outcome = catch_up_on_a_bad_disk(&format!(r#"{log}, {tail}, {{ "heal": {{}} }}"#), &lost);
    assert_eq!(outcome.verdict, Verdict::Passed, "{:?}", outcome.violations);
    let is_waived = |property| outcome.waived().iter().any(|(other, _)| *other == property);
    assert!(
        is_waived(Property::Durability)
            && is_waived(Property::Convergence)
            && is_waived(Property::ElectionSafety)
    );
    assert!(!is_waived(Property::NoPanic) && !is_waived(Property::LeaderAppendOnly));
    assert!(
        outcome.waived().iter().all(|(_, because)| because.contains("both copies")),
        "{:?}",
        outcome.waived()
    );
    for one in [log, tail] {
        let outcome = catch_up_on_a_bad_disk(&format!(r#"{one}, {{ "heal": {{}} }}"#), COMPLETE);
        assert_eq!(
            (outcome.verdict, outcome.waived()),
            (Verdict::Passed, vec![]),
            "one copy is intact: {one}"
        );
    }
}

#[cfg(feature = "mutations")]
#[test]
fn a_run_waits_much_less_for_convergence_that_is_waived() {
    let leaderless = |steps: &str| {
        play(&scenario(&format!(r#""mutation": "equal_log_refused", "steps": [{{ "sleep": "1s" }}{steps}]"#)))
    };
    let checked = leaderless("");
    let waived = leaderless(r#", { "crash": 0 }, { "wipe": 0 }"#);
    assert_eq!(checked.violation().map(|found| found.property), Some(Property::Convergence));
    assert_eq!(waived.violation(), None);
    let share = checked.at.nanos() / waived.at.nanos();
    assert!((12..=16).contains(&share), "{} against {}", waived.at, checked.at);
}
