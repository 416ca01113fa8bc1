//! Compares the simulator with Linux, and runs the other commands of the Go program that does so.

use crate::support::{CommandOutput, Package, program, root};
use serde_json::Value;

pub(crate) const PROGRAM: &str = "engines/go/tests/linux";

/// Runs a command on a scenario with these steps for one node.
pub(crate) fn on_one_node(command: &str, steps: &str) -> CommandOutput {
    let text = format!(
        r#"{{ "name": "s", "nodes": 1, "steps": [{steps}, {{ "sleep": "9ms" }}], "end": {{ "stop": "done" }},
        "may_do_nothing": ["propose", "heal", "fill_disk", "crash"] }}"#
    );
    let package = Package::new(&[("s.json", &text)]);
    CommandOutput::of(program(package.path(), &format!("{command} --go")).arg(root().join(PROGRAM)))
}

pub(crate) fn command(text: &str) -> String {
    format!(r#"{{ "propose": {{ "to": 0, "command": "{text}" }} }}, {{ "sleep": "5s" }}"#)
}

/// Returns the lines that the node prints.
pub(crate) fn printed(steps: &str) -> Vec<String> {
    let trace = tempfile::NamedTempFile::new().expect("there is a temporary file");
    on_one_node(&format!("run s.json --trace {}", trace.path().display()), steps).ends(0, &[]);
    printed_in(&std::fs::read_to_string(trace.path()).expect("the trace is written"))
}

pub(crate) fn printed_in(trace: &str) -> Vec<String> {
    fn find(value: &Value) -> Option<String> {
        value["printed"].as_str().map(String::from).or_else(|| value.as_object()?.values().find_map(find))
    }
    trace.lines().filter_map(|line| find(&serde_json::from_str(line).expect("it is JSON"))).collect()
}

/// Runs the Go program on this machine, in an empty directory.
#[cfg(target_os = "linux")]
fn natively(arguments: &[&str]) -> CommandOutput {
    let directory = tempfile::tempdir().expect("there is a temporary directory");
    let mut native = std::process::Command::new("go");
    native.args(["run", "./native"]).arg(directory.path()).args(arguments);
    CommandOutput::of(native.current_dir(root().join(PROGRAM)))
}

#[test]
#[cfg(target_os = "linux")]
fn each_case_gives_the_same_result_as_on_linux() {
    let expected = natively(&[]).ends(0, &["directory not empty", "EOF"]).stdout;
    let is_skipped = |line: &str| line.contains(r#": "skipped: "#);
    for line in expected.lines().filter(|line| is_skipped(line)) {
        test_host::skipped(line);
    }

    let steps = format!(r#"{}, {{ "sleep": "60s" }}"#, command("cases"));
    let found = printed(&steps);
    assert_eq!(
        found[0],
        "found [] after [stat settings: no such file or directory mkdir d: no such device /]"
    );

    let pairs = expected.lines().zip(&found[1..]);
    let pairs = pairs.filter(|(expected, found)| expected != found && !is_skipped(expected));
    let differences: Vec<String> =
        pairs.take(20).map(|(expected, found)| format!("Linux     {expected}\nsimulator {found}")).collect();
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    assert_eq!(found.len(), 1 + expected.lines().count(), "the last line is {:?}", found.last());
    assert!(found == printed(&steps), "a second run differs");
}

#[test]
fn a_sync_of_a_range_leaves_an_earlier_page_unsynced_as_on_linux() {
    for way in ["O_DSYNC", "O_SYNC", "RWF_DSYNC", "RWF_SYNC", "msync"] {
        let sync = command(&format!("sync-far {way}"));
        let lines =
            printed(&[&command("AAAA"), &sync, r#"{ "reboot": 0 }"#, &command("file size")].join(", "));
        assert!(lines[1].starts_with("found [AAAA\0"), "{way}");
        assert_eq!(lines.last().unwrap(), "size 8388609", "{way}");

        // Linux may write a page at any time, and Btrfs syncs whole files. Only a dirty page is evidence.
        #[cfg(target_os = "linux")]
        if natively(&[way]).ends(0, &[]).stdout != "true <nil>\n" {
            test_host::skipped(&format!("`cachestat` shows no dirty page on this machine after {way}"));
        }
    }
}

#[test]
fn too_many_descriptors_are_an_error_of_the_tool() {
    on_one_node("run s.json", &command("file 4000 duplicate")).ends(0, &[]);
    on_one_node("run s.json", &command("file 4096 duplicate")).ends(3, &["more than 4096 open descriptors"]);
}
