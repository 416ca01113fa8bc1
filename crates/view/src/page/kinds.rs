//! The kinds of record that the script tells apart: those of the simulator, and a few more.

use crate::selection::Class;
use seaworthy_record::record::Record;
use sim_core::RecordKind;

/// The further kinds, in the order of `KINDS` in `run.js`.
#[derive(Clone, Copy)]
enum Kind {
    /// What the simulator does to carry out a step, and what only the checks need.
    Bookkeeping = RecordKind::Declared as isize,
    Stalled,
    Printed,
    Committed,
    Truncated,
    ReadAsked,
    ReadServed,
    ReadRefused,
    Stopped,
}

/// Returns the kind of a record, as `run.js` names it. `is_own_timer`: it is a timer that a node runs itself.
pub(super) fn kind(record: &Record, is_own_timer: bool) -> i64 {
    let further = match Class::of(record) {
        class if class.is_bookkeeping() || is_own_timer => Kind::Bookkeeping,
        Class::Stall => Kind::Stalled,
        Class::Printed => Kind::Printed,
        Class::Commit => Kind::Committed,
        Class::Truncation => Kind::Truncated,
        Class::ReadAsked => Kind::ReadAsked,
        Class::ReadServed => Kind::ReadServed,
        Class::ReadRefused => Kind::ReadRefused,
        Class::Stop => Kind::Stopped,
        _ => return record.kind() as i64,
    };
    further as i64
}
