//! Scenario files and capsules under `cargo test`.

use crate::queue::{CORRECT, Queue, WRONG_END, queue, search_of};
use crate::support::{assert_has, capsule_path, failure, folder, found};
use seaworthy::prelude::*;
use std::fs;
use std::path::PathBuf;

fn folder_with_capsule(name: &str, search: impl Strategy<Value = Scenario>) -> PathBuf {
    let folder = folder(name);
    fs::copy(capsule_path(&found(search)), folder.join("capsule.json")).unwrap();
    folder
}

#[test]
#[ignore = "slow"]
fn a_capsule_of_a_state_machine_fails_until_its_bug_is_fixed() {
    let folder = folder_with_capsule("of_machine", search_of(queue::<WRONG_END>()));
    let message = failure(|| queue::<WRONG_END>().check_folder(&folder));
    assert_has(&message, &["the answer to Pop", "report: ", "replay: SEAWORTHY_FILE="]);
    queue::<CORRECT>().check_folder(&folder);

    // Without the code that found the bug, the capsule would seem fixed.
    assert_has(&failure(|| Cluster::builder().check_folder(&folder)), &["needs the state machine"]);
    assert_has(
        &failure(|| Cluster::builder().machine::<Queue<WRONG_END>>().check_folder(&folder)),
        &["needs the model"],
    );
}

#[test]
#[ignore = "slow"]
fn a_capsule_of_a_raft_fails_until_its_bug_is_fixed() {
    let raft = |has_bug| Cluster::builder().raft(crate::raft::implementation("kept", "1", has_bug));
    let folder = folder_with_capsule("of_raft", raft(true).search());
    assert_has(&failure(|| raft(true).check_folder(&folder)), &["FAIL commit_legality"]);
    raft(false).check_folder(&folder);
}

#[test]
fn all_files_run_and_the_first_failure_is_explained() {
    let folder = folder("mixed");
    let passing = "\u{feff}{ \"name\": \"a\",\r\n\"nodes\": 3 }".encode_utf16().flat_map(u16::to_le_bytes);
    fs::write(folder.join("a.json"), passing.collect::<Vec<u8>>()).unwrap();
    Cluster::builder().check_folder(&folder);

    fs::write(
        folder.join("b.json"),
        "{ \"name\": \"b\", \"nodes\": 3, \"steps\": [\n{ \"assert\": { \"up\": 2 } }] }",
    )
    .unwrap();
    fs::write(folder.join("c.json"), "{").unwrap();
    assert_has(
        &failure(|| Cluster::builder().check_folder(&folder)),
        &["2 of 3 files failed", "b.json:2", "c.json"],
    );
}

#[test]
fn files_get_the_invariants_of_the_test() {
    let builder = Cluster::builder().invariant("no leader", |view| view.leader().is_none());
    assert_has(&failure(|| builder.check_folder("scenarios/figure_8.json")), &["\"no leader\" is false"]);
}

#[test]
fn an_empty_or_missing_folder_fails() {
    assert_has(
        &failure(|| Cluster::builder().check_folder(folder("empty"))),
        &["no scenario file or capsule has run"],
    );
    assert_has(&failure(|| Cluster::builder().check_folder("no/such/folder")), &["no/such/folder"]);
}

#[test]
#[ignore = "slow"]
fn a_state_machine_does_not_disturb_files_without_calls_for_it() {
    queue::<CORRECT>().check_folder("scenarios/kv");
}
