//! The values of Raft that both records and violations hold.
//!
//! Must not know either of them.

mod differences;
mod disk;
mod event_kind;
mod hash;
mod limits;
mod log;
mod members;
mod protocol;
mod role;
mod service;
mod snapshot;

pub use differences::{Difference, Differences};
pub use disk::DiskState;
pub use event_kind::EventKind;
pub use hash::Hash64;
pub use limits::{MessageLimits, SendLimits};
pub use log::{LogCell, LogState};
pub use members::Members;
pub use protocol::{Protocol, Shown, WithoutQuorum};
pub use role::Role;
pub use service::{Effect, ReadKind, Refusal, Stream};
pub use snapshot::SnapshotFacts;
