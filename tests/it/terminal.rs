//! What people see in a terminal: summaries, widths, colours, explanations, and the kinds of argument that
//! commands take.
#![cfg(feature = "mutations")]

use crate::support::{program, root, text};
use seaworthy_view::{Keeper, Mark, Standing, style_of};
use std::process::Stdio;

const FROM_LEADER: &str = "its leader";

const FIRST: &str = "scenarios/leader_disconnect_reconnect_5.json";
const CAPSULE: &str = "tests/capsules/durable_vote-79a2c07a84f66631.json";
const FILES: &str = "tests/promises/stored";

/// Returns exit code, standard output and standard error of a command line.
fn call(line: &str) -> (i32, String, String) {
    let output = program().args(line.split(' ')).stdin(Stdio::null()).output().expect("the program starts");
    (output.status.code().expect("no signal"), text(&output.stdout), text(&output.stderr))
}

#[test]
#[ignore = "slow"]
fn a_long_run_has_a_short_overview_and_a_long_table() {
    let file = "crates/score/src/situations/leader_crash.json";
    let brief = call(&format!("run {file}")).1;
    let all = call(&format!("run {file} --view table")).1;
    assert!(
        brief.lines().count() < 60 && brief.contains("crashes") && brief.contains("wins term 2"),
        "{brief}"
    );
    assert!(all.lines().count() > 1_000 && all.contains("client 0: "));
}

#[test]
fn five_nodes_fit_80_columns_without_broken_words() {
    let words = |width: u16| {
        let out = call(&format!("run {FIRST} --width {width}")).1;
        let words = out.split(|c: char| !c.is_ascii_alphabetic()).filter(|word| *word != "event");
        words.map(String::from).collect::<std::collections::BTreeSet<_>>()
    };
    let whole = words(1_000);
    for width in [80, 100, 120] {
        assert_eq!(words(width), whole, "{width} columns");
    }
}

#[test]
#[ignore = "slow"]
fn every_command_respects_the_width_and_leaves_json_alone() {
    let with_json = [
        format!("run {FIRST}"),
        format!("run {FIRST} --seeds 0..2"),
        "fuzz --seed 1 --runs 20".to_string(),
        "fuzz --seed 1 --runs 20 --mutation vote_not_persisted --no-capsule".to_string(),
        format!("merge {FILES}/results/passed_v7.ndjson"),
        "replay 7".to_string(),
        format!("replay {CAPSULE}"),
        format!("regress {CAPSULE}"),
        "score crates/score/src/situations/leader_crash.json --seeds 0..1".to_string(),
        "list scenarios/service".to_string(),
        format!("check-events {FILES}/events/two_leaders.ndjson"),
        format!("check-history {FILES}/histories/stale_read.ndjson"),
        format!("show {FILES}/traces/failed_step_v7.ndjson"),
    ];
    let others = [
        format!("explain {CAPSULE}"),
        format!("debug {CAPSULE}"),
        format!("validate {FIRST} Cargo.toml"),
        format!("diff {FILES}/traces/failed_step_v7.ndjson {FILES}/traces/every_record_v7.ndjson"),
        format!("show {FILES}/traces/every_record_v7.ndjson --format timeline"),
        "mutations".to_string(),
        "nodes".to_string(),
    ];

    for command in with_json.iter().chain(&others) {
        let (code, out, err) = call(&format!("{command} --width 50"));
        assert!(code != 2 && !out.is_empty(), "{command}: {err}");
        for line in out.lines().chain(err.lines()).filter(|line| {
            !["replay: ", "explain: ", "debug: ", "next: "].iter().any(|it| line.starts_with(it))
        }) {
            assert!(line.chars().count() <= 50 || !line.trim().contains(' '), "{command}: {line}");
        }
    }

    for command in with_json {
        let json = format!("{command} --format json");
        assert_eq!(call(&format!("{json} --width 50")).1, call(&json).1, "{command}");
    }
}

#[test]
fn roles_have_the_terminal_colour_that_is_nearest_to_theirs_in_the_report() {
    let css = std::fs::read_to_string(root().join("crates/view/src/page/base.css")).unwrap();
    let level = |step: i32| if step == 0 { 0 } else { 55 + 40 * step };
    let rgb = |number: i32| match number - 16 {
        cube @ ..216 => [cube / 36, cube / 6 % 6, cube % 6].map(level),
        grey => [8 + 10 * (grey - 216); 3],
    };
    for standing in [Standing::Leader, Standing::Candidate, Standing::Follower, Standing::Down] {
        let hex = css.split_once(&format!("--{}: #", standing.name())).unwrap().1;
        let wanted = [0, 2, 4].map(|at| i32::from_str_radix(&hex[at..at + 2], 16).unwrap());
        let distance =
            |number: &i32| rgb(*number).iter().zip(wanted).map(|(a, b)| (a - b).pow(2)).sum::<i32>();
        let nearest = (16..256).min_by_key(distance).unwrap();
        let mut mark = Mark::default();
        mark.standing = standing;
        let style = style_of(mark, false).render().to_string();
        assert!(style.contains(&format!("48;5;{nearest}m")), "{standing:?}: {style:?}, expected {nearest}");
    }
}

#[test]
#[ignore = "slow"]
fn commands_take_a_scenario_a_capsule_a_seed_and_the_rest_of_a_replay_line() {
    let scenario = format!("{FIRST} --mutation vote_not_persisted");
    let found = call("fuzz --seed 1 --runs 20 --mutation vote_not_persisted --no-capsule").1;
    let rest = |out: &str| out.lines().find_map(|line| line.split_once(" replay ")).unwrap().1.to_string();
    let drawn = rest(&found);
    let written = rest(&call(&format!("run {scenario}")).1);
    let seed = drawn.split_once(" --digest").unwrap().0;
    for argument in [&scenario, CAPSULE, seed] {
        let (code, out, err) = call(&format!("run {argument}"));
        assert!(code == 1 && out.contains("\nFAIL durable_vote"), "{argument}: {out}{err}");
        assert_eq!(call(&format!("replay {}", rest(&out))).0, 1, "{argument}");
    }
    for command in ["explain", "debug", "show", "shrink"] {
        // `shrink` would write to the capsule.
        for argument in [&scenario, &drawn, &written, CAPSULE]
            .iter()
            .filter(|one| (command, **one) != ("shrink", CAPSULE))
        {
            let (code, out, err) = call(&format!("{command} {argument}"));
            assert!(code == 0 && out.contains("durable_vote"), "{command} {argument}: {out}{err}");
        }
        assert_eq!(call(&format!("{command} {seed} --digest 0123456789abcdef")).0, 5, "{command}");
    }
}

#[test]
fn a_missing_directory_with_a_number_for_a_name_is_no_seed() {
    assert_eq!(call("run 2024").0, 3);
}

#[test]
fn a_report_option_without_its_value_does_not_replace_the_first_input() {
    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path().join("first.json");
    for (command, option, file) in
        [("run", "--junit", FIRST), ("run", "--html", FIRST), ("regress", "--junit", CAPSULE)]
    {
        std::fs::copy(root().join(file), &copy).unwrap();
        let output = program().args([command, option]).arg(&copy).arg(file).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{command} {option}");
        assert_eq!(std::fs::read(&copy).unwrap(), std::fs::read(root().join(file)).unwrap());
    }
}

#[test]
fn an_edited_capsule_is_not_drawn() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let mut capsule: serde_json::Value =
        serde_json::from_slice(&std::fs::read(root().join(CAPSULE)).unwrap()).unwrap();
    capsule["size"]["deliveries"] = 77.into();
    std::fs::write(&file, capsule.to_string()).unwrap();
    for command in ["run", "show", "explain"] {
        assert_eq!(
            program().arg(command).arg(file.path()).output().unwrap().status.code(),
            Some(5),
            "{command}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_stopped_node_an_outdated_leader_and_endless_snapshots_are_named_as_causes() {
    for (bug, cause) in [
        ("parts_in_any_order", "  node 2 has stopped: it received an invalid snapshot"),
        ("higher_term_not_sent", "  node 2 still leads term 1, but node 0 is in term"),
        ("compacts_during_snapshot", "snapshots as installed"),
    ] {
        let scenario =
            seaworthy::Scenario::read(root().join(format!("scenarios/mutations/{bug}.json"))).unwrap();
        let keeper = Keeper::new(scenario.nodes, &[], 1_000_000);
        let mut keeper = keeper;
        let outcome =
            seaworthy_runner::Run::unchecked(&scenario).seed(0).observer(&mut keeper).run().unwrap();
        let text = keeper.finish().records().narrative(outcome.violation());
        assert!(text.contains(cause) && !text.contains(FROM_LEADER), "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn a_file_for_another_command_names_that_command() {
    for (file, right) in [
        ("traces/failed_step_v7", "show"),
        ("results/passed_v7", "merge"),
        ("events/imported", "check-events"),
        ("histories/overlapping_calls", "check-history"),
    ] {
        let path = format!("{FILES}/{file}.ndjson");
        for command in [
            "run",
            "explain",
            "debug",
            "shrink",
            "show",
            "replay",
            "fuzz",
            "validate",
            "merge",
            "check-events",
            "check-history",
        ] {
            let (code, _, err) = call(&format!("{command} {path}"));
            let is_named = code == 3 && err.contains(&format!("seaworthy {right} {path}\n"));
            assert_eq!(is_named, command != right, "{command} {path}: {err}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_stuck_cluster_is_explained_by_its_cause_and_its_loop() {
    for (bug, cause) in [
        ("equal_log_refused", "the last time although its term, its vote and its log allow it"),
        ("rejections_ignored", &*format!("lacks entries, but gets only heartbeats from {FROM_LEADER}")),
        ("leader_not_heard", "no leader stays"),
    ] {
        let scenario = crate::support::scenario(&format!(
            r#""nodes": 2, "mutation": "{bug}", "initial": {{ {} }}, "steps": []"#,
            if bug == "rejections_ignored" { r#""1": { "log": [1] }"# } else { "" }
        ));
        let explain = || {
            let disks: Vec<_> = seaworthy_runner::build::disks::beginnings(&scenario).collect();
            let keeper = Keeper::new(2, &disks, 1_000_000);
            let mut keeper = keeper;
            let outcome =
                seaworthy_runner::Run::unchecked(&scenario).seed(1).observer(&mut keeper).run().unwrap();
            keeper.finish().records().narrative(outcome.violation())
        };
        let text = explain();
        let (_, why) = text.split_once("Why the cluster is stuck").unwrap_or_else(|| panic!("{text}"));
        assert!(
            text.lines().count() < 60 && text.contains("repeats itself") && why.contains(cause),
            "{text}"
        );
        assert_eq!(explain(), text);
    }
}
