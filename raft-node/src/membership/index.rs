//! The members of a configuration by position, and their majorities.

use super::Configuration;
use crate::membership::quorum::{Tally, VoteOutcome, majority_value, vote_outcome};
use crate::types::NodeId;

/// The members of a configuration in ascending order. A member's position is its place in this order, so that
/// what a node knows of each member fits into a plain `Vec`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct MemberIndex {
    ids: Box<[NodeId]>,
    /// Whether each member votes in the incoming and in the outgoing half of the configuration.
    halves: Box<[[bool; 2]]>,
    /// The number of voters in each half.
    voters: [usize; 2],
    /// Whether the ids have no gaps, so that a subtraction finds a position.
    is_contiguous: bool,
    /// Whether every member votes, and only in the incoming half.
    is_simple: bool,
}

impl MemberIndex {
    pub(crate) fn new(configuration: &Configuration) -> Self {
        let ids: Box<[NodeId]> = configuration.members().collect();
        let sets = [configuration.voters(), configuration.outgoing()];
        let halves: Box<[[bool; 2]]> =
            ids.iter().map(|id| sets.map(|set| set.binary_search(id).is_ok())).collect();
        Self {
            is_contiguous: ids.windows(2).all(|pair| pair[1].0 - pair[0].0 == 1),
            is_simple: halves.iter().all(|halves| *halves == [true, false]),
            voters: sets.map(<[NodeId]>::len),
            ids,
            halves,
        }
    }

    #[inline]
    pub(crate) fn len(&self) -> usize {
        self.ids.len()
    }

    #[inline]
    pub(crate) fn ids(&self) -> &[NodeId] {
        &self.ids
    }

    /// Returns whether decisions need two majorities.
    #[inline]
    pub(crate) fn is_joint(&self) -> bool {
        self.voters[1] > 0
    }

    /// Returns the position of a member; none if `id` is not one.
    #[inline]
    pub(crate) fn position(&self, id: NodeId) -> Option<usize> {
        if self.is_contiguous {
            let position = usize::from(id.0.checked_sub(self.ids.first()?.0)?);
            (position < self.ids.len()).then_some(position)
        } else {
            self.ids.binary_search(&id).ok()
        }
    }

    /// Returns whether the member at a position votes in either half.
    #[inline]
    pub(crate) fn is_voter(&self, position: usize) -> bool {
        self.halves[position] != [false; 2]
    }

    /// Returns every voter except `id`, in ascending order.
    pub(crate) fn other_voters(&self, id: NodeId) -> impl Iterator<Item = NodeId> {
        let voters = self.ids.iter().zip(&self.halves).filter(|(_, halves)| **halves != [false; 2]);
        voters.map(|(voter, _)| *voter).filter(move |voter| *voter != id)
    }

    /// Adds the vote of the member at a position to the tally of each half in which it votes.
    pub(crate) fn count(&self, tally: &mut Tally, position: usize, granted: bool) {
        for (half, votes) in self.halves[position].iter().enumerate() {
            tally.count(half, *votes, granted);
        }
    }

    /// Returns where an election stands: it is won in both halves, or lost in either (thesis §4.3). An empty
    /// outgoing half agrees with the incoming one; an empty configuration elects no leader.
    pub(crate) fn outcome(&self, tally: &Tally) -> VoteOutcome {
        let half = |half: usize| vote_outcome(tally.granted[half], tally.refused[half], self.voters[half]);
        match (half(0), if self.voters[1] == 0 { VoteOutcome::Won } else { half(1) }) {
            (VoteOutcome::Lost, _) | (_, VoteOutcome::Lost) => VoteOutcome::Lost,
            (VoteOutcome::Won, VoteOutcome::Won) => VoteOutcome::Won,
            _ => VoteOutcome::Pending,
        }
    }

    /// Returns the largest value above `floor` that a quorum has reached; none if there is no such value.
    /// `values` has one value for each member, by position. Does not allocate.
    #[inline]
    pub(crate) fn quorum_value<T: Copy + Ord + Default>(
        &self,
        values: impl Iterator<Item = T> + Clone,
        floor: T,
    ) -> Option<T> {
        if self.is_simple {
            return majority_value(values, self.voters[0], floor);
        }
        let half = |half: usize| {
            let of_half = values.clone().zip(&self.halves).filter(move |(_, halves)| halves[half]);
            majority_value(of_half.map(|(value, _)| value), self.voters[half], floor)
        };
        if self.voters[1] == 0 { half(0) } else { Some(half(0)?.min(half(1)?)) }
    }
}

#[cfg(test)]
mod tests {
    use super::MemberIndex;
    use crate::membership::Configuration;
    use crate::membership::quorum::{Tally, VoteOutcome};
    use crate::types::NodeId;

    fn ids(ids: &[u16]) -> Vec<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    fn joint(voters: &[u16], outgoing: &[u16]) -> MemberIndex {
        MemberIndex::new(&Configuration::new(&ids(voters), &ids(outgoing), &[], &[], false).unwrap())
    }

    #[test]
    fn the_position_of_a_member_is_found_whether_or_not_the_ids_have_gaps() {
        for ids in [&[0, 1, 2][..], &[3, 1, 2], &[9, 4, 700, u16::MAX], &[5], &[]] {
            let members = joint(ids, &[]);
            assert_eq!(members.len(), ids.len());
            for id in 0..=u16::MAX {
                let position = members.position(NodeId(id));
                assert_eq!(position.is_some(), ids.contains(&id));
                assert!(position.is_none_or(|position| members.ids()[position] == NodeId(id)));
            }
        }
    }

    #[test]
    fn learners_are_members_that_do_not_count_for_a_quorum() {
        let configuration =
            Configuration::new(&ids(&[1, 5]), &ids(&[1, 4]), &ids(&[2, 3]), &ids(&[4]), false).unwrap();
        let members = MemberIndex::new(&configuration);
        let votes: Vec<bool> = (0..5).map(|position| members.is_voter(position)).collect();
        assert_eq!(votes, [true, false, false, true, true]);
        assert_eq!(members.other_voters(NodeId(1)).collect::<Vec<_>>(), ids(&[4, 5]));
        let held = |stored: [u64; 5]| members.quorum_value(stored.into_iter(), 0);
        assert_eq!(held([9, 9, 9, 0, 9]), None, "only one voter of the outgoing half has stored anything");
        assert_eq!(held([9, 0, 0, 7, 8]), Some(7));
    }

    #[test]
    fn a_configuration_with_outgoing_voters_is_joint() {
        assert_eq!(
            [&[][..], &[1], &[1, 2]].map(|outgoing| joint(&[1], outgoing).is_joint()),
            [false, true, true]
        );
    }

    /// Rows of etcd-io/raft `quorum/testdata/joint_commit.txt`: the halves, what each voter has stored, and
    /// what the quorum has.
    #[test]
    fn a_joint_quorum_has_stored_what_both_majorities_have_stored() {
        type Row = (&'static [u16], &'static [u16], &'static [u64], Option<u64>);
        let rows: [Row; 14] = [
            (&[1, 2, 3], &[], &[100, 101, 99], Some(100)),
            (&[1], &[2], &[100, 0], None),
            (&[1], &[2], &[100, 50], Some(50)),
            (&[1], &[2, 3], &[100, 50, 0], None),
            (&[1], &[2, 3], &[100, 50, 80], Some(50)),
            (&[1, 2], &[3, 4], &[100, 0, 0, 0], None),
            (&[1, 2], &[3, 4], &[13, 99, 100, 105], Some(13)),
            (&[1, 2], &[2, 3], &[13, 12, 100], Some(12)),
            (&[1, 2, 3], &[4, 5, 6], &[1, 2, 3, 4, 5, 6], Some(2)),
            (&[1, 2, 3], &[1, 2, 3], &[4, 5, 6], Some(5)),
            (&[1, 2, 3], &[3, 4, 5], &[100, 101, 103, 104, 106], Some(101)),
            (&[1, 2, 3, 4], &[4, 5], &[10, 20, 30, 40, 50], Some(20)),
            (&[1, 2, 3, 4], &[4, 5], &[10, 20, 30, 40, 0], None),
            (&[1, 2], &[1, 2], &[0, 10], None),
        ];
        for (voters, outgoing, stored, expected) in rows {
            let members = joint(voters, outgoing);
            assert_eq!(
                members.quorum_value(stored.iter().copied(), 0),
                expected,
                "{voters:?} {outgoing:?} {stored:?}"
            );
        }
    }

    /// etcd-io/raft `quorum/testdata/joint_vote.txt`: `y` granted, `n` refused, `-` has not answered.
    #[test]
    fn a_joint_election_is_won_in_both_halves_and_lost_in_either() {
        use VoteOutcome::{Lost, Pending, Won};
        type Row = (&'static [u16], &'static [u16], &'static str, VoteOutcome);
        let rows: [Row; 17] = [
            (&[1], &[], "y", Won),
            (&[1], &[1], "-", Pending),
            (&[1], &[2], "y-", Pending),
            (&[1], &[2], "yy", Won),
            (&[1], &[2], "ny", Lost),
            (&[1], &[2], "-n", Lost),
            (&[1, 2], &[3], "yy-", Pending),
            (&[1, 2], &[3], "yyn", Lost),
            (&[1, 2], &[3], "y-y", Pending),
            (&[1, 2], &[3], "yyy", Won),
            (&[1, 2], &[2, 3], "yy-", Pending),
            (&[1, 2], &[2, 3], "yyy", Won),
            (&[1, 2], &[2, 3], "n--", Lost),
            (&[1, 2, 3], &[1, 2, 3], "yy-", Won),
            (&[1, 2, 3], &[3, 4, 5], "yy-yy", Won),
            (&[1, 2, 3], &[3, 4, 5], "yyn-n", Lost),
            (&[], &[], "", Pending),
        ];

        for (voters, outgoing, votes, expected) in rows {
            let members = joint(voters, outgoing);
            let mut tally = Tally::default();
            for (position, vote) in votes.chars().enumerate().filter(|(_, vote)| *vote != '-') {
                members.count(&mut tally, position, vote == 'y');
            }
            let outcome = members.outcome(&tally);
            if voters.is_empty() {
                assert_ne!(outcome, Won, "an empty configuration elects no leader");
            } else {
                assert_eq!(outcome, expected, "{voters:?} {outgoing:?} {votes}");
            }
        }
    }
}
