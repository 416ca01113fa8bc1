//! Formats runs, capsules and conclusions. Must not know commands, and neither decides a verdict nor saves or
//! shrinks a failure.

pub(crate) mod campaign;
pub(crate) mod capsules;
pub(crate) mod impact;
pub(crate) mod junit;
pub(crate) mod output_paths;
pub(crate) mod pages;
pub(crate) mod play;
pub(crate) mod runaway;
pub(crate) mod seeds;
pub(crate) mod strace;
pub(crate) mod suite;
#[cfg(test)]
mod tests;
pub(crate) mod warnings;
