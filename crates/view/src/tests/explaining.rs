//! Why a vote was refused.

use super::trace::{Trace, p, request};
use seaworthy_record::record::{Hash64, MessageFacts, Note};

pub(super) const ALTHOUGH: &str = "although its term, its vote and its log allow it";

fn ask(trace: &mut Trace, facts: MessageFacts) {
    let id = trace.send(2, 0, facts);
    trace.deliver(id, facts);
}

/// Lets node 0 refuse node 2, and returns the reason that is given.
fn refuse(trace: &mut Trace, term: u64) -> String {
    trace.send(0, 2, MessageFacts::RequestVoteResponse { term, granted: false });
    let text = crate::narrative(3, &trace.lines, None);
    let (_, reason) = text.rsplit_once(&format!("a refusal to vote (term {term}) to node 2")).unwrap();
    reason.lines().next().unwrap().trim_matches([' ', '.']).to_string()
}

/// Node 0 is in term 3, has voted for node 1, and has two entries of term 2.
fn voter() -> Trace {
    let mut trace = Trace::new(3);
    trace
        .boot_all()
        .at(1_000)
        .fired(0, true)
        .note(0, Note::Term { term: 3 })
        .note(0, Note::Vote { term: 3, candidate: p(1) });
    for index in 1..=2 {
        trace.note(0, Note::Append { index, term: 2, command: Hash64::NOOP });
    }
    trace
}

#[test]
fn a_refusal_names_the_rule_that_forbids_the_vote_or_says_that_none_does() {
    for (term, last_index, last_term, expected) in [
        (2, 2, 2, "because it is already in term 3"),
        (3, 2, 2, "because it has voted for node 1 in this term"),
        (4, 9, 1, "because its log ends in term 2, and the candidate's in term 1"),
        (4, 1, 2, "because its log ends at index 2, and the candidate's at index 1"),
        (4, 2, 2, ALTHOUGH),
        (4, 1, 3, ALTHOUGH),
    ] {
        let mut trace = voter();
        ask(&mut trace, MessageFacts::RequestVote { term, last_index, last_term, transfer: false });
        assert_eq!(refuse(&mut trace, term.max(3)), expected);
    }
}

#[test]
fn a_late_refusal_has_the_reason_from_when_the_request_arrived_and_none_if_two_requests_fit() {
    let mut trace = voter();
    ask(&mut trace, request(3));
    trace.fired(0, true).note(0, Note::Term { term: 4 });
    assert_eq!(refuse(&mut trace, 3), "because it has voted for node 1 in this term");
    ask(&mut trace, request(3));
    ask(&mut trace, request(4));
    assert_eq!(refuse(trace.fired(0, true), 4), "");
}
