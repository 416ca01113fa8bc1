//! Tests what is recognised in a program, and its network and storage.

mod envelopes;
mod fake_server;
mod fake_store;
mod floods;
mod inference;
mod machine;
mod predicates;
mod promises;
mod quorums;
mod requests;
mod script;
mod server_work;
mod servers;
mod verdicts;

use crate::host::description::{Description, DescriptionError};
use crate::host::value::Value;
use script::{APPEND, NO_REPLY, Script, Signature, VOTE, late, record};
use seaworthy_outcome::{Outcome, RunWarningKind};
use seaworthy_record::record::{Directive, Note, Recognition, StepRefusal, StepResult};
use seaworthy_record::violation::Property::{self, *};
use seaworthy_record::violation::RuleId;
use sim_core::{DeathKind, ProcessId};

/// Returns the sentences about what the programs of a run did not do or show.
fn program_warnings(outcome: &Outcome) -> Vec<String> {
    let kinds = [
        RunWarningKind::MissedStall,
        RunWarningKind::OpaqueEntries,
        RunWarningKind::ServerProblem,
        RunWarningKind::OpenCall,
    ];
    kinds.into_iter().flat_map(|kind| outcome.sentences(kind)).collect()
}

fn recognition(script: &Script) -> Recognition {
    let program = script.connect().expect("the program is valid");
    program.declaration().recognition().expect("its records are inferred").clone()
}

/// Asserts which properties these methods lose, compared with the usual ones, and a part of the first reason.
#[track_caller]
fn loses(methods: &[Signature], properties: &[Property], reason: &str) {
    let usual = recognition(&Script::raft()).unchecked;
    let lost = recognition(&Script::of(methods)).unchecked.split_off(usual.len());
    assert_eq!(lost.iter().flat_map(|(lost, _)| lost.clone()).collect::<Vec<_>>(), properties, "{lost:?}");
    assert!(lost.first().is_none_or(|(_, why)| why.contains(reason)), "{lost:?}");
}

#[test]
fn a_description_needs_each_field_once_and_in_any_order() {
    let error = |fields: &[(&str, Value<'_>)]| Description::read(&record(fields)).err();
    let mut all = Script::raft().fields();
    all.reverse();
    assert_eq!(error(&all), None);

    for index in 0..all.len() {
        let mut fields = all.clone();
        let (name, _) = fields.remove(index);
        assert_eq!(error(&fields), Some(DescriptionError::Missing(name)));

        fields.push((name, Value::Nil));
        assert!(error(&fields).is_some(), "`{name}` accepts nil");
    }

    for name in ["colour", "is_lab"] {
        let mut fields = all.clone();
        fields.push((name, true.into()));
        assert_eq!(error(&fields), Some(DescriptionError::Unexpected(name.into())));
    }
}

#[test]
fn the_usual_methods_are_recognised_in_other_spellings() {
    let script = Script::of(&[
        ["HandleVote", "Cur_Term CandidateID$ Last_Index Last_Term", "Granted?"],
        ["Append", "LeaderTerm PreLogIndex PreLogTerm Logs[Data$,EntryTerm]", "Accepted?"],
        ["Heartbeat", "Term LeaderCommit", "Term"],
        ["InstallSnapshot", "Term LastIncludedIndex LastTerm Data$", "Term"],
        ["AddVoter", "Id", "Success?"],
    ]);
    let expected = [
        "terms and votes in HandleVote",
        "terms, leaders and entries in Append",
        "terms and leaders in Heartbeat",
        "leaders and snapshots in InstallSnapshot",
        "commands in the entries that it applies",
    ];
    assert_eq!(recognition(&script).recognised, expected);
    loses(&script.methods, &[], "");
}

#[test]
fn a_request_that_may_be_a_pre_vote_is_no_vote() {
    let votes = [DurableVote, LeaderCompleteness];
    let with = |arguments, reply| [["RequestVote", arguments, reply], APPEND];
    loses(&with("Term LastLogIndex LastLogTerm PreVote?", "VoteGranted?"), &[], "");
    loses(&with("Term LastLogIndex LastLogTerm Trial?", "VoteGranted?"), &votes, "the field `Trial`");
    loses(&with("Term LastLogIndex LastLogTerm Phase$", "VoteGranted?"), &votes, "the field `Phase`");
    loses(&with("Term LastLogIndex LastLogTerm PreVote", "VoteGranted?"), &votes, "the field `PreVote`");
    loses(&with("Term LastLogIndex LastLogTerm", "Success? Yes?"), &votes, "no field `VoteGranted`");
    loses(&with("Epoch LastLogIndex LastLogTerm", "VoteGranted?"), &votes, "no field `Term`");
    let named = |name| [name, VOTE[1], VOTE[2]];
    loses(&[named("RequestPreVote"), VOTE, APPEND], &[], "");
    loses(&[named("StrawVote"), VOTE, APPEND], &votes, "StrawVote or RequestVote may be a pre-vote");
    loses(&[named("ProbeVote"), named("Elect"), APPEND], &votes, "ProbeVote or Elect may be a pre-vote");
}

#[test]
fn logs_are_not_checked_if_an_entry_can_travel_unseen() {
    let logs = [LogMatching, LeaderCompleteness];
    let without_terms = ["AppendEntries", "Term PrevLogIndex PrevLogTerm Entries[Command$]", APPEND[2]];
    loses(&[VOTE, without_terms], &logs, "AppendEntries may carry entries");
    let not_bool = "`Success` in the reply to AppendEntries is not a `bool`";
    loses(&[VOTE, ["AppendEntries", APPEND[1], "Term Success"]], &logs, not_bool);
    loses(&[VOTE, ["AppendEntries", APPEND[1], "Term Code"]], &logs, "a reply with `Success`");
    loses(
        &[VOTE, ["AppendEntries", "Term PrevLogIndex PrevLogTerm Data$", APPEND[2]]],
        &logs,
        "no AppendEntries has",
    );
    loses(&[VOTE, APPEND, ["CatchUp", "From", "Batch[Term,Command$]"]], &logs, "CatchUp may carry entries");
    loses(&[["RequestVote", "Term", VOTE[2]], APPEND], &[LeaderCompleteness], "`LastLogIndex`");
}

#[test]
fn liveness_is_not_checked_if_an_idle_leader_cannot_be_seen() {
    let ping = ["Ping", "Term", "Term"];
    loses(&[VOTE, APPEND, ping], &[], "");
    loses(
        &[APPEND, ping],
        &[DurableVote, LeaderCompleteness, Convergence],
        "no method is recognised as RequestVote",
    );
}

#[test]
fn a_program_with_nothing_recognised_needs_a_status() {
    let mut script = Script::of(&[["Step", "Kind Epoch Payload$", ""]]);
    assert!(script.connect().err().is_some_and(|error| error.to_string().contains("`Program.Status`")));
    script.has_status = true;
    let expected = ["roles and commits in its status", "commands in the entries that it applies"];
    assert_eq!(recognition(&script).recognised, expected);
    let leads = |script: Script, node, term: u64| script.frame(node, [9.into(), term.into(), true.into()]);
    let script = leads(script, 0, 1).call((0, 1), 0, &[2, 1], &[0]).apply(0, 2, "cmd:a").apply(1, 2, "cmd:a");
    leads(script.clone(), 1, 2).apply(1, 4, "cmd:b").apply(0, 4, "cmd:b").passes();
    leads(script.clone(), 1, 1).breaks(RuleId::TwoLeaders);
    script.apply(2, 2, "cmd:b").breaks(RuleId::AppliedOtherCommand);
}

#[test]
fn a_timing_must_be_in_order() {
    let with = |timing| {
        let mut script = Script::raft();
        script.timing = timing;
        script.connect().err()
    };
    assert_eq!(with([1, 2, 2]), None);
    for timing in [[0, 2, 3], [2, 2, 3], [1, 3, 2]] {
        assert!(with(timing).is_some_and(|error| error.to_string().contains("invalid `Program.Timing`")));
    }
}

#[test]
fn a_call_fails_when_its_time_is_up_and_its_late_reply_is_dropped() {
    let refusal = |acts| late(&[0, 0], acts);
    let script =
        Script::raft().call_late((0, 1), 0, vec![], refusal(0)).call_late((0, 2), 0, vec![], refusal(20));
    assert_eq!(script.wait(25).passes().printed(0), ["answered", "failed"]);
}

#[test]
fn a_durable_write_outlasts_a_crash_and_runs_repeat() {
    let write = |script: Script, key: &str, value: Value<'_>| {
        script.frame(1, [3.into(), 1.into(), Value::list([Value::list([key.into(), value])])])
    };
    let script = write(write(Script::raft(), "a", "1".into()), "b", "2".into()).restart(1);
    let script = write(script, "a", Value::Nil).restart(1);
    assert_eq!(script.passes().printed(1), ["has a", "has b", "has b"]);
    assert_eq!(script.passes().outcome.digest, script.passes().outcome.digest);
}

#[test]
fn a_death_or_an_invalid_action_fails_the_run_with_its_cause() {
    let cases = [
        (Script::raft().panic(1), "raft.go:7"),
        (Script::raft().call((0, 7), 0, &[], &[]), "a call to node 7"),
        (Script::raft().frame(0, [2.into(), 5.into()]), "a reply to no call"),
        (Script::raft().frame(0, [6.into(), 1.into(), "garbage".into()]), "no state machine wrote"),
        (Script::raft().apply(0, 0, "cmd:a"), "set `Program.CountsFromZero`"),
    ];
    for (script, cause) in cases {
        let violation = script.breaks(RuleId::Panicked).outcome.violations.remove(0);
        assert!(violation.what.contains(cause), "{violation:?}");
    }
}

#[test]
fn a_limit_of_the_simulator_is_an_error_even_if_panics_are_waived() {
    let wiped = Script::raft().step(r#"{ "crash": 1 }, { "wipe": 1 }, { "restart": 1 }"#).wait(1);
    for script in [Script::raft(), wiped] {
        let mut script = script.panic(1);
        script.death = Some((DeathKind::Unsupported, "it needs \u{1b}mount"));

        let message = script.try_on(3).err().expect("the run has no verdict").message;
        assert!(message.starts_with("cannot simulate node 1") && message.contains("mount (at raft.go:7)"));
        assert!(!message.contains('\u{1b}'));
    }
}

#[test]
fn a_request_that_is_too_deep_is_a_limit_of_the_simulator() {
    let deep = (0..100).fold(Value::Nil, |inner, _| Value::list([inner]));
    let error = Script::raft().call_late((0, 1), 0, vec![deep], NO_REPLY).try_on(3).err();
    assert!(error.expect("the run has no verdict").message.contains("100 levels deep"));
}

#[test]
fn a_panic_keeps_the_writes_that_a_crash_loses() {
    let pairs = Value::list([Value::list(["a", "1"])]);
    let mut script = Script::raft().step(r#"{ "hold_writes": 1 }"#).frame(1, [3.into(), 1.into(), pairs]);
    script.options = r#""check_only": ["election_safety"],"#;
    assert!(script.clone().restart(1).passes().printed(1).is_empty());

    let script = script.panic(1).step(r#"{ "restart": 1 }"#);
    assert_eq!(script.passes().printed(1), ["has a"]);
    assert_eq!(script.passes().outcome.digest, script.passes().outcome.digest);
}

#[test]
fn a_panic_closes_the_connections_that_a_crash_leaves_open() {
    let mut script = Script::raft().connect_to_node_1();
    script.options = r#""check_only": ["election_safety"],"#;
    assert!(script.clone().restart(1).passes().printed(0).is_empty());
    assert_eq!(script.panic(1).passes().printed(0), ["disconnected"]);
}

#[test]
fn the_text_of_a_death_does_not_decide_its_kind() {
    for kind in [DeathKind::Panic, DeathKind::RuntimeError, DeathKind::Hang, DeathKind::OutOfMemory] {
        for message in ["x", "panic: runtime error: x", sim_core::program::Death::ENDLESS_LOOP] {
            let mut script = Script::raft().panic(1);
            script.death = Some((kind, message));

            let violation = script.breaks(RuleId::Panicked).outcome.violations.remove(0);
            assert_eq!(violation.death_kind(), Some(kind), "{message}");
        }
    }
}

#[test]
fn a_proposal_without_an_answer_claims_no_reason_for_its_refusal() {
    let step = r#"{ "propose": { "to": 0, "command": "a", "expect": "refused" } }"#;
    let results = Script::raft().wait(1).step(step).passes().of(0, |note| match note {
        Note::Directive(directive) => match **directive {
            Directive::StepEnded { result, .. } => Some(result),
            _ => None,
        },
        _ => None,
    });
    assert_eq!(results, [StepResult::Refused { node: ProcessId(0), why: StepRefusal::Unanswered }]);
}

#[test]
fn a_program_that_the_engine_has_slowed_fails_no_expectation() {
    let mut script = Script::raft().step(r#"{ "until": { "that": "single_leader", "within": "1s" } }"#);
    assert!(script.run_on(3).outcome.violation().is_some());

    script.is_slowed = true;
    let error = script.try_on(3).err().expect("the run has no verdict");
    assert!(error.message.contains("beyond the work limit"));
}
