//! Tests of writing, reading and replaying capsules.

use super::{Answer, Capsule, MinimalReproduction};
use crate::fingerprint::Fingerprint;
use seaworthy_record::violation::{Facts, Property, Violation};
use seaworthy_runner::{Limits, Run};
use seaworthy_scenario::{Expect, Scenario};
use sim_core::ProcessId;

/// A short failure: a node votes twice because it does not persist its vote.
const TWO_VOTES: &str = r#"{ "name": "two_votes", "nodes": 3, "seed": 5, "mutation": "vote_not_persisted",
    "steps": [{ "campaign": 0 }, { "sleep": "30ms" }, { "propose": "x" }, { "sleep": "100ms" }] }"#;

fn capsule_of(text: &str) -> Capsule {
    let scenario = Scenario::parse("a test", text).expect("it can be read");
    let limits = Limits::default();
    let outcome = Run::new(&scenario).limits(limits).run().expect("the build has the bug");
    Capsule::of(&scenario, &outcome, limits).expect("the build has the bug").expect("it fails")
}

fn capsule() -> Capsule {
    capsule_of(TWO_VOTES)
}

fn answer(capsule: &Capsule) -> Answer {
    capsule.replay().expect("the build has the bug").answer
}

/// Returns facts of the same property as [`capsule`] violates, but of another rule.
fn other_facts() -> Option<Box<Facts>> {
    Some(Box::new(Facts::VotedTwice { term: 1, first: ProcessId(0), second: ProcessId(1) }))
}

/// Makes a violation look like one of an earlier version, which stored only a text.
fn set_text(violation: &mut Violation, what: &str) {
    violation.what = what.to_string();
    violation.facts = None;
    violation.step = None;
}

/// Returns the capsule as JSON with one part replaced.
fn with(old: &str, new: &str) -> String {
    let text = capsule().to_json();
    assert!(text.contains(old), "{old} is not in {text}");
    text.replacen(old, new, 1)
}

#[test]
#[ignore = "slow"]
fn a_capsule_can_be_written_and_read() {
    let mut capsule = capsule();
    assert_eq!(Capsule::parse(&capsule.to_json()), Ok(capsule.clone()));
    assert_eq!(capsule.shrink(), Ok(true));
    assert_eq!(Capsule::parse(&capsule.to_json()), Ok(capsule.clone()));
    assert!(Capsule::is_meant_by(&capsule.to_json()));
    assert!(!Capsule::is_meant_by(TWO_VOTES));
    assert!(capsule.file_name().starts_with("durable_vote-"));
}

#[test]
#[ignore = "slow"]
fn shrinking_starts_from_the_minimal_reproduction_if_the_whole_run_passes() {
    let mut capsule = capsule();
    assert_eq!(capsule.shrink(), Ok(true));
    capsule.sim_version -= 1;
    let stop = Scenario::parse("a test", r#"{ "name": "stop", "nodes": 3, "steps": ["stop"] }"#);
    capsule.scenario.steps = stop.expect("it can be read").steps;
    let whole = Run::new(&capsule.scenario).run().expect("the build has the bug");
    assert_eq!(whole.violation(), None);

    assert_eq!(capsule.shrink(), Ok(true));
    let stored = Capsule::parse(&capsule.to_json()).expect("the capsule is consistent");
    assert_eq!(stored.reproduction.map(|found| found.violation.property), Some(Property::DurableVote));
}

#[test]
fn a_capsule_contains_the_events_and_the_violation() {
    let capsule = capsule();
    assert_eq!(capsule.violation.property, Property::DurableVote);
    assert_eq!(capsule.signature, capsule.violation.signature());
    assert_eq!(capsule.schedule.len() as u64, capsule.size.events());
    let events: Vec<String> =
        (1..=capsule.schedule.len()).filter_map(|n| capsule.schedule.event(n)).collect();
    assert!(events[0].contains("campaign"), "{events:?}");
    assert!(
        events[1].contains("deliver 0>") && events[1].contains("RequestVote term 1 number 0"),
        "{events:?}"
    );
}

#[test]
fn the_same_build_reproduces_the_run() {
    assert_eq!(answer(&capsule()), Answer::Reproduced);
}

#[test]
fn a_capsule_of_another_version_is_replayed_by_its_schedule() {
    let mut capsule = capsule();
    capsule.sim_version -= 1;
    assert_eq!(answer(&capsule), Answer::StillFails);
    // Simulates that the bug was fixed.
    capsule.scenario.mutation = None;
    assert_eq!(answer(&capsule), Answer::Fixed);
}

/// Versions may word violations differently. Capsules must stay useful without editing them.
#[test]
#[ignore = "slow"]
fn a_capsule_of_an_older_version_still_fails_if_only_the_text_of_the_violation_changed() {
    let mut capsule = capsule();
    assert_eq!(capsule.version_note(), None);
    capsule.sim_version -= 1;
    set_text(&mut capsule.violation, "the same failure in the words of an older version");
    let mut read = Capsule::parse(&capsule.to_json()).expect("older versions are accepted");
    assert!(
        read.version_note()
            .is_some_and(|note| note.contains(&format!("sim_version {}", capsule.sim_version)))
    );
    assert_eq!(answer(&read), Answer::StillFails);
    assert_eq!(read.shrink(), Ok(true));
    assert_eq!(Capsule::parse(&read.to_json()), Ok(read));
}

#[test]
fn a_capsule_is_reproduced_whatever_its_sentences_say() {
    let mut capsule = capsule();
    assert_eq!(capsule.shrink(), Ok(true));
    capsule.violation.what = "1 gave two votes in term 1: to 0 and to 2".to_string();
    capsule.reproduction.as_mut().expect("the search found it").violation.what = "other words".to_string();
    let read = Capsule::parse(&capsule.to_json()).expect("no signature depends on a sentence");
    assert_eq!(answer(&read), Answer::Reproduced);
}

#[test]
fn a_capsule_that_has_only_texts_is_reproduced() {
    let mut json: serde_json::Value = serde_json::from_str(&capsule().to_json()).expect("it is JSON");
    json["violation"].as_object_mut().expect("an object").remove("facts").expect("it has facts");
    let old = "durable_vote: # gave its vote in term # to # before it was durable (its disk held no vote in \
               that term)";
    json["signature"] = old.into();
    json["violation"]["what"] =
        "1 gave its vote in term 1 to 0 before it was durable (its disk held no vote in that term)".into();
    let read = Capsule::parse(&json.to_string()).expect("the old signature is that of the old text");
    assert_eq!(read.signature, capsule().signature);
    assert_eq!(answer(&read), Answer::Reproduced);
}

#[test]
fn an_impossible_schedule_names_the_first_impossible_event() {
    let mut capsule = capsule();
    capsule.scenario.mutation = None;
    capsule.sim_version -= 1;
    // Without the election, there are no requests for votes.
    let text = capsule.to_json();
    let campaign = capsule.schedule.event(1).expect("it is the first event").replace('"', "\\\"");
    let less = text.replacen(&format!("\"{campaign}\","), "", 1);
    assert_ne!(less, text);
    let capsule = Capsule::parse(&less).expect("it is a capsule");
    let Answer::NotPossible { event: 1, what } = answer(&capsule) else { panic!("{:?}", answer(&capsule)) };
    assert!(what.contains("RequestVote"), "{what}");
}

#[test]
fn a_different_run_names_the_first_event_that_differs() {
    let mut capsule = capsule();
    let digit = capsule.digest.digest ^ 1;
    capsule.digest.digest = digit;
    let Answer::Differs { event: None, .. } = answer(&capsule) else { panic!("{:?}", answer(&capsule)) };
    let event = capsule.schedule.event(2).expect("there are more");
    let text = capsule.to_json().replacen(&event, &event.replace("number 0", "number 7"), 1);
    let capsule = Capsule::parse(&text).expect("it is a capsule");
    let Answer::Differs { event: Some((2, there, here)), .. } = answer(&capsule) else {
        panic!("{:?}", answer(&capsule))
    };
    assert!(there.ends_with("number 7") && here.ends_with("number 0"), "{there}\n{here}");
}

#[test]
fn another_violation_is_not_reported_as_fixed() {
    let mut capsule = capsule();
    capsule.sim_version -= 1;
    // Simulates that another oracle finds the failure, or that there is a new bug.
    capsule.violation.property = Property::ElectionSafety;
    set_text(&mut capsule.violation, "0 leads term 7 with the votes of 0 of 3 voters only (none)");
    capsule.signature = capsule.violation.signature();
    match answer(&capsule) {
        Answer::FailsOtherwise { violation } => assert_eq!(violation.property, Property::DurableVote),
        other => panic!("{other:?}"),
    }
    capsule.scenario.mutation = None;
    assert_eq!(answer(&capsule), Answer::Fixed);
}

#[test]
fn failed_expectations_count_only_if_one_was_the_failure() {
    let text =
        r#"{ "name": "demands", "nodes": 3, "steps": [{ "sleep": "1s" }, { "assert": { "up": 2 } }] }"#;
    let mut capsule = capsule_of(text);
    assert_eq!(capsule.violation.property, Property::Expectation);
    capsule.sim_version -= 1;
    assert_eq!(answer(&capsule), Answer::StillFails);
    set_text(&mut capsule.violation, "the file demanded something else");
    capsule.signature = capsule.violation.signature();
    assert!(matches!(answer(&capsule), Answer::FailsOtherwise { .. }), "{:?}", answer(&capsule));
    capsule.violation.property = Property::DurableVote;
    capsule.signature = capsule.violation.signature();
    assert_eq!(answer(&capsule), Answer::Fixed);
}

/// The rule for signatures can change between versions.
#[test]
fn the_signature_is_recomputed_for_a_capsule_of_another_version() {
    let mut capsule = capsule();
    let own = capsule.signature.clone();
    capsule.violation.facts = other_facts();
    assert!(Capsule::parse(&capsule.to_json()).is_err(), "this build makes another one");
    capsule.sim_version -= 1;
    let read = Capsule::parse(&capsule.to_json()).expect("it is of another build");
    assert_eq!(read.signature, capsule.violation.signature());
    assert_ne!(read.signature, own);
}

#[test]
#[ignore = "slow"]
fn a_different_minimal_reproduction_is_reported_even_if_the_run_is_reproduced() {
    let mut capsule = capsule();
    assert_eq!(capsule.shrink(), Ok(true));
    assert_eq!(answer(&capsule), Answer::Reproduced);
    let reproduction = capsule.reproduction.as_mut().expect("the search found it");
    reproduction.digest.digest ^= 1;
    assert!(matches!(answer(&capsule), Answer::ReproductionDiffers { .. }), "{:?}", answer(&capsule));
}

#[test]
#[ignore = "slow"]
fn a_minimal_reproduction_of_another_failure_is_rejected() {
    let mut capsule = capsule();
    assert_eq!(capsule.shrink(), Ok(true));

    let refused = |change: fn(&mut MinimalReproduction), expected: &str| {
        let mut other = capsule.clone();
        change(other.reproduction.as_mut().expect("the search found it"));
        let error =
            Capsule::parse(&other.to_json()).expect_err("the reproduction does not match").to_string();
        assert!(error.contains(expected), "{expected}: {error}");
    };

    refused(
        |reproduction| reproduction.scenario.mutation = None,
        "has no injected bug, expected the injected bug vote_not_persisted",
    );
    refused(
        |reproduction| reproduction.scenario.expect = Expect::Pass,
        "does not expect a violation of durable_vote",
    );
    refused(
        |reproduction| reproduction.violation.facts = other_facts(),
        "has another violation (durable_vote: ",
    );

    // The scenario expects the violation, but does nothing that causes it.
    let mut other = capsule.clone();
    let reproduction = other.reproduction.as_mut().expect("the search found it");
    reproduction.scenario.steps.clear();
    let outcome =
        Run::new(&reproduction.scenario).limits(capsule.limits()).run().expect("the build has the bug");
    reproduction.digest = Fingerprint::of(&outcome);
    let read = Capsule::parse(&other.to_json()).expect("it is consistent");
    assert_eq!(answer(&read), Answer::OtherViolation);
}

#[test]
fn a_violation_during_the_liveness_check_is_replayed() {
    // The violation needs the command that the liveness check proposes, so the schedule includes it.
    let mut capsule = capsule_of(
        r#"{ "name": "end", "nodes": 3, "mutation": "append_answered_before_durable",
        "steps": [{ "sleep": "1s" }], "end": { "live": { "core": "all" } } }"#,
    );
    let events: Vec<String> =
        (1..=capsule.schedule.len()).filter_map(|n| capsule.schedule.event(n)).collect();
    assert!(events.iter().any(|event| event.contains("seaworthy probe")), "{events:?}");
    capsule.sim_version -= 1;
    assert_eq!(answer(&capsule), Answer::StillFails);
}

#[test]
fn a_liveness_violation_is_replayed_with_its_liveness_check() {
    let mut capsule = capsule_of(
        r#"{ "name": "dead", "nodes": 3, "mutation": "equal_log_refused",
        "steps": [{ "crash": 0 }, { "sleep": "300ms" }], "end": { "live": { "core": "all" } } }"#,
    );
    assert_eq!(capsule.violation.property, Property::Convergence);
    assert!(capsule.schedule.event(1).is_some_and(|event| event.contains("crash")), "{:?}", capsule.schedule);
    capsule.sim_version -= 1;
    assert_eq!(answer(&capsule), Answer::StillFails);
    capsule.scenario.mutation = None;
    assert_eq!(answer(&capsule), Answer::Fixed);
}

#[test]
fn an_invalid_capsule_is_rejected_with_a_reason() {
    for (text, expected) in [
        (String::new(), "EOF"),
        (
            with("\"events_max\": 50000000", "\"events_max\": 0"),
            "its `events_max` is 0, expected 1 to 1000000000000",
        ),
        ("[]".to_string(), "invalid length 0"),
        (
            "{ \"capsule_version\": \"1\" }".to_string(),
            "its `capsule_version` is \"1\", expected the number 1",
        ),
        ("{ \"capsule_version\": -1 }".to_string(), "it has version -1, expected 1"),
        (with("\"capsule_version\": 1", "\"capsule_version\": 2"), "it has version 2, expected 1"),
        (with("\"seed\": ", "\"sede\": "), "unknown field `sede`"),
        (with("\"nodes\": 3", "\"nodes\": 0"), "in its `scenario`"),
        (with("deliver 0>", "deliver 9>"), "in its `schedule`"),
        (with("deliver 0>", "deliver 0-"), "is not an event: expected `1500ns deliver"),
        (with("RequestVote term", "RequestVoter term"), "is not an event"),
        (with("\"property\": \"durable_vote\"", "\"property\": \"durable_vot\""), "durable_vot"),
        (with("ns deliver", "ms deliver"), "is not an event"),
    ] {
        let error = Capsule::parse(&text).expect_err("it is invalid").to_string();
        assert!(error.starts_with("invalid capsule: "), "{error}");
        assert!(error.contains(expected), "{expected}: {error}");
    }
}
