//! Old names of public items, kept so that existing programs compile. New code uses the current names.

pub use crate::ExtraCheck as Also;
use crate::Step;

#[doc(hidden)]
impl Step {
    #[must_use]
    pub fn is_about_nobody(&self) -> bool {
        self.has_no_target()
    }
}
