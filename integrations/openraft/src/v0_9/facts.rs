//! Converts the data of openraft 0.9.

use crate::facts::{Configuration, Entry, LogId, Names, Position, Vote};
use crate::sample::Sample;
use openraft::entry::RaftPayload;
use openraft::{Membership, Node, NodeId, RaftLogId, RaftTypeConfig, StoredMembership};
use openraft_0_9 as openraft;

pub(super) fn log_id<Id: NodeId>(names: &Names, id: &openraft::LogId<Id>) -> LogId {
    names.log_id(&id.leader_id, id.index)
}

pub(super) fn vote<Id: NodeId>(names: &Names, vote: &openraft::Vote<Id>) -> Vote {
    Vote {
        sample: Sample::of(vote),
        leadership: names.leadership(&vote.leader_id),
        candidate: names.number(&vote.leader_id.voted_for()),
        is_committed: vote.committed,
    }
}

fn configuration<Id: NodeId, N: Node>(
    names: &Names,
    index: u64,
    members: &Membership<Id, N>,
) -> Configuration {
    names.configuration(index, members.get_joint_config(), members.nodes().map(|(id, _)| id))
}

pub(super) fn entries<C: RaftTypeConfig>(names: &Names, entries: &[C::Entry]) -> Vec<Entry> {
    let convert = |entry: &C::Entry| {
        let id = log_id(names, entry.get_log_id());
        let configuration = entry.get_membership().map(|members| configuration(names, id.index, members));
        Entry { id, sample: Sample::of(entry), configuration }
    };
    entries.iter().map(convert).collect()
}

pub(super) fn position<Id: NodeId, N: Node>(
    names: &Names,
    last: Option<&openraft::LogId<Id>>,
    members: &StoredMembership<Id, N>,
) -> Position {
    Position {
        last: last.map(|id| log_id(names, id)),
        configuration: members
            .log_id()
            .as_ref()
            .map(|id| configuration(names, id.index, members.membership())),
    }
}

pub(super) fn snapshot<Id: NodeId, N: Node>(names: &Names, meta: &openraft::SnapshotMeta<Id, N>) -> Position {
    position(names, meta.last_log_id.as_ref(), &meta.last_membership)
}
