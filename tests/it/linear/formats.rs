//! Writes random histories in every supported format, and reads them back.

use super::random::{DrawnHistory, Shape, draw};
use seaworthy_record::history::{Action, History, Model, Operation, Outcome, Value};
use seaworthy_record::readers::history::parse;
use serde_json::{Value as Json, json};
use sim_core::RandomStream;

/// How a history is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    /// A JSON array on one line.
    Array,
    /// A JSON array on many lines.
    Pretty,
    /// Maps in EDN, with keywords.
    Edn,
    /// A vector of maps in EDN with strings as names, and keys inside the values.
    Keyed,
    /// The columns of `history.txt`, with keys inside the values.
    Columns,
}

const FORMATS: [Format; 5] = [Format::Array, Format::Pretty, Format::Edn, Format::Keyed, Format::Columns];

fn history(stream: &mut RandomStream, format: Format) -> DrawnHistory {
    let shape = Shape {
        clients: stream.index(4) + 1,
        operations: stream.index(12) + 1,
        keys: stream.between(1, 3),
        unique: stream.coin(),
        weights: if format == Format::Columns { [3, 2, 2, 0, 0] } else { [3, 2, 2, 1, 1] },
        lost: 100,
        failed: 100,
        lies: 100,
        initial: None,
    };
    draw(&shape, stream)
}

/// Returns each event in its order, with its type, value, and what a failed cas saw.
fn events(history: &History) -> Vec<(&Operation, &'static str, Json, Option<Json>)> {
    let text =
        |value: &Value| Json::from(core::str::from_utf8(value.bytes()).expect("drawn values are text"));
    let maybe = |value: &Option<Value>| value.as_ref().map_or(Json::Null, text);
    let mut events = Vec::new();
    for operation in history.operations() {
        let asked = match &operation.action {
            Action::Get | Action::Delete => Json::Null,
            Action::Put(new) | Action::Append(new) => text(new),
            Action::Cas { expected, new } => json!([maybe(expected), text(new)]),
            Action::DeleteIf { expected } => json!([maybe(expected), null]),
        };
        events.push((operation.call.number, (operation, "invoke", asked.clone(), None)));
        let Some(end) = operation.end else { continue };
        let event = match &operation.outcome {
            Outcome::Read(read) => (operation, "ok", maybe(read), None),
            Outcome::Done => (operation, "ok", asked, None),
            Outcome::Mismatch(seen) => (operation, "fail", asked, Some(maybe(seen))),
            Outcome::Failed | Outcome::Unknown => (operation, "fail", asked, None),
        };
        events.push((end.number, event));
    }
    events.sort_by_key(|(number, _)| *number);
    events.into_iter().map(|(_, event)| event).collect()
}

/// Writes a value as Clojure does.
fn edn(value: &Json) -> String {
    match value {
        Json::Null => "nil".to_string(),
        Json::Array(items) => format!("[{}]", items.iter().map(edn).collect::<Vec<_>>().join(" ")),
        other => other.to_string(),
    }
}

pub(super) fn written(history: &History, format: Format) -> String {
    let mut rows = Vec::new();
    for (operation, kind, value, seen) in events(history) {
        let Operation { process, action, .. } = operation;
        let key: u64 = String::from_utf8_lossy(operation.key.bytes()).parse().expect("a number");
        let f = action.name();
        let inside = json!([key, value]);
        let saw = |name: &str| seen.as_ref().map(|seen| format!(" {name} {}", edn(seen))).unwrap_or_default();
        rows.push(match format {
            Format::Array | Format::Pretty => {
                let mut event = json!({
                    "process": process, "type": kind, "f": f, "key": key, "value": value, "ms": 1.5
                });
                if let Some(seen) = seen {
                    event["seen"] = seen;
                }
                event.to_string()
            }
            Format::Edn => {
                let value = edn(&value);
                let seen = saw(":seen");
                format!("{{:type :{kind}, :f :{f}, :key {key}, :value {value}, :process {process}{seen}}}")
            }
            Format::Keyed => {
                let value = edn(&inside);
                let seen = saw("\"seen\"");
                format!("{{\"type\" \"{kind}\" \"f\" :{f} \"value\" {value} \"process\" {process}{seen}}}")
            }
            Format::Columns => format!("{process}\t:{kind}\t:{f}\t{}", edn(&inside)),
        });
    }

    match format {
        Format::Array => format!("[{}]", rows.join(", ")),
        Format::Pretty => {
            let events: Json = serde_json::from_str(&format!("[{}]", rows.join(","))).expect("it is JSON");
            serde_json::to_string_pretty(&events).expect("it is JSON")
        }
        Format::Keyed => format!("[{}]", rows.join("\n ")),
        Format::Edn | Format::Columns => rows.join("\n"),
    }
}

/// Returns the operations, with the positions of their events instead of the numbers.
fn operations(history: &History, format: Format) -> Vec<(u64, Value, Action, Outcome, usize, usize)> {
    let numbers = |operation: &Operation| [Some(operation.call.number), operation.end.map(|end| end.number)];
    let mut order: Vec<u64> = history.operations().iter().flat_map(numbers).flatten().collect();
    order.sort_unstable();
    let rank = |number: u64| order.binary_search(&number).expect("it is in the list");
    let one = |operation: &Operation| {
        let Operation { process, key, action, call, end, outcome } = operation.clone();
        let outcome = match outcome {
            // The columns do not say what a cas saw.
            Outcome::Mismatch(_) if format == Format::Columns => Outcome::Failed,
            outcome => outcome,
        };
        (process, key, action, outcome, rank(call.number), end.map_or(usize::MAX, |end| rank(end.number)))
    };
    history.operations().iter().map(one).collect()
}

#[test]
#[ignore = "slow"]
fn histories_are_read_back_from_every_format() {
    for index in 0..2_000 {
        let mut stream = RandomStream::new(7, "formats", index);
        for format in FORMATS {
            let drawn = history(&mut stream, format);
            let text = written(&drawn.history, format);
            let read = parse("history", text.as_bytes(), &Model::kv());
            let read = read.unwrap_or_else(|error| panic!("{index} {format:?}: {error}\n{text}"));
            assert_eq!(
                operations(&read, format),
                operations(&drawn.history, format),
                "{index} {format:?}:\n{text}"
            );
        }
    }
}

/// Valid and invalid parts of files that are hard to parse.
const PIECES: [&str; 40] = [
    "{",
    "}",
    "[",
    "]",
    "(",
    ")",
    "\"",
    "\\",
    ":",
    ",",
    ";",
    "#",
    "#_",
    "##",
    "#{",
    "^",
    "'",
    "@",
    "//",
    "\n",
    "\r",
    "\t",
    " ",
    "\0",
    "é",
    "\u{feff}",
    "nil",
    "null",
    "0",
    "-1",
    "1.5",
    "18446744073709551616",
    ":process",
    "\"process\"",
    ":invoke",
    ":ok",
    ":f",
    "\\u12",
    "\\ud800",
    "jepsen.util",
];

#[test]
#[ignore = "slow"]
fn damaged_files_never_panic() {
    let mut valid = 0;
    for index in 0..4_000 {
        let mut stream = RandomStream::new(7, "damaged", index);
        let format = *stream.pick(&FORMATS);
        let mut text = match stream.below(4) {
            0 => String::new(),
            _ => written(&history(&mut stream, format).history, format),
        };
        for _ in 0..*stream.pick(&[1, 2, 12]) {
            let place = stream.index(text.len() + 1);
            let start = (0..=place).rev().find(|at| text.is_char_boundary(*at)).expect("0 is a boundary");
            let end = (start + stream.index(3)..).find(|at| text.is_char_boundary(*at) || *at >= text.len());
            let end = end.expect("a text ends").min(text.len());
            text.replace_range(start..end, PIECES[stream.index(PIECES.len())]);
        }
        for model in [Model::kv(), Model::register()] {
            match parse("history", text.as_bytes(), &model) {
                Ok(history) => valid += usize::from(!history.operations().is_empty()),
                Err(error) => {
                    assert!(error.line() > 0 && error.render(false, 80).contains("error"), "{text}")
                }
            }
        }
    }
    assert!(valid > 100, "{valid} damaged files were still valid");
}
