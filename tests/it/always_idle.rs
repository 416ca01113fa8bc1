//! A step that does nothing in every run fails its scenario, in every command and format.

use crate::facts::Document;
use crate::support::{directory_with, printed, root};
use std::path::{Path, PathBuf};

const TYPO: &str = r#""steps": [{ "until": "single_leader" }, { "propose": "lost" },
    { "until": { "committed": "lost" } }, { "assert": { "not_committed": "lots" } }]"#;
const REFUSED: &str =
    r#""members": { "voters": [0, 1] }, "steps": [{ "until": "single_leader" }, { "change": "+2" }]"#;
const STOP: &str = r#""steps": [{ "stop": "enough" }, { "assert": "no_leader" }]"#;
const NO_TIME: &str = r#""steps": [{ "until": "single_leader" }, { "isolate": "leader" }, "heal"]"#;

/// Its `restart` has an effect with one seed in three.
const SOMETIMES: &str = r#""steps": [{ "crash": "random" }, { "restart": 0 }]"#;

/// Returns a directory with `a.json`, which has these fields.
fn with_scenario(name: &str, fields: &str) -> PathBuf {
    let text = format!(r#"{{ "name": "a", "nodes": 3, {fields} }}"#);
    directory_with(&format!("always_idle/{name}"), &[("a.json", &text)])
}

fn read(directory: &Path, file: &str) -> String {
    std::fs::read_to_string(directory.join(file)).expect("the command has written it")
}

/// Returns a seed with which a step of `a.json` does nothing, and the run passes.
fn idle_seed(directory: &Path) -> u64 {
    let scenario = seaworthy::Scenario::read(directory.join("a.json")).expect("it is valid");
    let is_idle = |seed: &u64| {
        let outcome = seaworthy::Run::new(&scenario).seed(*seed).run().expect("the built-in node runs");
        outcome.verdict.as_expected() && !outcome.idle_steps().is_empty()
    };
    (0..20).find(is_idle).expect("most seeds have an idle step")
}

#[test]
#[ignore = "slow"]
fn each_kind_of_idle_step_fails_until_the_scenario_lists_it() {
    let in_branch =
        r#""steps": [{ "choose": [{ "steps": [{ "restart": 0 }] }, { "steps": [{ "crash": 0 }] }] }]"#;
    let unserved = r#""steps": [{ "call": { "op": { "get": "k" }, "within": "1us" } }]"#;
    let to_crashed = r#""steps": [{ "crash": 0 }, { "call": { "get": "k", "to": 0 } }]"#;
    let own_successor = r#""steps": [{ "elect": 0 }, { "transfer": { "from": 0, "to": 0 } }]"#;
    for (fields, step, verb, validated) in [
        (TYPO, "steps[3]", "assert", 3),
        (STOP, "steps[1]", "assert", 3),
        (NO_TIME, "steps[1]", "isolate", 3),
        (REFUSED, "steps[1]", "change", 0),
        (in_branch, "steps[0].choose[0].steps[0]", "restart", 0),
        (unserved, "steps[0]", "call", 0),
        (to_crashed, "steps[1]", "call", 0),
        (own_successor, "steps[1]", "transfer", 0),
    ] {
        let directory = with_scenario("kinds", fields);
        let report = Document::of(&directory, "run a.json --seeds 0..10", 1);
        assert_eq!(report.at::<String>("/verdict"), "FAIL");
        assert_eq!(report.at::<String>("/runs/0/always_idle/steps/0/step"), step);
        printed(&directory, "validate a.json", validated);

        let directory = with_scenario("kinds", &format!(r#""may_do_nothing": ["{verb}"], {fields}"#));
        for command in ["run a.json", "fuzz a.json --runs 2", "validate a.json"] {
            printed(&directory, command, 0);
        }
    }
}

#[test]
#[ignore = "slow"]
fn every_command_and_format_has_the_failure() {
    const HEADLINE: &str = "steps[1] did nothing in each of 100 runs";
    let directory = with_scenario("formats", REFUSED);
    let commands = [
        "run a.json",
        "run a.json --quiet",
        "run a.json --seeds 0..3",
        "run a.json a.json",
        "run a.json a.json --seeds 0..2 --quiet",
        "fuzz a.json --runs 3",
        "fuzz a.json --runs 3 --seed 1 --results r.ndjson",
        "merge r.ndjson",
    ];
    for command in commands {
        let text = printed(&directory, &format!("{command} --junit a.xml"), 1);
        assert!(text.contains(HEADLINE) && text.contains(r#""may_do_nothing": ["change"]"#), "{text}");
        assert!(text.lines().any(|line| line.starts_with("FAIL a")), "{command}: {text}");
        assert!(read(&directory, "a.xml").contains(&format!("<failure message=\"{HEADLINE}")), "{command}");
        assert_eq!(Document::of(&directory, command, 1).at::<String>("/verdict"), "FAIL");
    }

    let annotated = printed(&directory, "fuzz a.json --runs 1 --github --html fuzz.html", 1);
    assert!(annotated.contains("::error title=seaworthy: expectation::FAIL a"), "{annotated}");
    printed(&directory, "run a.json --html run.html", 1);
    for page in ["fuzz.html", "run.html"] {
        assert!(read(&directory, page).contains(HEADLINE), "{page}");
    }
    printed(&directory, "replay 0x0 --scenario a.json", 0);
}

#[test]
#[ignore = "slow"]
fn the_replay_line_shows_the_failure_in_every_format() {
    let directory = with_scenario("replay_line", REFUSED);
    let command = "run a.json --seed 5 --check-anyway --html a.html";
    let text = printed(&directory, command, 1);
    let line = text.lines().find_map(|line| line.strip_prefix("replay: ")).unwrap();
    let (_, arguments) = line.split_once(' ').unwrap();

    assert_eq!(printed(&directory, arguments, 1), text);
    assert!(read(&directory, "a.html").contains(arguments));
    assert_eq!(Document::of(&directory, command, 1).at::<String>("/runs/0/replay"), line);
}

#[test]
#[ignore = "slow"]
fn a_step_that_does_something_with_another_seed_stays_a_warning() {
    let directory = with_scenario("sometimes", SOMETIMES);
    let seed = idle_seed(&directory);
    for command in [format!("run a.json --seed {seed}"), format!("fuzz a.json --seeds {seed}..{}", seed + 1)]
    {
        assert!(printed(&directory, &command, 0).contains("`restart` had no effect"));
        printed(&directory, &format!("{command} --check-steps"), 1);
    }
}

#[test]
#[ignore = "slow"]
fn a_refused_step_that_has_still_tested_something_stays_a_warning() {
    let commands = r#""raft": { "uncommitted_bytes": 100 },
        "steps": [{ "elect": 0 }, { "propose": { "command": "x", "count": 9, "bytes": 50 } }]"#;
    let calls = r#""steps": [{ "elect": 0 }, { "repeat": { "times": 2, "steps": [
        { "call": { "op": { "get": "k" }, "within": "2s" } }, { "crash": "all" }] } }]"#;
    // A wrong answer would fail the run.
    let stale_read = r#""steps": [{ "elect": 0 }, { "isolate": 0 }, { "call": { "get": "k", "to": 0 } }]"#;
    for fields in [commands, calls, stale_read] {
        let report = Document::of(&with_scenario("parts", fields), "run a.json --seeds 0..3", 0);
        assert_eq!(report.at::<u64>("/runs/0/idle_steps/0/runs"), 3, "{fields}");
    }
}

#[test]
#[ignore = "slow"]
fn a_failure_with_a_further_seed_is_reported() {
    let fields =
        r#""steps": [{ "crash": "random" }, { "restart": 0 }, { "assert": { "up": { "equals": 2 } } }]"#;
    let directory = with_scenario("further", fields);
    let seed = idle_seed(&directory);
    let range = format!("--seeds {seed}..{}", seed + 1);

    for command in
        [format!("run a.json --seed {seed}"), format!("run . {range}"), format!("fuzz a.json {range}")]
    {
        let text = printed(&directory, &format!("{command} --junit a.xml"), 1);
        assert!(text.contains("this further seed was tried"), "{text}");
        assert!(read(&directory, "a.xml").contains("<failure"), "{command}");

        let line = text.lines().rev().find_map(|line| line.strip_prefix("replay: ")).unwrap();
        let (_, arguments) = line.split_once(' ').unwrap();
        assert!(printed(&directory, arguments, 1).contains("reproduced"));
    }

    let report = Document::of(&directory, &format!("fuzz a.json {range}"), 1);
    printed(&directory, &format!("replay {}", report.at::<String>("/further_seed/capsule")), 1);
}

#[test]
#[ignore = "slow"]
fn the_saved_scenario_of_a_seed_may_have_idle_steps() {
    let directory = directory_with("always_idle/drawn", &[]);
    let mut with_idle_step = 0;
    for seed in 1..9 {
        printed(&directory, &format!("replay {seed} --view none --output drawn{seed}.json"), 0);
        printed(&directory, &format!("validate drawn{seed}.json"), 0);
        let report = Document::of(&directory, &format!("run drawn{seed}.json --seed {seed}"), 0);
        with_idle_step += report.at::<Vec<seaworthy_outcome::IdleStep>>("/runs/0/idle_steps").len().min(1);
    }
    assert!(with_idle_step > 0);
}

#[test]
#[ignore = "slow"]
fn a_minimal_reproduction_may_have_idle_steps() {
    for (file, name, code) in [
        ("a.json", "shrunk_durability", 0),
        ("my_test-0123abcd.json", "my_test", 0),
        ("a.json", "shrunk_cluster", 1),
        ("my_test-2.json", "my_test", 1),
    ] {
        let text = format!(r#"{{ "name": "{name}", "shows": "a failure", "nodes": 3, {NO_TIME} }}"#);
        printed(&directory_with("always_idle/minimal", &[(file, &text)]), &format!("run {file}"), code);
    }
}

#[test]
#[ignore = "slow"]
fn a_copy_of_an_example_may_have_idle_steps_until_its_steps_change() {
    // Without its entry, the example has an idle step, as it may on another Raft.
    let example = read(root(), "scenarios/etcd/forget_leader.json");
    let copy = example.replace(r#""may_do_nothing": ["forget_leader"],"#, "");
    let edited = copy.replacen(r#""steps": ["#, r#""steps": [{ "note": "mine" },"#, 1);
    let directory = directory_with("always_idle/copies", &[("copy.json", &copy), ("edited.json", &edited)]);

    for command in ["run FILE", "fuzz FILE --runs 2"] {
        assert!(printed(&directory, &command.replace("FILE", "copy.json"), 0).contains("had no effect"));
        printed(&directory, &command.replace("FILE", "edited.json"), 1);
    }
}

#[test]
#[ignore = "slow"]
fn check_node_says_so_if_every_step_was_skipped() {
    let all = Document::of(root(), "check-node", 0).at::<Vec<serde_json::Value>>("/steps");
    let names = Vec::from_iter(all.iter().filter_map(|step| step["name"].as_str())).join(",");
    let report = Document::of(root(), &format!("check-node --skip {names}"), 4);
    assert_eq!(report.at::<String>("/verdict"), "NOTHING RUN");
}

#[test]
fn a_replay_with_another_digest_has_that_verdict() {
    let report = Document::of(root(), "replay 1 --digest 0123456789abcdef", 5);
    assert_eq!(report.at::<String>("/verdict"), "NOT REPRODUCED");
    assert_eq!(Document::of(root(), "replay 1", 0).at::<String>("/verdict"), "PASS");
}
