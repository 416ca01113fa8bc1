//! What the page's script is given, held against the run that it is of.

use super::data::Data;
use super::values::number;
use super::{About, page, state};
use crate::records::Records;
use crate::tests::trace::{Trace, append, heartbeat, isolate};
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_record::record::{Record, Role};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::Limits;
use seaworthy_scenario::Scenario;
use serde_json::Value;
use sim_core::{DropReason, Fault, MessageId, ProcessId, Stamp, VirtualTime};
use std::collections::{BTreeMap, BTreeSet};

fn text(nodes: u16, lines: &[(Stamp, Record)], about: &About) -> String {
    let mut written = Vec::new();
    page(nodes, lines, about, &mut written).expect("memory takes everything");
    String::from_utf8(written).expect("it is text")
}

/// The data in a page, as its script reads it.
fn data(text: &str) -> Value {
    let begin = r#"<script type="application/json" id="run">"#;
    let (_, rest) = text.split_once(begin).expect("there is data");
    let (data, _) = rest.split_once("</script>").expect("it ends");
    serde_json::from_str(data).expect("it is JSON")
}

fn numbers(value: &Value) -> Vec<i64> {
    value.as_array().expect("a list").iter().map(|number| number.as_i64().expect("whole")).collect()
}

#[test]
fn a_page_asks_for_nothing_and_holds_everything() {
    let trace = Trace::elected();
    let violation = Violation {
        property: Property::ElectionSafety,
        record: 9,
        at: VirtualTime::ZERO,
        node: Some(ProcessId(1)),
        what: "two <b>leaders</b>".to_string(),
        cause: None,
        step: None,
        facts: None,
    };
    let name = "a</script><script>alert(1)</script> & \"b\"".to_string();
    let about = About { name: name.clone(), violations: vec![violation], ..About::default() };
    let text = text(3, &trace.lines, &about);
    assert!(text.contains("default-src 'none'") && !text.contains("{{"));
    assert_eq!(text.matches("<script").count(), 2, "the data and the script");
    assert_eq!(text.matches("</script").count(), 2);
    let asks = ["http:", "https:", "src=", "@import", "url(http", "fetch(", "XMLHttp", "innerHTML", "eval("];
    let there: Vec<&str> = asks.into_iter().filter(|ask| text.contains(ask)).collect();
    // What names a language of pictures is no address that anybody goes to.
    assert_eq!(there, ["http:"]);
    assert_eq!(text.matches("http:").count(), text.matches("http://www.w3.org/2000/svg").count());
    let data = data(&text);
    assert_eq!(data["name"], name);
    assert_eq!(data["violations"][0]["what"], "two <b>leaders</b>");
    assert_eq!(numbers(&data["records"]).len(), 4 * trace.lines.len());
    assert_eq!(text, self::text(3, &trace.lines, &about), "the same run, the same page");
}

#[test]
fn every_message_and_every_copy_has_its_two_ends() {
    let mut trace = Trace::new(3);
    trace.boot_all();
    let beat = trace.send(0, 1, heartbeat(1));
    let lost = trace.send(0, 2, append(1, 0, 1));
    trace.lose(lost, DropReason::Loss).deliver(beat, heartbeat(1));
    let sent = trace.lines.len();
    trace.send(1, 2, append(1, 0, 1));
    // In traces of other programs, duplicates may share a name.
    for _ in 0..2 {
        trace.deliver(MessageId { copy: 1, ..beat }, heartbeat(1));
    }

    let data = data(&text(3, &trace.lines, &About::default()));
    let index = |what: fn(&Record) -> bool, nth: usize| {
        let indexes = trace.lines.iter().enumerate().filter(|(_, (_, record))| what(record));
        i64::try_from(indexes.map(|(index, _)| index).nth(nth).expect("it is there")).expect("it is small")
    };
    let sending = |nth| index(|record| matches!(record, Record::Sent { .. }), nth);
    let delivery = |nth| index(|record| matches!(record, Record::Delivered { .. }), nth);
    let drop = index(|record| matches!(record, Record::Dropped { .. }), 0);

    let messages = numbers(&data["messages"]);
    let rows: Vec<&[i64]> = messages.chunks(8).map(|row| &row[..7]).collect();
    let kind = rows[0][2];
    let expected: [[i64; 7]; 5] = [
        [0, 1, kind, sending(0), delivery(0), 1, 1 | 4],
        [0, 2, kind, sending(1), drop, 2, 0],
        [1, 2, kind, i64::try_from(sent).expect("it is small"), -1, 0, 0],
        [0, 1, kind, sending(0), delivery(1), 1, 1 | 4],
        [0, 1, kind, sending(0), delivery(2), 1, 1 | 4],
    ];
    assert_eq!(rows, expected.iter().map(|row| &row[..]).collect::<Vec<_>>());
}

#[test]
fn bands_last_from_what_cuts_to_what_heals() {
    let mut trace = Trace::new(4);
    let groups = vec![vec![ProcessId(0)], vec![ProcessId(1), ProcessId(2)]];
    let partition = || Fault::Partition { groups: groups.clone(), in_flight: sim_core::InFlight::Drop };
    trace.boot_all();
    let first = i64::try_from(trace.lines.len()).expect("it is small");
    trace.fault(isolate(3)).fault(partition()).fault(partition());
    trace.fault(Fault::Reconnect { process: ProcessId(3) }).fault(Fault::Heal).fault(isolate(0));
    let data = data(&text(4, &trace.lines, &About::default()));
    let bands = numbers(&data["bands"]);
    let shown: Vec<(i64, i64, &str)> = bands
        .chunks(5)
        .map(|row| {
            let text = data["texts"][usize::try_from(row[2]).expect("a place")].as_str().expect("a text");
            (row[0] - first, if row[1] < 0 { -1 } else { row[1] - first }, text)
        })
        .collect();
    let cut = shown[1].2;
    assert!(cut.starts_with("partition node 0 | nodes 1"), "{cut}");
    assert_eq!(shown, [(0, 3, "isolate node 3"), (1, 2, cut), (2, 4, cut), (5, -1, "isolate node 0")]);
}

/// A log as the script has it.
#[derive(Default, Clone)]
struct Log {
    base: i64,
    entries: Vec<(i64, i64)>,
}

/// Does what `nodes.js` does, and holds every node against the mirror after every record.
fn follows(nodes: u16, lines: &[(Stamp, Record)], about: &About) -> usize {
    let data =
        serde_json::to_value(Data::of(Records::whole(nodes, lines), about)).expect("it can be written");
    let texts: BTreeMap<String, i64> = (0..)
        .zip(data["texts"].as_array().expect("a list"))
        .map(|(index, text)| (text.as_str().expect("a text").to_string(), index))
        .collect();
    let messages = numbers(&data["messages"]);
    let ends: BTreeSet<i64> = messages.chunks(8).flat_map(|message| [message[3], message[4]]).collect();
    for (index, record) in (0..).zip(numbers(&data["records"]).chunks(4)) {
        assert!(record[3] >= 0 || ends.contains(&index), "record {index} has no words");
    }

    let changes = numbers(&data["changes"]);
    let mut cluster_state = ClusterState::new(nodes);
    for (node, disk) in &about.disks {
        cluster_state.begin_with(*node, disk.clone());
    }
    let mut words = Records::whole(nodes, lines).words(true, false);
    let mut fields = vec![[-1_i64; 17]; usize::from(nodes)];
    let mut logs = vec![[Log::default(), Log::default()]; usize::from(nodes)];
    let mut at = 0;
    let mut compared = 0;

    for (index, (stamp, record)) in (0..).zip(lines) {
        words.learn(record);
        cluster_state.apply(*stamp, record);
        while changes.get(at).is_some_and(|record| *record <= index) {
            let node = usize::try_from(changes[at + 1]).expect("a node");
            match usize::try_from(changes[at + 2]).expect("a field") {
                field @ 0..17 => {
                    fields[node][field] = changes[at + 3];
                    at += 4;
                }
                which => {
                    let log = &mut logs[node][which - 17];
                    let [base, staying, coming] = [changes[at + 3], changes[at + 4], changes[at + 5]];
                    let size = |count: i64| usize::try_from(count).expect("a count");
                    let going = if staying > 0 { size(base - log.base) } else { log.entries.len() };
                    log.entries.drain(..going);
                    log.entries.truncate(size(staying));
                    log.base = base;
                    let entries = changes[at + 6..at + 6 + 2 * size(coming)].chunks(2);
                    log.entries.extend(entries.map(|entry| (entry[0], entry[1])));
                    at += 6 + 2 * size(coming);
                }
            }
        }

        let Some(node) = record.process().filter(|node| node.0 < nodes) else { continue };
        let state = &cluster_state.nodes[node.index()];
        let fields = &fields[node.index()];
        let vote = |vote: Option<ProcessId>| vote.map_or(-1, |vote| i64::from(vote.0));
        let wanted = [
            if state.role == Role::Follower && state.members.learners.contains(&node) {
                4
            } else {
                state.role as i64
            },
            number(state.term),
            vote(state.vote),
            number(state.commit),
            number(state.applied),
            state.snapshot.as_ref().map_or(0, |facts| number(facts.index)),
        ];
        assert_eq!(fields[2..8], wanted, "{node} at {}", stamp.number);
        assert_eq!(fields[12], number(state.durable.term));
        assert_eq!(fields[13], vote(state.durable.vote));
        assert_eq!(fields[0] == 1, state.up && !state.paused && state.life > 0, "{node} at {}", stamp.number);

        for (log, expected) in logs[node.index()].iter().zip([&state.log, &state.durable.log]) {
            let terms: Vec<i64> = log.entries.iter().map(|entry| entry.0).collect();
            let wanted: Vec<i64> = expected.cells().map(|cell| number(cell.term)).collect();
            assert_eq!(log.base, number(expected.base()), "{node} at {}", stamp.number);
            assert_eq!(terms, wanted, "{node} at {}", stamp.number);
            let last = expected.get(expected.last_index()).map(|cell| texts[&words.command(cell.command)]);
            assert_eq!(log.entries.last().map(|entry| entry.1), last, "{node} at {}", stamp.number);
            compared += log.entries.len();
        }
    }
    compared
}

#[test]
#[ignore = "slow"]
fn the_script_folds_every_record_to_the_checked_state() {
    let scenarios = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios");
    let mut compared = 0;
    for folder in ["etcd", "found", "mit"] {
        let files = std::fs::read_dir(format!("{scenarios}/{folder}")).expect("the folder is there");
        for file in files.map(|entry| entry.expect("it can be read").path()) {
            let scenario = Scenario::read(&file).expect("it is a scenario");
            let mut lines = Vec::new();
            let run = seaworthy_runner::Run::new(&scenario)
                .seed(1)
                .limits(Limits::default())
                .observer(&mut lines)
                .run();
            run.expect("it names no injected bug");
            let disks = seaworthy_runner::build::disks::beginnings(&scenario).collect();
            compared += follows(scenario.nodes, &lines, &About { disks, ..About::default() });
        }
    }
    assert!(compared > 100_000, "only {compared} entries were compared");
}

#[test]
fn a_state_is_that_after_the_record_and_of_the_nodes_alone() {
    let trace = Trace::elected();
    let last = trace.lines.len() as u64;
    let whole = state(3, &trace.lines, &[], u64::MAX);
    assert_eq!(whole["record"], last);
    assert_eq!(whole["nodes"].as_array().map(Vec::len), Some(3));
    let roles = |state: &Value| -> Vec<String> {
        state["nodes"].as_array().expect("a list").iter().map(|node| node["role"].to_string()).collect()
    };
    assert_eq!(roles(&whole), [r#""follower""#, r#""leader""#, r#""follower""#]);
    let before = state(3, &trace.lines, &[], 1);
    assert_eq!(before["record"].as_u64(), Some(1));
    assert_eq!(before["nodes"][1]["life"].as_u64(), Some(0));
    let none = state(3, &trace.lines, &[], 0);
    assert_eq!(none["record"], Value::Null);
    assert_eq!(none["nodes"][0]["up"], Value::Bool(false));
}

#[test]
fn escaped_text_ends_no_attribute() {
    assert_eq!(super::escaped("<'&\">"), "&lt;&#x27;&amp;&quot;&gt;");
}
