//! Recovery when the snapshot file is not the one that the log refers to.

use std::sync::Arc;

use super::disk::{Files, recover};
use super::history;
use crate::membership::Configuration;
use crate::storage::{Durable, HardState, Snapshot, Write};
use crate::types::{LogIndex, NodeId, PersistId, Term};
use crate::wal::{File, snapshot};

fn snapshot_of(index: u64, data: u8) -> Snapshot {
    let membership = Arc::new(Configuration::of_voters(&[NodeId(1)]).unwrap());
    Snapshot { index: LogIndex(index), term: Term(1), membership, data: [data].into() }
}

/// A log of six entries that refers to a snapshot of the fifth. No entry was dropped.
fn log_with_snapshot() -> Files {
    let mut files = Files::default();
    let mut wal = recover(&files).unwrap().wal;
    wal.start(&mut files);
    let taken = Write { snapshot: Some(Arc::new(snapshot_of(5, 7))), ..Write::default() };
    let mut durable = Durable::default();
    for (id, write) in (1..).zip([history::append(1, &[1; 6]), taken]) {
        durable.apply(write.clone());
        wal.persist_with_log(PersistId(id), &write, (durable.base, &durable.log), &mut files);
    }
    files.settle(&mut wal);
    assert_eq!(recover(&files).unwrap().durable, durable);
    assert_eq!(durable.base.0, LogIndex::ZERO);
    assert_eq!(durable.log.len(), 6);
    files
}

#[test]
fn recovery_accepts_the_snapshot_of_the_log_or_a_newer_one() {
    let other = Err("the snapshot is not the one that the log refers to");
    // A newer snapshot belongs to a write whose frame was lost in a crash.
    let rows = [(5, 7, Ok(5)), (5, 8, other), (4, 7, other), (6, 7, Ok(6)), (9, 7, Ok(9))];
    for (index, data, expected) in rows {
        let mut files = log_with_snapshot();
        files.put(File::Snapshot, |bytes| {
            *bytes = snapshot::encode(&snapshot_of(index, data), HardState::default()).0;
        });
        let found = recover(&files).map_err(|corrupt| corrupt.what);
        let found = found.map(|recovered| recovered.durable.snapshot.unwrap().index.0);
        assert_eq!(found, expected, "index {index}, data {data}");
    }
}

/// The log alone would be enough to start, but the node must be able to send the snapshot to others.
#[test]
fn a_lost_snapshot_is_detected_even_if_the_log_is_complete() {
    let mut files = log_with_snapshot();
    files.put(File::Snapshot, Vec::clear);
    assert_eq!(recover(&files).unwrap_err().what, "the snapshot is missing, but the log needs it");
}
