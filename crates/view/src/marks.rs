//! Recognizes the marks that the steps of a scenario leave in the records.

use seaworthy_checker::record::Record;

/// How the marks of the liveness check start.
pub(crate) const END: &str = "end: ";

/// How the mark of a passed liveness check starts.
pub(crate) const LIVE: &str = "live: ";

/// Returns whether a record is a mark of the liveness check. The first one begins it.
pub(crate) fn begins_check(record: &Record) -> bool {
    matches!(record, Record::Marked { text } if text.starts_with(END))
}

/// Returns whether a step has only waited for something or checked it.
pub(crate) fn is_check(step: &str) -> bool {
    ["waited until ", "checked that ", "check for "].iter().any(|words| step.starts_with(words))
}

/// Returns whether a mark reports a fault that Raft need not survive, or a waived property that broke.
pub(crate) fn is_waiver(text: &str) -> bool {
    text.starts_with("outside the fault model: ") || text.starts_with("waived: ")
}

/// Returns whether a step restarts nodes with other options or another version, which only its caption shows.
pub(crate) fn is_restart_with(step: &str) -> bool {
    step.starts_with("restart ") && step.contains(" with ")
}

/// Returns whether the effects of a step already describe it, or whether it only holds messages or timers.
pub fn needs_no_caption(step: &str) -> bool {
    let starts = ["deliver ", "tick ", "hold timers ", "hold the link", "hold pending "];
    // Traces of earlier versions have arrows for links.
    starts.iter().any(|words| step.starts_with(words)) || step.starts_with("hold ") && step.contains('→')
}

/// Returns whether a text is a caption in some round.
pub(crate) fn is_caption(caption: &str, text: &str) -> bool {
    let Some((before, _)) = caption.split_once("{round}") else { return caption == text };
    let Some(rest) = text.strip_prefix(before) else { return false };
    let round = &rest[..rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len())];
    !round.is_empty() && caption.replace("{round}", round) == text
}
