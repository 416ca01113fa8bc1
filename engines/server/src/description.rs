//! What the client of a server says about itself.

use seaworthy_node::ClientOperation;

/// What the client of a server offers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientDescription {
    /// Its operations.
    pub operations: Vec<ClientOperation>,
    /// The names of its administrative operations, besides those that change the members.
    pub administration: Vec<String>,
    /// The names of its invariants.
    pub invariants: Vec<String>,
    /// The names of the settings that it reads.
    pub settings: Vec<String>,
    /// Whether it can add a node to the cluster.
    pub can_join: bool,
    /// Whether it can remove a node from the cluster.
    pub can_remove: bool,
    /// Whether a read may return an old state.
    pub has_stale_reads: bool,
    /// Whether every position or revision has an entry.
    pub is_consecutive: bool,
    /// Whether a watch of the log may repeat and reorder entries, or a queue may repeat a removed message.
    pub redelivers: bool,
    /// Whether a queue first delivers its messages in the order of their enqueues.
    pub is_ordered: bool,
    /// Whether an acknowledgement also removes all earlier messages of a queue.
    pub is_cumulative: bool,
    /// Whether a new lease on a key detaches that key from its earlier lease.
    pub detaches: bool,
    /// Whether the server executes a write only once if it gets it again with the same identifier.
    pub deduplicates: bool,
    /// The most bytes in a value. 0 if it takes only short ones.
    pub value_max: u64,
}
