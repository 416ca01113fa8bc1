//! Names that released versions offered, and that no product code uses.

use crate::Kernel;

impl Kernel {
    #[doc(hidden)]
    #[must_use]
    pub const fn can_copy(&self) -> bool {
        true
    }
}
