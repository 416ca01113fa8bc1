//! openraft's type parameters, and conversions between its data and Seaworthy's.

use crate::binding::Deterministic;
use openraft::impls::leader_id_std::LeaderId;
use openraft::type_config::alias::{EntryOf, LogIdOf, SnapshotOf, VoteOf};
use openraft::{SnapshotMeta, StoredMembership};
use seaworthy::node::{Configuration, Entry, EntryKind, LogIndex, Snapshot, Term};
use std::fmt;
use std::sync::Arc;

openraft::declare_raft_types!(
    pub(crate) Types:
        D = Content,
        R = (),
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
type Membership = openraft::Membership<u16, ()>;

/// The content of a log entry. A `Configuration` also says how to leave a joint configuration; a `Membership`
/// does not.
#[derive(Clone, Debug)]
pub(crate) struct Content(pub(crate) EntryKind);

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
        assert_eq!(
            self.get_membership(),
            Some(membership),
            "the adapter proposes each configuration with its entry"
        );
        self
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

/// Seaworthy's snapshots do not store the index of their configuration, so it counts as appended at the
/// snapshot's last index.
pub(crate) fn raft_snapshot(snapshot: Arc<Snapshot>) -> RaftSnapshot {
    let last_log_id = Some(log_id(snapshot.index, snapshot.term));
    let last_membership = StoredMembership::new(last_log_id, membership(&snapshot.membership));
    RaftSnapshot { meta: SnapshotMeta { last_log_id, last_membership }, snapshot }
}
