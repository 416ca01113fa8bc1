//! The injected bug of the tool that forces a new cluster.

use crate::adapter::catalogue::{HostMutation, Mutation};
use crate::adapter::{Configuration, Durable, node_id};
use seaworthy_record::record::InitialDisk;
use std::sync::Arc;

/// Returns the state `new` with which a node founds a cluster, with the bug if it belongs there. `old` is its
/// disk before.
pub(crate) fn with_founding_bug(bug: Option<Mutation>, old: &InitialDisk, mut new: Durable) -> Durable {
    if bug == Some(Mutation::Host(HostMutation::ForcedClusterKeepsLearners))
        && let Some(before) = &old.snapshot
        && let Some(snapshot) = &mut new.snapshot
    {
        let voters = snapshot.membership.voters();
        let learners = before.members.learners.iter().copied().map(node_id);
        let learners: Vec<_> = learners.filter(|learner| !voters.contains(learner)).collect();
        let members = Configuration::new(voters, &[], &learners, &[], false)
            .expect("the initial member is not a learner");
        Arc::make_mut(snapshot).membership = Arc::new(members);
    }
    new
}
