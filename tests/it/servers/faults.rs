//! Server faults: resets, paused clients, the time of day, bootstrap, and damage.

use super::Project;
use test_host::{assert_omits, bulk, needs};

const STAYED_DOWN: &str = "stayed down";

/// Three stores whose clients only ever ask the first, which so stands for a cluster with a fixed leader.
const THREE_NODES: &str = r#"client = ['sh', '-c', 'sed -u "s/10\.0\.0\.[23]/10.0.0.1/" | store client']
client_folders = ['store']
arguments = ['serve', '/data', '{{ "off" if bugs.no_sync else "on" }}']
bugs.no_sync = 'no sync'
sizes = [3]"#;

const PUT: &str = r#"{ "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } }"#;

const RUN: &str = "run story.json --seed 1 --view full";

/// Runs the scenario of a project twice. It must pass in the same way, and print each of `texts`.
#[track_caller]
fn passes_twice(project: &Project, texts: &[&str]) -> String {
    let output = project.ends(RUN, 0, texts);
    assert_eq!(project.ends(RUN, 0, &[]), output);
    output
}

/// Returns three stores whose clients only ever ask the last.
fn led_by_last_node(name: &str) -> Project {
    Project::new(name, &THREE_NODES.replace("[23]/10.0.0.1", "[12]/10.0.0.3"))
}

fn write_steps_for_three(project: &Project, steps: &str) {
    project.write("story.json", &format!(r#"{{ "name": "story", "nodes": 3, "steps": [{steps}] }}"#));
}

#[test]
#[ignore = "slow"]
fn a_reset_ends_an_open_call_at_once() {
    needs!(native_engine);
    let project = Project::new("reset", "");
    let scenario = |fault: &str| {
        project.write_scenario(&format!(
            r#""workload": {{ "clients": 1, "operations": 1, "think": ["0s", "0s"], "mix": {{ "put": 1 }} }},
            "steps": [{{ "hold_writes": 0 }}, {{ "sleep": "100ms" }}, {fault}
                {{ "await_clients": {{ "within": "1ms" }} }}]"#
        ));
    };

    scenario(r#"{ "reset_connections": { "from": "clients", "to": 0 } },"#);
    passes_twice(&project, &["reset the connections"]);
    // The store has opened no connection.
    scenario(r#"{ "reset_connections": { "from": 0, "to": "clients" } },"#);
    project.ends(RUN, 1, &["expectation"]);
}

#[test]
#[ignore = "slow"]
fn a_paused_client_makes_no_call_until_it_resumes() {
    needs!(native_engine);
    let project = Project::new("paused-client", "");
    project.write_scenario(
        r#""workload": { "clients": 2, "operations": 3 }, "steps": [{ "pause": "client 0" }, { "sleep": "3s" },
            { "assert": { "clients_done": "client 1" } }, { "assert": { "not": { "clients_done": "client 0" } } },
            { "resume": "client 0" }, { "await_clients": { "within": "1s" } }]"#,
    );
    passes_twice(&project, &[]);
}

#[test]
#[ignore = "slow"]
fn the_time_of_day_jumps_both_ways_and_sleeps_keep_their_length() {
    needs!(native_engine);
    let keys = "program = 'sh'\nfolders = ['store']\n\
        arguments = ['-c', 'for i in 1 2 3; do sleep 1; date +time=%s; done & exec store serve /data on']";
    let project = Project::new("wall-clock", keys);
    project.write_scenario(
        r#""steps": [{ "sleep": "1500ms" }, { "set_clock": { "nodes": 0, "wall": "100s" } }, { "sleep": "1s" },
            { "set_clock": { "nodes": 0, "wall": "-50s" } }, { "sleep": "1s" }]"#,
    );

    let output = passes_twice(&project, &["the time of day is 50s behind"]);
    let times = Vec::from_iter(output.split("time=").skip(1).map(|rest| rest[..10].parse::<i64>().unwrap()));
    assert_eq!([times[1] - times[0], times[2] - times[0]], [101, -48], "{output}");
}

#[test]
#[ignore = "slow"]
fn a_minority_with_lost_files_need_not_start_and_waives_nothing() {
    needs!(native_engine);
    let project = Project::new("confined", THREE_NODES);
    let damage = r#"{ "kill": 1 }, { "wipe": 1 }, { "restart": 1 }"#;
    write_steps_for_three(&project, &format!(r#"{damage}, {PUT}, {{ "crash": 0 }}, {{ "restart": 0 }}"#));

    let output = passes_twice(&project, &["takes a write without the damaged node 1", "must serve without"]);
    assert_omits(&output, &["waived"]);
    project.ends(&format!("{RUN} --mutation no_sync"), 1, &["linearizability"]);
}

#[test]
#[ignore = "slow"]
fn a_cluster_must_serve_without_a_damaged_node_once_it_is_healed() {
    needs!(native_engine);
    let project = led_by_last_node("needed");
    let lose = r#"{ "kill": 2 }, { "lose_file": { "nodes": 2, "file": "log" } }, { "restart": 2 }"#;
    write_steps_for_three(&project, &format!("{PUT}, {lose}"));
    project.ends(RUN, 1, &["convergence", &format!("the damaged node 2 {STAYED_DOWN}")]);

    write_steps_for_three(&project, r#"{ "kill": [1, 2] }, { "wipe": 1 }, { "restart": 1 }"#);
    project.allow_idle(&["restart"]);
    let output = passes_twice(&project, &["the damaged node 1 stayed down"]);
    assert_omits(&output, &["waived"]);
}

#[test]
#[ignore = "slow"]
fn a_damaged_node_starts_after_the_others_or_at_once_if_it_must_serve() {
    needs!(native_engine);
    let project = led_by_last_node("order");
    let damage = r#"{ "kill": "all" }, { "wipe": 1 }"#;
    write_steps_for_three(&project, &format!(r#"{damage}, {{ "restart": "all" }}"#));
    project.ends(RUN, 0, &["takes a write without the damaged node 1"]);

    let scenario =
        format!(r#"{{ "name": "story", "nodes": 3, "check_anyway": ["convergence"], "steps": [{damage}] }}"#);
    project.write("story.json", &scenario);
    assert!(!project.ends(RUN, 0, &[]).contains(STAYED_DOWN));
}

#[test]
fn a_pass_names_an_excused_exit_and_the_work_that_the_client_lacks() {
    needs!(native_engine);
    let project = Project::new("excused", "");
    project.write_scenario(
        r#""workload": { "clients": 1, "operations": 9, "mix": { "put": 1 }, "server": { "lease": 1, "retries": 1 } },
        "steps": [{ "fail_write": { "nodes": 0, "what": "append" } }, { "sleep": "1s" }]"#,
    );
    let warnings = ["excused: node 0 ended after an error of its disk: ", "asks for: lease, retries"];
    project.ends("run story.json --view none", 0, &warnings);
}

#[test]
#[ignore = "slow"]
fn damage_waives_if_it_hits_a_majority_or_wipes_the_first_node() {
    needs!(native_engine);
    let project = Project::new("unconfined", THREE_NODES);
    let lose = r#"{ "kill": 0 }, { "lose_file": { "nodes": 0, "file": "log" } }, { "restart": 0 }"#;
    // The time decides whether the file is removed, which empties the disk, or only shortened.
    write_steps_for_three(&project, &format!(r#"{PUT}, {{ "sleep": "1ms" }}, {lose}"#));
    passes_twice(&project, &["waived, because the disk of node 0 was wiped"]);

    write_steps_for_three(&project, r#"{ "kill": [1, 2] }, { "wipe": [1, 2] }, { "restart": [1, 2] }"#);
    project.ends(RUN, 0, &["waived", "the disk of node 1 was wiped"]);
}

#[test]
#[ignore = "slow"]
fn the_search_passes_on_a_correct_store_also_beyond_the_model() {
    needs!(native_engine);
    let runs = bulk(4, 16);
    let search = format!("fuzz --seed 1 --runs {runs} --beyond-model");
    Project::new("search", "").ends(&search, 0, &[&format!("PASS {runs} runs")]);
}

#[test]
#[ignore = "slow"]
fn a_busy_file_hides_no_missing_sync_of_another_and_gets_a_warning() {
    needs!(native_engine);
    let config = |sync: &str| {
        let script = format!(
            "(while :; do seq 200 | sed -u n; sleep 0.1; done >/lines &); exec store serve /data {sync}"
        );
        format!("program = 'sh'\nfolders = ['store']\narguments = ['-c', '{script}']")
    };
    let project = Project::new("written-back", &config("on"));
    project.write_scenario(&format!(
        r#""steps": [{PUT}, {{ "sleep": "1s" }}, {{ "crash": {{ "nodes": 0, "keep": "lose" }} }}, {{ "restart": 0 }}]"#
    ));
    passes_twice(&project, &["a limit made unsynced changes in /lines durable"]);

    project.set(&config("off"));
    project.ends("run story.json", 1, &["FAIL linearizability"]);
}
