//! Group commit: a leader commits only what members of two groups store.

use crate::node::RaftRs;
use crate::store::Store;
use raft::{Raft, StateRole};
use seaworthy::node::ensure;
use std::collections::BTreeSet;

/// Returns the voters of the configuration, or of each half of a joint one.
fn halves(raft: &Raft<Store>) -> impl Iterator<Item = Vec<u64>> {
    let state = raft.prs().conf().to_conf_state();
    [state.voters, state.voters_outgoing].into_iter().filter(|voters| !voters.is_empty())
}

/// Returns the group of each of these voters that stores an index. Group 0 means none.
fn holders(raft: &Raft<Store>, voters: &[u64], index: u64) -> Vec<u64> {
    let peers = voters.iter().filter_map(|id| raft.prs().get(*id));
    peers.filter(|peer| peer.matched >= index).map(|peer| peer.commit_group_id).collect()
}

fn has_two(groups: &[u64]) -> bool {
    BTreeSet::from_iter(groups.iter().filter(|group| **group > 0)).len() >= 2
}

/// Returns whether two groups store the committed entries, in each half that has two.
pub fn allow_commit(raft: &Raft<Store>) -> bool {
    let spans_groups = |voters: &[u64], index| has_two(&holders(raft, voters, index));
    halves(raft).all(|voters| !spans_groups(&voters, 0) || spans_groups(&voters, raft.raft_log.committed))
}

/// Returns whether a quorum with two groups stores the committed entries, if a leader can know that.
fn is_consistent(raft: &Raft<Store>) -> Option<bool> {
    let log = &raft.raft_log;
    let knows = raft.state == StateRole::Leader && log.term(log.applied) == Ok(raft.term);
    let is_stored = |voters: Vec<u64>| {
        let groups = holders(raft, &voters, log.committed);
        groups.len() > voters.len() / 2 && has_two(&groups)
    };
    knows.then(|| halves(raft).all(is_stored))
}

impl RaftRs {
    /// Switches group commit on, with these pairs of a member and its group.
    pub fn assign_commit_groups(&mut self, groups: &[(u64, u64)]) {
        let raft = &mut self.raw.raft;
        raft.enable_group_commit(true);
        ensure("enable_group_commit", "switch it on", raft.group_commit());

        raft.assign_commit_groups(groups);
        for (id, group) in groups {
            let is_assigned = raft.prs().get(*id).is_none_or(|peer| peer.commit_group_id == *group);
            ensure("assign_commit_groups", "give each member its group", is_assigned);
        }

        let answer = raft.check_group_commit_consistent();
        ensure("check_group_commit_consistent", "agree with the progress", answer == is_consistent(raft));
    }

    pub fn end_group_commit(&mut self) {
        let raft = &mut self.raw.raft;
        raft.clear_commit_group();
        let is_clear = raft.prs().iter().all(|(_, peer)| peer.commit_group_id == 0);
        ensure("clear_commit_group", "remove all groups", is_clear);

        raft.enable_group_commit(false);
        ensure("enable_group_commit", "switch it off", !raft.group_commit());
    }
}
