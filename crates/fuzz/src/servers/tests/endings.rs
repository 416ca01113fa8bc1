//! Tests how the runs of a server end.

use super::{RUNS, drawn, offering_everything, program};
use crate::trials::Trial;
use seaworthy_node::{ClientOperation, Declaration, FaultTolerance};
use seaworthy_scenario::{Core, End, Scenario, Step};

fn has_quorum_end(scenario: &Scenario) -> bool {
    matches!(&scenario.end, End::Live(live) if live.core != Core::All)
}

#[test]
fn a_quarter_of_the_runs_that_may_lose_a_voter_end_with_bare_quorums() {
    let (small, large): (Vec<_>, Vec<_>) =
        drawn(&offering_everything()).into_iter().partition(|scenario| scenario.nodes < 3);
    assert!(!small.is_empty() && !small.iter().any(has_quorum_end));

    let percent = large.iter().filter(|scenario| has_quorum_end(scenario)).count() * 100 / large.len();
    assert!((20..=30).contains(&percent), "{percent}% of {RUNS} runs");
}

fn is_brief(scenario: &Scenario) -> bool {
    matches!(&scenario.end, End::Live(live) if live.brief)
}

#[test]
fn a_quarter_of_the_runs_get_the_full_check_and_so_does_a_trial_whose_word_does_not_say_otherwise() {
    let node = offering_everything();
    let runs = drawn(&node);
    let percent = runs.iter().filter(|scenario| !is_brief(scenario)).count() * 100 / runs.len();
    assert!((20..=30).contains(&percent), "{percent}% of {RUNS} runs");

    for parent in runs.into_iter().take(4) {
        let ends_briefly =
            |word: &str| is_brief(&word.parse::<Trial>().unwrap().scenario(parent.clone(), &node).unwrap());
        let words = ["restart", "restart+quorum+limit:9", "restart+brief", "restart+quorum+brief+limit:9"];
        assert_eq!(words.map(ends_briefly), [false, false, true, true]);
    }
}

#[test]
fn a_server_without_fault_tolerance_gets_no_bare_quorum() {
    let mut program = program(&[ClientOperation::Put, ClientOperation::Get], &[]);
    program.server.as_mut().unwrap().fault_tolerance = FaultTolerance::Voters(0);
    assert!(!drawn(&Declaration::new("server", "1").with_program(program)).iter().any(has_quorum_end));
}

#[test]
fn the_nodes_are_asked_before_a_final_kill() {
    let mut count = 0;
    for scenario in drawn(&offering_everything()) {
        if let [.., before, Step::Kill(killed)] = &scenario.steps[..] {
            assert!(matches!(before, Step::AwaitService(asked) if asked.nodes == killed.nodes));
            count += 1;
        }
    }
    assert!(count > RUNS / 10);
}

#[test]
fn only_the_name_of_a_trial_decides_whether_it_ends_with_bare_quorums() {
    let node = offering_everything();
    for parent in drawn(&node).into_iter().take(16) {
        for (word, expected) in
            [("restart", false), ("restart+quorum", true), ("restart+quorum+limit:9", true)]
        {
            let trial: Trial = word.parse().unwrap();
            assert_eq!(trial.to_string(), word);
            assert_eq!(has_quorum_end(&trial.scenario(parent.clone(), &node).unwrap()), expected);
        }
    }
}

#[test]
fn a_trial_asks_its_node_before_each_further_restart() {
    let node = offering_everything();
    let trial: Trial = "restart+pause,0,0,0,0".parse().unwrap();
    let mut count = 0;
    for parent in drawn(&node).into_iter().take(64) {
        let steps = trial.scenario(parent, &node).unwrap().steps;
        for pair in steps.windows(2).filter(|pair| matches!(pair[1], Step::Kill(_) | Step::Crash(_))) {
            assert!(matches!(pair[0], Step::AwaitService(_)));
            count += 1;
        }
    }
    assert!(count > 0);
}
