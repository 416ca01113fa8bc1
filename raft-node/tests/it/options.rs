//! Each option has its documented effect, compared with the behavior without it.

use crate::host::{Host, MS, accepted, append, events, rejected, request_vote, sends};
use raft_node::{Input, Message, NodeId, Options, Output, Refusal, Term, TimeoutRange, Timer};

/// Returns the number of entries in each AppendEntries to `to`.
fn entry_counts(out: &[Output], to: u16) -> Vec<usize> {
    let count = |output: &Output| match output {
        Output::Send { to: receiver, message: Message::AppendEntries { entries, .. } }
            if *receiver == NodeId(to) =>
        {
            Some(entries.len())
        }
        _ => None,
    };
    out.iter().filter_map(count).collect()
}

/// Returns the size of an entry with a command of ten bytes.
fn entry_bytes() -> u64 {
    let mut host = Host::leader(3, 1, &[]);
    host.propose("0123456789");
    u64::from(host.view().log[0].bytes())
}

/// Returns a leader in term 1 with commands of ten bytes, and what it sends when peer 1 answers that it has
/// none of them.
fn lagging(options: Options, commands: usize) -> (Host, Vec<Output>) {
    let mut host = Host::leader_with(3, 1, &[], options);
    for _ in 0..commands {
        host.propose("0123456789");
    }
    host.heartbeat();
    let out = host.receive(1, accepted(1, 0));
    (host, out)
}

#[test]
fn a_message_keeps_to_its_size_limit_but_always_has_one_entry() {
    let entry = entry_bytes();
    for (bytes, count) in
        [(0, 5), (1, 1), (2 * entry - 1, 1), (2 * entry, 2), (4 * entry + 1, 4), (9 * entry, 5)]
    {
        let options = Options { bytes_per_append_max: bytes, ..Options::default() };
        assert_eq!(entry_counts(&lagging(options, 5).1, 1), [count], "at most {bytes} bytes");
    }
}

#[test]
fn a_message_keeps_to_its_entry_limit() {
    for (entries, count) in [(1, 1), (3, 3), (5, 5), (6, 5)] {
        let options = Options { entries_per_append_max: entries, ..Options::default() };
        assert_eq!(entry_counts(&lagging(options, 5).1, 1), [count], "at most {entries} entries");
    }
}

/// etcd `MaxInflightBytes`: another message is sent while fewer bytes than the limit are in flight.
#[test]
fn entries_beyond_the_in_flight_limit_follow_as_others_arrive() {
    let entry = entry_bytes();
    for (bytes, sent) in [(1, 1), (entry, 1), (entry + 1, 2), (3 * entry, 3), (9 * entry, 5)] {
        let options = Options { in_flight_bytes_max: bytes, entries_per_append_max: 1, ..Options::default() };
        let (mut host, out) = lagging(options, 5);
        assert_eq!(entry_counts(&out, 1), vec![1; sent], "at most {bytes} bytes");
        let left = 5 - sent;
        let out = host.receive(1, accepted(1, 1));
        assert_eq!(entry_counts(&out, 1), vec![1; left.min(1)], "after one has arrived, {bytes} bytes");
        assert_eq!(
            entry_counts(&host.propose("0123456789"), 1).len(),
            usize::from(left == 0),
            "{bytes} bytes"
        );
    }
}

#[test]
fn a_rejection_clears_the_messages_in_flight() {
    let options = Options { in_flight_bytes_max: 1, entries_per_append_max: 1, ..Options::default() };
    let (mut host, _) = lagging(options, 3);
    assert_eq!(entry_counts(&host.propose("x"), 1), [0; 0]);
    assert_eq!(entry_counts(&host.receive(1, rejected(1, 1, None, 1)), 1), [1]);
}

/// A rejection narrows the window until the follower has caught up.
#[test]
fn a_follower_that_has_caught_up_gets_new_entries_at_once() {
    let options = Options { in_flight_messages_max: 4, entries_per_append_max: 1, ..Options::default() };
    let sent = |commands| {
        let (mut host, _) = lagging(options.clone(), commands);
        host.receive(1, rejected(1, 1, None, 1));
        host.receive(1, accepted(1, 2));
        let sends = |command: &&str| entry_counts(&host.propose(command), 1).len();
        ["a", "b", "c", "d", "e"].iter().map(sends).sum::<usize>()
    };
    // In the second case, two of five had arrived, and two more messages filled the window.
    assert_eq!((sent(2), sent(5)), (4, 0));
}

#[test]
fn a_leader_limits_its_uncommitted_bytes() {
    let taken = |max, commands: &[&str]| {
        let options = Options { uncommitted_bytes_max: max, ..Options::default() };
        let mut host = Host::leader_with(3, 1, &[], options);
        let refused = Output::Refused { reason: Refusal::TooMuchUncommitted };
        commands.iter().map(|command| !host.propose(command).contains(&refused)).collect::<Vec<_>>()
    };
    assert_eq!(taken(0, &["abc", "abc", "abc"]), [true; 3]);
    assert_eq!(taken(6, &["abc", "abc", "a"]), [true, true, false]);
    assert_eq!(taken(5, &["abc", "abc", "ab"]), [true, false, true], "a shorter one fits");
    assert_eq!(taken(1, &["abc", "a"]), [true, false], "one command is always accepted");
}

/// Both RequestVote and PreVote carry the candidate's priority.
#[test]
fn priority_decides_between_equal_logs() {
    for pre_vote in [false, true] {
        let options = Options { priority: 7, pre_vote, ..Options::default() };
        let mut host = Host::with(0, 3, 1, None, &[1], options);
        let out = host.run(Input::Campaign);
        let sent = out.iter().find_map(|output| match output {
            Output::Send { message: Message::RequestVote { priority, .. }, .. } => Some((false, *priority)),
            Output::Send { message: Message::PreVote { priority, .. }, .. } => Some((true, *priority)),
            _ => None,
        });
        assert_eq!(sent, Some((pre_vote, 7)));
    }

    let answer = |own: i64, asked: Message| {
        let mut host = Host::with(0, 3, 1, None, &[1], Options { priority: own, ..Options::default() });
        sends(&host.receive(1, asked)).remove(0)
    };
    let last = Message::PreVote {
        term: Term(2),
        last_log_index: raft_node::LogIndex(1),
        last_log_term: Term(1),
        priority: 0,
    };
    for (own, expected) in [(-1, "granted"), (0, "granted"), (1, "refused")] {
        assert_eq!(
            answer(own, request_vote(2, 1, 1)),
            format!("1: RequestVoteResponse t2 {expected}"),
            "{own}"
        );
        let term = if own > 0 { 1 } else { 2 };
        assert_eq!(answer(own, last.clone()), format!("1: PreVoteResponse t{term} {expected}"), "{own}");
    }
}

#[test]
fn a_leader_batches_proposals_for_the_configured_delay() {
    let first = |batch_delay_ns| {
        let mut host = Host::leader_with(3, 1, &[], Options { batch_delay_ns, ..Options::default() });
        host.receive(1, accepted(1, 0));
        host.propose("x")
    };
    let at_once = first(0);
    assert_eq!(entry_counts(&at_once, 1), [1]);
    assert!(!at_once.iter().any(|output| matches!(output, Output::SetTimer { .. })));
    for delay in [1, 3 * MS] {
        let out = first(delay);
        assert_eq!(entry_counts(&out, 1), [0; 0]);
        let range = TimeoutRange { min_ns: delay, max_ns: delay };
        assert!(out.contains(&Output::SetTimer { timer: Timer::Batch, range }), "{delay}");
    }
}

#[test]
fn while_a_leader_batches_a_response_triggers_only_entries_from_before_the_batch() {
    let mut host = Host::leader_with(3, 1, &[], Options { batch_delay_ns: MS, ..Options::default() });
    host.receive(1, accepted(1, 0));
    host.propose("a");
    assert_eq!(
        entry_counts(&host.receive(1, accepted(1, 0)), 1),
        [0; 0],
        "the follower lacks only the batch"
    );
    host.run(Input::TimerFired(Timer::Batch));
    host.propose("b");
    assert_eq!(
        entry_counts(&host.receive(1, accepted(1, 1)), 1),
        [0; 0],
        "the follower lacks only the new batch"
    );
    assert_eq!(
        entry_counts(&host.receive(2, accepted(1, 0)), 2),
        [2],
        "the earlier batch was sent only to the other follower"
    );
    host.propose("c");
    assert_eq!(
        entry_counts(&host.receive(2, accepted(1, 2)), 2),
        [0; 0],
        "it already has a part of the batch"
    );
}

/// Messages without entries do not count.
#[test]
fn unanswered_heartbeats_do_not_count_as_in_flight() {
    let options = Options { in_flight_messages_max: 1, in_flight_bytes_max: 1, ..Options::default() };
    let (mut host, _) = lagging(options, 0);
    for _ in 0..3 {
        host.heartbeat();
    }
    assert_eq!([entry_counts(&host.propose("x"), 1), entry_counts(&host.propose("x"), 1)], [vec![1], vec![]]);
}

#[test]
fn a_follower_forwards_a_command_only_with_that_option_and_a_known_leader() {
    let propose = |forward_proposals, knows_leader: bool| {
        let options = Options { forward_proposals, ..Options::default() };
        let mut host = Host::with(0, 3, 1, None, &[], options);
        if knows_leader {
            host.receive(1, append(1, 0, 0, &[], 0));
        }
        host.propose("x")
    };
    let refused = |leader| vec![Output::Refused { reason: Refusal::NotLeader { leader } }];
    assert_eq!(propose(false, true), refused(Some(NodeId(1))));
    assert_eq!(propose(true, false), refused(None));
    let out = propose(true, true);
    assert_eq!(sends(&out).len(), 1);
    assert_eq!(events(&out), vec!["forwarded to 1".to_owned()]);
}

/// A leader counts forwarded commands like those of its own host.
#[test]
fn forwarded_commands_count_toward_the_uncommitted_limit() {
    let options = Options { uncommitted_bytes_max: 2, ..Options::default() };
    let mut host = Host::leader_with(3, 1, &[], options);
    let forward = |command: &str| Message::Forward { term: Term(1), payload: command.into() };
    assert_eq!(events(&host.receive(1, forward("ab"))), ["append 1 +1"]);
    assert_eq!(host.receive(1, forward("c")), []);
    assert_eq!(host.propose("c"), [Output::Refused { reason: Refusal::TooMuchUncommitted }]);
    assert_eq!(host.log().len(), 1);
}
