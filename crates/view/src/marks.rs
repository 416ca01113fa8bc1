//! Recognizes the marks that the steps of a scenario leave in the records.

/// How the marks of the liveness check start.
pub(crate) const END: &str = "end: ";

/// Returns whether a text is a caption in some round.
pub(crate) fn is_caption(caption: &str, text: &str) -> bool {
    let Some((before, _)) = caption.split_once("{round}") else { return caption == text };
    let Some(rest) = text.strip_prefix(before) else { return false };
    let round = &rest[..rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len())];
    !round.is_empty() && caption.replace("{round}", round) == text
}
