//! A follower that needs a snapshot while the leader takes newer ones.

use super::{assert_rule, sends_to, settled};
use crate::host::{Host, accepted, in_round, rejected};
use raft_node::{Input, LogIndex, Options};

const NEWER: &str = "InstallSnapshot t1 snapshot 4/1 bytes 0+1/1";

/// Returns a leader in round 2 that has sent node 2 the snapshot of index 2, and has taken one of index 4.
fn sending(options: Options) -> Host {
    let mut host = settled(options);
    for _ in 0..3 {
        host.propose("x=2");
    }
    host.receive(1, accepted(1, 4));
    host.run(Input::Snapshot { index: LogIndex(2), data: [2].into() });
    let out = host.receive(2, rejected(1, 3, None, 2));
    assert_eq!(sends_to(2, &out), ["InstallSnapshot t1 snapshot 2/1 bytes 0+1/1"]);
    host.run(Input::Snapshot { index: LogIndex(4), data: [4].into() });
    host
}

fn base(host: &Host) -> u64 {
    host.view().base.0.0
}

#[test]
fn a_leader_keeps_the_entries_after_a_snapshot_in_transfer_up_to_the_limit() {
    let kept = |options| base(&sending(Options { catch_up_keep: 2, ..options }));
    assert_rule(kept, 2, "compacts_during_snapshot", 4);
    assert_eq!(base(&sending(Options { catch_up_keep: 1, ..Options::default() })), 4);
}

#[test]
fn the_kept_entries_are_dropped_when_the_follower_has_them() {
    let mut host = sending(Options::default());
    for index in [2, 4] {
        host.receive(2, accepted(1, index));
        host.heartbeat();
        assert_eq!(base(&host), index);
    }
}

#[test]
fn a_silent_follower_gets_no_chunks_and_the_latest_snapshot_when_it_returns() {
    let mut host = sending(Options::default());
    for (ms, expected) in [(300, 2), (1, 4)] {
        host.wait(ms);
        assert_eq!(sends_to(2, &host.heartbeat()), ["AppendEntries t1 prev 2/1 +0 commit 4"]);
        assert_eq!(base(&host), expected);
    }
    host.receive(2, in_round(4, rejected(1, 2, None, 2)));
    assert_eq!(sends_to(2, &host.heartbeat())[0], NEWER);
}

#[test]
fn a_chunk_is_overdue_only_when_a_later_heartbeat_is_rejected() {
    let mut host = sending(Options::default());
    for (round, is_repeated) in [(2, false), (3, true), (3, false)] {
        host.receive(2, in_round(round, rejected(1, 2, None, 2)));
        assert_eq!(sends_to(2, &host.heartbeat())[0].starts_with("InstallSnapshot"), is_repeated);
    }
}

/// The follower accepts heartbeats, so no chunk ever becomes overdue.
#[test]
fn a_newer_snapshot_follows_an_outdated_one_whose_last_response_was_lost() {
    let mut host = sending(Options { catch_up_keep: 0, ..Options::default() });
    host.heartbeat();
    assert_eq!(sends_to(2, &host.receive(2, in_round(3, accepted(1, 2)))), [NEWER]);
    assert_eq!(host.receive(2, in_round(3, accepted(1, 2))), [], "duplicated");
}
