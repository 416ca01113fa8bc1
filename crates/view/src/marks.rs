//! Recognizes the marks that the steps of a scenario leave in the records.

use seaworthy_record::record::Record;
use sim_core::record::{MarkKind, is_note};

/// Returns whether a record is a mark of the liveness check. The first one begins it.
pub(crate) fn begins_check(record: &Record) -> bool {
    record.mark_kind() == Some(MarkKind::Liveness)
}

/// Returns the text of a record if it is one of the `notes` of a scenario. Old traces and event files
/// have other marks without a kind.
pub(crate) fn scenario_note<'a>(record: &'a Record, notes: &[String]) -> Option<&'a str> {
    let Record::Marked { text } = record else { return None };
    is_note(text, notes).then_some(text)
}
