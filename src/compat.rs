//! Old names, kept for programs that use them. No other code of this package may use them.

#[doc(hidden)]
pub use crate::{fingerprint as chain, point_of_no_return as inevitable};
#[doc(hidden)]
pub use seaworthy_checker::{cluster_state as mirror, external as foreign};
