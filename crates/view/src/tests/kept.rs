//! Views of the last part of a run, compared with views of the whole run.

use super::trace::{Trace, isolate};
use super::{TableOptions, heading, options};
use crate::{About, Detail, Keeper, Kept, Records, state, state_of};
use seaworthy_record::record::{Hash64, Note, Record};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::Limits;
use seaworthy_scenario::Scenario;
use sim_core::{ProcessId, Stamp, VirtualTime};

/// A run with clients, snapshots and a partition that lasts until its end.
fn run() -> Vec<(Stamp, Record)> {
    let text = r#"{ "name": "long", "nodes": 3, "raft": { "snapshot_after": 20 },
        "workload": { "clients": 2, "operations": 120, "keys": 2 },
        "steps": [{ "sleep": "1s" }, { "isolate": 2 }, { "sleep": "1s" }], "end": { "stop": "it is long enough" } }"#;
    let scenario = Scenario::parse("long", text).unwrap_or_else(|error| panic!("{error:?}"));
    let mut lines = Vec::new();
    seaworthy_runner::Run::new(&scenario)
        .seed(1)
        .limits(Limits::default())
        .observer(&mut lines)
        .run()
        .expect("no bug is named");
    lines
}

fn kept(keeper: Keeper, lines: &[(Stamp, Record)]) -> Kept {
    let mut keeper = keeper;
    for (stamp, record) in lines {
        keeper.push(*stamp, record.clone());
    }
    keeper.finish()
}

/// The rows of a table, without its heading.
fn rows(records: Records<'_>, options: &TableOptions) -> String {
    let drawn = records.table(&heading(), options);
    drawn[drawn.find('┌').expect("a border")..].to_string()
}

#[test]
fn the_last_records_look_the_same_without_the_first_ones() {
    let lines = run();
    let count = lines.len() as u64;
    let kept = kept(Keeper::new(3, &[], lines.len() / 3), &lines);
    assert_eq!(kept.lines.len(), lines.len() / 3);
    assert_eq!(kept.lines.last(), lines.last());
    let dropped = kept.past.last().number;
    assert_eq!(kept.left_out(), Some(format!("records 1 to {dropped} are left out")));
    let whole = Records::whole(3, &lines);
    let window = count - 400..=count;
    for detail in [Detail::Folded, Detail::Full] {
        let options = TableOptions { detail, window: Some(window.clone()), ..options(150) };
        assert_eq!(rows(kept.records(), &options), rows(whole, &options));
    }
    assert_eq!(kept.records().mermaid(Some(&window), None), whole.mermaid(Some(&window), None));
    let about = About { window: Some(window), ..About::default() };
    assert_eq!(kept.records().svg(&about), whole.svg(&about));
    assert_eq!(state_of(&kept.past.nodes().0, Some(kept.past.last())), state(3, &lines, &[], dropped));
    let heading = kept.records().table(&heading(), &options(150));
    assert!(heading.contains(&format!("records 1 to {dropped} are left out")), "{heading}");
    let mut page = Vec::new();
    kept.records().page(&About::default(), &mut page).expect("memory takes everything");
    let page = String::from_utf8(page).expect("it is text");
    assert!(page.contains(&format!("\"first\":{}", dropped + 1)) && page.contains("isolate node 2"));
}

#[test]
fn the_records_around_a_window_are_kept_in_a_long_run() {
    let lines = run();
    let most = lines.len() / 4;
    for first in [1, lines.len() as u64 / 2, lines.len() as u64] {
        let kept = kept(Keeper::new(3, &[], most).around(first..=first + 10), &lines);
        let numbers: Vec<u64> = kept.lines.iter().map(|(stamp, _)| stamp.number).collect();
        assert!(numbers.contains(&first) && numbers.len() == most, "{first}: {:?}", kept.left_out());
        assert!(numbers.windows(2).all(|pair| pair[0] + 1 == pair[1]));
        assert_eq!(kept.past.last().number + 1, numbers[0]);
    }
    let all = kept(Keeper::new(3, &[], lines.len()), &lines);
    assert_eq!(all.lines.len(), lines.len());
    assert_eq!(all.left_out(), None);
    let since = kept(Keeper::new(3, &[], lines.len()).since(100), &lines);
    assert_eq!(since.lines[0].0.number, 100);
    assert_eq!(since.lines.len(), lines.len() - 99);
}

#[test]
#[ignore = "slow"]
fn commands_of_old_entries_keep_their_text() {
    let mut trace = Trace::elected();
    let command = Hash64::of_command(b"first");
    trace.note(1, Note::Proposed { command, text: "first".into() });
    trace.note(1, Note::Append { index: 1, term: 1, command });
    for step in 0_u64..200_001 {
        trace.note(1, Note::Proposed { command: Hash64(step + 1), text: step.to_string().into() });
    }
    trace.fault(isolate(2)).note(
        1,
        Note::Apply {
            index: 1,
            term: 1,
            command,
            effect: seaworthy_record::record::Effect::Carried,
            state: Hash64(0),
        },
    );
    let kept = kept(Keeper::new(3, &[], 2), &trace.lines);
    let drawn = kept.records().table(&heading(), &options(120));
    assert!(drawn.contains("applies index 1 (term 1): \"first\""), "{drawn}");
    assert!(kept.past.commands().count() < 200_001, "commands that no log holds are forgotten");
}

#[test]
fn a_violation_is_announced_in_red_even_if_it_was_expected() {
    let trace = Trace::elected();
    let violation = Violation {
        property: Property::ElectionSafety,
        record: trace.lines.len() as u64,
        at: VirtualTime::ZERO,
        node: Some(ProcessId(1)),
        what: "two leaders".to_string(),
        cause: None,
        step: None,
        facts: None,
    };
    let verdict = "BUG FOUND: violates election_safety, as expected".to_string();
    let about = About { verdict, violations: vec![violation], ..About::default() };
    let drawn = Records::whole(3, &trace.lines).svg(&about);
    assert!(drawn.contains("class=\"head wrong\"") && drawn.contains("two leaders"), "{drawn}");
}
