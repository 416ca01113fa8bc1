//! Behaviour that Linux shows only after a power loss or a disk error.

use crate::linux::{PROGRAM, command, printed, printed_in};
use crate::support::{CommandOutput, Package, program, root};
use std::collections::BTreeSet;

const REBOOT: &str = r#"{ "reboot": 0 }"#;

/// Returns the text that a line of a start has found in the file.
fn found_in(line: &str) -> Option<String> {
    Some(line.strip_prefix("found [")?.split_once(']')?.0.into())
}

/// Returns what the node finds after some steps and a crash. The file begins with a durable `AAAA`.
fn left_on(storage: &str, steps: &str) -> String {
    let steps = format!(r#"{}, {steps}, {REBOOT}, {{ "sleep": "9ms" }}"#, command("AAAA"));
    let end = r#""end": { "stop": "done" }, "may_do_nothing": ["propose"]"#;
    let text = format!(r#"{{ "name": "s", "nodes": 1, "storage": {storage}, "steps": [{steps}], {end} }}"#);
    let package = Package::new(&[("s.json", &text)]);

    let mut run = program(package.path(), "run s.json --trace trace --go");
    CommandOutput::of(run.arg(root().join(PROGRAM))).ends(0, &[]);
    let lines = printed_in(&std::fs::read_to_string(package.path().join("trace")).expect("it is written"));
    found_in(lines.last().expect("the node has started")).expect("a start prints the file")
}

#[test]
fn a_rewritten_file_never_mixes_its_old_and_new_text() {
    let crash = r#"{ "crash": { "nodes": 0, "keep": "any" } }, { "restart": 0 }"#;
    let round = [&command("rewrite AAAA"), &command("file sync"), &command("rewrite B"), crash].join(", ");
    let lines = printed(&vec![round; 30].join(", "));
    let left = BTreeSet::from_iter(lines.iter().filter_map(|line| found_in(line)));
    assert_eq!(Vec::from_iter(left), ["", "AAAA", "B"]);
}

#[test]
fn fdatasync_does_not_store_a_rename() {
    assert_eq!(left_on("{}", &command("rename fdatasync")), "AAAA");
    assert_eq!(left_on("{}", &command("rename fsync")), "");
}

#[test]
fn each_description_that_was_open_reports_a_failed_sync_once() {
    let fail = r#"{ "fail_write": { "nodes": 0, "what": "fsync" } }"#;
    for (syncs, results) in [
        ("other writer writer other", "EIO EIO ok ok"),
        ("writer duplicate other", "EIO ok EIO"),
        ("other duplicate writer", "EIO EIO ok"),
        ("other later writer", "EIO ok EIO"),
        ("other write write", "EIO EIO ok"),
        ("other syncfs syncfs", "EIO EIO ok"),
        ("sync later later writer", "ok EIO ok EIO"),
    ] {
        let lines = printed(&[&command("AAAA"), fail, &command(&format!("syncs {syncs}"))].join(", "));
        assert_eq!(lines.last().unwrap(), results, "{syncs}");
    }
}

#[test]
fn a_removed_file_returns_after_the_sync_of_another_only_without_an_ordered_journal() {
    let remove = command("remove-and-append");
    let set = format!(r#"{{ "set_crash_mode": {{ "nodes": 0, "journal": "ordered" }} }}, {remove}"#);
    let crash = |journal| format!(r#"{remove}, {{ "crash": {{ "nodes": 0, "journal": "{journal}" }} }}"#);

    for (storage, steps, left) in [
        ("{}", &remove, "AAAA"),
        (r#"{ "journal": "ordered" }"#, &remove, ""),
        (r#"{ "nodes": { "0": { "journal": "ordered" } } }"#, &remove, ""),
        ("{}", &set, ""),
        ("{}", &crash("ordered"), ""),
        (r#"{ "journal": "ordered" }"#, &crash("none"), "AAAA"),
    ] {
        assert_eq!(left_on(storage, steps), left, "{storage} {steps}");
    }
}

#[test]
fn a_minimal_reproduction_keeps_its_journal() {
    let disk = r#"{ "crash": "any", "journal": "ordered" }"#;
    for storage in [disk.to_string(), format!(r#"{{ "nodes": {{ "0": {disk} }} }}"#)] {
        let steps = r#"[{ "sleep": "1s" }, { "assert": "single_leader" }]"#;
        let text = format!(r#"{{ "name": "s", "nodes": 1, "storage": {storage}, "steps": {steps} }}"#);
        let package = Package::new(&[("s.json", &text)]);
        let mut shrink = program(package.path(), "shrink s.json --output small.json --go");
        CommandOutput::of(shrink.arg(root().join(PROGRAM))).ends(0, &[]);

        let small = std::fs::read_to_string(package.path().join("small.json")).expect("it is written");
        assert!(small.contains(r#""journal": "ordered""#) && !small.contains(r#""any""#), "{small}");
    }
}
