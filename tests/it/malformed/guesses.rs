//! Steps that people guess, and what they get: the lines to write, or a sentence about their expectation.

use seaworthy::record::Record;
use seaworthy::{Outcome, Run, Scenario};

/// Comes before the line that the advice offers.
const WRITE: &str = "write ";

fn text(fields: &str, steps: &str) -> String {
    let start = r#"{ "until": { "that": "single_leader", "bind": "old" } }"#;
    format!(r#"{{ "name": "guess", {fields}, "steps": [{start}, {steps}] }}"#)
}

/// Returns what the first problem says to write.
fn to_write(fields: &str, steps: &str) -> String {
    let error = Scenario::parse("guess.json", &text(fields, steps)).expect_err(steps);
    let advice = error.problems()[0].advice().unwrap_or_default();
    let line = advice.lines().find_map(|line| Some(line.split_once(WRITE)?.1));
    line.unwrap_or_else(|| panic!("{}", error.render(false, 200))).to_owned()
}

fn run(fields: &str, steps: &str) -> Outcome {
    let scenario = Scenario::parse("guess.json", &text(fields, steps)).expect(steps);
    Run::new(&scenario).run().expect(steps)
}

const THREE: &str = r#""nodes": 3"#;

#[test]
fn every_step_of_the_tutorial_has_an_effect() {
    let (_, rest) =
        include_str!("../../../docs/tutorial.md").split_once("```jsonc").expect("it has a scenario");
    let (text, _) = rest.split_once("```").expect("the block ends");
    let tour = Scenario { check_steps: true, ..Scenario::parse("tour.jsonc", text).expect("it is valid") };
    for seed in 0..3 {
        let outcome = Run::new(&tour).seed(seed).run().expect("it runs");
        assert!(outcome.verdict.as_expected(), "{outcome}");
    }
}

#[test]
fn a_guess_gets_steps_that_run_and_have_an_effect() {
    let cases = [
        (r#""pause": { "node": "leader", "for": "1s" }"#, r#"{ "sleep": "1s" }, { "resume": "victim" }"#),
        (r#""crash": 1, "duration_ms": 500"#, r#"{ "crash": 1 }, { "sleep": "500ms" }, { "restart": 1 }"#),
        (r#""isolate": "follower", "for": "2s""#, r#""to": "follower 0" } }, { "isolate": "victim" }"#),
        (r#""partition": { "groups": [[0], [1, 2]], "duration": "1s" }"#, r#"{ "sleep": "1s" }, "heal""#),
        (r#""block": { "from": 0, "to": "old", "for": "1s" }"#, r#"{ "join": { "from": 0, "to": "old" } }"#),
        (r#""slow_disk": { "node": 1, "latency": "9ms", "for": "1s" }"#, r#"["100us", "1ms"]"#),
        (r#""drop": { "rate": "10%", "for": "1s" }"#, r#""to": "all", "loss": "0%" } }"#),
        (r#""drop": { "type": "AppendEntries", "to": 0, "count": 5 }"#, r#""count": 5, "drop": true"#),
        (r#""drop_pending": { "kind": "AppendEntries", "count": 2 }"#, r#""count": 2, "drop": true"#),
        (r#""delay": { "type": "AppendEntries", "by": "9ms", "for": "1s" }"#, r#""1s" }, "unpin""#),
        (r#""clock_skew": { "node": "leader", "by": "-500ms" }"#, r#""step": "-500ms""#),
        (r#""assert": "single_leader", "for": "1s""#, r#"{ "always": "#),
        (r#""wait": "leader""#, r#"{ "until": "single_leader" }"#),
        (r#""get": "x", "expect": "not_found""#, r#"{ "call": { "get": "#),
        (r#""assert": { "voters": [0, 1, 2] }"#, r#""members": { "nodes": "leader", "voters": [0, 1, 2] }"#),
        (r#""assert": { "node": "old", "role": "leader" }"#, r#""role": { "nodes": "old", "is": "leader" }"#),
    ];
    for (guess, part) in cases {
        let steps = to_write(THREE, &format!("{{ {guess} }}"));
        assert!(steps.contains(part), "{guess}: {steps}");

        let outcome = run(r#""nodes": 3, "check_steps": true"#, &format!(r#"{steps}, {{ "sleep": "1s" }}"#));
        assert!(outcome.verdict.as_expected(), "{steps}: {outcome}");
    }
}

#[test]
fn the_messages_lead_from_a_guess_to_a_cluster_that_grows() {
    let change = to_write(THREE, r#"{ "add_node": 3 }"#);
    let fields = to_write(THREE, &change);
    assert_eq!(fields, r#""nodes": 4, "members": { "voters": [0, 1, 2] }"#);

    let steps = format!("{change}, {}", to_write(THREE, r#"{ "until": { "voters": [0, 1, 2, 3] } }"#));
    let refusal = run(&fields, &steps).caveats.iter().find_map(|it| Some(it.idle_step()?.to_string()));
    let (_, call) = refusal.as_ref().and_then(|it| it.split_once("write ")).expect("the change is refused");
    assert!(run(&fields, &format!("{call}, {steps}")).verdict.as_expected());
}

#[test]
fn a_guess_at_the_other_nodes_is_told_how_to_name_them() {
    for (group, help) in [
        ("rest", "in a partition, leave them out"),
        ("all but old, 1", "all but [old, 1]"),
        ("all except old and 1", "all but [old, 1]"),
    ] {
        let step = format!(r#"{{ "partition": [["old", 1], "{group}"] }}"#);
        let error = Scenario::parse("guess.json", &text(THREE, &step)).expect_err(group).render(false, 200);
        assert!(error.contains(help), "{error}");
    }
}

#[test]
fn a_pin_with_a_count_drops_that_many_messages_of_all_links() {
    let pin = to_write(THREE, r#"{ "drop": { "kind": "AppendEntries", "count": 5 } }"#);
    let steps = format!(r#"{pin}, {{ "sleep": "2s" }}"#);
    let scenario = Scenario::parse("pin.json", &text(THREE, &steps)).expect("the pin is valid");

    let mut records = Vec::new();
    let outcome = Run::new(&scenario).observer(&mut records).run().expect("the scenario runs");
    assert_eq!(records.iter().filter(|(_, record)| matches!(record, Record::Dropped { .. })).count(), 5);
    assert_eq!(outcome, run(THREE, &steps));
}

#[test]
fn a_name_that_differs_by_a_whole_word_is_no_typo() {
    for step in [r#"{ "heal_disk": 0 }"#, r#"{ "until": "new_leader" }"#] {
        let error = Scenario::parse("guess.json", &text(THREE, step)).expect_err(step).render(false, 200);
        assert!(!error.contains(WRITE), "{error}");
    }
}

#[test]
fn a_failed_expectation_is_a_sentence() {
    let cases = [
        (
            r#""assert": { "role": { "nodes": "old", "is": "pre_candidate" } }"#,
            "expected that `old` (node 2) is a pre-candidate, but node 2 is a leader in term 1",
        ),
        (
            r#""until": { "term": { "nodes": 0, "at_least": 7 } }"#,
            "expected within 5s that the term of node 0 is at least 7, but node 0 is in term 1",
        ),
        (
            r#""always": { "not": { "leader_is": 2 }, "for": "1s" }"#,
            "did not expect that the leader is node 2",
        ),
        (r#""until": { "not": { "leader_is": 2 } }"#, "after 5s, it is still true that the leader is node 2"),
        (
            r#""call": { "get": "x", "expect": { "value": "1" } }"#,
            r#"expected the call to return "1", but it returned not_found"#,
        ),
    ];
    for (step, sentence) in cases {
        assert_eq!(run(THREE, &format!("{{ {step} }}")).violations[0].what_without_step(), sentence);
    }
}

/// Returns the advice for a step.
fn advice(step: &str) -> String {
    let error = Scenario::parse("guess.json", &text(THREE, step)).expect_err(step);
    error.problems()[0].advice().unwrap_or_default().to_owned()
}

#[test]
fn advice_limits_a_step_to_no_node_that_the_guess_does_not_name() {
    for (guess, part) in [
        (r#""network": { "loss": "10%" }"#, r#""from": "all", "to": "all", "loss": "10%""#),
        (r#""network": { "loss": "10%", "to": 1 }"#, r#""from": "all", "to": 1, "loss": "10%""#),
        (r#""loss": "10%""#, r#""from": "all", "to": "all", "loss": "10%""#),
        (r#""latency": "10ms""#, r#""from": "all", "to": "all", "latency": { "constant": "10ms" }"#),
        (r#""set_link": { "loss": "10%" }"#, r#""from": "all", "to": "all""#),
        (r#""clog": { "from": 1, "for": "1s" }"#, r#""from": 1, "for": "1s", "to": "all""#),
        (r#""hold": { "to": 1 }"#, r#""to": 1, "from": "all""#),
        (r#""cut": { "from": 1 }"#, r#""from": 1, "to": "all""#),
        (r#""cut": 1"#, r#""between": 1, "and": "all""#),
        (r#""drop_after": { "count": 2 }"#, r#""from": "all""#),
        (r#""pin": { "message": { "kind": "PreVote", "drop": true } }"#, r#""from": "all", "to": "all""#),
        (r#""storage": { "write": "10ms" }"#, r#""slow_disk": { "nodes": "all""#),
        (r#""slow_disk": "10ms""#, r#""nodes": "all", "write": { "constant": "10ms" }"#),
        (r#""clock": { "drift": "1%" }"#, r#""nodes": "all""#),
        (
            r#""raft": { "pre_vote": true }"#,
            r#""restart_with": { "nodes": "all", "raft": { "pre_vote": true }"#,
        ),
        (r#""until": { "commit_index": { "at_least": 1 } }"#, r#""nodes": "all""#),
    ] {
        let advice = advice(&format!("{{ {guess} }}"));
        let line = advice.lines().next().and_then(|line| Some(&line[line.find('{')?..])).unwrap_or_default();
        assert!(line.contains(part), "{guess}: {advice}");
        Scenario::parse("guess.json", &text(THREE, line)).expect(line);
    }
}

#[test]
fn a_guess_gets_each_step_that_it_obviously_means() {
    for (guess, steps) in [
        (r#""timeout": 1"#, &[r#"{ "sleep": "1s" }"#, r#"{ "campaign": 1 }"#][..]),
        (r#""timeout": 500"#, &[r#"{ "sleep": "500ms" }"#]),
        (r#""timeout": "1s""#, &[r#"{ "sleep": "1s" }"#]),
        (r#""timeout": "follower 0""#, &[r#"{ "campaign": "follower 0" }"#]),
        (r#""timeout": { "node": 1 }"#, &[r#"{ "campaign": 1 }"#]),
        (r#""election_timeout": 1"#, &[r#"{ "campaign": 1 }"#]),
        (r#""delay": 1"#, &[r#"{ "sleep": "1s" }"#, r#"{ "pause": 1 }"#]),
        (r#""pause": "1s""#, &[r#"{ "sleep": "1s" }"#]),
        (r#""heartbeat": "old""#, &[r#"{ "tick": { "nodes": "old", "timer": "heartbeat" } }"#]),
        (r#""leader": 1"#, &[r#"{ "elect": 1 }"#]),
        (r#""step_down": "old""#, &[r#"{ "hand_over": { "from": "old", "nodes": "followers" } }"#]),
    ] {
        let advice = advice(&format!("{{ {guess} }}"));
        let offered = Vec::from_iter(advice.lines().filter_map(|line| Some(&line[line.find('{')?..])));
        assert_eq!(offered, steps, "{guess}: {advice}");
        for step in steps {
            assert!(run(THREE, step).verdict.as_expected(), "{step}");
        }
    }
}
