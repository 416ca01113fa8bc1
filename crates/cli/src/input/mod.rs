//! Finds and reads what the arguments name: scenarios, capsules, seeds, traces and results.
//!
//! Must not know reports or commands.

pub(crate) mod embedded;
pub(crate) mod file_kind;
pub(crate) mod files;
pub(crate) mod results;
pub(crate) mod subject;
pub(crate) mod text_file;
pub(crate) mod trace;
