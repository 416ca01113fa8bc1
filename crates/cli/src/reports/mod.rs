//! What several commands print and write about runs, campaigns and capsules. Must not know commands.

pub(crate) mod campaign;
pub(crate) mod capsules;
pub(crate) mod impact;
pub(crate) mod junit;
pub(crate) mod nearby;
pub(crate) mod output_paths;
pub(crate) mod overview;
pub(crate) mod pages;
pub(crate) mod play;
pub(crate) mod provisional;
pub(crate) mod seeds;
pub(crate) mod strace;
pub(crate) mod suite;
#[cfg(test)]
mod tests;
