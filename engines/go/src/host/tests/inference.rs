//! Tests the inference from calls: legal runs pass in any order of the evidence, and the illegal ones next to
//! them fail.

use super::program_warnings;
use super::script::{APPEND, NO_REPLY, Script, ScriptRun, VOTE, at_once, late, numbers};
use seaworthy_kv::{Config, Machine};
use seaworthy_record::record::{Note, Role};
use seaworthy_record::violation::RuleId::*;

const A: &str = "cmd:a";
const B: &str = "cmd:b";
const C: &str = "cmd:c";
const START: (i64, i64) = (0, 0);

/// Node 0 leads term 1, and has applied a command that node 1 has too.
fn committed(script: Script) -> Script {
    script.vote((0, 1), 1, START).append((0, 1), 1, START, &[(1, A)]).apply(0, 1, A)
}

fn roles(run: &ScriptRun, node: u16) -> Vec<(Role, u64)> {
    run.of(node, |note| if let Note::Role { role, term } = *note { Some((role, term)) } else { None })
}

/// Returns the index and the term of each entry that a node has applied.
fn applied(run: &ScriptRun, node: u16) -> Vec<(u64, u64)> {
    run.of(node, |note| if let Note::Apply { index, term, .. } = *note { Some((index, term)) } else { None })
}

/// A node restores a snapshot that ends at `index`, and has the command `A` at index 1.
fn restore(script: Script, node: u64, index: u64) -> Script {
    let mut machine = Machine::new(
        Config::new(seaworthy_scenario::RaftOptions::default().sessions_max).expect("it is valid"),
    );
    machine.apply(1, b"a");
    script.frame(node, [6.into(), index.into(), machine.snapshot()[..].into()])
}

#[test]
fn a_leader_needs_votes_and_a_term_has_one() {
    let script = committed(Script::raft());
    assert_eq!(roles(&script.passes(), 0), [(Role::Candidate, 1), (Role::Leader, 1)]);
    script.clone().append((2, 1), 1, START, &[]).breaks(TwoLeaders);
    script.clone().append((2, 1), 2, START, &[]).breaks(TooFewVotes);
    Script::raft().vote((0, 1), 1, START).restart(1).vote((2, 1), 1, START).breaks(VoteAfterSentVote);
}

#[test]
fn a_request_for_votes_after_a_vote_is_harmless_unless_the_node_restarts_or_leads() {
    let voted = Script::raft().vote((0, 1), 1, START);
    voted.clone().vote((1, 2), 1, START).passes();
    // The vote leaves only when the node is a candidate of the next term.
    let delayed = Script::raft().call_late((0, 1), 0, numbers(&[1, 0, 0]), late(&[1, 1], 9));
    delayed.call((1, 2), 0, &[1, 0, 0], &[1, 0]).call((1, 2), 0, &[2, 0, 0], &[2, 0]).wait(12).passes();
    voted.clone().restart(1).vote((1, 2), 1, START).breaks(VoteAfterSentVote);
    voted.vote((1, 2), 1, START).append((1, 2), 1, START, &[]).breaks(TooFewVotes);
}

#[test]
fn every_log_may_begin_with_entries_that_no_call_carries() {
    let without_position = Script::of(&[["RequestVote", "Term", VOTE[2]], APPEND]);
    for (script, term) in [(Script::raft(), 1), (Script::raft(), 0), (without_position, 1)] {
        let first = (2, term);
        let script = script.vote((0, 1), 2, first).append((0, 1), 2, first, &[(2, A), (2, B)]);

        let run = script.clone().apply(0, 3, A).apply(1, 3, A).passes();
        assert_eq!(applied(&run, 1).last(), Some(&(3, 2)));
        assert!(script.apply(0, 4, B).run_on(3).outcome.violation().is_some(), "it skips a command");
    }
}

#[test]
fn entries_with_two_indexes_show_no_log() {
    let arguments = "Term PrevLogIndex PrevLogTerm Entries[Term,Command$,LogIndex,CommandIndex] LeaderCommit";
    // The program does not count its empty entry when it applies.
    let script = Script::of(&[VOTE, [APPEND[0], arguments, APPEND[2]]]).vote((0, 1), 1, START);
    script.append((0, 1), 1, START, &[(1, ""), (1, A)]).apply(0, 1, A).apply(1, 1, A).passes();
}

#[test]
fn a_candidate_may_forget_the_vote_that_it_has_not_written() {
    let asked = Script::raft().call((0, 1), 0, &[2, 0, 0], &[]).restart(0);
    asked.clone().vote((2, 0), 2, START).append((2, 0), 2, START, &[(2, A)]).passes();
    let run =
        asked.clone().vote((2, 0), 1, START).append((2, 0), 1, START, &[(1, A)]).apply(0, 1, A).passes();
    assert_eq!(run.of(0, |note| if let Note::Term { term } = note { Some(*term) } else { None }), [2, 1]);
    assert_eq!(roles(&asked.vote((0, 1), 2, START).passes(), 0), [(Role::Candidate, 2); 2]);
}

#[test]
fn two_grants_are_no_double_vote_if_they_may_be_pre_votes() {
    let twice = |arguments, flag| {
        let script = Script::of(&[["RequestVote", arguments, VOTE[2]], APPEND]);
        script.call((0, 1), 0, &[1, flag], &[0, 1]).call((2, 1), 0, &[1, flag], &[0, 1])
    };
    twice("Term PreVote?", 1).passes();
    twice("Term PreVote?", 0).breaks(VoteAfterSentVote);
    let unknown = twice("Term Trial?", 1).append((0, 1), 1, START, &[]);
    unknown.passes();
    unknown.append((2, 1), 1, START, &[]).breaks(TwoLeaders);
}

#[test]
fn a_stalled_request_changes_neither_role_nor_log() {
    let follower = committed(Script::raft()).append((0, 2), 1, START, &[(1, A), (1, B)]);
    let run = follower.call((2, 1), 0, &[1, 0, 0], &[1, 0]).passes();
    assert_eq!(roles(&run, 2), []);
    assert_eq!(run.of(2, |note| matches!(note, Note::Truncate { .. }).then_some(())), []);

    let script = Script::of(&[VOTE, APPEND, ["PreVote", "Term", VOTE[2]]]);
    let run = committed(script).call((0, 2), 2, &[1], &[0, 1]).passes();
    assert_eq!(roles(&run, 0).last(), Some(&(Role::Leader, 1)));
}

#[test]
fn a_leader_may_show_itself_after_its_term_is_over() {
    let script = Script::raft().vote((0, 1), 1, START).wait(5).vote((1, 0), 2, START).append(
        (1, 0),
        2,
        START,
        &[(2, B)],
    );
    let run = script.apply(1, 1, B).append((0, 2), 1, START, &[(1, A)]).apply(0, 1, B).passes();
    assert_eq!(roles(&run, 0)[2..], [(Role::Leader, 1), (Role::Follower, 2)]);
}

#[test]
fn a_leader_must_have_what_was_applied_unless_its_log_is_unknown() {
    let lost = committed(Script::raft()).restart(1);
    lost.clone().vote((1, 2), 2, (1, 1)).append((1, 2), 2, START, &[]).passes();
    lost.vote((1, 2), 2, START).append((1, 2), 2, START, &[]).breaks(LeaderLacksEntry);
    let empty = Script::raft().vote((0, 1), 1, START).append((0, 1), 1, START, &[(1, "")]).apply(0, 1, "");
    empty.restart(1).vote((1, 2), 2, START).append((1, 2), 2, START, &[]).breaks(LeaderLacksEntry);
    // Node 2 has stored two entries without a reply, and no call has shown the second one.
    committed(Script::raft()).vote((2, 1), 2, (2, 1)).append((2, 1), 2, (1, 1), &[]).passes();
}

#[test]
fn a_commit_that_is_only_announced_blames_no_leader() {
    let mut heartbeat = numbers(&[1, 2, 1]);
    heartbeat.extend([0.into(), 2.into()]);
    let script = committed(Script::raft()).append((0, 1), 1, (1, 1), &[(1, B)]).call_late(
        (0, 1),
        1,
        heartbeat,
        NO_REPLY,
    );
    script.vote((2, 1), 2, (3, 1)).append((2, 1), 2, START, &[]).passes();
}

#[test]
fn a_call_may_overtake_the_one_with_the_entries_before_it() {
    let script = committed(Script::raft()).send((0, 1), 1, (2, 1), &[(1, C)], late(&[1, 1], 2));
    let script = script.append((0, 1), 1, (1, 1), &[(1, B)]).vote((2, 0), 2, (3, 1)).append(
        (2, 1),
        2,
        (3, 1),
        &[(2, "")],
    );
    let run = script.apply(2, 1, A).apply(2, 2, B).apply(2, 3, C).passes();
    assert_eq!(applied(&run, 2), [(1, 1), (2, 1), (3, 1)]);
}

#[test]
fn a_leader_must_not_send_two_entries_for_one_index() {
    let script = committed(Script::raft()).send((0, 1), 1, (1, 1), &[(1, B)], NO_REPLY);
    script.clone().append((0, 2), 1, START, &[(1, A), (1, B)]).passes();
    script.append((0, 2), 1, START, &[(1, A), (1, C)]).breaks(LogChanged);
}

#[test]
fn of_two_entries_with_one_command_the_newest_leader_has_the_committed_one() {
    // Figure 8 of the Raft paper, with a client that repeats its command.
    let script = Script::raft().vote((0, 1), 1, START).send((0, 1), 1, START, &[(1, A)], late(&[1, 1], 9));
    let script = script.call((2, 1), 0, &[2, 0, 0], &[2, 1]).send((2, 0), 2, START, &[(2, A)], NO_REPLY);
    let script = script.vote((0, 1), 3, (1, 1)).append((0, 1), 3, (1, 1), &[(3, B)]);
    assert_eq!(applied(&script.apply(0, 1, A).apply(0, 2, B).passes(), 0), [(1, 1), (2, 3)]);
}

#[test]
fn a_follower_may_apply_before_it_replies() {
    let script = Script::raft().vote((0, 1), 1, START).send((0, 2), 1, START, &[(1, A)], at_once(&[1, 1]));
    // The commit belongs to term 3: a leader of term 2 need not have the entry.
    let script = script.call((0, 1), 0, &[3, 1, 1], &[3, 1]).append((0, 1), 3, START, &[(1, A), (3, B)]);
    let script = script.send((0, 2), 3, (1, 1), &[(3, B)], NO_REPLY).apply(2, 1, A);
    assert_eq!(
        script.passes().of(2, |note| if let Note::Term { term } = note { Some(*term) } else { None }),
        [1, 3]
    );
}

#[test]
fn entries_are_applied_in_order_and_again_after_a_restart() {
    let script = committed(Script::raft()).append((0, 1), 1, (1, 1), &[(1, ""), (1, B), (1, C)]);
    let run = script.clone().apply(0, 3, B).restart(0).apply(0, 1, A).apply(0, 2, "").passes();
    assert_eq!(applied(&run, 0), [(1, 1), (2, 1), (3, 1), (1, 1), (2, 1)]);
    script.clone().apply(0, 4, C).breaks(AppliedOutOfOrder);
    script.clone().apply(0, 1, A).breaks(AppliedOutOfOrder);
    script.apply(1, 1, B).breaks(AppliedOtherCommand);
}

#[test]
fn a_snapshot_may_end_with_an_empty_entry_that_no_node_has_reported() {
    let with = |entry| committed(Script::raft()).append((0, 1), 1, (1, 1), &[(1, entry), (1, "")]);
    restore(with(""), 2, 3).append((0, 2), 1, (3, 1), &[(1, B)]).apply(2, 4, B).apply(0, 4, B).passes();
    restore(with(B), 2, 3).breaks(SnapshotUncommitted);
    restore(with(B).apply(0, 2, B), 2, 2).breaks(SnapshotState);
}

#[test]
fn commands_that_a_program_encodes_are_known_once_they_are_applied() {
    let entries = [(1, "{a}"), (1, "{b}")];
    let script = Script::raft().vote((0, 1), 1, START).append((0, 1), 1, START, &entries).apply(0, 1, A);
    let script =
        script.vote((1, 2), 2, (2, 1)).append((1, 2), 2, START, &[entries[0], entries[1], (2, "{c}")]);
    let script = script.apply(2, 1, A).apply(2, 2, B).apply(2, 3, C);
    assert_eq!(applied(&script.passes(), 2), [(1, 1), (2, 1), (3, 2)]);
    assert!(program_warnings(&script.passes().outcome).concat().starts_with("log_matching and leader_"));
    assert_eq!(program_warnings(&committed(Script::raft()).passes().outcome), [""; 0]);
    script.apply(0, 2, C).breaks(AppliedOtherCommand);
}

#[test]
fn indexes_may_count_from_zero_or_begin_with_a_placeholder() {
    let mut script = Script::raft().vote((0, 1), 1, (-1, -1));
    let placeholder =
        script.clone().append((0, 1), 1, (-1, -1), &[(0, ""), (1, A)]).append((0, 1), 1, (1, 1), &[(1, B)]);
    assert_eq!(applied(&placeholder.apply(1, 1, A).apply(1, 2, B).passes(), 1), [(1, 1), (2, 1)]);
    script.counts_from_zero = true;
    let script =
        script.append((0, 1), 1, (-1, -1), &[(1, A)]).append((0, 1), 1, (0, 1), &[(1, B)]).apply(1, 0, A);
    assert_eq!(applied(&script.clone().apply(1, 1, B).passes(), 1), [(1, 1), (2, 1)]);
    script.vote((2, 1), 2, (-1, -1)).append((2, 1), 2, (-1, -1), &[]).breaks(LeaderLacksEntry);
}

#[test]
fn an_unknown_method_shows_a_leader_only_if_it_has_the_votes() {
    let script =
        Script::of(&[VOTE, APPEND, ["Heartbeat", "Term Commit", "Term"]]).call((2, 1), 0, &[1, 0, 0], &[]);
    let run = script.vote((0, 1), 1, START).call((2, 1), 2, &[1], &[1]).call((0, 2), 2, &[1], &[1]).passes();
    assert_eq!(roles(&run, 0), [(Role::Candidate, 1), (Role::Leader, 1)]);
    assert_eq!(roles(&run, 2), [(Role::Candidate, 1), (Role::Follower, 1)]);
}

#[test]
fn a_status_in_the_middle_of_stepping_down_is_no_second_leader() {
    let leads = |script: Script, node, term: u64, leads: bool| {
        script.frame(node, [9.into(), term.into(), leads.into()])
    };
    let mut script = leads(Script::raft().vote((0, 1), 1, START), 0, 1, true).vote((2, 1), 2, START);
    script.has_status = true;
    let script = leads(script, 2, 2, true);
    leads(script.clone(), 0, 2, true).passes();
    leads(leads(script, 0, 2, false), 0, 2, true).breaks(TwoLeaders);
}

#[test]
fn the_only_node_leads_without_a_call() {
    let script = Script::raft().apply(0, 2, A).restart(0).apply(0, 2, A).apply(0, 4, B);
    let run = script.run_on(1);
    assert_eq!(run.outcome.violations, []);
    assert_eq!(roles(&run, 0), [(Role::Leader, 1), (Role::Leader, 2)]);
    assert_eq!(applied(&run, 0)[4..], [(3, 2), (4, 2)]);
    assert_eq!(restore(Script::raft().apply(0, 1, A).restart(0), 0, 2).run_on(1).outcome.violations, []);
    let lost = script.restart(0).apply(0, 2, B).run_on(1).outcome;
    assert_eq!(lost.violation().and_then(|violation| violation.rule_id()), Some(AppliedOtherCommand));
}

#[test]
fn the_entries_before_the_first_election_may_have_several_terms() {
    let entries = [(1, ""), (2, ""), (3, A)];
    let short_candidate = Script::raft().call((2, 1), 0, &[3, 1, 1], &[]);
    for script in [Script::raft(), short_candidate] {
        let script = script.vote((0, 1), 3, (2, 2)).append((0, 1), 3, (2, 2), &entries[2..]).apply(0, 3, A);
        for (before, rest) in [(START, &entries[..]), ((1, 1), &entries[1..])] {
            let script = script.clone().append((0, 2), 3, before, rest).apply(2, 3, A);
            script.clone().vote((2, 1), 4, (3, 3)).append((2, 1), 4, (3, 3), &[(4, B)]).passes();
            script.apply(1, 3, B).breaks(AppliedOtherCommand);
        }
    }
}

#[test]
fn a_winner_that_votes_again_before_its_first_heartbeat_has_voted_twice() {
    let leads = |script: Script| script.vote((2, 0), 1, (0, 0)).append((0, 1), 1, (0, 0), &[]);
    leads(Script::raft().vote((0, 1), 1, (0, 0))).breaks(VotedTwice);

    let refused = Script::raft().call((0, 1), 0, &[1, 0, 0], &[1, 0]);
    leads(refused).breaks(TooFewVotes);
}

#[test]
fn a_candidate_that_has_moved_on_may_repeat_a_late_vote() {
    let asks = |script: Script, term| script.call((0, 1), 0, &[term, 0, 0], &[term, 0]);
    asks(asks(Script::raft(), 1), 2).vote((2, 0), 1, (0, 0)).vote((2, 0), 1, (0, 0)).passes();
}
