//! A run in which a check has given up is no pass.

use super::Project;
use crate::support::{play, scenario};
use seaworthy_campaign::results::{Campaign, CampaignResults, Chunk};
use seaworthy_fuzz::Tally;
use seaworthy_outcome::{Outcome, RunWarning, WarningFacts};
use serde_json::json;
use test_host::{assert_omits, needs, skips_until_night};

/// Returns a project whose `hard.json` loses a write after more concurrent ones than a search can order. Each
/// value has two writers, so no read shows which it has seen. It takes many seconds to give up.
fn project(name: &str) -> Project {
    let mut steps = vec![json!({ "pause": "all" })];
    for client in 0..28 {
        let put = json!({ "put": { "key": "k", "value": (client % 14).to_string() } });
        let op = if client < 2 { json!({ "delete": "k" }) } else { put };
        steps.push(json!({ "call": { "op": op, "client": format!("c{client}"), "wait": false } }));
    }
    steps.extend([
        json!({ "sleep": "10ms" }),
        json!({ "resume": "all" }),
        json!("await_clients"),
        json!({ "call": { "get": "k" } }),
        json!({ "crash": { "nodes": "all", "keep": "lose" } }),
        json!({ "restart": "all" }),
    ]);

    let project = Project::raft_store(&format!("undecided-{name}"), "no_sync", "no_revisions");
    project.write("hard.json", &json!({ "name": "hard", "nodes": 1, "steps": steps }).to_string());
    project
}

/// Returns whether the test of linearizability in `out.xml` is an error.
fn has_error_in_junit(project: &Project) -> bool {
    let report = std::fs::read_to_string(project.path().join("out.xml")).expect("the report was written");
    let test = report.split("<testcase ").find(|test| test.starts_with("name=\"linearizability\""));
    test.expect("each property has a test").contains("<error message=\"Undecided")
}

#[test]
#[ignore = "slow"]
fn a_scenario_whose_check_gives_up_is_undecided_and_so_is_its_replay() {
    needs!(native_engine);
    let project = project("run");
    let output = project.ends("run hard.json -q --junit out.xml", 6, &["UNDECIDED hard", "gave up"]);
    assert_omits(&output, &["PASS"]);
    assert!(has_error_in_junit(&project), "{output}");

    if skips_until_night("the replay of an undecided run") {
        return;
    }

    let line = output.lines().find_map(|line| line.strip_prefix("replay: ")?.split_once(' ')).unwrap().1;
    project.ends(
        &format!("{line} --format json"),
        6,
        &[r#""verdict":"UNDECIDED""#, r#""digest_matches":true"#],
    );
}

#[test]
fn a_list_and_a_search_count_undecided_runs() {
    needs!(native_engine);
    if skips_until_night("undecided runs in a list and in a search") {
        return;
    }

    let project = project("many");
    project.ends("run hard.json plain.json --seeds 0..1", 6, &["1 scenario passed; 1 undecided"]);
    project.ends("fuzz hard.json --seeds 0..1", 6, &["UNDECIDED 1 run", "more than a tenth"]);
}

#[test]
fn an_undecided_run_does_not_show_a_fix() {
    needs!(native_engine);
    if skips_until_night("an undecided run of a capsule") {
        return;
    }

    let project = project("regress");
    project.write("seaworthy.toml", "[node.store]\nprogram = 'false'\nclient = ['./client', 'no_revisions']");
    project.ends("fuzz hard.json --seeds 0..1 --capsules found", 3, &["capsule: "]);

    project.switch("no_sync", "no_revisions");
    project.ends("regress found --nearby 1", 6, &["UNDECIDED found/", "a check gave up"]);
}

#[test]
fn a_search_is_undecided_if_more_than_a_tenth_of_its_runs_are() {
    let project = Project::new("undecided-tenth", "");
    project.write("seaworthy.toml", "");
    let passed = play(&scenario(r#""steps": []"#));
    let warning = RunWarning::new(WarningFacts::Undecided { what: "it gave up".into() }, &[]);
    let undecided = Outcome { caveats: vec![warning], ..passed.clone() };

    for (runs, code, verdict) in [(10, 0, "PASS 10 runs"), (9, 6, "UNDECIDED 9 runs")] {
        let mut tally = Tally::default();
        for run in 0..runs {
            tally.add(if run == 0 { &undecided } else { &passed }, true);
        }
        let campaign = Campaign::new("0x1".into(), "portfolio".into(), None, None);
        let mut results = CampaignResults::new(campaign, Some(runs));
        results.add(Chunk { runs, tally, ..Chunk::default() }).unwrap();

        project.write("results", &results.text());
        project.ends("merge results -q --junit out.xml", code, &[verdict, "it gave up (1 of"]);
        assert_eq!(has_error_in_junit(&project), code == 6);
    }
}
