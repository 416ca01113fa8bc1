//! The cause in Restate 1.7.2, from the place of its panic.

use crate::tasks::native::known_bugs::run::{Run, Violation};

/// 5110: the search for the tail has found local tails below a global tail that it already knows.
pub(crate) fn tail_search_panics(_: &Run, violation: &Violation) -> bool {
    violation.facts["location"].as_str().is_some_and(|location| location.starts_with("find_tail.rs"))
}
