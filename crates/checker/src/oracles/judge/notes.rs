//! Tests the exception of every rule that has one: it is a note, the case next to it is a violation, and the
//! checks go on.

use super::Judge;
use crate::cluster_state::Differences;
use crate::oracles::testing::{Run, accepted, grant, heartbeat, joint, request_vote, run, voters};
use seaworthy_record::record::{Hash64, Members, MessageFacts, Note, Reply, Role, SnapshotFacts};
use seaworthy_record::violation::RuleId::{self, *};
use seaworthy_record::violation::{Necessity, Violation};
use sim_core::small_map::SmallSet;
use sim_core::{Observer, ProcessId};

/// Returns the rules of the notes and of the violations.
fn lenient(run: &Run, configuration_on_apply: bool) -> (Vec<RuleId>, Vec<RuleId>) {
    let mut judge = Judge::new(run.nodes());
    judge.allow(Differences { configuration_on_apply, ..Differences::default() });
    judge.be_lenient();
    for (stamp, record) in &run.history {
        judge.observe(*stamp, record);
    }
    let rules = |found: &[Violation]| found.iter().filter_map(Violation::rule_id).collect();
    (rules(judge.notes()), rules(judge.violations()))
}

/// Remembers which rules were seen as notes.
#[derive(Default)]
struct Cases {
    noted: SmallSet<RuleId>,
    on_apply: bool,
}

impl Cases {
    /// Asserts that a run has exactly these notes and no violation.
    #[track_caller]
    fn legal(&mut self, run: Run, notes: &[RuleId]) -> Run {
        assert_eq!(lenient(&run, self.on_apply), (notes.to_vec(), Vec::new()));
        self.noted.extend(notes.iter().copied());
        run
    }

    /// Asserts that a run violates this rule.
    #[track_caller]
    fn illegal(&self, run: Run, rule: RuleId) {
        let (_, violations) = lenient(&run, self.on_apply);
        assert!(violations.contains(&rule), "expected {rule}, found {violations:?}");
    }
}

/// Node 0 leads term 1 with an entry that node 1 stores too. It has not reported the commit.
fn replicated() -> Run {
    run(3).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1)
}

fn uses(run: Run, node: u16, index: u64, members: Members) -> Run {
    run.note(node, Note::Members { index, members: Box::new(members) })
}

fn with_learner(learner: u16, ids: &[u16]) -> Members {
    Members { learners: vec![ProcessId(learner)], ..voters(ids) }
}

fn votes(cases: &mut Cases) {
    let stores = |run: Run, node, vote| run.decides(node, 1, vote).persist_hard(node).durable(node);
    let rivals = || run(5).boot_all().candidate(3, 1).votes(4, 1, 3).elect(0, 1, &[1, 2]);
    let moved = [VoteAfterSentVote, DurableVoteChanged];
    let follows = cases.legal(stores(rivals(), 4, 0), &moved);
    cases.legal(follows.clone().send(4, 0, grant(1)), &[VoteAfterSentVote, DurableVoteChanged, SentTwoVotes]);
    cases.illegal(follows.vote(4, 1, 2), VoteAfterSentVote);
    cases.illegal(stores(rivals(), 1, 3), DurableVoteChanged);
    cases.illegal(rivals().send(1, 3, grant(1)), SentTwoVotes);

    let start = || run(3).boot_all().candidate(0, 1).candidate(1, 1);
    let gave_up = cases.legal(start().votes(0, 1, 1), &[VoteAfterSentVote, DurableVoteChanged, SentTwoVotes]);
    cases.illegal(gave_up.clone().send(0, 2, grant(1)), SentTwoVotes);
    cases.illegal(gave_up.votes(2, 1, 0).role(0, Role::Leader, 1), TooFewVotes);
    cases.illegal(start().vote(0, 1, 1).persist_hard(0).durable(0).send(0, 1, grant(1)), SentTwoVotes);

    let unsent = || run(5).boot_all().elect(0, 1, &[1, 2]).decides(4, 1, 3);
    cases.legal(unsent().vote(4, 1, 0), &[VotedTwice]);
    cases.illegal(unsent().vote(4, 1, 2), VotedTwice);
    cases.legal(unsent().persist_hard(4).durable(4).vote(4, 1, 0), &[VoteAfterDurableVote]);
    cases.illegal(unsent().persist_hard(4).durable(4).vote(4, 1, 2), VoteAfterDurableVote);

    let clears = |run: Run| run.follows(0, 1).persist(0, Some((1, None)), None).durable(0);
    cases.legal(clears(replicated()), &[DurableVoteChanged]);
    cases.illegal(clears(run(3).boot_all().elect(0, 1, &[1])), DurableVoteChanged);

    let asks = |run: Run, last| {
        run.candidacy(2, 2).vote(2, 2, 2).persist_hard(2).send(2, 1, request_vote(2, last, last))
    };
    let early = cases.legal(asks(replicated(), 0), &[TermNotDurable, VoteNotDurable]);
    cases.illegal(early.decides(1, 2, 2).send(1, 2, grant(2)), VoteNotDurable);
    cases.illegal(asks(replicated().receive(0, 2, 1), 1), VoteNotDurable);

    let silent = || run(3).boot_all().term(0, 1).votes(1, 1, 0);
    cases.legal(silent().role(0, Role::Leader, 1), &[TooFewVotes]);
    cases.illegal(silent().vote(0, 1, 2).role(0, Role::Leader, 1), TooFewVotes);
}

fn logs(cases: &mut Cases) {
    // Node 0 holds a configuration that the leader of term 2 lacks.
    let stale = || {
        let run = run(5)
            .boot_all()
            .begin(&[0, 1, 2])
            .elect(0, 1, &[1])
            .lead(0, "a")
            .replicate(0, 1, 1)
            .commit(0, 1);
        run.configure(0, voters(&[0, 1, 2, 3]))
    };
    let elected = stale().elect(1, 2, &[2]).follows(0, 2).elect(0, 3, &[2]);
    let leads = cases.legal(elected.clone().truncate(0, 2), &[TooFewVotes, LeaderDroppedEntries]);
    cases.illegal(leads.truncate(0, 1), LeaderDroppedEntries);
    cases.illegal(elected.lead(0, "b").truncate(0, 2), LeaderDroppedEntries);
    cases.illegal(stale().elect(0, 3, &[2]), TooFewVotes);
    cases.illegal(stale().elect(0, 3, &[1, 2]).truncate(0, 2), LeaderDroppedEntries);

    let returns = |run| uses(run, 0, 0, voters(&[0, 1, 2])).elect(0, 3, &[2]);
    let leads =
        cases.legal(returns(stale().elect(1, 2, &[2])), &[ConfigDiffersFromLog, ActedWithOtherConfig]);
    cases.illegal(leads.lead(0, "b").replicate(0, 2, 3).commit(0, 3), ActedWithOtherConfig);
    cases.illegal(returns(stale()), ActedWithOtherConfig);
    cases.illegal(uses(stale(), 0, 2, voters(&[0])), ConfigDiffersFromLog);

    // Node 4 has an entry of term 1 that is committed in term 3, by other nodes.
    let dropped = |run: Run| {
        let run = run.elect(0, 3, &[1, 2]).lead(0, "b").replicate(0, 1, 2).replicate(0, 2, 2).commit(0, 2);
        run.follows(4, 3).persist_hard(4).durable(4).restart(4).truncate(4, 1).send(4, 0, accepted(3, 0))
    };
    let start = || run(5).boot_all().elect(0, 1, &[1, 2]).lead(0, "a").replicate(0, 4, 1);
    cases.legal(dropped(start().elect(3, 2, &[1, 2])), &[DroppedAfterRestart]);
    cases.illegal(dropped(start()), DroppedAfterRestart);
    // Node 0 has committed index 1.
    // Its index 2 conflicts with what the others commit, so it may drop its whole log.
    let deposed = |has_conflict: bool| {
        let run = replicated().commit(0, 1);
        let run = if has_conflict { run.lead(0, "lost") } else { run };
        let run = run.elect(1, 2, &[2]).lead(1, "b").replicate(1, 2, 2).commit(1, 2);
        run.follows(0, 2).persist_hard(0).durable(0).restart(0).truncate(0, 1).send(0, 1, accepted(2, 0))
    };
    cases.legal(deposed(true), &[DroppedAfterRestart]);
    cases.illegal(deposed(false), DroppedAfterRestart);

    // The only voter loses its term and an entry, and then leads that term again.
    let leads = |run: Run| run.candidacy(0, 1).vote(0, 1, 0).role(0, Role::Leader, 1);
    let unwritten = || leads(run(2).boot_all().begin(&[0])).append(0, 1, "lost");
    let again = cases.legal(leads(unwritten().restart(0)).append(0, 1, "a"), &[LogChanged]);
    cases.legal(again.clone().follows(1, 1).append(1, 1, "a"), &[LogChanged]);
    cases.illegal(again.follows(1, 1).append(1, 1, "lost"), LogsDiffer);
    cases.illegal(leads(unwritten().receive(0, 1, 1).restart(0)).append(0, 1, "a"), LogChanged);

    cases.legal(replicated().append(2, 1, "a"), &[EntryFromFutureTerm]);
    cases.illegal(replicated().append(2, 1, "other"), LogsDiffer);
    let early = cases.legal(replicated().append(1, 1, "b"), &[EntryWithoutLeader]);
    cases.illegal(early.lead(0, "other"), LogsDiffer);
    cases.illegal(replicated().elect(1, 2, &[2]).append(2, 2, "a"), EntryWithoutLeader);
}

fn commits(cases: &mut Cases) {
    let alone = || replicated().lead(0, "b");
    let announced = cases.legal(alone().send(0, 1, heartbeat(1, 1)).commit(1, 1), &[AnnouncedUncommitted]);
    cases.illegal(announced.clone().send(0, 1, heartbeat(1, 2)), AnnouncedUncommitted);
    cases.illegal(announced.candidate(2, 2).votes(1, 2, 2).role(2, Role::Leader, 2), LeaderLacksEntry);
    let applied = cases.legal(alone().apply(0).snapshot(0), &[AppliedUncommitted, IndexesOutOfOrder]);
    cases.illegal(applied.apply(0), AppliedUncommitted);
    cases.illegal(alone().commit(0, 1).apply_with(1, 1, 1, "other", 0), AppliedOtherCommand);
    cases.illegal(alone().commit(0, 1).compacts(0, 1), IndexesOutOfOrder);
    let done = |index| MessageFacts::ClientReply { number: 1, reply: Reply::Done(index) };
    cases.legal(alone().commit(0, 1).send(0, 3, done(1)), &[AnswerBeforeApply]);
    cases.illegal(alone().commit(0, 1).send(0, 3, done(2)), AnswerBeforeApply);

    cases.legal(alone().follows(0, 1).commit(0, 1), &[CommitWithoutLeader]);
    cases.illegal(alone().follows(0, 1).commit(0, 2), CommitWithoutLeader);
    // Raft Figure 8: node 2 has a later entry than the quorum.
    let figure = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").elect(2, 2, &[1]).lead(2, "c").crash(2);
    let figure = figure.elect(0, 3, &[1]).replicate(0, 1, 1);
    cases.illegal(figure.clone().commit(1, 1), CommitWithoutLeader);
    cases.illegal(figure.clone().commit(0, 1), CommitOfOlderTerm);
    let with_own_entry = figure.clone().lead(0, "d");
    cases.illegal(with_own_entry.clone().commit(0, 1), CommitOfOlderTerm);
    assert_eq!(lenient(&with_own_entry.replicate(0, 1, 2).commit(0, 1), false), (vec![], vec![]));
    cases.legal(figure.boot(2).replicate(0, 2, 1).commit(0, 1), &[CommitOfOlderTerm]);

    let both = || alone().replicate(0, 1, 2).commit(0, 2).commit(1, 2);
    let lowered = cases.legal(both().commit(1, 1).apply(1).apply(1), &[CommitDecreased]);
    cases.illegal(lowered.truncate(1, 2), RemovedCommitted);
    let old = both().apply(0).snapshot(0).facts(0);
    cases.legal(both().installs(1, old.clone()).apply(1), &[SnapshotBelowCommit]);
    cases.illegal(both().cover(1).compact(1, 2).installs(1, old), SnapshotBelowCommit);
}

fn messages(cases: &mut Cases) {
    let later = || replicated().term(1, 2);
    cases.legal(later().send(1, 0, accepted(2, 0)), &[TermNotDurable]);
    cases.illegal(later().send(1, 0, accepted(2, 1)), TermNotDurable);
    cases.legal(later().persist_hard(1).durable(1).send(1, 0, accepted(1, 2)), &[AckNotDurable]);
    cases.illegal(later().send(1, 0, accepted(1, 2)), AckNotDurable);

    let deposed = || replicated().follows(0, 2);
    cases.legal(deposed().send(0, 1, heartbeat(1, 0)), &[SenderNotLeader]);
    cases.illegal(deposed().send(0, 1, heartbeat(1, 1)), AnnouncedUncommitted);
    cases.illegal(deposed().send(1, 2, heartbeat(1, 0)), SenderNotLeader);

    let asks = |last| replicated().candidate(2, 2).append(2, 1, "a").send(2, 1, request_vote(2, last, 1));
    cases.legal(asks(1), &[ClaimedLongerLog]);
    cases.illegal(asks(2), ClaimedLongerLog);
}

fn changes(cases: &mut Cases) {
    let elected = || run(5).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]);
    let repeated = elected().configure(0, voters(&[0, 1, 2]));
    assert_eq!(lenient(&repeated, false), (vec![], vec![]));
    assert_eq!(repeated.judge().violations()[0].rule_id(), Some(ChangeBeforeCommit), "a strict check");
    cases.illegal(repeated.configure(0, voters(&[0, 1])), ChangeBeforeCommit);
    let early = cases.legal(elected().configure(0, joint(&[3, 4], &[0, 1, 2])), &[ChangeBeforeCommit]);
    cases.illegal(early.clone().configure(0, voters(&[3, 4])), ChangeDuringChange);
    let stored = [1, 3, 4].into_iter().fold(early, |run, node| run.replicate(0, node, 1));
    cases.legal(stored.configure(0, voters(&[3, 4])).commit(0, 1), &[ChangeBeforeCommit, ChangeDuringChange]);
    cases.illegal(elected().configure(0, voters(&[0, 1])), ChangeBeforeCommit);
    cases.illegal(elected().configure(0, joint(&[3, 4], &[0])), ChangeBeforeCommit);

    let settled = || elected().lead(0, "a").replicate(0, 1, 1).commit(0, 1);
    let learner = || settled().configure(0, with_learner(3, &[0, 1, 2]));
    let pending = cases.legal(learner().configure(0, voters(&[0, 1, 2, 3])), &[ChangeDuringChange]);
    cases.illegal(pending.configure(0, voters(&[0, 1, 2, 3, 4])), ChangeDuringChange);
    cases.legal(
        uses(learner(), 0, 0, voters(&[0, 1, 2])).elect(0, 2, &[1]),
        &[ConfigDiffersFromLog, ActedWithOtherConfig],
    );
    let same = || settled().configure(0, voters(&[0, 1, 2]));
    cases.legal(uses(same(), 0, 0, voters(&[0, 1, 2])), &[ConfigNotLatest]);
    cases.illegal(uses(same(), 0, 1, voters(&[0, 1, 2])), ConfigNotLatest);

    let covered = settled().configure(0, joint(&[0, 1], &[0, 1, 2])).replicate(0, 1, 2).commit(0, 2).cover(0);
    let other = SnapshotFacts { joint_entry: Some(Hash64(7)), ..covered.facts(0) };
    let taken = cases.legal(covered.takes(0, other.clone()), &[SnapshotAutoLeave]);
    cases.illegal(taken.takes(0, SnapshotFacts { members: voters(&[0, 1]), ..other }), SnapshotConfig);

    let pair =
        || run(4).boot_all().begin(&[0, 1]).elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1);
    cases.legal(pair().configure(0, voters(&[0, 2])), &[ChangeWithoutOverlap]);
    cases.illegal(pair().configure(0, voters(&[0, 2, 3])), ChangeWithoutOverlap);

    let outsider = cases.legal(elected().candidate(4, 2), &[CandidateNotVoter]);
    cases.illegal(outsider.votes(1, 2, 4).role(4, Role::Leader, 2), TooFewVotes);
    cases.legal(learner().replicate(0, 3, 2).candidate(3, 2), &[CandidateNotVoterSinceCommit]);

    cases.on_apply = true;
    let long = || pair().lead(0, "b").lead(0, "c").replicate(0, 1, 3);
    cases
        .legal(uses(long().commit(0, 2), 1, 2, voters(&[0, 2])), &[ConfigUncommitted, AppliedWithoutOverlap]);
    cases.illegal(uses(long(), 1, 2, voters(&[0, 1, 2])), ConfigUncommitted);
    cases.illegal(uses(long().commit(0, 2), 0, 2, voters(&[0, 2, 3])), AppliedWithoutOverlap);
    let behind =
        |first| uses(uses(long().commit(0, 3), 0, 2, first), 0, 3, voters(&[0, 1, 2])).candidate(1, 2);
    cases.legal(behind(with_learner(2, &[0, 1])), &[ActedWithOldConfig]);
    cases.illegal(behind(voters(&[0, 1, 2, 3])), ActedWithOldConfig);
    cases.on_apply = false;
}

#[test]
fn every_exception_is_a_note_and_the_case_next_to_it_a_violation() {
    let mut cases = Cases::default();
    for test in [votes, logs, commits, messages, changes] {
        test(&mut cases);
    }
    let has_exception =
        |rule: &RuleId| matches!(rule.necessity(), Necessity::Partly { .. } | Necessity::Custom { .. });
    let untested: Vec<_> = RuleId::ALL
        .iter()
        .copied()
        .filter(has_exception)
        .filter(|rule| !cases.noted.contains(rule))
        .collect();
    // The runner checks liveness.
    assert_eq!(untested, [NoProgress, StaleConfig]);
}
