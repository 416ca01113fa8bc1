//! One model checks the keys, transactions, ranges, leases and watches of a store, and names each anomaly.

use super::{PROBE, Project};
use test_host::needs;

const STALE: &str = "linearizability: not_linearizable stale_read";
const LOST: &str = "linearizability: not_linearizable lost_write";
const WENT_BACK: &str = "stream_consistency: position_went_back keys";

/// Reads a new key from a node that is cut off, and then from another one.
const CUT_OFF: &str = r#"{ "partition": [[0, 1], [2]] }, { "sleep": "3s" },
    { "call": { "put": { "key": "x", "value": "1" }, "to": 0, "expect": "ok" } },
    { "call": { "get": "x", "to": 2 } }, { "call": { "get": "x", "to": 0 } }"#;

/// With more clients, a watch can show half of a transaction before its own client has got the refusal.
const ONE_CLIENT: &str = r#"{ "name": "story", "nodes": 3, "steps": [{ "sleep": "3s" }],
    "workload": { "clients": 1, "operations": 150, "think": ["0ms", "1ms"], "server": { "transaction": 1000 } } }"#;

#[test]
#[ignore = "slow"]
fn a_lost_update_among_many_clients_fails_and_the_correct_store_passes() {
    needs!(native_engine);
    let project = Project::raft_store("model-many", "", "");
    for options in ["", "no_revisions"] {
        project.switch("", options);
        project.ends("run many_clients.json --seed 1", 0, &["PASS"]);
        project.switch("lost_update", options);
        project.ends("run many_clients.json --seed 1", 1, &["A transaction is not atomic"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_watch_must_report_deletions_and_expiries() {
    needs!(native_engine);
    for (bug, case, key) in
        [("watch_omits_deletes", "watches", "k"), ("watch_omits_expiry", "leases", "lease")]
    {
        let project = Project::raft_store(bug, bug, "");
        let texts = ["A watch skipped an entry", &format!("(delete \"{key}"), "--digest"];
        let run = || project.ends(&format!("run {case}.json --seed 1"), 1, &texts);
        assert_eq!(run(), run());
    }
}

#[test]
#[ignore = "slow"]
fn a_watch_must_report_the_end_of_a_lease_that_only_the_admin_client_sees() {
    needs!(native_engine);
    let project = Project::raft_store("model-expiry", "watch_omits_expiry", "");
    let work = r#""clients": 1, "operations": 1, "think": ["200ms", "200ms"], "server": { "lease": 1000 }"#;
    let fields = format!(r#""nodes": 3, "workload": {{ {work} }}, "steps": [{{ "sleep": "500ms" }}]"#);
    project.write("story.json", &format!(r#"{{ "name": "story", {fields} }}"#));
    project.ends("run story.json --seed 1", 1, &[r#"skipped a change (delete "lease"#]);
}

#[test]
#[ignore = "slow"]
fn a_lease_must_survive_the_last_restart() {
    needs!(native_engine);
    let project = Project::raft_store("model-last-restart", "", "no_revisions");
    let work = r#""clients": 1, "operations": 1, "server": { "lease": 1000 }"#;
    let steps = r#"{ "await_clients": { "within": "5s" } }, { "kill": "all" }"#;
    let fields = format!(r#""nodes": 3, "workload": {{ {work} }}, "steps": [{steps}]"#);
    project.write("story.json", &format!(r#"{{ "name": "story", {fields} }}"#));

    // The reads of leases must not delay the first read of any node.
    let output = project.ends("run story.json --seed 1 --view full", 0, &[]);
    let (_, healed) = output.split_once("end: heal everything").unwrap();
    let (before_leases, _) = healed.split_once(r#""lease"#).unwrap();
    assert!(before_leases.matches(&format!(r#"get "{PROBE}""#)).count() >= 3, "{output}");

    // Without revisions, no watch shows the loss.
    project.switch("lease_lost_at_election", "no_revisions");
    let run = || project.ends("run story.json --seed 1", 1, &["A lease ended early"]);
    assert_eq!(run(), run());
}

#[test]
#[ignore = "slow"]
fn the_revision_of_a_read_that_may_be_stale_need_not_be_current() {
    needs!(native_engine);
    Project::raft_store("model-lag", "reads_lag", "stale_reads").ends(
        "run plain.json --seed 1",
        0,
        &["PASS"],
    );
}

#[test]
#[ignore = "slow"]
fn an_entry_hides_only_its_own_bug_and_an_old_one_still_matches() {
    needs!(native_engine);
    // The options of the client, the entry, and the exit codes with a stale read and with lost writes.
    let cases = [
        ("no_revisions", STALE, [0, 1]),
        ("no_revisions", LOST, [1, 0]),
        ("no_revisions", "linearizability", [0, 0]),
        ("", &format!("{WENT_BACK} stale_read"), [0, 1]),
        ("", WENT_BACK, [0, 1]),
        ("", "stream_consistency: position_reused keys", [1, 0]),
    ];

    let project = Project::raft_store("model-accept", "", "");
    for (name, more) in [("stale", ""), ("both", r#", { "crash": "all" }, { "restart": "all" }"#)] {
        let scenario = format!(r#"{{ "name": "{name}", "nodes": 3, "steps": [{CUT_OFF}{more}] }}"#);
        project.write(&format!("{name}.json"), &scenario);
    }

    for (options, signature, [stale, lost]) in cases {
        let both = ("stale_read no_sync", "both", stale.max(lost));
        for (bugs, case, code) in [("stale_read", "stale", stale), ("no_sync", "power", lost), both] {
            project.switch(bugs, options);
            project.accept(signature);
            project.ends(&format!("run {case}.json --seed 1"), code, &[]);
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_write_that_was_reported_as_refused_is_named() {
    needs!(native_engine);
    for options in ["", "no_revisions"] {
        let project =
            Project::raft_store(&format!("model-refused-{options}"), "aborted_write_visible", options);
        let texts =
            ["which comes from transaction", "`NoEffect", "the server or the client is wrong about that"];
        project.write("story.json", ONE_CLIENT);
        project.ends("run story.json --seed 1", 1, &texts);
    }
}
