//! Translates the old spellings of stored scenarios. The rest of the code knows only the documented ones.
//!
//! | old spelling | today | translated by |
//! |---|---|---|
//! | `of`, `among`, `at` or `node`, for the nodes of a step or predicate | `nodes` | a `serde(alias)` |
//! | `during`, in `always` | `for` | a `serde(alias)` |
//! | `later_term_not_told` | `higher_term_not_sent` | [`bug_name`] |
//! | `vouches_before_mended` | `acks_before_repair` | [`bug_name`] |
//!
//! The schema accepts an old key through the keyword `also` next to its alias. `seaworthy-record` translates
//! the old keys in stored signatures.
//!
//! In `tests/promises/stored/scenarios`, `old_keys.json` has each key, and `renamed_bug_*.json` each bug.

/// Returns today's name of an injected bug. Any other text stays as it is.
#[must_use]
pub fn bug_name(stored: &str) -> &str {
    match stored {
        "later_term_not_told" => "higher_term_not_sent",
        "vouches_before_mended" => "acks_before_repair",
        name => name,
    }
}

/// Returns the old keys that a file may have instead of `key`, so that an error can point at them.
pub(crate) fn old_keys(key: &str) -> &'static [&'static str] {
    match key {
        "nodes" => &["of", "among", "at", "node"],
        "for" => &["during"],
        _ => &[],
    }
}
