//! **Durable vote**: a node votes at most once in a term, and its vote is durable before it is sent.
//!
//! A vote is sent by a RequestVoteResponse that grants it, or, for the candidate's own vote, by RequestVote.
//!
//! - No node sends votes for two candidates in one term, even across restarts.
//! - When a vote is sent, it is on the sender's disk. Either the durable term and vote are those of the
//!   message, or the durable term is higher and the last durable vote in the message's term was for the same
//!   candidate. A node that sends late may have written the higher term in place of the vote, as etcd does:
//!   it can then never vote in the earlier term again.
//! - A node does not decide (`Vote`) for another candidate before a restart, nor after its first vote was
//!   durable or sent.
//!
//! Source: Raft §5.2 and Figure 2, "updated on stable storage before responding to RPCs".
//!
//! Not asserted: that a node decides only once in a term. If a crash takes a decision before it is durable,
//! the vote was never sent, and the node may decide differently after the restart. Nor that the voter's log
//! stays no more up to date than the candidate's (etcd's `VotesGrantedInv` is false).
//!
//! A vote in a message of the node's own kind cannot be seen.
//! The decisions still are, because the node writes them.
//!
//! Cost: one branch per message of a stable leader; 48 bytes for each of at least the last 256 terms in which
//! a node voted. Older terms are ignored.

use super::{Moment, Oracle, Seen, Violations};
use crate::cluster_state::{ClusterState, NodeState};
use seaworthy_record::record::{MessageFacts, Note, Record, Role};
use seaworthy_record::violation::{DiskVote, Facts, Property};
use sim_core::{Interest, MessageId, ProcessId, RecordKind, Stamp};

/// The oracle for [`Property::DurableVote`].
#[derive(Clone, Debug, Hash)]
pub struct DurableVote {
    /// By node.
    ballots: Vec<Ballots>,
}

/// The votes of one node in the most recent terms, in the order of terms.
#[derive(Clone, Debug, Default, Hash)]
struct Ballots {
    list: Vec<Ballot>,
    /// Votes of lower terms are forgotten.
    kept_from: u64,
}

/// A node's vote in one term.
#[derive(Clone, Copy, Debug, Default, Hash)]
struct Ballot {
    term: u64,
    /// The candidate that the node decided for last, and how often the node had started by then.
    noted: Option<ProcessId>,
    noted_life: u32,
    /// The last vote on the disk.
    durable: Option<ProcessId>,
    /// The candidate that the vote was first sent for.
    given: Option<ProcessId>,
    /// Whether the node has asked for votes, and then granted its own to another.
    has_given_up: bool,
}

impl DurableVote {
    pub(super) fn new(nodes: u16) -> Self {
        Self { ballots: vec![Ballots::default(); usize::from(nodes)] }
    }

    /// Forgets the votes of a node that is replaced by a new one.
    pub(super) fn forget(&mut self, process: ProcessId) {
        self.ballots[process.index()] = Ballots::default();
    }

    /// The maximum number of ballots kept for a node.
    const BALLOTS_MAX: usize = 512;

    fn is_forgotten(&self, process: ProcessId, term: u64) -> bool {
        self.ballots.get(process.index()).is_none_or(|ballots| term < ballots.kept_from)
    }

    /// Returns the ballot of a node in a term, and creates it if necessary.
    fn ballot(&mut self, process: ProcessId, term: u64) -> &mut Ballot {
        let Ballots { list: ballots, kept_from } = &mut self.ballots[process.index()];
        if ballots.len() == Self::BALLOTS_MAX && ballots.last().is_some_and(|last| last.term < term) {
            *kept_from = ballots[Self::BALLOTS_MAX / 2].term;
            ballots.drain(..Self::BALLOTS_MAX / 2);
        }
        // A node's terms increase, so this is usually the last ballot or a new one.
        let index = match ballots.last() {
            Some(last) if last.term == term => Ok(ballots.len() - 1),
            Some(last) if last.term > term => ballots.binary_search_by_key(&term, |ballot| ballot.term),
            Some(_) | None => Err(ballots.len()),
        };
        let index = index.unwrap_or_else(|index| {
            ballots.insert(index, Ballot { term, ..Ballot::default() });
            index
        });
        &mut ballots[index]
    }

    fn decide(
        &mut self,
        voter: ProcessId,
        term: u64,
        second: ProcessId,
        cluster: &ClusterState,
        is_lenient: bool,
    ) -> Option<Breach> {
        let life = cluster.node(voter)?.life;
        if self.is_forgotten(voter, term) {
            return None;
        }

        let ballot = self.ballot(voter, term);
        let in_this_life = if ballot.noted_life == life { ballot.noted } else { None };
        ballot.noted = Some(second);
        ballot.noted_life = life;

        let earlier = [
            ballot.given.map(|first| (first, Facts::VoteAfterSentVote { term, first, second })),
            ballot.durable.map(|first| (first, Facts::VoteAfterDurableVote { term, first, second })),
            in_this_life.map(|first| (first, Facts::VotedTwice { term, first, second })),
        ];
        let others = earlier.into_iter().flatten().filter(|(first, _)| *first != second);
        worst(
            others.map(|(first, facts)| (facts, may_move(voter, term, first, Some(second), cluster))),
            is_lenient,
        )
    }

    fn give(
        &mut self,
        id: &MessageId,
        facts: &MessageFacts,
        cluster: &ClusterState,
        is_lenient: bool,
    ) -> Option<Breach> {
        let voter = id.from;
        let term = facts.term();
        let candidate = if matches!(facts, MessageFacts::RequestVote { .. }) { voter } else { id.to };
        let node = cluster.node(voter)?;
        if self.is_forgotten(voter, term) {
            return None;
        }

        let winner = cluster.winner(term);
        let ballot = self.ballot(voter, term);

        let first = *ballot.given.get_or_insert(candidate);
        // A node that is still a candidate of this term would count its own vote too.
        let is_candidate = node.role == Role::Candidate && node.term <= term;
        if ballot.has_given_up && candidate == voter && !is_candidate && node.differences.late_sends {
            // A queue or TCP repeats a request from before.
            return None;
        }

        let has_given_up = first == voter && winner != Some(voter) && !is_candidate;
        if has_given_up && is_lenient {
            ballot.given = Some(candidate);
            ballot.has_given_up = candidate != voter;
        }
        let is_decided = winner == Some(candidate);
        let twice = (first != candidate)
            .then_some((Facts::SentTwoVotes { term, first, second: candidate }, has_given_up || is_decided));

        let is_late = ballot.durable.is_none() && node.durable.term > term;
        let is_repeated = ballot.has_given_up && first == candidate;
        let has_moved_on = (has_given_up || is_repeated) && node.durable.term > term;
        let is_durable = node.durable.term >= term && ballot.durable == Some(candidate);
        let is_safe = is_durable || (is_late && node.differences.late_sends);
        let early = (!is_safe).then(|| {
            let disk = match ballot.durable {
                _ if node.durable.term < term => DiskVote::OlderTerm(node.durable.term),
                Some(other) => DiskVote::OtherVote(other),
                None => DiskVote::NoVote,
            };
            let names_winner = winner.is_some() && ballot.durable == winner;
            let may_ask =
                candidate == voter && (node.durable.term >= term || asks_with_durable_log(node, facts));
            let is_harmless = is_late || has_moved_on || is_decided || names_winner || may_ask;
            (Facts::VoteNotDurable { term, candidate, disk }, is_harmless)
        });

        worst(twice.into_iter().chain(early), is_lenient)
    }
}

/// A broken rule, and whether that is harmless.
type Breach = (Facts, bool);

/// Returns one of the rules that a vote breaks: the first, or for a lenient node the first that is harmful,
/// if there is one.
fn worst(breaches: impl Iterator<Item = Breach>, is_lenient: bool) -> Option<Breach> {
    breaches.min_by_key(|(_, is_harmless)| is_lenient && *is_harmless)
}

/// Returns whether it is harmless that a node replaces its vote for `first`: by one for the winner of the
/// term, or because it was a candidate and has not won.
pub(super) fn may_move(
    voter: ProcessId,
    term: u64,
    first: ProcessId,
    second: Option<ProcessId>,
    cluster: &ClusterState,
) -> bool {
    let winner = cluster.winner(term);
    (winner.is_some() && winner == second) || (first == voter && winner != Some(voter))
}

/// Returns whether a message is a RequestVote whose last entry is on the sender's disk. If a crash takes the
/// term, the node may campaign in it again and count the old votes. That is safe only if it still has the log
/// that they were granted for.
pub(super) fn asks_with_durable_log(node: &NodeState, facts: &MessageFacts) -> bool {
    let MessageFacts::RequestVote { last_index, last_term, .. } = *facts else { return false };
    last_index < node.durable.log.base() || node.durable.log.term_at(last_index) == Some(last_term)
}

impl Oracle for DurableVote {
    const PROPERTY: Property = Property::DurableVote;
    const INTEREST: Interest = Interest::of(&[RecordKind::Sent, RecordKind::WriteDurable, RecordKind::Noted]);
    const MOMENTS: &[Moment] =
        &[Moment::VoteSent, Moment::AfterVote, Moment::AfterWrite, Moment::AfterRecovery];
    const RUNS_LAST: bool = true;

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let (process, breach) = match record {
            Record::Sent {
                id,
                facts:
                    facts @ (MessageFacts::RequestVote { .. }
                    | MessageFacts::RequestVoteResponse { granted: true, .. }),
                ..
            } => (id.from, self.give(id, facts, seen.cluster(), violations.is_lenient(id.from))),
            Record::Noted { process, note: Note::Vote { term, candidate } } => {
                let is_lenient = violations.is_lenient(*process);
                (*process, self.decide(*process, *term, *candidate, seen.cluster(), is_lenient))
            }
            Record::WriteDurable { process, .. }
            | Record::Noted { process, note: Note::Recovered { .. } | Note::Program(_) } => {
                let Some(durable) = seen.cluster().node(*process).map(|node| &node.durable) else { return };
                // A term without a vote needs a ballot only if a vote was removed.
                let last = self.ballots[process.index()].list.last();
                if last.is_some_and(|last| (last.term, last.durable) == (durable.term, durable.vote)) {
                    return;
                }

                let last = last.map_or(0, |ballot| ballot.term);
                let is_forgotten = self.is_forgotten(*process, durable.term);
                if !is_forgotten && (durable.vote.is_some() || durable.term <= last) {
                    self.ballot(*process, durable.term).durable = durable.vote;
                }
                return;
            }
            _ => return,
        };

        violations.count_check(Self::PROPERTY);
        if let Some((facts, is_harmless)) = breach {
            violations.add_case(stamp, process, facts, is_harmless);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::DurableVote as Oracle;
    use crate::cluster_state::Differences;
    use crate::oracles::Judge;
    use crate::oracles::testing::{Run, grant, request_vote, run};
    use seaworthy_record::record::{Record, Role};
    use seaworthy_record::violation::Property::DurableVote;
    use sim_core::{Observer, ProcessId};

    #[test]
    fn the_same_vote_may_be_sent_again() {
        let run = run(3).boot_all().candidate(0, 1).votes(1, 1, 0).send(1, 0, grant(1));
        run.restart(1).send(1, 0, grant(1)).votes(1, 2, 2).holds();
    }

    #[test]
    fn a_vote_that_was_lost_before_it_was_durable_may_be_given_to_another() {
        let run = run(3).boot_all().candidate(0, 1).candidate(2, 1).decides(1, 1, 0).persist_hard(1);
        run.restart(1).votes(1, 1, 2).holds();
    }

    #[test]
    fn a_grant_may_be_sent_after_the_disk_has_moved_on_to_a_higher_term() {
        let run = run(3).boot_all().decides(1, 1, 0).persist_hard(1).term(1, 2).persist_hard(1);
        run.durable(1).durable(1).send(1, 0, grant(1)).holds();
    }

    #[test]
    fn a_vote_that_never_became_durable_is_a_violation() {
        let run = run(3).boot_all().decides(1, 1, 0).term(1, 2).persist_hard(1).durable(1);
        let violation = run.send(1, 0, grant(1)).breaks_only(DurableVote);
        let what = "node 1 granted its vote in term 1 to node 0 before the vote was durable (its disk held \
            no vote in that term)";
        assert_eq!(violation.what, what);
    }

    #[test]
    fn a_late_vote_needs_a_higher_durable_term_and_no_other_vote() {
        let holds = |run: Run| {
            let mut judge = Judge::new(3);
            judge.allow(Differences { late_sends: true, ..Differences::default() });
            for (stamp, record) in &run.send(1, 0, grant(1)).history {
                judge.observe(*stamp, record);
            }
            judge.violations().iter().all(|violation| violation.property != DurableVote)
        };
        let start = || run(3).boot_all().term(1, 1).persist_hard(1).durable(1);
        let writing = start().vote(1, 1, 0).term(1, 2).persist_hard(1);
        assert!(!holds(writing.clone()) && holds(writing.durable(1)));
        assert!(!holds(
            start().vote(1, 1, 2).persist_hard(1).durable(1).term(1, 2).persist_hard(1).durable(1)
        ));
    }

    #[test]
    fn a_request_that_is_repeated_after_its_sender_has_given_up_is_no_vote() {
        let holds = |run: Run, late_sends| {
            let mut judge = Judge::new(3);
            judge.allow(Differences { late_sends, ..Differences::default() });
            judge.be_lenient();
            for (stamp, record) in &run.votes(1, 1, 0).send(1, 2, request_vote(1, 0, 0)).history {
                judge.observe(*stamp, record);
            }
            judge.violations().iter().all(|violation| violation.property != DurableVote)
        };

        let start = || run(3).boot_all().term(1, 1).persist_hard(1).durable(1);
        let asked = || start().send(1, 2, request_vote(1, 0, 0));
        assert!(holds(asked(), true));
        assert!(!holds(asked(), false) && !holds(start(), true));
    }

    #[test]
    fn a_vote_sent_before_its_write_is_durable_is_a_violation() {
        let run = run(3).boot_all().decides(1, 1, 0).persist_hard(1).send(1, 0, grant(1));
        let what =
            "node 1 granted its vote in term 1 to node 0 before the vote was durable (its disk held term 0)";
        assert_eq!(run.breaks(DurableVote).what, what);
    }

    #[test]
    fn a_vote_for_another_node_than_the_durable_one_is_a_violation() {
        let run = run(3).boot_all().decides(1, 1, 2).persist_hard(1).durable(1).send(1, 0, grant(1));
        let what = "node 1 granted its vote in term 1 to node 0 before the vote was durable (its disk held a \
            vote for node 2)";
        assert_eq!(run.breaks_only(DurableVote).what, what);
    }

    #[test]
    fn sending_a_vote_that_the_disk_no_longer_holds_is_a_violation() {
        for forgetful in [(1, None), (2, None)] {
            let run = run(3).boot_all().decides(1, 2, 0).persist_hard(1).durable(1);
            let run = run.persist(1, Some(forgetful), None).durable(1).keeps(DurableVote);
            let holds = if forgetful.0 == 1 { "term 1" } else { "no vote in that term" };
            let what = format!(
                "node 1 granted its vote in term 2 to node 0 before the vote was durable (its disk held \
                 {holds})"
            );
            assert_eq!(run.send(1, 0, grant(2)).breaks(DurableVote).what, what);
        }
    }

    #[test]
    fn requesting_votes_before_the_own_vote_is_durable_is_a_violation() {
        let run = run(3).boot_all().term(0, 1).persist_hard(0).durable(0).role(0, Role::Candidate, 1);
        let run = run.vote(0, 1, 0).persist_hard(0);
        run.clone().durable(0).send(0, 1, request_vote(1, 0, 0)).holds();
        run.send(0, 1, request_vote(1, 0, 0)).breaks_only(DurableVote);
    }

    #[test]
    fn a_candidate_that_votes_for_another_node_is_a_violation() {
        let violation = run(3).boot_all().candidate(0, 1).vote(0, 1, 1).breaks_only(DurableVote);
        assert_eq!(
            violation.what,
            "node 0 voted for node 1 in term 1, but had already granted its vote to node 0"
        );
    }

    #[test]
    fn sending_two_votes_in_a_term_across_a_restart_is_a_violation() {
        let run = run(3).boot_all().votes(1, 1, 0).restart(1).send(1, 2, grant(1));
        assert_eq!(
            run.breaks_only(DurableVote).what,
            "node 1 granted two votes in term 1: to node 0 and to node 2"
        );
    }

    #[test]
    fn two_decisions_without_a_restart_are_a_violation() {
        let run = run(3).boot_all().decides(1, 1, 0).vote(1, 1, 2);
        assert_eq!(
            run.breaks_only(DurableVote).what,
            "node 1 voted twice in term 1: for node 0, then for node 2"
        );
    }

    #[test]
    fn a_decision_against_the_durable_vote_is_a_violation() {
        let run = run(3).boot_all().decides(1, 1, 0).persist_hard(1).durable(1).restart(1);
        let violation = run.vote(1, 1, 2).breaks_only(DurableVote);
        assert_eq!(violation.what, "node 1 voted for node 2 in term 1, but its disk held a vote for node 0");
    }

    #[test]
    fn sending_two_votes_in_a_term_is_a_violation_even_if_the_second_is_durable() {
        let run = run(3).boot_all().votes(1, 1, 0).persist(1, Some((1, Some(ProcessId(2)))), None).durable(1);
        let violation = run.send(1, 2, grant(1)).breaks(DurableVote);
        assert_eq!(violation.what, "node 1 granted two votes in term 1: to node 0 and to node 2");
    }

    #[test]
    fn terms_without_a_vote_do_not_displace_votes() {
        let run = run(3).boot_all().votes(1, 1, 0);
        let terms = 2..=2 * Oracle::BALLOTS_MAX as u64;
        let run = terms.fold(run, |run, term| run.term(1, term).persist_hard(1).durable(1));
        let judge = run.vote(1, 1, 2).judge();
        let found: Vec<&str> = judge.violations().iter().map(|violation| violation.what.as_str()).collect();
        assert_eq!(found, ["node 1 voted for node 2 in term 1, but had already granted its vote to node 0"]);
    }

    #[test]
    fn at_least_half_of_the_maximum_number_of_ballots_is_remembered() {
        let mut oracle = Oracle::new(1);
        let max = Oracle::BALLOTS_MAX as u64;
        let ballots = |oracle: &mut Oracle, term| {
            oracle.ballot(ProcessId(0), term);
            let forgotten = (1..=term).filter(|term| oracle.is_forgotten(ProcessId(0), *term)).count();
            (oracle.ballots[0].list.len() as u64, forgotten as u64)
        };
        for term in 1..max {
            assert_eq!(ballots(&mut oracle, term), (term, 0));
        }
        assert_eq!(ballots(&mut oracle, max), (max, 0));
        assert_eq!(ballots(&mut oracle, max), (max, 0));
        assert_eq!(ballots(&mut oracle, max + 1), (max / 2 + 1, max / 2));
    }

    #[test]
    fn a_vote_written_after_a_failed_write_is_not_durable() {
        let run = run(3).boot_all().term(1, 1).persist_hard(1).vote(1, 1, 0).persist_hard(1).write_fails(1);
        run.clone().durable(1).send(1, 0, grant(1)).breaks(DurableVote);
        let life = run.node(1).life + 1;
        let run = run.record(Record::Booted { process: ProcessId(1), life });
        run.durable(1).send(1, 0, grant(1)).breaks(DurableVote);
    }
}
