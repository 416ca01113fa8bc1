//! Files for ShiViz and Perfetto keep the rules that those programs have for their input. No package has
//! their parsers.

use crate::support::{program, text};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

/// Clients, lost and duplicated messages, messages without latency, and a restart.
const SCENARIO: &str = r#"{ "name": "viewed", "nodes": 3, "workload": { "clients": 2, "operations": 4 },
    "network": { "loss": "10%", "duplicate": "30%",
        "links": [{ "from": [0, 1], "to": [0, 1], "latency": { "constant": "0ms" } }] },
    "steps": [{ "campaign": 0 }, { "sleep": "100ms" }, { "reboot": 0 }, { "sleep": "500ms" }], "end": { "stop": "enough" } }"#;

/// Returns the whole run and a part of it in a format.
fn shown(format: &str) -> [String; 2] {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("viewed_in_{format}.json"));
    std::fs::write(&path, SCENARIO).expect("it can be written");
    [&[][..], &["--from", "90", "--to", "400"]].map(|window| {
        let output = program().arg("show").arg(&path).args(["--format", format]).args(window).output();
        let output = output.expect("the program starts");
        assert!(output.status.success(), "{}", text(&output.stderr));
        text(&output.stdout)
    })
}

#[test]
fn every_arrow_for_perfetto_has_its_own_start_and_end_in_slices_before_it() {
    let nanos = |micros: &Value| {
        let text = micros.to_string();
        let (whole, rest) = text.split_once('.').unwrap_or((&text, ""));
        format!("{whole}{rest:0<3}").parse::<u64>().unwrap()
    };

    for file in shown("chrome") {
        let document: Value = serde_json::from_str(&file).unwrap();
        let mut events: Vec<&Value> = document["traceEvents"].as_array().unwrap().iter().collect();
        events.sort_by_key(|event| nanos(&event["ts"]));

        let mut slice_ends = BTreeMap::new();
        let mut arrows = BTreeMap::<u64, String>::new();
        for event in events {
            let at = nanos(&event["ts"]);
            let track = event["tid"].as_u64();
            match event["ph"].as_str().unwrap() {
                "X" => assert!(
                    slice_ends.insert(track, at + nanos(&event["dur"])) <= Some(at),
                    "overlap: {event}"
                ),
                phase @ ("s" | "f") => {
                    assert!(slice_ends.get(&track) > Some(&at), "outside of a slice: {event}");
                    arrows.entry(event["id"].as_u64().unwrap()).or_default().push_str(phase);
                }
                _ => {}
            }
        }

        assert!(arrows.len() > 10 && file.contains("← client"), "{file}");
        assert_eq!(arrows.iter().find(|(_, ends)| *ends != "sf"), None);
    }
}

#[test]
fn a_log_for_shiviz_begins_with_two_empty_lines_and_has_valid_clocks() {
    type Clock = BTreeMap<String, usize>;
    let pattern = regex::Regex::new(r"(?<event>.*)\n(?<host>\S*) (?<clock>\{.*\})").unwrap();
    for file in shown("shiviz") {
        let log =
            file.strip_prefix("\n\n").expect("an uploaded file names a pattern and a delimiter, or none");
        let mut clocks: BTreeMap<&str, Vec<Clock>> = BTreeMap::new();
        for event in pattern.captures_iter(log) {
            let host = event.name("host").unwrap().as_str();
            let clock: Clock = serde_json::from_str(&event["clock"]).unwrap();
            let mut expected = clocks.get(host).and_then(|own| own.last()).cloned().unwrap_or_default();
            // A clock is the maximum of the host's last one and those of the events that it names, and then a
            // tick.
            let named = clock.iter().filter(|(other, _)| *other != host);
            for (other, count) in named.flat_map(|(other, count)| &clocks[other.as_str()][count - 1]) {
                let known = expected.entry(other.clone()).or_default();
                *known = *count.max(known);
            }
            *expected.entry(host.to_string()).or_default() += 1;
            assert_eq!(clock, expected, "{}", &event[0]);
            clocks.entry(host).or_default().push(clock);
        }
        assert_eq!(2 * clocks.values().map(Vec::len).sum::<usize>(), log.lines().count());
        assert_eq!(clocks.len(), 5);
    }
}
