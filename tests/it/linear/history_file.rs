//! Writes a history as a file, and reads it like the program does.

use seaworthy_record::history::{Action, History, Model, Operation, Outcome, Value};
use seaworthy_record::readers::history::parse;
use serde_json::{Value as Json, json};

/// Writes the history as a file and returns what the program reads from it, which must be the same.
pub(crate) fn read_back(history: &History, model: &Model) -> History {
    let file = lines(history);
    let read = parse("history", file.as_bytes(), model).unwrap_or_else(|error| panic!("{error}\n{file}"));
    assert_eq!(read.operations(), history.operations(), "{file}");
    read
}

/// Writes each event on the line of its number. Ends with an unknown outcome are not written; a comment takes
/// their line.
fn lines(history: &History) -> String {
    let events = history.operations().iter().flat_map(|operation| {
        let end = operation.end.map(|end| (end.number, returned(operation)));
        [Some((operation.call.number, called(operation))), end].into_iter().flatten()
    });
    let mut events: Vec<(u64, Json)> = events.collect();
    events.sort_by_key(|(number, _)| *number);
    let mut file = String::new();
    let mut line = 0;
    for (number, event) in events {
        for _ in line + 1..number {
            file.push_str("// unknown outcome\n");
        }
        file.push_str(&format!("{event}\n"));
        line = number;
    }
    file
}

fn called(operation: &Operation) -> Json {
    let value = match &operation.action {
        Action::Get | Action::Delete => Json::Null,
        Action::Put(value) | Action::Append(value) => text(value),
        Action::Cas { expected, new } => json!([text_or_null(expected.as_ref()), text(new)]),
        Action::DeleteIf { expected } => json!([text_or_null(expected.as_ref()), null]),
    };
    let mut event = event(operation, "invoke", operation.call.at.nanos());
    event["key"] = text(&operation.key);
    if value != Json::Null {
        event["value"] = value;
    }
    event
}

fn returned(operation: &Operation) -> Json {
    let at = operation.end.expect("it has returned").at.nanos();
    match &operation.outcome {
        Outcome::Read(value) => {
            let mut event = event(operation, "ok", at);
            event["value"] = text_or_null(value.as_ref());
            event
        }
        Outcome::Done => event(operation, "ok", at),
        Outcome::Mismatch(seen) => {
            let mut event = event(operation, "fail", at);
            event["seen"] = text_or_null(seen.as_ref());
            event
        }
        Outcome::Failed => event(operation, "fail", at),
        Outcome::Unknown => unreachable!("calls with unknown outcomes have no end"),
    }
}

fn event(operation: &Operation, what: &str, time: u64) -> Json {
    json!({ "process": operation.process, "type": what, "op": operation.action.name(), "time": time })
}

fn text(value: &Value) -> Json {
    Json::from(core::str::from_utf8(value.bytes()).expect("drawn values are text"))
}

fn text_or_null(value: Option<&Value>) -> Json {
    value.map_or(Json::Null, text)
}
