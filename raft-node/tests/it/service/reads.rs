//! Reads on an idle cluster and after lost messages.

use super::{assert_rule, read, sends_to, settled};
use crate::host::{Host, accepted_in, append, events, sends};
use raft_node::{Input, Message, NodeId, Options, ReadId, ReadMode, Term, Timer};

#[test]
fn reads_at_a_new_leader_share_one_empty_entry() {
    let run = |options| {
        let mut host = Host::leader_with(3, 1, &[], options);
        read(&mut host, 1, ReadMode::Index);
        read(&mut host, 2, ReadMode::Index);
        let last = host.view().last_log_index.0;
        events(&host.receive(1, accepted_in(3, 1, last, false))).join(", ")
    };
    let served = "commit 1, apply 1, read 1 at 1, read 2 at 1".to_owned();
    assert_rule(run, served, "read_waits_for_write", String::new());
}

#[test]
fn the_empty_entry_waits_for_the_end_of_a_transfer() {
    let mut host = Host::leader(3, 1, &[]);
    host.run(Input::Transfer { to: NodeId(1) });
    assert_eq!(read(&mut host, 1, ReadMode::Index), [""; 0]);
    host.wait(300);
    assert_eq!(events(&host.heartbeat()), ["append 1 +1"]);
}

#[test]
fn the_heartbeat_of_a_read_does_not_depend_on_entries_in_flight() {
    let mut host = settled(Options::default());
    host.propose("x=2");
    let out = host.run(Input::Read { id: ReadId(1), mode: ReadMode::Index });
    assert_eq!(sends_to(1, &out), ["AppendEntries t1 prev 1/1 +0 commit 1"]);
}

#[test]
fn a_forwarded_read_is_repeated_once_per_election_timeout() {
    let mut host = Host::follower(1, &[]);
    host.receive(1, append(1, 0, 0, &[], 0));
    read(&mut host, 7, ReadMode::Index);
    let repeated = [149, 1, 149, 1].map(|ms| {
        host.wait(ms);
        sends(&host.receive(1, append(1, 0, 0, &[], 0)))[0] == "1: ReadIndex t1 read 7"
    });
    assert_eq!(repeated, [false, true, false, true]);
}

#[test]
fn a_leader_ignores_the_repetition_of_a_waiting_read() {
    let mut host = settled(Options::default());
    let request = Message::ReadIndex { term: Term(1), id: ReadId(7) };
    let sent = [1, 1, 2].map(|from| sends(&host.receive(from, request.clone())).len());
    assert_eq!(sent, [2, 0, 2]);
}

/// Node 3 has no vote, so its election timer expires only once.
#[test]
fn a_node_whose_leader_is_silent_refuses_waiting_and_new_reads() {
    for id in [0, 3] {
        let mut host = Host::with(id, 3, 1, None, &[], Options { pre_vote: true, ..Options::default() });
        host.receive(1, append(1, 0, 0, &[], 0));
        read(&mut host, 7, ReadMode::Index);
        assert_eq!(events(&host.run(Input::TimerFired(Timer::Election)))[0], "read 7 refused: LeaderLost");
        assert_eq!(read(&mut host, 8, ReadMode::Index), ["read 8 refused: NoLeader"], "node {id}");
    }
}
