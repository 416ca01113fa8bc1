//! The names that earlier versions used. Each module re-exports its part, hidden from the documentation.
//!
//! Only the programs of users need them: nothing in this repository may use one.

use crate::violation::death::{Tense, death_phrase};

/// Finds the kind of a death from its message. `death_phrase` takes the kind.
#[must_use]
pub fn death(message: &str, tense: Tense) -> String {
    death_phrase(None, message, tense)
}
