//! The host's own bytes.

use super::disk::{Files, recover};
use crate::storage::Write;
use crate::types::PersistId;
use crate::wal::{File, Wal};

/// Recovers the files, and finishes their repair.
fn open(files: &mut Files) -> Wal {
    let mut wal = recover(files).unwrap().wal;
    wal.start(files);
    wal.synced(files).for_each(drop);
    wal
}

#[test]
fn metadata_of_the_last_write_survives_restarts_and_repairs() {
    let mut files = Files::default();
    for bytes in [&b"commit 7"[..], b"8", b""] {
        let mut wal = open(&mut files);
        wal.set_metadata(bytes);
        wal.persist_with_log(PersistId(1), &Write::default(), Default::default(), &mut files);
        wal.set_metadata(b"never written");
        assert_eq!(open(&mut files).metadata(), bytes);
        files.put(File::Log, |log| log.extend(b"torn"));
        assert!(recover(&files).unwrap().repair.rewrites);
        open(&mut files);
        assert_eq!(open(&mut files).metadata(), bytes);
    }
}
