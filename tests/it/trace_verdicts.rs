//! A trace alone gives the verdict: a new judge that reads only the file agrees with the run.

use crate::support::{can_run, example_scenarios};
use seaworthy::{Limits, Run};
use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::{Directive, MessageFacts, Note, Record};
use seaworthy_runner::adapter::AnyProcess;
use sim_core::trace::{End, Header, Trace, TraceWriter};
use sim_core::{Observer, Stamp};
use std::collections::BTreeSet;
use test_host::skips_until_night;

/// The gate cuts off longer runs here, as livelocks: they would take most of the time.
const EVENTS_MAX: u64 = 1_500;

/// Writes records as a trace, and reads them back.
fn through_a_file(nodes: u16, records: &[(Stamp, Record)]) -> Vec<(Stamp, Record)> {
    let about = serde_json::Value::Null;
    let mut writer = TraceWriter::new(Vec::new(), &Header::of::<AnyProcess>(nodes, about.clone()));
    for (stamp, record) in records {
        writer.observe(*stamp, record);
    }
    let file = writer
        .finish(End { records: records.len() as u64, digest: String::new(), about })
        .expect("a vector takes any text");
    Trace::<MessageFacts, Note>::parse(&String::from_utf8_lossy(&file)).expect("the trace is valid").lines
}

fn judged<'a>(nodes: u16, records: impl IntoIterator<Item = &'a (Stamp, Record)>) -> Judge {
    let mut judge = Judge::new(nodes);
    for (stamp, record) in records {
        judge.observe(*stamp, record);
    }
    judge
}

/// Returns the name of the directive in a record.
fn name(record: &Record) -> Option<String> {
    serde_json::to_value(Directive::of(record)?).ok()?.as_object()?.keys().next().cloned()
}

#[test]
#[ignore = "slow"]
fn the_trace_of_every_example_scenario_gives_its_verdict() {
    let cuts_runs = skips_until_night("the traces of long runs are compared to their end");

    // The directives without which some result changes.
    let mut needed = BTreeSet::new();
    for (path, scenario) in example_scenarios().iter().filter(|(_, scenario)| can_run(scenario)) {
        let mut records = Vec::new();
        let limits = if cuts_runs { Limits { events_max: EVENTS_MAX } } else { Limits::of(scenario) };
        let run = Run::new(scenario).limits(limits);
        let outcome = run.observer(&mut records).run().unwrap();
        let records = through_a_file(scenario.nodes, &records);
        let result = |judge: Judge| {
            let waived = (judge.waivers().to_vec(), judge.tolerated().to_vec(), judge.lost_entry());
            (judge.verdict(), waived, judge.service_counts())
        };
        let expected = (
            outcome.violations.clone(),
            (
                outcome.waived(),
                Vec::from_iter(outcome.tolerated().into_iter().cloned()),
                outcome.lost_entry(),
            ),
            outcome.service_checks,
        );
        assert_eq!(result(judged(scenario.nodes, &records)), expected, "{}", path.display());
        for directive in records.iter().filter_map(|(_, record)| name(record)).collect::<BTreeSet<_>>() {
            let others = records.iter().filter(|(_, record)| name(record).as_ref() != Some(&directive));
            if !needed.contains(&directive) && result(judged(scenario.nodes, others)) != expected {
                needed.insert(directive);
            }
        }
    }
    for directive in ["rules", "initial_disk", "waiver", "damage", "data_loss", "checked", "end"] {
        assert!(needed.contains(directive), "no example needs `{directive}`, only {needed:?}");
    }
}
