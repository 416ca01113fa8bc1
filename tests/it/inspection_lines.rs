//! Pastes the `explain:` and `debug:` lines of each command into a shell.

use crate::support::{directory_with, printed, shell, text};
use std::path::Path;

const HASTY: &str = r#"{ "name": "hasty", "nodes": 3, "steps": [{ "assert": "single_leader" }] }"#;

/// Asserts that an output has both lines for this many failures, and that each shows the property.
#[track_caller]
pub(crate) fn assert_lines_work(directory: &Path, output: &str, failures: usize, property: &str) {
    for label in ["explain: ", "debug: "] {
        let lines = Vec::from_iter(output.lines().filter_map(|line| line.strip_prefix(label)));
        assert_eq!(lines.len(), failures, "{output}");

        for line in lines {
            let mut pasted = shell(&format!("echo continue | {line}"));
            let result = pasted.current_dir(directory).output().expect("the shell starts");
            assert!(result.status.success() && text(&result.stdout).contains(property), "{line}: {result:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn each_failure_of_each_command_has_lines_that_work_as_pasted() {
    let directory = directory_with("inspection_lines/all", &[("it's.json", HASTY), ("b.json", HASTY)]);
    let commands = [
        ("run it's.json --width 40", 1),
        ("run it's.json b.json", 2),
        ("run it's.json --seeds 3..5", 1),
        ("replay 0x7 --scenario it's.json", 1),
        ("fuzz it's.json --seed 1 --no-capsule", 1),
        ("fuzz it's.json --seed 1", 1),
        ("fuzz it's.json --seed 2", 1),
        ("regress .seaworthy", 2),
    ];
    for (command, failures) in commands {
        assert_lines_work(&directory, &printed(&directory, command, 1), failures, "expectation");
    }
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn a_capsule_that_fails_only_by_nearest_match_gets_lines_for_the_run_that_fails() {
    let directory = directory_with("inspection_lines/nearest", &[]);
    let found = printed(&directory, "fuzz --seed 1 --mutation vote_not_persisted --no-shrink", 1);
    let path = found.lines().find_map(|line| line.strip_prefix("capsule: ")).unwrap();
    assert_lines_work(&directory, &printed(&directory, &format!("replay {path}"), 1), 1, "durable_vote");

    // Now only its schedule leads to the failure.
    let mut capsule: serde_json::Value =
        serde_json::from_slice(&std::fs::read(directory.join(path)).unwrap()).unwrap();
    capsule["scenario"]["steps"] = serde_json::json!([]);
    capsule["scenario"]["end"] = serde_json::json!({ "stop": "at once" });
    std::fs::write(directory.join("changed.json"), capsule.to_string()).unwrap();
    printed(&directory, "explain changed.json", 5);

    let replayed = printed(&directory, "replay changed.json --approximate", 1);
    assert_lines_work(&directory, &replayed, 1, "durable_vote");

    // The verdict stays if the capsule for those lines cannot be written.
    std::fs::remove_dir_all(directory.join(".seaworthy")).unwrap();
    std::fs::write(directory.join(".seaworthy"), "").unwrap();
    let replayed = printed(&directory, "replay changed.json --approximate", 1);
    assert!(replayed.contains("could not write a capsule of this run"), "{replayed}");
    assert_lines_work(&directory, &replayed, 0, "durable_vote");
}
