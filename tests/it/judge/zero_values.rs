//! Events whose fields have the zero values of a language, in place of none.

use super::{seaworthy, temporary};
use crate::support::text;

const HEADER: &str = r#"{"format":"seaworthy-events","version":1,"nodes":["a"],"tells":
    ["boot","role","term","vote","append","truncate","commit","apply","snapshot","install","compact"]}"#;

const EMPTY_BOOT: &str = r#""boot","term":0,"vote":"","last_index":0,"last_term":0,
    "snapshot_index":0,"snapshot_term":0,"snapshot_state":"","applied":0,"line":0"#;

/// A leader that has applied one entry.
const APPLIED: [&str; 6] = [
    EMPTY_BOOT,
    r#""role","role":"candidate","term":1"#,
    r#""role","role":"leader","term":1"#,
    r#""append","index":1,"term":1,"command":"x""#,
    r#""commit","index":1"#,
    r#""apply","index":1,"term":1,"command":"x","effect":"""#,
];

/// Checks the events of one node, expects this exit code, and returns all output.
#[track_caller]
fn checked(name: &str, events: &[&str], code: i32) -> String {
    let mut lines = vec![HEADER.to_string()];
    lines.extend(events.iter().map(|event| format!(r#"{{"at":0,"node":"a","event":{event}}}"#)));
    let file = Vec::from_iter(lines.iter().map(|line| line.replace('\n', ""))).join("\n");

    let path = temporary(&format!("zero-{name}.ndjson"), file.as_bytes());
    let output = seaworthy(&["check-events", path.to_str().expect("the path is UTF-8")]);
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{printed}");
    printed
}

#[test]
fn zero_values_mean_none() {
    let empty = [
        r#""snapshot","index":0,"term":0,"state":"","voters":[]"#,
        r#""install","index":0,"term":0,"learners":[]"#,
        r#""compact","index":0"#,
        r#""vote","term":2,"for":"""#,
        r#""truncate","from":2,"to":0"#,
        r#""boot","term":2,"vote":"","snapshot_index":0"#,
    ];
    checked("none", &[&APPLIED[..], &empty].concat(), 0);
}

#[test]
fn a_snapshot_index_of_zero_shows_a_lost_snapshot() {
    let restart = |boot| [&APPLIED[..], &[r#""snapshot","index":1,"term":1"#, boot]].concat();
    checked("absent", &restart(r#""boot""#), 0);
    assert!(checked("lost", &restart(r#""boot","snapshot_index":0"#), 1).contains("durability"));
}

#[test]
fn an_index_of_zero_with_a_real_term_is_refused() {
    let boot = checked("boot", &[r#""boot","snapshot_index":0,"snapshot_term":1"#], 3);
    assert!(boot.contains("`snapshot_term`: expected 0"), "{boot}");
    let snapshot = checked("snapshot", &[EMPTY_BOOT, r#""snapshot","index":0,"term":1"#], 3);
    assert!(snapshot.contains("add 1 to every index"), "{snapshot}");
}
