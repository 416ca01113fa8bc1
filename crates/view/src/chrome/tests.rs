//! Tests of the trace events.

use super::*;
use crate::tests::trace::{Trace, heartbeat};

fn events(trace: &Trace, window: Option<&RangeInclusive<u64>>) -> Vec<Value> {
    let text = chrome(trace.nodes, &trace.lines, window);
    let document: Value = serde_json::from_str(&text).expect("it is JSON");
    document["traceEvents"].as_array().expect("a list of events").clone()
}

#[test]
fn roles_are_slices_and_messages_have_two_ends() {
    let mut trace = Trace::elected();
    trace.note(1, Note::Commit { index: 1 }).at(300_000).mark("crash 1").crash(1, 0).at(400_000).mark("over");
    let events = events(&trace, None);
    let of = |phase: &'static str| events.iter().filter(move |event| event["ph"] == phase);
    let slices = |node: u64| -> Vec<(String, u64, u64)> {
        let long = of("X").filter(|event| event["tid"] == node && event["args"]["term"].is_u64());
        let number = |event: &Value, field: &str| event[field].as_u64().expect("a number");
        long.map(|event| {
            (event["name"].as_str().expect("a name").to_string(), number(event, "ts"), number(event, "dur"))
        })
        .collect()
    };
    let expected = [
        ("follower in term 0", 0, 150_000),
        ("follower in term 1", 150_000, 0),
        ("candidate in term 1", 150_000, 2_000),
        ("leader in term 1", 152_000, 148_000),
        ("down in term 1", 300_000, 100_000),
    ];
    assert_eq!(slices(1), expected.map(|(name, since, long)| (name.to_string(), since, long)));
    let ids = |phase| of(phase).map(|event| event["id"].as_u64()).collect::<Vec<_>>();
    assert_eq!(ids("s").len(), 4);
    assert!(ids("f").iter().all(|id| ids("s").contains(id)) && ids("f").len() == 4);
    assert_eq!(of("C").map(|event| &event["args"]["index"]).collect::<Vec<_>>(), [1]);
    assert_eq!(of("i").map(|event| &event["name"]).collect::<Vec<_>>(), ["crash 1", "over"]);
}

#[test]
fn a_window_begins_with_what_its_nodes_are() {
    let mut trace = Trace::elected();
    let first = trace.lines.len() as u64 + 1;
    trace.at(300_000).mark("in").crash(1, 0).at(400_000).mark("out");
    let events = events(&trace, Some(&(first..=first + 1)));
    let slices: Vec<(&Value, &Value, &Value)> = events
        .iter()
        .filter(|event| event["args"]["term"].is_u64())
        .map(|event| (&event["tid"], &event["name"], &event["ts"]))
        .collect();
    let expected = [
        (1, "leader in term 1"),
        (0, "follower in term 1"),
        (1, "down in term 1"),
        (2, "follower in term 1"),
    ];
    let expected = expected.map(|(node, name)| (json!(node), json!(name), json!(300_000)));
    assert_eq!(slices, expected.iter().map(|(node, name, at)| (node, name, at)).collect::<Vec<_>>());
    let steps = events.iter().filter(|event| event["ph"] == "i").map(|event| &event["name"]);
    assert_eq!(steps.collect::<Vec<_>>(), ["in"]);
}

#[test]
fn every_arrow_attaches_to_the_slice_of_its_message() {
    let mut trace = Trace::elected();
    // Two answers arrive at the same instant, and one a nanosecond later.
    let sent =
        [trace.send(1, 0, heartbeat(1)), trace.send(1, 2, heartbeat(1)), trace.send(0, 1, heartbeat(1))];
    trace.at(400_000).deliver(sent[2], heartbeat(1));
    let answer = trace.send(1, 2, heartbeat(1));
    trace.lines.push((
        Stamp { number: trace.lines.len() as u64 + 1, at: VirtualTime::from_nanos(400_000_001) },
        Record::Delivered { id: answer, facts: heartbeat(1) },
    ));

    let events = events(&trace, None);
    let nanos = |value: &Value| {
        let text = value.to_string();
        let (whole, rest) = text.split_once('.').unwrap_or((&text, ""));
        format!("{whole}{rest:0<3}").parse::<u64>().expect("a number")
    };
    let slices: Vec<&Value> = events.iter().filter(|event| event["args"]["records"].is_array()).collect();
    let ends = events.iter().filter(|event| event["ph"] == "s" || event["ph"] == "f");

    let mut arrows = 0;
    for end in ends {
        let at = nanos(&end["ts"]);
        let encloses = |slice: &&&Value| {
            let begin = nanos(&slice["ts"]);
            slice["tid"] == end["tid"] && begin <= at && at < begin + nanos(&slice["dur"])
        };
        let around: Vec<&&Value> = slices.iter().filter(encloses).collect();
        assert_eq!(around.len(), 1, "{end}");

        let position = |record: &Value| {
            usize::try_from(record.as_u64().expect("a number")).expect("a place in the list") - 1
        };
        let records = around[0]["args"]["records"].as_array().expect("a list");
        // The id of an arrow is the record that delivers the message.
        let Record::Delivered { id, .. } = &trace.lines[position(&end["id"])].1 else { panic!("{end}") };
        let is_its = |record: &Value| match &trace.lines[position(record)].1 {
            Record::Sent { id: sent, .. } => end["ph"] == "s" && *sent == id.original(),
            _ => end["ph"] == "f" && record == &end["id"],
        };
        assert!(records.iter().any(is_its), "{end} in {}", around[0]);
        arrows += 1;
    }
    assert_eq!(arrows, 8 + 4);
}

#[test]
fn a_text_stays_a_text() {
    let mut trace = Trace::new(1);
    let hostile = "\"}],\"traceEvents\":[{\"ph\":\"i\"}\n</script>\u{0}";
    trace.boot_all().mark(hostile).panic(0, hostile);
    let events = events(&trace, None);
    let steps: Vec<&Value> =
        events.iter().filter(|event| event["ph"] == "i").map(|event| &event["name"]).collect();
    assert_eq!(steps, [hostile]);
}
