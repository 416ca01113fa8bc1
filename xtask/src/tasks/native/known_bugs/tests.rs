//! Tests the scoring and the causes on runs that are written here, without servers.

use super::campaign::{Campaign, FailedRun};
use super::entries::{Entry, VERSIONS};
use super::run::Run;
use super::score::{PAGE, Score, TABLE_HEAD, with_times};
use crate::job::read;
use serde_json::{Value, json};

/// Returns a run with one violation of node 0 at its end. A line is `NODE boot`, `NODE sync PATH`,
/// `NODE error PATH`, `NODE lost PATH`, `NODE kept PATH`, `NODE rename FROM TO`, or `NODE TEXT` for a line
/// that the node prints. The first has the record number 1.
fn run_of(lines: &[&str], property: &str, facts: &Value, calls: &[String]) -> Run {
    let mut trace = String::new();
    for (number, line) in (1..).zip(lines) {
        let (node, text) = line.split_once(' ').unwrap();
        let process: u64 = node.parse().unwrap();
        let noted = |note: Value| json!({ "noted": { "process": process, "note": { "program": note } } });
        let record = match Vec::from_iter(text.split(' '))[..] {
            ["boot"] => json!({ "booted": { "process": process } }),
            ["sync", path] => noted(json!({ "file": { "action": "sync", "path": path } })),
            ["error", path] => noted(json!({ "file_failed": { "action": "write", "path": path } })),
            [survival @ ("lost" | "kept"), path] => {
                let operation = json!({ "action": { "write": {} }, "path": path });
                noted(json!({ "unsynced": [{ "operation": operation, "survival": survival }] }))
            }
            ["rename", from, to] => noted(json!({ "file": { "action": { "rename": to }, "path": from } })),
            _ => noted(json!({ "printed": text })),
        };
        trace += &format!("{}\n", json!({ "n": number, "record": record }));
    }

    let violation = json!({ "property": property, "node": 0, "record": lines.len() + 1, "facts": facts });
    trace += &json!({ "end": { "about": { "violations": [violation] } } }).to_string();
    Run::parse(&trace, calls.join("\n")).unwrap()
}

/// Returns the numbers of the entries that explain a run, separated by spaces.
fn explaining(run: &Run) -> String {
    let entries = VERSIONS.iter().flat_map(|version| version.entries);
    Vec::from_iter(entries.filter(|entry| entry.explains(run)).map(Entry::number)).join(" ")
}

fn from_trace(lines: &[&str], property: &str, facts: &Value) -> String {
    explaining(&run_of(lines, property, facts, &[]))
}

fn from_calls(calls: &[String], property: &str, facts: &Value) -> String {
    explaining(&run_of(&[], property, facts, calls))
}

/// Returns a line of `--strace` with a buffer.
fn call(node: u64, name: &str, descriptor: u64, bytes: &[u8]) -> String {
    format!("0.1 node{node} [7:8] {name}(descriptor={descriptor}, buffer=\"{}\") = 1", bytes.escape_ascii())
}

fn bytes_of(words: &[u64]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}

#[test]
fn each_entry_has_its_scenario_its_nodes_and_its_rows_in_the_tables() {
    let scores = read(PAGE).unwrap();
    let readme = read("examples/native/README.md").unwrap();
    for version in VERSIONS {
        for entry in version.entries {
            let path = format!("{}/bugs/{}.json", version.example, entry.scenario);
            let nodes = format!("`--node {}`, and passes with `--node {}`", version.node, entry.fixed);
            assert!(read(format!("examples/native/{path}")).unwrap().contains(&nodes), "{path}");
            assert!(readme.contains(&path), "{path}");
            assert!(scores.contains(&format!("| {} | {} |", version.title, entry.number())), "{path}");
        }
    }
}

#[test]
fn a_measurement_replaces_only_the_times_of_its_own_rows() {
    let page = "Text\n\n| a 1 | 10 | 402 | a panic |\n| a 1 | 101 | 402 | no service |\n";
    let rows = [TABLE_HEAD, "| a 1 | 10 | not in 600 |"].map(String::from);
    assert_eq!(with_times(page, &rows), page.replacen("402", "not in 600", 1));
}

#[test]
fn a_failure_has_the_time_of_its_notice_or_else_of_its_first_chunk() {
    let run = json!({ "seed": "0x1", "digest": "aa@7:1", "signature": "one" });
    let trial = json!({ "seed": "0x1", "trial": "kill", "digest": "bb@7:1", "signature": "two" });
    let cut_chunk = json!({ "chunk": { "failed": [run] } });
    let chunk = json!({ "chunk": { "failed": [run], "trials": { "failed": [trial] } } });
    let results = format!("{}\n{cut_chunk}\n{chunk}\n", json!({ "campaign": {} }));
    let notices = "campaign seed 0x1\nto replay it: seaworthy replay 0x1 --trial kill --node a --digest bb\n";
    let times = json!({ "seconds": 60, "results.ndjson": [0, 30, 50], "notices.txt": [0, 20] });

    let campaign = Campaign::parse(&times, &results, notices).unwrap();
    let found = Vec::from_iter(campaign.failures.iter().map(|it| (it.seconds, it.arguments.as_str())));
    assert_eq!(found, [(20, "0x1 --trial kill"), (30, "0x1")]);
    assert!(Campaign::parse(&json!({ "seconds": 60 }), &results, notices).is_err());
}

#[test]
fn an_entry_scores_its_first_failure_with_the_cause_and_needless_replays_are_left_out() {
    let failure = |seconds: u64, signatures: &str| FailedRun {
        seconds,
        arguments: String::new(),
        digest: String::new(),
        signatures: signatures.to_string(),
    };
    let failures = [(5, "other"), (10, "watch_went_back"), (20, "watch_went_back"), (30, "watch_went_back")];
    let campaign = Campaign { seconds: 60, failures: failures.map(|(at, text)| failure(at, text)).into() };
    let etcd = &VERSIONS[0];
    let score = |replays_all: bool| {
        let mut replayed = Vec::new();
        let score = Score::of(&campaign, etcd.entries, replays_all, |failure| {
            replayed.push(failure.seconds);
            let line = if failure.seconds == 10 { "0 boot" } else { "0 restoring mvcc store" };
            Ok(run_of(&[line], "stream_consistency", &json!({ "rule": "watch_went_back" }), &[]))
        });
        (score.unwrap(), replayed)
    };

    let (first_only, replayed) = score(false);
    let labels = Vec::from_iter(first_only.failures.iter().filter_map(|line| line.split('\t').next()));
    assert_eq!(labels, ["no entry", "no entry", "15271", "not replayed"]);
    assert_eq!(replayed, [10, 20]);
    let rows = first_only.rows(etcd, &campaign);
    assert!(rows.contains(&"| etcd 3.4.7 | 15271 | 20 |".to_string()), "{rows:?}");
    assert_eq!(rows.iter().filter(|row| row.ends_with("| not in 60 |")).count(), rows.len() - 1);

    let (all, replayed) = score(true);
    assert_eq!((all.seconds, replayed), (first_only.seconds, vec![10, 20, 30]));
}

#[test]
fn a_commit_index_out_of_range_must_be_that_of_a_received_snapshot() {
    let facts = json!({ "message": "panic: 77f0 state.commit 39 is out of range [0, 9]" });
    let after = |line| from_trace(&[line, "0 boot"], "no_panic", &facts);
    assert_eq!(after("0 restored snapshot [index: 39, term: 2]"), "10219");
    assert_eq!(after("0 restored snapshot [index: 3, term: 2]"), "");
    assert_eq!(after("1 restored snapshot [index: 39, term: 2]"), "");
}

#[test]
fn a_deadlock_needs_an_open_compaction_and_an_open_restore_in_the_last_life() {
    let then = |line| {
        let lines = ["1 newRaft a", "1 compact tree index", "1 restoring mvcc store", line];
        from_trace(&lines, "convergence", &Value::Null)
    };
    assert_eq!(then("0 restored mvcc store"), "11817");
    for line in ["1 restored mvcc store", "1 finished scheduled compaction", "1 boot"] {
        assert_eq!(then(line), "", "{line}");
    }

    let start = "1 compact tree index";
    let two = ["1 newRaft a", start, start, "1 finished scheduled compaction", "1 restoring mvcc store"];
    assert_eq!(from_trace(&two, "convergence", &Value::Null), "11817", "the second compaction is open");
}

#[test]
fn a_reused_revision_is_a_missing_sync_or_a_compaction_that_cannot_resume() {
    let facts = json!({ "rule": "position_reused", "first": { "record": 1 } });
    let explain =
        |lines: &[&str]| from_trace(&[&["0 newRaft a"], lines].concat(), "stream_consistency", &facts);
    let sync = "0 sync 0.wal";
    assert_eq!(explain(&["0 sync db", "0 boot", sync]), "14370");
    assert_eq!(explain(&[sync, "0 boot", "0 lost 0.wal"]), "14370");
    assert_eq!(explain(&[sync, "0 error 0.wal", "0 boot"]), "14370");
    assert_eq!(explain(&[sync, "0 boot", "0 lost db", "0 kept 0.wal"]), "", "the sync has ended");
    assert_eq!(explain(&[sync, sync, "0 boot", "0 lost 0.wal"]), "", "a later entry is lost");
    assert_eq!(explain(&["1 newRaft b", "0 boot"]), "");
    assert_eq!(explain(&[sync]), "");

    let compacts = r#"0 {"msg":"compact tree index","revision":3}"#;
    let resumes = r#"0 {"scheduled-compact-revision":3}"#;
    assert_eq!(explain(&[compacts, "0 boot", resumes]), "17780");
    assert_eq!(explain(&["1 newRaft b", "1 boot", r#"1 {"scheduled-compact-revision":3}"#]), "17780");
    assert_eq!(explain(&[sync, sync, compacts, "0 boot", compacts, resumes]), "");
}

#[test]
fn a_skipped_event_must_be_a_deletion_at_the_revision_of_a_compaction() {
    let skipping = |position: u64, content: &str| {
        let facts = json!({ "rule": "watch_gap", "skipped": { "position": position, "content": content } });
        from_trace(&[r#"0 {"msg":"compact tree index","revision":14}"#], "stream_consistency", &facts)
    };
    assert_eq!(skipping(14, r#"delete "k""#), "18089");
    assert_eq!(skipping(1, r#"delete "k""#), "");
    assert_eq!(skipping(14, r#""k" = "1""#), "");
}

#[test]
fn a_nil_pointer_must_follow_a_failed_defragmentation_in_the_same_life() {
    let facts = json!({ "message": "nil pointer dereference" });
    let then = |lines: &[&str]| from_trace(&[&["0 starting defragment"], lines].concat(), "no_panic", &facts);
    assert_eq!(then(&["0 failed to defragment"]), "18810");
    assert_eq!(then(&["0 error /data/member/snap/db.tmp.1"]), "18810");
    assert_eq!(then(&[]), "", "the defragmentation is only held");
    assert_eq!(then(&["0 error /data/member/wal/0.wal"]), "");
    assert_eq!(then(&["1 failed to defragment"]), "");
    assert_eq!(then(&["0 failed to defragment", "0 boot"]), "");
}

#[test]
fn a_lost_snapshot_must_have_been_replaced_by_a_defragmentation_of_the_old_database() {
    let start = "0 starting defragment";
    let install = "0 rename /data/member/snap/27.snap.db /data/member/snap/db";
    let switch = "0 closing old backend";
    let replace = "0 rename /data/member/snap/db.tmp.1 /data/member/snap/db";
    let after = |lines: &[&str]| {
        let lines = [lines, &["0 boot", "0 failed to recover v3 backend"]].concat();
        from_trace(&lines, "no_panic", &json!({ "message": "failed to recover v3 backend" }))
    };

    assert_eq!(after(&[start, install, switch, replace]), "20271");
    assert_eq!(after(&[install, start, switch, replace]), "20271");
    assert_eq!(after(&[install, switch, start, replace]), "");
    assert_eq!(after(&[start, replace, install, switch]), "");
    assert_eq!(after(&[install]), "");
}

/// Returns a message of canonical/raft without entries.
fn heartbeat(term: u64, previous_index: u64, previous_term: u64) -> Vec<u8> {
    bytes_of(&[1, 48, term, previous_index, previous_term, 0, 0, 0])
}

/// Returns the calls with which a node of dqlite reads a message.
fn receives(node: u64, message: &[u8]) -> String {
    let (preamble, header) = message.split_at(16);
    let nothing = format!("0.1 node{node} [7:8] read(descriptor=9, buffer=0x1) = -1 EAGAIN");
    [call(node, "read", 9, preamble), nothing, call(node, "read", 9, header)].join("\n")
}

#[test]
fn an_old_entry_must_be_acknowledged_and_then_conflict_with_one_from_a_term_in_between() {
    let result = |rejected: u64| bytes_of(&[2, 24, 4, rejected, 10]);
    let explain = |answer: &str, index: u64, term: u64| {
        let first = call(0, "write", 9, &heartbeat(4, 10, 1));
        let later = call(2, "write", 9, &heartbeat(6, index, term));
        from_calls(&[first, answer.to_string(), later], "linearizability", &Value::Null)
    };

    let accepted = receives(0, &result(0));
    assert_eq!(explain(&accepted, 10, 3), "336");
    assert_eq!(explain(&receives(0, &result(10)), 10, 3), "", "no follower has the entry");
    assert_eq!(explain(&call(1, "write", 9, &result(0)), 10, 3), "", "the answer does not arrive");
    assert_eq!(explain(&receives(2, &result(0)), 10, 3), "", "the answer is for an older leader");
    assert_eq!(explain(&accepted, 10, 1), "", "the next leader has the same entry");
    assert_eq!(explain(&accepted, 10, 5), "", "another bug has lost the entry");
    assert_eq!(explain(&accepted, 11, 3), "", "the next leader's log is only longer");
}

#[test]
fn a_segmentation_fault_must_end_a_write_in_a_new_term_without_a_leader() {
    let explain = |message: &str, last_call: &str| {
        let calls = [
            call(0, "pwrite64", 9, &bytes_of(&[1, 3, 2, 77])),
            message.to_string(),
            call(0, last_call, 9, &[]),
            "0.1 node0 [7:9] epoll_pwait(epoll=4) = 0".to_string(),
            call(0, "rt_sigaction", 9, &[]),
            call(0, "tgkill", 9, &[]),
        ];
        from_calls(&calls, "no_panic", &json!({ "message": "the program was ended by SIGSEGV" }))
    };

    let from_old_leader = receives(0, &heartbeat(1, 10, 1));
    let in_new_term = heartbeat(2, 10, 1);
    assert_eq!(explain(&from_old_leader, "io_getevents"), "367");
    assert_eq!(
        explain(&receives(1, &in_new_term), "io_getevents"),
        "367",
        "only another node knows the leader"
    );
    assert_eq!(explain(&receives(0, &in_new_term), "io_getevents"), "");
    assert_eq!(explain(&call(0, "write", 9, &in_new_term), "io_getevents"), "", "the node leads");
    assert_eq!(explain(&from_old_leader, "write"), "");
}

#[test]
fn an_old_entry_after_a_vote_must_be_missing_from_the_log_of_the_new_leader() {
    let open = |node: u64, file: &str| {
        format!("0.1 node{node} [7:8] openat(path=\"/data/jetstream/$SYS/_js_/S-1/{file}\", mode=0) = 9")
    };
    let entry = |node: u64, index: u64, term: u64| {
        let record = [&[0; 4][..], &bytes_of(&[index]), &[b'"'; 18], &bytes_of(&[term])].concat();
        call(node, "pwrite64", 9, &record)
    };
    let explain = |stored_term: u64, first_of_new_term: u64| {
        let calls = [
            open(0, "tav.idx"),
            call(0, "write", 9, &bytes_of(&[stored_term, 77])),
            open(0, "msgs/1.blk"),
            entry(0, 4, 1),
            open(1, "msgs/1.blk"),
            entry(1, first_of_new_term, 2),
        ];
        from_calls(&calls, "stream_consistency", &Value::Null)
    };

    assert_eq!(explain(2, 4), "6951");
    assert_eq!(explain(2, 5), "", "the new leader has sent that entry");
    assert_eq!(explain(1, 4), "", "the node has not voted");
}

#[test]
fn the_panic_of_restate_must_be_in_the_search_for_the_tail() {
    let at = |location: &str| {
        let facts = json!({ "message": "3 is less than known_global_tail=4", "location": location });
        from_trace(&[], "no_panic", &facts)
    };
    assert_eq!(at("find_tail.rs:345"), "5110");
    assert_eq!(at("repair_tail.rs:20"), "");
}
