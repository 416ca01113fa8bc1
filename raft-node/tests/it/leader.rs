//! The leader's side of replication (Raft §5.3, §5.4.2).

use crate::host::{Host, accepted, append, events, in_round, rejected, sends, vote};
use raft_node::{Input, LogIndex, Message, NodeId, Options, Output, Outputs, PeerProgress, Term};

/// Returns a leader of three in term 2 whose log is 1/1. Its followers have the same log.
fn settled() -> Host {
    let mut host = Host::leader(3, 2, &[1]);
    host.receive(1, accepted(2, 1));
    host.receive(2, accepted(2, 1));
    host
}

fn strings(lines: &[&str]) -> Vec<String> {
    lines.iter().map(|line| (*line).to_owned()).collect()
}

/// etcd `TestLeaderBcastBeat`.
#[test]
fn a_heartbeat_has_no_entries_and_names_the_last_sent_entry() {
    let mut host = settled();
    host.propose("x=1");
    let expected = [1, 2].map(|to| format!("{to}: AppendEntries t2 prev 2/2 +0 commit 0"));
    assert_eq!(sends(&host.heartbeat()), expected);
    assert_eq!(Host::follower(2, &[]).heartbeat(), []);
}

/// etcd `TestLeaderStartReplication`, `TestLeaderCommitEntry`.
#[test]
fn a_proposal_is_sent_at_once_and_committed_by_a_majority() {
    let mut host = settled();
    let out = host.propose("x=1");
    assert!(out.contains(&Output::Accepted { index: LogIndex(2), term: Term(2) }));
    assert_eq!(events(&out), ["append 2 +1"]);
    assert_eq!(sends(&out), [1, 2].map(|to| format!("{to}: AppendEntries t2 prev 1/1 +1 commit 0")));
    assert_eq!(host.disk.log, host.view().log);
    let out = host.receive(2, accepted(2, 2));
    assert_eq!(
        events(&out),
        ["commit 2", "apply 1", "apply 2"],
        "earlier entries are committed along with it"
    );
    assert_eq!(sends(&out), strings(&[]), "followers learn the commit index with the next message");
    assert_eq!(
        sends(&host.heartbeat()),
        [1, 2].map(|to| format!("{to}: AppendEntries t2 prev 2/2 +0 commit 2"))
    );
}

#[test]
fn proposals_are_pipelined_to_followers_that_keep_up() {
    let mut host = settled();
    for index in 2..6 {
        let prev_term = if index == 2 { 1 } else { 2 };
        let expected =
            [1, 2].map(|to| format!("{to}: AppendEntries t2 prev {}/{prev_term} +1 commit 0", index - 1));
        assert_eq!(sends(&host.propose("x=1")), expected);
    }
    assert_eq!((host.peer(1), host.peer(2)), ((6, 1), (6, 1)));
    host.receive(1, accepted(2, 4));
    assert_eq!(host.peer(1), (6, 4));
    assert_eq!(host.peer(2), (6, 1));
    assert_eq!(host.commit(), 4);
    host.receive(1, accepted(2, 3));
    assert_eq!(host.peer(1), (6, 4), "the match index never decreases");
    assert_eq!(host.commit(), 4, "the match index never decreases");
}

#[test]
fn a_probed_follower_gets_one_message_until_it_answers() {
    let mut host = Host::leader(3, 2, &[1]);
    assert_eq!(sends(&host.propose("x=1")), strings(&[]));
    assert_eq!(sends(&host.propose("x=2")), strings(&[]));
    let probe = |to: u16| format!("{to}: AppendEntries t2 prev 1/1 +2 commit 0");
    let heartbeat = |to: u16| format!("{to}: AppendEntries t2 prev 1/1 +0 commit 0");
    assert_eq!(sends(&host.heartbeat()), [1, 2].map(heartbeat));
    assert_eq!(sends(&host.receive(1, accepted(2, 1))), [probe(1)], "it answered the first probe");
    assert_eq!(host.peer(1), (4, 1));
    assert_eq!(sends(&host.propose("x=3")), ["1: AppendEntries t2 prev 3/2 +1 commit 0"]);
}

#[test]
fn entries_beyond_the_limit_of_a_message_follow_after_each_response() {
    let options = Options { entries_per_append_max: 2, ..Options::default() };
    let mut host = Host::leader_with(3, 2, &[1, 1, 1, 1, 1], options);
    let out = host.receive(1, rejected(2, 5, None, 1));
    assert_eq!(sends(&out), ["1: AppendEntries t2 prev 0/0 +2 commit 0"]);
    let mut match_index = 2;
    for (count, prev) in [(2, 2), (1, 4)] {
        let out = host.receive(1, accepted(2, match_index));
        assert_eq!(sends(&out), [format!("1: AppendEntries t2 prev {prev}/1 +{count} commit 0")]);
        match_index += count;
    }
    assert_eq!(sends(&host.receive(1, accepted(2, 5))), strings(&[]));
    assert_eq!(host.peer(1), (6, 5));
}

#[test]
fn a_lost_append_is_detected_by_the_next_heartbeat_and_sent_again() {
    let mut host = settled();
    host.propose("x=1");
    let mut follower = Host::with(1, 3, 2, None, &[1], Options::default());
    let Some(Output::Send { message, .. }) =
        host.heartbeat().into_iter().find(|output| matches!(output, Output::Send { to: NodeId(1), .. }))
    else {
        panic!("no heartbeat was sent")
    };
    assert_eq!(
        sends(&follower.receive(0, message)),
        ["0: AppendEntriesResponse t2 rejected prev 2 conflict 2/-"]
    );
    assert_eq!(
        sends(&host.receive(1, rejected(2, 2, None, 2))),
        ["1: AppendEntries t2 prev 1/1 +1 commit 0"]
    );
    host.receive(1, accepted(2, 2));
    assert_eq!(host.peer(1), (3, 2));
    assert_eq!(host.commit(), 2);
}

#[test]
fn stale_rejections_are_ignored() {
    let mut host = settled();
    for _ in 0..4 {
        host.propose("x=1");
    }
    host.receive(1, accepted(2, 3));
    let stale = [rejected(2, 2, Some(1), 1), rejected(2, 1, None, 1), rejected(2, 6, None, 1)];
    for message in stale {
        assert_eq!(host.receive(1, message.clone()), [], "{message}");
        assert_eq!(host.peer(1), (6, 3), "{message}");
    }
    assert_eq!(
        sends(&host.receive(1, rejected(2, 5, None, 5))),
        ["1: AppendEntries t2 prev 4/2 +1 commit 3"]
    );
    assert_eq!(host.peer(1), (5, 3));
    assert_eq!(host.receive(1, rejected(2, 5, None, 5)), [], "duplicated");
    assert_eq!(
        sends(&host.receive(1, in_round(2, rejected(2, 4, Some(1), 1)))),
        ["1: AppendEntries t2 prev 3/2 +2 commit 3"]
    );
    assert_eq!(host.peer(1), (4, 3), "not below the match index");
    assert_eq!(host.receive(1, in_round(3, rejected(2, 3, None, 1))), [], "it may be late");
    host.heartbeat();
    host.receive(1, in_round(4, rejected(2, 3, None, 1)));
    assert_eq!(host.peer(1), (1, 0), "it has lost what it had acknowledged before this round began");
}

/// etcd `TestLeaderAppResp`, the acceptances.
#[test]
fn an_acceptance_beyond_the_leaders_log_is_ignored() {
    let mut host = settled();
    host.propose("x=1");
    for match_index in [3, u64::MAX] {
        assert_eq!(host.receive(1, accepted(2, match_index)), []);
    }
    assert_eq!(host.peer(1), (3, 1));
    assert_eq!(host.commit(), 0);
}

/// Raft §5.3, end: the leader's log is that of figure 7.
#[test]
fn a_rejection_skips_the_rest_of_a_term() {
    let rows = [
        ((Some(4), 4), 6),
        ((Some(1), 1), 4),
        ((Some(2), 4), 4),
        ((Some(3), 7), 7),
        ((Some(9), 9), 9),
        ((None, 5), 5),
        ((None, 1), 1),
        ((None, 0), 1),
        ((None, u64::MAX), 10),
        ((Some(6), 9), 10),
    ];
    for ((term, index), next) in rows {
        let mut host = Host::leader(3, 8, &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6]);
        let out = host.receive(1, rejected(8, 10, term, index));
        assert_eq!(host.peer(1), (next, 0), "{index}/{term:?}");
        assert_eq!(sends(&out).len(), 1);
    }
}

#[test]
fn a_heartbeat_to_a_lagging_follower_has_no_entries() {
    let options = Options { entries_per_append_max: 1, ..Options::default() };
    let mut host = Host::leader_with(3, 2, &[1, 1, 1], options);
    host.receive(1, rejected(2, 3, None, 1));
    assert_eq!(sends(&host.receive(1, accepted(2, 1))), ["1: AppendEntries t2 prev 1/1 +1 commit 0"]);
    let heartbeat = sends(&host.heartbeat());
    assert_eq!(heartbeat[0], "1: AppendEntries t2 prev 2/1 +0 commit 0");
    // If the response to the entries is lost, the response to the heartbeat replaces it.
    assert_eq!(sends(&host.receive(1, accepted(2, 2))), ["1: AppendEntries t2 prev 2/1 +1 commit 0"]);
}

/// etcd `TestLeaderAcknowledgeCommit`.
#[test]
fn an_entry_is_committed_when_a_majority_has_stored_it() {
    let rows: [(u16, &[u16], bool); 9] = [
        (1, &[], true),
        (3, &[], false),
        (3, &[1], true),
        (3, &[1, 2], true),
        (5, &[], false),
        (5, &[1], false),
        (5, &[1, 2], true),
        (5, &[1, 2, 3], true),
        (5, &[1, 2, 3, 4], true),
    ];
    for (voters, ackers, expected) in rows {
        let mut host = Host::leader(voters, 1, &[]);
        host.propose("x=1");
        for acker in ackers {
            host.receive(*acker, accepted(1, 1));
        }
        assert_eq!(host.commit() == 1, expected, "{voters} voters, {ackers:?}");
    }
}

/// etcd `TestLeaderOnlyCommitsLogFromCurrentTerm`.
#[test]
fn entries_of_earlier_terms_are_committed_only_with_one_of_the_leaders_term() {
    for (match_index, expected) in [(1, 0), (2, 0), (3, 3)] {
        let mut host = Host::leader(2, 3, &[1, 2]);
        host.propose("x=1");
        host.receive(1, accepted(3, match_index));
        assert_eq!(host.commit(), expected, "match {match_index}");
    }
}

/// etcd `TestCannotCommitWithoutNewTermEntry`.
#[test]
fn a_new_leader_commits_earlier_entries_with_its_first_own_entry() {
    let mut host = Host::leader(5, 2, &[1, 1, 1, 1]);
    for peer in 1..5 {
        host.receive(peer, accepted(2, 4));
    }
    assert_eq!(host.commit(), 0);
    host.propose("x=1");
    host.receive(1, accepted(2, 5));
    assert_eq!(host.commit(), 0);
    host.receive(2, accepted(2, 5));
    assert_eq!(host.commit(), 5);
}

/// etcd `TestLeaderCommitPrecedingEntries`.
#[test]
fn entries_are_applied_in_order_whatever_their_terms() {
    for log in [&[][..], &[2], &[1, 2], &[1]] {
        let mut host = Host::leader(3, 3, log);
        host.propose("x=1");
        let last = u64::try_from(log.len()).unwrap() + 1;
        let out = host.receive(1, accepted(3, last));
        let mut expected = vec![format!("commit {last}")];
        expected.extend((1..=last).map(|index| format!("apply {index}")));
        assert_eq!(events(&out), expected, "{log:?}");
    }
}

#[test]
fn the_leaders_own_log_counts_only_as_far_as_it_is_durable() {
    let mut host = settled();
    host.step(Input::Propose("x=1".into()));
    host.receive_only(1, accepted(2, 2));
    assert_eq!(host.commit(), 0, "one of three has stored it");
    assert_eq!(events(&host.sync()), ["commit 2", "apply 1", "apply 2"]);
    host.step(Input::Propose("x=2".into()));
    host.receive_only(1, accepted(2, 3));
    host.receive_only(2, accepted(2, 3));
    assert_eq!(host.commit(), 3, "the two others are a majority");
}

/// Delivers the messages between the two until there are none. Returns how many there were.
fn converse(leader: &mut Host, follower: &mut Host, first: Outputs) -> u32 {
    let id = follower.config.id;
    let mut inbox: Vec<(NodeId, Message)> = Vec::new();
    let mut count = 0;
    let post = |out: Outputs, inbox: &mut Vec<(NodeId, Message)>| {
        for output in out {
            if let Output::Send { to, message } = output
                && [id, NodeId(0)].contains(&to)
            {
                inbox.push((to, message));
            }
        }
    };
    post(first, &mut inbox);
    while !inbox.is_empty() {
        let (to, message) = inbox.remove(0);
        count += 1;
        assert!(count < 100, "they never stop");
        let out = if to == id { follower.receive(0, message) } else { leader.receive(id.0, message) };
        post(out, &mut inbox);
    }
    count
}

/// Raft figure 7; etcd `TestLeaderSyncFollowerLog` and `probe_and_replicate.txt`.
#[test]
fn the_logs_of_figure_7_converge_to_the_leaders() {
    let leader_log = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
    let rows: [(&[u64], u32); 7] = [
        (&[1, 1, 1, 4, 4, 5, 5, 6, 6], 6),
        (&[1, 1, 1, 4], 6),
        (&[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6], 4),
        (&[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7], 4),
        (&[1, 1, 1, 4, 4, 4, 4], 8),
        (&[1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3], 8),
        (&[], 6),
    ];

    for (log, messages) in rows {
        let mut leader = Host::leader(3, 8, &leader_log);
        let mut follower = Host::with(1, 3, 7, None, log, Options::default());
        let probe = leader.heartbeat();
        let mut count = converse(&mut leader, &mut follower, probe);
        let proposal = leader.propose("x=1");
        count += converse(&mut leader, &mut follower, proposal);

        assert_eq!(count, messages, "{log:?}");
        assert_eq!(follower.log(), [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8], "{log:?}");
        assert_eq!(leader.commit(), 11);
        let expected = PeerProgress {
            id: NodeId(1),
            next_index: LogIndex(12),
            match_index: LogIndex(11),
            gets_snapshot: false,
        };
        assert_eq!(leader.view().peers().next(), Some(expected));
    }
}

#[test]
fn random_logs_converge_to_the_leaders() {
    let mut rng = crate::host::Rng::new(3);
    for _ in 0..500 {
        let mut log = |len: u64| {
            let mut term = 1;
            let mut log = Vec::new();
            for _ in 0..rng.below(len) {
                term += u64::from(rng.one_in(4));
                log.push(term);
            }
            log
        };
        // These logs converge although no run of Raft could produce some of them, because each rejection
        // moves down.
        let ours = log(20);
        let theirs = log(25);
        let options = Options { entries_per_append_max: 64, ..Options::default() };
        let mut leader = Host::leader_with(3, 20, &ours, options.clone());
        let mut follower = Host::with(1, 3, 19, None, &theirs, options);
        let proposal = leader.propose("x=1");
        converse(&mut leader, &mut follower, proposal);
        let probe = leader.heartbeat();
        converse(&mut leader, &mut follower, probe);
        assert_eq!(follower.view().log.len(), ours.len() + 1);
        assert_eq!(leader.commit(), u64::try_from(ours.len()).unwrap() + 1);
    }
}

#[test]
fn a_new_leader_starts_without_progress_from_an_earlier_term() {
    let mut host = settled();
    host.propose("x=1");
    host.receive(1, accepted(2, 2));
    host.receive(1, append(3, 2, 2, &[], 0));
    assert_eq!(host.view().peers().count(), 0);
    host.run(Input::Campaign);
    host.receive(1, vote(4, true));
    assert_eq!((host.peer(1), host.peer(2)), ((3, 0), (3, 0)));
    host.receive(1, accepted(2, 2));
    assert_eq!(host.peer(1), (3, 0), "a response to its earlier leadership");
}

#[test]
fn several_commands_in_one_message_have_the_same_effect_as_single_ones() {
    let mut leader = Host::leader(3, 1, &[]);
    for command in ["a", "b", "a command that is too long to be stored inline"] {
        leader.propose(command);
    }
    let mut follower = Host::with(1, 3, 1, None, &[], Options::default());
    let probe = leader.heartbeat();
    converse(&mut leader, &mut follower, probe);
    assert_eq!(follower.view().log, leader.view().log);
    assert_eq!(follower.disk, leader_disk_with_hard_state_of(&follower, &leader));
    let out = leader.heartbeat();
    converse(&mut leader, &mut follower, out);
    assert_eq!(follower.commit(), 3);
}

/// Returns the leader's durable log with the follower's hard state.
fn leader_disk_with_hard_state_of(follower: &Host, leader: &Host) -> raft_node::Durable {
    raft_node::Durable {
        hard: follower.disk.hard,
        log: leader.disk.log.clone(),
        ..raft_node::Durable::default()
    }
}
