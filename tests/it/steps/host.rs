//! The server around a node applies entries, takes snapshots and answers clients when its options say so.

use super::script::check;

#[test]
fn a_snapshot_is_due_after_exactly_that_many_new_entries() {
    check(
        r#""nodes": 1, "raft": { "snapshot_after": 3, "snapshot_keep": 0 }"#,
        r#"
        { "elect": 0 }, { "propose": "a" }, { "propose": "b" }, { "sleep": "10ms" }
        yes { "index": { "of": 0, "which": "base", "equals": 0 } }
        { "propose": "c" }, { "sleep": "10ms" }
        yes { "index": { "of": 0, "which": "base", "equals": 3 } }
        { "reboot": 0 }, { "elect": 0 }, { "propose": "d" }, { "propose": "e" }, { "sleep": "10ms" }
        yes { "index": { "of": 0, "which": "base", "equals": 3 } }
        { "propose": "f" }, { "sleep": "10ms" }
        yes { "index": { "of": 0, "which": "base", "equals": 6 } }
        "#,
    );
}

#[test]
fn entries_that_arrive_during_the_apply_delay_do_not_prolong_it() {
    check(
        r#""nodes": 1, "raft": { "apply_delay": { "constant": "20ms" } }"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "propose": "a" }, { "sleep": "10ms" }
        { "propose": "b" }, { "sleep": "10ms" }
        yes { "index": { "of": 0, "which": "applied", "equals": 0 } }
        { "sleep": "2ms" }
        yes { "index": { "of": 0, "which": "applied", "equals": 2 } }
        "#,
    );
}

#[test]
fn a_held_state_machine_applies_nothing_when_its_delay_ends() {
    check(
        r#""nodes": 1, "raft": { "apply_delay": { "constant": "20ms" } }"#,
        r#"
        { "elect": 0 }, { "propose": "a" }, { "sleep": "10ms" }, { "hold_applies": 0 }, { "sleep": "50ms" }
        yes { "index": { "of": 0, "which": "applied", "equals": 0 } }
        { "release_applies": 0 }, { "sleep": "30ms" }
        yes { "index": { "of": 0, "which": "applied", "equals": 1 } }
        "#,
    );
}

#[test]
fn an_installed_snapshot_replaces_queued_entries_and_answers_waiting_reads() {
    check(
        r#""nodes": 3, "retry_after": "10s", "raft": { "pre_vote": true }"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "hold_applies": 2 }
        { "call": { "put": { "key": "k", "value": "1" } } }, { "sleep": "60ms" }
        { "call": { "op": { "get": "k" }, "to": 2, "kind": "follower", "wait": false } }, { "sleep": "20ms" }
        no  "clients_done"
        { "isolate": 2 }, { "propose": "x" }, { "sleep": "10ms" }
        { "snapshot": 0 }, { "sleep": "10ms" }, { "compact": { "nodes": 0, "keep": 0 } }, { "sleep": "10ms" }
        { "reconnect": 2 }, { "sleep": "400ms" }
        yes "clients_done"
        { "release_applies": 2 }, { "sleep": "10ms" }
        yes { "value": { "of": 2, "key": "k", "equals": "1" } }
        "#,
    );
}
