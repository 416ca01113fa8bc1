//! The default output is short, and ends with the verdict, the replay line and the next command.

use crate::support::{can_run, directory_with, example_scenarios, printed, root};
use test_host::bulk;

/// Returns the rows that a text takes on a screen. There, one bar replaces the lines of progress that a log
/// gets every 20 s.
fn rows(text: &str, width: usize) -> usize {
    let is_progress = |line: &str| line.starts_with(char::is_numeric) && line.ends_with(" runs, none failed");
    let lines = text.lines().filter(|line| !line.starts_with("this is a debug build") && !is_progress(line));
    lines.map(|line| line.chars().count().div_ceil(width).max(1)).sum()
}

#[test]
#[ignore = "slow"]
fn one_scenario_takes_at_most_60_rows_at_any_width() {
    let all = example_scenarios();
    let some = all.iter().filter(|(_, scenario)| can_run(scenario)).step_by(bulk(11, 1));
    for ((path, _), width) in some.zip([40, 80, 120, 300].into_iter().cycle()) {
        let text = printed(root(), &format!("run scenarios/{} --width {width}", path.display()), 0);
        assert!(rows(&text, width) <= 60, "{text}");
        let last: Vec<_> = text.lines().rev().take(2).map(|line| line.split(' ').next().unwrap()).collect();
        assert_eq!(last, ["next:", "replay:"], "{text}");
    }
}

const HASTY: &str = r#"{ "name": "hasty", "nodes": 3, "steps": [
    { "sleep": "1ms" },
    { "repeat": { "times": 2, "steps": [
        { "assert": "single_leader" }] } }] }"#;

#[test]
fn a_directory_has_one_line_for_each_scenario_then_its_failures_and_a_summary() {
    let calm = r#"{ "name": "calm", "nodes": 3 }"#;
    let directory =
        directory_with("short_output/list", &[("a.json", calm), ("b.json", HASTY), ("c.json", calm)]);
    let warning = "  no client made a call (2 scenarios, such as calm)";
    assert_eq!(
        printed(&directory, "run a.json c.json", 0),
        format!("PASS calm\nPASS calm\n\n2 scenarios passed on builtin\n{warning}\n")
    );
    let text = printed(&directory, "run .", 1).replace(std::path::MAIN_SEPARATOR, "/");
    assert!(
        text.starts_with("PASS calm\nFAIL hasty  expectation\nPASS calm\n\nFAIL expectation  in hasty"),
        "{text}"
    );
    let end = format!(" debug ./b.json\n\n1 of 3 scenarios failed on builtin\n{warning}\n");
    let (_, announced) = text.split_once(&end).expect("the summary ends the standard output");
    assert!(text.contains(" explain ./b.json\ndebug: ") && announced.starts_with("FAIL "), "{text}");
}

#[test]
fn a_long_list_shows_each_broken_rule_and_says_how_to_see_the_rest() {
    let stuck = r#"{ "name": "stuck", "nodes": 3, "steps": [{ "crash": 0 }, { "elect": 0 }] }"#;
    let directory = directory_with("short_output/long", &[("a.json", HASTY), ("z.json", stuck)]);
    let text = printed(&directory, &format!("run {}z.json", "a.json ".repeat(6)), 1);
    let reports = ["  in hasty", "  in stuck"].map(|name| text.matches(name).count());
    assert_eq!(reports, [4 + 1, 1], "the first one is also announced: {text}");
    assert!(text.contains("\n--verbose shows 2 more failures in full\n"), "{text}");
}

#[test]
fn a_failed_step_is_named_by_file_and_line() {
    let directory = directory_with("short_output/line", &[("hasty.json", &HASTY.replace('\n', "\r\n"))]);
    for command in [
        "run hasty.json",
        "run hasty.json --seeds 0..2",
        "replay 1 --scenario hasty.json",
        "fuzz hasty.json --no-capsule",
    ] {
        assert!(printed(&directory, command, 1).contains("\n  the step is at hasty.json:4\n"), "{command}");
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_that_passes_takes_at_most_12_rows_and_has_its_statistics_with_verbose() {
    let directory = directory_with("short_output/fuzz", &[]);
    let text = printed(&directory, &format!("fuzz --seed 1 --runs {} --width 80", bulk(500, 50_000)), 0);
    assert!(rows(&text, 80) <= 12 && text.contains("campaign seed 0x1\n"), "{text}");
    assert!(rows(&printed(&directory, "fuzz example:wiped --runs 5 --width 80", 0), 80) <= 12);
    let verbose = printed(&directory, "fuzz --seed 1 --runs 10 -v", 0);
    assert!(verbose.contains("digest of all runs") && !text.contains("digest"), "{verbose}");
}

#[test]
fn the_replay_of_a_campaign_seed_says_how_to_repeat_the_campaign() {
    let text = printed(root(), "replay 0x1 --strategy race --view none", 0);
    assert!(
        text.contains("is a campaign seed") && text.ends_with(" fuzz --strategy race --seed 0x1\n"),
        "{text}"
    );
}

#[test]
#[ignore = "slow"]
fn a_capsule_has_one_verdict_in_every_command_and_a_directory_needs_regress() {
    let directory = directory_with("short_output/replay", &[("hasty.json", HASTY)]);
    let found = printed(&directory, "fuzz hasty.json --capsules found", 1);
    let capsule = found.lines().find_map(|line| line.strip_prefix("capsule: ")).unwrap();
    let text = printed(
        &directory,
        &format!("replay {capsule} --html page.html --trace t.ndjson --output small.json"),
        1,
    );
    assert!(text.contains("\nFAIL expectation") && text.contains("  reproduced"), "{text}");
    for page in ["page.html", &capsule.replace(".json", ".html")] {
        let page = std::fs::read_to_string(directory.join(page)).unwrap();
        assert!(page.contains(r#""verdict":"FAIL expectation""#));
    }
    for command in ["run small.json", "regress found", &format!("regress {capsule} --junit r.xml")] {
        assert!(printed(&directory, command, 1).contains("FAIL "), "{command}");
    }
    assert!(printed(&directory, "replay found", 2).contains("`regress`"));
    for command in ["replay 1 2", &format!("replay {capsule} --mutation commit_not_capped")] {
        printed(&directory, command, 2);
    }
}
