//! Converts the data of openraft 0.10.

use super::SupportedConfig;
use crate::facts::{Configuration, Entry, LogId, Names, Position, Vote};
use crate::sample::Sample;
use openraft::entry::RaftEntry;
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, StoredMembershipOf};
use openraft::vote::{RaftLeaderId, RaftVote};
use openraft_0_10 as openraft;

pub(super) fn log_id<C: SupportedConfig>(names: &Names, id: &LogIdOf<C>) -> LogId {
    names.log_id(&id.leader_id, id.index)
}

pub(super) fn vote<C: SupportedConfig>(names: &Names, vote: &C::Vote) -> Vote {
    Vote {
        sample: Sample::of(vote),
        leadership: names.leadership(&vote.leader_id().to_committed()),
        candidate: names.number(vote.leader_id().node_id()),
        is_committed: vote.is_committed(),
    }
}

fn configuration<C: SupportedConfig>(names: &Names, index: u64, members: &C::Membership) -> Configuration {
    names.configuration(index, members.get_joint_config(), members.nodes().map(|(id, _)| id))
}

pub(super) fn entry<C: SupportedConfig>(names: &Names, entry: &C::Entry) -> Entry {
    let id = log_id::<C>(names, &entry.log_id());
    let configuration = entry.get_membership().map(|members| configuration::<C>(names, id.index, &members));
    Entry { id, sample: Sample::of(entry), configuration }
}

pub(super) fn entries<C: SupportedConfig>(names: &Names, entries: &[C::Entry]) -> Vec<Entry> {
    entries.iter().map(|one| entry::<C>(names, one)).collect()
}

pub(super) fn position<C: SupportedConfig>(
    names: &Names,
    last: Option<&LogIdOf<C>>,
    members: &StoredMembershipOf<C>,
) -> Position {
    let index = members.log_id().as_ref().map(|id| id.index);
    Position {
        last: last.map(|id| log_id::<C>(names, id)),
        configuration: index.map(|index| configuration::<C>(names, index, members.membership())),
    }
}

pub(super) fn snapshot<C: SupportedConfig>(names: &Names, meta: &SnapshotMetaOf<C>) -> Position {
    position::<C>(names, meta.last_log_id.as_ref(), &meta.last_membership)
}
