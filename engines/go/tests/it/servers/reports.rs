//! What the views say about the failure of a server.

use super::{HTTPSTORE, httpstore};
use crate::support::{CommandOutput, Package, program};
use test_host::assert_omits;

const NOT_CHECKED: &str = "inner properties were not checked";

#[test]
fn the_overview_names_the_calls_of_steps_and_counts_the_others() {
    let parts = [NOT_CHECKED, r#"client 0: put "x" = "1""#, "without a result", "U up"];
    let output = httpstore("run scenarios/local_read.json --mutation local_read").ends(1, &parts);
    assert_omits(&output.stdout, &["follower"]);
    assert!(!output.stdout.contains("503"), "{}", output.stdout);
}

#[test]
fn an_explanation_has_the_kill_and_the_log_of_each_node_and_is_the_same_twice() {
    let explain = || httpstore("explain scenarios/stale_lock_file.json --mutation stale_lock_file").stdout;
    let text = explain();
    for part in [NOT_CHECKED, "is killed: its files keep all writes", "lines of node 0", "lines of node 2"] {
        assert!(text.contains(part), "{part}\n{text}");
    }
    assert_eq!(text, explain());
}

#[test]
fn an_export_has_the_logs_the_traffic_and_the_file_that_a_kill_leaves() {
    let folder = Package::new(&[]);
    let show = "show scenarios/stale_lock_file.json --mutation stale_lock_file --export";
    CommandOutput::of(program(HTTPSTORE, show).arg(folder.path())).ends(0, &[]);

    let files = folder.files();
    let command = "**Node 1** (`node1`) starts the server";
    for (name, text) in [("node0.log", "serving on"), ("traffic.pcapng", "HTTP/1.1"), ("report.md", command)]
    {
        assert!(String::from_utf8_lossy(&files[&folder.path().join(name)]).contains(text), "{name}");
    }

    let has_lock = |node: u16| {
        let disk = folder.path().join(format!("crashes/node{node}-1/after"));
        files.keys().any(|path| path.starts_with(&disk) && path.ends_with("lock"))
    };
    assert_eq!([0, 1].map(has_lock), [false, true], "{:?}", files.keys());
}
