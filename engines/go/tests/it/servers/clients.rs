//! The steps of a scenario on a real server and its client.

use super::with_scenario;

const OPERATED: &str = r#"{
    "name": "operated", "nodes": 3, "workload": { "clients": 2, "think": ["100ms", "300ms"] },
    "steps": [
        { "call": { "op": { "put": { "key": "x", "value": "1" } }, "expect": "ok" } },
        { "call": { "op": { "cas": { "key": "x", "value": "2" } }, "expect": { "value": "1" } } },
        { "administer": { "operation": "snapshot", "node": "leader" } },
        { "bind": { "name": "old", "to": "leader" } },
        { "partition": [["old"]] },
        { "until": { "that": { "single_leader": { "not": "old" } } } },
        { "call": { "op": { "get": "x" }, "to": "old", "within": "1s", "expect": "timeout" } },
        "heal",
        { "restart_with": { "nodes": "old", "settings": { "snapshot_after": "10" } } },
        { "shutdown": "all" },
        { "assert": { "up": { "equals": 0 } } },
        { "restart": "all" },
        { "call": { "op": { "get": "x" }, "within": "20s", "expect": { "value": "1" } } }
    ]
}"#;

#[test]
fn calls_leaders_operations_and_shutdowns_work_on_a_real_server() {
    with_scenario("run --node httpstore", OPERATED).ends(0, &["PASS"]);
}
