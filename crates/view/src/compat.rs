//! Old names, kept for programs that use them. No other code of this crate may use them.

use crate::{Narrator, Records};
use seaworthy_checker::record::Record;
use seaworthy_checker::violation::Violation;
use sim_core::Stamp;
use sim_core::record::MarkKind;

pub use crate::{Narrator as Teller, PointOfNoReturn as Inevitable, narrative as story};
pub use needs_no_caption as tells_itself;

/// Returns whether a caption of an old trace is that of a step for which [`MarkKind::is_bookkeeping`] holds.
pub fn needs_no_caption(step: &str) -> bool {
    sim_core::old_marks::kind_of(step).is_some_and(MarkKind::is_bookkeeping)
}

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
