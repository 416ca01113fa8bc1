//! Turns the Raft records of an older trace into today's. `sim_core::trace::migrate` does so for its marks.
//!
//! | case | file in `tests/promises/stored/traces` |
//! |---|---|
//! | an invalid snapshot that is recorded as a failure of the storage | `invalid_snapshot_v7.ndjson` |

use super::{Note, Record};

/// The prefix in [`Note::StorageFailed`] with which older traces record [`Note::InvalidSnapshot`].
const INVALID_SNAPSHOT: &str = "it received an invalid snapshot: ";

/// Gives a record of a trace today's form.
pub fn upgrade(record: &mut Record) {
    let Record::Noted { note, .. } = record else { return };
    let Note::StorageFailed { what } = &*note else { return };
    let Some(what) = what.strip_prefix(INVALID_SNAPSHOT) else { return };
    *note = Note::InvalidSnapshot { what: what.into() };
}
