//! Slow disks and slow state machines.

use super::{assert_rule, settled};
use crate::host::{Host, append, sends};
use raft_node::{Input, LogIndex, Options, Output, Refusal};

#[test]
fn heartbeats_are_answered_at_once_and_add_no_waiting_responses() {
    let responses = |options| {
        let mut host = Host::with(0, 3, 1, None, &[1], options);
        host.receive_only(1, append(1, 1, 1, &[1], 0));
        let at_once = (0..3).flat_map(|_| sends(&host.receive_only(1, append(1, 2, 1, &[], 0)))).count();
        (at_once, sends(&host.sync()).len())
    };
    assert_rule(responses, (3, 1), "heartbeat_waits_for_disk", (0, 4));
}

#[test]
fn a_heartbeat_response_does_not_count_replaced_entries_on_the_disk() {
    let mut host = Host::follower(2, &[1, 1, 1]);
    host.receive_only(1, append(2, 1, 1, &[2], 0));
    assert_eq!(
        sends(&host.receive_only(1, append(2, 2, 2, &[], 0))),
        ["1: AppendEntriesResponse t2 match 1"]
    );
    assert_eq!(sends(&host.sync()), ["1: AppendEntriesResponse t2 match 2"]);
}

#[test]
fn a_heartbeat_response_waits_for_the_term() {
    let mut host = Host::follower(1, &[1]);
    assert_eq!(sends(&host.receive_only(1, append(2, 1, 1, &[], 0))), [""; 0]);
    assert_eq!(sends(&host.sync()), ["1: AppendEntriesResponse t2 match 1"]);
}

#[test]
fn a_backlogged_follower_takes_no_entries_until_it_has_applied_some() {
    let lengths = |options| {
        let mut host = Host::with(0, 3, 1, None, &[], Options { unapplied_entries_max: 2, ..options });
        host.receive(1, append(1, 0, 0, &[1, 1, 1], 2));
        [0, 1].map(|applied| {
            host.run(Input::Applied(LogIndex(applied)));
            host.receive(1, append(1, 3, 1, &[1], 2));
            host.log().len()
        })
    };
    assert_rule(lengths, [3, 4], "no_back_pressure", [4, 4]);
}

/// It does not compare the logs, and its entry 3 differs from the leader's.
#[test]
fn a_backlogged_follower_acknowledges_only_entries_that_are_committed_and_durable() {
    let mut host =
        Host::with(0, 3, 1, None, &[1], Options { unapplied_entries_max: 2, ..Options::default() });
    host.receive_only(1, append(1, 1, 1, &[1, 1], 2));
    assert_eq!(
        sends(&host.receive_only(1, append(1, 3, 1, &[], 2))),
        ["1: AppendEntriesResponse t1 match 1"]
    );
    host.sync();
    assert_eq!(sends(&host.receive(2, append(2, 3, 2, &[], 3))), ["2: AppendEntriesResponse t2 match 2"]);
    assert_eq!(host.commit(), 2);
}

#[test]
fn a_backlogged_leader_refuses_commands() {
    let mut host = settled(Options { unapplied_entries_max: 1, ..Options::default() });
    assert_eq!(host.propose("x=2"), [Output::Refused { reason: Refusal::TooMuchUnapplied }]);
    host.run(Input::Applied(LogIndex(1)));
    host.propose("x=2");
    assert_eq!(host.log().len(), 2);
}
