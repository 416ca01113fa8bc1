//! An accepted finding hides only itself: its evidence, and its rate.

use crate::support::{directory_with, printed};
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use test_host::assert_omits;

/// Fails unless node 2 wins the first election: after a restart if node 0 wins, and after a pause if node 1
/// does. Both failures have one signature.
const TWO_CAUSES: &str = r#"{ "name": "two", "nodes": 3, "end": { "stop": "only the election counts" }, "steps": [
    { "until": { "that": "single_leader" } },
    { "if": { "that": { "role": { "of": 0, "is": "leader" } }, "then": [{ "crash": 1 }, { "restart": 1 }] } },
    { "if": { "that": { "role": { "of": 1, "is": "leader" } }, "then": [{ "pause": 0 }] } },
    { "sleep": "20ms" },
    { "assert": { "role": { "of": 2, "is": "leader" } } } ] }"#;

const FUZZ: &str = "fuzz two.json --seeds 0..30 --max-fail 99 --no-capsule";

fn project(name: &str) -> PathBuf {
    directory_with(&format!("accepted_findings/{name}"), &[("two.json", TWO_CAUSES), ("seaworthy.toml", "")])
}

/// Writes a project file with an entry for each of these further keys.
fn accept(directory: &Path, entries: &[&str]) {
    let head = "[[accept]]\nnode = 'builtin'\nscenario = 'two'\nrule = 'assert_failed'";
    let entries: Vec<String> =
        entries.iter().map(|keys| format!("{head}\nreason = 'known'\n{keys}\n")).collect();
    fs::write(directory.join("seaworthy.toml"), entries.concat()).expect("the file can be written");
}

#[track_caller]
fn report(directory: &Path, arguments: &str, code: i32) -> Value {
    let output = printed(directory, &format!("{arguments} --format json"), code);
    serde_json::from_str(output.lines().next().unwrap_or_default()).expect("the first line is JSON")
}

#[test]
#[ignore = "slow"]
fn an_entry_with_evidence_leaves_another_cause_of_its_signature_failing() {
    let directory = project("causes");
    accept(&directory, &["after_anywhere = 'restart'"]);
    let one = report(&directory, FUZZ, 1);
    assert_eq!(one, report(&directory, FUZZ, 1));
    assert_eq!(one["failures"][0]["signature"], one["accepted"][0]["signature"]);
    assert_eq!(one["failures"][0]["evidence"]["after_anywhere"]["pause"], 20);
    assert_eq!(report(&directory, "run two.json --seeds 0..30", 1)["accepted"], one["accepted"]);

    let text = printed(&directory, &format!("{FUZZ} --junit r.xml --html r.html"), 1);
    let read = |name| fs::read_to_string(directory.join(name)).unwrap();
    for output in [text, read("r.xml"), read("r.html")] {
        assert!(
            output.contains("seaworthy.toml:1 has this signature, but the run lacks after_any"),
            "{output}"
        );
    }

    accept(&directory, &["after_anywhere = 'restart'", "after_anywhere = 'pause'"]);
    let both = report(&directory, FUZZ, 0);
    let second = both["accepted"].as_array().unwrap().iter().find(|entry| entry["line"] == 7).unwrap();
    assert_eq!((&second["count"], &second["has_evidence"]), (&one["failed"], &json!(true)));

    accept(&directory, &[""]);
    assert_eq!(report(&directory, FUZZ, 0)["accepted"][0]["has_evidence"], false);
}

#[test]
fn an_entry_may_hide_another_bug_once_it_accepts_a_run() {
    let directory = project("hiding");
    accept(&directory, &["after_anywhere = 'restart'", "step = 'pause'", "after = 'needless_truncation'"]);

    let found = report(&directory, FUZZ, 0);
    let entries = found["accepted"].as_array().unwrap();
    let may_hide = Vec::from_iter(entries.iter().map(|entry| entry["may_hide_others"].clone()));
    assert_eq!(may_hide, [json!(true), json!(true), json!(false)]);
    assert_eq!(printed(&directory, FUZZ, 0).matches("; may hide another bug").count(), 2);
}

#[test]
#[ignore = "slow"]
fn all_evidence_of_an_entry_must_hold() {
    let directory = project("all");
    for (keys, code) in [
        ("after_anywhere = ['pause', 'elected']\nstep = ['pause', 'if']", 0),
        // Those runs skip that step.
        ("step = 'crash'", 1),
        ("step = 'pause'\nwithin = '20ms'", 0),
        ("step = 'pause'\nwithin = '19ms'", 1),
        ("after_anywhere = 'pause'\nwithin = '20ms'", 0),
        ("after_anywhere = 'pause'\nwithin = '19ms'", 1),
        ("after_anywhere = ['pause', 'transfer']", 1),
        ("step = 'transfer'", 1),
        ("option = 'pre_vote'", 1),
        ("stack = 'main'", 1),
    ] {
        accept(&directory, &["after_anywhere = 'restart'", keys]);
        printed(&directory, FUZZ, code);
    }
}

#[test]
fn only_a_jump_before_the_violation_is_evidence_of_one() {
    let directory = project("clocks");
    accept(&directory, &["step = 'set_clock jump'"]);
    let jump = r#"{ "set_clock": { "nodes": 0, "step": "1ms" } }"#;
    let drift = r#"{ "set_clock": { "nodes": 0, "drift": "1%" } }"#;

    for (before, after, code) in [(jump, drift, 0), (drift, jump, 1)] {
        let steps = format!(r#"[{before}, {{ "assert": "single_leader" }}, {after}]"#);
        fs::write(
            directory.join("two.json"),
            format!(r#"{{ "name": "two", "nodes": 3, "steps": {steps} }}"#),
        )
        .unwrap();
        printed(&directory, "run two.json", code);
    }
}

#[test]
#[ignore = "slow"]
fn every_report_says_that_an_entry_without_evidence_may_hide_other_bugs() {
    let directory = project("wide");
    accept(&directory, &[""]);
    let commands = [
        &format!("{FUZZ} -q --junit r.xml --html r.html"),
        &format!("{FUZZ} --format json"),
        "run two.json --seeds 0..9",
    ];
    let outputs = commands.map(|command| printed(&directory, command, 0));
    let files = ["r.xml", "r.html"].map(|name| fs::read_to_string(directory.join(name)).unwrap());
    for output in outputs.iter().chain(&files) {
        assert!(output.contains("may hide other bugs with its signature (seaworthy.toml:1)"), "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn a_search_far_above_the_usual_rate_fails_however_it_is_split() {
    let directory = project("rate");
    let fuzz = "fuzz two.json --seed 1 --no-capsule";
    // The second entry must not take over the runs of the first.
    accept(&directory, &["rate = '1 in 100'", ""]);
    let whole = report(&directory, &format!("{fuzz} --runs 262"), 1);
    assert!(
        whole["failures"][0]["not_accepted"][0].as_str().unwrap().contains("far above its rate of 1 in 100")
    );
    assert!(printed(&directory, "run two.json --seeds 0..30", 1).contains("far above its rate"));

    // Six runs prove nothing.
    printed(&directory, &format!("{fuzz} --runs 262 --shard-count 2 --shard-index 1 --results 1"), 0);
    printed(&directory, &format!("{fuzz} --runs 262 --shard-count 2 --shard-index 0 --results 0"), 1);
    let merge = "merge 1 0 --scenario two.json --no-capsule";
    assert_eq!(whole, report(&directory, merge, 1));
    assert_eq!(whole, report(&directory, &format!("{fuzz} --runs 262 --results 0"), 1));

    accept(&directory, &["rate = '1 in 3'"]);
    printed(&directory, merge, 0);
    accept(&directory, &["after_anywhere = 'restart'\nrate = '1 in 100'"]);
    let kinds = &report(&directory, merge, 1)["failures"];
    assert!(kinds[0]["entry"].as_str().unwrap().contains(" in 262\"\n"), "{kinds}");
    assert!(kinds[1]["entry"].is_null() && kinds[0]["signature"] == kinds[1]["signature"], "{kinds}");
}

#[test]
#[ignore = "slow"]
fn only_an_entry_that_names_a_hanging_thread_accepts_its_run() {
    let directory = project("stuck");
    printed(&directory, &format!("{FUZZ} --results r"), 1);
    let results = fs::read_to_string(directory.join("r")).unwrap();
    let threads = r#""evidence":{"blocked":{"(*F).Apply":0,"send":0},"stuck":{"(*F).Apply":0},"#;
    fs::write(directory.join("r"), results.replace(r#""evidence":{"#, threads)).unwrap();

    for (keys, code) in [("", 1), ("blocked = 'send'", 1), ("blocked = 'pply'", 1), ("blocked = 'Apply'", 0)]
    {
        accept(&directory, &[keys]);
        let output = printed(&directory, "merge r --scenario two.json --no-capsule", code);
        for line in ["a goroutine hangs in (*F).Apply", "blocked = \"(*F).Apply\""] {
            assert_eq!(output.contains(line), code == 1, "{output}");
        }
    }
}

#[test]
#[ignore = "slow"]
#[cfg(feature = "mutations")]
fn the_entry_from_a_capsule_names_the_cause_and_accepts_its_run() {
    use crate::support::root;
    use seaworthy_scenario::{Expect, Scenario};

    let directory = project("proposal");
    let mut scenario =
        Scenario::read(root().join("scenarios/mutations/truncate_on_any_append.json")).unwrap();
    scenario.mutation = Some("truncate_on_any_append".to_string());
    scenario.expect = Expect::Pass;
    fs::write(directory.join("bug.json"), scenario.to_json()).unwrap();

    let fuzz = "fuzz bug.json --seeds 0..1 --no-harm";
    let found = report(&directory, fuzz, 1);
    let entry = found["failures"][0]["entry"].as_str().unwrap();
    assert!(entry.contains("\"needless_truncation\""), "{entry}");

    fs::write(directory.join("seaworthy.toml"), entry.replace("reason = \"\"", "reason = 'known'")).unwrap();
    assert_eq!(report(&directory, fuzz, 6)["accepted_runs"], 1);
    let capsule = found["runs"][0]["capsule"]["file"].as_str().unwrap();
    assert_eq!(report(&directory, &format!("replay {capsule}"), 1)["entry"], entry);
}

#[test]
fn a_failure_is_not_shrunk_into_an_accepted_one() {
    let late = r#"{ "name": "two", "nodes": 1, "end": { "stop": "only the election counts" }, "steps": [
        { "until": { "that": "single_leader" } }, { "sleep": "20s" }, { "assert": "no_leader" } ] }"#;
    let directory = directory_with("accepted_findings/shrinking", &[("two.json", late)]);
    accept(&directory, &["after_anywhere = 'elected'\nwithin = '10s'"]);
    let capsule = &report(&directory, "fuzz two.json --seeds 0..1", 1)["runs"][0]["capsule"];
    assert!(capsule["file"].is_string() && capsule["story"].is_null(), "{capsule}");
}

#[test]
fn evidence_that_cannot_be_meant_is_refused() {
    let directory = project("errors");
    for (keys, message) in [
        ("after = 'restrat'", "did you mean `restart`?"),
        ("option = 'prevote'", "did you mean `pre_vote`?"),
        ("step = 'crahs'", "unknown step"),
        ("printed = ''", "no evidence"),
        ("stack = 'raft.go:12'", "expected a function"),
        ("within = '1s'", "`within` needs"),
        ("rate = '1%'", "12 in 1000"),
        ("rate = '1 in 0'", "12 in 1000"),
    ] {
        accept(&directory, &[keys]);
        let output = printed(&directory, FUZZ, 3);
        assert!(output.contains(message) && output.contains("seaworthy.toml:6:"), "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn an_entry_hides_no_idle_step() {
    let idle = TWO_CAUSES.replace(r#""steps": ["#, r#""steps": [{ "restart": 0 },"#);
    let entry = "[[accept]]\nnode = 'builtin'\nscenario = 'two'\nreason = 'known'";
    let directory =
        directory_with("accepted_findings/idle", &[("two.json", &idle), ("seaworthy.toml", entry)]);
    for command in [FUZZ, "run two.json --seeds 0..30"] {
        assert!(
            printed(&directory, &format!("{command} --junit r.xml"), 1).contains("`restart` had no effect")
        );
        assert!(fs::read_to_string(directory.join("r.xml")).unwrap().contains("(30 of 30 runs"));
        assert!(printed(&directory, &format!("{command} --check-steps"), 1).contains("30 of 30"));
    }
}

#[test]
#[ignore = "slow"]
fn evidence_of_every_run_and_results_without_evidence_prove_nothing() {
    let directory = project("nothing");
    accept(&directory, &["after_anywhere = 'elected'"]);
    assert!(printed(&directory, &format!("{FUZZ} --results r"), 0).contains("may hide other bugs"));

    let results = fs::read_to_string(directory.join("r")).unwrap();
    let (head, chunk) = results.trim_end().rsplit_once('\n').unwrap();
    let mut chunk: Value = serde_json::from_str(chunk).unwrap();
    for run in chunk["chunk"]["failed"].as_array_mut().unwrap() {
        run.as_object_mut().unwrap().remove("evidence");
    }
    fs::write(directory.join("r"), format!("{head}\n{chunk}\n")).unwrap();
    let output = printed(&directory, "merge r --scenario two.json --no-capsule", 1);
    assert!(output.contains("hold no evidence"), "{output}");
    assert_omits(&output, &["[[accept]]"]);
}

#[test]
fn an_acknowledgement_is_old_for_a_reelected_leader_and_not_after_a_plain_failover() {
    let directory = project("old_acknowledgement");
    let failover = r#"{ "elect": 2 }"#;
    let comeback = r#"{ "cut": { "from": 0, "to": 1 } }, { "cut": { "from": 2, "to": 1 } },
        { "elect": 2 }, { "sleep": "20ms" }, { "elect": 0 }"#;

    for (elections, is_old) in [(comeback, true), (failover, false)] {
        let scenario = r#"{ "name": "case", "nodes": 3, "steps": [
            { "elect": 0 }, { "propose": "a" }, { "until": "synced" }, { "hold_timers": "all" },
            { "hold": { "from": 1, "to": 0 } }, { "propose": "b" }, { "sleep": "50ms" },
            ELECTIONS, { "sleep": "20ms" },
            { "deliver": { "from": 1, "to": 0, "kind": "AppendEntriesResponse", "count": 1 } },
            { "sleep": "1ms" }, { "assert": { "up": 2 } }] }"#;
        fs::write(directory.join("case.json"), scenario.replace("ELECTIONS", elections)).unwrap();

        let found = report(&directory, "fuzz case.json --seeds 0..1 --no-capsule", 1);
        let events = &found["failures"][0]["evidence"]["after_anywhere"];
        assert_eq!(events.get("old_acknowledgement").is_some(), is_old, "{events}");
    }
}
