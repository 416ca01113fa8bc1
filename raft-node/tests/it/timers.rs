//! Timers: when a new delay is drawn, when the timer restarts with the old one, and when it is not touched.

use crate::host::{Host, accepted, append, events, request_vote, timers, vote};
use raft_node::{Input, Message, Options, Output, Term, TimeoutRange, Timer};

#[test]
fn a_start_sets_only_the_election_timer() {
    let mut host = Host::new(0, 3);
    let range = TimeoutRange { min_ns: 150_000_000, max_ns: 300_000_000 };
    let out = host.restart();
    assert_eq!(out.last(), Some(&Output::SetTimer { timer: Timer::Election, range }));
    assert_eq!(timers(&out).len(), 1);
    assert_eq!(events(&out), ["membership 0 voters=(0 1 2)"]);
}

#[test]
fn each_candidacy_draws_a_new_delay() {
    let mut host = Host::new(0, 3);
    for _ in 0..3 {
        assert_eq!(timers(&host.run(Input::TimerFired(Timer::Election))), ["set election"]);
    }
}

#[test]
fn a_leader_sends_heartbeats_at_a_fixed_interval() {
    let mut host = Host::with(0, 3, 0, None, &[], Options { heartbeat_ns: 7, ..Options::default() });
    host.run(Input::Campaign);
    let out = host.receive(1, vote(1, true));
    assert_eq!(timers(&out), ["cancel election", "set heartbeat"]);
    let range = TimeoutRange { min_ns: 7, max_ns: 7 };
    assert!(out.contains(&Output::SetTimer { timer: Timer::Heartbeat, range }));
    for _ in 0..3 {
        assert_eq!(timers(&host.heartbeat()), ["rearm heartbeat"]);
    }
}

#[test]
fn a_follower_restarts_its_timer_with_the_old_delay_when_it_hears_from_the_leader() {
    let mut host = Host::follower(1, &[]);
    assert_eq!(timers(&host.receive(1, append(1, 0, 0, &[], 0))), ["rearm election"]);
    assert_eq!(timers(&host.receive(1, append(1, 0, 0, &[1], 0))), ["rearm election"]);
    let mismatch = host.receive(1, append(1, 9, 1, &[], 0));
    assert_eq!(timers(&mismatch), ["rearm election"], "the leader is alive, whether or not the logs match");
}

#[test]
fn a_new_term_draws_one_delay_even_with_a_leader_or_a_granted_vote() {
    for message in [append(2, 0, 0, &[], 0), append(2, 9, 1, &[], 0), request_vote(2, 0, 0)] {
        assert_eq!(timers(&Host::follower(1, &[]).receive(1, message)), ["set election"]);
    }
}

/// Otherwise a candidate with an old log and a short timeout could keep all others from campaigning.
#[test]
fn a_new_term_alone_does_not_restart_the_election_timer() {
    let mut host = Host::follower(1, &[1]);
    assert_eq!(timers(&host.receive(1, request_vote(2, 0, 0))), Vec::<String>::new());
    assert_eq!(timers(&host.receive(1, vote(3, false))), Vec::<String>::new());
    assert_eq!(
        timers(&host.receive(2, append(3, 1, 1, &[], 0))),
        ["set election"],
        "the term has a leader now"
    );
    assert_eq!(timers(&host.receive(2, append(3, 1, 1, &[], 0))), ["rearm election"]);
}

#[test]
fn only_a_granted_vote_restarts_the_election_timer() {
    let mut host = Host::follower(1, &[1]);
    assert_eq!(timers(&host.receive(1, request_vote(1, 0, 0))), Vec::<String>::new());
    assert_eq!(timers(&host.receive(1, request_vote(1, 1, 1))), ["rearm election"]);
    assert_eq!(timers(&host.receive(1, request_vote(1, 1, 1))), ["rearm election"]);
    assert_eq!(timers(&host.receive(2, request_vote(1, 1, 1))), Vec::<String>::new());
}

#[test]
fn a_candidate_that_steps_down_in_its_term_draws_one_delay() {
    let mut beaten = Host::new(0, 3);
    beaten.run(Input::Campaign);
    assert_eq!(timers(&beaten.receive(1, append(1, 0, 0, &[], 0))), ["set election"]);
    let mut refused = Host::new(0, 3);
    refused.run(Input::Campaign);
    assert_eq!(timers(&refused.receive(1, vote(1, false))), Vec::<String>::new());
    assert_eq!(timers(&refused.receive(2, vote(1, false))), ["set election"]);
}

#[test]
fn a_leader_that_steps_down_replaces_the_heartbeat_timer() {
    let mut host = Host::leader(3, 1, &[]);
    assert_eq!(timers(&host.receive(1, request_vote(2, 0, 0))), ["cancel heartbeat", "set election"]);
}

#[test]
fn messages_of_earlier_terms_and_responses_touch_no_timer() {
    let mut follower = Host::follower(4, &[]);
    for message in [append(3, 0, 0, &[], 0), request_vote(3, 9, 9), vote(3, true), accepted(3, 1)] {
        assert_eq!(timers(&follower.receive(1, message)), Vec::<String>::new());
    }
    let mut leader = Host::leader(3, 4, &[]);
    leader.propose("x=1");
    assert_eq!(timers(&leader.receive(1, accepted(4, 1))), Vec::<String>::new());
    assert_eq!(leader.commit(), 1);
}

#[test]
fn an_unexpected_timer_is_ignored() {
    let mut leader = Host::leader(3, 1, &[]);
    assert_eq!(leader.run(Input::TimerFired(Timer::Election)), []);
    let mut follower = Host::follower(1, &[]);
    assert_eq!(follower.run(Input::TimerFired(Timer::Heartbeat)), []);
    follower.run(Input::Campaign);
    assert_eq!(follower.run(Input::TimerFired(Timer::Heartbeat)), []);
}

/// Its predecessor told it to campaign while it still supported the predecessor's lease.
#[test]
fn a_leader_after_a_transfer_has_no_election_timer() {
    let options = Options { check_quorum: true, lease_reads: true, ..Options::default() };
    let mut host = Host::with(0, 3, 1, None, &[], options);
    host.receive(1, append(1, 0, 0, &[], 0));
    assert_eq!(
        timers(&host.run(Input::TimerFired(Timer::Election))),
        ["rearm election"],
        "it supports a lease"
    );
    host.receive(1, Message::TimeoutNow { term: Term(1) });
    assert_eq!(timers(&host.receive(1, vote(2, true))), ["cancel election", "set heartbeat"]);
    assert_eq!(host.run(Input::TimerFired(Timer::Election)), [], "it expired before it was cancelled");
}
