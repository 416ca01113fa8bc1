//! What a program declares is checked while faults last.

use super::program_warnings;
use super::script::{NO_REPLY, Script, at_once, numbers};
use crate::host::value::Value;
use seaworthy_record::violation::RuleId;

/// Node 0 says that it leads term 1, or that it does not.
fn status(script: Script, leads: bool, commit: i64) -> Script {
    script.frame(0, numbers(&[9, 1, leads.into(), 0, commit]))
}

fn leading(declared: &'static [&'static str]) -> Script {
    let mut script = Script::raft();
    script.has_status = true;
    script.declared = declared;
    status(script.vote((0, 1), 1, (0, 0)), true, 0)
}

/// Node 0 sends a heartbeat to a node every 50 ms, for two seconds.
fn heartbeats(script: Script, to: u64, reply: &[i64]) -> Script {
    (0..40).fold(script, |script, _| script.send((0, to), 1, (0, 0), &[], at_once(reply)).wait(4))
}

#[test]
fn a_leader_that_checks_its_quorum_steps_down_without_one() {
    let checking = |options| {
        let mut script = leading(&[]);
        script.features = &["check_quorum", "learners"];
        script.options = options;
        script
    };
    let on = r#""raft": { "check_quorum": true },"#;

    heartbeats(checking(on), 1, &[1, 1]).passes();
    heartbeats(checking(on), 1, &[]).breaks(RuleId::LeadsWithoutQuorum);
    heartbeats(status(checking(on), false, 0), 1, &[]).passes();
    heartbeats(checking(""), 1, &[]).passes();

    let with_learner =
        r#""raft": { "check_quorum": true }, "members": { "voters": [0, 1], "learners": [2] },"#;
    heartbeats(checking(with_learner), 2, &[1, 1]).breaks(RuleId::LeadsWithoutQuorum);

    let paused = checking(on).step(r#"{ "pause": 0 }"#).wait(200).step(r#"{ "resume": 0 }"#);
    heartbeats(paused, 1, &[1, 1]).passes();
}

#[test]
fn heartbeats_end_with_the_leadership_if_that_is_declared() {
    let deposed = |declared| heartbeats(heartbeats(status(leading(declared), false, 0), 1, &[]), 1, &[]);
    deposed(&["ends_heartbeats"]).breaks(RuleId::NeedlessHeartbeats);
    deposed(&[]).passes();

    let again = leading(&["ends_heartbeats"]).vote((0, 1), 2, (0, 0)).frame(0, numbers(&[9, 2, 1, 0, 0]));
    let two_terms = (0..80).fold(again.frame(0, numbers(&[9, 2, 0, 0, 0])), |script, round| {
        script.send((0, 1), 1 + round % 2, (0, 0), &[], NO_REPLY).wait(4)
    });
    two_terms.breaks(RuleId::NeedlessHeartbeats);
    heartbeats(heartbeats(leading(&["ends_heartbeats"]), 1, &[]), 1, &[]).passes();
}

#[test]
fn entries_end_with_the_leadership_too() {
    let sends = |script| {
        (0..80).fold(script, |it: Script, _| it.send((0, 1), 1, (0, 0), &[(1, "cmd:a")], NO_REPLY).wait(4))
    };
    sends(status(leading(&["ends_heartbeats"]), false, 0)).breaks(RuleId::NeedlessHeartbeats);
    sends(leading(&["ends_heartbeats"])).passes();
}

#[test]
fn a_voter_that_hears_nothing_campaigns_if_that_is_declared() {
    let led = |declared, members| {
        let mut script = leading(declared);
        script.features = &["learners"];
        script.options = members;
        heartbeats(script, 1, &[1, 1])
    };
    let declared = &["starts_elections"];

    assert_eq!(
        led(declared, "").breaks(RuleId::VoterNeverCampaigns).outcome.violations[0].node.unwrap().0,
        2
    );
    led(&[], "").passes();
    led(declared, r#""members": { "voters": [0, 1], "learners": [2] },"#).passes();
}

#[test]
fn a_program_without_threads_exits_when_it_is_shut_down() {
    let steps = r#"{ "shutdown": 0 }, { "assert": { "count": { "of": "crashed", "equals": 1 } } }"#;
    let run = leading(&["has_stop"]).step(steps).passes();
    assert!(run.outcome.at.nanos() < 100_000_000 && program_warnings(&run.outcome).is_empty());
}

/// A node reports a write with this meaning.
fn wrote(script: Script, node: u64, meaning: Vec<Value<'static>>) -> Script {
    script.frame(node, [12.into(), 0.into(), Value::List(Vec::new()), Value::list([Value::List(meaning)])])
}

/// Nodes 0 and 1 vote for node 0 in term 1, and store that.
fn elected(members: &'static str) -> Script {
    let mut script = Script::raft();
    script.has_status = true;
    script.declared = &["describes_writes"];
    script.features = &["learners", "configuration_changes"];
    script.options = members;

    let vote = |script, node| wrote(wrote(script, node, numbers(&[0, 1])), node, numbers(&[1, 1, 0]));
    status([0, 1].into_iter().fold(script, vote), true, 0)
}

#[test]
fn a_learner_does_not_lead() {
    elected("").passes();
    elected(r#""members": { "voters": [1], "learners": [0, 2] },"#).breaks(RuleId::NonVoterLeads);
}

#[test]
fn a_learner_does_not_count_for_a_commit() {
    let leader = || elected(r#""members": { "voters": [0, 1], "learners": [2] },"#);
    let committed_on = |script, follower| {
        let entry = || [numbers(&[2, 1, 1]), vec!["cmd:x".into()]].concat();
        let script = wrote(script, follower, numbers(&[0, 1]));
        status(wrote(wrote(script, 0, entry()), follower, entry()), true, 1)
    };
    committed_on(leader(), 1).passes();
    committed_on(leader(), 2).breaks(RuleId::CommitWithoutVoters);

    // The leader may use its next configuration before it writes it.
    let removal = r#"{ "change": { "to": 0, "changes": "-1", "expect": "any" } }"#;
    committed_on(leader().step(removal), 2).passes();

    let refused = leader().step(removal).frame(0, numbers(&[7, 1, 0]));
    committed_on(refused, 2).breaks(RuleId::CommitWithoutVoters);
}
