//! Steps for snapshots, compaction, and held state machines.

use super::{Example, assert_effects, fails, passes};

pub(crate) const EXAMPLES: &[Example] = &[
    (
        "snapshot",
        r#""steps": [LED, { "propose": "x" }, { "sleep": "100ms" }, { "snapshot": "l" },
        { "assert": { "index": { "of": "l", "which": "snapshot", "equals": 1 } } }]"#,
    ),
    (
        "compact",
        r#""raft": { "snapshot_keep": 99 }, "steps": [LED, { "propose": { "command": "x", "count": 5 } }, { "sleep": "100ms" },
        { "snapshot": "l" }, { "sleep": "20ms" }, { "assert": { "index": { "of": "l", "which": "base", "equals": 0 } } },
        { "compact": { "nodes": "l", "keep": 2 } }, { "assert": { "log_length": { "of": "l", "equals": 2 } } }]"#,
    ),
    (
        "send_snapshot",
        r#""steps": [LED, { "propose": "x" }, { "sleep": "100ms" }, { "snapshot": "l" }, { "sleep": "20ms" },
        { "send_snapshot": "f" }, { "assert": { "messages": { "kind": "InstallSnapshot", "at_least": 1 } } }]"#,
    ),
    (
        "hold_applies",
        r#""steps": [LED, { "hold_applies": "all" }, { "propose": "x" }, { "sleep": "100ms" },
        { "assert": { "index": { "of": "all", "which": "commit", "equals": 1 } } }, { "assert": { "not_committed": "x" } }]"#,
    ),
    (
        "complete_apply",
        r#""steps": [LED, { "hold_applies": "all" }, { "propose": { "command": "x", "count": 2 } }, { "sleep": "100ms" },
        { "complete_apply": "l" }, { "assert": { "committed": { "command": "x1", "on": 1 } } },
            { "assert": { "not_committed": "x2" } }]"#,
    ),
    (
        "release_applies",
        r#""steps": [LED, { "hold_applies": "all" }, { "propose": "x" }, { "sleep": "100ms" }, { "release_applies": "l" },
        { "assert": { "committed": { "command": "x", "on": 1 } } }]"#,
    ),
];

#[test]
fn every_step_has_an_effect() {
    assert_effects(EXAMPLES);
}

#[test]
fn held_state_machines_stay_held_after_a_restart() {
    passes(
        r#""steps": [LED, { "hold_applies": "f" }, { "crash": "f" }, { "restart": "f" }, { "propose": "x" },
            { "sleep": "200ms" },
        { "assert": { "committed": { "command": "x", "on": 2 } } }]"#,
    );
}

#[test]
fn impossible_snapshot_and_apply_steps_are_reported() {
    fails(r#""steps": [LED, { "send_snapshot": "f" }]"#, "have taken one with `snapshot`");
    fails(r#""steps": [LED, { "send_snapshot": { "from": "f", "to": "l" } }]"#, "it does not lead");
    fails(r#""steps": [LED, { "complete_apply": "f" }]"#, "`hold_applies` it before");
}

#[test]
fn initial_snapshots_count_as_committed_by_the_voters() {
    // Two of the three voters have the snapshot. Node 3 has nothing, but it is no voter.
    let snapshot = r#"{ "snapshot": { "index": 4, "term": 3 } }"#;
    passes(&format!(
        r#""nodes": 4, "members": {{ "voters": [0, 1, 2] }}, "initial": {{ "0": {snapshot}, "1": {snapshot} }},
        "steps": [{{ "crash": 2 }}, {{ "restart": 2 }}, {{ "until": {{ "that": "single_leader" }} }}, {{ "propose": "x" }},
        {{ "until": {{ "that": {{ "committed": {{ "command": "x", "on": 3 }} }} }} }}]"#
    ));
}

#[test]
fn initial_logs_and_snapshots_may_overlap() {
    let log = |commands: &[&str]| {
        let entries: Vec<String> =
            commands.iter().map(|it| format!("{{ \"term\": 1, \"command\": \"{it}\" }}")).collect();
        format!("\"log\": [{}]", entries.join(", "))
    };
    let covered = |index: u64| format!("\"snapshot\": {{ \"index\": {index}, \"term\": 1 }}");
    // Node 0 has the log from the start. The log of node 1 begins after "b", and that of node 2 after "c".
    let initial = |whole: &[&str]| {
        format!(
            r#""initial": {{ "0": {{ {} }}, "1": {{ {}, {} }}, "2": {{ {}, {} }} }}"#,
            log(whole),
            covered(2),
            log(&["c", "d"]),
            covered(3),
            log(&["d"])
        )
    };
    let steps = r#""steps": [{ "until": { "that": "single_leader" } }, { "propose": "x" },
        { "until": { "that": { "all": [{ "committed": { "command": "x" } }, "machine_equal"] } } }]"#;
    passes(&format!("{}, {steps}", initial(&["a", "b", "c", "d"])));
    passes(&format!("{}, {steps}", initial(&["a", "b"])));
    // Logs that have a part of the entries in two equal snapshots, and an entry that another leader has
    // replaced.
    let covered = r#""initial": { "0": { "snapshot": { "index": 3, "term": 2 } }, "1": { "snapshot": { "index": 3, "term": 2 } },"#;
    for third in [r#"{ "snapshot": { "index": 1, "term": 1 }, "log": [1, 2] }"#, r#"{ "log": [1, 1, 1] }"#] {
        passes(&format!(r#"{covered} "2": {third} }}, {steps}"#));
    }
}

#[test]
fn a_release_does_not_overtake_a_hold_that_waited_at_a_paused_node() {
    for release in ["", r#", { "release_applies": 0 }"#] {
        passes(&format!(
            r#""steps": [{{ "pause": 0 }}, {{ "hold_applies": 0 }}, {{ "resume": 0 }}{release}]"#
        ));
    }
}
