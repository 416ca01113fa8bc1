//! No failure of a server is dropped: near a capsule, in an endless run, or after a change on the host.

use super::Project;
use crate::conclusions::Reports;
use crate::support::{program, text};
use seaworthy_record::violation::Hindrance;
use sim_core::ProcessId;
use std::fs;
use std::process::Stdio;
use std::time::Duration;
use test_host::{assert_omits, needs};

const FAILOVER: &str = r#"{ "name": "one_failover", "nodes": 3,
    "workload": { "clients": 2, "operations": 10, "mix": { "put": 2, "delete": 1 } },
    "steps": [{ "sleep": "1s" }, { "kill": "leader" }, { "sleep": "1500ms" }, { "restart": "crashed" }] }"#;

#[test]
#[ignore = "slow"]
fn another_failure_near_a_capsule_fails_regress_unless_it_is_accepted() {
    needs!(native_engine);
    let project = Project::raft_store("nearby-other", "hangs:delete", "");
    project.write("one_failover.json", FAILOVER);
    project.ends("fuzz one_failover.json --seeds 32..33 --no-shrink --capsules kept", 1, &[]);
    let regress = "regress kept --nearby 8 --capsules found";
    project.switch("", "");
    project.ends(regress, 0, &[]);

    project.switch("replica_skips_entry", "");
    let Reports { json, junit, .. } = Reports::of(project.path(), regress, 1, "FAIL");
    let quiet = project.ends(&format!("{regress} --quiet"), 1, &[]);
    let failures = json["capsules"][0]["nearby"]["failures"].as_array().unwrap();
    assert!(!failures.is_empty(), "{json}");
    for failure in failures {
        let capsule = failure["capsule"].as_str().unwrap();
        for words in [capsule, failure["seed"].as_str().unwrap()] {
            assert!(junit.contains(words) && quiet.contains(words), "{words}: {junit}{quiet}");
        }
        project.ends(&format!("replay {capsule}"), 1, &["reproduced"]);
    }

    for violation in failures.iter().flat_map(|it| it["signatures"].as_array().unwrap()) {
        project.accept(violation.as_str().unwrap());
    }
    project.ends(regress, 0, &["which is accepted"]);
}

#[test]
#[ignore = "slow"]
fn a_run_that_takes_far_longer_than_the_others_leaves_a_campaign_incomplete() {
    needs!(native_engine);
    let project = Project::new("overlong", "");
    project.write_scenario(
        r#""events_max": 1000000000000, "end": { "stop": "short" },
        "steps": [{ "choose": [{ "steps": [{ "sleep": "100000s" }] }, { "steps": [{ "sleep": "1ms" }] }] }],
        "workload": { "clients": 1, "operations": 1000000, "mix": { "get": 1 }, "think": ["100ms", "100ms"] }"#,
    );
    project.ends("fuzz story.json --seed 1 --time 3s --jobs 1 --results results", 6, &["may be a livelock"]);
    project.ends(
        "merge results --node store --scenario story.json",
        6,
        &["may be a livelock; to check it: "],
    );
    project.ends("merge results", 6, &["may be a livelock; its seed is 0x"]);
}

#[test]
#[ignore = "slow"]
#[expect(clippy::disallowed_methods, reason = "another process needs time")]
fn a_file_that_changes_during_a_campaign_is_blamed_on_the_host_and_another_try_passes() {
    needs!(native_engine);
    let project =
        Project::new("changed-host", "client = ['./client']\nclient_folders = ['./data', './store']");
    project.write("data/table", "old\n");
    project.write_program("client", "#!/bin/sh\nread line </opt/data/table\nexec /opt/store client\n");
    project.write_scenario(r#""steps": []"#);

    let fuzz = "fuzz story.json --seed 1 --jobs 1 --results results";
    let mut command = program();
    command.current_dir(project.path()).args(fuzz.split(' ')).args(["--time", "2min"]);
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let has_chunk =
        || fs::read_to_string(project.path().join("results")).is_ok_and(|it| it.contains("tally"));
    assert!((0..6_000).inspect(|_| std::thread::sleep(Duration::from_millis(10))).any(|_| has_chunk()));
    project.write("data/table", "newer\n");

    let output = child.wait_with_output().unwrap();
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(3), "{printed}");
    assert!(printed.contains("the host is the cause") && printed.contains("try again"), "{printed}");
    assert!(!printed.contains(Hindrance::Client(ProcessId(0)).excuse()), "{printed}");
    assert_omits(&printed, &["[[accept]]"]);

    project.write("data/table", "old\n");
    project.ends(&format!("{fuzz} --time 1s"), 0, &["resuming after"]);
}
