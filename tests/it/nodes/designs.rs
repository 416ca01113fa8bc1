//! No legal design is accused, and a failure names the difference that a node has not declared. `cargo xtask
//! designs` runs `check-node`, all examples and the search on the same Raft.

#[path = "../../../examples/designs/src/raft/mod.rs"]
mod raft;

use crate::support::{example_scenarios, scenario};
use seaworthy::{Outcome, Run, Scenario};
use seaworthy_failure::report;
use seaworthy_fuzz::stepwise::explore::Course;
use seaworthy_node::{Declaration, Feature, register};
use seaworthy_record::violation::Property;
use seaworthy_runner::Limits;
use std::path::Path;

const SECOND_ELECTION: &str = r#""steps": [{ "elect": 0 }, { "sleep": "100ms" }, { "crash": 0 },
        { "elect": 1 }], "end": { "stop": "elected" }"#;

const EMPTY_ENTRIES: &str = r#""initial": { "0": { "log": [1, 1] }, "1": { "log": [1, 1] } },
    "steps": [{ "elect": 0 }, { "propose": "x" }, { "until": { "committed": "x" } }]"#;

const LONE_CANDIDATE: &str =
    r#""steps": [{ "isolate": 0 }, { "until": { "term": { "nodes": 0, "at_least": 2 } } }]"#;

/// Node 1 succeeds a crashed leader in the very next term.
const NEXT_TERM: &str = r#""raft": { "election_timeout": ["2s", "4s"] }, "end": { "stop": "elected" },
    "steps": [{ "elect": 0 }, { "sleep": "100ms" }, { "crash": 0 }, { "elect": 1 },
        { "assert": { "term": { "of": 1, "equals": 2 } } }]"#;

fn declaration(design: &str) -> Declaration {
    let implementation = raft::implementation(design).expect("the switches exist");
    let declaration = implementation.declaration().clone();
    register(implementation);
    declaration
}

fn fitted(design: &str, fields: &str) -> Result<Scenario, String> {
    seaworthy_runner::fit(&scenario(fields), &declaration(design))
}

fn run(design: &str, fields: &str, seed: u64) -> Outcome {
    let scenario = fitted(design, fields).expect("the scenario fits");
    Run::new(&scenario).seed(seed).run().expect("the node is registered")
}

fn cause(design: &str, fields: &str) -> String {
    let outcome = run(design, fields, 1);
    outcome.violation().unwrap_or_else(|| panic!("{design} passes")).cause.clone().unwrap_or_default()
}

#[test]
#[ignore = "slow"]
fn elect_works_with_every_kind_of_timer_and_lease() {
    for timing in ["paper", "ticks", "own_timers", "own_ticks"] {
        for loyalty in ["paper", "sticky", "sticky_until_timeout"] {
            for votes in ["paper", "pre_vote"] {
                let design = format!("{timing}+{loyalty}+{votes}");
                for seed in 0..test_host::bulk(5, 30) {
                    assert_eq!(run(&design, SECOND_ELECTION, seed).violations, [], "{design}, seed {seed}");
                }
            }
        }
    }
}

#[test]
fn a_lease_that_is_shorter_than_the_timeout_costs_no_term() {
    for design in ["ticks+sticky", "own_timers+sticky", "own_ticks+sticky+pre_vote"] {
        let outcome = run(design, NEXT_TERM, 1);
        assert_eq!(outcome.violations, [], "{design}");
        assert_eq!(run(design, NEXT_TERM, 1), outcome, "{design}");
    }
}

#[test]
fn a_scenario_that_a_design_cannot_pass_is_skipped_with_the_reason() {
    for (design, fields, reason) in [
        ("sticky_until_timeout", NEXT_TERM, "refuses votes until its own election timeout"),
        ("own_timers", r#""steps": [{ "hold_timers": 0 }]"#, "runs its own timers"),
        ("pre_vote", LONE_CANDIDATE, "always asks for pre-votes"),
    ] {
        assert_eq!(fitted(design, fields).unwrap_err(), format!("{design} {reason}"));
    }
}

#[test]
fn a_clock_does_not_run_ahead_for_an_election_if_reads_rest_on_it() {
    let node = declaration("own_timers").with_features([Feature::CheckQuorum, Feature::LeaseReads]);
    let leases = r#""raft": { "check_quorum": true, "lease_reads": true }, "steps": [{ "campaign": 0 }]"#;
    assert!(seaworthy_runner::skip_reason(&scenario(leases), &node).unwrap().ends_with("with lease reads"));
}

#[test]
fn a_failure_names_the_difference_that_its_run_shows() {
    let isolated_leader = r#""steps": [LED, { "isolate": "l" },
        { "always": { "role": { "of": "l", "is": "leader" }, "for": "1s" } }]"#;
    let early_command =
        r#""steps": [{ "elect": 0 }, { "propose": { "to": 0, "command": "x", "expect": "accepted" } }]"#;
    let empty_log = r#""steps": [LED, { "assert": { "last_index": { "of": "l", "equals": 0 } } }]"#;
    for (design, fields, difference) in [
        ("pre_vote", LONE_CANDIDATE, "`always_pre_votes`"),
        ("own_ticks", NEXT_TERM, "`own_timers`"),
        ("sticky", NEXT_TERM, "`sticky_leader`"),
        ("ticks+sticky", NEXT_TERM, "`sticky_leader`"),
        ("checks_quorum", isolated_leader, "`always_checks_quorum`"),
        ("slow_start", early_command, "`slow_start`"),
        ("noop", empty_log, "`always_noop`"),
        ("repeats_configuration", empty_log, "`always_noop`"),
        ("no_empty_entries", EMPTY_ENTRIES, "`no_empty_entries`"),
    ] {
        let cause = cause(&format!("{design}+undeclared"), fields);
        assert!(cause.contains(difference) && cause.matches(" (node ").count() == 1, "{design}: {cause}");
    }

    let scenario = fitted("pre_vote+undeclared", LONE_CANDIDATE).unwrap();
    let text = report::text(&scenario, &run("pre_vote+undeclared", LONE_CANDIDATE, 1), "");
    assert!(
        text.contains("\n  cause: possibly an undeclared difference: `always_pre_votes` (node 0 "),
        "{text}"
    );
}

#[test]
fn a_declared_difference_and_a_breach_of_safety_get_no_such_cause() {
    let impossible =
        r#""steps": [{ "elect": 0 }, { "sleep": "100ms" }, { "elect": 1 }, { "assert": "no_leader" }]"#;
    for design in ["paper", "ticks", "own_timers+sticky+pre_vote+noop"] {
        assert_eq!(cause(design, impossible), "", "{design}");
    }

    let alone = r#""steps": [LED, { "isolate": "l" }, { "propose": { "to": "l", "command": "x" } }, { "sleep": "50ms" }]"#;
    let outcome = run("pre_vote+undeclared+commits_without_quorum", alone, 1);
    assert_eq!(outcome.violations[0].property, Property::CommitLegality);
    assert_eq!(outcome.violations[0].cause, None);
}

#[test]
fn a_node_without_empty_entries_starts_with_commands_in_their_place() {
    assert_eq!(run("no_empty_entries", EMPTY_ENTRIES, 1).violations, []);
}

#[test]
fn entries_leaves_out_a_first_entry_that_repeats_the_configuration() {
    let fields = r#""steps": [LED, { "propose": "x" }, { "until": { "committed": "x" } }, { "elect": "f" },
        { "propose": "y" }, { "until": { "committed": "y" } },
        { "assert": { "all": [{ "entries": { "of": "all", "are": ["x", "y"] } },
        { "last_index": { "of": "all", "equals": 4 } }] } }]"#;
    assert_eq!(run("repeats_configuration+undeclared", fields, 1).violations, []);
}

#[test]
fn a_leader_may_send_an_entry_with_its_next_heartbeat() {
    let node = declaration("waits_for_heartbeat");
    for name in ["crash_after_submit", "disconnect_after_submit"] {
        let path = format!("eliben/{name}.json");
        let (_, example) = example_scenarios().into_iter().find(|(it, _)| it == Path::new(&path)).unwrap();
        let scenario = seaworthy_runner::fit(&example, &node).unwrap();
        assert_eq!(Run::new(&scenario).run().unwrap().violations, [], "{name}");
    }
}

#[test]
fn a_failure_leaves_out_what_only_the_built_in_node_must_do() {
    let fields = r#""steps": [{ "assert": { "all": [{ "term": { "of": 0, "equals": 7 } },
        { "builtin_only": { "that": "synced", "why": "timing" } }] } }]"#;
    let text = report::text(&fitted("paper", fields).unwrap(), &run("paper", fields, 1), "");
    assert!(text.contains("expected that the term of node 0 is 7, but "), "{text}");
}

#[test]
fn explore_names_the_timers_that_it_cannot_hold() {
    let scenario = fitted("own_timers", r#""steps": [{ "sleep": "1ms" }]"#).unwrap();
    let refusal = Course::of(&scenario, 1, Limits::default()).err().unwrap();
    assert!(refusal.message.starts_with("own_timers runs its own timers: "), "{refusal}");
}
