//! What commands do with a failure before they report it: replays, capsules, shrinking and further searches.
//!
//! Prints only progress and notices, to standard error. Must not know the formats of reports.

pub(crate) mod idle;
pub(crate) mod impact;
pub(crate) mod kind;
pub(crate) mod nearby;
pub(crate) mod provisional;
pub(crate) mod saving;
pub(crate) mod seeds;
pub(crate) mod shrinking;
