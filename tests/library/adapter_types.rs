//! An adapter can name the types in the signatures of `seaworthy::node`.

use seaworthy::node::{BadConfiguration, Configuration, LogIndex, NodeId, Snapshot, SnapshotMeta, Term};
use std::sync::Arc;

#[test]
fn an_adapter_can_name_what_configurations_and_snapshots_return() {
    let node = NodeId(1);
    assert_eq!(Configuration::of_voters(&[node, node]), Err(BadConfiguration::Twice(node)));

    let membership = Arc::new(Configuration::of_voters(&[node]).unwrap());
    let meta = SnapshotMeta { index: LogIndex(3), term: Term(2), membership: Arc::clone(&membership) };
    let snapshot = Snapshot { index: meta.index, term: meta.term, membership, data: Vec::new().into() };
    assert_eq!(snapshot.meta(), meta);
}
