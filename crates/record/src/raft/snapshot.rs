//! What records say about a snapshot.

use super::{Hash64, Members};
use serde::{Deserialize, Serialize};
use sim_core::{Digest, Encode};

/// The description of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Hash)]
pub struct SnapshotFacts {
    /// The last index that the snapshot covers.
    pub index: u64,
    /// The term of that entry.
    pub term: u64,
    /// The hash of the log up to that entry.
    pub log: Hash64,
    /// The hash of the state machine.
    pub state: Hash64,
    /// The configuration at that index.
    pub members: Members,
    /// If that configuration is joint: the hash of a command that holds it. Unlike `members`, it includes
    /// whether a leader leaves the configuration by itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub joint_entry: Option<Hash64>,
}

impl Encode for SnapshotFacts {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        digest.pair(self.index, self.term);
        digest.pair(self.log.0, self.state.0);
        self.members.encode(digest);
        if let Some(command) = self.joint_entry {
            digest.word(command.0);
        }
    }
}
