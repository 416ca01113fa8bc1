//! The tasks, except those of the examples. `plan.rs` gives them their names.

pub(crate) mod book;
pub(crate) mod campaign;
pub(crate) mod changed;
pub(crate) mod dist;
pub(crate) mod first_build;
mod first_use;
pub(crate) mod go;
pub(crate) mod install;
mod licenses;
pub(crate) mod lints;
mod longest_tests;
pub(crate) mod mutants;
pub(crate) mod native;
pub(crate) mod one_build;
pub(crate) mod package;
pub(crate) mod pages;
pub(crate) mod playground;
pub(crate) mod scenarios;
pub(crate) mod scorecard;
pub(crate) mod search;
pub(crate) mod slurm;
pub(crate) mod systems;
pub(crate) mod templates;
pub(crate) mod tests;
