//! A pass says what it does not show.

mod forms;
mod origin;
mod unused;

use crate::support::{directory_with, passes, printed, scenario};
use seaworthy::Run;
use seaworthy_failure::capsule::Capsule;
use seaworthy_runner::Limits;
use std::fs;
use test_host::assert_omits;

#[test]
#[ignore = "slow"]
fn a_step_after_a_stop_gets_one_line() {
    let line = "`crash` never runs: it follows a `stop`, which also skips the liveness check";
    for steps in [
        r#""stop", { "crash": 0 }"#,
        r#""stop", { "crash": 0 }, { "crash": 1 }"#,
        r#"{ "repeat": { "times": 2, "steps": ["stop"] } }, { "crash": 0 }"#,
        r#"{ "if": { "that": "no_leader", "then": ["stop", { "crash": 0 }] } }, { "crash": 1 }"#,
    ] {
        let file = scenario(&format!(r#""steps": [{steps}]"#)).to_text();
        let directory = directory_with("warnings/stop", &[("a.json", &file)]);
        for command in ["run a.json --view none", "run a.json --seeds 0..2", "fuzz a.json --runs 2"] {
            let output = printed(&directory, command, 1);
            let line = if command.starts_with("fuzz") { "never runs" } else { line };
            assert!(output.contains(line) && output.matches("`stop`").count() == 1, "{output}");
        }
    }
}

#[test]
fn a_stop_that_another_step_does_not_follow_keeps_its_own_line() {
    let outcome =
        passes(r#""steps": [{ "if": { "that": "no_leader", "then": ["stop"] } }, "stop", { "crash": 0 }]"#);
    let lines: Vec<String> = outcome.warning_lines(None).iter().map(ToString::to_string).collect();

    assert!(lines.contains(&"steps[2] `crash` never runs: it follows a `stop`".to_string()), "{lines:?}");
    assert!(lines.iter().any(|line| line.starts_with("the `stop` at steps[0].then[0] ended")), "{lines:?}");
}

#[test]
#[ignore = "slow"]
fn a_random_campaign_counts_its_usual_warnings_in_one_line() {
    let directory = directory_with("warnings/random", &[]);
    let fuzz = "fuzz --seed 1 --runs 30 --results results";

    let short = printed(&directory, fuzz, 0);
    let usual = short.lines().find(|line| line.contains("usual for random scenarios: "));
    assert!(usual.is_some_and(|line| line.contains("no client made a call (")), "{short}");
    assert!(!short.contains(" of 30 runs"), "{short}");
    assert_omits(&short, &["has no effect"]);

    for command in ["merge results -v", "merge results --format json"] {
        let long = printed(&directory, command, 0);
        assert!(
            long.contains("not checked: no client made a call (") && long.contains(" of 30 runs"),
            "{long}"
        );
    }
}

#[test]
fn the_share_of_a_warning_leaves_out_the_failed_runs() {
    let steps = r#""steps": [LED, { "assert": { "single_leader": { "is": 0 } } }]"#;
    let directory = directory_with("warnings/share", &[("a.json", &scenario(steps).to_text())]);

    let output = printed(&directory, "run a.json --seeds 0..20", 1);
    let (_, share) = output.split_once("no client made a call (").expect("several runs pass");
    let words: Vec<&str> = share.split(' ').take(3).collect();
    assert_eq!(words[0], words[2], "no run has a client: {output}");
}

#[test]
fn a_fixed_bug_has_the_warnings_of_its_replay() {
    let steps = r#""steps": [LED, { "crash": "f" }, { "wipe": "f" }, { "restart": "f" }, { "sleep": "50ms" },
        { "assert": "no_leader" }]"#;
    let failing = scenario(steps);
    let outcome = Run::new(&failing).run().unwrap();
    let mut capsule = Capsule::of(&failing, &outcome, Limits::default()).unwrap().unwrap();
    capsule.scenario.steps.pop();
    let directory = directory_with("warnings/fixed", &[("fixed.json", &capsule.to_json())]);

    let suite = printed(&directory, "regress fixed.json --junit out.xml", 0);
    assert!(suite.contains(" properties are waived") && suite.contains("a call (1 capsule: "), "{suite}");
    for report in [
        fs::read_to_string(directory.join("out.xml")).unwrap(),
        printed(&directory, "regress fixed.json --format json", 0),
        printed(&directory, "replay fixed.json --approximate", 0),
        printed(&directory, "replay fixed.json --approximate --format json", 0),
    ] {
        assert!(report.contains("wiped") && report.contains("no client made a call"), "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn a_thousand_clients_are_served() {
    let outcome = passes(
        r#""workload": { "clients": 1000, "operations": 1 }, "steps": [{ "await_clients": { "within": "60s" } }]"#,
    );
    assert_eq!((outcome.run_stats.calls, outcome.run_stats.answers), (1_000, 1_000));
}
