//! What earlier versions offered. Only the programs of users need it: nothing in this repository may use it.

use crate::Loss;

#[doc(hidden)]
impl Loss {
    /// Reads the sentence of a violation. [`Loss::of`] does not depend on its wording.
    #[must_use]
    pub fn in_violation(what: &str) -> Option<Self> {
        let (_, rest) = what.split_once("panicked: the program ")?;
        Some(if rest.starts_with("did not answer within") { Self::Hang } else { Self::Other })
    }
}
