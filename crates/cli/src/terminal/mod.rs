//! The terminal: both output streams, progress and signals. Must not know nodes or input files.

pub(crate) mod annotation;
pub(crate) mod interrupt;
pub(crate) mod output;
pub(crate) mod progress;
mod wrap;
