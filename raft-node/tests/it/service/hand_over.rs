//! Leases after a failed transfer, and the successor of a removed leader.

use super::{assert_rule, read, settled};
use crate::host::{Host, accepted, accepted_in, sends, vote};
use raft_node::{Change, ChangeRequest, Input, Message, NodeId, Options, Output, ReadMode, Refusal, Term};

const TIMEOUT_NOW: Message = Message::TimeoutNow { term: Term(1) };

fn with_leases(options: Options) -> Options {
    Options { check_quorum: true, lease_reads: true, ..options }
}

fn has_lease(host: &Host) -> bool {
    read(&mut host.clone(), 1, ReadMode::Lease) == ["read 1 at 1"]
}

/// Returns a leader that has given up a transfer to node 1. `holds` says whether that node supported leases
/// in the two rounds before the transfer.
fn after_failed_transfer(holds: [bool; 2]) -> Host {
    let mut host = Host::with(0, 3, 0, None, &[], with_leases(Options::default()));
    host.wait(1000);
    host.run(Input::Campaign);
    host.receive(1, vote(1, true));
    host.propose("x=1");
    host.receive(1, accepted_in(1, 1, 1, holds[0]));
    host.heartbeat();
    host.receive(1, accepted_in(2, 1, 1, holds[1]));
    assert_eq!(sends(&host.run(Input::Transfer { to: NodeId(1) })), ["1: TimeoutNow t1"]);
    for round in 3..10 {
        assert!(round == 9 || !has_lease(&host));
        host.wait(50);
        host.heartbeat();
        host.receive(2, accepted_in(round, 1, 1, true));
    }
    host
}

/// Delivers the messages in `out` that are for `host`.
fn deliver(from: u16, out: &[Output], host: &mut Host) -> Vec<Output> {
    let receive = |output: &Output| match output {
        Output::Send { to, message } if *to == host.config.id => host.receive(from, message.clone()),
        _ => Vec::new(),
    };
    out.iter().flat_map(receive).collect()
}

/// A node can restart with other options within a term.
#[test]
fn the_lease_returns_only_if_the_latest_response_of_the_successor_supported_leases() {
    for holds in [[true, true], [false, true], [false, false], [true, false]] {
        assert_eq!(has_lease(&after_failed_transfer(holds)), holds[1], "{holds:?}");
    }
}

#[test]
fn a_late_timeout_now_elects_the_successor_only_after_the_lease_has_ended() {
    let role_during_lease = |options| {
        let mut leader = after_failed_transfer([true, true]);
        let mut successor = Host::with(1, 3, 1, None, &[1], with_leases(options));
        let requests = successor.receive(0, TIMEOUT_NOW);
        successor.receive(2, vote(2, true));
        // A response of an earlier term does not show that the leader has stepped down.
        successor.receive(0, vote(1, false));
        assert!(has_lease(&leader));
        let role = successor.letter();
        let response = deliver(1, &requests, &mut leader);
        assert!(!has_lease(&leader));
        deliver(0, &response, &mut successor);
        assert_eq!(successor.letter(), 'L');
        role
    };
    assert_rule(role_during_lease, 'C', "lease_outlives_transfer", 'L');
}

#[test]
fn a_successor_does_not_wait_for_a_removed_predecessor_which_gives_up_its_lease() {
    let mut successor = Host::with(0, 3, 1, None, &[], with_leases(Options::default()));
    successor.receive(7, TIMEOUT_NOW);
    successor.receive(1, vote(2, true));
    assert_eq!(successor.letter(), 'L');
    for (removed, keeps_lease) in [(0, false), (2, true)] {
        let mut leader = after_failed_transfer([true, true]);
        leader.receive(1, accepted_in(9, 1, 1, true));
        leader.run(Input::Change(ChangeRequest::auto(&[Change::Remove(NodeId(removed))])));
        leader.heartbeat();
        for from in [1, 2] {
            leader.receive(from, accepted_in(11, 1, 1, true));
        }
        assert_eq!(leader.letter(), 'L');
        assert_eq!(has_lease(&leader), keeps_lease);
    }
}

/// Returns a leader that has committed its own removal at index 2, but not the command at index 3.
fn removed(options: Options) -> Host {
    let mut host = settled(options);
    host.run(Input::Change(ChangeRequest::auto(&[Change::Remove(NodeId(0))])));
    host.propose("x=2");
    host.receive(1, accepted(1, 3));
    host.receive(2, accepted(1, 2));
    host
}

#[test]
fn a_removed_leader_commits_its_log_and_hands_over() {
    let run = |options| {
        let mut host = removed(options);
        let out = sends(&host.receive(2, accepted(1, 3)));
        (host.letter(), host.commit(), out.iter().filter(|line| line.contains("TimeoutNow")).count())
    };
    assert_rule(run, ('F', 3, 1), "leaves_without_successor", ('F', 2, 0));
}

#[test]
fn a_removed_leader_prefers_a_voter_that_answers_to_one_with_a_longer_log() {
    for (silence_ms, successor) in [(0, 1), (301, 2)] {
        let mut host = settled(Options::default());
        host.run(Input::Change(ChangeRequest::auto(&[Change::Remove(NodeId(0))])));
        host.propose("x=2");
        host.receive(1, accepted(1, 3));
        host.wait(silence_ms);
        host.receive(2, accepted(1, 2));
        assert_eq!(host.view().transferring_to, Some(NodeId(successor)));
    }
}

#[test]
fn a_removed_leader_refuses_commands_and_waits_for_one_election_timeout_at_most() {
    let mut host = removed(Options::default());
    assert_eq!(host.propose("x=3"), [Output::Refused { reason: Refusal::Transferring }]);
    for (ms, role) in [(299, 'L'), (1, 'F')] {
        host.wait(ms);
        host.heartbeat();
        assert_eq!(host.letter(), role);
    }
}
