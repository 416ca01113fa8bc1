//! What a kill keeps of a program's files, and Bolt under kills and power losses.

use crate::linux::{PROGRAM, command, on_one_node, printed};
use crate::support::go;
use test_host::{bulk, skips_until_night};

const RESTART: &str = r#"{ "restart": 0 }"#;
const REBOOT: &str = r#"{ "reboot": 0 }"#;

fn kill_at(operation: u32, when: &str) -> String {
    format!(r#"{{ "kill_at": {{ "node": 0, "operation": "+{operation}", "when": "{when}" }} }}"#)
}

/// Returns what the node finds in its file at each restart. The file begins with a durable `a`.
fn found(steps: &[&str]) -> Vec<String> {
    let lines = printed(&format!("{}, {}", command("a"), steps.join(", ")));
    lines[1..]
        .iter()
        .filter_map(|line| Some(line.strip_prefix("found [")?.split_once(']')?.0.into()))
        .collect()
}

#[test]
fn a_kill_keeps_a_write_which_a_crash_loses_until_it_is_synced() {
    let killed = format!("{}, {}", kill_at(2, "before"), command("b"));
    assert_eq!(found(&[&killed, RESTART, r#"{ "kill": 0 }"#, RESTART, REBOOT]), ["ab", "ab", "a"]);
    assert_eq!(found(&[&killed, r#"{ "crash": 0 }"#, RESTART]), ["a"]);

    for (sync, left) in [("file sync", "ab"), ("file sync-all", "ab"), ("file sync-range", "a")] {
        assert_eq!(found(&[&killed, RESTART, &command(sync), REBOOT]), ["ab", left], "{sync}");
    }
}

#[test]
fn a_kill_interrupts_neither_a_sync_nor_a_synchronous_write() {
    assert_eq!(found(&[r#"{ "hold_writes": 0 }"#, &command("b"), r#"{ "kill": 0 }"#, REBOOT]), ["ab"]);

    for (operation, when, left) in
        [(1, "before", "a"), (1, "after", "as"), (2, "before", "as"), (3, "torn", "as")]
    {
        let steps = [&kill_at(operation, when), &command("file write-through"), RESTART, REBOOT];
        assert_eq!(found(&steps), [left, left], "{when} {operation}");
    }

    let lie = r#"{ "lie_about_fsync": 0 }"#;
    assert_eq!(
        found(&[lie, &kill_at(1, "after"), &command("file write-through"), RESTART, REBOOT]),
        ["as", "a"]
    );
}

#[test]
fn the_data_of_a_failed_sync_can_outlast_a_kill_and_a_panic_but_no_sync_stores_them() {
    let evicted = r#"{ "fail_write": { "nodes": 0, "what": "fsync" } }"#;
    assert_eq!(found(&[evicted, &kill_at(3, "after"), &command("b"), RESTART]), ["a"]);

    let fail = r#"{ "fail_write": { "nodes": 0, "what": "cached_fsync" } }"#;
    assert_eq!(found(&[fail, &kill_at(3, "after"), &command("b"), RESTART, REBOOT]), ["ab", "a"]);

    let steps = [fail, &command("b"), RESTART, &command("file sync"), REBOOT];
    assert_eq!(found(&steps), ["ab", "a"]);
    on_one_node("run s.json --width 300", &format!("{}, {}", command("a"), steps.join(", ")))
        .ends(0, &["reported as durable"]);
}

#[test]
fn a_kill_cuts_a_write_between_two_pages() {
    let steps = [&kill_at(2, "torn"), &command("file 400000 write"), RESTART, &command("file size")];
    let size: u32 =
        printed(&steps.join(", ")).last().unwrap().strip_prefix("size ").unwrap().parse().unwrap();
    assert!(size > 0 && size.is_multiple_of(4_096), "{size}");
}

#[test]
fn views_tell_a_kill_from_a_crash_and_are_the_same_twice() {
    let steps =
        [&kill_at(2, "after"), &command("b"), RESTART, REBOOT, r#"{ "assert": "single_leader" }"#].join(", ");
    let texts = ["node 0 is killed", "node 0 crashes", "lost; the node was killed, and restarted"];

    on_one_node("run s.json --width 200", &steps).ends(1, &texts);
    let explain = || on_one_node("explain s.json --quick", &steps).ends(0, &texts).stdout;
    assert_eq!(explain(), explain());
}

#[test]
fn bolt_loses_no_committed_transaction_unless_it_does_not_sync() {
    let run = |arguments: &str| go(PROGRAM, &format!("run bolt/{arguments}"));

    run(&format!("faults.json --seeds 0..{}", bulk(50, 10_000))).ends(0, &["PASS"]);
    run("faults.json --seeds 0..20 --mutation no_sync").ends(1, &["panicked: Bolt has"]);
    if !skips_until_night("Bolt without a sync after a kill") {
        let texts = ["/db at offset", "the node was killed, and restarted with it still unsynced"];
        run("faults.json --seeds 0..600 --mutation no_sync_at_start").ends(1, &texts);
    }

    run("power_loss.json").ends(0, &["PASS"]);
    run("power_loss.json --mutation no_sync").ends(1, &["node 0 crashes", "Bolt has lost a transaction"]);
}
