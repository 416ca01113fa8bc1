//! Each field of a predicate, on both sides of its condition.

use super::script::check;

#[test]
fn reads_are_counted_by_node_kind_and_outcome_across_later_marks() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 0 }, { "read": { "at": 0, "kind": "local" } }, { "mark": "first" }
        { "read": { "at": 1, "kind": "local" } }, { "mark": "second" }
        { "read": { "at": 1, "kind": "read_index" } }, { "mark": "third" }
        yes { "reads": { "at_least": 3, "at_most": 3 } }
        yes { "reads": { "since": "first", "at_least": 2, "at_most": 2 } }
        yes { "reads": { "since": "second", "at_least": 1, "at_most": 1 } }
        no  { "reads": { "since": "third", "at_least": 1 } }
        yes { "reads": { "at": 1, "at_least": 2, "at_most": 2 } }
        yes { "reads": { "kind": "local", "at_least": 2, "at_most": 2 } }
        no  { "reads": { "kind": "lease", "at_least": 1 } }
        yes { "reads": { "outcome": "refused", "at_least": 1, "at_most": 1 } }
        "#,
    );
}

#[test]
fn calls_are_counted_by_client_operation_and_outcome_across_later_marks() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 0 }, { "call": { "get": "k", "client": "a" } }, { "mark": "first" }
        { "call": { "put": { "key": "k", "value": "1" }, "client": "a" } }, { "mark": "second" }
        { "call": { "cas": { "key": "k", "expected": "2", "value": "3" }, "client": "b" } }
        { "call": { "get": "k", "client": "b", "wait": false } }, { "mark": "third" }
        yes { "calls": { "at_least": 4, "at_most": 4 } }
        no  { "calls": { "at_most": 3 } }
        yes { "calls": { "since": "first", "at_least": 3, "at_most": 3 } }
        no  { "calls": { "since": "third", "at_least": 1 } }
        yes { "calls": { "by": "client a", "at_least": 2, "at_most": 2 } }
        yes { "calls": { "op": "put", "at_least": 1, "at_most": 1 } }
        yes { "calls": { "outcome": "served", "at_least": 3, "at_most": 3 } }
        yes { "calls": { "outcome": "ok", "at_least": 1, "at_most": 1 } }
        no  { "clients_done": { "clients": ["client b", "client a"] } }
        yes { "value": { "of": 0, "key": "k", "equals": "1" } }
        no  { "value": { "of": 0, "key": "k", "equals": "3" } }
        no  { "value": { "of": 0, "key": "k", "absent": true } }
        "#,
    );
}

#[test]
fn messages_are_counted_by_sender_receiver_and_kind_since_a_mark() {
    check(
        r#""nodes": 3"#,
        r#"
        { "hold_timers": "all" }, { "campaign": 0 }, { "sleep": "20ms" }, { "mark": "m" }
        no  { "messages": { "since": "m", "at_least": 1 } }
        no  { "message_bytes": { "since": "m", "at_least": 1 } }
        no  { "message_bytes": { "to": 1, "since": "m", "at_least": 1 } }
        { "propose": "x" }, { "sleep": "20ms" }
        yes { "messages": { "kind": "RequestVote", "at_least": 2, "at_most": 2 } }
        no  { "messages": { "kind": "RequestVote", "from": 1, "at_least": 1 } }
        yes { "messages": { "kind": "RequestVote", "to": 1, "at_least": 1, "at_most": 1 } }
        no  { "messages": { "from": 2, "to": 1, "at_least": 1 } }
        yes { "messages": { "with_entries": true, "since": "m", "at_least": 2, "at_most": 2 } }
        yes { "message_bytes": { "since": "m", "at_least": 20 } }
        "#,
    );
}

#[test]
fn bounds_of_time_include_their_ends_and_a_mark_can_be_set_again() {
    check(
        r#""nodes": 1"#,
        r#"
        { "sleep": "3ms" }, { "mark": "m" }, { "sleep": "2ms" }
        yes { "elapsed": { "at_least": "5ms", "at_most": "5ms" } }
        yes { "elapsed": { "since": "m", "at_least": "2ms", "at_most": "2ms" } }
        no  { "elapsed": { "since": "m", "at_least": "2001us" } }
        { "mark": "m" }, { "sleep": ["4ms", "6ms"] }
        yes { "elapsed": { "since": "m", "at_least": "4001us", "at_most": "5999us" } }
        "#,
    );
}

#[test]
fn the_leader_is_the_one_with_the_highest_term_among_the_nodes() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "bind": { "name": "old", "to": "leader" } }
        { "isolate": 0 }, { "mark": "before" }
        no  "single_leader"
        yes "no_leader"
        { "elect": 1 }, { "sleep": "10ms" }, { "mark": "after" }, { "bind": { "name": "both", "to": [0, 1] } }
        yes { "single_leader": { "among": "all", "is": 1 } }
        yes { "single_leader": { "among": [0, 2], "is": 0 } }
        no  { "single_leader": { "among": 2 } }
        yes { "single_leader": { "term_above": "old", "same_term_as": "after" } }
        no  { "single_leader": { "term_above": "after" } }
        no  { "single_leader": { "same_term_as": "before" } }
        no  { "single_leader": { "among": 0, "same_term_as": "after" } }
        yes { "term": { "equals": "both" } }
        yes { "term": { "above": 1, "at_least": 2 } }
        no  { "term": { "at_least": 3 } }
        no  { "term": { "equals": 1 } }
        no  { "term": { "of": [0, 1], "equals": 1 } }
        yes { "role": { "of": 0, "is": "leader", "term": 1 } }
        no  { "role": { "of": 0, "is": "leader", "term": 2 } }
        yes { "vote": { "of": [1, 2], "is": 1 } }
        no  { "vote": { "of": [0, 2], "is": 0 } }
        yes { "leaders_elected": { "since": "before", "at_least": 1, "at_most": 1 } }
        no  { "leaders_elected": { "at_most": 1 } }
        { "crash": 2 }
        no  { "role": { "of": 2, "is": "follower" } }
        "#,
    );
}

#[test]
fn each_index_of_a_node_and_of_a_mark_is_its_own() {
    check(
        r#""nodes": 3, "raft": { "snapshot_keep": 5 }"#,
        r#"
        { "elect": 0 }, { "propose": { "command": "a", "count": 2 } }, { "sleep": "60ms" }
        { "snapshot": 0 }, { "sleep": "10ms" }, { "compact": { "nodes": 0, "keep": 1 } }, { "sleep": "10ms" }
        { "propose": "b" }, { "sleep": "60ms" }, { "hold_applies": "all" }, { "propose": "c" }, { "sleep": "60ms" }
        { "isolate": 0 }, { "propose": "d" }, { "mark": "m" }
        yes { "index": { "of": 0, "which": "base", "equals": 1 } }
        yes { "index": { "of": 0, "which": "base", "equals": "m" } }
        yes { "index": { "of": 0, "which": "snapshot", "equals": 2 } }
        yes { "index": { "of": 0, "which": "snapshot", "equals": "m" } }
        yes { "index": { "of": 0, "which": "applied", "equals": 3 } }
        yes { "index": { "of": 0, "which": "applied", "equals": "m" } }
        yes { "index": { "of": 0, "which": "commit", "equals": 4 } }
        yes { "index": { "of": 0, "which": "commit", "equals": "m" } }
        yes { "index": { "of": 0, "which": "last", "equals": 5 } }
        yes { "index": { "of": 0, "which": "last", "equals": "m" } }
        no  { "index": { "of": "all", "which": "last", "equals": 5 } }
        yes { "commit_index": { "of": 0, "equals": 4 } }
        no  { "commit_index": { "of": 0, "equals": 3 } }
        yes { "last_index": { "of": 0, "equals": 5 } }
        yes { "log_length": { "of": 0, "equals": 4 } }
        no  { "log_length": { "of": 0, "at_least": 5 } }
        no  { "last_entry": { "of": 0, "index": 4, "term": 1 } }
        yes { "committed": "a1" }
        no  { "committed": "c" }
        yes { "committed_at": { "command": "b", "index": 3 } }
        no  { "committed_at": { "command": "a1", "index": 3 } }
        no  { "committed_at": { "index": 4 } }
        yes { "entries": { "of": 0, "are": ["a1", "a2", "b", "c", "d"] } }
        no  { "entries": { "of": 0, "count": 4 } }
        no  { "entries": { "of": 0, "count": 6 } }
        "#,
    );
}

#[test]
fn nodes_are_synced_only_if_all_are_up_and_have_applied_the_same() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 0 }, { "hold_applies": 2 }, { "propose": "x" }, { "sleep": "60ms" }
        yes "logs_equal"
        no  "synced"
        no  { "committed": "x" }
        yes { "committed": { "command": "x", "on": 2 } }
        yes { "committed": { "command": "x", "nodes": [0, 1] } }
        { "isolate": 2 }
        yes "synced"
        yes "machine_equal"
        { "crash": 1 }
        yes "synced"
        no  { "synced": [0, 1] }
        no  { "durable": 1 }
        "#,
    );
}

#[test]
fn a_node_is_durable_only_once_its_term_and_vote_are_written() {
    check(
        r#""nodes": 3"#,
        r#"
        { "hold_writes": 0 }, { "campaign": 0 }
        no  { "durable": 0 }
        no  { "synced": 0 }
        { "release_writes": 0 }, { "sleep": "10ms" }
        yes { "durable": "all" }
        "#,
    );
}

#[test]
fn voters_learners_and_outgoing_voters_are_told_apart() {
    check(
        r#""nodes": 4, "members": { "voters": [0, 1], "learners": [2] }"#,
        r#"
        { "elect": 0 }, { "propose": "x" }, { "sleep": "60ms" }
        yes { "in_config": [0, 1, 2] }
        no  { "in_config": [2, 3] }
        no  { "not_in_config": [2, 3] }
        yes { "in_config": { "nodes": 2, "as": "learner" } }
        no  { "in_config": { "nodes": 2, "as": "voter" } }
        no  { "members": { "of": 0, "learners": [] } }
        { "isolate": 1 }, { "change": { "changes": "+3", "transition": "explicit" } }
        yes { "members": { "of": 0, "voters": [0, 1, 3], "outgoing": [0, 1], "learners": [2] } }
        no  { "members": { "of": 0, "outgoing": [] } }
        no  { "members": { "of": 0, "at": 2, "absent": true } }
        no  { "members": { "of": [0, 1], "at": 2, "voters": [0, 1, 3] } }
        yes { "in_config": 3 }
        no  { "in_config": { "nodes": 3, "of": [0, 1] } }
        no  { "joint": [0, 1] }
        "#,
    );
}

#[test]
fn each_target_selects_its_nodes() {
    check(
        r#""nodes": 5"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "crash": 1 }, { "isolate": 2 }, { "campaign": 2 }, { "pause": 3 }
        yes { "count": { "of": "up", "equals": 4 } }
        yes { "count": { "of": "connected", "equals": 3 } }
        yes { "count": { "of": ["isolated", "candidates", 2], "equals": 1 } }
        yes { "count": { "of": "candidates", "equals": 1 } }
        yes { "count": { "of": "followers", "equals": 2 } }
        yes { "count": { "of": ["follower 1", 4], "equals": 1 } }
        yes { "count": { "of": "follower 2", "equals": 0 } }
        yes { "count": { "of": "all but followers", "equals": 3 } }
        yes { "count": { "of": "halted", "equals": 0 } }
        yes { "leader_is": "leader of term 1" }
        yes { "count": { "of": "leader of term 2", "equals": 0 } }
        { "pick": { "name": "two", "from": "followers", "count": 2 } }
        yes { "count": { "of": ["two", 3, 4], "equals": 2 } }
        { "pick": { "name": "three", "from": "all", "count": 3 } }
        yes { "count": { "of": "three", "equals": 3 } }
        "#,
    );
}

#[test]
fn a_wait_for_time_or_traffic_ends_as_soon_as_its_predicate_holds() {
    check(
        r#""nodes": 3"#,
        r#"
        { "elect": 0 }, { "sleep": "10ms" }, { "mark": "m" }
        { "until": { "messages": { "from": 0, "since": "m", "at_least": 1 } } }
        yes { "elapsed": { "since": "m", "at_most": "50ms" } }
        { "mark": "m" }, { "until": { "not": { "message_bytes": { "from": 0, "since": "m", "at_most": 0 } } } }
        yes { "elapsed": { "since": "m", "at_most": "50ms" } }
        { "mark": "m" }, { "until": { "any": ["no_leader", { "elapsed": { "since": "m", "at_least": "7ms" } }] } }
        yes { "elapsed": { "since": "m", "at_most": "50ms" } }
        "#,
    );
}
