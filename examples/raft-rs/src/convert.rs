//! Converts ids, configurations, entries and snapshots between Seaworthy's types and those of the crate.
//!
//! An entry of the crate holds a change of the configuration, and one of Seaworthy holds its result.

use prost::Message as _;
use raft::eraftpb::{
    self as proto, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState, EntryType,
};
use seaworthy::node::{
    Change, ChangeRequest, Configuration, Entry, EntryKind, LogIndex, NodeId, Payload, Snapshot, Term,
    Transition,
};
use std::sync::Arc;

/// Returns the crate's id of a node. The crate counts from 1, and 0 means none.
pub fn raft_id(node: NodeId) -> u64 {
    u64::from(node.0) + 1
}

pub fn node_id(id: u64) -> NodeId {
    NodeId(u16::try_from(id - 1).expect("every id comes from `raft_id`"))
}

pub fn optional_node_id(id: u64) -> Option<NodeId> {
    (id != raft::INVALID_ID).then(|| node_id(id))
}

pub fn raft_configuration(configuration: &Configuration) -> ConfState {
    let ids = |nodes: &[NodeId]| nodes.iter().copied().map(raft_id).collect();
    ConfState {
        voters: ids(configuration.voters()),
        voters_outgoing: ids(configuration.outgoing()),
        learners: ids(configuration.learners()),
        learners_next: ids(configuration.learners_next()),
        auto_leave: configuration.auto_leave(),
    }
}

pub fn configuration(state: &ConfState) -> Arc<Configuration> {
    let [voters, outgoing, learners, learners_next] =
        [&state.voters, &state.voters_outgoing, &state.learners, &state.learners_next]
            .map(|ids| ids.iter().copied().map(node_id).collect::<Vec<_>>());
    let configuration = Configuration::new(&voters, &outgoing, &learners, &learners_next, state.auto_leave);
    Arc::new(configuration.expect("the crate keeps its configuration valid"))
}

pub fn raft_change(request: &ChangeRequest) -> ConfChangeV2 {
    let single = |change: &Change| {
        let (kind, node) = match *change {
            Change::AddVoter(node) => (ConfChangeType::AddNode, node),
            Change::AddLearner(node) => (ConfChangeType::AddLearnerNode, node),
            Change::Remove(node) => (ConfChangeType::RemoveNode, node),
        };
        proto::ConfChangeSingle { change_type: kind.into(), node_id: raft_id(node) }
    };
    let transition = match request.transition {
        _ if request.changes.is_empty() => ConfChangeTransition::Auto,
        Transition::Auto => ConfChangeTransition::Auto,
        Transition::Implicit => ConfChangeTransition::Implicit,
        Transition::Explicit => ConfChangeTransition::Explicit,
    };
    let changes = request.changes.iter().map(single).collect();
    ConfChangeV2 { transition: transition.into(), changes, context: Vec::new() }
}

/// Returns a change in the first version of its format, if it has one.
pub fn first_version(change: &ConfChangeV2) -> Option<proto::ConfChange> {
    let [proto::ConfChangeSingle { change_type, node_id }] = change.changes[..] else { return None };
    change.enter_joint().is_none().then(|| proto::ConfChange { change_type, node_id, ..Default::default() })
}

fn request(change: &ConfChangeV2) -> ChangeRequest {
    let single = |single: &proto::ConfChangeSingle| match single.change_type() {
        ConfChangeType::AddNode => Change::AddVoter(node_id(single.node_id)),
        ConfChangeType::AddLearnerNode => Change::AddLearner(node_id(single.node_id)),
        ConfChangeType::RemoveNode => Change::Remove(node_id(single.node_id)),
    };
    let transition = match change.enter_joint() {
        None => Transition::Auto,
        Some(true) => Transition::Implicit,
        Some(false) => Transition::Explicit,
    };
    ChangeRequest { changes: change.changes.iter().map(single).collect(), transition }
}

/// Returns a request that leads from one configuration to the next.
fn difference(before: &Configuration, after: &Configuration) -> ChangeRequest {
    if before.is_joint() {
        return ChangeRequest::leave();
    }

    let part = |configuration: &Configuration, node| {
        if configuration.voters().contains(&node) {
            Change::AddVoter(node)
        } else if configuration.learners().contains(&node) || configuration.learners_next().contains(&node) {
            Change::AddLearner(node)
        } else {
            Change::Remove(node)
        }
    };
    let nodes = before.members().chain(after.members().filter(|node| !before.contains(*node)));
    let mut changes: Vec<Change> = nodes
        .filter(|node| part(before, *node) != part(after, *node))
        .map(|node| part(after, node))
        .collect();
    // An empty request would mean "leave the joint configuration".
    if changes.is_empty() {
        changes.push(Change::AddVoter(after.voters()[0]));
    }

    let transition = match (after.is_joint(), after.auto_leave()) {
        (false, _) => Transition::Auto,
        (true, true) => Transition::Implicit,
        (true, false) => Transition::Explicit,
    };
    ChangeRequest { changes, transition }
}

/// Returns the context for the entry of a command. It tells an empty command from a new leader's no-op.
pub fn context(command: &Payload) -> Vec<u8> {
    if command.as_slice().is_empty() { vec![1] } else { Vec::new() }
}

/// Decodes the configuration change in an entry, in either version of its format.
pub fn decode_change<C: prost::Message + Default>(entry: &proto::Entry) -> C {
    C::decode(entry.data.as_slice()).expect("the entry holds a configuration change")
}

fn change_in(entry: &proto::Entry) -> ConfChangeV2 {
    if entry.entry_type() == EntryType::EntryConfChangeV2 {
        return decode_change(entry);
    }
    let proto::ConfChange { change_type, node_id, .. } = decode_change(entry);
    ConfChangeV2 { changes: vec![proto::ConfChangeSingle { change_type, node_id }], ..Default::default() }
}

/// Converts an entry that follows the configuration `before`.
pub fn entry(entry: &proto::Entry, before: &Configuration) -> Entry {
    let kind = if entry.entry_type() != EntryType::EntryNormal {
        let after = before.changed(&request(&change_in(entry)));
        EntryKind::Change(Arc::new(after.expect("a change in the log fits the configuration before it")))
    } else if entry.data.is_empty() && entry.context.is_empty() {
        EntryKind::Noop
    } else {
        EntryKind::Command(Payload::new(&entry.data))
    };
    Entry { term: Term(entry.term), kind }
}

/// Converts an entry from the disk that follows the configuration `before`.
pub fn raft_entry(index: u64, entry: &Entry, before: &Configuration) -> proto::Entry {
    let empty = proto::Entry { index, term: entry.term.0, ..Default::default() };
    match &entry.kind {
        EntryKind::Noop => empty,
        EntryKind::Command(command) => {
            proto::Entry { data: command.as_slice().to_vec(), context: context(command), ..empty }
        }
        EntryKind::Change(after) => proto::Entry {
            entry_type: EntryType::EntryConfChangeV2.into(),
            data: raft_change(&difference(before, after)).encode_to_vec(),
            ..empty
        },
    }
}

pub fn raft_snapshot(snapshot: &Snapshot) -> proto::Snapshot {
    let metadata = proto::SnapshotMetadata {
        conf_state: Some(raft_configuration(&snapshot.membership)),
        index: snapshot.index.0,
        term: snapshot.term.0,
    };
    proto::Snapshot { data: snapshot.data.to_vec(), metadata: Some(metadata) }
}

pub fn snapshot(snapshot: &proto::Snapshot) -> Arc<Snapshot> {
    let metadata = snapshot.get_metadata();
    Arc::new(Snapshot {
        index: LogIndex(metadata.index),
        term: Term(metadata.term),
        membership: configuration(metadata.get_conf_state()),
        data: snapshot.data.as_slice().into(),
    })
}
