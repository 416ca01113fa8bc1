//! Keys of a scenario that have no effect on the built-in node. `servers/settings.rs` has those of servers.

use seaworthy::{Run, Scenario};
use seaworthy_node::Builtin;
use seaworthy_outcome::RunWarningKind;
use seaworthy_runner::fit;

/// On each line: a key, the fields in which it has no effect, and perhaps further ones that give it one.
const CASES: &str = r#"
past.behind.2 | "members": { "voters": [0, 1] }, "past": { "behind": { "2": 5 } }
raft.snapshot_keep | "raft": { "snapshot_keep": 2 } | "node_options": { "0": { "snapshot_after": 5 } }
node_options.1.snapshot_chunk | "node_options": { "1": { "snapshot_chunk": 9 } } | "past": {}
node_options.1.apply_window | "node_options": { "1": { "apply_window": 9 } } | "steps": [{ "hold_applies": 1 }]
restart_with.raft.clock_drift_max | "steps": [{ "restart_with": { "nodes": 0, "raft": { "clock_drift_max": "2%" } } }]
raft.transfer_on_shutdown | "raft": { "transfer_on_shutdown": true } | "steps": [{ "shutdown": 0 }]
raft.step_down_on_removal | "raft": { "step_down_on_removal": false } | "end": { "live": { "each_request": true } }
raft.lease_reads | "raft": { "lease_reads": true, "check_quorum": true } | "workload": { "reads": { "lease": 1 } }
workload.reads.lease | "workload": { "reads": { "lease": 1 } } | "raft": { "lease_reads": true, "check_quorum": true }
raft.sessions_max | "raft": { "sessions_max": 9 } | "workload": {}
storage.crash | "storage": { "crash": "any" } | "steps": [{ "crash": 0 }]
set_crash_mode.keep | "steps": [{ "set_crash_mode": { "nodes": 0, "keep": "any" } }, { "kill": 0 }]
crash.torn | "steps": [{ "crash": { "nodes": 0, "torn": true } }] | "storage": { "crash": "prefix" }
storage.journal | "storage": { "journal": "ordered" }, "steps": [{ "crash": 0 }]
set_link.reorder_by | "steps": [{ "set_link": { "from": 0, "to": 1, "reorder_by": "1ms" } }] | "network": { "reorder": "1%" }
network.links[0].loss | "network": { "links": [{ "from": 0, "to": 1, "loss": "9%" }, { "from": 0, "to": 1, "loss": "1%" }] }
clocks.2 | "down": [2], "clocks": { "2": { "drift": "1%" } }, "end": { "stop": "done" } | "steps": [{ "restart": 2 }]
retry_after | "retry_after": "1s" | "steps": [{ "call": { "op": { "get": { "key": "x" } } } }]
workload.server | "workload": { "server": { "range": 1 } }
program.settings | "program": { "settings": { "sync": false } }
program.while_forming | "program": { "while_forming": true }
program.poll_interval | "program": { "poll_interval": "1ms" }
program.one_core | "program": { "one_core": true }
program.fault_tolerance | "program": { "fault_tolerance": 1 }
end.live.sustained | "end": { "live": { "core": "quorum", "sustained": true } }
program.call_timeout | "program": { "call_timeout": "1s" }
may_do_nothing[0] | "may_do_nothing": ["restart"] | "steps": [{ "restart": 0 }]
check_anyway | "check_anyway": ["convergence"], "end": { "stop": "done" }
check_only[0] | "check_only": ["convergence"], "end": { "stop": "done" }
"#;

/// Returns the keys that a run names as unused.
fn unused(fields: &str) -> Vec<String> {
    let text = format!(r#"{{ "name": "keys", "nodes": 3, {fields} }}"#);
    let written = Scenario::parse("keys.json", &text).unwrap_or_else(|error| panic!("{error}"));
    let scenario = fit(&written, Builtin::implementation().declaration()).expect("the scenario fits");
    let outcome = Run::new(&scenario).run().expect("the run has a verdict");
    assert!(outcome.verdict.as_expected(), "{fields}");

    let warnings = outcome.caveats.iter().filter(|warning| warning.kind() == RunWarningKind::UnusedOption);
    warnings
        .map(|warning| warning.to_string().split('`').nth(1).expect("it names a key").to_string())
        .collect()
}

#[test]
fn a_key_gets_a_line_only_while_it_has_no_effect() {
    for case in CASES.trim().lines() {
        let parts: Vec<&str> = case.split(" | ").collect();
        assert_eq!(unused(parts[1]), [parts[0]], "{case}");
        if parts.len() > 2 {
            assert_eq!(unused(&parts[1..].join(", ")), [""; 0], "{case}");
        }
    }
}

#[test]
fn a_key_that_every_node_replaces_gets_a_line() {
    let for_all = |own: &str| format!(r#"{{ "0": {own}, "1": {own}, "2": {own} }}"#);
    let options = for_all(r#"{ "pre_vote": false }"#);
    let disks = for_all(r#"{ "capacity": 99999 }"#);

    let raft = format!(r#""raft": {{ "pre_vote": true }}, "node_options": {options}"#);
    assert_eq!(unused(&raft), ["raft.pre_vote"]);
    let storage = format!(r#""storage": {{ "capacity": 9, "nodes": {disks} }}"#);
    assert_eq!(unused(&storage), ["storage.capacity"]);
}

#[test]
fn a_preset_and_the_past_of_a_learner_get_no_line() {
    let learner = r#""members": { "voters": [0, 1], "learners": [2] }, "past": { "behind": { "2": 5 } }"#;
    for fields in [r#""raft": { "preset": "production" }"#, learner] {
        assert_eq!(unused(fields), [""; 0], "{fields}");
    }
}
