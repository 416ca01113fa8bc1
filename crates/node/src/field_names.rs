//! The usual names of the fields of Raft's messages, as [`plain`] writes them.
//!
//! The Go engine and the adapters on tokio recognise messages by this one table.

/// The sender's term.
pub const TERM: &[&str] = &["term", "currentterm", "curterm", "leaderterm", "candidateterm", "followerterm"];
/// The index of the entry before those of an AppendEntries.
pub const PREVIOUS_INDEX: &[&str] =
    &["prevlogindex", "prelogindex", "prevlogidx", "previndex", "prevlogentry"];
/// The term of that entry.
pub const PREVIOUS_TERM: &[&str] = &["prevlogterm", "prelogterm", "prevterm"];
/// The entries.
pub const ENTRIES: &[&str] = &["entries", "logentries", "logs", "log"];
/// The term in an entry.
pub const ENTRY_TERM: &[&str] = &["term", "logterm", "entryterm", "commandterm"];
/// The index in an entry.
pub const ENTRY_INDEX: &[&str] = &["index", "logindex", "commandindex", "cmdindex", "applyindex"];
/// The leader's commit index.
pub const LEADER_COMMIT: &[&str] = &["leadercommit", "leadercommitindex", "leadercommitidx"];
/// The commit index of any node.
pub const COMMIT: &[&str] = &["commitindex", "committedindex", "commit"];
/// The index of a candidate's last entry.
pub const LAST_INDEX: &[&str] = &["lastlogindex", "lastlogidx", "lastindex", "candidatelastlogindex"];
/// The term of that entry.
pub const LAST_TERM: &[&str] = &["lastlogterm", "lastterm", "candidatelastlogterm"];
/// The last index that a snapshot covers.
pub const SNAPSHOT_INDEX: &[&str] = &[
    "lastincludedindex",
    "lastincludeindex",
    "lastincludedlogindex",
    "snapshotindex",
    "lastlogindex",
    "lastindex",
    "index",
];
/// Whether a vote is granted.
pub const GRANTED: &[&str] = &["votegranted", "granted", "votegrant", "grant", "voted", "isgranted"];
/// Whether a request has succeeded.
pub const SUCCESS: &[&str] = &["success", "succeeded", "accepted", "issuccess"];
/// Where a follower wants its leader to go on.
pub const CONFLICT: &[&str] = &["conflictindex", "xindex", "nextindex"];
/// Whether a vote is a pre-vote.
pub const PRE_VOTE: &[&str] = &["prevote", "isprevote"];
/// Whether the leader has asked the candidate to campaign.
pub const TRANSFER: &[&str] = &["leadershiptransfer", "transfer"];
/// Fields that cannot make a request for a vote mean something else.
pub const HARMLESS: &[&str] = &[
    "candidateid",
    "candidateindex",
    "candidate",
    "id",
    "nodeid",
    "serverid",
    "from",
    "to",
    "me",
    "sender",
    "addr",
    "protocolversion",
];

/// Returns a name in lower case and without underscores.
#[must_use]
pub fn plain(name: &str) -> String {
    name.replace('_', "").to_lowercase()
}
