//! `fuzz` stays within Raft's fault model unless it is asked to leave it, and prints the shrunk finding.

use crate::facts::Document;
use crate::support::{directory_with, printed, serious_warnings};
use seaworthy::{Run, RunWarningKind};
use seaworthy_fuzz::{LIMITS, Strategy, draw, draw_by, run_seed, within_model};
use seaworthy_outcome::WarningSum;
use test_host::{assert_omits, bulk};

#[test]
#[ignore = "slow"]
fn the_correct_node_has_no_warning_within_the_model() {
    for strategy in [Strategy::Swarm, Strategy::Operations, Strategy::Splice] {
        for seed in 0..bulk(100, 5_000) {
            let scenario = within_model(draw_by(strategy, seed));
            let outcome = Run::new(&scenario).seed(seed).limits(LIMITS).run().unwrap();
            let warnings = serious_warnings(&outcome);
            assert!(outcome.verdict.as_expected() && warnings.is_empty(), "{strategy} {seed}: {warnings:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_splice_has_leases_only_if_its_clocks_and_timeouts_allow_them() {
    for scenario in
        (0..5_000).map(|index| draw_by(Strategy::Splice, run_seed(1, index))).filter(|it| it.raft.lease_reads)
    {
        let timeout = |node| scenario.options_of(node).election_timeout.0;
        assert!((0..scenario.nodes).all(|node| timeout(node) == timeout(0)), "{}", scenario.seed);
        assert!(!scenario.steps.iter().any(|step| step.verb() == "set_clock"), "{}", scenario.seed);
    }
}

#[test]
#[ignore = "slow"]
fn results_and_replay_lines_keep_the_faults_that_they_were_written_for() {
    let directory = directory_with("calm_default/flag", &[]);
    let waives = |seed: &u64| {
        let scenario = draw(*seed);
        scenario != within_model(scenario.clone())
            && !Run::new(&scenario).seed(*seed).run().unwrap().waived().is_empty()
    };
    let seed = (0..10_000).find(waives).unwrap();

    let fuzz = format!("fuzz --seeds {seed}..{}", seed + 1);
    let calm = printed(&directory, &format!("{fuzz} --results calm"), 0);
    assert_omits(&calm, &["waived", "warning"]);
    assert_eq!(calm, printed(&directory, &fuzz, 0));
    for command in [&format!("{fuzz} --beyond-model --results beyond"), "merge beyond"] {
        let output = printed(&directory, command, 0);
        assert!(output.contains("waived in 1 run") && output.contains(" --beyond-model"), "{output}");
    }
    for command in [&format!("{fuzz} --results beyond"), "merge calm beyond"] {
        assert!(printed(&directory, command, 3).contains("--beyond-model true there, false here"));
    }

    let run = printed(&directory, &format!("run {seed:#x} --beyond-model --view none"), 0);
    let line = run.lines().find_map(|line| line.strip_prefix("replay: ")).unwrap().split_once(' ').unwrap().1;
    let replayed = printed(&directory, line, 0);
    assert!(line.contains(" --beyond-model") && replayed.contains("waived"), "{replayed}");
    assert_eq!(replayed, printed(&directory, &line.replace(" --beyond-model", ""), 0));

    printed(&directory, "fuzz example:figure_8 --beyond-model", 2);
    printed(&directory, "fuzz --check-steps", 2);
}

#[test]
#[ignore = "slow"]
fn a_campaign_reports_the_idle_steps_of_a_file_but_not_those_that_it_draws() {
    let idle = r#"{ "name": "idle", "nodes": 3, "steps": [{ "restart": 0 }] }"#;
    let directory = directory_with("calm_default/idle", &[("idle.json", idle)]);
    let fuzz = "fuzz idle.json --seed 1 --runs 3";
    for command in [&format!("{fuzz} --results r -q"), "merge r --scenario idle.json --format json"] {
        let output = printed(&directory, &format!("{command} --junit r.xml --html r.html"), 1);
        let read = |name| std::fs::read_to_string(directory.join(name)).unwrap();
        for report in [output, read("r.xml"), read("r.html")] {
            assert!(report.contains("idle.json:1") && report.contains("`restart` had no effect"), "{report}");
        }
    }

    let failed = printed(&directory, &format!("{fuzz} --check-steps"), 1);
    assert!(failed.contains(" --check-steps --digest "), "{failed}");
    printed(&directory, "regress .seaworthy", 1);
    let warnings: WarningSum = Document::of(&directory, "fuzz --seed 1 --runs 20", 0).at("/tally/caveats");
    assert_eq!(warnings.runs(RunWarningKind::IdleStep), 0);
}

#[test]
#[ignore = "slow"]
#[cfg(feature = "mutations")]
fn fuzz_prints_the_finding_of_its_capsule() {
    let directory = directory_with("calm_default/shrunk", &[]);
    let fuzz = "fuzz --seed 5 --runs 5000 --jobs 1 --mutation lease_never_ends --no-harm --junit r.xml";
    let output = printed(&directory, fuzz, 1);
    let read = |name| std::fs::read_to_string(directory.join(name)).unwrap();
    let path = output.lines().find_map(|line| line.strip_prefix("capsule: ")).unwrap();
    let capsule = seaworthy_failure::capsule::Capsule::parse(&read(path)).unwrap();

    let shrunk = capsule.reproduction.unwrap().violation.details();
    for report in [&output, &read("r.xml")] {
        assert!(report.contains(&shrunk) && !report.contains(&capsule.violation.details()), "{report}");
    }
    assert!(printed(&directory, &format!("{fuzz} --no-shrink"), 1).contains(&capsule.violation.details()));
}
