//! Tests of how an event file may end.

use super::EventReader;

/// A file whose last event lacks its end.
const CUT: &str = r#"{"format":"seaworthy-events","version":1,"nodes":["a"],"tells":["term"]}
{"at":1,"node":"a","event":"term","term":1}
{"at":2,"node":"a","event":"term","ter"#;

#[test]
fn a_last_line_that_was_cut_off_counts_as_absent() {
    let mut reader = EventReader::new(CUT.as_bytes()).unwrap();
    let lines: Vec<u64> = reader.by_ref().map(|event| event.unwrap().0).collect();
    assert_eq!(lines, [2]);
    assert!(reader.is_cut_off());
}

#[test]
fn a_torn_line_with_a_line_break_is_refused() {
    let file = format!("{CUT}\n");
    let mut reader = EventReader::new(file.as_bytes()).unwrap();
    let error = reader.find_map(Result::err).expect("the line is complete");
    assert_eq!(error.line, 3);
    assert!(error.message.starts_with("found a text without an end"), "{error}");
    assert!(!reader.is_cut_off());
}
