//! **Election safety**: each term has at most one leader, elected by a quorum.
//!
//! - No second node ever becomes leader of the same term.
//! - The leader has the votes of a quorum of its configuration; in a joint configuration, of both halves
//!   (Raft §6). A vote counts from the moment when the voter decides, or when the voter finds it on its disk.
//!
//! Source: Raft §5.2 and Figure 3, "Election Safety". etcd's TLA+ `MoreThanOneLeaderInv` compares leaders at
//! one instant only. This oracle remembers terms, so it also finds two leaders of a term that never existed
//! at the same time.
//!
//! Not asserted: that there is only one leader at a time. An isolated leader may coexist with the leader of a
//! higher term. Nor that votes are durable: see durable vote. Nor that old votes were enough, once they are
//! forgotten.
//!
//! Cost: one lookup and insertion per election and per vote. An election also looks at every voter. Memory:
//! 24 bytes for each of the last 4,096 terms with a leader, 8 bytes for each vote of the last 256 terms with
//! votes.

use super::{Moment, Oracle, Seen, Violations, late_truncation};
use crate::cluster_state::{ClusterState, NodeState};
use core::hash::{Hash, Hasher};
use seaworthy_record::record::{Members, Note, Record, Role};
use seaworthy_record::violation::{Facts, Property, Quorum, SecondLeader};
use sim_core::small_map::SmallMap;
use sim_core::{Interest, ProcessId, RecordKind, Stamp, VirtualTime};

/// The oracle for [`Property::ElectionSafety`].
#[derive(Clone, Debug, Default, Hash)]
pub struct ElectionSafety {
    /// By term: the leader, and since when it leads.
    leaders: SmallMap<u64, (ProcessId, VirtualTime)>,
    votes: Votes,
    /// Whether the run does not record votes, so that they cannot be counted.
    ignores_votes: bool,
}

impl ElectionSafety {
    pub(super) fn new(_nodes: u16) -> Self {
        Self::default()
    }

    /// Does not require votes for a leader.
    pub(super) fn count_no_votes(&mut self) {
        self.ignores_votes = true;
    }

    /// The number of terms that are remembered: the highest ones.
    const TERMS_MAX: usize = 4_096;
}

impl Oracle for ElectionSafety {
    const PROPERTY: Property = Property::ElectionSafety;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::BeforeRole, Moment::BeforeVote, Moment::AfterRecovery];

    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note } = record else { return };
        match *note {
            Note::Vote { term, candidate } | Note::Recovered { term, vote: Some(candidate), .. } => {
                let life = seen.cluster().node(*process).map_or(0, |node| node.life);
                let voter = *process;
                let winner = seen.cluster().winner(term);
                if violations.is_lenient(voter) {
                    if winner != Some(voter) && candidate != voter {
                        self.votes.withdraw(term, voter);
                    }
                    // It elects no leader, so it must not be blamed for a second one.
                    if winner == Some(candidate) {
                        return;
                    }
                }
                self.votes.add(term, Vote { voter, candidate, life });
            }
            Note::Role { role: Role::Leader, term } => {
                violations.count_check(Self::PROPERTY);
                let (first, since) = *self.leaders.get_or_insert(term, (*process, stamp.at));
                if self.leaders.len() > Self::TERMS_MAX {
                    self.leaders.pop_first();
                }

                let votes = &self.votes;
                let ignores_votes = self.ignores_votes;
                if first != *process {
                    violations.add(Self::PROPERTY, stamp, *process, || {
                        let why = if ignores_votes {
                            None
                        } else {
                            votes.explain(term, [first, *process], seen.cluster())
                        };
                        Facts::TwoLeaders { term, first, since, why }
                    });
                } else if !ignores_votes
                    && let Some(node) = seen.cluster().node(*process)
                    && !votes.are_enough(term, *process, node)
                {
                    let others = Some(votes.not_counting(term, *process, &node.members));
                    let facts = Facts::TooFewVotes {
                        term,
                        votes: votes.quorum(term, *process, &node.members),
                        others,
                    };

                    let is_undecided = votes.of(term).iter().all(|vote| vote.voter != *process);
                    let elects = |members: &Members| {
                        members.is_quorum(|voter| {
                            votes.has_voted(term, voter, *process) || (voter == *process && is_undecided)
                        })
                    };
                    let is_harmless = seen.cluster().winner(term) == Some(*process)
                        || elects(&node.members)
                        || late_truncation::may_use(*process, seen, elects);
                    violations.add_case(stamp, *process, facts, is_harmless);
                }
            }
            _ => {}
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct Vote {
    voter: ProcessId,
    candidate: ProcessId,
    life: u32,
}

/// The votes of the highest terms, by term.
#[derive(Clone, Debug, Default)]
struct Votes {
    terms: SmallMap<u64, Vec<Vote>>,
    /// The highest term whose votes are forgotten.
    forgotten: Option<u64>,
}

/// Leaves out the order of the votes and the lives of the voters, which only explanations use.
impl Hash for Votes {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self { terms, forgotten } = self;
        (terms.len(), forgotten).hash(state);
        for (term, votes) in terms.iter() {
            let mut votes: Vec<_> =
                votes.iter().map(|Vote { voter, candidate, life: _ }| (voter, candidate)).collect();
            votes.sort_unstable();
            (term, votes).hash(state);
        }
    }
}

impl Votes {
    const TERMS_MAX: usize = 256;

    fn add(&mut self, term: u64, vote: Vote) {
        if self.forgotten.is_some_and(|forgotten| term <= forgotten) {
            return;
        }
        let votes = self.terms.get_or_insert(term, Vec::new());
        if !votes.iter().any(|known| (known.voter, known.candidate) == (vote.voter, vote.candidate)) {
            votes.push(vote);
        }
        if self.terms.len() > Self::TERMS_MAX {
            self.forgotten = self.terms.pop_first().map(|(term, _)| term);
        }
    }

    /// Forgets the vote of a candidate for itself.
    fn withdraw(&mut self, term: u64, candidate: ProcessId) {
        if let Some(votes) = self.terms.get_mut(&term) {
            votes.retain(|vote| (vote.voter, vote.candidate) != (candidate, candidate));
        }
    }

    fn of(&self, term: u64) -> &[Vote] {
        self.terms.get(&term).map_or(&[], Vec::as_slice)
    }

    /// Returns whether a leader has the votes of a quorum. Forgotten votes count as enough.
    fn are_enough(&self, term: u64, leader: ProcessId, node: &NodeState) -> bool {
        self.forgotten.is_some_and(|forgotten| term <= forgotten)
            || node.members.is_quorum(|voter| self.has_voted(term, voter, leader))
    }

    fn quorum(&self, term: u64, candidate: ProcessId, members: &Members) -> Quorum {
        Quorum::of(members, |voter| self.has_voted(term, voter, candidate))
    }

    /// Returns the votes for a candidate that do not count in `term`, with their terms: those of nodes that
    /// are no voters, and the last earlier one of each voter that has not voted for it in `term`.
    fn not_counting(&self, term: u64, candidate: ProcessId, members: &Members) -> Vec<(ProcessId, u64)> {
        let mut last = SmallMap::default();
        for (then, votes) in self.terms.iter().take_while(|(then, _)| **then <= term) {
            for vote in votes.iter().filter(|vote| vote.candidate == candidate) {
                last.insert(vote.voter, *then);
            }
        }
        let last = last.iter().map(|(voter, then)| (*voter, *then));
        last.filter(|(voter, then)| members.is_voter(*voter) != (*then == term)).collect()
    }

    fn has_voted(&self, term: u64, voter: ProcessId, candidate: ProcessId) -> bool {
        self.of(term).iter().any(|vote| (vote.voter, vote.candidate) == (voter, candidate))
    }

    /// Explains why `term` has two leaders, as far as the votes show it.
    fn explain(&self, term: u64, leaders: [ProcessId; 2], cluster: &ClusterState) -> Option<SecondLeader> {
        let votes = self.of(term);
        for (k, second) in votes.iter().enumerate() {
            let first = votes[..k].iter().find(|first| first.voter == second.voter);
            if let Some(first) = first {
                return Some(SecondLeader::VotedTwice {
                    voter: first.voter,
                    candidates: [first.candidate, second.candidate],
                    restarted: first.life != second.life,
                });
            }
        }

        // No node voted twice, so one of the leaders had too few votes.
        let if_too_few = |leader| {
            let node = cluster.node(leader).filter(|node| !self.are_enough(term, leader, node))?;
            Some((leader, self.quorum(term, leader, &node.members)))
        };
        let leaders: Vec<_> = leaders.into_iter().filter_map(if_too_few).collect();
        (!leaders.is_empty()).then_some(SecondLeader::TooFewVotes(leaders))
    }
}

#[cfg(test)]
mod tests {
    use super::ElectionSafety as Oracle;
    use crate::oracles::testing::{joint, run};
    use crate::oracles::{Oracle as _, Seen, Violations};
    use seaworthy_record::record::Role::Leader;
    use seaworthy_record::record::{Hash64, Members};
    use seaworthy_record::violation::Property::ElectionSafety;
    use sim_core::ProcessId;

    #[test]
    fn leaders_of_different_terms_may_coexist() {
        run(3).boot_all().elect(0, 1, &[1]).elect(1, 2, &[2]).holds();
    }

    #[test]
    fn a_node_may_lead_a_lower_term_after_another_led_a_higher() {
        // The votes of term 1 were given before term 2 began, and arrive late.
        let run = run(3).boot_all().candidate(0, 1).votes(2, 1, 0).elect(1, 2, &[2]);
        run.role(0, Leader, 1).holds();
    }

    #[test]
    fn a_second_leader_of_a_term_is_a_violation_even_after_the_first_is_gone() {
        let run = run(3).boot_all().elect(0, 1, &[1]).crash(0).candidate(2, 1);
        let violation = run.role(2, Leader, 1).breaks_only(ElectionSafety);
        assert_eq!(violation.what, "term 1 has two leaders: node 0 (since 19.000ms) and node 2");
        assert_eq!(
            violation.cause.as_deref(),
            Some("in term 1, node 2 had only the vote of node 2 (1 of 3 voters)")
        );
    }

    #[test]
    fn the_cause_names_the_node_that_voted_twice() {
        let run = run(3).boot_all().candidate(0, 7).candidate(1, 7);
        let run = run.decides(2, 7, 0).role(0, Leader, 7);
        let again = run.clone().vote(2, 7, 1).role(1, Leader, 7).breaks(ElectionSafety);
        assert_eq!(again.cause.as_deref(), Some("node 2 voted twice in term 7: for node 0, then for node 1"));
        let restarted = run.restart(2).decides(2, 7, 1).role(1, Leader, 7).breaks(ElectionSafety);
        assert_eq!(
            restarted.cause.as_deref(),
            Some("node 2 voted twice in term 7: for node 0, then for node 1 after a restart")
        );
    }

    #[test]
    fn a_leader_may_report_its_role_again() {
        run(3).boot_all().elect(0, 1, &[1]).role(0, Leader, 1).holds();
    }

    #[test]
    fn a_single_leader_without_the_votes_of_a_quorum_is_a_violation() {
        let run = run(5).boot_all().candidate(0, 3).votes(1, 3, 0);
        run.clone().votes(2, 3, 0).role(0, Leader, 3).holds();
        let violation = run.clone().role(0, Leader, 3).breaks_only(ElectionSafety);
        assert_eq!(
            violation.what,
            "node 0 became leader of term 3 with only the votes of nodes 0 and 1 (2 of 5 voters)"
        );
        // Votes in another term, or for another candidate, do not count.
        run.clone().votes(2, 4, 0).role(0, Leader, 3).breaks_only(ElectionSafety);
        run.clone().votes(2, 3, 4).role(0, Leader, 3).breaks_only(ElectionSafety);
        let without_votes = run.follows(0, 4).role(0, Leader, 4).breaks(ElectionSafety);
        assert_eq!(
            without_votes.what,
            "node 0 became leader of term 4 with the vote of no node (0 of 5 voters); the vote of node 0 was \
             for term 3; the vote of node 1 was for term 3"
        );
    }

    #[test]
    fn a_leader_of_a_joint_configuration_has_a_quorum_of_both_halves_and_learners_do_not_count() {
        let joint = Members { learners: vec![ProcessId(5)], ..joint(&[0, 3, 4], &[0, 1, 2]) };
        let run = run(6).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1);
        let run = run.commit(0, 1).configure(0, joint).candidate(0, 2);
        let new = run.clone().votes(3, 2, 0).votes(4, 2, 0).votes(5, 2, 0);
        let violation = new.clone().role(0, Leader, 2).breaks(ElectionSafety);
        assert_eq!(
            violation.what,
            "node 0 became leader of term 2 with only the votes of nodes 0, 3 and 4 (3 of 5 voters of a \
             joint configuration); the vote of node 1 was for term 1; node 5 voted for it, but is not a voter"
        );
        run.votes(1, 2, 0).votes(2, 2, 0).role(0, Leader, 2).breaks(ElectionSafety);
        new.votes(1, 2, 0).role(0, Leader, 2).keeps(ElectionSafety);
    }

    #[test]
    fn a_vote_that_was_found_on_a_disk_counts() {
        let found = run(3).boot(0).boot(2).boot_finding(1, 3, Some(ProcessId(0)), 0, Hash64(0), None);
        let run = found.candidate(0, 3);
        assert_eq!(run.node(1).vote, Some(ProcessId(0)));
        run.clone().role(0, Leader, 3).keeps(ElectionSafety);
        run.follows(2, 3).candidate(2, 4).role(2, Leader, 4).breaks(ElectionSafety);
    }

    /// The reference forgets nothing, so this test does not compare with it.
    #[test]
    fn forgotten_votes_count_as_enough() {
        let run = run(3).boot_all().candidate(0, 1);
        let with_later = |terms: u64| {
            let later = (2..2 + terms).fold(run.clone(), |run, term| run.candidate(1, term));
            later.role(0, Leader, 1).judge().violations().len()
        };
        assert_eq!(with_later(255), 1);
        assert_eq!(with_later(256), 0);
    }

    #[test]
    fn the_leaders_of_the_highest_terms_are_remembered() {
        let mut oracle = Oracle::default();
        let mut found = Violations::default();
        let terms = Oracle::TERMS_MAX as u64 + 1;
        let run = (1..=terms).fold(run(2).boot_all(), |run, term| run.role(0, Leader, term));
        let judge = run.judge();
        let seen = Seen::new(judge.cluster(), judge.committed_log());
        for (stamp, record) in &run.history {
            oracle.observe(*stamp, record, seen, &mut found);
        }
        assert!(oracle.leaders.iter().map(|(term, _)| *term).eq(2..=terms));
    }
}
