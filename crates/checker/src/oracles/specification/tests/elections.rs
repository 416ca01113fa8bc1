//! Tests the rules for terms, votes, candidates and timers.

use super::*;
use crate::oracles::testing::{grant, request_vote};
use seaworthy_record::record::timers::{BATCH, ELECTION};
use seaworthy_record::record::{Members, Note};
use sim_core::{ClockChange, TimerId};

#[test]
fn a_node_takes_the_higher_term_of_a_leader() {
    let waiting = || led(PAPER).send(0, 1, append(2, 0, 1)).send(0, 2, append(2, 0, 1));
    let heard =
        |script: Script, count| script.repeat(count, |it, _| it.deliver(2, 1, append(3, 0, 1)).wait(200));
    heard(waiting(), 5).breaks(RuleId::TermIgnored);
    heard(waiting(), 4).passes();
    heard(waiting().block(1), 5).passes();
    heard(waiting().intervene(1, Intervention::Operation), 5).passes();

    let burst = waiting().repeat(9, |it, _| it.deliver(2, 1, append(3, 0, 1)));
    heard(burst.wait(700), 1).passes();
}

#[test]
fn a_leader_takes_the_higher_term_of_a_response_unless_its_call_may_have_timed_out() {
    let answered = |latency| {
        led(PAPER).repeat(6, |script, _| {
            let sent = script.send(0, 2, append(2, 0, 1)).send(0, 1, append(2, 0, 1)).wait(latency);
            sent.deliver(0, 1, append(2, 0, 1)).pass(1, 0, refused(3)).wait(150 - latency)
        })
    };
    answered(5).breaks(RuleId::TermIgnored);
    answered(60).passes();
}

#[test]
fn a_node_votes_only_for_a_log_that_is_up_to_date() {
    with_wrong_vote(PAPER).breaks(RuleId::VoteForOlderLog);

    let asked = |script: Script| script.deliver(2, 1, request_vote(3, 1, 2)).does(|run| run.votes(1, 3, 2));
    asked(led(PAPER)).passes();
    asked(led(PAPER).does(|run| run.append(1, 2, "not durable"))).passes();

    // The node may have dropped its entry for the leader of term 3, and not written that yet.
    let stored = led(PAPER).does(|run| run.lead(0, "b").receive(0, 1, 2).settle(1));
    let later = |script: Script| script.deliver(0, 1, request_vote(4, 1, 2)).does(|run| run.votes(1, 4, 0));
    later(stored.clone()).breaks(RuleId::VoteForOlderLog);
    later(stored.deliver(2, 1, append(3, 0, 1))).passes();
}

#[test]
fn a_voter_without_a_leader_grants_its_vote() {
    let ignoring = |protocol, count| {
        started(protocol)
            .wait(600)
            .repeat(count, |it, term| it.deliver(2, 1, request_vote(term + 1, 0, 0)).wait(400))
    };
    ignoring(PAPER, 4).breaks(RuleId::VoteWithheld);
    ignoring(PAPER, 3).passes();
    ignoring(Protocol { has_priority: true, ..PAPER }, 9).passes();

    let asked = |then: fn(Script, u64) -> Script| {
        started(PAPER)
            .wait(600)
            .repeat(4, |it, round| then(it.deliver(2, 1, request_vote(round + 1, 0, 0)), round + 1))
    };
    let refuses =
        |it: Script, term| it.send(1, 2, MessageFacts::RequestVoteResponse { term, granted: false });
    asked(refuses).breaks(RuleId::VoteWithheld);
    // The requests may still wait in a queue.
    asked(|it, _| it.wait(120)).passes();

    let loyal = led(PAPER).repeat(4, |script, round| {
        script.pass(0, 1, append(2, 0, 1)).deliver(2, 1, request_vote(round + 3, 1, 2)).wait(200)
    });
    loyal.passes();
}

#[test]
fn a_candidate_names_the_end_of_its_log() {
    let asks =
        |index, term| led(PAPER).does(|run| run.candidacy(1, 3)).send(1, 2, request_vote(3, index, term));
    asks(1, 3).breaks(RuleId::ClaimedOtherLog);
    asks(0, 0).breaks(RuleId::ClaimedOtherLog);
    asks(1, 2).passes();
}

#[test]
fn a_candidate_leads_only_with_the_votes_that_it_has_received() {
    let voted = started(PAPER).does(|run| run.candidate(0, 2)).vote(1, 2, 0);
    voted.clone().role(0, Role::Leader, 2).breaks(RuleId::LeadsWithoutGrants);
    voted.clone().deliver(1, 0, grant(1)).role(0, Role::Leader, 2).breaks(RuleId::LeadsWithoutGrants);
    voted.deliver(1, 0, MessageFacts::other("Ballot", 0)).role(0, Role::Leader, 2).passes();
}

#[test]
fn a_candidate_that_has_won_leads() {
    let wins = |count| started(PAPER).repeat(count, |script, term| script.win_vote(0, term + 1).wait(200));
    wins(4).breaks(RuleId::VictoryIgnored);
    wins(3).passes();
}

#[test]
fn a_candidate_follows_the_leader_of_its_term() {
    let rival = started(PAPER).does(|run| run.candidate(2, 2)).elect(0, 2);
    let answered = rival.clone().deliver(0, 2, append(2, 0, 0)).send(2, 0, refused(2));
    answered.breaks(RuleId::CandidateStays);
    answered.role(2, Role::Follower, 2).passes();

    // The records of a program may not show that it follows.
    let program =
        started(Protocol { shown: Shown::Roles, ..PAPER }).does(|run| run.candidate(2, 2)).elect(0, 2);
    program.deliver(0, 2, append(2, 0, 0)).send(2, 0, refused(2)).passes();

    let successor = rival.clone().intervene(0, Intervention::Transfer);
    successor.deliver(0, 2, append(2, 0, 0)).send(2, 0, refused(2)).passes();

    // The answer may be for the message of the older term.
    rival.deliver(0, 2, append(1, 0, 0)).deliver(0, 2, append(2, 0, 0)).send(2, 0, refused(2)).passes();
}

#[test]
fn a_vote_and_a_heartbeat_restart_the_election_timer() {
    let campaigns = |script: Script, after| script.wait(after).does(|run| run.candidate(1, 3));
    let voted = started(PAPER).does(|run| run.candidate(0, 2)).vote(1, 2, 0);
    let answered = steady(PAPER);

    // A follower may give up on a leader that has no quorum.
    campaigns(led(PAPER).wait(200).pass(0, 1, append(2, 0, 1)).send(1, 0, accepted(2, 1)), 20).passes();

    // The configuration with which a node starts gives it no reason to campaign.
    let members = Note::Members { index: 0, members: Box::new(Members::voters(3)) };
    let configured =
        Script { now: VirtualTime::ZERO, ..started(PAPER) }.does(|run| run.note(1, members)).wait(200);
    let first_vote = configured.does(|run| run.candidate(0, 2)).vote(1, 2, 0);
    campaigns(first_vote, 20).breaks(RuleId::EarlyElection);

    // A vote that is only repeated need not restart the timer.
    let repeated = voted.clone().wait(200).deliver(0, 1, request_vote(2, 0, 0)).send(1, 0, grant(2));
    campaigns(repeated, 20).passes();

    for script in [voted, answered] {
        campaigns(script.clone(), 20).breaks(RuleId::EarlyElection);
        campaigns(script.clone(), 0).passes();
        campaigns(script.clone(), 40).passes();
        campaigns(script.clone().intervene(1, Intervention::Prompt), 20).passes();
        campaigns(script.clone().deliver(0, 1, MessageFacts::TimeoutNow { term: 2 }), 20).passes();

        let jump = Fault::SetClock { process: ProcessId(1), clock: ClockChange::Ahead { by: MS(500) } };
        campaigns(script.inject(jump), 20).passes();
    }
}

fn set_timer(script: Script, timer: TimerId, delay: u64) -> Script {
    let due = script.now.after(MS(delay));
    script.record(Record::TimerSet { process: ProcessId(1), timer, due })
}

/// Node 1 is in term 3, and node 0 still leads term 2.
fn ahead_of_leader() -> Script {
    led(PAPER).does(|run| run.follows(1, 3)).wait(1)
}

#[test]
fn a_message_of_an_older_term_does_not_restart_the_timer() {
    let heard = |delay: fn(u64) -> u64| {
        set_timer(ahead_of_leader(), ELECTION, 300).repeat(3, |script, round| {
            set_timer(script.wait(50).pass(0, 1, append(2, 0, 1)), ELECTION, delay(round))
        })
    };
    heard(|_| 300).breaks(RuleId::OldTermDelaysElection);
    heard(|round| 250 - 50 * round).passes();
    heard(|round| 251 - 49 * round).passes();
}

#[test]
fn a_node_with_its_own_timers_campaigns_although_it_hears_an_older_term() {
    let heard = |count| {
        ahead_of_leader()
            .repeat(count, |it, _| it.send(0, 2, append(2, 0, 1)).pass(0, 1, append(2, 0, 1)).wait(100))
    };
    heard(20).breaks(RuleId::OldTermDelaysElection);
    heard(17).passes();
}

#[test]
fn a_voter_that_hears_nothing_campaigns_or_at_least_wakes_up() {
    let waiting = set_timer(started(PAPER), ELECTION, 200);
    waiting.clone().wait(1_000).breaks(RuleId::VoterNeverCampaigns);
    waiting.clone().intervene(1, Intervention::HoldTimers).wait(1_000).passes();
    set_timer(waiting.clone(), ELECTION, 2_000).wait(1_000).passes();

    let fired = Record::TimerFired { process: ProcessId(1), timer: BATCH };
    waiting.repeat(9, |script, _| script.wait(200).record(fired.clone())).passes();

    started(PAPER).wait(2_000).passes();
    started(Protocol { starts_elections: true, ..PAPER }).wait(2_000).breaks(RuleId::VoterNeverCampaigns);
}

#[test]
fn other_calls_do_not_replace_the_election_that_a_program_declares() {
    let call = MessageFacts::other("Forward", 0);
    let calling = started(Protocol { starts_elections: true, ..PAPER })
        .repeat(20, |script, _| script.send(0, 1, call).send(1, 0, call).send(2, 0, call).wait(100));
    calling.breaks(RuleId::VoterNeverCampaigns);
}
