//! Each field of a step changes what it names, and nothing else.

use super::script::check;

#[test]
fn holding_a_node_holds_its_links_to_and_from_clients() {
    check(
        r#""nodes": 1"#,
        r#"
        { "elect": 0 }, { "call": { "put": { "key": "k", "value": "1" } } }, { "hold": 0 }
        { "call": { "put": { "key": "k", "value": "2" }, "wait": false } }, { "sleep": "20ms" }
        yes { "value": { "of": 0, "key": "k", "equals": "1" } }
        { "deliver": { "from": "clients" } }, { "sleep": "20ms" }
        yes { "value": { "of": 0, "key": "k", "equals": "2" } }
        no  "clients_done"
        { "release": 0 }, { "sleep": "20ms" }
        yes "clients_done"
        "#,
    );
}

#[test]
fn a_cut_has_one_direction_unless_it_is_between_nodes() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "cut": { "from": 1, "to": 0 } }, { "cut": { "between": 2, "and": 0 } }
        { "propose": "x" }, { "sleep": "10ms" }
        yes { "last_index": { "of": 1, "equals": 1 } }
        yes { "last_index": { "of": 2, "equals": 0 } }
        yes { "commit_index": { "of": 0, "equals": 0 } }
        { "join": { "between": 2, "and": 0 } }, { "sleep": "110ms" }
        yes { "commit_index": { "of": 0, "equals": 1 } }
        "#,
    );
}

#[test]
fn messages_in_flight_survive_a_fault_only_if_it_keeps_them() {
    check(
        r#""nodes": 7"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "propose": "x" }
        { "cut": { "from": 0, "to": 1 } }, { "cut": { "from": 0, "to": 2, "in_flight": "keep" } }
        { "isolate": 3 }, { "isolate": { "nodes": 4, "in_flight": "keep" } }
        { "partition": [[5]] }, { "partition": { "groups": [[6]], "in_flight": "keep" } }, { "sleep": "5ms" }
        yes { "last_index": { "of": [1, 3, 5], "equals": 0 } }
        yes { "last_index": { "of": [2, 4, 6], "equals": 1 } }
        "#,
    );
}

#[test]
fn steps_for_pending_messages_take_only_those_that_match() {
    check(
        r#""nodes": 4"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "hold": 0 }, { "propose": "x" }
        { "drop_pending": { "kind": "RequestVote" } }, { "drop_pending": { "from": 1 } }, { "drop_pending": { "to": 3 } }
        { "deliver": { "kind": "RequestVote" } }, { "deliver": { "from": 1 } }, { "deliver": { "to": 2 } }
        yes { "last_index": { "of": 2, "equals": 1 } }
        yes { "last_index": { "of": 1, "equals": 0 } }
        { "release": 0 }, { "sleep": "2ms" }
        yes { "last_index": { "of": 1, "equals": 1 } }
        yes { "last_index": { "of": 3, "equals": 0 } }
        "#,
    );
}

#[test]
fn a_rule_for_a_link_keeps_the_values_that_it_does_not_set() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "set_link": { "from": 0, "to": 1, "latency": { "constant": "20ms" } } }
        { "set_link": { "from": 0, "to": "all", "loss": "0%" } }, { "propose": "x" }, { "sleep": "19ms" }
        yes { "last_index": { "of": 1, "equals": 0 } }
        yes { "last_index": { "of": 2, "equals": 1 } }
        { "sleep": "2ms" }
        yes { "last_index": { "of": 1, "equals": 1 } }
        "#,
    );
}

#[test]
fn a_slow_disk_keeps_the_values_that_a_step_does_not_set() {
    check(
        r#""nodes": 1"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "slow_disk": { "nodes": 0, "write": { "constant": "20ms" } } }
        { "slow_disk": { "nodes": 0, "notice": { "constant": "100ms" } } }, { "propose": "x" }, { "sleep": "19ms" }
        no  { "durable": 0 }
        { "sleep": "60ms" }
        no  { "committed": "x" }
        { "sleep": "200ms" }
        yes { "committed": "x" }
        "#,
    );
}

#[test]
fn free_space_comes_on_top_of_what_a_disk_holds() {
    check(
        r#""nodes": 1"#,
        r#"
        { "elect": 0 }, { "propose": { "command": "x", "bytes": 2000 } }, { "sleep": "10ms" }
        { "fill_disk": { "nodes": 0, "free": 500 } }, { "propose": "y" }, { "sleep": "10ms" }
        yes { "committed": "y" }
        { "propose": { "command": "z", "bytes": 500 } }, { "sleep": "10ms" }
        yes { "halted": 0 }
        "#,
    );
}

#[test]
fn disarm_cancels_a_read_error_only_on_its_nodes() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 0 }, { "propose": "x" }, { "sleep": "10ms" }
        { "fail_read": { "nodes": [1, 2] } }, { "disarm": 1 }, { "reboot": [1, 2] }
        no  { "halted": 1 }
        yes { "halted": 2 }
        "#,
    );
}

#[test]
fn a_reboot_loses_unsynced_writes_and_a_kill_keeps_them() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "hold_writes": [1, 2] }, { "propose": "x" }, { "sleep": "5ms" }
        { "reboot": 1 }, { "kill": 2 }, { "restart": 2 }
        yes { "last_index": { "of": 1, "equals": 0 } }
        yes { "last_index": { "of": 2, "equals": 1 } }
        "#,
    );
}

#[test]
fn a_shutdown_hands_over_to_a_node_that_stays() {
    check(
        r#""nodes": 5, "raft": { "transfer_on_shutdown": true }"#,
        r#"
        { "elect": 0 }, { "propose": "x" }, { "sleep": "10ms" }, { "shutdown": [0, 1] }
        yes { "leader_is": [2, 3, 4] }
        yes { "up": 3 }
        "#,
    );
}

#[test]
fn a_shutdown_hands_over_only_with_its_option() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "shutdown": 0 }, { "sleep": "20ms" }
        yes "no_leader"
        "#,
    );
}

#[test]
fn a_condition_runs_one_branch_and_a_choice_follows_its_weights() {
    check(
        r#""nodes": 5"#,
        r#"
        { "if": { "that": "no_leader", "then": [{ "crash": 0 }], "else": [{ "crash": [1, 2] }] } }
        yes { "up": 4 }
        { "if": { "that": "single_leader", "then": [{ "crash": [1, 2] }], "else": [{ "restart": 0 }] } }
        { "choose": [{ "weight": 1, "steps": [{ "crash": 0 }] }, { "weight": 1000000, "steps": [{ "crash": [1, 2] }] }] }
        yes { "up": 3 }
        "#,
    );
}

#[test]
fn stopping_one_client_leaves_the_other_running() {
    check(
        r#""nodes": 1, "workload": { "clients": 2, "operations": 3 }"#,
        r#"
        { "stop_clients": "client 0" }, { "await_clients": { "within": "30s" } }
        yes { "calls": { "by": "client 0", "at_most": 1 } }
        yes { "calls": { "by": "client 1", "at_least": 3 } }
        "#,
    );
}

#[test]
fn a_proposal_and_a_read_bind_only_the_nodes_that_took_them() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 1 }, { "propose": { "to": "all", "command": "x", "count": 2, "bind": "taker" } }, { "sleep": "10ms" }
        { "read": { "at": "all", "kind": "read_index", "at_least_index": 2, "bind": "reader" } }
        yes { "count": { "of": ["taker", "reader", 1], "equals": 1 } }
        "#,
    );
}

#[test]
fn unpinning_one_node_leaves_the_pins_of_the_others() {
    check(
        r#""nodes": 3"#,
        r#"
        { "pin": { "message": { "from": "all", "to": "all", "kind": "RequestVote", "drop": true } } }
        { "unpin": { "of": 1 } }, { "campaign": 0 }, { "sleep": "10ms" }
        yes "no_leader"
        { "campaign": 1 }, { "sleep": "10ms" }
        yes { "leader_is": 1 }
        "#,
    );
}

#[test]
fn elect_ends_the_leases_of_followers_and_leaves_a_leader_alone() {
    check(
        r#""nodes": 3, "raft": { "check_quorum": true }"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "elect": 0 }
        yes { "term": { "equals": 1 } }
        { "elect": 1 }
        yes { "role": { "of": 1, "is": "leader", "term": 2 } }
        "#,
    );
}

#[test]
fn a_call_waits_for_the_earlier_calls_of_its_client() {
    check(
        r#""nodes": 1"#,
        r#"
        { "elect": 0 }, { "isolate": 0 }, { "mark": "m" }
        { "call": { "get": "k", "within": "30ms", "wait": false } }
        { "call": { "get": "k", "within": "30ms", "wait": false } }
        { "call": { "get": "k", "within": "30ms", "expect": "timeout" } }
        yes { "elapsed": { "since": "m", "at_least": "90ms", "at_most": "90ms" } }
        "#,
    );
}

#[test]
fn a_pin_takes_only_its_count_of_messages_of_its_term() {
    check(
        r#""nodes": 3"#,
        r#"
        { "pin": { "message": { "from": 0, "to": 1, "kind": "RequestVote", "term": 2, "drop": true } } }
        { "pin": { "message": { "from": 0, "to": 2, "kind": "RequestVote", "count": 1, "drop": true } } }
        { "hold_writes": [1, 2] }, { "campaign": 0 }, { "sleep": "5ms" }
        yes { "term": { "of": 1, "equals": 1 } }
        yes { "term": { "of": 2, "equals": 0 } }
        { "campaign": 0 }, { "sleep": "5ms" }
        yes { "term": { "of": 1, "equals": 1 } }
        yes { "term": { "of": 2, "equals": 2 } }
        "#,
    );
}

#[test]
fn a_client_retries_after_the_time_that_the_scenario_sets() {
    check(
        r#""nodes": 1, "retry_after": "20ms""#,
        r#"
        { "elect": 0 }, { "isolate": 0 }, { "call": { "get": "k", "wait": false } }, { "sleep": "5ms" }
        "heal", { "sleep": "100ms" }
        yes "clients_done"
        "#,
    );
}

#[test]
fn a_past_gives_no_disk_to_a_node_outside_the_configuration() {
    check(
        r#""nodes": 2, "members": { "voters": [0] }, "past": { "term": 3, "index": 9, "entries": 2 }"#,
        r#"
        yes { "last_entry": { "of": 0, "index": 9, "term": 3 } }
        yes { "log_length": { "of": 0, "equals": 2 } }
        yes { "last_index": { "of": 1, "equals": 0 } }
        "#,
    );
}
