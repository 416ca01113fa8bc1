//! A leader without `check_quorum` that has lost its quorum, and followers with that option.

use super::settled;
use crate::host::{Host, accepted, append, in_round, request_vote, timers};
use raft_node::{Message, NodeId, Options, Output, WITHOUT_QUORUM};

fn is_marked(output: &Output) -> bool {
    let Output::Send { message: Message::AppendEntries { round, .. }, .. } = output else { return false };
    round & WITHOUT_QUORUM != 0
}

#[test]
fn a_leader_marks_its_rounds_while_it_has_no_quorum() {
    let mut host = settled(Options::default());
    for (ms, expected) in [(300, false), (1, true)] {
        host.wait(ms);
        assert_eq!(host.heartbeat().iter().any(is_marked), expected);
    }
    host.receive(1, in_round(3, accepted(1, 1)));
    assert!(!host.heartbeat().iter().any(is_marked));
}

#[test]
fn a_follower_answers_a_leader_without_a_quorum_but_does_not_protect_it() {
    for (mark, vote) in [(0, None), (WITHOUT_QUORUM, Some(2))] {
        let mut host = Host::with(0, 3, 1, None, &[], Options { check_quorum: true, ..Options::default() });
        let out = host.receive(1, in_round(1 | mark, append(1, 0, 0, &[], 0)));
        assert!(out.contains(&Output::Send { to: NodeId(1), message: accepted(1, 0) }));
        host.receive(2, request_vote(2, 0, 0));
        assert_eq!(host.vote(), vote);
    }
}

/// Its log may be the only one that can win a pre-vote. Node 3 has no vote.
#[test]
fn a_leader_without_a_quorum_does_not_keep_a_voter_with_the_option_from_campaigning() {
    for (id, check_quorum, rearms) in [(0, true, false), (0, false, true), (3, true, true)] {
        let mut host = Host::with(id, 3, 1, None, &[], Options { check_quorum, ..Options::default() });
        let out = host.receive(1, in_round(1 | WITHOUT_QUORUM, append(1, 0, 0, &[1], 0)));
        assert_eq!(!timers(&out).is_empty(), rearms, "node {id}, {check_quorum}");
    }
}
