//! Runs scenarios that damage files.

use crate::run::Run;
use seaworthy_record::violation::Property;
use seaworthy_scenario::Scenario;

/// Returns the violations after these steps and a crash of node 1 in the middle of a write. Its injected
/// bug refuses a log with a torn end.
fn broken_by_a_torn_end(steps: &str) -> Vec<Property> {
    let torn = r#"{ "until": { "that": "synced" } },
        { "crash_at": { "node": 1, "operation": "+2", "when": "torn" } },
        { "propose": { "to": 0, "command": "x", "bytes": 500, "expect": "accepted" } },
        { "sleep": "100ms" }, { "restart": 1 },"#;
    broken("torn_end_refused", &format!("{steps} {torn}"))
}

/// Returns the violations of an injected bug in three nodes with one leader that execute these steps.
fn broken(mutation: &str, steps: &str) -> Vec<Property> {
    let text = format!(
        r#"{{ "name": "damaged", "nodes": 3, "mutation": "{mutation}",
        "raft": {{ "election_timeout": ["10s", "20s"], "noop_on_election": true }}, "steps": [
        {{ "campaign": 0 }}, {{ "until": {{ "that": {{ "commit_index": {{ "of": "all", "equals": 1 }} }} }} }},
        {steps} {{ "sleep": "1ms" }} ], "end": {{ "stop": "node 1 does not come back" }} }}"#
    );
    let scenario =
        Scenario::parse("damaged.json", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)));
    let outcome = Run::unchecked(&scenario).seed(1).run().expect("this build has the bug");
    outcome.violations.iter().map(|violation| violation.property).collect()
}

const MISDIRECT: &str = r#"{ "misdirect_write": { "nodes": 1, "file": "log", "at": 20 } },"#;
const MORE: &str = r#"{ "propose": { "to": 0, "command": "more", "expect": "accepted" } },
    { "until": { "that": { "committed": { "command": "more", "on": 3 } } } }, { "until": { "that": "synced" } },"#;
/// Node 1 loses a write in a crash.
const LOSE: &str = r#"{ "hold_writes": 1 }, { "propose": { "to": 0, "command": "lost", "expect": "accepted" } },
    { "until": { "that": "logs_equal" } }, { "crash": { "nodes": 1, "keep": "lose" } }, { "release_writes": 1 },
    { "restart": 1 }, { "until": { "that": { "committed": { "command": "lost", "on": 3 } } } },"#;
const LIE: &str = r#"{ "lie_about_fsync": { "nodes": 1 } },"#;
const TRUTH: &str = r#"{ "lie_about_fsync": { "nodes": 1, "on": false } },"#;
const CRASH: &str = r#"{ "crash": { "nodes": 1, "keep": "lose" } }, { "restart": 1 }, { "sleep": "1s" },"#;
const ROT: &str = r#"{ "rot": { "nodes": 1, "file": "tail", "at": 20 } },"#;
const REPLACE: &str = r#"{ "snapshot": 1 }, { "compact": 1 }, { "sleep": "100ms" },"#;
/// The misdirected write reaches the disk and its file is replaced within one step.
const AT_ONCE: &str = r#"{ "hold_writes": 1 }, { "propose": { "to": 0, "command": "more", "expect": "accepted" } },
    { "sleep": "100ms" }, { "release_writes": 1 }, { "snapshot": 1 }, { "compact": 1 }, { "sleep": "1s" },"#;
/// Writes more than the tail file holds.
const FILL: &str = r#"{ "repeat": { "times": 100, "steps": [
    { "propose": { "to": 0, "command": "x{round}", "bytes": 1000, "expect": "accepted" } }, { "sleep": "10ms" }
] } },"#;

#[test]
fn damage_excuses_a_node_until_the_file_is_replaced() {
    let durability = vec![Property::Durability];
    let again = MORE.replace("more", "again");
    assert_eq!(broken_by_a_torn_end(""), durability);
    assert_eq!(
        broken_by_a_torn_end(&[MISDIRECT, LOSE].concat()),
        durability,
        "the crash lost the damaged write"
    );
    assert_eq!(broken_by_a_torn_end(&[MISDIRECT, MORE].concat()), []);
    assert_eq!(broken_by_a_torn_end(&[MISDIRECT, MORE, REPLACE, &again].concat()), durability);
    assert_eq!(broken_by_a_torn_end(&[MISDIRECT, AT_ONCE].concat()), durability);
    assert_eq!(broken_by_a_torn_end(ROT), []);
    assert_eq!(broken_by_a_torn_end(&[ROT, FILL].concat()), durability);
}

#[test]
fn a_lying_fsync_excuses_a_node_only_after_data_is_lost() {
    let durability = vec![Property::Durability];
    assert_eq!(broken_by_a_torn_end(TRUTH), durability);
    assert_eq!(broken_by_a_torn_end(&[LIE, TRUTH].concat()), durability, "nothing was written");
    assert_eq!(broken("recovery_drops_last_entry", &[MORE, CRASH].concat()), durability);
    assert_eq!(broken("recovery_drops_last_entry", &[LIE, MORE, CRASH].concat()), []);
}

#[test]
fn a_node_that_rewrote_one_copy_is_at_fault_if_it_loses_data() {
    let broken = |between: &str| {
        let rot = [ROT, &ROT.replace("tail", "log")].concat();
        broken("recovery_drops_last_entry", &format!("{MORE} {rot} {between} {CRASH}"))
    };
    assert_eq!(broken(&[REPLACE, &MORE.replace("more", "again")].concat()), [Property::Durability]);
    assert_eq!(broken(""), []);
}
