//! Tests the rules for followers and leaders.

use super::*;
use seaworthy_record::record::{Hash64, Members, Note, SnapshotFacts};

/// Sends both followers a request every 200 ms, which only node 1 receives. `then` follows each.
fn requests(script: Script, count: u64, request: MessageFacts, then: impl Fn(Script) -> Script) -> Script {
    script.repeat(count, |script, _| then(script.send(0, 2, request).pass(0, 1, request)).wait(200))
}

#[test]
fn a_follower_answers_entries() {
    requests(led(PAPER), 5, append(2, 1, 1), |it| it).breaks(RuleId::LeaderUnanswered);
    requests(led(PAPER), 5, append(2, 0, 1), |it| it).passes();
    requests(led(PAPER).block(1), 5, append(2, 1, 1), |it| it).passes();
    requests(led(PAPER), 5, append(2, 1, 1), |it| it.send(1, 0, accepted(2, 1))).passes();
    requests(led(PAPER), 5, append(2, 1, 1), |it| it.send(1, 0, MessageFacts::other("Fetch", 0))).passes();

    // A node may drop the responses that wait when its term ends.
    led(PAPER)
        .repeat(4, |script, round| {
            requests(script.does(|run| run.follows(1, round + 3)), 2, append(round + 3, 1, 1), |it| it)
        })
        .passes();
}

#[test]
fn a_follower_accepts_what_continues_its_log() {
    let refusing = |count, request| requests(led(PAPER), count, request, |it| it.send(1, 0, refused(2)));
    refusing(3, append(2, 0, 1)).breaks(RuleId::MatchingEntriesRefused);
    refusing(2, append(2, 0, 1)).passes();

    let beyond = MessageFacts::AppendEntries { term: 2, prev_index: 2, prev_term: 0, entries: 0, commit: 1 };
    refusing(9, beyond).passes();

    // Refusals that have waited may leave after later acknowledgements.
    let waiting = led(PAPER).repeat(3, |script, _| script.deliver(0, 1, beyond));
    let overtaken =
        waiting.repeat(3, |script, _| script.deliver(0, 1, append(2, 0, 1)).send(1, 0, accepted(2, 1)));
    overtaken.repeat(3, |script, _| script.send(1, 0, refused(2))).passes();

    // The first refusals may answer the requests that fitted when they arrived.
    let fitting = led(PAPER).repeat(3, |script, _| script.deliver(0, 1, append(2, 0, 1)));
    let queued = fitting.repeat(2, |script, _| script.deliver(0, 1, beyond));
    queued.repeat(5, |script, _| script.send(1, 0, refused(2))).passes();

    let blocked = led(PAPER).block(1).repeat(3, |script, _| script.deliver(0, 1, append(2, 0, 1)));
    blocked.repeat(3, |script, _| script.send(1, 0, refused(2))).passes();
}

/// Node 0 has a second entry, and node 1 has stored it too.
fn with_second_entry() -> Script {
    led(PAPER).does(|run| run.lead(0, "b").receive(0, 1, 2).settle(1))
}

const fn after_second_entry(commit: u64) -> MessageFacts {
    MessageFacts::AppendEntries { term: 2, prev_index: 2, prev_term: 2, entries: 0, commit }
}

#[test]
fn a_follower_follows_the_commit_index() {
    let committed = with_second_entry().pass(1, 0, accepted(2, 2)).commit(0, 2);
    requests(committed.clone(), 5, after_second_entry(2), |it| it).breaks(RuleId::CommitNotFollowed);
    requests(committed.clone().commit(1, 2), 5, after_second_entry(2), |it| it).passes();

    // A heartbeat without a position says nothing about the log.
    requests(committed, 5, crate::oracles::testing::heartbeat(2, 2), |it| it).passes();
}

#[test]
fn a_follower_installs_a_snapshot_that_has_it_as_a_member() {
    let offered = |voters| {
        let members = Members::voters(voters);
        let facts = SnapshotFacts {
            index: 5,
            term: 2,
            log: Hash64(1),
            state: Hash64(1),
            members,
            ..Default::default()
        };
        let taken = led(PAPER).does(|run| run.note(0, Note::Snapshot(Box::new(facts))));
        let snapshot = MessageFacts::InstallSnapshot { term: 2, index: 5, offset: 0, bytes: 9, done: true };
        requests(taken, 5, snapshot, |it| it)
    };
    offered(3).breaks(RuleId::SnapshotIgnored);
    offered(1).passes();
}

#[test]
fn a_leader_sends_heartbeats_unless_it_waits_for_a_response() {
    let serves_node_2 = |script: Script| {
        script.repeat(15, |it, _| it.pass(0, 2, append(2, 0, 1)).pass(2, 0, accepted(2, 1)).wait(100))
    };
    let asked = led(PAPER).pass(0, 1, append(2, 0, 1));
    let answered = asked.clone().pass(1, 0, accepted(2, 1));
    serves_node_2(answered.clone()).breaks(RuleId::HeartbeatsMissing);
    serves_node_2(asked.clone()).passes();
    serves_node_2(asked.wait(100).pass(1, 0, accepted(2, 1))).passes();

    // A leader may pause without a quorum.
    answered.send(0, 2, append(2, 0, 1)).wait(1_000).passes();
}

#[test]
fn a_leader_names_the_term_of_its_previous_entry() {
    let wrong = MessageFacts::AppendEntries { term: 2, prev_index: 1, prev_term: 1, entries: 0, commit: 1 };
    led(PAPER).send(0, 1, wrong).breaks(RuleId::WrongPreviousTerm);
    led(PAPER).send(0, 1, append(2, 0, 1)).passes();
}

#[test]
fn a_leader_commits_only_what_a_quorum_has_acknowledged_to_it() {
    let sent = with_second_entry().send(1, 0, accepted(2, 2));
    sent.clone().commit(0, 2).breaks(RuleId::CommitWithoutResponses);
    sent.clone().deliver(1, 0, accepted(1, 2)).commit(0, 2).breaks(RuleId::CommitWithoutResponses);
    sent.clone().deliver(1, 0, accepted(2, 2)).commit(0, 2).passes();
    sent.clone().deliver(1, 0, accepted(2, 2)).deliver(1, 0, accepted(3, 0)).commit(0, 2).passes();
    sent.deliver(1, 0, MessageFacts::other("Stored", 0)).commit(0, 2).passes();
}

#[test]
fn a_leader_commits_what_a_quorum_keeps_acknowledging() {
    let acknowledged =
        |script, index| requests(script, 9, after_second_entry(1), |it| it.pass(1, 0, accepted(2, index)));
    acknowledged(with_second_entry(), 2).breaks(RuleId::CommitWithheld);
    acknowledged(with_second_entry(), 1).passes();

    // The response only names the end of another log.
    acknowledged(led(PAPER).does(|run| run.lead(0, "b")), 2).passes();
}

#[test]
fn a_deposed_leader_stops_its_heartbeats_but_tcp_may_retransmit_them() {
    let sends = |interval| {
        let deposed = led(Protocol { heartbeats_end: Some(MS(100)), ..PAPER }).does(|run| run.follows(0, 3));
        let late = deposed.send(0, 1, append(2, 0, 1)).wait(200);
        late.repeat(11, |script, _| script.send(0, 1, append(2, 0, 1)).wait(interval))
    };
    sends(10).breaks(RuleId::NeedlessHeartbeats);
    sends(0).passes();
}

#[test]
fn a_node_that_waits_for_its_state_machine_owes_nothing() {
    let committed = with_second_entry().pass(1, 0, accepted(2, 2)).commit(0, 2);
    let asked = |script: Script| {
        let request = |term| crate::oracles::testing::request_vote(term, 2, 2);
        script.wait(700).repeat(5, |it, round| it.deliver(2, 1, request(round + 3)).wait(400))
    };
    asked(committed.clone().commit(1, 2)).breaks(RuleId::VoteWithheld);
    asked(committed.does(|run| run.commit(1, 2))).passes();
}
