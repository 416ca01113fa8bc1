//! Tests of values and their positions. The readers of `seaworthy-cli` test more errors.

use super::{Json, Within, event, object, string};

#[track_caller]
fn value_is(written: &str, expected: &Json<'_>) {
    let line = format!("{{\"é\" : {written} }}");
    let fields = object(&line, 0..line.len(), "an object").unwrap();
    assert_eq!(&fields[0].value.value, expected);
    assert_eq!(&line[fields[0].value.range.clone()], written);
    assert_eq!(&line[fields[0].name_range.clone()], "\"é\"");
}

#[test]
fn no_number_is_rounded() {
    for whole in ["0", "-7", "9007199254740993", "340282366920938463463374607431768211457"] {
        value_is(whole, &Json::Number(whole));
    }
    value_is("9007199254740993.0", &Json::Number("9007199254740993"));
    for other in ["-0", "1.5", "1.00", "1.0000000000000000001", "1e2", "1E999"] {
        value_is(other, &Json::Other(other));
    }
}

#[test]
fn an_object_may_be_nested_to_any_depth() {
    let deep = format!("{{\"a\":{}{}}}", "[".repeat(10_000), "]".repeat(10_000));
    value_is(&deep, &Json::Other(&deep));
}

#[test]
fn the_items_of_a_list_have_positions() {
    let text = r#"skipped {"a": [ null, "\u00e9" ]} rest"#;
    let (fields, end) = event(text, 7..text.len(), Within::File, "an object").unwrap();
    assert_eq!(&text[end..], " rest");
    let Json::List(items) = &fields[0].value.value else { panic!("{fields:?}") };
    assert_eq!(&text[items[0].range.clone()], "null");
    assert_eq!(items[1].value, Json::Text("é".into()));
    assert_eq!(string(text, items[1].range.start), Ok(("é".into(), items[1].range.end)));
}

#[test]
fn an_error_points_at_what_was_found() {
    for (text, rest, message) in [
        ("{\n \"é\": 1,\n \"b\": None\n}", "None\n}", "found `None`: expected text in quotes"),
        ("{\"a\": nul}", "nul}", "found `nul`: expected text in quotes"),
        ("{\"a\": “b”}", "“b”}", "found `“`: expected text in quotes"),
        ("{\"a\": \"é\nb\"}", "\nb\"}", "found the control character U+000A in a text"),
        (r#"{"a": "\u123é"}"#, r#""\u123é"}"#, "found an escape that JSON does not have"),
        (r#"{"a": ["b", "c\"d"#, r#""c\"d"#, "found a text without an end"),
        (r#"{"a": 1, "\u0061": 2}"#, r#""\u0061": 2}"#, "`a` appears twice"),
        ("{\"a\": 1,}", "}", "found `}`: expected a field name"),
        ("{\"a\": 1,\n", "", "found the end of the file: expected a field name"),
        ("{", "", "found the end of the file: expected a field name"),
    ] {
        let flaw = event(text, 0..text.len(), Within::File, "an object").unwrap_err();
        assert_eq!(&text[flaw.range.start..], rest);
        assert!(flaw.message.starts_with(message), "{text}: {}", flaw.message);
    }
}

#[test]
fn an_event_that_is_cut_anywhere_is_refused() {
    let text = r#"{"é": [true, -1.5e3, "\u00e9\"\\"], "b": {"c": null}}"#;
    assert_eq!(object(text, 0..text.len(), "an object").unwrap().len(), 2);
    for (end, _) in text.char_indices() {
        let flaw = object(text, 0..end, "an object").unwrap_err();
        assert!(flaw.range.end <= end && flaw.message.starts_with("found "), "{end}: {flaw:?}");
    }
}
