//! Old names, kept for programs that use them. No other code of this crate may use them.

use crate::{Narrator, Records};
use seaworthy_checker::record::Record;
use seaworthy_checker::violation::Violation;
use sim_core::Stamp;

pub use crate::{
    Narrator as Teller, PointOfNoReturn as Inevitable, narrative as story, needs_no_caption as tells_itself,
};

/// The names that `diff` re-exports.
pub(crate) mod in_diff {
    pub use crate::diff::{Described as Told, SHOWN as TOLD, SHOWN_MAX as TOLD_MAX};
}

#[doc(hidden)]
impl Records<'_> {
    #[must_use]
    pub fn story(self, violation: Option<&Violation>) -> String {
        self.narrative(violation)
    }
}

#[doc(hidden)]
impl Narrator {
    pub fn tell(&self, lines: &[(Stamp, Record)]) -> Vec<String> {
        self.describe(lines)
    }
}
