//! What the programs of a run have asked of their kernels, if they run on the real processor.
//!
//! The digest shows that two such runs differ. This shows where and why: the first system call that differs,
//! or the binary that has changed.

mod calls;
mod files;

pub use calls::{CallDifference, CallLog, SystemCall};
pub use files::{LoadedFile, LoadedFiles};
