//! What steps and scenarios need of a node, with a case on each side of a condition.

use super::*;
use crate::Name;
use seaworthy_record::violation::Property;

#[test]
fn a_server_takes_no_empty_value_and_only_json_as_a_command() {
    let all = server(&[Put, Get, CompareAndSwap, Execute, Query]);
    for (call, node, is_taken) in [
        (r#""cas": { "key": "a", "value": "c" }"#, &all, true),
        (r#""cas": { "key": "a", "expected": "", "value": "c" }"#, &all, false),
        (r#""cas": { "key": "a", "expected": "b", "value": "" }"#, &all, false),
        (r#""append": { "key": "a", "value": "" }"#, &server(&[Append, Read]), false),
        (r#""put": { "key": "a", "value": "b" }"#, &all, true),
        (r#""put": { "key": "a", "value": "b" }"#, &server(&[Execute]), false),
        (r#""put": { "key": "a", "value": "b" }"#, &server(&[Enqueue, Dequeue]), false),
        (r#""execute": "1""#, &server(&[Execute]), true),
        (r#""execute": "1""#, &server(&[Query]), false),
        (r#""execute": "{""#, &all, false),
        (r#""query": "1""#, &all, true),
        (r#""query": "1""#, &server(&[Execute]), false),
        (r#""query": "{""#, &all, false),
    ] {
        assert_eq!(can_do(&step(&format!(r#"{{ "call": {{ {call} }} }}"#)), node), is_taken, "{call}");
    }
}

#[test]
fn a_server_shows_a_step_nothing_of_its_raft() {
    let node = server_of(ServerOffer {
        operations: vec![Put, Get, Leader],
        administration: vec!["defrag".into()],
        ..ServerOffer::default()
    });
    for (text, is_possible) in [
        (r#"{ "read": "local" }"#, false),
        (r#"{ "elect": 0 }"#, false),
        (r#"{ "campaign": 0 }"#, false),
        (r#"{ "hand_over": { "nodes": 1 } }"#, false),
        (r#"{ "change": "-2" }"#, false),
        (r#"{ "replace": { "node": 2 } }"#, false),
        (r#"{ "snapshot": 0 }"#, false),
        (r#"{ "provoke": {} }"#, false),
        (r#"{ "pin": { "message": { "from": 0, "to": 1, "kind": "PreVote", "drop": true } } }"#, false),
        (r#"{ "kill": "learners" }"#, false),
        (r#"{ "kill": [0, "leader of term 2"] }"#, false),
        (r#"{ "administer": { "operation": "defrag", "nodes": 0 } }"#, true),
        (r#"{ "reset_connections": { "from": 0, "to": 1 } }"#, true),
        (r#"{ "set_clock": { "nodes": 0, "wall": "1s" } }"#, true),
        (r#"{ "assert": { "single_leader": { "same_term_as": "old" } } }"#, false),
        (r#"{ "assert": { "any": ["no_leader", "synced"] } }"#, false),
        (r#"{ "assert": { "all": ["no_leader", "synced"] } }"#, false),
        (
            r#"{ "assert": { "all": ["single_leader", "no_leader", { "leader_is": 0 }, "clients_done"] } }"#,
            true,
        ),
        (r#"{ "assert": { "all": [{ "halted": 0 }, { "count": { "of": "up", "equals": 1 } }] } }"#, true),
        (
            r#"{ "assert": { "all": [{ "calls": { "at_most": 1 } }, { "elapsed": { "at_most": "1s" } }] } }"#,
            true,
        ),
        (r#"{ "assert": { "without_service": { "at_most": "1s" } } }"#, true),
        (r#"{ "assert": { "builtin_only": { "that": "synced", "why": "timing" } } }"#, true),
    ] {
        assert_eq!(can_do(&step(text), &node), is_possible, "{text}");
    }
}

/// Returns a Go program that shows too little for a property.
fn hiding(property: Property) -> Declaration {
    program(|program| program.recognition.unchecked = vec![(vec![property], "hidden".into())])
}

#[test]
fn each_lack_of_a_node_rules_out_its_steps() {
    let lacks: [(Declaration, &[&str]); 17] = [
        (without(Feature::Transfer), &[r#""hand_over": { "nodes": 1 }"#]),
        (without(Feature::ReportUnreachable), &[r#""report_unreachable": { "at": 0, "of": 1 }"#]),
        (without(Feature::Snapshots), &[r#""snapshot": 0"#, r#""force_new_cluster": 0"#]),
        (
            without(Feature::ConfigurationChanges),
            &[r#""replace": { "node": 2 }"#, r#""force_new_cluster": 0"#],
        ),
        (
            without(Feature::JointConsensus),
            &[r#""change": ["-1", "-2"]"#, r#""change": { "changes": "-2", "transition": "implicit" }"#],
        ),
        (
            without(Feature::ExplicitJoint),
            &[r#""leave_joint": {}"#, r#""change": { "changes": "-2", "transition": "explicit" }"#],
        ),
        (without(Feature::Learners), &[r#""change": ["-1", "learner +2"]"#]),
        (
            without(Feature::Reads),
            &[
                r#""read": "lease""#,
                r#""read": "follower""#,
                r#""call": { "get": "a", "kind": "read_index" }"#,
            ],
        ),
        (
            complete().with_abilities(|it| it.owns_timers = true),
            &[
                r#""release_timers": 0"#,
                r#""tick": { "nodes": 0, "timer": "election" }"#,
                r#""pin": { "election_timeout": { "node": 0, "delays": ["1s"] } }"#,
            ],
        ),
        (
            complete().with_abilities(|it| it.owns_state_machine = true),
            &[r#""complete_apply": 0"#, r#""release_applies": 0"#],
        ),
        (
            program(|_| {}),
            &[
                r#""restore": 0"#,
                r#""force_new_cluster": 0"#,
                r#""fail_read": { "nodes": 0 }"#,
                r#""misdirect_write": { "nodes": 0, "file": "log" }"#,
                r#""assert": { "storage_operations": { "of": 0, "equals": 1 } }"#,
                r#""assert": { "members": { "of": 0, "at": 1, "absent": true } }"#,
            ],
        ),
        (
            complete().with_abilities(|it| it.makes_calls = true),
            &[r#""redirect": { "from": 0, "to": 1, "reaches": 2 }"#],
        ),
        (
            complete().with_conventions([Convention::OrderedTransport]),
            &[r#""redirect": { "from": 0, "to": 1, "reaches": 2 }"#],
        ),
        (
            program(|it| it.lacks_commands = true),
            &[r#""propose": "x""#, r#""call": { "get": "a" }"#, r#""read": "local""#],
        ),
        (
            program(|it| it.lacks_persistence = true),
            &[
                r#""kill": 0"#,
                r#""reboot": 0"#,
                r#""shutdown": 0"#,
                r#""fill_disk": 0"#,
                r#""fail_write": { "nodes": 0, "what": "fsync" }"#,
                r#""crash_at": { "node": 0, "operation": "next" }"#,
                r#""kill_at": { "node": 0, "operation": "next" }"#,
                r#""restart_with": { "nodes": 0, "raft": { "pre_vote": true } }"#,
            ],
        ),
        (
            hiding(Property::NoTruncationBelowCommit),
            &[
                r#""assert": { "log_length": { "of": 0, "equals": 1 } }"#,
                r#""assert": { "index": { "of": 0, "which": "base", "equals": 1 } }"#,
                r#""assert": { "entries": { "of": 0, "which": "base", "count": 1 } }"#,
            ],
        ),
        (hiding(Property::LogMatching), &[r#""assert": { "entries": { "of": 0, "count": 1 } }"#]),
    ];

    for (node, texts) in lacks {
        for text in texts {
            let step = step(&format!("{{ {text} }}"));
            assert!(can_do(&step, &complete()) && !can_do(&step, &node), "{text}");
        }
    }
}

#[test]
fn a_lack_does_not_rule_out_similar_steps() {
    let operated = complete().with_operations(["defrag"]);
    let tunable = complete().with_setting("sync", ["on"]);

    for (text, node, is_possible) in [
        (r#""read": "local""#, &plain(), true),
        (r#""call": { "get": "a" }"#, &plain(), true),
        (r#""read": "lease""#, &without(Feature::FollowerReads), true),
        (r#""change": "-leader""#, &without(Feature::JointConsensus), true),
        (
            r#""change": { "changes": "-2", "transition": "implicit" }"#,
            &without(Feature::ExplicitJoint),
            true,
        ),
        (r#""assert": { "members": { "of": 0, "voters": [0] } }"#, &program(|_| {}), true),
        (
            r#""assert": { "entries": { "of": 0, "which": "applied", "count": 1 } }"#,
            &hiding(Property::LogMatching),
            true,
        ),
        (r#""administer": { "operation": "defrag", "nodes": 0 }"#, &operated, true),
        (r#""administer": { "operation": "other", "nodes": 0 }"#, &operated, false),
        (r#""provoke": { "administer": ["defrag"] }"#, &operated, true),
        (r#""provoke": { "administer": ["defrag", "other"] }"#, &operated, false),
        (r#""restart_with": { "nodes": 0, "settings": { "sync": "on" } }"#, &tunable, true),
        (r#""restart_with": { "nodes": 0, "settings": { "sync": "on" } }"#, &complete(), false),
        (r#""restart_with": { "nodes": 0, "settings": { "parts": "real" } }"#, &tunable, false),
        (r#""reset_connections": { "from": 0, "to": 1 }"#, &complete(), false),
        (r#""set_clock": { "nodes": 0, "step": "1s" }"#, &complete(), true),
        (r#""set_clock": { "nodes": 0, "wall": "1s" }"#, &complete(), false),
    ] {
        assert_eq!(can_do(&step(&format!("{{ {text} }}")), node), is_possible, "{text}");
    }
}

#[test]
fn an_ordered_transport_rules_out_only_the_disorder_of_a_certain_message() {
    let node = complete().with_conventions([Convention::OrderedTransport]);
    let one = |more| format!(r#"{{ "deliver_one": {{ "from": 0, "to": 1{more} }} }}"#);
    let pin = |fate| format!(r#"{{ "message": {{ "from": 0, "to": 1, "kind": "PreVote", {fate} }} }}"#);
    let pin_step = |fate| format!(r#"{{ "pin": {} }}"#, pin(fate));
    let shuffle = r#"{ "repeat": { "times": 2, "steps": [{ "shuffle": { "to": 1 } }] } }"#;
    for (steps, fits) in [
        (one(""), true),
        (one(r#", "copy": true"#), false),
        (one(r#", "term": 1, "kind": "AppendEntries", "nth": 2"#), false),
        (pin_step(r#""latency": "1s""#), true),
        (pin_step(r#""count": 1, "drop": true"#), true),
        (pin_step(r#""count": 1, "latency": "1s""#), false),
        (pin_step(r#""term": 1, "nth": 1, "latency": "1s""#), false),
        (r#"{ "hold_pending": { "to": 1 } }"#.into(), false),
        (shuffle.into(), false),
    ] {
        let written = scenario("", &steps);
        assert_eq!(fit(&written, &node, &LENIENT).is_ok(), fits, "{steps}");
        let own = Scenario { implementation: Some("own".into()), ..written };
        assert!(fit(&own, &node, &LENIENT).is_ok(), "{steps}");
    }

    let pinned = scenario(&format!(r#""pins": [{}]"#, pin(r#""count": 1, "latency": "1s""#)), SLEEP);
    assert!(fit(&pinned, &node, &LENIENT).is_err());
}

#[test]
fn a_program_with_threads_counts_as_having_blocking_storage() {
    let blocking = scenario(r#""not_for": ["blocking_storage"]"#, SLEEP);
    assert!(fit(&blocking, &complete(), &LENIENT).is_ok());
    assert!(fit(&blocking, &program(|_| {}), &LENIENT).is_err());
    let ordered = scenario(r#""not_for": ["ordered_transport"]"#, SLEEP);
    assert!(fit(&ordered, &program(|_| {}), &LENIENT).is_ok());
}

#[test]
fn no_trial_rules_out_a_tuning_option_on_a_server() {
    let runner = Runner { holds: |scenario, _| scenario.raft.apply_delay.is_some(), ..LENIENT };
    let written = scenario(r#""raft": { "apply_delay": { "constant": "1ms" } }"#, SLEEP);
    assert!(fit(&written, &program(|_| {}), &runner).is_err());
    assert!(fit(&written, &server(&[Put, Get]), &runner).is_ok());
}

#[test]
fn a_trial_also_runs_the_seed_of_its_scenario() {
    let runner = Runner { holds: |scenario, seed| !scenario.raft_keys().is_empty() || seed != 77, ..LENIENT };
    for (seed, fits) in [(77, false), (78, true)] {
        let written = scenario(&format!(r#""seed": {seed}, "raft": {{ "entries_per_append": 1 }}"#), SLEEP);
        assert_eq!(fit(&written, &without(Feature::EntriesPerAppend), &runner).is_ok(), fits);
    }
}

#[test]
fn an_imitated_difference_overrides_the_options_of_single_nodes() {
    type Holds = fn(&Scenario, u64) -> bool;
    let cases: [(_, _, Holds); 2] = [
        (Difference::AlwaysPreVotes, "pre_vote", |it, _| !it.options_of(1).pre_vote),
        (Difference::AlwaysChecksQuorum, "check_quorum", |it, _| !it.options_of(1).check_quorum),
    ];
    for (difference, option, holds) in cases {
        let written = scenario(&format!(r#""node_options": {{ "1": {{ "{option}": false }} }}"#), SLEEP);
        let node = complete().with_differences([difference]);
        assert!(fit(&written, &node, &Runner { holds, ..LENIENT }).is_err(), "{option}");
    }
}

#[test]
fn a_voting_role_needs_a_node_in_the_initial_configuration() {
    let role = |name: &str, votes| NodeRole { name: name.into(), votes, ..NodeRole::default() };
    let roles = vec![role("store", true), role("witness", true), role("proxy", false)];
    let node = server_of(ServerOffer { roles, ..ServerOffer::default() });
    for (voters, is_right) in [("[0, 1]", true), ("[0]", false)] {
        let mut written = scenario(&format!(r#""members": {{ "voters": {voters} }}"#), SLEEP);
        written.roles = ["store", "witness", "proxy"].map(|it| Name::of_role(it).unwrap()).into();
        assign_roles(&mut written, &node, &|_| 2);
        assert_eq!(written.nodes, 3, "a scenario keeps the roles that it has");
        assert_eq!(wrong_roles(&written, &node).is_none(), is_right, "{voters}");
    }
}

#[test]
fn a_setting_needs_a_value_and_an_operation_a_valid_name() {
    assert!(misdeclared(&complete().with_setting("sync", [""; 0])).is_some());
    assert!(misdeclared(&complete().with_operations(["two words"])).is_some());
    assert_eq!(misdeclared(&complete().with_operations(["defrag"]).with_drills(["round_trips"])), None);
}
