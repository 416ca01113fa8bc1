//! `--faults` and the project key `[fuzz] faults` choose the kinds of fault in random scenarios.

use crate::support::{directory_with, printed};
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};

const FILE: &str = "seaworthy.toml";
const ONLY_NETWORK: &str = "[fuzz]\nfaults = ['messages', 'partitions']\n";
const FUZZ: &str = "fuzz --seed 1 --runs 5 --jobs 1";

/// The usual kinds of fault, each with a text that only this kind leaves in a trace.
const SIGNS: [(&str, &str); 8] = [
    ("partitions", r#""fault":{"cut""#),
    ("messages", r#"{"duplicated""#),
    ("crashes", r#"{"crashed""#),
    ("pauses", r#"{"resumed""#),
    ("disks", r#"{"stall_disk""#),
    ("clocks", r#"{"fault":"set_clock"}"#),
    ("membership", "change the configuration"),
    ("operations", "hand the leadership over"),
];

/// Returns a new directory with these files. No project file above it applies.
fn directory(name: &str, files: &[(&str, &str)]) -> PathBuf {
    let directory = directory_with(&format!("chosen_faults/{name}"), files);
    fs::create_dir(directory.join(".git")).expect("a directory can be made");
    directory
}

#[track_caller]
fn report(directory: &Path, arguments: &str, code: i32) -> Value {
    let output = printed(directory, &format!("{arguments} --format json"), code);
    serde_json::from_str(output.lines().next().unwrap_or_default()).expect("the first line is JSON")
}

/// Returns the rest of the first line that starts with `prefix`.
#[track_caller]
fn line_after<'a>(output: &'a str, prefix: &str) -> &'a str {
    let rest = output.lines().find_map(|line| line.strip_prefix(prefix));
    rest.unwrap_or_else(|| panic!("no line starts with `{prefix}`:\n{output}"))
}

/// Returns the replay line of an output, without the program.
#[track_caller]
fn replay_line(output: &str) -> String {
    let (_, arguments) = line_after(output, "replay: ").rsplit_once(" replay ").expect("it is a replay");
    format!("replay {arguments}")
}

/// Returns the kinds of fault that occur in the runs of some seeds.
fn kinds_in_runs(directory: &Path, options: &str) -> Vec<&'static str> {
    let mut traces = String::new();
    for seed in 1..=12 {
        printed(directory, &format!("replay {seed} {options} --view none --trace trace.ndjson"), 0);
        traces += &fs::read_to_string(directory.join("trace.ndjson")).expect("it was written");
    }
    SIGNS.into_iter().filter(|(_, sign)| traces.contains(sign)).map(|(kind, _)| kind).collect()
}

#[test]
#[ignore = "slow"]
fn a_kind_that_is_chosen_alone_occurs_and_no_other_does() {
    let directory = directory("alone", &[]);
    assert_eq!(kinds_in_runs(&directory, "--faults none"), [""; 0]);
    for (kind, _) in SIGNS {
        // The default strategy seldom draws operations.
        let strategy = if kind == "operations" { "operations" } else { "portfolio" };
        assert_eq!(kinds_in_runs(&directory, &format!("--faults {kind} --strategy {strategy}")), [kind]);
    }
}

#[test]
#[ignore = "slow"]
fn a_kind_that_is_left_out_does_not_occur_among_all_the_others() {
    let directory = directory("left_out", &[]);
    for (kind, _) in SIGNS {
        let others: Vec<&str> = SIGNS.into_iter().map(|(name, _)| name).filter(|it| *it != kind).collect();
        let found = kinds_in_runs(&directory, &format!("--faults {}", others.join(",")));
        assert!(!found.contains(&kind) && found.len() > 3, "without {kind}: {found:?}");
    }
}

#[test]
#[ignore = "slow"]
fn disks_corrupt_data_only_if_data_loss_is_chosen_too() {
    let directory = directory("corruption", &[]);
    for (kinds, corrupts) in [("crashes,disks", false), ("crashes,disks,data_loss", true)] {
        let report = report(&directory, &format!("fuzz --seed 1 --runs 100 --faults {kinds}"), 0);
        let faults = &report["tally"]["disk_faults"];
        assert_eq!(faults["rot"] != 0 || faults["misdirect_write"] != 0, corrupts, "{kinds}");
    }
}

#[test]
fn no_run_of_a_campaign_without_crashes_has_a_restart() {
    let directory = directory("campaign", &[]);
    for (kinds, has_restart) in [("partitions,messages", false), ("crashes", true)] {
        let report = report(&directory, &format!("{FUZZ} --faults {kinds}"), 0);
        let never = report["situations"]["never_reached"].as_array().unwrap();
        assert_eq!(!never.contains(&json!("a node acts after a restart")), has_restart, "{kinds}");
    }
}

#[test]
fn the_same_faults_give_the_same_output_and_other_faults_other_runs() {
    let directory = directory("twice", &[]);
    let output = |kinds: &str| printed(&directory, &format!("{FUZZ} --faults {kinds} --format json"), 0);
    let first = output("partitions,messages");
    assert_eq!(first, output("partitions,messages"));

    let other = report(&directory, &format!("{FUZZ} --faults partitions"), 0);
    let digest = other["tally"]["digest"].as_str().unwrap();
    assert!(!first.contains(digest), "{first}");
}

#[test]
fn a_pass_names_the_kinds_that_were_left_out() {
    const LEFT_OUT: &str = "these kinds of fault were left out: crashes, pauses, disks, clocks, membership, \
                            operations";
    let directory = directory("pass", &[]);
    let fuzz = format!("{FUZZ} --faults messages,partitions");
    let output = printed(&directory, &fuzz, 0);
    assert!(output.contains("PASS 5 runs") && output.contains(LEFT_OUT), "{output}");
    assert!(line_after(&output, "next: ").contains(" fuzz --faults partitions,messages "), "{output}");

    let chosen = report(&directory, &fuzz, 0);
    assert_eq!(chosen["faults"], json!(["partitions", "messages"]));
    assert_eq!(chosen["warnings"], json!([LEFT_OUT]));

    let usual = report(&directory, FUZZ, 0);
    assert_eq!((&usual["faults"], &usual["warnings"]), (&Value::Null, &json!([])));
}

#[test]
#[cfg(feature = "mutations")]
fn the_replay_line_and_the_capsule_of_a_failure_reproduce_it_whatever_the_project_file_says() {
    let directory = directory("failure", &[]);
    let fuzz = format!("{FUZZ} --faults messages,partitions --mutation logs_not_compared --no-shrink");
    let output = printed(&directory, &fuzz, 1);
    let line = replay_line(&output);
    assert!(line.contains(" --faults partitions,messages --digest "), "{line}");

    fs::write(directory.join(FILE), "[fuzz]\nfaults = ['crashes']\n").unwrap();
    assert_eq!(replay_line(&printed(&directory, &format!("{line} --view none"), 1)), line);

    let path = line_after(&output, "capsule: ");
    assert_eq!(report(&directory, &format!("replay {path}"), 1)["answer"], "reproduced");
    let capsule: Value = serde_json::from_str(&fs::read_to_string(directory.join(path)).unwrap()).unwrap();
    assert_eq!(capsule["faults"], json!(["partitions", "messages"]));
    let (_, digest) = line.rsplit_once(' ').unwrap();
    assert!(capsule["digest"].as_str().unwrap().starts_with(digest), "{}", capsule["digest"]);
}

#[test]
#[ignore = "slow"]
#[cfg(feature = "mutations")]
fn a_failure_among_chosen_faults_is_shrunk_and_its_impact_is_searched() {
    let fuzz = format!("{FUZZ} --faults partitions,messages --mutation logs_not_compared");
    let output = printed(&directory("impact", &[]), &fuzz, 1);
    assert!(output.contains("minimal reproduction: ") && output.contains("impact"), "{output}");
}

#[test]
fn the_project_key_does_the_same_as_the_option_and_the_option_overrides_it() {
    let plain = directory("option", &[]);
    let project = directory("key", &[(FILE, ONLY_NETWORK)]);
    assert_eq!(report(&project, FUZZ, 0), report(&plain, &format!("{FUZZ} --faults partitions,messages"), 0));

    let with_crashes = format!("{FUZZ} --faults crashes");
    let overridden = report(&project, &with_crashes, 0);
    assert_eq!(overridden["faults"], json!(["crashes"]));
    assert_eq!(overridden, report(&plain, &with_crashes, 0));
}

#[test]
fn a_bare_seed_is_replayed_with_the_faults_of_the_project_file_but_a_replay_line_is_not() {
    let plain = directory("seed_option", &[]);
    let project = directory("seed_key", &[(FILE, ONLY_NETWORK)]);
    let line =
        |place: &Path, command: &str| replay_line(&printed(place, &format!("{command} --view none"), 0));

    let chosen = line(&project, "replay 1");
    assert!(chosen.starts_with("replay 0x1 --faults partitions,messages --digest "), "{chosen}");
    assert_eq!(chosen, line(&plain, "replay 1 --faults partitions,messages"));

    let usual = line(&plain, "replay 1");
    assert_ne!(usual.rsplit(' ').next(), chosen.rsplit(' ').next());
    assert_eq!(line(&project, &usual), usual);
}

#[test]
fn faults_that_cannot_be_drawn_get_an_error_with_the_cause() {
    let directory = directory("errors", &[("short.json", r#"{ "name": "short", "nodes": 1 }"#)]);
    for (options, cause) in [
        ("--faults partitions,crashs", "unknown kind of fault `crashs`: expected one of partitions, "),
        ("--faults crashs", "did you mean `crashes`?"),
        ("--faults none --beyond-model", "'--faults <KINDS>' cannot be used with '--beyond-model'"),
        ("--faults data_loss", "expected `crashes` with `data_loss`"),
        ("--faults partitions --strategy crashes", "--strategy crashes needs `crashes` among the kinds"),
        ("--faults none short.json", "--faults needs random scenarios"),
    ] {
        let error = printed(&directory, &format!("{FUZZ} {options}"), 2);
        assert!(error.contains(cause), "{options}: {error}");
    }
}

#[test]
fn an_unknown_kind_in_the_project_file_gets_an_error_with_its_place() {
    let error = printed(&directory("unknown", &[(FILE, "[fuzz]\nfaults = ['crashs']\n")]), FUZZ, 3);
    for part in ["unknown kind of fault `crashs`", "seaworthy.toml:2:10", "did you mean `crashes`?"] {
        assert!(error.contains(part), "{error}");
    }
}

#[test]
fn results_with_different_faults_are_neither_merged_nor_resumed() {
    let directory = directory("results", &[]);
    for options in ["--results a --faults none", "--results b --faults crashes", "--results c"] {
        printed(&directory, &format!("{FUZZ} {options}"), 0);
    }

    for (arguments, difference) in [
        ("merge a b".to_string(), "--faults crashes there, none here"),
        ("merge a c".to_string(), "--faults unset there, none here"),
        (format!("{FUZZ} --results a --faults crashes"), "--faults none there, crashes here"),
        (format!("{FUZZ} --results a"), "--faults none there, unset here"),
    ] {
        let error = printed(&directory, &arguments, 3);
        assert!(error.contains(&format!("another campaign: {difference}")), "{arguments}: {error}");
    }

    // The same faults resume the campaign, which has no runs left.
    let output = printed(&directory, &format!("{FUZZ} --results a --faults none"), 4);
    assert!(output.contains("resuming after 5 runs"), "{output}");
    assert_eq!(report(&directory, "merge b", 0)["faults"], json!(["crashes"]));
}

#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn a_node_without_persistence_fails_with_advice_and_passes_with_the_advised_command() {
    test_host::needs!("python3");
    let mut node = fs::read_to_string(crate::support::root().join("examples/python/raft.py")).unwrap();
    for (stored, empty) in [("term", "0"), ("vote", "None"), ("entries", "[]")] {
        let read = format!("start[\"{stored}\"]");
        assert!(node.contains(&read), "the example has no `{read}`");
        node = node.replace(&read, empty);
    }
    let project = "[node.mine]\ncommand = 'python3 raft.py --fixed'\n";
    let directory = directory("in_memory", &[("raft.py", node.as_str()), (FILE, project)]);

    let output = printed(&directory, &format!("{FUZZ} --no-harm"), 1);
    let mut lines = output.lines().skip_while(|line| !line.ends_with("leave crashes out:"));
    let advice = lines.nth(1).unwrap_or_else(|| panic!("there is no advice:\n{output}"));
    let (_, options) = advice.rsplit_once(" fuzz ").expect("the advice is a search");

    let output = printed(&directory, &format!("{FUZZ} {options}"), 0);
    assert!(output.contains("PASS 5 runs on python"), "{output}");
    assert_eq!(line_after(&output, "  these kinds of fault were left out: "), "crashes");
}

#[test]
#[ignore = "slow"]
fn check_node_skips_the_steps_that_need_a_kind_that_is_left_out() {
    let step = |report: &Value, name: &str| {
        report["steps"].as_array().unwrap().iter().find(|step| step["name"] == name).unwrap().clone()
    };
    let usual = report(&directory("all_steps", &[]), "check-node", 0);
    let chosen = report(&directory("some_steps", &[(FILE, ONLY_NETWORK)]), "check-node", 0);

    for (name, kind) in [("restart", "crashes"), ("learners", "membership"), ("clock_goes_back", "clocks")] {
        assert_eq!(step(&usual, name)["verdict"], "PASS", "{name}");
        let skipped = step(&chosen, name);
        assert_eq!(skipped["verdict"], "SKIP", "{name}");
        assert_eq!(skipped["reason"], format!("{FILE} leaves out the faults of the kind `{kind}`"));
    }
    // It needs only a partition.
    assert_eq!(step(&chosen, "failover")["verdict"], "PASS");
}
