//! Tests of what nodes must report for each oracle.

use crate::oracles::Judge;
use seaworthy_record::Reports;
use seaworthy_record::raft::EventKind;
use seaworthy_record::violation::Property;

#[test]
fn every_oracle_declares_what_it_needs() {
    for property in Judge::SAFETY {
        assert!(property.lacks(Reports::default()).is_some(), "{property} has no row in `Property::needs`");
        assert_eq!(property.lacks(Reports::ALL), None);
    }
}

#[test]
fn either_kind_of_snapshot_is_enough_to_check_snapshots() {
    let lacks = |kinds| Property::SnapshotConsistency.lacks(Reports::ALL.without(kinds));
    assert_eq!(lacks(&[EventKind::Snapshot]), None);
    assert_eq!(lacks(&[EventKind::Install]), None);
    let lack = lacks(&[EventKind::Snapshot, EventKind::Install]).unwrap();
    assert_eq!(lack.to_string(), "snapshot or install");
}
