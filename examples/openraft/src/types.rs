//! openraft's type parameters, and conversions between its data and Seaworthy's.

use crate::binding::Deterministic;
use openraft::impls::leader_id_std::LeaderId;
use openraft::type_config::alias::{EntryOf, LogIdOf, SnapshotOf, VoteOf};
use openraft::{SnapshotMeta, StoredMembership};
use seaworthy::node::{Configuration, Entry, EntryKind, LogIndex, NodeId, Snapshot, Term};
use std::fmt;
use std::sync::Arc;

openraft::declare_raft_types!(
    pub(crate) Types:
        D = Content,
        R = Content,
        NodeId = u16,
        Node = (),
        // One leader per term, as in the Raft paper. openraft's default allows several, which the checks
        // would report.
        LeaderId = LeaderId<u64, u16>,
        Payload = Content,
        AsyncRuntime = Deterministic,
);

pub(crate) type Vote = VoteOf<Types>;
pub(crate) type LogId = LogIdOf<Types>;
pub(crate) type RaftEntry = EntryOf<Types>;
pub(crate) type RaftSnapshot = SnapshotOf<Types, Arc<Snapshot>>;
pub(crate) type Membership = openraft::Membership<u16, ()>;

/// An id that no node has. openraft has no term without a vote, so such a term has a vote for this id.
pub(crate) const NO_NODE: u16 = u16::MAX;

/// The content of a log entry. A `Configuration` also says how to leave a joint configuration; a `Membership`
/// does not.
#[derive(Clone, Debug)]
pub(crate) struct Content(pub(crate) EntryKind);

impl Content {
    pub(crate) fn of(configuration: Configuration) -> Self {
        Self(EntryKind::Change(Arc::new(configuration)))
    }
}

impl fmt::Display for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
    }
}

impl openraft::entry::RaftPayload for Content {
    type D = Self;
    type NodeId = u16;
    type Node = ();

    fn blank() -> Self {
        Self(EntryKind::Noop)
    }

    fn with_normal(self, command: Self) -> Self {
        command
    }

    fn with_membership(self, membership: Membership) -> Self {
        if self.get_membership().as_ref() == Some(&membership) {
            self
        } else {
            Self::of(configuration(&membership))
        }
    }

    fn get_membership(&self) -> Option<Membership> {
        let EntryKind::Change(configuration) = &self.0 else { return None };
        Some(membership(configuration))
    }
}

pub(crate) fn membership(configuration: &Configuration) -> Membership {
    let halves =
        [configuration.outgoing(), configuration.voters()].into_iter().filter(|half| !half.is_empty());
    let voters = halves.map(|half| half.iter().map(|node| node.0).collect()).collect();
    Membership::new_with_defaults(voters, configuration.learners().iter().map(|node| node.0))
}

/// Converts what openraft has computed. Outgoing voters leave the cluster.
fn configuration(membership: &Membership) -> Configuration {
    let mut halves =
        membership.get_joint_config().iter().map(|half| Vec::from_iter(half.iter().copied().map(NodeId)));
    let voters = halves.next_back().unwrap_or_default();
    let outgoing = halves.next_back().unwrap_or_default();
    let learners = Vec::from_iter(membership.learner_ids().map(NodeId));
    Configuration::new(&voters, &outgoing, &learners, &[], !outgoing.is_empty())
        .expect("openraft computes a valid configuration")
}

pub(crate) fn log_id(index: LogIndex, term: Term) -> LogId {
    LogId::new(term.0.into(), index.0)
}

/// Returns the index and the term. For Seaworthy, an empty log and one with only entry 0 are the same.
pub(crate) fn position(id: Option<LogId>) -> (u64, u64) {
    id.map_or((0, 0), |id| (id.index, id.leader_id.term))
}

/// Returns an entry with its index, unless it is entry 0, which Seaworthy's log does not have.
pub(crate) fn host_entry(RaftEntry { log_id, payload }: RaftEntry) -> Option<(LogIndex, Entry)> {
    (log_id.index > 0)
        .then_some((LogIndex(log_id.index), Entry { term: Term(log_id.leader_id.term), kind: payload.0 }))
}

/// Adds the id of the entry that holds the configuration, which Seaworthy's snapshots do not store.
pub(crate) fn raft_snapshot(snapshot: Arc<Snapshot>, configuration: LogId) -> RaftSnapshot {
    let last_log_id = Some(log_id(snapshot.index, snapshot.term));
    let last_membership = StoredMembership::new(Some(configuration), membership(&snapshot.membership));
    RaftSnapshot { meta: SnapshotMeta { last_log_id, last_membership }, snapshot }
}
