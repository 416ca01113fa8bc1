//! How often each command makes the run of a native server, and how a campaign ends in the middle of one.

use super::Project;
use crate::support::{interruptible_program, kill, program};
use std::io::{BufRead, BufReader};
use std::process::Stdio;
use test_host::{assert_omits, needs};

const NO_TIME: &str = "no time is left";

const POWER_LOSS: &str = r#""steps": [{ "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } },
    { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#;

/// Returns a project whose server loses a write.
fn failing(name: &str) -> Project {
    let project = Project::new(name, "arguments = ['serve', '/data', 'off']");
    project.write_scenario(POWER_LOSS);
    project
}

/// Returns a project whose runs would take hours. Its client only reads, because the store has room for only
/// 4,096 writes.
fn endless(name: &str) -> Project {
    let project = Project::new(name, "");
    project.write_scenario(
        r#""events_max": 1000000000000, "steps": [{ "sleep": "100000s" }],
        "workload": { "clients": 1, "operations": 1000000, "mix": { "get": 1 }, "think": ["100ms", "100ms"] }"#,
    );
    project
}

#[test]
#[ignore = "slow"]
fn a_failure_is_made_twice_and_a_replay_that_agrees_once() {
    needs!(native_engine);
    let project = failing("twice");
    let makes = |command: &str, runs: &str| {
        project.ends(&format!("{command} -v"), 1, &[&format!("made {runs} of the server")])
    };

    makes("run story.json --seed 1 --html out.html --trace out.ndjson", "2 runs");
    makes("run story.json --seeds 1..3", "4 runs");
    let output = makes("fuzz story.json --seed 1 --runs 1 --no-shrink", "2 runs");
    let after = |label| output.lines().find_map(|line| line.strip_prefix(label)).unwrap();

    makes(after("replay: ").split_once(' ').unwrap().1, "1 run");
    makes(&format!("replay {}", after("capsule: ")), "1 run");
    makes(&format!("regress {}", after("capsule: ")), "1 run");
}

#[test]
#[ignore = "slow"]
fn the_provisional_verdict_is_no_part_of_the_result() {
    needs!(native_engine);
    let project = failing("provisional");
    for command in ["run story.json --seed 1", "run story.json --seeds 1..3", "fuzz story.json --seeds 1..3"]
    {
        let mut program = program();
        let arguments = command.split(' ').chain(["--format", "json"]);
        let output = program.current_dir(project.path()).args(arguments).output().unwrap();
        let messages = String::from_utf8_lossy(&output.stderr);

        assert_eq!(output.status.code(), Some(1), "{messages}");
        assert_eq!(messages.matches("provisional verdict: the run with seed 0x1 violates ").count(), 1);
        let (provisional, _) = messages.split_once("replaying the run to confirm").expect("it is replayed");
        assert_omits(provisional, &["FAIL", "replay:"]);
        // Only a report that waits for further work announces its confirmed failure.
        let announced = usize::from(command.contains("--seeds"));
        let counts = ["FAIL", "replay:"].map(|text| messages.matches(text).count());
        assert_eq!(counts, [announced; 2], "{messages}");
        serde_json::from_slice::<serde_json::Value>(&output.stdout).unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn a_failure_is_saved_before_it_is_announced() {
    needs!(native_engine);
    let project = failing("killed");
    for options in ["-q --capsules quiet", "--format json --github --results all"] {
        crate::campaigns::assert_survives_kill(project.path(), &format!("story.json {options}"));
    }
}

#[test]
#[ignore = "slow"]
fn a_search_that_has_a_failure_keeps_time_to_shrink_it() {
    needs!(native_engine);
    let search = "fuzz story.json --seed 1 --time 9s --max-fail 999999 --jobs 1";
    let project = failing("share");
    let output = project.ends(search, 1, &["shrinking the failure"]);
    let early = output.lines().find_map(|line| line.strip_prefix("  saved as: ")).unwrap();
    assert!(project.path().join(early).is_file(), "{output}");
}

#[test]
#[ignore = "slow"]
fn a_time_limit_ends_a_run_that_has_begun() {
    needs!(native_engine);
    let expected = [
        "no run has a verdict within the time limit",
        "abandoned; to check it: ",
        " run story.json --seed 0x",
    ];
    endless("timed").ends("fuzz story.json --time 1s", 4, &expected);
}

#[test]
#[ignore = "slow"]
fn a_time_limit_leaves_the_shrink_to_a_command_that_works_as_printed() {
    needs!(native_engine);
    let project = failing("late");
    project.ends("fuzz story.json --runs 1 --results all.jsonl --no-capsule", 1, &[]);
    let output = project.ends("fuzz story.json --time 1us --results all.jsonl", 1, &["capsule: ", NO_TIME]);
    assert_omits(&output, &["minimal reproduction:"]);

    let command = output.lines().find_map(|line| line.split_once("; to do that: ")).unwrap().1;
    project.ends(command.split_once(' ').unwrap().1, 0, &[]);

    let again = project.ends("fuzz story.json --time 1us --results all.jsonl", 1, &["minimal reproduction:"]);
    assert!(!again.contains("to do that"), "{again}");
}

#[test]
#[ignore = "slow"]
fn a_signal_during_a_shrink_is_not_taken_for_the_time_limit() {
    needs!(native_engine);
    let project = failing("interrupted");
    let mut command = interruptible_program();
    command.current_dir(project.path()).args("fuzz story.json --seed 1 --max-fail 1 --time 60min".split(' '));
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();

    let mut messages = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(messages.any(|line| line.starts_with("shrinking the failure")));
    assert!(kill("INT", child.id()));

    let rest = Vec::from_iter(messages).join("\n");
    child.wait().unwrap();
    assert!(rest.contains("interrupted before it could shrink") && !rest.contains(NO_TIME), "{rest}");
}

#[test]
fn a_signal_ends_a_run_that_has_begun_and_its_guests() {
    needs!(native_engine);
    let project = endless("signal");
    let mut command = interruptible_program();
    command.current_dir(project.path()).args(["fuzz", "story.json", "--runs", "1", "-v"]);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();

    // The program handles signals from its self-test on, and starts guests only after that.
    let mut messages = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(messages.any(|line| line.contains("test of the search") || line.contains("not tested first")));
    let guests = eventually(|| Some(children_of(child.id())).filter(|children| children.len() >= 2));
    assert!(kill("INT", child.id()));

    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(130));
    assert_eq!(String::from_utf8_lossy(&output.stdout), "INTERRUPTED before a run had ended\n");
    // Linux ends some of them only after their parent.
    eventually(|| guests.iter().all(|guest| parent_of(*guest).is_none()).then_some(()));
}

/// Returns the parent of a process that has not ended.
fn parent_of(process: u32) -> Option<u32> {
    let status = std::fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    let mut fields = status.rsplit_once(") ")?.1.split(' ');
    fields.next().filter(|state| *state != "Z")?;
    fields.next()?.parse().ok()
}

fn children_of(parent: u32) -> Vec<u32> {
    let entries = std::fs::read_dir("/proc").expect("Linux lists its processes").flatten();
    let processes = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    processes.filter(|process| parent_of(*process) == Some(parent)).collect()
}

/// Calls `find` until it has a result.
#[expect(clippy::disallowed_methods, reason = "the test waits for other processes")]
#[track_caller]
pub(super) fn eventually<T>(mut find: impl FnMut() -> Option<T>) -> T {
    let pause = core::time::Duration::from_millis(20);
    let found = (0..6_000).inspect(|_| std::thread::sleep(pause)).find_map(|_| find());
    found.expect("it happens within two minutes")
}
