//! Every form of report names waivers, lost writes, and nodes that never started again.

use crate::support::{directory_with, printed};
use serde_json::Value;
use std::fs;
use std::path::PathBuf;
use test_host::assert_omits;

/// A write reaches the leader and one follower. That follower loses its disk, and elects a leader with the
/// third node.
const LOST: &str = r#"{ "name": "lost", "nodes": 3, "raft": { "noop_on_election": true }, "steps": [
    { "until": { "that": "single_leader", "bind": "old" } }, { "sleep": "100ms" },
    { "bind": { "name": "holder", "to": "follower 0" } }, { "isolate": "follower 1" },
    { "call": { "op": { "put": { "key": "colour", "value": "red" } }, "expect": "ok" } },
    { "crash": "old" }, { "crash": "holder" }, { "wipe": "holder" }, { "restart": "holder" }, "heal", { "sleep": "3s" },
    { "call": { "op": { "get": "colour" } } }] }"#;

const DOWN: &str = r#"{ "name": "down", "nodes": 3, "steps": [{ "until": { "that": "single_leader" } }, { "propose": "x" },
    { "sleep": "200ms" }, { "snapshot": 1 }, { "sleep": "50ms" },
    { "rot": { "nodes": 1, "file": "snapshot" } }, { "reboot": 1 }] }"#;

fn directory(name: &str) -> PathBuf {
    directory_with(&format!("waivers/{name}"), &[("lost.json", LOST), ("down.json", DOWN)])
}

#[test]
#[ignore = "slow"]
fn every_form_of_report_has_the_warnings() {
    let directory = directory("forms");
    let forms = [
        "run FILE",
        "run FILE --format json",
        "run FILE --junit out",
        "run FILE --html out",
        "run FILE --seeds 0..3",
        "run FILE --seeds 0..3 --format json",
        "run FILE --seeds 0..3 --junit out",
        "replay 0 --scenario FILE",
        "run FILE --quiet",
        "fuzz FILE --runs 3 --seed 1 --quiet",
        "show FILE",
        "show FILE --format html",
        "fuzz FILE --runs 3 --seed 1 --results FILE.ndjson",
        "fuzz FILE --runs 3 --seed 1 --format json",
        "fuzz FILE --runs 3 --seed 1 --junit out",
        "merge FILE.ndjson",
    ];
    let lost = [
        "an acknowledged write was lost, after a fault that Raft need not survive",
        "waived",
        "wiped",
        "broken after that",
    ];

    for (file, phrases) in [("lost.json", &lost[..]), ("down.json", &["never started again"])] {
        for form in forms {
            let mut report = printed(&directory, &form.replace("FILE", file), 0);
            if form.ends_with(" out") {
                report = fs::read_to_string(directory.join("out")).unwrap();
            }
            phrases.iter().for_each(|phrase| {
                assert!(report.contains(phrase), "{form}, {file}: no `{phrase}` in {report}")
            });
        }
    }

    let list = printed(&directory, "run .", 0);
    assert!(
        list.starts_with(
            "PASS down  a node never started again\nPASS lost  warning: an acknowledged write was lost\n"
        ),
        "{list}"
    );

    for quiet in
        ["run lost.json -q", "run . -q", "run lost.json --seeds 0..2 -q", "fuzz lost.json --runs 2 -q"]
    {
        assert!(printed(&directory, quiet, 0).contains("an acknowledged write was lost"), "{quiet}");
    }
}

#[test]
fn json_has_the_waivers_and_the_lost_entry_as_data() {
    let json: Value =
        serde_json::from_str(&printed(&directory("json"), "run lost.json --format json", 0)).unwrap();
    let run = &json["runs"][0];
    assert_eq!(run["voided"].as_array().map(Vec::len), Some(25));
    assert!(run["voided"][0]["because"].as_str().unwrap().ends_with("was wiped"));
    assert_eq!(run["lost_entry"]["acknowledged"], true);
    assert!(
        run["broken_after_waiver"]
            .as_array()
            .unwrap()
            .iter()
            .any(|found| found["property"] == "linearizability")
    );
}

#[test]
#[ignore = "slow"]
fn a_waived_property_fails_the_run_if_the_user_asks_for_it() {
    let directory = directory("anyway");
    let own = LOST.replace(r#""nodes": 3,"#, r#""nodes": 3, "check_anyway": ["linearizability"],"#);
    fs::write(directory.join("own.json"), own).unwrap();
    assert!(printed(&directory, "run own.json --view none", 1).starts_with("FAIL linearizability"));
    for command in ["run lost.json --check-anyway", "fuzz lost.json --runs 2 --check-anyway --capsules found"]
    {
        let report = printed(&directory, command, 1);
        let (_, line) =
            report.lines().find_map(|line| line.strip_prefix("replay: ")).unwrap().split_once(' ').unwrap();
        assert_omits(&report, &["waived"]);
        assert!(printed(&directory, line, 1).contains("reproduced"), "{report}");
    }
    assert!(printed(&directory, "regress found", 1).contains("1 of 1 capsule failed"));
}
