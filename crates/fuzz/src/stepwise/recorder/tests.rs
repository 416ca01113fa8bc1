//! Tests that a recorded scenario gives the same run as its recorder.

use super::*;
use seaworthy_outcome::Verdict;
use seaworthy_record::violation::{Facts, Property};
use seaworthy_runner::Run;
use seaworthy_runner::internals::key_numbers;
use std::path::Path;

const SECOND: Span = Span::from_secs(1);

fn start(options: &str, seed: u64) -> Recorder {
    let text = format!(r#"{{ "name": "recorded", "nodes": 3 {options} }}"#);
    let mut scenario = Scenario::parse("recorded.json", &text).unwrap();
    scenario.seed.0 = seed;
    Recorder::start(scenario).unwrap()
}

fn step(recorder: &mut Recorder, json: &str) -> Result<(), Ended> {
    recorder.step(Step::from_json(json).unwrap())
}

fn put(recorder: &mut Recorder, client: &str, key: &str) -> Result<(), Ended> {
    let operation = format!(r#"{{ "put": {{ "key": "{key}", "value": "1" }} }}"#);
    step(recorder, &format!(r#"{{ "call": {{ "client": "{client}", "op": {operation} }} }}"#))
}

fn elect(recorder: &mut Recorder) {
    assert_eq!(recorder.advance_until(SECOND.times(5), &mut |cluster| cluster.leader().is_some()), Ok(true));
}

/// Finishes a run, and checks that its scenario has the same outcome.
fn finish(recorder: Recorder) -> Outcome {
    let (scenario, outcome) = recorder.finish();
    // Some tests give a step that names a client too early.
    assert!(
        Run::unchecked(&scenario).run().unwrap() == outcome,
        "{}: {:?}",
        scenario.name,
        outcome.violation()
    );
    outcome
}

/// Returns the example scenarios that this build can run, with a limit that cuts the long ones short.
fn examples() -> Vec<Scenario> {
    let mut paths = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios")];
    let mut scenarios = Vec::new();

    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|extension| extension == "json")
            && !path.ends_with("scenario.schema.json")
        {
            let text = std::fs::read_to_string(&path).unwrap();
            let mut scenario = Scenario::parse("example.json", &text).unwrap();
            scenario.events_max = Some(Limits::of(&scenario).events_max.min(5_000));
            scenarios.push(scenario);
        }
    }

    scenarios.retain(|scenario| build::kinds(scenario, &BTreeMap::new()).is_ok());
    assert!(scenarios.len() > 100);
    scenarios
}

#[test]
#[ignore = "slow"]
fn every_example_runs_step_by_step_as_from_its_file() {
    for scenario in examples() {
        let expected = Run::new(&scenario).run().unwrap();
        assert_eq!(Recorder::start(scenario.clone()).unwrap().finish().1, expected, "{}", scenario.name);

        let record = |clients: &[Name]| {
            let mut recorder = Recorder::start(Scenario { steps: Vec::new(), ..scenario.clone() }).unwrap();
            let _ = clients.iter().try_for_each(|name| recorder.add_client(name));
            let _ = scenario.steps.iter().try_for_each(|step| recorder.step(step.clone()));
            finish(recorder)
        };

        // Some examples name a client before its first call.
        let mut outcome = record(&[]);
        if outcome.at < expected.at {
            outcome = record(&scenario.callers());
        }

        let context = format!("{}: {:?}", scenario.name, outcome.violation());
        assert_eq!(outcome.verdict, expected.verdict, "{context}");
        assert_eq!(outcome.at, expected.at, "{context}");
    }
}

#[test]
#[ignore = "slow"]
fn every_example_replays_if_closures_do_its_waiting() {
    for scenario in examples() {
        let has_keys = !key_numbers(&scenario).is_empty();
        let mut recorder = Recorder::start(Scenario { steps: Vec::new(), ..scenario.clone() }).unwrap();

        let _ = scenario.steps.iter().try_for_each(|step| match step {
            Step::Sleep(Sleep::For(span)) => recorder.advance_until(*span, &mut |_| false).map(drop),
            // A predicate may name only the keys of recorded steps.
            Step::Until(until) if until.bind.is_none() && !has_keys => recorder
                .advance_until(until.within, &mut |cluster| cluster.evaluate(&until.that) == Ok(true))
                .map(drop),
            step => recorder.step(step.clone()),
        });
        finish(recorder);
    }
}

#[test]
fn a_wait_that_takes_no_time_is_not_recorded() {
    let mut recorder = start("", 1);
    assert_eq!(recorder.advance_until(SECOND, &mut |_| true), Ok(true));
    assert_eq!(recorder.advance_until(Span::ZERO, &mut |_| false), Ok(false));
    assert_eq!(recorder.advance_until(SECOND, &mut |_| false), Ok(false));
    assert_eq!(recorder.scenario().steps, [Step::Sleep(Sleep::For(SECOND))]);
}

#[test]
fn a_wait_waives_leases_only_if_it_lasts_until_a_clock_may_catch_up() {
    for (seconds, is_waived) in [(2, false), (7, true)] {
        let options = r#", "raft": { "lease_reads": true, "check_quorum": true, "noop_on_election": true },
            "clocks": { "0": { "offset": "20s" } }, "end": { "stop": "the waiver is tested" }"#;
        let mut recorder = start(options, 1);
        step(&mut recorder, r#"{ "set_clock": { "nodes": 0, "step": "-10s" } }"#).unwrap();

        let end = VirtualTime::ZERO.after(SECOND.times(seconds));
        assert_eq!(recorder.advance_until(SECOND.times(9), &mut |cluster| cluster.sim.now() > end), Ok(true));
        recorder.scenario().check().unwrap();
        assert_eq!(finish(recorder).is_waived(Property::ReadSafety), is_waived);
    }
}

#[test]
fn a_panic_of_a_closure_ends_only_its_wait() {
    let mut recorder = start("", 1);
    let mut panics = |cluster: &Evaluator<'_>| cluster.leader().is_some_and(|node| panic!("{node} leads"));
    let result = panic::catch_unwind(AssertUnwindSafe(|| recorder.advance_until(SECOND, &mut panics)));

    assert!(result.is_err());
    assert_eq!(recorder.scenario().steps.len(), 1);
    assert_eq!(finish(recorder).verdict, Verdict::Passed);
}

#[test]
#[ignore = "slow"]
fn a_late_client_keeps_the_past_also_after_calls_that_timed_out() {
    let run = |options, seed| {
        let mut recorder = start(options, seed);
        elect(&mut recorder);
        put(&mut recorder, "first", "a").unwrap();

        step(&mut recorder, r#"{ "crash": "followers" }"#).unwrap();
        put(&mut recorder, "first", "b").unwrap();
        assert_eq!(recorder.last_call(), Some(record::Outcome::Unknown));

        step(&mut recorder, r#"{ "restart": "crashed" }"#).unwrap();
        put(&mut recorder, "first", "c").unwrap();
        put(&mut recorder, "second", "d").unwrap();
        assert_eq!(recorder.last_call(), Some(record::Outcome::Done));
        finish(recorder)
    };

    for options in ["", r#", "workload": { "clients": 3 }"#] {
        for seed in 0..10 {
            assert_eq!(run(options, seed), run(options, seed));
        }
    }
}

#[test]
fn an_added_client_can_be_a_target_before_its_first_call() {
    let mut recorder = start("", 1);
    recorder.add_client(&"early".parse().unwrap()).unwrap();
    step(&mut recorder, r#"{ "partition": ["all", "client early"] }"#).unwrap();
    recorder.scenario().check().unwrap();

    put(&mut recorder, "early", "a").unwrap();
    assert_ne!(recorder.last_call(), Some(record::Outcome::Done));
    assert_eq!(finish(recorder).verdict, Verdict::Passed);
}

#[test]
fn a_step_that_would_change_the_past_ends_the_run() {
    let mut recorder = start("", 1);
    put(&mut recorder, "first", "a").unwrap();
    assert_eq!(put(&mut recorder, "first", "k1000000"), Err(Ended));
    assert_eq!(put(&mut recorder, "first", "b"), Err(Ended));

    let (scenario, outcome) = recorder.finish();
    assert_eq!(scenario.steps.len(), 1);
    assert_eq!(outcome.verdict, Verdict::Failed);
    assert_eq!(outcome.ending, None);

    let facts = Facts::StepImpossible { reason: Addition::Key.advice(None) };
    assert_eq!(Run::new(&scenario).failing_with(facts).run().unwrap(), outcome);
}

#[test]
#[ignore = "slow"]
fn thousands_of_new_keys_need_no_rebuild() {
    let mut recorder = start("", 1);
    for number in 0..3_000 {
        put(&mut recorder, "first", &format!("key_{number}")).unwrap();
    }

    assert_eq!(recorder.executor.driver.scenario.steps.len(), 1, "it was built for the first call");
    assert_eq!(finish(recorder).verdict, Verdict::Passed);
}
