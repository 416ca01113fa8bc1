//! Clients use all that they offer, write the keys of leases again, and delete everything.

use super::Project;
use test_host::needs;

fn write_scenario(project: &Project, work: &str, steps: &str) {
    let workload = format!(r#""clients": 3, "operations": 1000, "think": ["50ms", "150ms"], {work}"#);
    let fields = format!(r#""nodes": 1, "workload": {{ {workload} }}, "steps": [{steps}]"#);
    project.write("story.json", &format!(r#"{{ "name": "story", {fields} }}"#));
}

#[test]
#[ignore = "slow"]
fn an_old_lease_must_leave_a_newer_value_only_if_the_client_declares_that() {
    needs!(native_engine);
    let project = Project::raft_store("habits-leases", "", "detaches");
    write_scenario(&project, r#""server": { "lease": 12 }"#, r#"{ "sleep": "7s" }"#);
    project.ends("run story.json --seed 1", 0, &["PASS"]);

    project.switch("old_lease_keeps_key", "");
    project.ends("run story.json --seed 1", 0, &["PASS"]);

    project.switch("old_lease_keeps_key", "detaches");
    let run = || project.ends("run story.json --seed 1", 1, &["A lease ended early", "--digest"]);
    assert_eq!(run(), run());
}

#[test]
#[ignore = "slow"]
fn a_purge_deletes_every_key() {
    needs!(native_engine);
    let project = Project::raft_store("habits-purge", "", "");
    let work = r#""keys": 8, "mix": { "put": 1 }, "server": { "purge": "2s" }"#;
    let absent = |key| format!(r#", {{ "call": {{ "get": "k{key}", "expect": "not_found" }} }}"#);
    write_scenario(
        &project,
        work,
        &format!(r#"{{ "sleep": "2500ms" }}{}"#, String::from_iter((0..8).map(absent))),
    );
    let run = || project.ends("run story.json --seed 1", 0, &["PASS"]);
    assert_eq!(run(), run());
}

#[test]
#[ignore = "slow"]
fn a_campaign_names_the_operations_that_it_called_only_before_the_faults() {
    needs!(native_engine);
    let project = Project::new("habits-calm", "");
    project.write_scenario(
        r#""steps": [{ "call": { "put": { "key": "x", "value": "1" } } }, { "kill": 0 }, { "restart": 0 },
        { "call": { "get": "x" } }]"#,
    );
    project.ends(
        "fuzz story.json --seed 1 --runs 1",
        0,
        &["never called under faults, trials aside: Put not"],
    );
}
