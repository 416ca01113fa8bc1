//! Compares the main reports, word for word, with the files in `reports/`. Each file has commands with their
//! output. To rewrite the output, set SEAWORTHY_BLESS=1, and look at the diff.

use crate::support::{assert_current, directory_with, root};
use crate::tutorial::examples;
use std::path::Path;
use test_host::assert_omits;

/// Runs the commands of a file in a directory, next to `reports/scenarios/`. `mask` hides what depends on the
/// machine.
pub(crate) fn assert_transcript(name: &str, directory: &Path, mask: impl Fn(String) -> String) {
    for entry in std::fs::read_dir(root().join("tests/it/reports/scenarios")).expect("it is readable") {
        let entry = entry.expect("it is readable");
        std::fs::copy(entry.path(), directory.join(entry.file_name())).expect("the file can be copied");
    }

    let path = format!("tests/it/reports/{name}.txt");
    let mut page = std::fs::read_to_string(root().join(&path)).expect("the file exists");
    let count = examples(&page).len();
    assert!(count > 0, "the commands of {path} are not found");

    for index in 0..count {
        let example = examples(&page).swap_remove(index);
        page = example.with_output(&page, &mask(example.run("", directory)));
    }
    assert_current(&path, &page);
}

fn assert_unchanged(name: &str) {
    assert_transcript(name, &directory_with(&format!("wording/{name}"), &[]), |printed| printed);
}

#[test]
fn the_reports_of_runs_are_unchanged() {
    assert_unchanged("run");
}

#[test]
fn the_reports_of_campaigns_are_unchanged() {
    assert_unchanged("fuzz");
}

#[test]
fn the_reports_of_capsules_are_unchanged() {
    assert_unchanged("replay");
}

#[test]
fn the_lines_of_other_commands_are_unchanged() {
    assert_unchanged("others");
}

#[test]
fn a_text_can_omit_only_what_some_report_says() {
    let holds = |text, phrase| sim_core::catch_panic(|| assert_omits(text, &[phrase])).is_ok();
    assert!(holds("PASS", "minimal reproduction"));
    assert!(!holds("the minimal\n  reproduction", "minimal reproduction"));
    assert!(!holds("PASS", "tiny reproduction"));
    assert!(!holds("PASS", "# exit 1"), "only a command has this");
}
