//! A command tests the user's Raft, or refuses; and what was written for the built-in node still runs it.

use crate::support::{directory_with, printed};
use std::fs;
use std::path::PathBuf;

const PASSES: &str =
    r#"{ "name": "passes", "nodes": 2, "end": { "stop": "no Raft" }, "steps": [{ "sleep": "1ms" }] }"#;
const FAILS: &str = r#"{ "name": "fails", "nodes": 2, "steps": [{ "assert": "single_leader" }] }"#;

const BROKEN: &str = "[node.mine]\ncommand = 'exit 9'\n";
const SECOND: &str = "[node.other]\ncommand = 'exit 9'\n";

/// Every way to run a node without naming it.
const COMMANDS: [&str; 13] = [
    "fuzz --seed 1 --runs 1",
    "fuzz passes.json --runs 1",
    "run passes.json",
    "run example:tour",
    "run 0x1",
    "replay 0x1",
    "explain fails.json",
    "shrink fails.json",
    "show passes.json",
    "debug passes.json",
    "explore passes.json",
    "check-node",
    "score --seeds 0..1",
];

fn folder(name: &str, files: &[(&str, &str)]) -> PathBuf {
    directory_with(
        &format!("chosen_node/{name}"),
        &[files, &[("passes.json", PASSES), ("fails.json", FAILS)]].concat(),
    )
}

/// Returns the arguments of the command that an output suggests after a label.
fn suggested<'a>(output: &'a str, label: &str) -> &'a str {
    let line = output.lines().find_map(|line| line.strip_prefix(label)).expect("the line is printed");
    line.split_once(' ').expect("it has arguments").1
}

#[test]
#[ignore = "slow"]
fn no_command_passes_if_the_only_node_of_the_project_cannot_start() {
    let directory = folder("broken", &[("seaworthy.toml", BROKEN)]);
    for command in COMMANDS {
        let output = printed(&directory, command, 3);
        assert!(output.contains("mine, whose command is in seaworthy.toml"), "{command}: {output}");
    }
    let listed = printed(&directory, "nodes", 0);
    assert!(listed.contains("mine  (default, in seaworthy.toml)"), "{listed}");
    assert_eq!(listed.matches("(default").count(), 1, "{listed}");
}

#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn the_only_node_of_a_project_runs_as_if_the_command_line_named_it() {
    let mock = r#"read -r line; echo '{"protocol":1,"name":"mock","version":"1"}'; while read -r line; do echo '{}'; done"#;
    let project = "[node.mine]\ncommand = 'sh node.sh'\ntimeout = '60s'\n";
    let directory = folder("only", &[("seaworthy.toml", project), ("node.sh", mock)]);
    for (command, code) in [
        ("fuzz passes.json --seed 1 --runs 2", 0),
        ("run passes.json --node-timeout 50s", 0),
        ("fuzz fails.json --seed 1 --runs 1 --no-shrink --results r", 1),
        ("merge r --scenario fails.json --no-shrink", 1),
        ("explain --quick", 0),
    ] {
        let output = printed(&directory, command, code);
        assert!(output.contains("on mock@1") && output.contains("--node mine@1"), "{output}");
        let named = format!("{} --node mine", command.replace("--results r", "--results s"));
        assert_eq!(output, printed(&directory, &named, code));
    }
}

#[test]
#[ignore = "slow"]
fn a_command_lists_the_choices_if_the_raft_is_unclear() {
    let directory = folder("several", &[("seaworthy.toml", &format!("{BROKEN}{SECOND}"))]);
    for command in COMMANDS {
        let output = printed(&directory, command, 2);
        assert!(
            ["--node mine\n", "--node other\n", "--node builtin"].iter().all(|it| output.contains(it)),
            "{output}"
        );
    }

    printed(&directory, "init --adapter rust", 0);
    let above = folder("above", &[]);
    printed(&above, "init --adapter python", 0);
    let entry = "[[accept]]\nnode = 'theirs'\nrule = 'stale_read'\nreason = 'known'";
    for (directory, choice) in [
        (above, "cd ./my-raft"),
        (directory.join("my-raft"), "cargo run"),
        (folder("go", &[("seaworthy.go", "")]), "seaworthy-go"),
        (folder("entries", &[("seaworthy.toml", entry)]), "--node-command"),
    ] {
        for command in ["fuzz --runs 1", "check-node"] {
            assert!(printed(&directory, command, 2).contains(choice), "{command}");
        }
        printed(&directory, "fuzz --seed 1 --runs 1 --node builtin", 0);
    }
}

#[test]
fn a_project_file_above_is_used_or_named() {
    let outside = tempfile::tempdir().unwrap();
    let below = outside.path().join("below");
    fs::create_dir(&below).unwrap();
    fs::write(outside.path().join("seaworthy.toml"), BROKEN).unwrap();

    if !below.ancestors().any(|directory| directory.join(".git").exists()) {
        assert!(
            printed(&below, "fuzz --runs 1", 2)
                .replace(std::path::MAIN_SEPARATOR, "/")
                .contains("--project ../seaworthy.toml")
        );
    }
    printed(&below, "fuzz --runs 1 --project ../seaworthy.toml", 3);
}

#[test]
fn a_command_that_runs_nothing_says_why() {
    let skipped = PASSES.replacen('{', r#"{ "not_for": ["always_noop"],"#, 1);
    let mock = r#"read -r line; echo '{"protocol":1,"name":"mock","version":"1","differences":["always_noop"]}'; read -r line"#;
    let project = "[node.mock]\ncommand = 'sh node.sh'\ntimeout = '60s'\n";
    let directory =
        folder("nothing", &[("skipped.json", &skipped), ("node.sh", mock), ("seaworthy.toml", project)]);

    assert!(printed(&directory, "replay passes.json --check-steps", 2).contains("is a scenario: use `run`"));
    if cfg!(unix) {
        assert!(printed(&directory, "run skipped.json --quiet", 4).contains("passes: "));
    }
}

#[test]
#[ignore = "slow"]
fn replay_lines_capsules_and_results_of_the_builtin_node_run_it_in_any_project() {
    let directory = folder("recorded", &[]);
    let found = printed(&directory, "fuzz fails.json --seed 1 --runs 1 --results r", 1);
    let drawn = printed(&directory, "run 0x1 --view none", 0);

    for project in [BROKEN.to_string(), format!("{BROKEN}{SECOND}")] {
        fs::write(directory.join("seaworthy.toml"), project).unwrap();
        printed(&directory, suggested(&drawn, "replay: "), 0);
        let line = suggested(&found, "replay: ");
        printed(&directory, suggested(&printed(&directory, line, 1), "explain: "), 0);
        printed(&directory, &line.replacen("replay", "explain", 1), 0);

        let shrink = suggested(&found, "explain: ").replacen("explain", "shrink", 1);
        let shrunk = printed(&directory, &format!("{shrink} --output small.json"), 0);
        printed(&directory, suggested(&shrunk, "next: "), 0);
        printed(&directory, "regress .seaworthy", 1);
        printed(&directory, "merge r --scenario fails.json", 1);
    }
}

#[test]
#[ignore = "slow"]
fn every_verdict_of_a_search_names_the_builtin_node() {
    let directory = folder("verdicts", &[]);
    for (file, code, word) in [("passes.json", 0, "PASS"), ("fails.json", 1, "FAIL")] {
        let fuzz = format!("fuzz {file} --seed 1 --runs 2 --no-capsule");
        let text = printed(&directory, &format!("{fuzz} --junit r.xml --html r.html"), code);
        assert!(text.lines().any(|line| line.starts_with(word) && line.contains(" on builtin")), "{text}");
        assert!(printed(&directory, &format!("{fuzz} --format json"), code).contains(r#""node":"builtin""#));

        for sweep in [format!("run {file} --seeds 0..2"), format!("run {file} example:figure_8")] {
            assert!(printed(&directory, &sweep, code).contains(" on builtin"), "{sweep}");
        }

        let read = |name| fs::read_to_string(directory.join(name)).unwrap();
        assert!(read("r.xml").contains(r#"name="implementation" value="builtin""#));
        assert!(read("r.html").contains(" on builtin"));
    }
}
