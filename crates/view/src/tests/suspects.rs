//! The source lines and the logs in the explanation of a whole program.

use super::programs::{frames, site};
use super::trace::{Trace, granted, heartbeat, p, request};
use seaworthy_record::record::{
    DeclaredEvents, Directive, Effect, Hash64, MessageFacts, NodeRules, Note, ProgramNote, Recognition,
    Record, Role, StateTexts,
};
use seaworthy_record::violation::{Facts, Goal, Property};
use sim_core::Span;

/// A line that node 0 prints after its vote.
const LATER: &str = "later";

impl Trace {
    fn from(&mut self, node: u16, lines: &[u32]) -> &mut Self {
        self.does(node, ProgramNote::Origin(frames(lines)))
    }

    fn appends(&mut self, node: u16, index: u64, term: u64) -> &mut Self {
        self.note(node, Note::Append { index, term, command: Hash64(index) })
    }

    fn applies(&mut self, node: u16, index: u64) -> &mut Self {
        let command = Hash64(index);
        self.note(node, Note::Apply { index, term: 1, command, state: command, effect: Effect::Done })
    }

    fn explain(&self, node: Option<u16>, facts: Facts) -> String {
        self.records().narrative(Some(&self.violates(node, facts)))
    }
}

/// Node 0 has three entries, and votes for node 1, which has none.
fn wrong_vote(origin: &[u32]) -> String {
    let mut trace = Trace::of_programs();
    trace.wake(10, 0).appends(0, 1, 1).appends(0, 2, 1).appends(0, 3, 2);
    let asked = trace.wake(100, 1).send(1, 0, request(3));

    trace.deliver(asked, request(3)).does(0, ProgramNote::Printed("my log is older".into()));
    trace.from(0, &[1]).from(0, origin).note(0, Note::Vote { term: 3, candidate: p(1) });
    let vote = trace.send(0, 1, granted(3));
    trace.wake(101, 0).does(0, ProgramNote::Printed(LATER.into()));

    trace.deliver(vote, granted(3)).from(1, &[300, 310]).role(1, Role::Leader, 3);
    let violation = trace
        .violates(Some(1), Facts::LeaderLacksEntry { term: 3, index: 2, committed_in: 1, mismatch: None });
    trace.send(1, 2, heartbeat(3));
    trace.records().narrative(Some(&violation))
}

#[test]
fn a_wrong_vote_has_its_line_and_the_logs_of_the_voter() {
    let text = wrong_vote(&[214]);
    for part in [
        "  3: node 0 sends a vote (term 3) to node 1\n    raft.go:214  f214\n",
        "  4: node 1 sends a heartbeat (term 3) to node 2\n    raft.go:300  f300\n    raft.go:310  f310\n",
        "in event 3, node 0 seemed to have a log with indexes 1 to 2 of term 1, index 3 of term 2; it had",
        "The last lines that node 0 printed up to event 3:\n  100.000ms  node 0: my log is older\n",
        "When it acted in event 4, node 1 seemed to have no entry",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
    assert!(!text.contains(LATER), "{text}");
}

#[test]
fn an_action_without_an_origin_does_not_get_that_of_an_earlier_one() {
    let text = wrong_vote(&[]);
    let with_origin = wrong_vote(&[1]);
    for part in ["raft.go:1 ", ": node 0 sends a vote"] {
        assert!(!text.contains(part) && with_origin.contains(part), "{part}\n{text}");
    }
}

#[test]
fn an_entry_out_of_order_comes_with_the_line_that_applied_the_one_before() {
    let mut trace = Trace::of_programs();
    trace.wake(1, 0).from(0, &[40]).applies(0, 1).wake(2, 0).from(0, &[41]).applies(0, 2);
    trace.wake(3, 0).from(0, &[50]).applies(0, 2);

    let text = trace.explain(Some(0), Facts::AppliedOutOfOrder { index: 2, next: 3 });
    assert_eq!(
        [40, 41, 50].map(|line| text.contains(&format!("raft.go:{line}"))),
        [false, true, true],
        "{text}"
    );
}

#[test]
fn the_log_of_a_server_is_not_described_although_its_events_are_checked() {
    let events = DeclaredEvents { tells: DeclaredEvents::USUAL.into(), ..DeclaredEvents::default() };
    let server = Recognition::with_events(Vec::new(), events);
    let program = Recognition { events: None, ..server.clone() };

    for (recognition, is_described) in [(server, false), (program, true)] {
        let rules = NodeRules { program: Some(recognition), ..NodeRules::default() };
        let mut trace = Trace::new(3);
        trace.push(Record::Declared { note: Directive::Rules(vec![rules; 3]).into() }).boot_all();
        trace.wake(1, 0).role(0, Role::Leader, 1).panic(0, "boom");
        let facts = Facts::Panicked { message: "boom".into(), location: "a.go:1".into(), death: None };
        let text = trace.explain(Some(0), facts);
        assert_eq!(text.contains("it had applied"), is_described, "{text}");
    }
}

#[test]
fn a_log_that_is_only_guessed_is_not_described() {
    let explain = |mut trace: Trace| {
        trace.wake(1, 0).appends(0, 1, 1).note(0, Note::Commit { index: 1 }).applies(0, 1).applies(0, 1);
        trace.explain(Some(0), Facts::AppliedOutOfOrder { index: 1, next: 2 })
    };
    let guessed =
        explain(Trace::of_programs_without(vec![Property::MonotonicDurableTerm, Property::LogMatching]));
    let known = explain(Trace::of_programs());
    assert!(guessed.contains("applies index 1: "), "{guessed}");
    for part in ["appends", "commits", "(term 1)", "seemed to have"] {
        assert!(!guessed.contains(part) && known.contains(part), "{part}\n{guessed}{known}");
    }
}

#[test]
fn two_states_that_differ_are_shown_as_text() {
    let mut trace = Trace::of_programs();
    let texts = StateTexts { own: "a=1\n\u{1b}[2J".into(), other: p(2), of_other: "a=2".into() };
    trace.wake(1, 0).does(0, ProgramNote::States(texts)).applies(0, 1);

    let facts = Facts::StatesDiffer { index: 1, state: Hash64(1), other: p(2), other_state: Hash64(2) };
    let text = trace.explain(Some(0), facts);
    assert!(text.contains("The state of node 0: a=1\\n") && !text.contains('\u{1b}'), "{text}");
    assert!(text.contains("The state of node 2: a=2\n"), "{text}");
}

fn stuck(trace: &Trace) -> String {
    trace.explain(
        None,
        Facts::NoProgress { goal: Goal::Commit, within: Span::from_secs(1), obstacle: "none".into() },
    )
}

#[test]
fn a_snapshot_that_is_acknowledged_must_reach_the_state_machine() {
    const UNUSED: &str =
        "node 2 has acknowledged a snapshot up to index 5, which has not reached its state machine";
    let mut trace = Trace::of_programs();
    let reply = MessageFacts::InstallSnapshotResponse { term: 1, index: 5, received: 0, installed: true };
    trace.wake(1, 2).send(2, 0, reply);
    assert!(stuck(&trace).contains(UNUSED));

    trace.wake(2, 2).does(2, ProgramNote::Rewound { index: 5, state: Hash64(1) });
    assert!(!stuck(&trace).contains(UNUSED));
}

#[test]
fn a_candidate_that_keeps_winning_without_leading_is_named() {
    let is_named = |is_late: bool| {
        let mut trace = Trace::of_programs();
        for term in 1..=20 {
            let own = term + u64::from(is_late);
            trace.wake(100 * term, 1).note(1, Note::Term { term: own }).role(1, Role::Candidate, own);
            let asked = trace.send(1, 0, request(term));
            let vote = trace.deliver(asked, request(term)).send(0, 1, granted(term));
            trace.deliver(vote, granted(term));
        }
        stuck(&trace).contains("node 1 receives the votes of a quorum in ")
    };
    assert_eq!([false, true].map(is_named), [true, false]);
}

#[test]
fn a_stall_that_is_ended_early_says_so() {
    let explain = |ends| {
        let mut trace = Trace::of_programs();
        trace.wake(100, 0).stall(0, site(9), 500).wake(ends, 0).does(0, ProgramNote::Continued(site(9)));
        stuck(trace.wake(900, 1))
    };
    assert_eq!([200, 600].map(|ends| explain(ends).contains("The stall was ended early")), [true, false]);
}
