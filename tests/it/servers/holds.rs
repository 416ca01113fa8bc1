//! Stalls at file sites, stalls that last until their release, and waits next to a held node.

use super::Project;
use test_host::needs;

const RUN: &str = "run story.json --seed 1 --view full";

/// The calls of `worker.c`, in order.
const CALLS: [&str; 8] = ["open", "write", "fsync", "dsync", "submit", "store", "msync", "rename"];

/// What the worker prints if each of its calls has had its effect once.
const RESULT: &str = "the file has Abcd.";

/// Returns a project with the store of one node, next to which `worker.c` runs once.
fn with_worker(name: &str) -> Project {
    let script = "[ -e /data/ran ] || { : >/data/ran; sync; worker & }; exec store serve /data on";
    let keys = format!("program = 'sh'\nfolders = ['store', 'worker']\narguments = ['-c', '{script}']");
    let project = Project::new(name, &keys);
    project.compile(include_str!("worker.c"), "-O1 -s -pthread -o worker");
    project
}

fn printed(text: &str) -> String {
    format!(r#"{{ "printed": {{ "text": "{text}", "since": "start" }} }}"#)
}

fn write_steps(project: &Project, steps: &str) {
    project.write_scenario(&format!(r#""steps": [{{ "mark": "start" }}, {steps}]"#));
}

/// Returns the steps that check that the worker has made the calls before this one, and not this one.
fn waits_before(call: &str) -> String {
    let earlier = CALLS.iter().take_while(|it| **it != call).map(|it| printed(&format!("did {it}.")));
    let missing = format!(r#"{{ "not": {} }}"#, printed(&format!("did {call}.")));
    let all = Vec::from_iter(earlier.chain([missing])).join(", ");
    format!(r#"{{ "sleep": "2s" }}, {{ "assert": {{ "all": [{all}] }} }}"#)
}

#[test]
#[ignore = "slow"]
fn a_thread_stalls_before_the_call_in_which_kill_at_ends_it_and_then_makes_that_call_once() {
    needs!(native_engine);
    let project = with_worker("site-stall");
    for (action, nth, call) in [
        (r#""action": "create","#, 1, "open"),
        (r#""action": "write","#, 1, "write"),
        (r#""action": "sync","#, 1, "fsync"),
        (r#""action": "sync","#, 2, "dsync"),
        ("", 5, "dsync"),
        (r#""action": "write","#, 4, "submit"),
        (r#""action": "sync","#, 3, "msync"),
        // The store to the mapping counts, but nothing can come before it.
        ("", 8, "msync"),
        ("", 10, "rename"),
    ] {
        let site = format!(r#""nodes": 0, "site": {{ {action} "path": "/data/work" }}"#);
        let waits = waits_before(call);
        let kill = format!(r#"{{ "kill_at": {{ {site}, "operation": "+{nth}", "when": "before" }} }}"#);
        write_steps(&project, &format!("{kill}, {waits}"));
        project.ends(RUN, 0, &[]);

        let stall = format!(r#"{{ "stall": {{ {site}, "nth": {nth} }} }}"#);
        let ends = format!(r#"{{ "release_threads": 0 }}, {{ "until": {} }}"#, printed(RESULT));
        write_steps(&project, &format!("{stall}, {waits}, {ends}"));
        project.ends(RUN, 0, &["until its release"]);
    }
}

const STALL: &str = r#"{ "stall": { "nodes": 0, "site": { "action": "rename" } } }"#;

#[test]
#[ignore = "slow"]
fn a_stall_without_an_end_outlasts_heal_and_a_spinning_thread_but_not_the_liveness_check() {
    needs!(native_engine);
    let project = with_worker("open-stall");
    let put = r#"{ "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } }"#;
    let waits = waits_before("rename");
    write_steps(&project, &format!(r#"{STALL}, {{ "sleep": "90s" }}, "heal", {put}, {waits}"#));
    project.allow_idle(&["heal"]);

    let output = project.ends(RUN, 0, &["did rename."]);
    assert_eq!(project.ends(RUN, 0, &[]), output);
}

#[test]
#[ignore = "slow"]
fn a_stall_at_a_site_may_have_a_length_and_end_in_a_kill() {
    needs!(native_engine);
    let project = with_worker("timed-stall");
    let waits = waits_before("rename");
    for (kill, result) in [(false, printed(RESULT)), (true, r#"{ "up": 0 }"#.to_string())] {
        let stall = STALL.replace(r#""nodes""#, &format!(r#""for": "3s", "kill": {kill}, "nodes""#));
        write_steps(&project, &format!(r#"{stall}, {waits}, {{ "until": {result} }}"#));
        project.ends(RUN, 0, &["stalled for 3000 ms"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_release_cancels_a_stall_that_has_not_begun() {
    needs!(native_engine);
    let project = with_worker("cancelled-stall");
    let ends = format!(r#"{{ "until": {} }}"#, printed(RESULT));
    write_steps(&project, &format!(r#"{STALL}, {{ "release_threads": 0 }}, {ends}"#));
    project.allow_idle(&["stall"]);
    project.ends(RUN, 0, &["node 0 never reached its stall before the rename"]);

    write_steps(&project, &format!("{STALL}, {ends}"));
    project.ends(RUN, 1, &["expectation"]);
}

#[test]
#[ignore = "slow"]
fn await_service_asks_a_stalled_node_only_after_its_release_or_restart() {
    needs!(native_engine);
    let project = with_worker("awaited-stall");
    let asks = "wait for the service of node 0";
    for (end, is_asked) in [
        (r#""heal""#, false),
        (r#"{ "release_threads": 0 }"#, true),
        (r#"{ "kill": 0 }, { "restart": 0 }"#, true),
        (r#"{ "reboot": 0 }"#, true),
    ] {
        let sleep = r#"{ "sleep": "2s" }"#;
        write_steps(&project, &format!(r#"{STALL}, {sleep}, {end}, {sleep}, {{ "await_service": 0 }}"#));
        project.allow_idle(&["heal", "await_service"]);
        assert_eq!(project.ends(RUN, 0, &[]).contains(asks), is_asked, "{end}");
    }
}

/// Returns whether a step that looks for the leader takes less than `limit`, after a fault of a follower.
fn finds_leader_within(project: &Project, fault: &str, step: &str, limit: &str) -> bool {
    let steps = format!(
        r#"{{ "until": {{ "that": "single_leader", "bind": "boss" }} }},
        {{ "bind": {{ "name": "slow", "to": "follower 0" }} }}, {fault},
        {{ "call": {{ "put": {{ "key": "a", "value": "1" }}, "to": "boss" }} }}, {{ "sleep": "50ms" }},
        {{ "mark": "asked" }}, {step},
        {{ "if": {{ "that": {{ "elapsed": {{ "since": "asked", "at_least": "{limit}" }} }},
            "then": [{{ "stop": "too slow" }}] }} }}"#
    );
    project.write("story.json", &format!(r#"{{ "name": "story", "nodes": 3, "steps": [{steps}] }}"#));
    !project.ends(RUN, 0, &[]).contains("too slow")
}

#[test]
#[ignore = "slow"]
fn a_search_for_the_leader_waits_only_a_moment_for_a_held_node_and_not_for_one_that_it_leaves_out() {
    needs!(native_engine);
    let project = Project::raft_store("held-poll", "", "");
    let any = r#"{ "until": "single_leader" }"#;
    let others = r#"{ "until": { "single_leader": { "nodes": "all but slow" } } }"#;
    let stall = r#"{ "stall": { "nodes": "slow", "site": { "action": "sync" } } }"#;

    // A heartbeat takes 150 ms, and a poll at most 500 ms.
    for fault in [stall, r#"{ "hold_writes": "slow" }"#, r#"{ "hold": "slow" }"#] {
        assert!(finds_leader_within(&project, fault, any, "300ms"), "{fault}");
        assert!(finds_leader_within(&project, fault, others, "100ms"), "{fault}");
    }
    assert!(!finds_leader_within(&project, stall, any, "100ms"));
}

#[test]
#[ignore = "slow"]
fn a_wait_for_another_leader_may_time_out() {
    needs!(native_engine);
    let project = Project::raft_store("try-until", "", "");
    for (fault, outcome, count) in [(r#""heal""#, "gave up after 4s", 0), (r#"{ "kill": "old" }"#, "", 1)] {
        let steps = format!(
            r#"{{ "until": {{ "that": "single_leader", "bind": "old" }} }}, {fault},
            {{ "try_until": {{ "single_leader": {{ "not": "old" }}, "within": "4s", "bind": "new" }} }},
            {{ "assert": {{ "count": {{ "of": "new", "equals": {count} }} }} }}"#
        );
        project.write("story.json", &format!(r#"{{ "name": "story", "nodes": 3, "steps": [{steps}] }}"#));
        project.allow_idle(&["heal"]);
        assert_eq!(project.ends(RUN, 0, &[outcome]), project.ends(RUN, 0, &[]));
    }
}
