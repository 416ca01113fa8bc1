//! Tests of the reader of assertions.

use super::reader::{DETAILS_MAX, Event, OBJECT_MAX, Reader};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use seaworthy_record::record::{Assertion, AssertionKind};
use serde_json::{Value, json};

/// Returns a false `always`.
fn written(message: &str, details: &Value) -> Value {
    json!({ "antithesis_assert": {
        "assert_type": "always", "condition": false, "details": details, "hit": true, "must_hit": true,
        "message": message, "location": { "file": "log.rs", "begin_line": 7, "function": "append" },
    } })
}

fn expected(message: &str, details: &str) -> Event {
    Event::Reached(Assertion {
        kind: AssertionKind::Always,
        message: message.into(),
        holds: false,
        location: "log.rs:7 in append".into(),
        details: details.into(),
        is_excused: false,
    })
}

fn read(text: &str) -> Vec<Event> {
    Reader::default().read(1, text.as_bytes())
}

#[test]
fn no_details_hide_a_violation() {
    let with = |details: &str| read(&written("a", &json!(12345)).to_string().replace("12345", details));
    assert_eq!(with("null"), [expected("a", "")]);
    assert_eq!(with("[NaN, 1e999]"), [expected("a", "[NaN,1e999]")]);

    let deep = ["[".repeat(OBJECT_MAX), "]".repeat(OBJECT_MAX)].concat();
    assert_eq!(with(&deep), [expected("a", &format!("{}…", &deep[..DETAILS_MAX]))]);
}

#[test]
fn a_damaged_or_huge_assertion_is_unreadable_and_the_next_one_counts() {
    let next = written("a\u{1b}b", &Value::Null).to_string();
    let huge = written(&"a".repeat(OBJECT_MAX), &Value::Null).to_string();
    for first in [&next[..30], huge.as_str()] {
        assert_eq!(read(&format!("{first}\n{next}")), [Event::Unreadable, expected("a b", "")]);
    }
}

#[test]
fn guidance_and_the_complaint_of_the_sdk_about_cgo_are_ignored() {
    let complaint = written("Go application under test compiled with CGO enabled", &Value::Null);
    assert!(read(&complaint.to_string()).is_empty());
    assert!(read(r#"{"antithesis_guidance":{"hit":true,"guidance_data":Infinity}}"#).is_empty());
}

#[test]
fn an_assertion_that_may_be_unreachable_is_not_declared() {
    let mut object = written("a", &Value::Null);
    object["antithesis_assert"]["hit"] = false.into();
    assert_eq!(read(&object.to_string()).len(), 1);
    object["antithesis_assert"]["must_hit"] = false.into();
    assert!(read(&object.to_string()).is_empty());
}

#[test]
fn the_placeholders_of_the_sdk_for_java_are_no_location() {
    let mut object = written("a", &Value::Null);
    object["antithesis_assert"]["location"] =
        json!({ "file": "file", "begin_line": 0, "function": "function" });
    assert!(matches!(&read(&object.to_string())[..], [Event::Reached(it)] if it.location.is_empty()));
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 200,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn assertions_are_read_in_any_pieces_and_after_any_noise(
        noise in r#"[\[\]{}":,\\a\n]{0,20}"#,
        message in r#"[\[\]{}":,\\aé]{0,20}"#,
        size in 1..40_usize,
    ) {
        let details = json!({ "details": [&message] });
        let object = written(&message, &details);
        let text = format!("{noise}\n{object}{object:#}");

        let mut reader = Reader::default();
        let mut events = Vec::new();
        for piece in text.as_bytes().chunks(size) {
            events.extend(reader.read(1, piece));
            events.extend(reader.read(2, piece));
        }
        prop_assert_eq!(events, vec![expected(&message, &details.to_string()); 4]);
    }
}
