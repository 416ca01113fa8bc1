//! The requests between nodes and clients. That for a snapshot comes with its bytes.

pub(crate) use seaworthy_library::parts::wire::{Failure, Json, Peer, Reply, decode, encode};

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The time limit of a call between nodes.
pub(crate) const CALL_LIMIT: Duration = Duration::from_secs(4);

#[derive(Serialize, Deserialize)]
pub(crate) enum Request {
    AppendEntries(Json),
    Vote(Json),
    /// Contains the sender's vote and the snapshot's metadata.
    InstallSnapshot(Json),

    Write(Json),
    Query(Json),
    Ping,
    /// Asks how many entries the node has applied.
    Progress,
    BuildSnapshot,
    /// Commits a new membership entry with the same voters.
    Reconfigure,
    /// Each contains the number of a node.
    Join(usize),
    Remove(usize),
}
