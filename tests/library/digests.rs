//! Replay lines on another build. The variable `FORBIDDEN` stands for the build: it names a node that must
//! not lead. Another node moves that bug to other seeds, and without the variable the bug is fixed.

use crate::support::{assert_has, fixed, folder, line, paste, runner};
use core::sync::atomic::{AtomicU64, Ordering};
use seaworthy::prelude::*;
use seaworthy_scenario::document;
use std::io::Write;

const OTHER_RUN: &str = "this build gives another run";

static EVENTS: AtomicU64 = AtomicU64::new(0);

fn forbidden() -> u16 {
    let Some(node) = std::env::var_os("FORBIDDEN") else { return u16::MAX };
    node.to_string_lossy().parse().expect("the variable names a node")
}

fn builder() -> Builder {
    let forbidden = forbidden();
    Cluster::builder().nodes(3).invariant("the leader is allowed", move |view| {
        EVENTS.fetch_add(1, Ordering::Relaxed);
        view.leader() != Some(forbidden)
    })
}

/// Prints a line for the test that has started this process.
fn report(line: &str) {
    if std::env::var_os("SEAWORTHY_SEED").is_some() {
        // The harness would capture `eprintln!`.
        let mut stderr = std::io::stderr();
        writeln!(stderr, "{line}").expect("the parent reads the pipe");
    }
}

#[test]
fn a_search_passes() {
    let search = builder().configure(|scenario| {
        *scenario = Scenario::new("election", 3).seeded(scenario.seed);
        scenario.steps = document(r#"[{ "sleep": "1s" }]"#).unwrap();
    });
    let result = runner(12).run(&search.search().faults([]), |scenario| {
        let before = EVENTS.load(Ordering::Relaxed);
        check(&scenario)?;
        if EVENTS.load(Ordering::Relaxed) > before {
            report("a case has run");
        }
        Ok(())
    });
    if let Err(error) = result {
        panic!("{error}");
    }
}

#[test]
fn the_second_of_two_clusters_passes() {
    Cluster::new(3).wait_for_leader();
    builder().start().wait_for_leader();
}

#[test]
fn the_assertion_of_many_seeds_passes() {
    Cluster::builder().run_seeds(0..20, |cluster| assert_ne!(cluster.wait_for_leader(), forbidden()));
}

#[test]
fn a_file_passes() {
    let folder = folder(&format!("digests-{}", std::process::id()));
    let scenario = r#"{ "name": "election", "nodes": 3, "steps": [{ "sleep": "1s" }] }"#;
    std::fs::write(folder.join("election.json"), scenario).unwrap();
    builder().check_folder(folder);
}

proptest! {
    #![proptest_config(fixed(12))]

    #[test]
    fn a_cluster_of_proptest_passes(seed in seeds(), pause in 1..100_u64) {
        report("a case has run");
        let mut cluster = builder().seed(seed).start();
        cluster.advance(millis(pause));
        cluster.wait_for_leader();
    }
}

/// Pastes the line of a test on the same build, on one that has moved the bug, and on one without it.
/// Returns what the last one prints.
#[track_caller]
fn assert_follows_its_bug(test: &str) -> String {
    let test = &format!("digests::{test}");
    let on = |node: u16, line: &str| paste(test, &format!("FORBIDDEN={node} {line}"));
    let mut builds = (0..3).map(|node| (node, on(node, "PROPTEST_RNG_SEED=1")));
    let (node, (_, first)) = builds.find(|(_, (has_passed, _))| !has_passed).unwrap();
    let replay = line(&first, "replay: ");
    assert_has(replay, &["SEAWORTHY_DIGEST="]);

    let (has_passed, same) = on(node, replay);
    assert!(!has_passed && !same.contains(OTHER_RUN), "{same}");
    assert_eq!(line(&same, "replay: "), replay);

    let other = (node + 1) % 3;
    let (has_passed, moved) = on(other, replay);
    assert!(!has_passed, "{moved}");
    assert_has(&moved, &[OTHER_RUN, "up to 20 further seeds", "\nreport: "]);
    let (_, again) = on(other, line(&moved, "replay: "));
    assert_eq!(line(&again, "report: "), line(&moved, "report: "));

    let (has_passed, fixed) = paste(test, replay);
    assert!(has_passed, "{fixed}");
    assert_eq!(fixed.matches("also passes with 20 further seeds").count(), 1, "{fixed}");
    fixed
}

#[test]
#[ignore = "slow"]
fn the_line_of_a_case_follows_its_bug_and_runs_once() {
    for test in ["a_search_passes", "a_cluster_of_proptest_passes"] {
        let printed = assert_follows_its_bug(test);
        assert_eq!(printed.matches("a case has run").count(), 1, "{printed}");
    }
}

#[test]
#[ignore = "slow"]
fn the_line_of_a_cluster_follows_its_bug() {
    assert_follows_its_bug("the_second_of_two_clusters_passes");
    assert_follows_its_bug("the_assertion_of_many_seeds_passes");
}

#[test]
#[ignore = "slow"]
fn the_line_of_a_file_follows_its_bug() {
    assert_follows_its_bug("a_file_passes");
}

#[test]
fn a_line_without_a_digest_runs_its_case_once() {
    let (has_passed, printed) = paste("digests::a_search_passes", "SEAWORTHY_SEED=7");
    assert!(has_passed && !printed.contains(OTHER_RUN), "{printed}");
    assert_eq!(printed.matches("a case has run").count(), 1, "{printed}");
}

#[test]
#[ignore = "slow"]
fn an_invalid_digest_fails_the_test() {
    for digest in ["banana", "0123456789abcde", "0123456789abcdef/0"] {
        let variable = format!("SEAWORTHY_DIGEST={digest}");
        let (has_passed, printed) = paste("digests::the_second_of_two_clusters_passes", &variable);
        assert!(!has_passed);
        assert_has(&printed, &[&format!("{variable}: expected")]);
    }
}
