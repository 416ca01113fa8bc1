//! The report of a failure points at its cause: the decisive events, and the smallest numbers that fail.

use crate::support::scenario;
use seaworthy_failure::shrink::shrink;
use seaworthy_record::record::{Note, Outcome, Record};
use seaworthy_record::violation::Violation;
use seaworthy_runner::{Limits, Run};
use seaworthy_scenario::{Scenario, Sleep, Step};
use seaworthy_view::{Keeper, Kept};
use sim_core::Span;
use test_host::assert_omits;

fn failure(scenario: &Scenario) -> (Kept, Violation) {
    let mut keeper = Keeper::new(scenario.nodes, &[], usize::MAX);
    let outcome = Run::new(scenario).observer(&mut keeper).run().expect("the build has the bug");
    (keeper.finish(), outcome.violation().expect("the run fails").clone())
}

/// Returns the explanation, which is the same for two runs.
fn explained(scenario: &Scenario) -> String {
    let [once, again] = [(); 2].map(|()| {
        let (kept, violation) = failure(scenario);
        kept.records().narrative(Some(&violation))
    });
    assert_eq!(once, again);
    once
}

fn decisive(scenario: &Scenario, count: usize) -> String {
    let (kept, violation) = failure(scenario);
    kept.records().decisive_events(&violation, count).join("\n")
}

fn late_answer() -> Scenario {
    Scenario::parse("late_answer.json", include_str!("explaining/late_answer.json")).expect("it is valid")
}

#[test]
fn the_request_behind_a_decisive_answer_is_decisive() {
    let events = decisive(&late_answer(), 10);
    assert!(events.contains("node 2 receives a heartbeat (term 1) from node 1"), "{events}");
    assert!(events.contains("starts read 2 (ReadIndex); sends a heartbeat (term 1)"), "{events}");
    let later = "node 2 receives AppendEntries (term 3";
    assert!(!events.contains(later) && explained(&late_answer()).contains(later), "{events}");
}

#[test]
fn a_read_that_does_not_wait_is_not_called_unanswered() {
    let text = explained(&late_answer());
    assert_omits(&text, &["not answered"]);
}

#[test]
fn the_refusals_that_keep_a_cluster_stuck_are_decisive() {
    let stuck =
        scenario(r#""nodes": 2, "mutation": "equal_log_refused", "end": { "live": { "within": "9s" } }"#);
    let events = decisive(&stuck, 6);
    assert_eq!(events.matches("although its term, its vote and its log allow it").count(), 2, "{events}");
    assert!(explained(&stuck).contains("repeats itself"));
}

#[test]
fn a_slow_cluster_is_explained_with_the_calls_that_it_has_completed() {
    let with = |step: &str| {
        scenario(&format!(
            r#""network": {{ "latency": {{ "uniform": ["10ms", "50ms"] }}, "loss": "10%" }},
            "workload": {{ "clients": 3, "operations": 500 }}, "steps": [{step}, "await_clients"]"#
        ))
    };
    let slow = with(
        r#"{ "repeat": { "times": 3, "steps": [
            { "sleep": "1s" }, { "crash": "leader" }, { "sleep": "500ms" }, { "restart": "all" }] } }"#,
    );
    let is_result = |record: &Record| match record {
        Record::Noted { note: Note::Return(back), .. } => {
            !matches!(back.outcome, Outcome::Refused | Outcome::Unknown)
        }
        _ => false,
    };
    let results = failure(&slow).0.lines.iter().filter(|(_, record)| is_result(record)).count();
    let text = explained(&slow);
    assert!(text.contains(&format!("Clients completed {results} calls, the last one at 9")), "{text}");
    assert!(text.contains("keeps completing calls") && !text.contains("repeats itself"), "{text}");

    let text = explained(&with(r#"{ "sleep": "1s" }, { "crash": [0, 1] }"#));
    assert!(text.contains("repeats itself") && text.contains("Clients completed "), "{text}");
}

/// Returns the minimal reproduction, which is the same for two shrinks.
fn shrunk(fields: &str) -> Scenario {
    let [once, again] =
        [(); 2].map(|()| shrink(&scenario(fields), 1, Limits::default()).expect("the node is built in"));
    assert_eq!(once, again);
    let result = once.expect("the run fails");
    assert!(result.is_minimal, "{}", result.scenario.to_text());
    result.scenario
}

#[test]
#[ignore = "slow"]
fn the_past_of_a_cluster_shrinks_to_the_smallest_numbers_that_fail() {
    let result = shrunk(
        r#""past": { "term": 70000, "index": 281474976714752, "entries": 4096, "behind": { "2": 281474976714752 } },
        "steps": [{ "assert": { "not": { "all": [{ "term": { "of": 0, "at_least": 300 } },
            { "log_length": { "of": 0, "at_least": 256 } }, { "log_length": { "of": 2, "at_most": 6 } }] } } }]"#,
    );
    let past = result.past.expect("the failure needs it");
    assert_eq!((past.term, past.index, past.entries), (300, 256, 256));
    assert_eq!(Vec::from_iter(past.behind.into_values()), [250]);
}

#[test]
#[ignore = "slow"]
fn counts_and_sleeps_shrink_to_the_smallest_that_fail() {
    let result = shrunk(
        r#""nodes": 1, "steps": [{ "sleep": "20s" }, { "propose": { "to": 0, "command": "x", "count": 1000 } },
        { "assert": { "not": { "all": [{ "elapsed": { "at_least": "777ms" } },
            { "log_length": { "of": 0, "at_least": 600 } }] } } }]"#,
    );
    let [Step::Sleep(sleep), Step::Propose(propose), _] = &result.steps[..] else {
        panic!("{}", result.to_text())
    };
    assert_eq!((sleep, propose.count), (&Sleep::For(Span::from_millis(777)), Some(600)));
}
