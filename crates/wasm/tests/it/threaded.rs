//! The Raft in `examples/threaded` and its injected bugs, and that runs of both example programs can be reproduced.

use crate::support::{Package, Ran, bulk, go, program, root};
use serde_json::Value;

const THREADED: &str = "examples/threaded";

/// Each bug, the property that it breaks, and a part of the report on its scenario.
const BUGS: [(&str, &str, &str); 7] = [
    ("blocking_wake_up", "convergence", "wakeLeader"),
    ("stale_vote", "election_safety", "too few votes"),
    ("term_after_unlock", "election_safety", "after `Unlock` at leader.go:"),
    ("endless_search", "no_panic", "endless or busy loop"),
    ("reply_before_write", "leader_completeness", "without a committed entry"),
    ("racing_appliers", "state_machine_safety", "before `Apply` at applier.go:"),
    ("restore_in_handler", "state_machine_safety", "out of order"),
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
fn the_default_search_finds_and_shrinks_each_bug() {
    for (bug, ..) in &BUGS[..bulk(1, BUGS.len())] {
        let package = Package::new(&[]);
        let mut fuzz = program(THREADED, &format!("fuzz --seed 1 --runs 5000 --mutation {bug} --capsules"));
        Ran::of(fuzz.arg(package.path())).ends(1, &["minimal reproduction"]);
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
