//! Reads without log entries (thesis §6.4), quorum checks and leases.

use crate::host::{Host, accepted_in, append, events, request_vote, sends, vote};
use raft_node::{
    Configuration, Input, LogIndex, Message, NO_ROUND, NodeId, Options, Output, Outputs, Payload, ReadId,
    ReadMode, SnapshotMeta, Term,
};
use std::sync::Arc;

fn read(host: &mut Host, id: u64, mode: ReadMode) -> Outputs {
    host.run(Input::Read { id: ReadId(id), mode })
}

fn options(lease_reads: bool) -> Options {
    Options { check_quorum: true, lease_reads, ..Options::default() }
}

/// Returns a leader of three in term 1 that has committed its first entry. Node 1 has answered its first
/// round, without supporting a lease.
fn settled(options: Options) -> Host {
    let mut host = Host::with(0, 3, 0, None, &[], options);
    host.wait(1000);
    host.run(Input::Campaign);
    host.receive(1, vote(1, true));
    assert_eq!(host.letter(), 'L');
    host.propose("x=1");
    host.receive(1, accepted_in(1, 1, 1, false));
    assert_eq!(host.commit(), 1);
    host
}

/// etcd `TestReadOnlyOptionSafe`.
#[test]
fn a_read_is_served_when_a_quorum_has_answered_its_round() {
    let mut host = settled(Options::default());
    let out = read(&mut host, 7, ReadMode::Index);
    assert_eq!(events(&out), [""; 0]);
    assert_eq!(sends(&out).len(), 2);
    assert_eq!(
        events(&host.receive(1, accepted_in(1, 1, 1, true))),
        [""; 0],
        "a response to an earlier round"
    );
    assert_eq!(events(&host.receive(1, accepted_in(2, 1, 1, false))), ["read 7 at 1"]);
    assert_eq!(events(&host.receive(2, accepted_in(2, 1, 1, false))), [""; 0], "only once");
}

/// etcd `TestReadOnlyForNewLeader` (#7331).
#[test]
fn a_read_waits_until_the_leader_has_committed_an_entry_of_its_term() {
    let mut host = Host::leader(3, 1, &[]);
    read(&mut host, 7, ReadMode::Index);
    assert_eq!(events(&host.receive(1, accepted_in(2, 1, 0, false))), [""; 0]);
    host.propose("x=1");
    assert_eq!(events(&host.receive(1, accepted_in(2, 1, 1, false))), ["commit 1", "apply 1", "read 7 at 1"]);
}

#[test]
fn waiting_reads_are_refused_when_the_leader_steps_down() {
    let mut host = settled(Options::default());
    read(&mut host, 7, ReadMode::Index);
    host.receive(2, Message::ReadIndex { term: Term(1), id: ReadId(8) });
    let out = host.receive(1, append(2, 0, 0, &[], 0));
    assert!(events(&out).contains(&"read 7 refused: LeaderLost".to_owned()));
    assert!(sends(&out).contains(&"2: ReadIndexResponse t2 read 8 refused".to_owned()));
}

#[test]
fn a_follower_forwards_a_read_to_its_leader_or_refuses_it() {
    let mut host = Host::follower(1, &[]);
    assert_eq!(events(&read(&mut host, 6, ReadMode::Index)), ["read 6 refused: NoLeader"]);
    host.receive(1, append(1, 0, 0, &[], 0));
    assert_eq!(sends(&read(&mut host, 7, ReadMode::Lease)), ["1: ReadIndex t1 read 7"]);
    read(&mut host, 8, ReadMode::Index);
    let answer = Message::ReadIndexResponse { term: Term(1), id: ReadId(7), index: Some(LogIndex(4)) };
    assert_eq!(events(&host.receive(1, answer.clone())), ["read 7 at 4"]);
    assert_eq!(host.receive(1, answer), [], "duplicated");
    let out = host.receive(2, request_vote(2, 0, 0));
    assert!(events(&out).contains(&"read 8 refused: LeaderLost".to_owned()));
}

#[test]
fn a_leader_answers_a_followers_read_when_it_is_confirmed() {
    let mut host = settled(Options::default());
    let asked = |term| Message::ReadIndex { term: Term(term), id: ReadId(8) };
    let out = sends(&host.receive(2, asked(1)));
    assert!(out.iter().all(|line| line.contains("AppendEntries")), "it starts a round, and answers later");
    assert_eq!(out.len(), 2);
    let out = host.receive(1, accepted_in(2, 1, 1, false));
    assert_eq!(sends(&out), ["2: ReadIndexResponse t1 read 8 at 1"]);
    // A read that cannot be confirmed is refused at once.
    let refused = ["2: ReadIndexResponse t1 read 8 refused"];
    assert_eq!(sends(&host.receive(2, asked(0))), refused, "the request is of an earlier term");
    assert_eq!(sends(&Host::follower(1, &[]).receive(2, asked(1))), refused, "the node does not lead");
}

#[test]
fn a_read_index_response_does_not_wait_for_the_log_of_the_leader() {
    let mut host = settled(Options::default());
    host.receive(2, Message::ReadIndex { term: Term(1), id: ReadId(8) });
    host.step(Input::Propose("x=2".into()));
    let out = host.receive_only(1, accepted_in(2, 1, 1, false));
    assert_eq!(sends(&out), ["2: ReadIndexResponse t1 read 8 at 1"]);
    assert_eq!(sends(&host.sync()), [""; 0]);
}

#[test]
fn the_number_of_waiting_reads_is_limited() {
    let mut host = settled(Options::default());
    for id in 0..1024 {
        assert_eq!(events(&read(&mut host, id, ReadMode::Index)), [""; 0]);
    }
    assert_eq!(events(&read(&mut host, 1024, ReadMode::Index)), ["read 1024 refused: TooMany"]);
    assert_eq!(events(&host.receive(1, accepted_in(1025, 1, 1, false))).len(), 1024);
}

/// The lease starts when the requests are sent, not when the responses arrive.
#[test]
fn a_lease_lasts_for_the_shortest_election_timeout_from_the_start_of_its_round() {
    let mut host = settled(options(true));
    host.heartbeat();
    host.wait(100);
    assert_eq!(events(&host.receive(1, accepted_in(2, 1, 1, true))), [""; 0]);
    assert_eq!(events(&read(&mut host, 1, ReadMode::Lease)), ["read 1 at 1"]);
    host.wait(49);
    assert_eq!(events(&read(&mut host, 2, ReadMode::Lease)), ["read 2 at 1"]);
    host.wait(1);
    assert_eq!(events(&read(&mut host, 3, ReadMode::Lease)), [""; 0], "150 ms after the round began");
    assert_eq!(
        events(&host.receive(2, accepted_in(3, 1, 1, false))),
        ["read 3 at 1"],
        "a quorum confirms it instead"
    );
}

/// Each read starts a round. More rounds than the leader remembers must not displace the first one.
#[test]
fn many_reads_do_not_prevent_the_renewal_of_a_lease() {
    let mut host = settled(options(true));
    host.heartbeat();
    for id in 0..100 {
        read(&mut host, id, ReadMode::Index);
    }
    host.receive(1, accepted_in(2, 1, 1, true));
    assert_eq!(events(&read(&mut host, 100, ReadMode::Lease)), ["read 100 at 1"]);
}

/// The leader remembers the start of 64 rounds. Later rounds count from the last of these.
#[test]
fn a_round_that_is_not_remembered_does_not_extend_the_lease() {
    let mut host = settled(options(true));
    for round in 2..=80 {
        host.wait(1);
        read(&mut host, round, ReadMode::Index);
    }
    host.receive(1, accepted_in(80, 1, 1, true));
    host.wait(150 - (80 - 64) - 1);
    assert_eq!(events(&read(&mut host, 100, ReadMode::Lease)), ["read 100 at 1"]);
    host.wait(1);
    assert_eq!(events(&read(&mut host, 101, ReadMode::Lease)), [""; 0], "150 ms after round 64 began");
}

#[test]
fn there_is_no_lease_without_supporters_or_during_a_transfer() {
    let mut unsupported = settled(options(true));
    unsupported.heartbeat();
    unsupported.receive(1, accepted_in(2, 1, 1, false));
    assert_eq!(events(&read(&mut unsupported, 1, ReadMode::Lease)), [""; 0]);
    let mut host = settled(options(true));
    host.heartbeat();
    host.receive(1, accepted_in(2, 1, 1, true));
    assert_eq!(events(&read(&mut host, 1, ReadMode::Lease)), ["read 1 at 1"]);
    assert_eq!(sends(&host.run(Input::Transfer { to: NodeId(1) })), ["1: TimeoutNow t1"]);
    assert_eq!(events(&read(&mut host, 2, ReadMode::Lease)), [""; 0]);
    // It gives the transfer up.
    host.wait(301);
    host.receive(1, accepted_in(3, 1, 1, true));
    host.heartbeat();
    assert_eq!(host.letter(), 'L');
    assert_eq!(host.view().transferring_to, None);
    host.receive(1, accepted_in(4, 1, 1, true));
    assert_eq!(events(&read(&mut host, 3, ReadMode::Lease)), ["read 3 at 1"]);
}

#[test]
fn a_clock_that_goes_backwards_ends_the_lease() {
    let mut host = settled(options(true));
    host.heartbeat();
    host.receive(1, accepted_in(2, 1, 1, true));
    host.now.0 -= 1;
    assert_eq!(events(&read(&mut host, 1, ReadMode::Lease)), [""; 0]);
}

/// etcd `checkquorum.txt`.
#[test]
fn a_leader_without_a_quorum_steps_down_after_the_longest_election_timeout() {
    let mut host = settled(options(false));
    for _ in 0..6 {
        host.wait(50);
        host.heartbeat();
    }
    assert_eq!(host.letter(), 'L', "300 ms");
    host.receive(2, accepted_in(3, 1, 1, false));
    host.wait(300);
    host.heartbeat();
    assert_eq!(host.letter(), 'L', "it heard from one of the two others 300 ms ago");
    host.wait(1);
    assert_eq!(events(&host.heartbeat()), ["follower t1"]);
    let mut unchecked = settled(Options::default());
    unchecked.wait(1000);
    unchecked.heartbeat();
    assert_eq!(unchecked.letter(), 'L', "without the option it leads until another leader appears");
}

#[test]
fn a_live_leader_is_protected_except_from_its_chosen_successor() {
    let mut host = Host::with(0, 3, 1, None, &[], options(false));
    host.receive(1, append(1, 0, 0, &[], 0));
    host.wait(149);
    assert_eq!(host.receive(2, request_vote(2, 9, 9)), []);
    let mut forced = request_vote(2, 9, 9);
    if let Message::RequestVote { forced, .. } = &mut forced {
        *forced = true;
    }
    assert_eq!(sends(&host.clone().receive(2, forced)), ["2: RequestVoteResponse t2 granted"]);
    let mut forgets = host.clone();
    assert_eq!(forgets.run(Input::ForgetLeader), []);
    assert_eq!(sends(&forgets.receive(2, request_vote(2, 9, 9))).len(), 1);
    host.wait(1);
    assert_eq!(sends(&host.receive(2, request_vote(2, 9, 9))), ["2: RequestVoteResponse t2 granted"]);
    let mut leader = settled(options(false));
    assert_eq!(leader.receive(2, request_vote(9, 9, 9)), []);
}

#[test]
fn a_node_that_campaigns_no_longer_protects_its_leader() {
    for campaigns in [false, true] {
        let mut host = Host::with(0, 3, 1, None, &[], options(false));
        host.receive(1, append(1, 0, 0, &[], 0));
        if campaigns {
            host.run(Input::Campaign);
        }
        assert_eq!(sends(&host.receive(2, request_vote(3, 9, 9))).len(), usize::from(campaigns));
    }
}

/// etcd #5468: its responses carry the later term, and the leader steps down.
#[test]
fn a_node_with_a_later_term_can_rejoin_after_a_partition() {
    let mut leader = settled(options(false));
    let mut ahead = Host::with(2, 3, 7, None, &[], options(false));
    let message = leader
        .heartbeat()
        .into_iter()
        .find_map(|output| match output {
            Output::Send { to: NodeId(2), message } => Some(message),
            _ => None,
        })
        .expect("a heartbeat goes to every member");
    let response = ahead.receive(0, message);
    let [Output::Send { message, .. }] = response.as_slice() else {
        panic!("expected one response, got {response:?}")
    };
    leader.receive(2, message.clone());
    assert_eq!(leader.letter(), 'F');
    assert_eq!(leader.term(), 7);
}

/// It may have heard from a leader just before the restart.
#[test]
fn a_node_with_leases_neither_votes_nor_campaigns_right_after_its_start() {
    let mut host = Host::with(0, 3, 1, None, &[], options(true));
    assert_eq!(host.receive(2, request_vote(2, 9, 9)), []);
    assert_eq!(host.run(Input::Campaign), []);
    host.run(Input::ForgetLeader);
    assert_eq!(host.receive(2, request_vote(2, 9, 9)), [], "it still supports the lease");
    host.wait(150);
    assert_eq!(sends(&host.receive(2, request_vote(2, 9, 9))).len(), 1);
}

/// Found by the simulator in one of 600,000 runs. A node that led again took a response to its earlier term
/// for one to a current round, and served a read from a lease that no follower supported.
#[test]
fn a_response_to_an_earlier_term_does_not_confirm_a_round() {
    let mut follower = Host::with(0, 3, 3, None, &[1], options(true));
    for stale in [append(2, 0, 0, &[], 0), install(2)] {
        let out = follower.receive(1, stale);
        let rounds: Vec<(u64, bool)> = out.iter().filter_map(response_round).collect();
        assert_eq!(rounds, [(NO_ROUND, false)]);
    }
    let rounds: Vec<(u64, bool)> =
        follower.receive(1, append(3, 1, 1, &[], 0)).iter().filter_map(response_round).collect();
    assert_eq!(rounds, [(1, true)]);

    let mut leader = settled(options(true));
    leader.heartbeat();
    read(&mut leader, 7, ReadMode::Index);
    assert_eq!(events(&leader.receive(1, accepted_in(NO_ROUND, 1, 1, true))), [""; 0]);
    assert_eq!(events(&read(&mut leader, 8, ReadMode::Lease)), [""; 0]);
    assert_eq!(events(&leader.receive(1, accepted_in(3, 1, 1, true))), ["read 7 at 1"]);
    // It does not count for the quorum check either.
    leader.wait(301);
    leader.receive(1, accepted_in(NO_ROUND, 1, 1, false));
    leader.heartbeat();
    assert_eq!(leader.letter(), 'F');
}

fn install(term: u64) -> Message {
    let membership = Arc::new(
        Configuration::of_voters(&[NodeId(0), NodeId(1), NodeId(2)]).expect("the voters are distinct"),
    );
    let meta = Arc::new(SnapshotMeta { index: LogIndex(5), term: Term(2), membership });
    Message::InstallSnapshot {
        term: Term(term),
        round: 1,
        meta,
        offset: 0,
        total: 1,
        chunk: Payload::new(&[7]),
    }
}

/// Returns the round of a response, and whether it supports a lease.
fn response_round(output: &Output) -> Option<(u64, bool)> {
    match output {
        Output::Send { message: Message::AppendEntriesResponse { round, holds, .. }, .. } => {
            Some((*round, *holds))
        }
        Output::Send { message: Message::InstallSnapshotResponse { round, .. }, .. } => Some((*round, false)),
        _ => None,
    }
}
