//! Recognizes the marks that the steps of a scenario leave in the records.

use seaworthy_checker::record::Record;
use sim_core::record::MarkKind;

/// Returns whether a record is a mark of the liveness check. The first one begins it.
pub(crate) fn begins_check(record: &Record) -> bool {
    record.mark_kind() == Some(MarkKind::Liveness)
}

/// Returns the text of a record if it is one of the `notes` of a scenario.
pub(crate) fn scenario_note<'a>(record: &'a Record, notes: &[String]) -> Option<&'a str> {
    let Record::Marked { text } = record else { return None };
    notes.iter().any(|note| is_caption(note, text)).then_some(text)
}

/// Returns whether a text is a caption in some round.
fn is_caption(caption: &str, text: &str) -> bool {
    let Some((before, _)) = caption.split_once("{round}") else { return caption == text };
    let Some(rest) = text.strip_prefix(before) else { return false };
    let round = &rest[..rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len())];
    !round.is_empty() && caption.replace("{round}", round) == text
}
