//! `seaworthy score`, and the service figures of `run`.

use crate::support::{program, root, text};
use seaworthy_node::Declaration;
use seaworthy_score::{Figures, Score, Scorecard, Situation, Trial, Variant};
use serde_json::Value;

const MILLI: u64 = 1_000_000;
const FLAPPING: &str = "crates/score/src/situations/flapping_link.json";

/// Returns all output of a command that must end with `code`.
fn score(arguments: &[&str], code: i32) -> String {
    let output =
        program().current_dir(root()).arg("score").args(arguments).output().expect("the program starts");
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {printed}");
    printed
}

fn json(arguments: &[&str]) -> String {
    score(&[arguments, &["--seeds", "0..2", "--format", "json"]].concat(), 0)
}

fn figures(json: &str, contender: usize) -> Figures {
    let card = Scorecard::parse(json).expect("the output is a scorecard");
    card.contenders[contender].figures(&card.situations[0].name).expect("there are figures").clone()
}

fn file(name: &str, content: &str) -> String {
    let path = format!("{}/score_{name}", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&path, content).expect("the file is writable");
    path
}

/// Writes a situation with one client, whose calls take four messages of 5 ms.
fn situation(name: &str, steps: &str) -> String {
    let content = format!(
        r#"{{ "name": "{name}", "nodes": 3, "raft": {{ "preset": "production" }},
        "network": {{ "latency": {{ "constant": "5ms" }} }}, "storage": {{ "write": {{ "constant": "1us" }} }},
        "workload": {{ "clients": 1, "operations": 9999, "think": ["0ms", "0ms"], "timeout": "1s" }},
        "steps": [{{ "sleep": "3s" }}, {{ "note": "score: start" }}, {steps}, {{ "note": "score: end" }}, "stop_clients"] }}"#
    );
    file(name, &content)
}

#[test]
#[ignore = "slow"]
fn the_standard_scorecard_is_the_same_with_any_number_of_jobs() {
    let one = json(&["--jobs", "1"]);
    assert_eq!(one, json(&["--jobs", "3"]));
    assert_eq!(one.matches("\"measured\"").count(), 9);
}

#[test]
fn the_figures_of_a_calm_cluster_follow_from_its_latency() {
    let path = situation("calm", r#"{ "sleep": "2s" }"#);
    let found = figures(&json(&[&path]), 0);
    assert_eq!(
        (found.without_service_total_ns, found.elections_per_1000_runs, found.catch_up_ns),
        (0, 0, None)
    );
    let times = [found.call_p50_ns, found.call_p99_ns, Some(found.without_service_longest_ns)];
    assert_eq!(times.map(|nanos| nanos.unwrap() / MILLI), [20; 3]);
    assert!((49_000..=50_000).contains(&found.calls_per_1000_seconds.unwrap()), "{found:?}");
    // An append and a response for each follower, and at most 20 heartbeats for 50 commits.
    assert!((3_950..=5_700).contains(&found.messages_per_1000_commits.unwrap()), "{found:?}");

    let output = program().args(["run", &path, "--format", "json"]).output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let figure = |name: &str| report["runs"][0]["service"][name].as_u64().unwrap();
    assert_eq!((figure("call_p50_ns") / MILLI, figure("elections")), (20, 1));
}

#[test]
fn an_outage_and_a_catch_up_last_as_long_as_their_cause() {
    let steps = r#"{ "hold_applies": "all" }, { "sleep": "200ms" }, { "note": "score: catch up" }, { "sleep": "300ms" },
        { "release_applies": "all" }, { "sleep": "1s" }"#;
    let found = figures(&json(&[&situation("held", steps)]), 0);
    assert!((480..=525).contains(&(found.without_service_total_ns / MILLI)), "{found:?}");
    assert!((300..=380).contains(&(found.catch_up_ns.unwrap() / MILLI)), "{found:?}");
}

#[test]
#[ignore = "slow"]
fn a_flapping_link_costs_elections_only_without_pre_vote() {
    let both = json(&[FLAPPING, "--with", "pre_vote=false"]);
    assert_eq!(figures(&both, 0).elections_per_1000_runs, 0);
    assert!(figures(&both, 1).elections_per_1000_runs >= 1_000, "{both}");
}

#[test]
fn bad_results_are_not_shown_as_numbers() {
    let steps = r#"{ "isolate": "follower 0" }, { "note": "score: catch up" }, { "sleep": "1s" }"#;
    let behind = situation("behind", steps);
    assert_eq!(figures(&json(&[&behind]), 0).catch_up_ns, None);
    let printed = score(&[&behind, "--seeds", "0..2"], 0);
    assert!(printed.contains(" never ") && printed.contains("no catch-up in 2 of the runs"), "{printed}");
    let failing = situation("failing", r#"{ "sleep": "1s" }, { "assert": "no_leader" }"#);
    assert!(score(&[&failing, "--seeds", "5..9"], 1).contains("FAIL with seed 0x5: expectation"));
    let dead = situation("dead", r#"{ "cut": { "between": "clients", "and": "all" } }, { "sleep": "1s" }"#);
    assert!(score(&[&dead], 1).contains("no call was served"));
}

#[test]
fn a_node_runs_without_options_that_it_lacks_but_not_without_steps() {
    let mut skipped = Vec::new();
    for situation in Situation::standard() {
        let trial = Trial::new(&situation, &Declaration::new("plain", "1"), &Variant::default()).unwrap();
        assert!(trial.ignored.contains(&"pre_vote".to_owned()));
        if let Ok(Err(Score::Skipped { reason })) = trial.run(0) {
            skipped.push(reason);
        }
    }
    assert_eq!(skipped, ["plain lacks snapshots", "plain lacks configuration changes"]);
}

#[test]
fn a_saved_scorecard_is_compared_only_with_the_same_runs() {
    let path = situation("saved", r#"{ "sleep": "1s" }"#);
    let saved = file("saved_card", &json(&[&path]));
    let both = json(&[&path, "--load", &saved]);
    assert_eq!(figures(&both, 0), figures(&both, 1));
    assert!(both.contains(" (2)\""), "{both}");
    assert!(score(&[&path, "--load", &saved], 3).contains("measured with --seeds 0..2: expected 0..20"));
    assert!(score(&["--load", &saved, "--svg", &saved], 2).contains("must not name an input"));
    situation("saved", r#"{ "sleep": "2s" }"#);
    assert!(score(&[&path, "--load", &saved, "--seeds", "0..2"], 3).contains("was another scenario"));
}

#[test]
#[ignore = "slow"]
fn text_from_a_file_stays_text_and_fits_80_columns() {
    let hostile = format!("<script>&\u{1b}[31m\u{202e}\n{}", "宽".repeat(90));
    let mut card = Scorecard::parse(&json(&[FLAPPING, "--label", &hostile, "--with", "priority=1"])).unwrap();
    card.contenders[1].scores.insert("flapping_link".into(), Score::Skipped { reason: hostile.clone() });
    card.contenders[1].ignored.insert(hostile);
    let saved = file("hostile", &serde_json::to_string(&card).unwrap());
    let svg = file("hostile.svg", "");
    let table = score(&["--load", &saved, "--no-run", "--svg", &svg], 0);
    assert!(table.lines().all(|line| seaworthy_record::text::width(line) <= 80), "{table}");
    let chart = std::fs::read_to_string(svg).unwrap();
    assert!(chart.contains("&lt;script&gt;&amp;") && !chart.contains("<script"), "{chart}");
    for output in [table, chart, score(&["--load", &saved, "--no-run", "--format", "json"], 0)] {
        assert!(!output.contains(['\u{1b}', '\u{202e}']), "{output}");
    }
}

#[test]
fn invalid_input_is_explained() {
    for (arguments, code, part) in [
        (&["--with", "pre_vote"][..], 2, "expected OPTION=VALUE"),
        (&["--with", "pre_vot=false"], 2, "`pre_vote`"),
        (&["--with", "heartbeat=1s"], 2, "not below the shortest election timeout"),
        (&["--with", "priority=1,priority=2"], 2, "set twice"),
        (&["--with=priority=1"; 8], 2, "expected at most 8"),
        (&["--node", "absent"], 2, "has no node `absent`"),
        (&["--load", "Cargo.toml"], 3, "expected the output of `score --format json`"),
        (&["scenarios/figure_8.json"], 3, "expected a `workload`"),
        (&[FLAPPING, "crates/score/src/situations"], 3, "a second scenario"),
    ] {
        let printed = score(arguments, code);
        assert!(printed.contains(part), "{arguments:?}: {printed}");
    }
}

#[test]
fn the_scorecards_of_the_documentation_have_the_standard_situations() {
    for name in ["raft-rs", "openraft"] {
        let saved = std::fs::read_to_string(root().join(format!("docs/scorecard/{name}.json"))).unwrap();
        let mut card = Scorecard::new(&Situation::standard(), 0..20);
        assert_eq!(card.merge(Scorecard::parse(&saved).unwrap()), Ok(()), "{name}");
    }
}
