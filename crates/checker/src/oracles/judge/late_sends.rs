//! Tests which messages [`Differences::late_sends`] accepts, and which it does not.

use super::Judge;
use crate::cluster_state::Differences;
use crate::oracles::testing::{Run, accepted, heartbeat, request_vote, run};
use seaworthy_record::record::MessageFacts;
use seaworthy_record::violation::Property::MessageSanity;
use sim_core::Observer;

/// Node 0 led term 2 and committed one entry. Now it follows in term 3.
fn deposed() -> Run {
    let run = run(3).boot_all().elect(0, 2, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1);
    run.follows(0, 3).persist_hard(0).durable(0).holds()
}

/// Returns whether the difference accepts a message that is a violation without it.
fn is_only_late(run: Run, from: u16, facts: MessageFacts) -> bool {
    let run = run.send(from, 2, facts);
    let mut judge = Judge::new(run.nodes());
    judge.allow(Differences { late_sends: true, ..Differences::default() });
    for (stamp, record) in &run.history {
        judge.observe(*stamp, record);
    }
    run.breaks(MessageSanity);
    judge.violations().iter().all(|violation| violation.property != MessageSanity)
}

fn snapshot(term: u64, index: u64) -> MessageFacts {
    MessageFacts::InstallSnapshot { term, index, offset: 0, bytes: 1, done: true }
}

#[test]
fn only_the_former_leader_may_send_its_messages_late_and_only_until_it_restarts() {
    for facts in [heartbeat(2, 0), snapshot(2, 0), MessageFacts::TimeoutNow { term: 2 }] {
        assert!(is_only_late(deposed(), 0, facts), "{facts:?}");
        assert!(!is_only_late(deposed(), 1, facts), "{facts:?}");
        assert!(!is_only_late(deposed().restart(0), 0, facts), "{facts:?}");
    }
}

#[test]
fn a_late_message_claims_nothing_that_was_never_true() {
    assert!(is_only_late(deposed(), 0, heartbeat(2, 1)));
    for facts in [heartbeat(2, 2), snapshot(2, 2), heartbeat(1, 0), heartbeat(3, 0), request_vote(2, 9, 2)] {
        assert!(!is_only_late(deposed(), 0, facts), "{facts:?}");
    }
}

#[test]
fn a_late_confirmation_of_missing_entries_needs_a_later_durable_term() {
    let installed = MessageFacts::InstallSnapshotResponse { term: 2, index: 2, received: 1, installed: true };
    for facts in [accepted(2, 2), installed] {
        let run = deposed().term(1, 3).persist_hard(1);
        assert!(!is_only_late(run.clone(), 1, facts), "{facts:?}");
        assert!(is_only_late(run.durable(1), 1, facts), "{facts:?}");
    }
}
