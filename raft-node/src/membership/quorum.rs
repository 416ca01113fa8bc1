//! Majorities (Raft §5.2, §5.3): the outcome of an election, and the highest value that a majority has
//! reached.
//!
//! These functions know one majority. [`MemberIndex`](crate::membership::MemberIndex) combines the two of a
//! joint configuration.

use crate::membership::MEMBERS_MAX;

/// Returns how many of `voters` are a majority.
#[inline]
pub(crate) const fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// The state of an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VoteOutcome {
    Pending,
    Won,
    /// Too many voters have refused for the candidate to win.
    Lost,
}

/// Returns the state of an election in which `granted` and `refused` of `voters` have answered.
pub(crate) const fn vote_outcome(granted: usize, refused: usize, voters: usize) -> VoteOutcome {
    if granted >= majority(voters) {
        VoteOutcome::Won
    } else if voters.saturating_sub(refused) < majority(voters) {
        VoteOutcome::Lost
    } else {
        VoteOutcome::Pending
    }
}

/// Returns the largest value above `floor` that a majority has reached; none if there is no such value. Does
/// not allocate.
///
/// `values` yields one value for each voter, for example its match index.
#[inline]
pub(crate) fn majority_value<T: Copy + Ord + Default>(
    values: impl Iterator<Item = T> + Clone,
    voters: usize,
    floor: T,
) -> Option<T> {
    // Most acknowledgements complete no majority, so this count usually ends the search.
    let above = values.filter(|value| *value > floor);
    if above.clone().count() < majority(voters) {
        return None;
    }
    if voters <= SMALL {
        nth_largest(&mut [T::default(); SMALL], above, majority(voters))
    } else {
        nth_largest(&mut [T::default(); MEMBERS_MAX], above, majority(voters))
    }
}

/// Clusters up to this size need not clear a buffer for [`MEMBERS_MAX`] values.
const SMALL: usize = 9;

/// Returns the `n`-th largest of `values`, which fit into `buffer`.
fn nth_largest<T: Copy + Ord>(buffer: &mut [T], values: impl Iterator<Item = T>, n: usize) -> Option<T> {
    let mut len = 0;
    for (slot, value) in buffer.iter_mut().zip(values) {
        *slot = value;
        len += 1;
    }
    let sorted = &mut buffer[..len];
    sorted.sort_unstable();
    len.checked_sub(n).map(|position| sorted[position])
}

/// The votes in each half of a configuration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Tally {
    pub(crate) granted: [usize; 2],
    pub(crate) refused: [usize; 2],
}

impl Tally {
    /// Counts a vote in a half, if the member votes there.
    pub(crate) const fn count(&mut self, half: usize, votes: bool, granted: bool) {
        let counter = if granted { &mut self.granted[half] } else { &mut self.refused[half] };
        *counter += votes as usize;
    }
}

/// A set of members, by position.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct VoterSet([u64; MEMBERS_MAX.div_ceil(64)]);

impl VoterSet {
    /// Adds a member. Returns false if it was in the set already.
    pub(crate) const fn insert(&mut self, position: usize) -> bool {
        let bit = 1 << (position % 64);
        let word = &mut self.0[position / 64];
        let is_new = *word & bit == 0;
        *word |= bit;
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::{VoteOutcome, VoterSet, majority, majority_value, vote_outcome};

    fn committed(stored: &[u64], floor: u64) -> u64 {
        majority_value(stored.iter().copied(), stored.len(), floor).unwrap_or(floor)
    }

    #[test]
    fn a_majority_is_more_than_half() {
        assert_eq!([0, 1, 2, 3, 4, 5, 254, 255].map(majority), [1, 1, 2, 2, 3, 3, 128, 128]);
    }

    /// The rows of etcd-io/raft `quorum/testdata/majority_commit.txt`; 0 for a voter that has not answered.
    #[test]
    fn the_commit_index_is_the_largest_that_a_majority_has_stored() {
        let rows: [(&[u64], u64); 16] = [
            (&[0], 0),
            (&[12], 12),
            (&[0, 0], 0),
            (&[12, 0], 0),
            (&[12, 5], 5),
            (&[12, 12], 12),
            (&[0, 0, 0], 0),
            (&[12, 0, 0], 0),
            (&[12, 5, 0], 5),
            (&[12, 5, 6], 6),
            (&[12, 5, 5], 5),
            (&[12, 12, 5], 12),
            (&[5, 0, 0], 0),
            (&[101, 104, 103, 103], 103),
            (&[101, 102, 0, 103, 104], 102),
            (&[101, 102, 103, 103, 0, 0], 101),
        ];
        for (stored, expected) in rows {
            assert_eq!(committed(stored, 0), expected, "{stored:?}");
        }
    }

    #[test]
    fn the_commit_index_matches_its_definition_for_every_cluster_size() {
        let mut state = 7_u64;
        for voters in 1..=255 {
            let stored: Vec<u64> = (0..voters)
                .map(|_| {
                    state =
                        state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
                    (state >> 33) % 40
                })
                .collect();
            let stored_at = |n: u64| stored.iter().filter(|index| **index >= n).count();
            for floor in [0, 10, 20, 39] {
                let expected = (floor + 1..=40).filter(|n| 2 * stored_at(*n) > voters).max().unwrap_or(floor);
                assert_eq!(committed(&stored, floor), expected, "{voters} voters above {floor}");
            }
        }
    }

    #[test]
    fn an_election_is_lost_when_a_majority_is_no_longer_possible() {
        use VoteOutcome::{Lost, Pending, Won};
        let rows = [
            ((1, 0, 1), Won),
            ((1, 0, 3), Pending),
            ((2, 0, 3), Won),
            ((1, 1, 3), Pending),
            ((1, 2, 3), Lost),
            ((2, 1, 4), Pending),
            ((2, 2, 4), Lost),
            ((3, 0, 4), Won),
            ((2, 3, 5), Lost),
            ((2, 2, 5), Pending),
            ((3, 2, 5), Won),
        ];
        for ((granted, refused, voters), expected) in rows {
            assert_eq!(vote_outcome(granted, refused, voters), expected, "{granted} {refused} {voters}");
        }
    }

    #[test]
    fn a_voter_set_reports_whether_a_voter_is_new() {
        let mut set = VoterSet::default();
        for position in [0, 63, 64, 254] {
            assert!(set.insert(position));
            assert!(!set.insert(position));
        }
    }
}
