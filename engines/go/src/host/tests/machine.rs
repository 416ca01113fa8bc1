//! Tests the checks of a program's own state machine: its states, and calls that must return.

use super::program_warnings;
use super::script::Script;
use crate::host::value::Value;
use seaworthy_record::record::{Note, ProgramNote, StateTexts};
use seaworthy_record::violation::RuleId;
use sim_core::ProcessId;

/// Each node in turn applies one command, with this state or within a batch.
fn with_states(states: [Option<u64>; 3]) -> Script {
    let script = Script::raft().vote((0, 1), 1, (0, 0)).append((0, 1), 1, (0, 0), &[(1, "cmd:a")]);
    (0..).zip(states).fold(script, |script, (node, state)| {
        script.frame(node, [4.into(), 1.into(), "cmd:a".into(), state.map_or(Value::Nil, Value::from)])
    })
}

/// Node 0 begins a call with a limit, or ends it if that is 0.
fn watch(script: Script, number: u64, seconds: u64) -> Script {
    script.frame(0, [13.into(), number.into(), "Apply".into(), (seconds * 1_000_000_000).into()])
}

#[test]
fn all_nodes_that_know_their_state_after_a_command_are_compared() {
    for unknown in 0..3 {
        let script = |other| {
            let mut states = [None, Some(7), Some(other)];
            states.swap(0, unknown);
            with_states(states)
        };
        script(7).passes();
        script(8).breaks(RuleId::StatesDiffer);
    }
}

#[test]
fn a_state_that_differs_is_recorded_with_the_first_one() {
    let applies = |script: Script, (node, hash, text): (u64, u64, &str)| {
        script.frame(node, [4.into(), 1.into(), "cmd:a".into(), hash.into(), text.into()])
    };
    let leader = Script::raft().vote((0, 1), 1, (0, 0)).append((0, 1), 1, (0, 0), &[(1, "cmd:a")]);
    let script = [(1, 7, "a=1"), (2, 7, "a=1"), (0, 8, "a=2")].into_iter().fold(leader, applies);

    let run = script.breaks(RuleId::StatesDiffer);
    let texts = StateTexts { own: "a=2".into(), other: ProcessId(1), of_other: "a=1".into() };
    let expected = Note::from(ProgramNote::States(texts));
    assert_eq!(run.of(0, |note| (*note == expected).then_some(())).len(), 1);
}

#[test]
fn a_run_goes_on_until_a_watched_call_returns_or_reaches_its_limit() {
    let open = watch(Script::raft(), 1, 5);
    let outcome = open.breaks(RuleId::Panicked).outcome;
    assert!(outcome.violations[0].what.contains("Apply has not returned after 5s"));
    assert_eq!(outcome.digest, open.breaks(RuleId::Panicked).outcome.digest);

    let slow = watch(open.wait(490), 1, 0).end_early(2);
    assert!(program_warnings(&slow.passes().outcome).is_empty());
}

#[test]
fn a_pass_names_a_watched_call_that_could_not_reach_its_limit() {
    let paused = watch(Script::raft(), 1, 5).step(r#"{ "pause": 0 }"#);
    for script in [paused, watch(Script::raft(), 1, 3_600)] {
        let warnings = program_warnings(&script.passes().outcome);
        assert_eq!(warnings, ["Apply had not returned on node 0 when the run ended"]);
    }
}

#[test]
fn too_many_watched_calls_are_a_limit_of_the_simulator() {
    let full = (1..=1_024).fold(Script::raft(), |script, number| watch(script, number, 3_600));
    full.passes();
    let error = watch(full, 1_025, 3_600).try_on(3).err().expect("the run has no verdict");
    assert!(error.message.contains("more than 1024 calls of `sim.Watch`"));
}

#[test]
fn a_program_that_polls_reaches_the_limit_of_events_much_later() {
    let mut script = Script::raft();
    script.polls = true;
    script.options = r#""events_max": 1000,"#;

    let stats = script.clone().wait(200).passes().outcome.stats;
    assert!(stats.events + stats.polls >= 5_990, "{stats:?}");
    assert!(!script.wait(2_000).run_on(3).outcome.violations.is_empty());
}
