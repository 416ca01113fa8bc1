//! Converts the stored traces, and checks their records again.

use crate::program::{assert_same, directory, printed, read};
use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::{MessageFacts, Note};
use seaworthy_record::violation::Violation;
use serde_json::{Value, json};
use sim_core::Observer;
use sim_core::record::{FaultKind, MarkKind};
use sim_core::trace::Trace;

/// The second file has lines of many traces, one for each kind of record.
#[test]
fn traces_are_read_and_written_the_same() {
    let directory = directory("converted_traces");
    for name in ["traces/failed_step_v7.ndjson", "traces/every_record_v7.ndjson"] {
        let trace = printed(&format!("seaworthy show {name} --format json"), &directory, 0);
        let trace: Value = serde_json::from_str(&trace).expect("it prints JSON");
        let records = trace["records"].as_array().expect("a list of records");
        let end = trace.get("end").filter(|end| !end.is_null()).map(|end| json!({ "end": end }));
        let new: Vec<&Value> = [&trace["header"]].into_iter().chain(records).chain(&end).collect();

        let old = read(name);
        assert_eq!(new.len(), old.lines().count(), "{name}");
        for (old, new) in old.lines().zip(new) {
            assert_same(old, new);
        }
    }
}

/// The trace with waivers is left to the table, because its waivers are not among its records.
#[test]
fn the_oracles_find_in_a_trace_what_its_footer_says() {
    for (name, count) in [("traces/passed_v14.ndjson", 0), ("traces/failed_v14.ndjson", 1)] {
        let text = read(name);
        let trace = Trace::<MessageFacts, Note>::parse(&text).expect("it is a trace");
        let mut judge = Judge::new(trace.header.processes);
        for (stamp, record) in &trace.lines {
            judge.observe(*stamp, record);
        }

        let footer = text.lines().last().expect("it has a footer");
        let footer: Value = serde_json::from_str(footer).expect("a line is JSON");
        let written: Vec<Violation> = serde_json::from_value(footer["end"]["about"]["violations"].clone())
            .expect("they are violations");
        let summary = |violations: &[Violation]| -> Vec<_> {
            violations.iter().map(|one| (one.record, one.node, one.signature(), one.headline())).collect()
        };
        assert_eq!(written.len(), count, "{name}");
        assert_eq!(summary(judge.violations()), summary(&written), "{name}");
    }
}

#[test]
fn old_captions_get_their_kinds_and_a_note_stays_one() {
    let text = read("traces/captions_v7.ndjson");
    let trace = Trace::<MessageFacts, Note>::parse(&text).expect("it is a trace");
    let marks = trace.lines.iter().filter(|(_, record)| record.mark().is_some());
    let kinds = Vec::from_iter(marks.map(|(_, record)| record.mark_kind()));

    let captions = [MarkKind::Schedule(FaultKind::Hold), MarkKind::RestartWithChanges, MarkKind::Call];
    assert_eq!(kinds[..3], captions.map(Some));
    assert!(matches!(trace.lines.last(), Some((_, sim_core::Record::Marked { .. }))));
}
