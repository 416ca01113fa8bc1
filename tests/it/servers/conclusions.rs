//! Every report has the warnings and the verdicts that only a server can cause.

use super::Project;
use crate::conclusions::Reports;
use test_host::needs;

#[test]
#[ignore = "slow"]
fn every_report_warns_of_a_pass_with_few_answers() {
    needs!(native_engine);
    let project = Project::new("concluded-weak", "");
    project.write_scenario(
        r#""workload": { "clients": 1, "operations": 9 }, "steps": [{ "kill": 0 }, { "sleep": "30s" }]"#,
    );
    project.ends("fuzz story.json --seeds 0..1 --results results", 0, &[]);

    for command in [
        "fuzz story.json --seeds 0..1",
        "merge results",
        "run story.json",
        "run story.json --seeds 0..1",
        "run story.json story.json",
    ] {
        Reports::of(project.path(), command, 0, "PASS").warn_of("only 0% of the calls were answered");
    }
}

#[test]
#[ignore = "slow"]
fn every_report_warns_of_a_run_that_the_time_limit_has_ended() {
    needs!(native_engine);
    let project = Project::new("concluded-abandoned", "");
    project.write_scenario(
        r#""events_max": 1000000000000, "steps": [{ "sleep": "100000s" }],
        "workload": { "clients": 1, "operations": 1000000, "mix": { "get": 1 }, "think": ["100ms", "100ms"] }"#,
    );
    let reports = Reports::of(project.path(), "fuzz story.json --time 1s --jobs 1", 4, "NOTHING RUN");
    reports.warn_of("was abandoned; to check it: ");
}

#[test]
#[ignore = "slow"]
fn a_run_without_a_verdict_is_an_error_with_a_capsule_and_a_replay_line() {
    needs!(native_engine);
    let project = Project::new("concluded-withheld", "client = ['./client']");
    let hello = r#"{"protocol":1,"operations":["put","get"]}"#;
    project.write_program("client", &format!("#!/bin/sh\nread line; echo '{hello}'; read line\n"));
    project.write_scenario(r#""steps": []"#);

    let campaign = "fuzz story.json --seeds 0..1 --capsules found --results results";
    let commands = [campaign, "merge results --scenario story.json --capsules found"];
    for command in commands {
        let Reports { json, junit, .. } = Reports::of(project.path(), command, 3, "NO VERDICT");
        let capsule = json["runs"][0]["capsule"]["file"].as_str().unwrap();
        let (_, replay) = json["runs"][0]["replay"].as_str().unwrap().split_once(' ').unwrap();
        assert!(junit.contains(capsule) && junit.contains(replay) && !junit.contains("<failure"), "{junit}");
        project.ends(replay, 3, &["reproduced"]);
    }

    for command in
        ["run story.json", "run story.json --seeds 0..1", "run story.json story.json", "regress found"]
    {
        let junit = Reports::of(project.path(), command, 3, "NO VERDICT").junit;
        assert!(!junit.contains("<failure"), "{junit}");
    }
}
