//! Which step a late answer of a program belongs to.

use super::script::Script;
use seaworthy_record::violation::RuleId;

fn leading() -> Script {
    let mut script = Script::raft();
    script.features = &["transfer"];
    script.vote((0, 1), 1, (0, 0)).append((0, 1), 1, (0, 0), &[])
}

/// Node 0 refuses its request with this number, from 1.
fn refuse(script: Script, number: u64, is_not_leader: bool) -> Script {
    script.frame(0, [7.into(), number.into(), is_not_leader.into()])
}

fn propose(command: &str, expect: &str) -> String {
    format!(r#"{{ "propose": {{ "to": 0, "command": "{command}", "expect": "{expect}" }} }}"#)
}

fn idle_steps(script: &Script) -> Vec<String> {
    script.passes().outcome.idle_steps().into_iter().map(|idle| idle.step).collect()
}

#[test]
fn a_transfer_that_is_refused_later_has_done_nothing() {
    let asked = leading().step(&propose("a", "any")).step(r#"{ "transfer": { "from": 0, "to": 1 } }"#);
    let append = |script: Script| script.append((0, 1), 1, (0, 0), &[(1, "cmd:a")]);
    assert_eq!(idle_steps(&append(refuse(asked.clone(), 2, false))), ["steps[3]"]);
    assert!(idle_steps(&append(asked)).is_empty());
}

#[test]
fn a_transfer_waits_for_the_refusal_that_it_expects() {
    let asked = leading().step(r#"{ "transfer": { "from": 0, "to": 1, "expect": "refused" } }"#);
    asked.breaks(RuleId::UnexpectedResponse);
    assert!(idle_steps(&refuse(asked, 1, false)).is_empty());
}

#[test]
fn the_answer_to_another_request_neither_meets_nor_fails_an_expectation() {
    let asked = leading().step(&propose("a", "any")).step(&propose("b", "accepted"));
    asked.clone().append((0, 1), 1, (0, 0), &[(1, "cmd:a")]).breaks(RuleId::UnexpectedResponse);

    let taken = refuse(asked, 1, true).append((0, 1), 1, (0, 0), &[(1, "cmd:b")]);
    assert_eq!(idle_steps(&taken), ["steps[2]"]);
}

#[test]
fn one_entry_for_two_equal_commands_decides_neither_step() {
    let asked = leading().step(&propose("a", "any")).step(&propose("a", "accepted"));
    assert_eq!(idle_steps(&asked.append((0, 1), 1, (0, 0), &[(1, "cmd:a")])), ["steps[2]", "steps[3]"]);
}

#[test]
fn many_open_requests_do_not_push_out_that_of_a_step() {
    let many = r#"{ "propose": { "to": 0, "command": "b", "count": 300 } }"#;
    let asked = leading().step(&propose("a", "any")).step(many);
    assert_eq!(idle_steps(&asked.append((0, 1), 1, (0, 0), &[(1, "cmd:a")])), ["steps[3]"]);
}
