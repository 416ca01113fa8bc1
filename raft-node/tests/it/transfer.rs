//! Leadership transfer (thesis §3.10), pre-votes (thesis §9.6), and flow control.

use crate::host::{Host, accepted, append, events, rejected, request_vote, sends, timers, vote};
use raft_node::{Input, Message, NodeId, Options, Output, Payload, Refusal, Term};

fn transfer(host: &mut Host, to: u16) -> Vec<Output> {
    host.run(Input::Transfer { to: NodeId(to) })
}

/// etcd `TestLeaderTransferToUpToDateNode`, `TestLeaderTransferToSlowFollower`.
#[test]
fn the_successor_is_told_to_campaign_when_it_has_the_whole_log() {
    let mut host = Host::leader(3, 1, &[]);
    host.propose("x=1");
    host.receive(1, accepted(1, 1));
    assert_eq!(sends(&transfer(&mut host, 1)), ["1: TimeoutNow t1"]);
    let mut host = Host::leader(3, 1, &[]);
    host.receive(1, accepted(1, 0));
    host.propose("x=1");
    assert_eq!(sends(&transfer(&mut host, 1)), [""; 0], "its response has not arrived yet");
    assert_eq!(sends(&host.receive(1, accepted(1, 1))), ["1: TimeoutNow t1"]);
}

/// etcd `TestLeaderTransferIgnoreProposal`, `TestLeaderTransferTimeout`.
#[test]
fn a_transfer_refuses_proposals_and_ends_after_the_longest_election_timeout() {
    let mut host = Host::leader(3, 1, &[]);
    transfer(&mut host, 2);
    let refused = [Output::Refused { reason: Refusal::Transferring }];
    host.wait(299);
    host.heartbeat();
    assert_eq!(host.propose("x=1"), refused);
    assert_eq!(host.view().transferring_to, Some(NodeId(2)));
    host.wait(1);
    host.heartbeat();
    assert_ne!(host.propose("x=1"), refused);
    assert_eq!(host.view().transferring_to, None);
}

#[test]
fn a_second_transfer_replaces_the_first_and_a_repeated_one_does_not_extend_it() {
    let mut host = Host::leader(3, 1, &[]);
    transfer(&mut host, 1);
    host.wait(100);
    transfer(&mut host, 2);
    assert_eq!(host.view().transferring_to, Some(NodeId(2)));
    host.wait(299);
    assert_eq!(transfer(&mut host, 2), []);
    host.heartbeat();
    assert_eq!(host.view().transferring_to, Some(NodeId(2)), "its deadline has not passed");
    host.wait(1);
    host.heartbeat();
    assert_eq!(host.view().transferring_to, None);
}

#[test]
fn only_a_leader_transfers_and_only_to_another_voter() {
    let mut host = Host::leader(3, 1, &[]);
    for to in [0, 7] {
        assert_eq!(transfer(&mut host, to), [Output::Refused { reason: Refusal::NotAVoter(NodeId(to)) }]);
    }
    let reason = Refusal::NotLeader { leader: None };
    assert_eq!(transfer(&mut Host::follower(1, &[]), 1), [Output::Refused { reason }]);
}

#[test]
fn a_successor_campaigns_at_once_without_a_pre_vote() {
    let options = Options { pre_vote: true, check_quorum: true, ..Options::default() };
    let mut host = Host::with(0, 3, 1, None, &[1], options);
    host.receive(1, append(1, 1, 1, &[], 0));
    assert_eq!(host.receive(2, Message::TimeoutNow { term: Term(1) }), [], "the sender is not its leader");
    assert_eq!(
        host.receive(1, Message::TimeoutNow { term: Term(0) }),
        [],
        "the request is of an earlier term"
    );
    let out = host.receive(1, Message::TimeoutNow { term: Term(1) });
    assert_eq!(sends(&out), [1, 2].map(|to| format!("{to}: RequestVote t2 last 1/1 forced")));
}

fn pre_voter(log: &[u64]) -> Host {
    Host::with(0, 3, 1, None, log, Options { pre_vote: true, ..Options::default() })
}

fn pre_vote(term: u64, last: (u64, u64), priority: i64) -> Message {
    let Message::RequestVote { term, last_log_index, last_log_term, .. } = request_vote(term, last.0, last.1)
    else {
        unreachable!("this is a RequestVote")
    };
    Message::PreVote { term, last_log_index, last_log_term, priority }
}

fn pre_answer(term: u64, granted: bool) -> Message {
    Message::PreVoteResponse { term: Term(term), granted }
}

#[test]
fn a_pre_candidate_enters_no_new_term_before_a_quorum_has_granted_its_pre_vote() {
    let mut host = pre_voter(&[1]);
    let out = host.run(Input::Campaign);
    assert_eq!(events(&out), ["pre-candidate t1"]);
    assert_eq!(sends(&out), [1, 2].map(|to| format!("{to}: PreVote t2 last 1/1")));
    assert_eq!(timers(&out), vec!["set election".to_owned()]);
    assert_eq!(host.disk.hard.term, Term(1));
    assert_eq!(host.receive(1, pre_answer(1, true)), [], "this grants another term");
    let out = host.receive(1, pre_answer(2, true));
    assert_eq!(events(&out), ["t2", "vote t2 0", "candidate t2"]);
    host.receive(2, vote(2, true));
    assert_eq!(host.letter(), 'L');
}

#[test]
fn a_refused_pre_candidate_becomes_a_follower_and_adopts_a_later_term() {
    let mut host = pre_voter(&[]);
    host.run(Input::Campaign);
    host.receive(1, pre_answer(1, false));
    host.receive(1, pre_answer(1, false));
    assert_eq!(host.letter(), 'P', "a duplicated refusal");
    assert_eq!(events(&host.receive(2, pre_answer(1, false))), ["follower t1"]);
    host.run(Input::Campaign);
    assert_eq!(events(&host.receive(1, pre_answer(5, false))), ["t5", "follower t5"]);
    assert_eq!(sends(&host.run(Input::Campaign))[0], "1: PreVote t6 last 0/0");
}

/// etcd `TestRecvMsgPreVote`.
#[test]
fn a_pre_vote_changes_nothing_and_gets_the_answer_of_a_vote_request() {
    let rows = [
        (2, (2, 2), "PreVoteResponse t3 granted", 3),
        (2, (3, 1), "PreVoteResponse t2 refused", 3),
        (4, (9, 9), "PreVoteResponse t4 refused", 3),
        (3, (2, 2), "PreVoteResponse t3 granted", 3),
    ];
    for (own_term, last, answer, asked) in rows {
        let mut host = Host::with(0, 3, own_term, None, &[2, 2], Options::default());
        let before = host.node.clone();
        assert_eq!(sends(&host.receive(1, pre_vote(asked, last, 0))), [format!("1: {answer}")]);
        assert_eq!(host.node, before);
    }
    for (from, answer) in [(1, "granted"), (2, "refused")] {
        let mut voted = Host::with(0, 3, 3, Some(1), &[], Options::default());
        let response = sends(&voted.receive(from, pre_vote(3, (0, 0), 0)));
        assert_eq!(response, [format!("{from}: PreVoteResponse t3 {answer}")], "it has voted for node 1");
    }
    let mut follows = Host::with(0, 3, 3, None, &[], Options::default());
    follows.receive(2, append(3, 0, 0, &[], 0));
    assert_eq!(sends(&follows.receive(1, pre_vote(3, (9, 9), 0))), ["1: PreVoteResponse t3 refused"]);
}

/// Rows like those of tikv/raft-rs `test_election_with_priority_log`.
#[test]
fn a_voter_refuses_a_lower_priority_unless_the_log_is_more_up_to_date() {
    let rows =
        [(0, (2, 2), false), (1, (2, 2), true), (2, (2, 2), true), (0, (3, 2), true), (0, (1, 3), true)];
    for (priority, (index, term), granted) in rows {
        let options = Options { priority: 1, ..Options::default() };
        let mut host = Host::with(0, 3, 3, None, &[2, 2], options);
        let mut request = request_vote(4, index, term);
        if let Message::RequestVote { priority: of_candidate, .. } = &mut request {
            *of_candidate = priority;
        }
        let expected = if granted { "granted" } else { "refused" };
        assert_eq!(sends(&host.receive(1, request)), [format!("1: RequestVoteResponse t4 {expected}")]);
    }
}

/// etcd `replicate_pause.txt` (#14633).
#[test]
fn the_next_heartbeat_reopens_a_window_full_of_lost_messages() {
    let options = Options { in_flight_messages_max: 2, ..Options::default() };
    let mut host = Host::leader_with(3, 1, &[], options);
    host.receive(1, accepted(1, 0));
    let sent = |host: &mut Host| sends(&host.propose("x=1")).len();
    assert_eq!([sent(&mut host), sent(&mut host), sent(&mut host)], [1, 1, 0], "the window is two messages");
    assert_eq!(sends(&host.heartbeat())[0], "1: AppendEntries t1 prev 2/1 +0 commit 0");
    assert_eq!(
        sends(&host.receive(1, rejected(1, 2, None, 1))),
        ["1: AppendEntries t1 prev 0/0 +3 commit 0"]
    );
    host.receive(1, accepted(1, 3));
    assert_eq!(host.peer(1), (4, 3));
    assert_eq!(host.commit(), 3);
}

#[test]
fn waiting_entries_are_sent_as_the_window_opens() {
    let options = Options { in_flight_messages_max: 2, entries_per_append_max: 1, ..Options::default() };
    let mut host = Host::leader_with(3, 1, &[], options);
    host.receive(1, accepted(1, 0));
    for _ in 0..5 {
        host.propose("x=1");
    }
    assert_eq!(sends(&host.receive(1, accepted(1, 2))).len(), 2);
    assert_eq!(sends(&host.receive(1, accepted(1, 3))).len(), 1);
    assert_eq!(host.peer(1), (6, 3));
}

#[test]
fn an_unreachable_follower_is_probed_from_its_match_index() {
    let mut host = Host::leader(3, 1, &[]);
    host.receive(1, accepted(1, 0));
    for _ in 0..3 {
        host.propose("x=1");
    }
    host.run(Input::Unreachable(NodeId(1)));
    assert_eq!(host.peer(1), (1, 0));
    assert_eq!(sends(&host.heartbeat())[0], "1: AppendEntries t1 prev 0/0 +0 commit 0");
    assert_eq!(sends(&host.receive(1, accepted(1, 0))), ["1: AppendEntries t1 prev 0/0 +3 commit 0"]);
}

#[test]
fn a_batch_is_sent_when_its_timer_expires_or_a_message_is_full() {
    let options = Options { batch_delay_ns: 5, entries_per_append_max: 3, ..Options::default() };
    let mut host = Host::leader_with(3, 1, &[], options);
    host.receive(1, accepted(1, 0));
    let out = host.propose("a");
    assert_eq!(timers(&out), vec!["set batch".to_owned()]);
    assert!(sends(&out).is_empty());
    assert!(timers(&host.propose("b")).is_empty());
    assert_eq!(host.log().len(), 2);
    let out = host.run(Input::TimerFired(raft_node::Timer::Batch));
    assert_eq!(sends(&out), ["1: AppendEntries t1 prev 0/0 +2 commit 0"]);
    host.propose("c");
    host.propose("d");
    let out = host.propose("e");
    assert_eq!(timers(&out), ["cancel batch"]);
    assert_eq!(sends(&out), ["1: AppendEntries t1 prev 2/1 +3 commit 0"]);
    host.propose("f");
    assert!(timers(&host.receive(1, append(2, 0, 0, &[], 0))).contains(&"cancel batch".to_owned()));
}

/// etcd `TestUncommittedEntryLimit`.
#[test]
fn the_uncommitted_limit_always_allows_one_command() {
    let options = Options { uncommitted_bytes_max: 4, ..Options::default() };
    let mut host = Host::leader_with(3, 1, &[], options);
    let refused = Output::Refused { reason: Refusal::TooMuchUncommitted };
    assert!(!host.propose("too long").contains(&refused));
    assert!(host.propose("x").contains(&refused));
    host.receive(1, accepted(1, 1));
    assert!(!host.propose("abc").contains(&refused));
    assert_eq!(host.propose("de"), [refused]);
    assert_eq!(host.log().len(), 2);
}

#[test]
fn a_leader_accepts_forwarded_commands_only_of_its_own_term() {
    let mut host = Host::with(0, 3, 1, None, &[], Options { forward_proposals: true, ..Options::default() });
    host.receive(1, append(1, 0, 0, &[], 0));
    let out = host.propose("x=1");
    assert_eq!(sends(&out), vec!["1: Forward t1 \"x=1\"".to_owned()]);
    assert_eq!(events(&out), vec!["forwarded to 1".to_owned()]);
    let forward = |term| Message::Forward { term: Term(term), payload: Payload::from("x=1") };
    let mut leader = Host::leader(3, 2, &[]);
    assert_eq!(leader.receive(1, forward(1)), []);
    assert_eq!(events(&leader.receive(1, forward(2))), ["append 1 +1"]);
}

#[test]
fn the_apply_window_limits_the_entries_for_the_state_machine() {
    let options = Options { apply_window: 2, ..Options::default() };
    let mut host = Host::with(0, 3, 1, None, &[], options);
    let out = host.receive(1, append(1, 0, 0, &[1, 1, 1, 1, 1], 5));
    assert_eq!(events(&out), ["append 1 +5", "commit 5", "apply 1", "apply 2"]);
    let applied = |host: &mut Host, index| events(&host.run(Input::Applied(raft_node::LogIndex(index))));
    assert_eq!(applied(&mut host, 1), ["apply 3"]);
    assert_eq!(applied(&mut host, 1), [""; 0]);
    assert_eq!(applied(&mut host, u64::MAX), ["apply 4", "apply 5"]);
}
