//! Messages in the style of etcd show what calls and their replies do.

use super::script::{Script, Signature, at_once, numbers};
use crate::host::value::Value;
use seaworthy_record::record::Note;
use seaworthy_record::violation::{Property, RuleId};

const STEP: Signature = ["Step", "Type# Term LogTerm Index Commit Reject? Entries[Term,Data$]", ""];

/// The values of the field `Type`, as `script.rs` names them.
const APPEND: i64 = 0;
const APPENDED: i64 = 1;
const VOTE: i64 = 2;
const VOTED: i64 = 3;
const PRE_VOTED: i64 = 4;

/// Sends a message with its type, term, log term, index, commit index and rejection.
fn send(script: Script, nodes: (u64, u64), fields: [i64; 6], entries: &[(u64, &str)]) -> Script {
    let mut message = numbers(&fields);
    message.push(Value::list(
        entries.iter().map(|(term, text)| Value::list([Value::from(*term), (*text).into()])),
    ));
    script.call_late(nodes, 0, message, at_once(&[0]))
}

/// Node 1 votes for a node whose log is empty.
fn elect(script: Script, node: u64, term: i64) -> Script {
    let script = send(script, (node, 1), [VOTE, term, 0, 0, 0, 0], &[]);
    send(script, (1, node), [VOTED, term, 0, 0, 0, 0], &[])
}

#[test]
fn an_envelope_has_the_checks_of_votes_and_entries() {
    let checks =
        |method, property| Script::of(&[method]).connect().is_ok_and(|it| it.declaration().checks(property));
    for property in [Property::DurableVote, Property::LogMatching, Property::LeaderCompleteness] {
        assert!(checks(STEP, property), "{property}");
        for fields in [
            "Type Term LogTerm Index Commit Reject? Entries[Term]",
            "Type# Term LogTerm Index Commit Reject? PreVote? Entries[Term]",
            "Type# Term LogTerm LogIndex Commit Reject? Entries[Term] Snapshot{Index}",
        ] {
            assert!(!checks(["Step", fields, ""], property), "{property}: {fields}");
        }
    }
}

#[test]
fn only_a_granted_vote_counts() {
    let voted = || elect(Script::of(&[STEP]), 0, 1);
    let second = |kind, is_rejected| send(voted(), (1, 2), [kind, 1, 0, 0, 0, is_rejected], &[]);

    second(VOTED, 1).passes();
    second(PRE_VOTED, 0).passes();
    assert_eq!(
        second(VOTED, 0).run_on(3).outcome.violation().map(|it| it.property),
        Some(Property::DurableVote)
    );
}

#[test]
fn a_follower_has_the_entries_that_it_acknowledges() {
    let sent = || send(elect(Script::of(&[STEP]), 0, 1), (0, 1), [APPEND, 1, 0, 0, 0, 0], &[(1, "cmd:a")]);
    let answered = |term, is_rejected| send(sent(), (1, 0), [APPENDED, term, 0, 1, 0, is_rejected], &[]);
    let entries = |script: Script| {
        script.passes().of(1, |note| matches!(note, Note::Append { .. }).then_some(())).len()
    };

    assert_eq!([sent(), answered(1, 1), answered(2, 0), answered(1, 0)].map(entries), [0, 0, 0, 1]);

    let second_leader = elect(answered(1, 0).apply(0, 1, "cmd:a"), 2, 2);
    send(second_leader, (2, 1), [APPEND, 2, 0, 0, 0, 0], &[]).breaks(RuleId::LeaderLacksEntry);
}

#[test]
fn the_indexes_of_an_envelope_may_count_from_zero() {
    let mut script = Script::of(&[STEP]);
    script.counts_from_zero = true;
    let script = send(script, (0, 1), [VOTE, 1, 0, -1, -1, 0], &[]);
    let script = send(script, (1, 0), [VOTED, 1, 0, -1, -1, 0], &[]);
    let script = send(script, (0, 1), [APPEND, 1, 0, -1, -1, 0], &[(1, "cmd:a")]);
    let script = send(script, (1, 0), [APPENDED, 1, 0, 0, -1, 0], &[]);

    let index = |note: &Note| if let Note::Append { index, .. } = note { Some(*index) } else { None };
    assert_eq!(script.passes().of(1, index), [1]);
}
