//! The random draws of a step depend on its verb and on what it draws for, and on nothing else in the file.

use crate::support::scenario;
use seaworthy_outcome::Verdict;
use seaworthy_runner::Run;

/// Steps that crash a random node, each with and without a field that leaves the choice open.
const PAIRS: [(&str, &str); 2] = [
    (r#"{ "crash": "random" }"#, r#"{ "crash": { "nodes": "random", "torn": true } }"#),
    (
        r#"{ "choose": [[{ "crash": 0 }], [{ "crash": 1 }]] }"#,
        r#"{ "choose": [[{ "crash": { "nodes": 0, "torn": true } }], [{ "crash": 1 }]] }"#,
    ),
];

const PICK: &str = r#"{ "pick": { "name": "a", "count": 1, "from": "all" } }, { "crash": "a" }"#;

/// Steps that draw for something else.
const UNRELATED: &str = r#"{ "isolate": "random" }, { "sleep": ["1ms", "2ms"] },
    { "pick": { "name": "b", "count": 1, "from": "random" } }, { "choose": [["heal"], []] }"#;

const SEEDS: u64 = 24;

/// Returns the seeds with which the steps crash node 0.
fn seeds_that_crash_node_0(steps: &str) -> Vec<u64> {
    let is_down = r#"{ "assert": { "not": { "role": { "nodes": 0, "is": "follower" } } } }"#;
    let scenario = scenario(&format!(r#""steps": [{steps}, {is_down}, "stop"]"#));
    let verdict = |seed| Run::unchecked(&scenario).seed(seed).run().expect("no bug is named").verdict;
    (0..SEEDS).filter(|seed| verdict(*seed) == Verdict::Passed).collect()
}

#[test]
fn the_other_fields_of_a_step_leave_its_draws_alone() {
    for (plain, changed) in PAIRS {
        let seeds = seeds_that_crash_node_0(plain);
        assert!(!seeds.is_empty() && (seeds.len() as u64) < SEEDS, "{plain}: {seeds:?}");
        assert_eq!(seeds_that_crash_node_0(changed), seeds, "{changed}");
    }
}

#[test]
fn unrelated_steps_leave_the_draws_of_a_step_alone() {
    for steps in [PAIRS[0].0, PAIRS[1].0, PICK] {
        let longer = format!("{UNRELATED}, {steps}");
        assert_eq!(seeds_that_crash_node_0(&longer), seeds_that_crash_node_0(steps), "{steps}");
    }
}

#[test]
fn a_repeated_step_draws_anew() {
    let once = r#"{ "crash": "random" }"#;
    let twice = format!(r#"{once}, {{ "restart": "crashed" }}, {once}"#);
    assert_ne!(seeds_that_crash_node_0(&twice), seeds_that_crash_node_0(once));
}

/// Capsules of servers depend on this. The seeds are those of simulator version 56.
#[test]
fn a_pick_draws_what_stored_capsules_have_drawn() {
    assert_eq!(seeds_that_crash_node_0(PICK), [7, 8, 9, 11, 12, 13, 16]);
}
