//! Configurations: which nodes are members of a cluster, and which of them vote (Raft §6, thesis §4).
//!
//! A decision needs a majority of the voters. Learners receive the log, and do not count. A joint
//! configuration has two sets of voters and needs a majority of each: from {0, 1, 2} to {2, 3, 4}, nodes 1, 2
//! and 3 are a quorum, and nodes 0, 1 and 2 are not.

mod change;
mod history;
mod index;
pub(crate) mod quorum;

pub use change::{BadChange, Change, ChangeRequest, Transition};
pub(crate) use history::ConfigurationHistory;
pub(crate) use index::MemberIndex;

use core::fmt;

use crate::types::NodeId;

/// The maximum number of members, voting or not.
pub const MEMBERS_MAX: usize = 255;

/// The members of a cluster: its voters and its learners.
///
/// A decision needs a majority of the [`voters`](Self::voters). In a joint configuration (thesis §4.3) it
/// also needs a majority of the [`outgoing`](Self::outgoing) voters.
///
/// The default has no members. A node that starts with it waits until a leader contacts it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Configuration {
    // Each set is sorted and has no duplicates.
    voters: Box<[NodeId]>,
    outgoing: Box<[NodeId]>,
    learners: Box<[NodeId]>,
    learners_next: Box<[NodeId]>,
    auto_leave: bool,
}

/// Why sets of nodes are not a valid configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum BadConfiguration {
    /// A node is listed twice in one set.
    Twice(NodeId),
    /// A node is both a voter and a learner.
    VoterAndLearner(NodeId),
    /// A future learner is not an outgoing voter, or is also an incoming one.
    NotOutgoing(NodeId),
    /// There are members, but no incoming voter.
    NoVoters,
    /// `auto_leave` is set, but the configuration is not joint.
    LeavesWithoutJoint,
    /// There are more than [`MEMBERS_MAX`] members.
    TooMany(usize),
}

impl Configuration {
    /// Creates a configuration from sets in any order.
    ///
    /// `learners_next` are outgoing voters that become learners when the joint configuration is left. With
    /// `auto_leave` the leader leaves it on its own.
    ///
    /// # Errors
    ///
    /// If the sets contradict each other; see [`BadConfiguration`].
    pub fn new(
        voters: &[NodeId],
        outgoing: &[NodeId],
        learners: &[NodeId],
        learners_next: &[NodeId],
        auto_leave: bool,
    ) -> Result<Self, BadConfiguration> {
        let configuration = Self {
            voters: sorted(voters)?,
            outgoing: sorted(outgoing)?,
            learners: sorted(learners)?,
            learners_next: sorted(learners_next)?,
            auto_leave,
        };
        configuration.check()?;
        Ok(configuration)
    }

    /// Creates a configuration of voters only, in any order.
    ///
    /// # Errors
    ///
    /// If a voter is listed twice, or there are more than [`MEMBERS_MAX`].
    pub fn of_voters(voters: &[NodeId]) -> Result<Self, BadConfiguration> {
        Self::new(voters, &[], &[], &[], false)
    }

    fn check(&self) -> Result<(), BadConfiguration> {
        for learner in &self.learners {
            if self.is_voter(*learner) || self.learners_next.contains(learner) {
                return Err(BadConfiguration::VoterAndLearner(*learner));
            }
        }
        for next in &self.learners_next {
            if !self.outgoing.contains(next) || self.voters.contains(next) {
                return Err(BadConfiguration::NotOutgoing(*next));
            }
        }

        let members = self.members().count();
        if members > MEMBERS_MAX {
            return Err(BadConfiguration::TooMany(members));
        }
        if self.voters.is_empty() && members > 0 {
            return Err(BadConfiguration::NoVoters);
        }
        if self.auto_leave && !self.is_joint() {
            return Err(BadConfiguration::LeavesWithoutJoint);
        }
        Ok(())
    }

    /// Returns the voters; the incoming ones if the configuration is joint.
    #[must_use]
    pub fn voters(&self) -> &[NodeId] {
        &self.voters
    }

    /// Returns the outgoing voters of a joint configuration. Empty if it is not joint.
    #[must_use]
    pub fn outgoing(&self) -> &[NodeId] {
        &self.outgoing
    }

    /// Returns the learners: members that receive the log and do not vote.
    #[must_use]
    pub fn learners(&self) -> &[NodeId] {
        &self.learners
    }

    /// Returns the outgoing voters that become learners when the joint configuration is left.
    #[must_use]
    pub fn learners_next(&self) -> &[NodeId] {
        &self.learners_next
    }

    /// Returns whether the leader leaves the joint configuration on its own once it is committed.
    #[must_use]
    pub fn auto_leave(&self) -> bool {
        self.auto_leave
    }

    /// Returns whether decisions need two majorities.
    #[must_use]
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Returns whether there are no members.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.voters.is_empty()
    }

    /// Returns whether a node is an incoming or outgoing voter.
    #[must_use]
    pub fn is_voter(&self, id: NodeId) -> bool {
        self.voters.binary_search(&id).is_ok() || self.outgoing.binary_search(&id).is_ok()
    }

    /// Returns whether a node is a voter or a learner.
    #[must_use]
    pub fn contains(&self, id: NodeId) -> bool {
        self.is_voter(id) || self.learners.binary_search(&id).is_ok()
    }

    /// Returns every member once, in ascending order.
    pub fn members(&self) -> impl Iterator<Item = NodeId> + use<> {
        let mut ids: Vec<NodeId> =
            [&self.voters, &self.outgoing, &self.learners].into_iter().flatten().copied().collect();
        ids.sort_unstable();
        ids.dedup();
        ids.into_iter()
    }

    /// Returns whether the nodes for which `agrees` returns true are a quorum.
    #[must_use]
    pub fn is_quorum(&self, mut agrees: impl FnMut(NodeId) -> bool) -> bool {
        [&self.voters, &self.outgoing]
            .into_iter()
            .all(|half| half.is_empty() || 2 * half.iter().filter(|id| agrees(**id)).count() > half.len())
            && !self.voters.is_empty()
    }

    fn sets(&self) -> [&[NodeId]; 4] {
        [&self.voters, &self.outgoing, &self.learners, &self.learners_next]
    }

    /// Returns how many bytes [`Configuration::encode`] appends.
    #[must_use]
    pub fn encoded_len(&self) -> usize {
        1 + self.sets().iter().map(|set| 2 + 2 * set.len()).sum::<usize>()
    }

    /// Appends the canonical encoding: `auto_leave` (1 byte), then each set as its length (2 bytes) and its
    /// ids (2 bytes each), all little-endian. Equal configurations have equal encodings.
    pub fn encode(&self, out: &mut Vec<u8>) {
        out.push(u8::from(self.auto_leave));
        for set in self.sets() {
            out.extend_from_slice(&u16::try_from(set.len()).unwrap_or(u16::MAX).to_le_bytes());
            for id in set {
                out.extend_from_slice(&id.0.to_le_bytes());
            }
        }
    }

    /// Decodes the output of [`Configuration::encode`]. Returns none for any other bytes.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (auto_leave, mut rest) = bytes.split_first()?;
        let mut set = || {
            let (len, after) = rest.split_first_chunk::<2>()?;
            let len = 2 * usize::from(u16::from_le_bytes(*len));
            let (ids, after) = after.split_at_checked(len)?;
            rest = after;
            let ids: Box<[NodeId]> =
                ids.as_chunks::<2>().0.iter().map(|id| NodeId(u16::from_le_bytes(*id))).collect();
            ids.is_sorted_by(|one, next| one < next).then_some(ids)
        };

        let configuration = Self {
            voters: set()?,
            outgoing: set()?,
            learners: set()?,
            learners_next: set()?,
            auto_leave: match auto_leave {
                0 => false,
                1 => true,
                _ => return None,
            },
        };
        (rest.is_empty() && configuration.check().is_ok()).then_some(configuration)
    }
}

fn sorted(ids: &[NodeId]) -> Result<Box<[NodeId]>, BadConfiguration> {
    let mut ids: Box<[NodeId]> = ids.into();
    ids.sort_unstable();
    match ids.windows(2).find(|pair| pair[0] == pair[1]) {
        Some(pair) => Err(BadConfiguration::Twice(pair[0])),
        None => Ok(ids),
    }
}

/// Formats as etcd does, without empty sets: `voters=(1 2)&&(1 3) learners=(4) learners_next=(3) autoleave`.
impl fmt::Display for Configuration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("voters=")?;
        list(f, &self.voters)?;
        if self.is_joint() {
            f.write_str("&&")?;
            list(f, &self.outgoing)?;
        }
        for (name, set) in [(" learners=", &self.learners), (" learners_next=", &self.learners_next)] {
            if !set.is_empty() {
                f.write_str(name)?;
                list(f, set)?;
            }
        }
        f.write_str(if self.auto_leave { " autoleave" } else { "" })
    }
}

fn list(f: &mut fmt::Formatter<'_>, ids: &[NodeId]) -> fmt::Result {
    for (position, id) in ids.iter().enumerate() {
        write!(f, "{}{id}", if position == 0 { "(" } else { " " })?;
    }
    f.write_str(if ids.is_empty() { "()" } else { ")" })
}

impl fmt::Display for BadConfiguration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Twice(id) => write!(f, "node {id} is listed twice"),
            Self::VoterAndLearner(id) => write!(f, "node {id} is both a voter and a learner"),
            Self::NotOutgoing(id) => {
                write!(
                    f,
                    "node {id} can only become a learner later if it is an outgoing voter and not an \
                     incoming one"
                )
            }
            Self::NoVoters => f.write_str("there is no voter"),
            Self::LeavesWithoutJoint => f.write_str("only a joint configuration can be left automatically"),
            Self::TooMany(count) => write!(f, "{count} members are more than {MEMBERS_MAX}"),
        }
    }
}

impl core::error::Error for BadConfiguration {}

#[cfg(test)]
mod tests;
