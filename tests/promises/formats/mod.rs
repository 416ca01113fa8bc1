//! Opens the stored files. Each format has a table of command lines, and a module if a table cannot say it.

mod bank;
mod capsules;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod projects;
mod results;
mod scenarios;
mod signatures;
mod small_raft;
mod traces;

use crate::program::{assert_same, directory, printed, read, stored};
use crate::table::assert_works;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

#[test]
#[ignore = "slow"]
fn scenarios_keep_their_verdicts() {
    assert_works("formats", "scenarios");
}

#[test]
#[ignore = "slow"]
fn capsules_show_their_bugs() {
    assert_works("formats", "capsules");
}

#[test]
#[ignore = "slow"]
fn traces_are_shown() {
    assert_works("formats", "traces");
}

#[test]
#[ignore = "slow"]
fn results_are_merged() {
    assert_works("formats", "results");
}

#[test]
fn histories_keep_their_verdicts() {
    assert_works("formats", "histories");
}

#[test]
fn event_files_keep_their_verdicts() {
    assert_works("formats", "events");
}

#[test]
fn scorecards_are_loaded() {
    assert_works("formats", "scorecards");
}

#[test]
#[ignore = "slow"]
fn project_files_start_their_programs() {
    assert_works("formats", "projects");
}

#[test]
fn a_log_is_imported_as_the_stored_events() {
    let new = printed("seaworthy import logs/go_test.txt", &directory("import"), 0);
    let old = read("events/imported.ndjson");

    assert_eq!(new.lines().count(), old.lines().count());
    for (old, new) in old.lines().zip(new.lines()) {
        assert_same(old, &serde_json::from_str(new).expect("an event is JSON"));
    }
}

/// Returns the files and folders below a folder of `stored/` that no case names.
///
/// A case uses all of a folder if it names the folder or the project file in it.
fn unused_in(folder: &str, names: &BTreeSet<&str>) -> Vec<String> {
    let mut unused = Vec::new();
    for entry in fs::read_dir(stored(folder)).expect("the folder can be read") {
        let entry = entry.expect("the folder can be read");
        let path = format!("{folder}/{}", entry.file_name().display());
        if names.contains(path.as_str()) || names.contains(format!("{path}/seaworthy.toml").as_str()) {
            continue;
        }

        if entry.path().is_dir() {
            unused.extend(unused_in(&path, names));
        } else {
            unused.push(path);
        }
    }
    unused
}

#[test]
fn a_case_uses_each_stored_file() {
    let formats = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/promises/formats");
    let mut cases = include_str!("../store.rs").to_string();
    for entry in fs::read_dir(formats).expect("the folder can be read") {
        cases += &fs::read_to_string(entry.expect("the folder can be read").path()).expect("it is a text");
    }
    let names: BTreeSet<&str> = cases.split([' ', '\n', '"']).collect();

    let mut unused = Vec::new();
    for format in fs::read_dir(stored("")).expect("the folder can be read") {
        let format = format.expect("the folder can be read").file_name();
        unused.extend(unused_in(&format.to_string_lossy(), &names));
    }
    assert!(unused.is_empty(), "add a case for each of these files: {unused:#?}");
}
