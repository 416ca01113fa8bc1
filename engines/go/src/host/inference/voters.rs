//! Checks that only voters lead and count, for a node whose writes show its configurations.
//!
//! The oracles for these rules need the configuration that the node has in memory. A thread may change that
//! before or after its write. So here the node may use any configuration that it could still have. For
//! example, a node whose log has its own removal may be elected until it knows that this entry is committed.

use super::NodeInference;
use seaworthy_record::record::{Members, ProgramNote};
use seaworthy_record::violation::{BrokenRule, Facts, Quorum};

impl NodeInference<'_> {
    /// Returns the configurations in the node's log, newest first, down to the last one before index `since`.
    fn configurations_since(&self, since: u64) -> Vec<&Members> {
        let log = &self.node().log;
        let mut found = Vec::new();
        let mut end = log.last_index();
        while let Some((index, members)) = self.all.configuration(log, end) {
            found.push(members);
            if index < since || index == 0 {
                return found;
            }
            end = index - 1;
        }

        found.push(&self.all.initial_members);
        found
    }

    /// Checks a new leader. One that is no longer a voter may lead until it knows that this is committed.
    pub(super) fn check_leader_is_voter(&mut self, term: u64) {
        if !self.shows.stores || !self.shows.status {
            return;
        }

        let node = self.node();
        let since = if node.members_index <= node.commit { u64::MAX } else { node.members_index };
        let index = node.members_index;
        if !self.configurations_since(since).iter().any(|members| members.is_voter(self.id)) {
            self.note(ProgramNote::Broke(BrokenRule::of(Facts::NonVoterLeads { term, index })));
        }
    }

    /// The node is asked to change the members. It may use the new ones before any write shows them.
    pub(crate) fn begins_change(&mut self) {
        self.history().unstored_changes += 1;
    }

    /// The node has stored such a change, or refused it.
    pub(crate) fn settles_change(&mut self) {
        let unstored = &mut self.history().unstored_changes;
        *unstored = unstored.saturating_sub(1);
    }

    fn may_have_unknown_configuration(&self) -> bool {
        let mut nodes = self.all.cluster.nodes.iter().zip(&self.all.histories);
        nodes.any(|(node, history)| node.leads() && history.unstored_changes > 0)
    }

    /// Checks the first commit of an entry. The leader may use a configuration only once it has applied it,
    /// or already have one that this node lacks.
    pub(super) fn check_commit_is_on_voters(&mut self, index: u64) {
        let committed = &self.all.committed;
        if !self.shows.stores || index <= committed.last_index() || self.may_have_unknown_configuration() {
            return;
        }
        let Some(prefix) = self.node().log.prefix_at(index) else { return };

        let holds = |voter| {
            let node = self.all.cluster.node(voter);
            node.is_some_and(|node| node.log.prefix_at(index) == Some(prefix))
        };
        let in_force =
            self.all.configuration(committed, committed.last_index()).map_or(0, |(index, _)| index);
        let mut possible = self.configurations_since(in_force);
        possible.extend(self.all.configurations.range((in_force + 1, 0)..).map(|(_, members)| members));
        if !possible.iter().any(|members| members.is_quorum(holds)) {
            let disks = Quorum::of(possible[0], holds);
            self.note(ProgramNote::Broke(BrokenRule::of(Facts::CommitWithoutVoters { index, disks })));
        }
    }
}
