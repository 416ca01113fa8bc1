//! The Raft in `examples/threaded` and its injected bugs, and that runs of both example programs can be
//! reproduced.

use crate::support::{CommandOutput, Package, go, program, root};
use serde_json::Value;
use std::path::Path;
use test_host::{bulk, skips_until_night};

const THREADED: &str = "examples/threaded";

/// Each bug, the property that it breaks, and a part of the report on its scenario.
const BUGS: [(&str, &str, &str); 10] = [
    ("blocking_wake_up", "convergence", "wakeLeader"),
    ("stale_vote", "election_safety", "too few votes"),
    ("term_after_unlock", "election_safety", "after `Unlock` at leader.go:"),
    ("endless_search", "no_panic", "endless or busy loop"),
    ("reply_before_write", "leader_completeness", "without a committed entry"),
    ("racing_appliers", "state_machine_safety", "before `Apply` at applier.go:"),
    ("restore_in_handler", "state_machine_safety", "out of order"),
    ("missing_sync", "durable_vote", "lost; the node sent messages without a sync"),
    ("unsynced_rename", "leader_completeness", "renames /log.new to /log (files.go:"),
    ("torn_record", "durable_vote", "kept, then zeros"),
];

fn json(text: &str) -> Value {
    serde_json::from_str(text).expect("the output is JSON")
}

#[test]
fn each_scenario_fails_with_its_bug_and_passes_without_it() {
    go(THREADED, "mutations").ends(0, &[&format!("{} bugs for", BUGS.len())]);
    for (bug, property, report) in BUGS {
        go(THREADED, &format!("run scenarios/{bug}.json --mutation {bug}"))
            .ends(1, &[&format!("FAIL {property}"), report]);
    }
    let files = root().join(THREADED).join("scenarios").read_dir().unwrap().count();
    assert_eq!(files, BUGS.len());
    let ran = go(THREADED, "run scenarios").ends(0, &[]);
    assert!(BUGS.iter().all(|(bug, ..)| ran.stdout.contains(&format!("PASS {bug}"))), "{ran:?}");
}

#[test]
fn the_guide_shows_the_real_output() {
    let command = "run scenarios/stale_vote.json --mutation stale_vote";
    go(THREADED, command).ends_as_in_guide(1, "go.md", command);
}

#[test]
fn the_default_search_finds_and_shrinks_each_bug() {
    let count = if skips_until_night("the search for all bugs but the first") { 1 } else { BUGS.len() };
    for (bug, ..) in &BUGS[..count] {
        let package = Package::new(&[]);
        let mut fuzz = program(THREADED, &format!("fuzz --seed 1 --runs 5000 --mutation {bug} --capsules"));
        CommandOutput::of(fuzz.arg(package.path())).ends(1, &["minimal reproduction"]);
    }
}

/// The bug that only the edited copy declares. No line has it, so it stands for a bug that was fixed.
const FIXED: &str = "fixed";

/// The value of `entries_per_append` with which a candidate of the edited copy panics. The search never draws
/// it.
const PANICS: u32 = 101;

/// Writes the files of the example to a package, each after `change`.
fn copy_to(package: &Package, change: fn(&str) -> String) {
    for path in root().join(THREADED).read_dir().expect("it is there").flatten().map(|entry| entry.path()) {
        let Ok(text) = std::fs::read_to_string(&path) else { continue };
        package.write(&path.file_name().unwrap_or_default().to_string_lossy(), &change(&text));
    }
}

/// Returns a file of the edited copy, in which all lines have moved, all timeouts differ, and a candidate
/// prints a line.
fn edited(text: &str) -> String {
    let campaign = "\tn.observe(n.state.Term + 1)";
    let panics = format!("if n.config.BatchMax == {PANICS} {{ panic(\"as edited\") }}");

    text.replace("\nfunc (", "\n\n\nfunc (")
        .replace("\tn.deadline = ", "\trand.Int()\nn.deadline = ")
        .replace(campaign, &format!("println(\"a candidate\")\n{panics}\n{campaign}"))
        .replace("\t{TornRecord, ", &format!("{{{FIXED:?}, \"Nothing.\"}}, {{TornRecord, "))
}

#[test]
fn an_edit_is_noticed_and_a_campaign_then_starts_again() {
    let scenario = format!(
        r#"{{ "name": "s", "nodes": 1, "raft": {{ "entries_per_append": {PANICS} }},
        "steps": [{{ "sleep": "1s" }}, {{ "assert": "no_leader" }}] }}"#
    );
    let package = Package::named("campaign", &[("s.json", &scenario)]);
    let fuzz = || go(package.path(), "fuzz s.json --seed 1 --runs 2 --jobs 1 --results results");

    copy_to(&package, str::to_string);
    fuzz().ends(1, &["node 0 leads term 1"]);
    assert!(!fuzz().ends(1, &["resuming"]).stderr.contains("another build"));

    copy_to(&package, edited);
    fuzz().ends(1, &["results of another build", "as edited"]);
}

/// Makes the capsules in a directory inject [`FIXED`] in place of their bug.
fn fix(directory: &Path) {
    fn visit(value: &mut Value) {
        for (key, field) in value.as_object_mut().into_iter().flatten() {
            if key == "mutation" {
                *field = FIXED.into();
            }
            visit(field);
        }
    }

    for path in directory.read_dir().expect("it is there").flatten().map(|entry| entry.path()) {
        if path.extension().is_some_and(|ending| ending == "json") {
            let mut capsule = json(&std::fs::read_to_string(&path).expect("it is there"));
            visit(&mut capsule);
            std::fs::write(path, capsule.to_string()).expect("the directory is ours");
        }
    }
}

#[test]
fn regress_finds_a_bug_again_after_an_edit_and_not_after_its_fix() {
    let other = Package::named("edited", &[]);
    copy_to(&other, edited);
    let bugs = BUGS.iter().map(|(bug, ..)| *bug).filter(|bug| bulk(*bug == "racing_appliers", true));
    for bug in bugs {
        let found = other.path().join(bug);
        let search = bulk("scenarios/racing_appliers.json --runs 1 --no-shrink", "--runs 5000");
        let mut fuzz = program(THREADED, &format!("fuzz {search} --seed 1 --mutation {bug} --capsules"));
        CommandOutput::of(fuzz.arg(&found)).ends(1, &[]);
        let regress = |directory: &Path, options: &str| {
            CommandOutput::of(program(directory, &format!("regress {options}")).arg(&found))
        };
        regress(&root().join(THREADED), "").ends(0, &["still there"]);

        let again =
            |jobs| json(&regress(other.path(), &format!("--format json --jobs {jobs}")).ends(0, &[]).stdout);
        let row = again(1)["capsules"][0].clone();
        assert_eq!(row, again(3)["capsules"][0]);
        assert_eq!(row["answer"], "still_fails");
        go(other.path(), &format!("replay {}", row["nearby"]["capsule"].as_str().unwrap()))
            .ends(1, &["reproduced"]);

        fix(&found);
        let runs = bulk(40, 1_000);
        regress(other.path(), &format!("--nearby {runs}"))
            .ends(1, &[&format!("not found in {runs} nearby runs\n")]);
    }
}

#[test]
fn without_a_bug_the_search_passes_and_has_checked_what_it_recognised() {
    let runs = bulk(20, 10_000);
    let ran = go(THREADED, &format!("fuzz --seed 1 --runs {runs} --no-capsule --format json")).ends(0, &[]);
    let tally = &json(&ran.stdout)["tally"];
    assert_eq!(tally["runs"], runs);
    let properties = ["election_safety", "durable_vote", "log_matching", "leader_completeness"];
    for property in
        properties.into_iter().chain(["state_machine_safety", "snapshot_consistency", "convergence"])
    {
        assert!(tally["judged"][property].as_u64() >= Some(runs), "{property}: {tally}");
    }
}

#[test]
fn the_first_scenario_has_the_same_digests_in_every_process_and_with_any_number_of_threads() {
    let seeds = bulk(4, 200);
    for package in [THREADED, "examples/hashicorp"] {
        let digest = |first: u64, jobs: u64| {
            let options = format!("--seeds {first}..{} --jobs {jobs} --format json", first + seeds);
            let ran =
                go(package, &format!("run example:leader_disconnect_reconnect_5 {options}")).ends(0, &[]);
            let run = &json(&ran.stdout)["runs"][0];
            assert_eq!(run["as_expected"], seeds, "{run}");
            run["digest"].as_str().expect("the runs have one digest").to_string()
        };
        let first = digest(0, 1);
        assert_eq!([digest(0, 1), digest(0, 3)], [first.as_str(); 2], "{package}");
        assert_ne!(digest(1, 2), first, "{package}");
    }
}
