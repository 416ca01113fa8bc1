//! `seaworthy explore`, and the small search that campaigns use.

use crate::support::{program, rest_after, root, scenario, text};
use seaworthy::{Run, Scenario};
use seaworthy_fuzz as fuzz;
use seaworthy_fuzz::stepwise::explore::{Bounds, Course, Ending, Variation, one_by_one, probe, search};
use seaworthy_record::violation::Property;
use serde_json::Value;
use std::path::{Path, PathBuf};

const FIGURE_8: &str =
    "explore scenarios/figure_8.json --at-step 11 --depth 12 --interventions 1 --vary timeouts";

/// Returns a directory with the scenario of Figure 8, and with `small.json`.
fn directory(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("explore").join(name);
    let figure = "scenarios/figure_8.json";
    std::fs::create_dir_all(directory.join("scenarios")).expect("the directory can be made");
    std::fs::copy(root().join(figure), directory.join(figure)).expect("the file can be copied");
    std::fs::write(directory.join("small.json"), small().to_text()).expect("the file can be written");
    directory
}

fn small() -> Scenario {
    scenario(
        r#""steps": [{ "campaign": 0 }, { "sleep": "40ms" }, { "propose": { "to": 0, "command": "x" } },
        { "mark": "proposed" }, { "sleep": "20ms" }]"#,
    )
}

/// Runs a command, which must end with this code. Returns its standard output and then its standard error.
#[track_caller]
fn seaworthy(directory: &Path, command: &str, code: i32) -> String {
    let output =
        program().current_dir(directory).args(command.split(' ')).output().expect("the program starts");
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{command}: {printed}");
    printed
}

/// Asserts that the documentation shows this output for a command.
fn assert_documented(command: &str, printed: &str) {
    let page = std::fs::read_to_string(root().join("docs/campaigns.md"))
        .expect("the page exists")
        .replace("\\\n    ", "");
    let (_, after) = page.split_once(&format!("$ seaworthy {command}\n")).expect("the page has the command");
    let mut rest = printed;
    for line in after.lines().take_while(|line| *line != "```") {
        rest = rest_after(rest, line).unwrap_or_else(|| panic!("`{line}` is not in:\n{printed}"));
    }
}

#[test]
#[ignore = "slow"]
fn figure_8_is_found_from_the_state_before_the_second_election() {
    let here = directory("figure_8");
    let command = format!("{FIGURE_8} --mutation prior_term_commit_by_counting --output found.json");
    let printed = seaworthy(&here, &command, 1);
    assert_documented(&command, &printed);
    let replay =
        printed.lines().find_map(|line| line.strip_prefix("replay: ")?.split_once(" replay ")).unwrap().1;
    for (command, code) in
        [("run found.json", 1), (&format!("replay {replay}"), 1), ("explain found.json", 0)]
    {
        assert!(
            seaworthy(&here, command, code).contains("committed index 2, an entry of term 2"),
            "{command}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn the_correct_node_has_no_figure_8_within_the_same_bounds() {
    assert_documented(FIGURE_8, &seaworthy(&directory("correct"), FIGURE_8, 0));
}

#[test]
#[ignore = "slow"]
fn the_answer_is_the_same_for_any_number_of_jobs() {
    let here = directory("jobs");
    for (more, code, ending) in
        [("--budget 300", 0, "budget"), ("--mutation recovery_drops_last_entry", 1, "violation")]
    {
        let command = format!("explore small.json --at-mark proposed --at-time 5ms --format json {more}");
        let [one, three] = [1, 3].map(|jobs| seaworthy(&here, &format!("{command} --jobs {jobs}"), code));
        assert_eq!(one, three);
        let answer: Value = serde_json::from_str(&one).unwrap();
        assert_eq!(answer["exploration"]["ending"], ending);
        assert_eq!(answer["runs"][0]["verdict"] == "FAIL", code == 1);
    }
}

#[test]
fn a_depth_is_claimed_only_if_the_budget_covers_it() {
    let here = directory("budget");
    let command = "explore small.json --at-mark proposed --depth 2";
    let answer: Value =
        serde_json::from_str(&seaworthy(&here, &format!("{command} --format json"), 0)).unwrap();
    let states = answer["exploration"]["states"].as_u64().unwrap();
    assert!(
        seaworthy(&here, &format!("{command} --budget {states}"), 0)
            .starts_with("No violation within 2 events")
    );
    let short = seaworthy(&here, &format!("{command} --budget {} --width 60", states - 1), 6);
    assert!(short.starts_with("UNDECIDED") && short.contains("No violation within 1 event of"), "{short}");
    assert!(short.lines().all(|line| line.chars().count() <= 60), "{short}");
    let all = seaworthy(&here, "explore small.json --at-mark proposed --interventions 0", 0);
    assert!(all.contains("any number of events") && all.contains("not varied: timeouts, crashes"), "{all}");
}

#[test]
fn a_moment_that_the_run_does_not_reach_is_refused() {
    let here = directory("refused");
    for moment in ["--at-mark other", "--at-step 6", "--at-time 61ms"] {
        assert!(seaworthy(&here, &format!("explore small.json {moment}"), 2).contains("do not reach"));
    }
    assert!(seaworthy(&here, "explore small.json --output small.json", 2).contains("must not name an input"));
}

#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn a_node_that_cannot_be_copied_or_hashed_is_searched_too() {
    test_host::needs!("python3");
    let here = directory("python");
    let mut command = program();
    command.arg("explore").arg(here.join("small.json")).arg("--output").arg(here.join("found.json"));
    command.args([
        "--node-command",
        "python3 examples/python/raft.py",
        "--mutation",
        "tamper_ack_before_write",
    ]);
    let output = command.args(["--at-mark", "proposed", "--depth", "3"]).output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{}", text(&output.stderr));
    assert!(text(&output.stdout).contains("FAIL message_sanity"), "{}", text(&output.stdout));
}

#[test]
#[ignore = "slow"]
fn the_correct_node_passes_from_the_states_of_drawn_runs() {
    for seed in 0..60 {
        let scenario = fuzz::draw(seed);
        let course = Course::of(&scenario, seed, fuzz::LIMITS).unwrap();
        let variations = vec![Variation::ALL[usize::try_from(seed).unwrap() % Variation::ALL.len()]];
        let bounds = Bounds { depth: 20, interventions: 2, states: 60, variations };
        let found = search(&course, &course.dangerous(1), &bounds, &one_by_one, &mut |_, _| {}).unwrap();
        assert!(
            matches!(found.ending, Ending::Depth | Ending::Exhausted | Ending::Budget),
            "seed {seed}: {found:?}"
        );
    }
}

#[test]
fn a_probe_finds_a_failure_next_to_a_run_that_passes() {
    let scenario = Scenario { mutation: Some("recovery_drops_last_entry".to_string()), ..small() };
    let probed = |seed| probe(&scenario, seed, fuzz::LIMITS, 100).unwrap();
    let (seed, found) = (0..200).find_map(|seed| Some((seed, probed(seed)?))).unwrap();
    let property =
        |scenario| Run::new(scenario).seed(seed).run().unwrap().violation().map(|found| found.property);
    assert_eq!((property(&scenario), property(&found)), (None, Some(Property::Durability)));
    assert_eq!(probed(seed).as_ref(), Some(&found));
}

#[cfg(feature = "mutations")]
#[test]
fn an_invalid_snapshot_is_found_although_its_node_only_stops() {
    let here = directory("snapshot");
    std::fs::copy(root().join("scenarios/mutations/parts_in_any_order.json"), here.join("chunks.json"))
        .unwrap();
    let command =
        "explore chunks.json --at-step 11 --depth 6 --interventions 1 --vary duplicates --output found.json";
    let printed = seaworthy(&here, command, 1);
    assert!(printed.contains("FAIL snapshot_consistency"), "{printed}");
    // The run goes on after such a violation, but its later moments are no start states.
    let mut found = Scenario::read(here.join("found.json")).unwrap();
    for step in
        [r#"{ "sleep": "1ms" }"#, r#"{ "campaign": 1 }"#, r#"{ "sleep": "1s" }"#, r#"{ "mark": "late" }"#]
    {
        found.steps.push(seaworthy_scenario::document(step).unwrap());
    }
    let course = Course::of(&found, 0, fuzz::LIMITS).unwrap();
    assert_eq!(course.violation.as_ref().map(|found| found.property), Some(Property::SnapshotConsistency));
    assert_eq!(course.at_mark("late"), None);
    let has_later_moments =
        |other: &Course<'_>| other.dangerous(100).iter().any(|start| start.at > course.ended());
    assert!(!has_later_moments(&course));
    let fixed = Scenario { mutation: None, ..found.clone() };
    assert!(has_later_moments(&Course::of(&fixed, 0, fuzz::LIMITS).unwrap()));
}
