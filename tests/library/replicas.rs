//! A state machine meets retries, restarts and installed snapshots, and each failure leaves a small file.

use crate::map::*;
use crate::support::{assert_has, capsule, failure, folder, found, line, runner};
use seaworthy::prelude::*;
use std::fs;
use std::time::Duration;

/// Asserts that a search finds a bug, and that its file to commit tells the bug from the fix with any seed.
/// The report has these parts, and at most this many commands.
#[track_caller]
fn assert_found<const BUG: u8>(commands_max: usize, parts: &[&str]) -> String {
    let message = found(runs::<BUG>());
    assert_has(&message, parts);
    assert_eq!(message.lines().nth(1), Some("the commands in log order:"), "{message}");
    assert!(message.matches("\n  index ").count() <= commands_max, "{message}");

    let text = fs::read_to_string(line(&message, "file to commit: ")).unwrap();
    assert!(text.lines().count() <= 35, "{message}\n{text}");
    let regressions = folder(&format!("regressions{BUG}"));
    for seed in ["0x0", "0xabc"] {
        fs::write(regressions.join("bug.json"), text.replace("0x0", seed)).unwrap();
        map::<CORRECT>().check_folder(&regressions);
        assert_has(&failure(|| map::<BUG>().check_folder(&regressions)), parts);
    }
    message
}

#[test]
#[ignore = "slow"]
fn a_correct_filter_of_retries_passes() {
    runner(100).run(&runs::<CORRECT>(), |scenario| check(&scenario)).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_snapshot_that_is_merged_into_live_state_is_found_in_the_same_way_twice() {
    let message =
        assert_found::<MERGE>(2, &["installs a snapshot over its state of index 2", "0 (installed)"]);
    // A thread remembers the failures that it has shrunk.
    #[expect(clippy::disallowed_methods, reason = "the two searches share nothing")]
    let again = std::thread::spawn(|| found(runs::<MERGE>())).join().unwrap();
    assert_eq!(again.split("file to commit").next(), message.split("file to commit").next());
}

#[test]
#[ignore = "slow"]
fn other_bugs_in_installing_a_snapshot_are_found() {
    assert_found::<STALE_CACHE>(1, &["installs a snapshot over its initial state", "cached_len: 0 }"]);
    assert_found::<INSTALL_PANICS>(2, &["installs a snapshot over its state", "the table exists"]);
}

#[test]
#[ignore = "slow"]
fn bugs_in_the_filter_of_retries_are_found() {
    assert_found::<RETRY>(3, &["exactly_once", "a retry) -> ", "the first answer: "]);
    assert_found::<RETRY_PANICS>(2, &["a retry)\n", "applied twice"]);
    assert_found::<LATE_RETRY>(5, &["a retry) -> "]);
    assert_found::<LOST_SESSIONS>(3, &["a snapshot", "a retry) -> "]);
}

#[test]
#[ignore = "slow"]
fn a_report_shows_the_state_of_the_replica_that_answered() {
    let message = assert_found::<CACHE>(1, &["node 0 restarts from a snapshot", "-> None\nNode 0"]);
    assert_has(line(&message, "  the state before: "), &["cached_len: 0"]);
}

#[test]
#[ignore = "slow"]
fn the_file_for_a_broken_invariant_keeps_the_options_of_the_test() {
    let builder = map::<CORRECT>().options(|raft| raft.heartbeat = millis(17));
    let builder = builder.invariant("few entries", |view| view.machines().all(|map| map.index < 3));
    let message = failure(|| {
        let mut cluster = builder.start();
        for key in 0..3 {
            cluster.call(Op::Delete(key)).unwrap();
        }
    });
    assert_has(&fs::read_to_string(line(&message, "file to commit: ")).unwrap(), &["17ms"]);
}

#[test]
#[ignore = "slow"]
fn values_shrink_and_the_page_begins_with_them() {
    let message = assert_found::<LIMIT>(1, &["index 2: Put(0, 1001)"]);
    assert!(capsule(&message).violation.what.contains("too large for"));
    assert!(!capsule(&message).violation.what.contains("north"), "the first failure must have another key");
    let page = fs::read_to_string(line(&message, "report: ")).unwrap();
    assert_has(&page, &["</h1><pre id=\"commands\">the commands in log order:\n  index 2: Put(0, 1001)"]);
}

#[test]
#[ignore = "slow"]
fn a_machine_sees_the_index_of_each_command_and_of_its_retry() {
    fn put_twice<const BUG: u8>() {
        let builder = map::<BUG>().nodes(1).configure(|it| it.network.duplicate = "100%".parse().unwrap());
        let mut cluster = builder.start();
        assert_eq!(cluster.call(Op::Put(0, 1)), Ok(None));
        cluster.advance(Duration::from_millis(100));
        assert_eq!(cluster.node(0).machine().unwrap().index, cluster.node(0).last_index());
    }

    put_twice::<CORRECT>();
    assert_has(&failure(put_twice::<RETRY>), &["the retry of Put(0, 1)", "node 0: Some(1)"]);
}

#[test]
#[ignore = "slow"]
fn a_machine_that_reads_the_clock_is_named() {
    let message = failure(|| runs::<CLOCK>().run_for(secs(60)));
    assert_has(&message, &["your state machine is not deterministic", "changed_at"]);

    // A single replica has no other to differ from.
    let message = failure(|| {
        map::<CLOCK>()
            .nodes(1)
            .run_seeds(0..200_000, |cluster| assert_eq!(cluster.call(Op::Delete(0)), Ok(None)));
    });
    assert_has(&message, &["another result a moment later"]);
}

#[test]
fn a_file_that_no_longer_fits_the_test_is_called_outdated() {
    let regressions = folder("outdated");
    let renamed =
        json!([{ "repeat": { "times": 2, "steps": [{ "call": { "execute": r#"{"Set":[0,1]}"# } }] } }]);
    let cases = [
        (renamed, json!([]), "unknown variant `Set`"),
        (json!([{ "call": { "query": "null" } }]), json!([]), "null cannot be read as `u8`"),
        (json!([]), json!(["gone"]), r#"the invariant "gone""#),
    ];
    for (steps, invariants, reason) in cases {
        let code = json!({ "machine": true, "invariants": invariants });
        let file = json!({ "name": "old", "nodes": 1, "test_code": code, "steps": steps });
        fs::write(regressions.join("old.json"), file.to_string()).unwrap();

        let message = failure(|| map::<CORRECT>().check_folder(&regressions));
        assert_has(&message, &["old.json is outdated", reason]);
        assert!(!message.contains("panicked"), "{message}");
    }
}

#[test]
#[ignore = "slow"]
fn the_small_capsule_of_a_raft_bug_tells_the_bug_from_the_fix_in_another_version() {
    let builder = |has_bug| Cluster::builder().raft(crate::raft::implementation("mine", "1", has_bug));
    let message = found(builder(true).search());
    let text = fs::read_to_string(line(&message, "file to commit: ")).unwrap();
    assert!(text.lines().count() < 400, "{text}");

    // In that version, the seed meant another run.
    let mut capsule: serde_json::Value = serde_json::from_str(&text).unwrap();
    capsule["sim_version"] = (seaworthy::SIM_VERSION - 1).into();
    capsule["seed"] = "0x123".into();
    capsule["scenario"]["seed"] = "0x123".into();

    let regressions = folder("small_capsule");
    for text in [text, capsule.to_string()] {
        fs::write(regressions.join("bug.json"), text).unwrap();
        builder(false).check_folder(&regressions);
        assert_has(&failure(|| builder(true).check_folder(&regressions)), &["FAIL commit_legality"]);
    }
}
