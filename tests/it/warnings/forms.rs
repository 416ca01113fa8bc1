//! Every kind of warning is in every form of report.

use crate::support::{directory_with, passes, play, printed, root, scenario, text};
use seaworthy_campaign::results::{Campaign, CampaignResults, Chunk};
use seaworthy_failure::report;
use seaworthy_fuzz::Tally;
use seaworthy_outcome::{Outcome, RunWarning, RunWarningKind, WarningFacts};
use seaworthy_record::record::Recognition;
use seaworthy_record::violation::{Facts, Property, Violation};
use serde_json::json;
use sim_core::{ProcessId, Stamp, VirtualTime};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};
use test_host::assert_omits;

/// A write reaches the leader and one follower. That follower loses its disk, and votes for the third node.
const WIPED: &str = r#""raft": { "noop_on_election": true }, "steps": [LED, { "isolate": "g" }, WRITE,
    { "sleep": "100ms" }, { "crash": ["l", "f"] }, { "wipe": "f" }, { "restart": "f" }, "heal", { "sleep": "1s" }]"#;
const PUT: &str = r#"{ "call": { "op": { "put": { "key": "k", "value": "v" } }, "expect": "ok" } }"#;

/// Where a test gets a warning from.
enum Source {
    /// A scenario with these fields.
    Fields(String),
    /// Only other nodes than the built-in one have it. `crates/cli/src/reports/tests/` has the rest.
    Constructed(WarningFacts),
}

/// Returns a way to get a kind, and words that each of its sentences has.
fn example(kind: RunWarningKind) -> (Source, &'static str) {
    let fields = |text: &str| Source::Fields(text.replace("PUT", PUT));
    let wiped = |write: &str| fields(&WIPED.replace("WRITE", write));
    let node = ProcessId(1);

    match kind {
        RunWarningKind::LostWrite => (wiped(PUT), "an acknowledged write was lost"),
        RunWarningKind::LostEntry => (wiped(r#"{ "propose": "x" }"#), "a committed entry was lost"),
        RunWarningKind::Waiver => (wiped(PUT), "waived"),
        RunWarningKind::Breach => (wiped(PUT), "broken after that"),
        RunWarningKind::ChecksRestarted => {
            let steps = r#""steps": [PUT, { "sleep": "200ms" }, { "backup": "all" }, PUT, { "sleep": "200ms" },
                { "crash": "all" }, { "restore": "all" }, { "restart": "all" }]"#;
            (fields(steps), "the checks started again, because")
        }
        RunWarningKind::NodeStayedDown => (rotten("[1]"), "never started again"),
        RunWarningKind::LivenessSkipped => {
            (rotten("[0, 1]"), "liveness was not checked: nodes 0 and 1 cannot")
        }
        RunWarningKind::IdleStep => (
            // A node accepts some of its requests, so the step does not fail the scenario.
            fields(
                r#""raft": { "uncommitted_bytes": 100 },
                "steps": [{ "elect": 0 }, { "propose": { "command": "x", "count": 9, "bytes": 50 } }]"#,
            ),
            "`propose` was refused by node 0",
        ),
        RunWarningKind::NoCalls => (fields(r#""steps": []"#), "not checked: no client made a call"),
        RunWarningKind::NoCallServed => {
            let steps =
                r#""workload": {}, "down": [0, 1], "steps": [{ "sleep": "99ms" }], "end": { "stop": "x" }"#;
            (fields(steps), "no client call was served")
        }
        RunWarningKind::NoCallChecked => (local_reads(r#"{ "get": 1 }"#), "no call counts for it"),
        RunWarningKind::LocalReads => {
            (local_reads(r#"{ "get": 1, "put": 1 }"#), "local reads were not checked")
        }
        RunWarningKind::Stopped => (fields(r#""steps": ["stop"]"#), "the `stop` at steps[0] ended the run"),
        RunWarningKind::HealedInstead => {
            let end = r#""end": { "live": { "core": { "quorum": { "connectivity": "chain" } } } }"#;
            (fields(&format!(r#""nodes": 5, {end}"#)), "every link was healed at the end instead of a chain")
        }
        RunWarningKind::SkippedRequest => {
            (fields(r#""nodes": 2, "end": { "live": { "each_request": true } }"#), "no change was requested")
        }
        RunWarningKind::SkippedDrill => {
            (fields(r#""nodes": 2, "end": { "live": { "drills": ["catch_up"] } }"#), "`catch_up` was skipped")
        }
        RunWarningKind::UnusedOption => {
            (fields(r#""network": { "reorder_by": "5ms" }"#), "has no effect without")
        }

        RunWarningKind::Note => {
            let facts = Facts::StepImpossible { reason: "harmless".into() };
            let violation = Box::new(Violation::of(facts, Stamp { number: 1, at: VirtualTime::ZERO }, None));
            (Source::Constructed(WarningFacts::Note { violation }), "(legal")
        }
        RunWarningKind::MissedStall => {
            let facts = WarningFacts::MissedStall { node, point: "before Lock".into() };
            (Source::Constructed(facts), "node 1 never reached its stall before Lock")
        }
        RunWarningKind::OpaqueEntries => {
            (Source::Constructed(WarningFacts::OpaqueEntries), "log_matching and")
        }
        RunWarningKind::RulesOff => (
            Source::Constructed(WarningFacts::RulesOff { because: "it hides".into() }),
            "not checked: it hides",
        ),
        RunWarningKind::ServerProblem => {
            (Source::Constructed(WarningFacts::ServerProblem { what: "no Put succeeded".into() }), "no Put")
        }
        RunWarningKind::OpenCall => {
            let facts = WarningFacts::OpenCall { node, call: "Apply".into() };
            (Source::Constructed(facts), "Apply had not returned on node 1")
        }
        RunWarningKind::ExcusedExit => {
            (Source::Constructed(WarningFacts::ExcusedExit { what: "it panicked".into() }), "excused: it")
        }
        RunWarningKind::WrittenBack => (
            Source::Constructed(WarningFacts::WrittenBack { path: "/log".into() }),
            "changes in /log durable",
        ),
        RunWarningKind::UnsupportedCall => {
            let facts = WarningFacts::UnsupportedCall { call: "io_uring_setup".into() };
            (Source::Constructed(facts), "unsupported system calls: io_uring_setup")
        }
        RunWarningKind::NotChecked => {
            let facts = WarningFacts::NotChecked { because: "it hides its votes".into() };
            (Source::Constructed(facts), "not checked, because it hides its votes")
        }
        _ => panic!("{kind:?} needs an example"),
    }
}

fn rotten(nodes: &str) -> Source {
    Source::Fields(format!(
        r#""steps": [LED, {{ "propose": "x" }}, {{ "sleep": "200ms" }}, {{ "crash": {nodes} }},
        {{ "rot": {{ "nodes": {nodes}, "file": "log", "at": 0 }} }},
        {{ "rot": {{ "nodes": {nodes}, "file": "tail", "at": 0 }} }}]"#
    ))
}

fn local_reads(mix: &str) -> Source {
    Source::Fields(format!(
        r#""workload": {{ "clients": 2, "operations": 9, "mix": {mix}, "reads": {{ "local": 1 }} }},
        "steps": ["await_clients"]"#
    ))
}

/// Returns the name of a kind in JSON, in quotes.
fn quoted_name(kind: RunWarningKind) -> String {
    json!(kind).to_string()
}

/// Asserts that a command that passes has the words in its output, and in each report that it writes.
#[track_caller]
fn assert_reported(directory: &Path, command: &str, words: &str) {
    let output = printed(directory, command, 0);
    assert!(output.contains(words), "{command}: no `{words}` in\n{output}");

    for file in command.split(' ').filter(|word| word.starts_with("out.")) {
        let report = fs::read_to_string(directory.join(file)).expect("the report was written");
        assert!(report.contains(words), "{command}: no `{words}` in {file}");
        fs::remove_file(directory.join(file)).expect("the report can be removed");
    }
}

/// Asserts that an annotation of the merged file `results` has the words.
#[track_caller]
fn assert_annotated(directory: &Path, words: &str) {
    let output = printed(directory, "merge results --github", 0);
    assert!(output.lines().any(|line| line.starts_with("::") && line.contains(words)), "{output}");
}

fn assert_in_reports_of_a_file(kind: RunWarningKind, fields: &str, words: &str) {
    let file = scenario(fields).to_text();
    let directory = directory_with(&format!("warnings/{kind:?}"), &[("a.json", &file), ("b.json", &file)]);

    for command in [
        "run a.json --view none --junit out.xml --html out.html --trace trace",
        "show trace",
        "replay 0 --scenario a.json --view none",
        "run a.json --seeds 0..2 --junit out.xml",
        "fuzz a.json --seeds 0..2 --results results --junit out.xml --html out.html",
        "merge results --junit out.xml --html out.html",
    ] {
        assert_reported(&directory, command, words);
    }
    for command in ["run a.json", "run a.json --seeds 0..2", "fuzz a.json --seeds 0..2", "merge results"] {
        let json = printed(&directory, &format!("{command} --format json"), 0);
        assert!(json.contains(words) && json.contains(&quoted_name(kind)), "{command}: {kind:?} in\n{json}");
    }

    assert_annotated(&directory, words);

    let summary = format!("{} (2 scenarios, such as story)", kind.summary());
    assert_reported(&directory, "run a.json b.json --junit out.xml", &summary);
    assert_reported(&directory, "run a.json b.json --format json", &summary);
    let quiet = printed(&directory, "run a.json --seeds 0..2 --quiet", 0);
    assert!(!kind.is_urgent() || quiet.contains(words), "{kind:?} in\n{quiet}");

    for test in ["a_folder_is_checked", "a_scenario_is_checked"] {
        // The harness captures only the remark that a test has no client.
        let output = output_of_test(test, &directory.join("a.json"), kind == RunWarningKind::NoCalls);
        assert!(output.contains(words), "{test}: no `{words}` in\n{output}");
    }
}

fn assert_in_reports_of_an_outcome(facts: WarningFacts, words: &str) {
    let kind = facts.kind();
    let scenario = scenario(r#""steps": []"#);
    let properties = vec![Property::DurableVote];
    let mut outcome =
        Outcome { caveats: vec![RunWarning::new(facts.clone(), &properties)], ..play(&scenario) };
    if let WarningFacts::NotChecked { because } = facts {
        outcome.recognition = Some(Recognition {
            recognised: Vec::new(),
            unchecked: vec![(properties, because)],
            events: None,
        });
    } else {
        // The page takes what is not checked from the records.
        assert!(
            report::about(&scenario, &outcome, String::new(), None).minor_warnings.concat().contains(words)
        );
    }

    assert!(report::text(&scenario, &outcome, "").contains(words), "{kind:?}");
    let json = report::run_json(&scenario, &outcome, "");
    assert!(json["caveats"].to_string().contains(words), "{json}");
    assert_eq!(
        serde_json::from_value::<Vec<RunWarning>>(json["caveat_details"].clone()).expect("they are warnings"),
        outcome.caveats
    );

    let mut tally = Tally::default();
    tally.add(&outcome, true);
    let campaign = Campaign::new("0x1".into(), "portfolio".into(), Some(scenario), None);
    let mut results = CampaignResults::new(campaign, Some(1));
    results.add(Chunk { runs: 1, tally, ..Chunk::default() }).expect("the chunk is new");

    let directory = directory_with(&format!("warnings/{kind:?}"), &[("results", &results.text())]);
    assert_reported(&directory, "merge results --junit out.xml --html out.html", words);
    assert_annotated(&directory, words);
    assert_reported(&directory, "merge results --format json", words);
    assert_reported(&directory, "merge results --format json", &quoted_name(kind));
}

#[test]
#[ignore = "slow"]
fn every_kind_is_in_every_form_of_report() {
    // An undecided run is no pass, and has its tests in `servers/undecided.rs`.
    for kind in RunWarningKind::ALL.iter().copied().filter(|kind| *kind != RunWarningKind::Undecided) {
        match example(kind) {
            (Source::Fields(fields), words) => assert_in_reports_of_a_file(kind, &fields, words),
            (Source::Constructed(facts), words) => {
                assert_eq!(facts.kind(), kind);
                assert_in_reports_of_an_outcome(facts, words);
            }
        }
    }
}

#[test]
fn an_outcome_picks_the_facts_out_of_its_warnings() {
    let outcome = |kind| match example(kind).0 {
        Source::Fields(fields) => passes(&fields),
        Source::Constructed(_) => unreachable!("the built-in node has this kind"),
    };

    let lost = outcome(RunWarningKind::LostWrite);
    assert!(lost.lost_entry().is_some_and(|lost| lost.was_acknowledged) && !lost.tolerated().is_empty());
    assert!(lost.is_waived(Property::Durability) && lost.waived()[0].1 == lost.causes()[0].1);

    let restarted = outcome(RunWarningKind::ChecksRestarted);
    assert_eq!((restarted.causes().len(), restarted.waived().len()), (1, 0));

    let skipped = outcome(RunWarningKind::LivenessSkipped);
    assert!(skipped.excused().is_some() && skipped.refusals().len() == 2);
}

#[test]
fn junit_has_a_warning_at_the_property_that_it_concerns() {
    let (Source::Fields(fields), words) = example(RunWarningKind::LocalReads) else {
        unreachable!("it has a file")
    };
    let directory = directory_with("warnings/junit", &[("a.json", &scenario(&fields).to_text())]);
    printed(&directory, "run a.json --junit out.xml", 0);

    let report = fs::read_to_string(directory.join("out.xml")).unwrap();
    let tests = report.split("<testcase name=\"").skip(1).filter_map(|test| test.split_once("</testcase>"));
    let with_words: Vec<&str> = tests.map(|(test, _)| test).filter(|test| test.contains(words)).collect();
    assert!(matches!(with_words[..], [test] if test.starts_with("linearizability")), "{report}");
}

#[test]
fn a_cluster_prints_its_warnings_once() {
    let output = output_of_test("a_cluster_skips_a_drill", Path::new(""), false);
    assert_eq!(output.matches("`catch_up` was skipped").count(), 1, "{output}");
    assert_omits(&output, &["no client made a call"]);
}

/// The variable that gives a file to the tests below.
const FILE: &str = "WARNINGS_OF_FILE";

/// Returns the file that [`output_of_test`] has given, or an example.
fn given_file() -> PathBuf {
    env::var_os(FILE)
        .map_or_else(|| root().join("scenarios/leader_disconnect_reconnect_5.json"), PathBuf::from)
}

/// Runs a test of this module in a process of its own, and returns its standard error.
fn output_of_test(name: &str, file: &Path, shows_captured: bool) -> String {
    let mut command = Command::new(env::current_exe().expect("the tests have a program"));
    command.args([&format!("warnings::forms::{name}"), "--exact"]).env(FILE, file);
    command.args(shows_captured.then_some("--nocapture")).env_remove("RUST_TEST_NOCAPTURE");

    let output = command.output().expect("the tests start again");
    assert!(text(&output.stdout).contains(" 1 passed"), "{}", text(&output.stdout));
    text(&output.stderr)
}

#[test]
fn a_folder_is_checked() {
    seaworthy::testing::Cluster::builder().check_folder(given_file());
}

#[test]
fn a_scenario_is_checked() {
    let scenario = seaworthy::Scenario::read(given_file()).unwrap();
    seaworthy::strategy::check(&scenario).unwrap();
}

#[test]
fn a_cluster_skips_a_drill() {
    let end = scenario(r#""end": { "live": { "drills": ["catch_up"] } }"#).end;
    let builder = seaworthy::testing::Cluster::builder().nodes(2).configure(move |it| it.end = end.clone());
    builder.run_seeds(0..2, |_| ());
}
