//! Checks events files, and what the converter concludes from them.

use super::*;
use seaworthy_record::events::coverage::How;
use seaworthy_record::events::{Event, EventError, Events, FORMAT, Header, VERSION};
use seaworthy_record::raft::EventKind;
use seaworthy_record::violation::Property;

/// Reads a file whose first line is the header.
fn read(file: &str) -> Result<Events, EventError> {
    let mut lines = file.lines();
    let header = Header::read(lines.next().expect("there is a header"), 1)?;
    let mut list = Vec::new();
    for (number, line) in (2..).zip(lines) {
        list.push((number, Event::read(line, number, &header)?));
    }
    Ok(Events { header, list })
}

/// Checks a file with the nodes `a`, `b` and `c` that records these kinds of event. A line has the node, the
/// event and its other fields: `a append "index":1`.
fn judged(kinds: &str, lines: &[&str]) -> Result<Judged, EventError> {
    let kinds: Vec<String> = kinds.split(' ').map(|kind| format!("\"{kind}\"")).collect();
    let mut file = format!(
        r#"{{"format":"{FORMAT}","version":{VERSION},"nodes":["a","b","c"],"tells":[{}]}}"#,
        kinds.join(",")
    );
    for (at, line) in lines.iter().enumerate() {
        let mut words = line.splitn(3, ' ');
        let node = words.next();
        let event = words.next();
        let rest = words.next();
        let rest = rest.map(|rest| format!(",{rest}")).unwrap_or_default();
        let node = node.expect("a node");
        let event = event.expect("an event");
        file += &format!("\n{{\"at\":{at},\"node\":\"{node}\",\"event\":\"{event}\"{rest}}}");
    }
    judge(&read(&file)?, ())
}

#[track_caller]
fn holds(kinds: &str, lines: &[&str]) -> Judged {
    let judged = judged(kinds, lines).expect("it can be read");
    assert_eq!(judged.violations, []);
    judged
}

#[track_caller]
fn breaks(kinds: &str, lines: &[&str], property: Property, what: &str) -> Judged {
    let judged = judged(kinds, lines).expect("it can be read");
    let found = judged.violations.iter().find(|violation| violation.property == property);
    let found = found.unwrap_or_else(|| panic!("{property} is not in {:?}", judged.violations));
    assert!(found.what.contains(what), "{}", found.what);
    // The last line causes the violation.
    assert_eq!(judged.event_of(found.record), Some(lines.len() - 1));
    let position = judged.violations.iter().position(|violation| violation == found).expect("it is there");
    assert_eq!(judged.causes[position].line, Some(lines.len() as u64 + 1));
    judged
}

fn how(judged: &Judged, property: Property) -> &How {
    &judged.properties.iter().find(|checked| checked.property == property).expect("it is listed").how
}

const ALL: &str = "boot crash role term vote append truncate persist commit apply snapshot install compact";
const LEADS: [&str; 3] = [
    r#"b role "role":"candidate","term":1"#,
    r#"a vote "term":1,"for":"b""#,
    r#"b role "role":"leader","term":1"#,
];

#[test]
fn a_candidate_votes_for_itself_without_an_event() {
    holds("role vote", &LEADS);
    breaks(
        "role vote",
        &[LEADS[0], LEADS[2]],
        Property::ElectionSafety,
        "with only the vote of node \"b\" (1 of 3 voters)",
    );
    let again = [LEADS[0], LEADS[1], LEADS[2], r#"b vote "term":1,"for":"c""#];
    breaks("role vote", &again, Property::DurableVote, "\"b\" voted for node \"c\" in term 1, but");
}

#[test]
fn leaders_need_no_votes_if_the_file_records_none() {
    let judged = holds("role", &[LEADS[2]]);
    let How::Judged { times: 1, but: Some(but) } = how(&judged, Property::ElectionSafety) else {
        panic!("expected a check with exceptions")
    };
    assert!(but.starts_with("votes are not recorded"));
    assert_eq!(how(&judged, Property::DurableVote), &How::Untold { why: "needs vote".to_string() });
    let two = [LEADS[2], r#"c role "role":"leader","term":1"#];
    let judged = breaks(
        "role",
        &two,
        Property::ElectionSafety,
        "term 1 has two leaders: node \"b\" (since 0.000ms) and node \"c\"",
    );
    assert_eq!(judged.violations[0].cause, None);
}

#[test]
fn applying_alone_is_enough_to_compare_state_machines() {
    let apply = |node: &str, index: u64, command: &str| {
        format!(r#"{node} apply "index":{index},"term":1,"command":"{command}""#)
    };
    let lines = [apply("a", 1, "x"), apply("b", 1, "x"), apply("a", 2, "y"), apply("b", 2, "z")];
    let lines: Vec<&str> = lines.iter().map(String::as_str).collect();
    let judged = holds("apply", &lines[..3]);
    assert!(matches!(how(&judged, Property::StateMachineSafety), How::Judged { times: 3, but: Some(_) }));
    assert!(matches!(how(&judged, Property::LogMatching), How::Untold { .. }));
    breaks("apply", &lines, Property::StateMachineSafety, "\"b\" applied ");
    let gap = [lines[0], &apply("a", 3, "x")];
    breaks("apply", &gap, Property::StateMachineSafety, "\"a\" applied index 3, but index 2 was next");
}

#[test]
fn without_persist_events_entries_in_memory_count_as_durable() {
    let append = r#"append "index":1,"term":1,"command":"x""#;
    let of_b = format!("b {append}");
    let of_a = format!("a {append}");
    let mut lines = vec!["a boot", "b boot", "c boot"];
    lines.extend(LEADS);
    lines.extend([of_b.as_str(), of_a.as_str()]);
    let commit = r#"b commit "index":1"#;
    let without = ALL.replace(" persist", "");
    holds(&without, &[&lines[..], &[commit]].concat());
    let alone = [&lines[..lines.len() - 1], &[commit]].concat();
    breaks(&without, &alone, Property::CommitLegality, "durable only on node \"b\" (1 of 3 voters)");
    breaks(ALL, &[&lines[..], &["b persist", commit]].concat(), Property::CommitLegality, "(1 of 3 voters)");
    holds(ALL, &[&lines[..], &["b persist", "a persist", commit]].concat());
    // Only log entries up to the index are persisted.
    let partly = [&lines[..], &["b persist", r#"a persist "index":0"#, commit]].concat();
    breaks(ALL, &partly, Property::CommitLegality, "(1 of 3 voters)");
}

#[test]
fn only_persisted_state_must_survive_a_crash() {
    let append = |index: u64| format!(r#"a append "index":{index},"term":1,"command":"x""#);
    let boot = |last: u64| format!(r#"a boot "term":1,"last_index":{last},"last_term":1"#);
    let one = append(1);
    let two = append(2);
    let lines = ["a boot", r#"a term "term":1"#, &one, "a persist", &two, "a crash"];
    for found in [1, 2] {
        let judged = holds(ALL, &[&lines[..], &[&boot(found)]].concat());
        assert!(matches!(how(&judged, Property::Durability), How::Judged { but: None, .. }));
    }
    let what = "\"a\" recovered a log up to index 0, but its disk held one up to index 1";
    breaks(ALL, &[&lines[..], &[r#"a boot "term":1,"last_index":0"#]].concat(), Property::Durability, what);
    let what = "\"a\" recovered a log up to index 3";
    breaks(ALL, &[&lines[..], &[&boot(3)]].concat(), Property::Durability, what);
    breaks(
        ALL,
        &[&lines[..], &[r#"a boot "term":0,"last_index":1"#]].concat(),
        Property::Durability,
        "recovered term 0",
    );
    let silent = holds(ALL, &[&lines[..], &["a boot"]].concat());
    let How::Judged { but: Some(but), .. } = how(&silent, Property::Durability) else {
        panic!("expected a check with exceptions")
    };
    assert!(but.starts_with("1 boots do not report"), "{but}");
}

#[test]
fn nodes_may_begin_with_different_snapshots() {
    let append = |node: &str, index: u64, command: &str| {
        format!(r#"{node} append "index":{index},"term":1,"command":"{command}""#)
    };
    let third = append("a", 3, "x");
    let fourth = append("a", 4, "y");
    let other = append("a", 3, "z");
    let fifth = append("b", 5, "v");
    let of_b = append("a", 5, "v");
    let begin = [
        r#"a boot "term":1,"snapshot_index":2,"snapshot_term":1,"last_index":4"#,
        r#"b boot "term":1,"vote":"b","snapshot_index":4,"snapshot_term":1"#,
    ];
    let lines = [&begin[..], &[&third, &fourth, r#"a vote "term":2,"for":"b""#, &fifth, &of_b]].concat();
    holds(ALL, &lines);
    // One log has the same hash wherever it was compacted, and another log has another hash.
    let otherwise = [&begin[..], &[&third, &fourth, r#"a truncate "from":3"#, &other, &fourth]].concat();
    breaks(ALL, &otherwise, Property::LogMatching, "before, but with other entries up to it");
}

#[test]
fn a_durable_state_machine_continues_after_a_restart() {
    let append = |index: u64| format!(r#"append "index":{index},"term":1,"command":"x""#);
    let apply = |index: u64| format!(r#"b apply "index":{index},"term":1,"command":"x""#);
    let lines: Vec<String> = ["b boot", "a boot"]
        .into_iter()
        .chain(LEADS)
        .map(ToString::to_string)
        .chain(
            [1, 2]
                .into_iter()
                .flat_map(|index| [format!("b {}", append(index)), format!("a {}", append(index))]),
        )
        .chain([r#"b commit "index":2"#.to_string(), apply(1), apply(2), "b crash".to_string()])
        .collect();
    let lines: Vec<&str> = lines.iter().map(String::as_str).collect();
    let kinds = ALL.replace(" persist", "");
    let boot = r#"b boot "term":1,"vote":"b","last_index":2,"last_term":1"#;
    let goes_on = format!(r#"{boot},"applied":1"#);
    holds(&kinds, &[&lines[..], &[&goes_on, r#"b commit "index":2"#, &apply(2)]].concat());
    let second = apply(2);
    let anew = [&lines[..], &[boot, r#"b commit "index":2"#, &second]].concat();
    breaks(&kinds, &anew, Property::StateMachineSafety, "\"b\" applied index 2, but index 1 was next");
    let error = judged(&kinds, &[r#"a boot "applied":1"#]).expect_err("it is the first");
    assert_eq!(error.line, 2, "{error}");
    assert!(error.message.starts_with("`applied`"), "{error}");
}

#[test]
fn a_node_that_boots_while_it_runs_has_crashed() {
    let judged = holds("boot role", &["a boot", r#"a role "role":"leader","term":1"#, "a boot"]);
    assert_eq!(judged.reigns.list.len(), 1);
    assert_eq!(judged.reigns.list[0].until.map(|until| until.nanos()), Some(2));
    assert_eq!(judged.records, 8, "two boots, two finds, a role, its term on the disk, and a crash");
}

#[test]
fn a_summary_names_the_first_and_the_last_leaders() {
    let roles: Vec<String> =
        (1..=20).map(|term| format!(r#"a role "role":"leader","term":{term}"#)).collect();
    let lines: Vec<&str> = roles.iter().map(String::as_str).collect();
    let judged = holds("role", &lines);
    let header = Header::new(vec!["a".into()], [EventKind::Role].into()).expect("a node");
    let summary = judged.reigns.summary(&header);
    assert!(summary.starts_with("node \"a\" leads term 1 from 0.000ms to 0.000ms; "), "{summary}");
    assert!(summary.contains("; … 8 more …; node \"a\" leads term 15 from"), "{summary}");
    assert!(summary.ends_with("\"a\" leads term 20 from 0.000ms on"), "{summary}");
}

#[test]
fn the_start_of_the_nodes_alone_checks_nothing() {
    assert!(!holds("append mark", &[]).says_anything());
    assert!(!holds("append mark", &[r#"a mark "text":"x""#]).says_anything());
}

#[test]
fn every_checked_property_names_the_events_that_it_needs() {
    let nothing = holds("mark", &[r#"a mark "text":"x""#]);
    assert!(nothing.properties.iter().all(|checked| matches!(checked.how, How::Untold { .. })));
    assert!(!nothing.says_anything());
    let all: Vec<&str> = EventKind::ALL.iter().map(|kind| kind.name()).collect();
    let everything = holds(&all.join(" "), &["a boot"]);
    assert!(everything.properties.iter().all(|checked| !matches!(checked.how, How::Untold { .. })));
}

/// Nodes `a` and `b` have three entries, of which two are committed and covered by a snapshot of `a`.
const COVERED: [&str; 9] = [
    r#"a append "index":1,"term":1,"command":"x""#,
    r#"a append "index":2,"term":1,"command":"y""#,
    r#"a append "index":3,"term":1,"command":"z""#,
    r#"a commit "index":2"#,
    r#"a apply "index":1,"term":1,"command":"x""#,
    r#"a apply "index":2,"term":1,"command":"y""#,
    r#"b append "index":1,"term":1,"command":"x""#,
    r#"b append "index":2,"term":1,"command":"y""#,
    r#"a snapshot "index":2,"term":1"#,
];

#[test]
fn one_call_may_compact_and_truncate() {
    let kinds = "append truncate commit apply snapshot";
    let with = |range: &'static str| [&COVERED[..], &[range]].concat();
    // The beginning of the log, its end, and all of it.
    let compacted = holds(kinds, &with(r#"a truncate "from":1,"to":2"#));
    assert!(matches!(how(&compacted, Property::NoTruncationBelowCommit), How::Judged { .. }));
    holds(kinds, &with(r#"a truncate "from":3,"to":3"#));
    let what = "\"a\" truncated its log from index 2, but had committed index 2";
    let property = Property::NoTruncationBelowCommit;
    breaks(kinds, &with(r#"a truncate "from":2,"to":3"#), property, what);
    breaks(kinds, &with(r#"a truncate "from":1,"to":3"#), property, "\"a\" truncated its log from index 1");
    let error = judged(kinds, &with(r#"a truncate "from":2,"to":2"#)).expect_err("a hole");
    assert!(error.message.starts_with("`to`: found 2, expected a range at the beginning"), "{error}");
}

#[test]
fn compaction_needs_no_snapshot_events() {
    let lines = [&COVERED[..8], &[r#"a compact "index":2"#]].concat();
    let judged = holds("append truncate commit apply compact", &lines);
    let why = "needs snapshot".to_string();
    assert_eq!(how(&judged, Property::StateOrder), &How::Untold { why });
    let lines = [&COVERED[..8], &[r#"a truncate "from":1,"to":2"#]].concat();
    holds("append truncate commit apply", &lines);
}

#[test]
fn a_node_may_begin_with_a_longer_snapshot_before_the_others_report_their_logs() {
    let append = |index: u64| format!(r#"a append "index":{index},"term":1,"command":"x""#);
    let begin = [
        r#"b boot "term":1,"snapshot_index":4,"snapshot_term":1"#.to_string(),
        r#"a boot "term":1,"snapshot_index":2,"snapshot_term":1"#.to_string(),
    ];
    // `a` receives the entries up to 4 later, and both get the next one.
    let late = [append(3), append(4), append(5), append(5).replacen('a', "b", 1)];
    let lines: Vec<String> = begin.into_iter().chain(late).collect();
    let lines: Vec<&str> = lines.iter().map(String::as_str).collect();
    holds(ALL, &lines);
}

/// Returns a file in which `a` leads a cluster that compacts its logs every 100 entries.
fn long(entries: u64, configurations: bool) -> String {
    let kinds = r#""role","vote","append","commit","apply","snapshot","compact""#;
    let config = if configurations { r#","config""# } else { "" };
    let mut file =
        format!(r#"{{"format":"{FORMAT}","version":1,"nodes":["a","b","c"],"tells":[{kinds}{config}]}}"#);
    let mut line = |node: &str, event: &str, rest: &str| {
        file += &format!("\n{{\"at\":1,\"node\":\"{node}\",\"event\":\"{event}\",{rest}}}");
    };

    line("a", "role", r#""role":"candidate","term":1"#);
    line("b", "vote", r#""term":1,"for":"a""#);
    line("a", "role", r#""role":"leader","term":1"#);

    for index in 1..=entries {
        let entry = format!(r#""index":{index},"term":1,"command":"{}""#, index % 7);
        for node in ["a", "b", "c"] {
            line(node, "append", &entry);
            if configurations {
                line(node, "config", &format!(r#""index":{index},"voters":["a","b","c"]"#));
            }
        }
        for node in ["a", "b", "c"] {
            line(node, "commit", &format!(r#""index":{index}"#));
            line(node, "apply", &entry);
            if index % 100 == 0 && !configurations {
                line(node, "snapshot", &format!(r#""index":{index},"term":1"#));
                line(node, "compact", &format!(r#""index":{index}"#));
            }
        }
    }
    file
}

#[test]
fn events_are_checked_while_they_are_read() {
    let file = long(400, false);
    let events = read(&file).expect("it can be read");
    let at_once = judge(&events, ()).expect("it can be checked");
    let list = events.list.iter().cloned().map(Ok);
    let streamed = judge_while_reading(&events.header, list, (), |_, _| {}).expect("it can be checked");
    assert_eq!(at_once.digest, streamed.digest);
    assert_eq!(at_once.records, streamed.records);
    assert_eq!(streamed.violations.len(), 0);
    assert_eq!(streamed.events, events.list.len() as u64);
}

#[test]
fn a_configuration_in_every_entry_is_checked() {
    let events = read(&long(300, true)).expect("it can be read");
    let judged = judge(&events, ()).expect("it can be checked");
    assert_eq!(judged.violations, []);
    assert!(matches!(how(&judged, Property::ConfigSafety), How::Judged { times: 900.., .. }));
}
