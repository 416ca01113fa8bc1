//! `--strace` writes the system calls of nodes.

use super::Project;
use test_host::needs;

fn log(project: &Project) -> String {
    let path = project.path().join("calls");
    let text = std::fs::read_to_string(&path).expect("the log was written");
    std::fs::remove_file(path).expect("the file is ours");
    text
}

#[test]
fn the_log_of_a_command_has_its_calls_at_their_virtual_times() {
    needs!(native_engine);
    let project = Project::new("strace-exec", "");
    project.ends("exec --strace calls -- sleep 5", 0, &[]);

    let calls = log(&project);
    assert!(calls.starts_with("0.000"), "{calls}");
    assert_eq!(calls.matches("exit_group(").count(), 1, "{calls}");
    let sleep = calls.lines().find(|line| line.contains("nanosleep(")).unwrap();
    assert!(sleep.starts_with("5.0") && sleep.contains(" node0 [") && sleep.ends_with(") = 0"), "{sleep}");
}

#[test]
fn a_log_replaces_an_earlier_log_but_no_program() {
    needs!(native_engine);
    let project = Project::new("strace-program", "");
    for program in ["#!/bin/sh\n", "\x7fELF"] {
        project.write("calls", program);
        project.ends("exec --strace ./calls true", 2, &["would replace a program"]);
        assert_eq!(log(&project), program);
    }

    project.write("calls", "an earlier log");
    project.ends("exec --strace ./calls true", 0, &[]);
    assert!(log(&project).starts_with("0.000"));
}

#[test]
#[ignore = "slow"]
fn a_failed_run_is_logged_once_and_keeps_its_digest() {
    needs!(native_engine);
    let project = Project::new("strace-run", "arguments = ['serve', '/data', 'off']");
    project.write_scenario(
        r#""steps": [{ "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } }, { "sleep": "2s" },
            { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#,
    );
    let plain = project.ends("run story.json", 1, &["--digest", "to confirm its verdict"]);
    assert_eq!(project.ends("run story.json --strace calls", 1, &[]), plain);

    let calls = log(&project);
    let starts = calls.lines().filter(|line| line.contains(" listen("));
    assert_eq!(Vec::from_iter(starts.map(|line| line.starts_with("0."))), [true, false], "{calls}");
    assert!(calls.lines().all(|line| line.contains(" node0 [")), "{calls}");

    let line = plain.lines().find(|line| line.starts_with("replay: ")).unwrap();
    let (_, arguments) = line.split_once(" replay ").unwrap();
    project.ends(&format!("replay {arguments} --strace calls"), 1, &["the digest is the same"]);
    assert_eq!(log(&project), calls);

    project.ends("run story.json --seeds 0..2 --strace calls", 2, &["a single seed"]);
    project.ends("replay 1 --node builtin --strace calls", 2, &["is configured with a `program`"]);
}
