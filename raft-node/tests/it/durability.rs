//! Durability: a node promises nothing that a crash could undo.

use crate::host::{Host, Rng, accepted, append, entries, events, request_vote, sends, vote};
use raft_node::{
    HardState, Input, LogIndex, LogWrite, NodeId, Options, Output, Payload, PersistId, Term, Write,
};

const NOTHING: [&str; 0] = [];

#[test]
fn a_vote_is_sent_only_when_it_is_durable() {
    let mut host = Host::new(0, 3);
    let out = host.receive_only(1, request_vote(1, 0, 0));
    assert_eq!(sends(&out), NOTHING);
    let hard = HardState { term: Term(1), vote: Some(NodeId(1)) };
    let write = Write { hard: Some(hard), ..Write::default() };
    assert_eq!(out.last(), Some(&Output::Persist { id: PersistId(1), write }), "term and vote in one write");
    assert_eq!(sends(&host.sync()), ["1: RequestVoteResponse t1 granted"]);
}

#[test]
fn a_repeated_vote_request_is_granted_again_without_a_write() {
    let mut host = Host::new(0, 3);
    host.receive(1, request_vote(1, 0, 0));
    let out = host.receive_only(1, request_vote(1, 0, 0));
    assert_eq!(sends(&out), ["1: RequestVoteResponse t1 granted"]);
    assert_eq!(events(&out), NOTHING);
    assert!(host.writes.is_empty());
}

#[test]
fn an_acceptance_is_sent_only_when_the_entries_are_durable() {
    let mut host = Host::follower(1, &[1]);
    let out = host.receive_only(1, append(1, 1, 1, &[1, 1], 0));
    assert_eq!(sends(&out), NOTHING);
    let log = LogWrite { first: LogIndex(2), entries: entries(&[1, 1]).into() };
    assert_eq!(
        out.last(),
        Some(&Output::Persist { id: PersistId(1), write: Write { log: Some(log), ..Write::default() } })
    );
    assert_eq!(sends(&host.sync()), ["1: AppendEntriesResponse t1 match 3"]);
}

#[test]
fn vote_requests_are_sent_only_when_the_candidacy_is_durable() {
    let mut host = Host::new(0, 3);
    assert_eq!(sends(&host.step(Input::Campaign)), NOTHING);
    let out = host.sync();
    assert_eq!(sends(&out), ["1: RequestVote t1 last 0/0", "2: RequestVote t1 last 0/0"]);
}

#[test]
fn a_refusal_in_a_new_term_is_sent_only_when_the_term_is_durable() {
    let mut host = Host::follower(1, &[1]);
    assert_eq!(sends(&host.receive_only(1, request_vote(5, 0, 0))), NOTHING);
    assert_eq!(sends(&host.sync()), ["1: RequestVoteResponse t5 refused"]);
}

#[test]
fn a_response_waits_for_earlier_writes_even_if_its_step_has_none() {
    let mut host = Host::follower(1, &[]);
    assert_eq!(
        sends(&host.receive_only(1, append(1, 0, 0, &[], 0))),
        ["1: AppendEntriesResponse t1 match 0"]
    );
    host.receive_only(1, append(1, 0, 0, &[1], 0));
    let out = host.receive_only(1, append(1, 0, 0, &[1], 0));
    assert_eq!(sends(&out), NOTHING, "its entries are not durable yet");
    assert!(!out.iter().any(|output| matches!(output, Output::Persist { .. })), "there is nothing to write");
    assert_eq!(sends(&host.sync()), vec!["1: AppendEntriesResponse t1 match 1"; 2]);
}

#[test]
fn entries_are_sent_before_they_are_durable_at_the_leader() {
    let mut host = Host::leader(3, 1, &[]);
    host.receive(1, accepted(1, 0));
    let out = host.step(Input::Propose(Payload::from("x=1")));
    assert_eq!(sends(&out), ["1: AppendEntries t1 prev 0/0 +1 commit 0"]);
    assert!(matches!(out.last(), Some(Output::Persist { .. })));
}

#[test]
fn a_write_counts_only_when_all_earlier_ones_are_durable() {
    let mut host = Host::follower(1, &[]);
    for prev in 0..3 {
        host.receive_only(1, append(1, prev, u64::from(prev > 0), &[1], 0));
    }
    assert_eq!(sends(&host.step(Input::Persisted(PersistId(3)))), NOTHING);
    assert_eq!(sends(&host.step(Input::Persisted(PersistId(2)))), NOTHING);
    let out = host.step(Input::Persisted(PersistId(1)));
    assert_eq!(sends(&out), [1, 2, 3].map(|index| format!("1: AppendEntriesResponse t1 match {index}")));
}

#[test]
fn a_repeated_or_invalid_write_report_is_ignored() {
    let mut host = Host::follower(1, &[]);
    for id in [0, 1, 2, u64::MAX] {
        assert_eq!(host.step(Input::Persisted(PersistId(id))), []);
    }
    host.receive_only(1, append(1, 0, 0, &[1], 0));
    host.receive_only(1, append(1, 1, 1, &[1], 0));
    assert_eq!(sends(&host.step(Input::Persisted(PersistId(1)))), ["1: AppendEntriesResponse t1 match 1"]);
    for id in [0, 1, 3, u64::MAX] {
        assert_eq!(host.step(Input::Persisted(PersistId(id))), []);
    }
    assert_eq!(sends(&host.step(Input::Persisted(PersistId(2)))), ["1: AppendEntriesResponse t1 match 2"]);
}

#[test]
fn a_waiting_response_is_dropped_when_its_term_ends() {
    let mut host = Host::follower(1, &[]);
    host.receive_only(1, append(1, 0, 0, &[1, 1], 0));
    host.receive_only(2, append(2, 0, 0, &[2], 0));
    // The first write stored the entries of term 1, but they have been replaced since.
    assert_eq!(sends(&host.step(Input::Persisted(PersistId(1)))), NOTHING);
    assert_eq!(sends(&host.step(Input::Persisted(PersistId(2)))), ["2: AppendEntriesResponse t2 match 1"]);
}

/// etcd `async_storage_writes_append_aba_race.txt`.
#[test]
fn an_old_write_never_confirms_the_entries_that_replaced_its_own() {
    let mut host = Host::with(0, 3, 1, None, &[], Options::default());
    host.receive_only(1, append(1, 0, 0, &[1, 1], 0));
    host.receive_only(2, append(2, 0, 0, &[2], 0));
    host.step(Input::Campaign);
    // Writes: 1 = entries 1 and 2 of term 1, 2 = entry 1 of term 2, 3 = candidacy in term 3.
    for id in 1..=3 {
        host.step(Input::Persisted(PersistId(id)));
    }
    host.receive_only(1, vote(3, true));
    host.step(Input::Propose(Payload::from("x=1")));
    host.receive_only(1, accepted(3, 2));
    assert_eq!(
        host.commit(),
        0,
        "entry 2 of term 3 is durable at one of three nodes; write 1 had another entry 2"
    );
    host.step(Input::Persisted(PersistId(4)));
    assert_eq!(host.commit(), 2);
}

#[test]
fn truncated_entries_no_longer_count_as_durable() {
    let mut host = Host::with(0, 3, 1, None, &[1, 1, 1], Options::default());
    host.receive_only(2, append(2, 1, 1, &[2], 0));
    host.step(Input::Campaign);
    host.step(Input::Persisted(PersistId(1)));
    host.step(Input::Persisted(PersistId(2)));
    host.receive_only(1, vote(3, true));
    // Three entries were durable, then two. The new third entry is not durable yet.
    host.step(Input::Propose(Payload::from("x=1")));
    host.receive_only(1, accepted(3, 3));
    assert_eq!(host.log(), vec![1, 2, 3]);
    assert_eq!(host.commit(), 0);
    host.step(Input::Persisted(PersistId(3)));
    assert_eq!(host.commit(), 3);
}

#[test]
fn no_vote_counts_before_the_candidacy_is_durable() {
    let mut host = Host::new(0, 3);
    host.step(Input::Campaign);
    // No request was sent yet, so these votes answer something else.
    for voter in [1, 2] {
        assert_eq!(events(&host.receive_only(voter, vote(1, true))), NOTHING);
    }
    host.sync();
    assert_eq!(host.letter(), 'C');
    host.receive_only(1, vote(1, true));
    assert_eq!(host.letter(), 'L');
}

#[test]
fn an_earlier_durable_candidacy_does_not_count_for_a_later_one() {
    let mut host = Host::new(0, 1);
    host.step(Input::Campaign);
    host.step(Input::Campaign);
    host.step(Input::Persisted(PersistId(1)));
    assert_eq!(host.letter(), 'C');
    assert_eq!(host.term(), 2);
    host.step(Input::Persisted(PersistId(2)));
    assert_eq!(host.letter(), 'L');
}

#[test]
fn a_node_restarts_from_its_durable_state() {
    let mut host = Host::new(0, 3);
    host.receive(1, append(1, 0, 0, &[1, 1], 1));
    host.receive_only(1, append(1, 2, 1, &[1], 3));
    host.receive_only(2, request_vote(2, 9, 9));
    assert_eq!(host.term(), 2);
    assert_eq!(host.vote(), Some(2));
    assert_eq!(host.log().len(), 3);
    host.restart();
    assert_eq!(host.term(), 1);
    assert_eq!(host.vote(), None);
    assert_eq!(host.log().len(), 2);
    let out = host.receive_only(2, request_vote(2, 9, 9));
    assert!(
        matches!(out.last(), Some(Output::Persist { id: PersistId(1), .. })),
        "write ids start again at 1"
    );
}

/// State with only one copy could be lost in the next crash.
#[test]
fn recovered_state_is_not_promised_before_it_is_repaired() {
    let mut host = Host::new(0, 3);
    host.receive(1, request_vote(1, 0, 0));
    host.restart_repairing();
    assert_eq!(sends(&host.receive_only(1, request_vote(1, 0, 0))), NOTHING, "not even an earlier vote");
    assert_eq!(sends(&host.finish_repair()), ["1: RequestVoteResponse t1 granted"]);
    assert_eq!(sends(&host.finish_repair()), NOTHING, "only once");

    let mut host = Host::follower(1, &[1]);
    host.restart_repairing();
    assert_eq!(sends(&host.receive_only(1, append(1, 1, 1, &[], 0))), NOTHING);
    // A later durable write does not make the recovered state durable.
    host.receive_only(1, append(1, 1, 1, &[1], 0));
    assert_eq!(sends(&host.sync()), NOTHING);
    assert_eq!(
        sends(&host.finish_repair()),
        ["1: AppendEntriesResponse t1 match 1", "1: AppendEntriesResponse t1 match 2"]
    );
}

#[test]
fn a_leaders_own_log_counts_only_when_it_is_repaired() {
    let mut host = Host::with(0, 1, 1, None, &[1, 1], Options::default());
    host.restart_repairing();
    host.step(Input::Campaign);
    assert!(sends(&host.sync()).is_empty(), "its candidacy rests on the recovered term");
    assert_eq!(host.letter(), 'C', "its candidacy rests on the recovered term");
    host.finish_repair();
    assert_eq!(host.letter(), 'L');
    assert_eq!(host.commit(), 0);
    host.propose("x");
    assert_eq!(host.commit(), 3);
}

#[test]
fn entries_truncated_during_the_repair_are_not_durable_afterwards() {
    let mut host = Host::follower(2, &[1, 1]);
    host.restart_repairing();
    host.receive_only(1, append(2, 1, 1, &[2], 0));
    assert_eq!(sends(&host.finish_repair()), NOTHING);
    assert_eq!(sends(&host.sync()), ["1: AppendEntriesResponse t2 match 2"]);
}

#[test]
fn a_step_requests_at_most_one_write_as_its_last_output() {
    let mut rng = Rng::new(11);
    let mut host =
        Host::with(0, 3, 1, None, &[1, 1, 1], Options { noop_on_election: true, ..Options::default() });
    for _ in 0..2000 {
        let input = crate::invalid_input::input(&mut rng, &host);
        let out = host.step(input);
        let writes = out.iter().filter(|output| matches!(output, Output::Persist { .. })).count();
        assert!(writes <= 1);
        assert!(writes == 0 || matches!(out.last(), Some(Output::Persist { .. })));
        if rng.one_in(3) {
            host.sync();
        }
    }
}

/// Writes finish in order and are reported in any order.
#[test]
fn sent_promises_are_durable_for_every_order_of_write_reports() {
    for seed in 0..300 {
        let mut rng = Rng::new(seed);
        let mut host = Host::with(0, 5, 0, None, &[], Options::default());
        let mut unreported: Vec<PersistId> = Vec::new();
        for _ in 0..200 {
            let done = rng.index(host.writes.len() + 1);
            for (id, write) in host.writes.drain(..done) {
                host.disk.apply(write);
                unreported.push(id);
            }
            let input = if !unreported.is_empty() && rng.one_in(2) {
                Input::Persisted(unreported.swap_remove(rng.index(unreported.len())))
            } else {
                let message = crate::invalid_input::plausible(&mut rng, &host);
                Input::Message { from: NodeId(u16::try_from(1 + rng.below(4)).unwrap()), message }
            };
            for output in host.step(input) {
                if let Output::Send { to, message } = output {
                    host.assert_promise_is_durable(to, &message);
                }
            }
        }
    }
}
