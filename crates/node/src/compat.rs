//! Old public items, kept so that existing programs compile. New code uses the current ones.

use crate::{Declaration, Program};

#[doc(hidden)]
impl Declaration {
    /// Use [`Declaration::abilities`], or the method for the field that you need.
    #[must_use]
    pub const fn program(&self) -> Option<&Program> {
        self.program.as_ref()
    }
}
