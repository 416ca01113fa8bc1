//! Tests the rules that declared features bring.

use super::*;
use crate::oracles::testing::{command, request_vote};
use seaworthy_record::record::{Note, ReadKind};

const PRE_VOTE: Protocol = Protocol { pre_vote: true, ..PAPER };
const CHECK_QUORUM: Protocol =
    Protocol { without_quorum: WithoutQuorum::StepsDown, is_sticky: true, ..PAPER };

#[test]
fn an_election_needs_pre_votes() {
    let campaigns = |script: Script| script.role(1, Role::PreCandidate, 2).does(|run| run.candidate(1, 3));
    campaigns(led(PRE_VOTE)).breaks(RuleId::ElectionWithoutPreVotes);
    campaigns(led(PAPER)).passes();
    campaigns(led(PRE_VOTE).deliver(2, 1, MessageFacts::PreVoteResponse { term: 3, granted: true })).passes();
    campaigns(led(PRE_VOTE).deliver(0, 1, MessageFacts::TimeoutNow { term: 2 })).passes();
}

#[test]
fn a_pre_vote_changes_no_term() {
    let asked =
        |script: Script| script.deliver(2, 1, MessageFacts::PreVote { term: 3, last_index: 1, last_term: 2 });
    asked(led(PRE_VOTE)).does(|run| run.term(1, 3)).breaks(RuleId::TermFromPreVote);
    asked(led(PAPER)).does(|run| run.candidacy(1, 3)).passes();

    // The description has the sender's own term.
    asked(led(PRE_VOTE).does(|run| run.term(2, 3))).does(|run| run.term(1, 3)).passes();
}

#[test]
fn a_pre_candidate_tells_an_old_leader_its_term() {
    let pre_vote = MessageFacts::PreVote { term: 4, last_index: 1, last_term: 2 };
    let ahead = led(PRE_VOTE).does(|run| run.term(1, 3)).role(1, Role::PreCandidate, 3);
    let rounds = |then: &dyn Fn(Script) -> Script| {
        ahead
            .clone()
            .repeat(6, |it, _| then(it.send(0, 2, append(2, 0, 1)).pass(0, 1, append(2, 0, 1)).wait(200)))
    };
    rounds(&|it| it.pass(1, 0, pre_vote)).breaks(RuleId::LeaderUnanswered);
    rounds(&|it| it.send(1, 0, pre_vote)).passes();
    rounds(&|it| it.pass(1, 0, pre_vote).send(1, 0, refused(3))).passes();
}

#[test]
fn a_leader_with_check_quorum_steps_down_without_a_quorum() {
    let heartbeats = |script: Script, then: fn(Script) -> Script| {
        script.repeat(15, |it, _| then(it.send(0, 1, append(2, 0, 1)).send(0, 2, append(2, 0, 1)).wait(100)))
    };
    heartbeats(led(CHECK_QUORUM), |it| it).breaks(RuleId::LeadsWithoutQuorum);
    heartbeats(led(CHECK_QUORUM), |it| it.pass(1, 0, accepted(2, 1))).passes();
    heartbeats(led(CHECK_QUORUM).block(0), |it| it).passes();
    heartbeats(led(PAPER), |it| it).passes();
}

#[test]
fn a_follower_with_check_quorum_stays_with_its_leader() {
    let votes = |script: Script, after| {
        script.wait(after).deliver(2, 1, request_vote(3, 1, 2)).does(|run| run.votes(1, 3, 2))
    };
    votes(steady(CHECK_QUORUM), 10).breaks(RuleId::LeaderAbandoned);
    votes(steady(CHECK_QUORUM), 150).passes();
    votes(steady(CHECK_QUORUM).send(0, 2, MessageFacts::TimeoutNow { term: 2 }), 10).passes();
    votes(steady(PAPER), 10).passes();
}

#[test]
fn a_leader_without_check_quorum_stays() {
    let stays = Protocol { without_quorum: WithoutQuorum::Leads, ..PAPER };
    led(stays).role(0, Role::Follower, 2).breaks(RuleId::NeedlessStepDown);
    led(stays).deliver(1, 0, refused(3)).role(0, Role::Follower, 2).passes();
    led(stays).intervene(0, Intervention::Transfer).role(0, Role::Follower, 2).passes();
    led(PAPER).role(0, Role::Follower, 2).passes();
}

#[test]
fn a_successor_campaigns_only_with_the_whole_log() {
    let hands_over = |script: Script, after| {
        script.pass(0, 1, MessageFacts::TimeoutNow { term: 2 }).wait(after).does(|run| run.candidate(1, 3))
    };
    let ahead = led(PAPER).does(|run| run.lead(0, "b"));
    hands_over(ahead.clone(), 0).breaks(RuleId::TransferToLaggingNode);
    hands_over(ahead.clone(), 200).passes();

    // The successor may campaign for another reason in the same instant.
    let asked = ahead.clone().pass(0, 1, MessageFacts::TimeoutNow { term: 2 });
    let fired =
        Record::TimerFired { process: ProcessId(1), timer: seaworthy_record::record::timers::ELECTION };
    asked.clone().intervene(1, Intervention::Prompt).does(|run| run.candidate(1, 3)).passes();
    asked.record(fired).does(|run| run.candidate(1, 3)).passes();

    hands_over(ahead.clone().intervene(0, Intervention::Shutdown), 0).passes();
    hands_over(ahead.does(|run| run.receive(0, 1, 2).settle(1)), 0).passes();
    hands_over(led(PAPER), 0).passes();
}

#[test]
fn a_read_waits_for_a_response_that_was_sent_after_it() {
    let ask = |script: Script| {
        script.does(|run| run.note(0, Note::ReadAsked { read: 1, kind: ReadKind::ReadIndex }))
    };
    let serve = |script: Script| script.does(|run| run.note(0, Note::ReadReady { read: 1, index: 1 }));
    serve(ask(led(PAPER))).breaks(RuleId::ReadWithoutRound);
    serve(ask(led(PAPER).send(1, 0, accepted(2, 1))).deliver(1, 0, accepted(2, 1)))
        .breaks(RuleId::ReadWithoutRound);

    serve(ask(led(PAPER)).pass(1, 0, accepted(2, 1))).passes();
    serve(ask(led(PAPER)).pass(1, 0, MessageFacts::other("Confirm", 0))).passes();
    serve(ask(led(Protocol { lease_reads: true, ..PAPER }))).passes();
}

#[test]
fn a_leader_keeps_its_limit_on_uncommitted_bytes() {
    let propose = |script: Script, name: &str, bytes| {
        script.direct(Directive::CommandSize { command: command(name), bytes }).does(|run| run.lead(0, name))
    };
    let limited = led(Protocol { uncommitted_bytes: Some(100), ..PAPER });
    let first = propose(limited.clone(), "b", 60);
    propose(first.clone(), "c", 41).breaks(RuleId::TooMuchUncommitted);
    propose(first.clone(), "c", 40).passes();
    propose(first.pass(1, 0, accepted(2, 2)), "c", 41).passes();
    propose(limited, "b", 500).passes();
}

#[test]
fn a_leader_sends_a_silent_follower_no_more_than_its_window() {
    let sends = |count, stride: u64| {
        led(Protocol { in_flight_messages: Some(2), ..PAPER }).wait(100).repeat(count, |script, round| {
            let prev_index = 1 + stride * round;
            script.send(
                0,
                1,
                MessageFacts::AppendEntries { term: 2, prev_index, prev_term: 2, entries: 1, commit: 1 },
            )
        })
    };
    sends(3, 1).breaks(RuleId::TooMuchInFlight);
    sends(2, 1).passes();
    sends(9, 0).passes();
}
