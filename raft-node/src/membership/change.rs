//! Changes from one configuration to the next (thesis §4.1 to §4.3; etcd-io/raft `confchange`).

use core::fmt;

use super::{BadConfiguration, Configuration};
use crate::types::NodeId;

/// A change of one node's part in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Change {
    /// Makes the node a voter, whatever it was before.
    AddVoter(NodeId),
    /// Makes the node a learner, whatever it was before. This demotes a voter.
    AddLearner(NodeId),
    /// Removes the node, if it is a member.
    Remove(NodeId),
}

impl Change {
    /// Returns whether the node has its new role in a configuration with these voters and learners.
    pub fn is_made(self, is_voter: impl Fn(NodeId) -> bool, is_learner: impl Fn(NodeId) -> bool) -> bool {
        match self {
            Self::AddVoter(node) => is_voter(node),
            Self::AddLearner(node) => is_learner(node),
            Self::Remove(node) => !is_voter(node) && !is_learner(node),
        }
    }
}

/// How to change from one set of voters to another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Transition {
    /// In one step if at most one voter differs (thesis §4.1). Otherwise as [`Transition::Implicit`].
    #[default]
    Auto,
    /// Through a joint configuration, which the leader leaves on its own.
    Implicit,
    /// Through a joint configuration, which an empty request leaves.
    Explicit,
}

/// A request to change the configuration. A request without changes leaves a joint configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ChangeRequest {
    /// The changes, applied in order. The last one for a node wins.
    pub changes: Vec<Change>,
    /// How to get there.
    pub transition: Transition,
}

/// Why a change request is invalid for the current configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum BadChange {
    /// The current configuration is joint, and must be left first.
    Joint,
    /// The request has no changes, and there is no joint configuration to leave.
    NotJoint,
    /// There would be no voter.
    NoVoters,
    /// There would be more than [`super::MEMBERS_MAX`] members.
    TooMany,
}

impl ChangeRequest {
    /// Creates a request with [`Transition::Auto`].
    #[must_use]
    pub fn auto(changes: &[Change]) -> Self {
        Self { changes: changes.to_vec(), transition: Transition::Auto }
    }

    /// Creates a request to leave a joint configuration.
    #[must_use]
    pub fn leave() -> Self {
        Self::default()
    }
}

impl Configuration {
    /// Returns the configuration that a request leads to.
    ///
    /// # Errors
    ///
    /// If the request is invalid for this configuration; see [`BadChange`].
    pub fn changed(&self, request: &ChangeRequest) -> Result<Self, BadChange> {
        if request.changes.is_empty() {
            return if self.is_joint() { Ok(self.left()) } else { Err(BadChange::NotJoint) };
        }
        if self.is_joint() {
            return Err(BadChange::Joint);
        }

        let joint = match request.transition {
            Transition::Auto => !self.differs_by_one_voter(&request.changes),
            Transition::Implicit | Transition::Explicit => true,
        };
        let auto_leave = joint && request.transition != Transition::Explicit;

        let mut sets = MemberSets {
            voters: self.voters.to_vec(),
            outgoing: if joint { self.voters.to_vec() } else { Vec::new() },
            learners: self.learners.to_vec(),
            learners_next: Vec::new(),
        };
        for change in &request.changes {
            sets.change(*change);
        }
        sets.build(auto_leave)
    }

    /// Returns the configuration after this joint one, in which the outgoing voters are removed or become
    /// learners.
    #[must_use]
    pub fn left(&self) -> Self {
        let mut learners: Vec<NodeId> = self.learners.iter().chain(&self.learners_next).copied().collect();
        learners.sort_unstable();
        Self {
            voters: self.voters.clone(),
            outgoing: Box::default(),
            learners: learners.into_boxed_slice(),
            learners_next: Box::default(),
            auto_leave: false,
        }
    }

    fn differs_by_one_voter(&self, changes: &[Change]) -> bool {
        let mut sets = MemberSets { voters: self.voters.to_vec(), ..MemberSets::default() };
        for change in changes {
            sets.change(*change);
        }
        let added = sets.voters.iter().filter(|id| !self.voters.contains(id)).count();
        let removed = self.voters.iter().filter(|id| !sets.voters.contains(id)).count();
        added + removed <= 1
    }
}

/// A configuration under construction.
#[derive(Default)]
struct MemberSets {
    voters: Vec<NodeId>,
    outgoing: Vec<NodeId>,
    learners: Vec<NodeId>,
    learners_next: Vec<NodeId>,
}

impl MemberSets {
    fn change(&mut self, change: Change) {
        let (Change::AddVoter(id) | Change::AddLearner(id) | Change::Remove(id)) = change;
        for set in [&mut self.voters, &mut self.learners, &mut self.learners_next] {
            set.retain(|member| *member != id);
        }
        match change {
            Change::AddVoter(_) => self.voters.push(id),
            // An outgoing voter votes until the joint configuration is left, and becomes a learner only then.
            Change::AddLearner(_) if self.outgoing.contains(&id) => self.learners_next.push(id),
            Change::AddLearner(_) => self.learners.push(id),
            Change::Remove(_) => {}
        }
    }

    fn build(self, auto_leave: bool) -> Result<Configuration, BadChange> {
        if self.voters.is_empty() {
            return Err(BadChange::NoVoters);
        }
        let Self { voters, outgoing, learners, learners_next } = self;
        match Configuration::new(&voters, &outgoing, &learners, &learners_next, auto_leave) {
            Ok(configuration) => Ok(configuration),
            Err(BadConfiguration::TooMany(_)) => Err(BadChange::TooMany),
            Err(contradiction) => panic!("a change keeps the sets consistent: {contradiction}"),
        }
    }
}

impl fmt::Display for BadChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Joint => "the configuration is joint and must be left first",
            Self::NotJoint => "there is nothing to change, and no joint configuration to leave",
            Self::NoVoters => "there would be no voter",
            Self::TooMany => "there would be too many members",
        })
    }
}

impl core::error::Error for BadChange {}
