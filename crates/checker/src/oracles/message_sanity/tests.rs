//! Tests which messages are sane.

use crate::oracles::testing::{Run, accepted, heartbeat, request_vote, run};
use seaworthy_record::record::{MessageFacts, Reply, Role};
use seaworthy_record::violation::Property::MessageSanity;

fn leader_of_term_2() -> Run {
    let run = run(3).boot_all().elect(0, 2, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1);
    run.send(0, 1, heartbeat(2, 1)).send(0, 2, heartbeat(2, 0)).holds()
}

#[test]
fn sending_a_term_before_it_is_durable_is_a_violation() {
    let refused = MessageFacts::RequestVoteResponse { term: 5, granted: false };
    let run = leader_of_term_2().term(2, 5).persist_hard(2);
    run.clone().durable(2).send(2, 0, refused).holds();
    let violation = run.send(2, 0, refused).breaks_only(MessageSanity);
    assert_eq!(violation.what, "node 2 sent term 5 to node 0 before it was durable (its disk held term 0)");
}

#[test]
fn confirming_more_than_the_disk_holds_is_a_violation() {
    let run = leader_of_term_2().lead(0, "b").receive(0, 1, 2).send(1, 0, accepted(2, 1)).holds();
    run.clone().durable(1).send(1, 0, accepted(2, 2)).holds();
    let violation = run.send(1, 0, accepted(2, 2)).breaks_only(MessageSanity);
    assert_eq!(
        violation.what,
        "node 1 acknowledged index 2 to node 0, but the log on its disk ends at index 1"
    );
}

#[test]
fn confirming_entries_before_they_are_repaired_is_a_violation() {
    let run = leader_of_term_2().lead(0, "b").receive(0, 1, 2).crash(1).boot_mending(1, 1);
    run.clone().durable(1).send(1, 0, accepted(2, 2)).holds();
    run.clone().send(1, 0, accepted(2, 1)).holds();
    let violation = run.send(1, 0, accepted(2, 2)).breaks_only(MessageSanity);
    assert_eq!(
        violation.what,
        "node 1 acknowledged index 2 to node 0, but the log on its disk ends at index 1"
    );
    // Neither does its term.
    let run = leader_of_term_2().term(2, 5).persist_hard(2).crash(2).boot_mending(2, 1);
    let refused = MessageFacts::RequestVoteResponse { term: 5, granted: false };
    run.clone().durable(2).send(2, 0, refused).holds();
    let violation = run.send(2, 0, refused).breaks_only(MessageSanity);
    assert_eq!(violation.what, "node 2 sent term 5 to node 0 before it was durable (its disk held term 0)");
}

#[test]
fn append_entries_from_another_node_than_the_leader_is_a_violation() {
    let violation = leader_of_term_2().send(1, 0, heartbeat(2, 0)).breaks_only(MessageSanity);
    assert_eq!(violation.what, "node 1 sent AppendEntries of term 2 to node 0, but does not lead that term");
    let violation = leader_of_term_2().send(0, 1, heartbeat(1, 0)).breaks_only(MessageSanity);
    assert_eq!(violation.what, "node 0 sent AppendEntries of term 1 to node 1, but does not lead that term");
    let deposed = leader_of_term_2().term(0, 3).persist_hard(0).durable(0);
    let violation = deposed.send(0, 1, heartbeat(2, 0)).breaks_only(MessageSanity);
    assert_eq!(violation.what, "node 0 sent AppendEntries of term 2 to node 1, but does not lead that term");
    leader_of_term_2().role(0, Role::Follower, 2).send(0, 1, heartbeat(2, 0)).breaks_only(MessageSanity);
}

#[test]
fn sending_a_commit_index_that_the_leader_has_not_reached_is_a_violation() {
    let violation = leader_of_term_2().send(0, 1, heartbeat(2, 2)).breaks_only(MessageSanity);
    assert_eq!(
        violation.what,
        "node 0 told node 1 that index 2 is committed, but has committed only up to index 1"
    );
}

#[test]
fn claiming_a_longer_log_is_a_violation() {
    let run = leader_of_term_2().candidate(1, 3);
    run.clone().send(1, 2, request_vote(3, 1, 2)).holds();
    let violation = run.send(1, 2, request_vote(3, 2, 2)).breaks_only(MessageSanity);
    assert_eq!(
        violation.what,
        "node 1 sent RequestVote with last index 2 to node 2, but its log ended at index 1 when it started \
         the election"
    );
}

#[test]
fn a_delayed_request_may_claim_the_log_at_the_start_of_the_election() {
    // 0 is a candidate in term 2 with two entries. Then 1 wins the election, and 0 follows it and removes an
    // entry before its request is sent.
    let run = run(3).boot_all().elect(0, 1, &[1, 2]).lead(0, "a").replicate(0, 1, 1).lead(0, "b");
    let run = run.term(0, 2).role(0, Role::Candidate, 2).vote(0, 2, 0).persist_hard(0);
    let run = run.elect(1, 2, &[2]).lead(1, "c").receive(1, 0, 2).durable(0);
    assert_eq!(run.node(0).role, Role::Follower);
    let run = run.truncate(0, 2);
    run.clone().send(0, 2, request_vote(2, 2, 1)).holds();
    run.clone().send(0, 2, request_vote(2, 3, 1)).breaks_only(MessageSanity);
    // After a restart, the candidacy is forgotten.
    let run = run.restart(0).truncate(0, 2).send(0, 2, request_vote(2, 2, 1));
    run.breaks_only(MessageSanity);
}

#[test]
fn pre_vote_and_requests_to_a_leader_bind_no_node() {
    let run = leader_of_term_2().term(2, 5);
    let free = [
        MessageFacts::PreVote { term: 6, last_index: 9, last_term: 2 },
        MessageFacts::PreVoteResponse { term: 9, granted: true },
        MessageFacts::ReadIndex { term: 5, read: 1 },
        MessageFacts::ReadIndexResponse { term: 5, read: 1, index: None },
        MessageFacts::Forward { term: 5, bytes: 3 },
    ];
    free.into_iter().fold(run, |run, facts| run.send(2, 0, facts)).holds();
}

#[test]
fn a_leader_may_send_a_read_index_after_its_term() {
    let answer = MessageFacts::ReadIndexResponse { term: 2, read: 1, index: Some(1) };
    let run = leader_of_term_2().role(0, Role::Follower, 2);
    run.clone().send(0, 1, answer).holds();
    let beyond = MessageFacts::ReadIndexResponse { term: 2, read: 1, index: Some(7) };
    let violation = run.clone().send(0, 1, beyond).breaks_only(MessageSanity);
    assert!(
        violation.what.starts_with("node 0 told node 1 that index 7 is committed, but has committed only")
    );
    // After a restart, the node has confirmed no index.
    let violation = run.restart(0).send(0, 1, answer).breaks_only(MessageSanity);
    assert_eq!(
        violation.what,
        "node 0 sent ReadIndexResponse of term 2 to node 1, but does not lead that term"
    );
}

#[test]
fn only_a_leader_sends_snapshots_timeout_now_and_read_indexes() {
    let of = |index| {
        [
            MessageFacts::InstallSnapshot { term: 2, index, offset: 0, bytes: 1, done: true },
            MessageFacts::ReadIndexResponse { term: 2, read: 1, index: Some(index) },
            MessageFacts::TimeoutNow { term: 2 },
        ]
    };

    of(1).into_iter().fold(leader_of_term_2(), |run, facts| run.send(0, 1, facts)).holds();
    for (facts, kind) in of(1).into_iter().zip(["InstallSnapshot", "ReadIndexResponse", "TimeoutNow"]) {
        let violation = leader_of_term_2().send(1, 0, facts).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            format!("node 1 sent {kind} of term 2 to node 0, but does not lead that term")
        );
    }

    // The same holds for a leader of another term, and for one that has noted a higher term.
    let deposed = leader_of_term_2().term(0, 3).persist_hard(0).durable(0);
    for facts in [of(1)[0], of(1)[2]] {
        let violation = deposed.clone().send(0, 1, facts).breaks_only(MessageSanity);
        assert!(
            violation.what.ends_with("of term 2 to node 1, but does not lead that term"),
            "{}",
            violation.what
        );
    }
    let orders = MessageFacts::TimeoutNow { term: 1 };
    leader_of_term_2().send(0, 1, orders).breaks_only(MessageSanity);

    for facts in &of(2)[..2] {
        let violation = leader_of_term_2().send(0, 1, *facts).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 0 told node 1 that index 2 is committed, but has committed only up to index 1"
        );
    }
}

#[test]
fn confirming_a_snapshot_before_it_is_durable_is_a_violation() {
    let run = leader_of_term_2().apply(0).snapshot(0).follows(2, 2).persist_hard(2).durable(2);
    let facts = run.facts(0);
    let done = MessageFacts::InstallSnapshotResponse { term: 2, index: 1, received: 1, installed: true };
    let under_way =
        MessageFacts::InstallSnapshotResponse { term: 2, index: 1, received: 1, installed: false };
    let run = run.install(2, facts).send(2, 0, under_way);
    run.clone().durable(2).send(2, 0, done).holds();
    let violation = run.send(2, 0, done).breaks_only(MessageSanity);
    assert_eq!(
        violation.what,
        "node 2 acknowledged index 1 to node 0, but the log on its disk ends at index 0"
    );
}

#[test]
fn answering_a_client_before_the_entry_is_applied_is_a_violation() {
    let done = MessageFacts::ClientReply { number: 7, reply: Reply::Done(1) };
    leader_of_term_2().apply(0).send(0, 9, done).holds();
    let violation = leader_of_term_2().send(0, 9, done).breaks_only(MessageSanity);
    assert_eq!(violation.what, "node 0 answered a client as of index 1, but has applied only up to index 0");
}

#[test]
fn confirmed_entries_may_be_removed_later() {
    let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2);
    run.elect(2, 2, &[1]).lead(2, "x").replicate(2, 1, 1).holds();
}
