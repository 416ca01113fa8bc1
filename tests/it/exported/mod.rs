//! Simulated runs, written as event files and as Go logs, and read back: a correct run passes, and one false
//! line is found.
//!
//! `SEAWORTHY_EXPORTED_RUNS` sets the number of runs. `cargo xtask tests --size full` checks 10,000.

mod false_line;
mod go_log;

use crate::judge_own_runs::events_of;
use seaworthy_checker::external::{Judged, judge_while_reading};
use seaworthy_record::events::{Event, Events, Header};
use seaworthy_record::readers::events::EventReader;
use seaworthy_record::readers::test_logs;
use seaworthy_record::record::Record;
use seaworthy_runner::Run;
use seaworthy_scenario::Scenario;
use sim_core::{RandomStream, Stamp};

fn runs() -> u64 {
    let runs = std::env::var_os("SEAWORTHY_EXPORTED_RUNS");
    runs.map_or(150, |runs| runs.to_str().and_then(|runs| runs.parse().ok()).expect("a number of runs"))
}

/// Draws a scenario in which links fail and nodes restart, but no disk loses anything.
fn scenario(seed: u64) -> Scenario {
    let mut draw = RandomStream::new(seed, "exported", 0);
    let nodes = if draw.below(2) == 0 { 3 } else { 5 };

    let mut steps = vec![r#"{ "until": { "that": "single_leader", "within": "20s" } }"#.to_string()];
    for step in 0..draw.between(4, 12) {
        let node = draw.below(nodes);
        let other = draw.below(nodes);
        steps.push(match draw.below(8) {
            0 => format!(r#"{{ "isolate": {node} }}"#),
            1 => r#""heal""#.to_string(),
            2 if node != other => format!(r#"{{ "cut": {{ "from": {node}, "to": {other} }} }}"#),
            3 => format!(r#"{{ "shutdown": {node} }}, {{ "sleep": "200ms" }}, {{ "restart": {node} }}"#),
            4 => format!(r#"{{ "partition": [[{node}, {}]] }}"#, (node + 1) % nodes),
            _ => {
                let to: Vec<String> = (0..nodes).map(|node| node.to_string()).collect();
                let to = to.join(", ");
                let count = draw.between(1, 4);
                format!(r#"{{ "propose": {{ "to": [{to}], "command": "c{step}_x", "count": {count} }} }}"#)
            }
        });
        steps.push(format!(r#"{{ "sleep": "{}ms" }}"#, draw.between(20, 700)));
    }

    let pre_vote = draw.below(2) == 0;
    let text = format!(
        r#"{{ "name": "exported", "nodes": {nodes}, "raft": {{ "pre_vote": {pre_vote} }}, "steps": [{}],
            "end": {{ "stop": "the log ends here" }} }}"#,
        steps.join(", ")
    );
    Scenario::parse("exported.json", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 110)))
}

fn records(scenario: &Scenario, seed: u64) -> Vec<(Stamp, Record)> {
    let mut records = Vec::new();
    let outcome =
        Run::unchecked(scenario).seed(seed).observer(&mut records).run().expect("no bug is injected");
    assert_eq!(outcome.violations, [], "seed {seed}");
    records
}

/// Writes events to a file, and checks it as `check-events` does.
fn read_back(header: &Header, events: impl IntoIterator<Item = Event>, seed: u64) -> Judged {
    let mut file = header.to_json().to_string();
    for event in events {
        file += "\n";
        file += &event.to_json(header).to_string();
    }
    let reader = EventReader::new(file.as_bytes()).unwrap_or_else(|error| panic!("seed {seed}: {error}"));
    let header = reader.header().clone();
    judge_while_reading(&header, reader, (), |_, _| {}).unwrap_or_else(|error| panic!("seed {seed}: {error}"))
}

fn plain(events: &Events) -> impl Iterator<Item = Event> {
    events.list.iter().map(|(_, event)| event.clone())
}

/// Expects that the first violation is at a line, of the events file or of the log.
#[track_caller]
fn is_found_at(judged: &Judged, line: u64, of_log: bool, what: &str) {
    let found = judged.causes.first().and_then(|cause| if of_log { cause.log_line } else { cause.line });
    assert_eq!(found, Some(line), "{what}: {:?}", judged.violations);
}

#[test]
#[ignore = "slow"]
fn runs_exported_as_events_pass_and_a_false_line_is_found() {
    let mut passed = 0;
    let mut found = 0;
    for seed in 0..runs() {
        let scenario = scenario(seed);
        let Some(events) = events_of(&scenario, &records(&scenario, seed)) else { continue };
        assert_eq!(read_back(&events.header, plain(&events), seed).violations, [], "seed {seed}");
        passed += 1;
        let mut list: Vec<Event> = plain(&events).collect();
        if let Some((place, what)) = false_line::in_events(&mut list, seed) {
            let judged = read_back(&events.header, list, seed);
            is_found_at(&judged, place as u64 + 2, false, &format!("seed {seed}, {what}"));
            found += 1;
        }
    }
    assert!(passed * 4 > runs() * 3 && found * 4 > passed * 3, "{passed} runs, {found} false lines");
}

#[test]
#[ignore = "slow"]
fn runs_exported_as_go_logs_pass_and_a_false_line_is_found() {
    let mut passed = 0;
    let mut found = 0;
    for seed in 0..runs() {
        let scenario = scenario(seed);
        let Some(mut lines) = go_log::lines(&scenario, &records(&scenario, seed)) else { continue };
        let check = |lines: &[String]| {
            let imported = test_logs::read(lines.join("\n").as_bytes(), "go.log", None);
            let imported = imported.unwrap_or_else(|error| panic!("seed {seed}: {error}"));
            assert_eq!(imported.examples, [], "seed {seed}");
            read_back(&imported.events.header, plain(&imported.events), seed)
        };
        assert_eq!(check(&lines).violations, [], "seed {seed}");
        passed += 1;
        if let Some((place, what)) = false_line::in_log(&mut lines, seed) {
            is_found_at(&check(&lines), place as u64 + 1, true, &format!("seed {seed}, {what}"));
            found += 1;
        }
    }
    assert!(passed * 4 > runs() * 3 && found * 4 > passed * 3, "{passed} runs, {found} false lines");
}
