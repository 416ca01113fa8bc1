//! Gives each command a small job, so that the quick tier covers them all.

use crate::support::{directory_with, printed};

const FILES: &[(&str, &str)] = &[
    ("calm.json", r#"{ "name": "calm", "nodes": 3, "steps": [{ "until": "single_leader" }] }"#),
    ("hasty.json", r#"{ "name": "hasty", "nodes": 3, "steps": [{ "assert": "single_leader" }] }"#),
    ("served.json", include_str!("../promises/stored/scenarios/leader_crash.json")),
    ("history.ndjson", include_str!("../histories/stale_read.ndjson")),
    ("go.txt", include_str!("logs/leader-disconnect-reconnect-5.txt")),
];

/// Each command line, its exit code, and a part of its output. Later lines read the files of earlier ones.
const JOBS: &[(&str, i32, &str)] = &[
    ("init", 0, "first.jsonc"),
    ("list scenarios", 0, "first"),
    ("validate calm.json", 0, "calm"),
    ("run calm.json --seed 1 --trace 1.ndjson", 0, "PASS calm"),
    ("replay 0x2 --scenario calm.json --trace 2.ndjson", 0, "PASS calm"),
    ("show 1.ndjson", 0, "wins term 1"),
    ("diff 1.ndjson 2.ndjson", 1, "diverge"),
    ("fuzz hasty.json --seed 1 --runs 1 --results results", 1, "capsule: "),
    ("merge results --scenario hasty.json", 1, "FAIL expectation"),
    ("explain", 0, "expected that one node leads"),
    ("regress .seaworthy", 1, "expectation"),
    ("shrink hasty.json", 0, "shrunk_expectation"),
    ("debug calm.json", 0, "no violation"),
    ("explore calm.json --at-step 1 --depth 1", 0, "No violation"),
    ("score served.json --seeds 0..1", 0, "leader_crash"),
    ("check-history history.ndjson", 1, "not linearizable"),
    ("import go.txt --output events.ndjson", 0, "events"),
    ("check-events events.ndjson", 0, "PASS"),
    ("check-node", 0, "election"),
    ("mutations", 0, "vote_not_persisted"),
    ("nodes", 0, "builtin"),
    ("schema", 0, "\"$schema\""),
    ("manual tutorial", 0, "seaworthy init"),
    ("man", 0, ".TH"),
    ("completions bash", 0, "_seaworthy"),
];

#[test]
fn each_command_does_a_small_job() {
    let directory = directory_with("every_command", FILES);
    for (arguments, code, expected) in JOBS {
        let output = printed(&directory, arguments, *code);
        assert!(output.contains(expected), "{arguments}: {output}");
    }

    let help = printed(&directory, "--help", 0);
    let (list, _) = help.split_once("Examples:").unwrap();
    let commands = list.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    let has_job = |command: &str| JOBS.iter().any(|(line, ..)| line.split(' ').next() == Some(command));
    // That command needs the native engine, so `servers::exec` has its quick tests.
    assert_eq!(Vec::from_iter(commands.filter(|command| !has_job(command))), ["exec"]);
}
