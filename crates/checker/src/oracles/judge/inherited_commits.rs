//! Tests what [`Differences::inherited_commit_index`] accepts, and what it does not.

use super::Judge;
use crate::cluster_state::Differences;
use crate::oracles::testing::{Run, heartbeat, run};
use seaworthy_record::violation::Property::{self, CommitLegality, MessageSanity};
use sim_core::Observer;

/// Node 1 leads term 2 with two entries of term 1. Only node 0 knows that the first is committed.
fn successor() -> Run {
    let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2);
    run.commit(0, 1).elect(1, 2, &[2]).holds()
}

fn violated(run: &Run) -> Option<Property> {
    let mut judge = Judge::new(run.nodes());
    judge.allow(Differences { inherited_commit_index: true, ..Differences::default() });
    for (stamp, record) in &run.history {
        judge.observe(*stamp, record);
    }
    judge.violations().first().map(|violation| violation.property)
}

#[test]
fn a_leader_may_commit_an_earlier_term_only_as_far_as_it_is_committed() {
    successor().commit(1, 1).breaks_only(CommitLegality);
    assert_eq!(violated(&successor().commit(1, 1)), None);
    assert_eq!(violated(&successor().commit(1, 2)), Some(CommitLegality));
}

#[test]
fn only_the_leader_may_announce_an_index_and_only_a_committed_one() {
    successor().send(1, 2, heartbeat(2, 1)).breaks_only(MessageSanity);
    assert_eq!(violated(&successor().send(1, 2, heartbeat(2, 1))), None);
    assert_eq!(violated(&successor().send(1, 2, heartbeat(2, 2))), Some(MessageSanity));
    assert_eq!(violated(&successor().send(2, 1, heartbeat(2, 1))), Some(MessageSanity));
}
