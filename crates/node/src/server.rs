//! The declaration of a server, a node that is observed only through its clients.

use crate::operations::{ClientOperation, Group};
use crate::roles::NodeRole;
use core::fmt;

/// The clusters that a server forms, and what its client can do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerOffer {
    /// The numbers of voters that the search uses. The first is the default.
    pub sizes: Vec<u16>,
    /// The roles of its nodes, in the order of the server configuration. Without any, all nodes are equal.
    pub roles: Vec<NodeRole>,
    /// The operations of its client.
    pub operations: Vec<ClientOperation>,
    /// The names that the step `administer` takes, in order.
    pub administration: Vec<String>,
    /// Whether a node starts in another way once it has run on its disk, such as without a flag that founds
    /// the cluster.
    pub restarts_differently: bool,
    /// Whether the server executes a write only once if it gets it again with the same identifier.
    pub deduplicates: bool,
    /// The most bytes in a value. 0 if the client takes only short ones.
    pub value_max: u32,
    /// The settings and bugs that change nothing in a cluster of any of the `sizes`.
    pub idle_choices: Vec<IdleChoice>,
    /// Whether its nodes print their Raft events, and so their roles.
    pub prints_events: bool,
    /// How many voters it can lose and still serve.
    pub fault_tolerance: FaultTolerance,
    /// Whether its engine can stall a thread before a file operation at a site.
    pub stalls_at_sites: bool,
}

/// How many voters a server can lose and still serve: the key `fault_tolerance` of its configuration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum FaultTolerance {
    /// The configuration does not say. The cluster must then survive the loss of any minority.
    #[default]
    Undeclared,
    /// At most this many voters, and never more than a minority.
    Voters(u16),
    /// Any minority of the voters, as Raft promises.
    Minority,
}

impl FaultTolerance {
    /// Returns how many of this many voters the cluster must be able to lose.
    #[must_use]
    pub fn of(self, voters: usize) -> usize {
        let minority = voters.saturating_sub(1) / 2;
        match self {
            Self::Voters(count) => minority.min(count.into()),
            Self::Undeclared | Self::Minority => minority,
        }
    }
}

/// A setting or a bug that does not change how any node of a server starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IdleChoice {
    /// No template reads a setting.
    UnusedSetting {
        /// Its name.
        name: String,
    },
    /// Two values of a setting give the same result.
    EqualValues {
        /// Its name.
        name: String,
        /// The values.
        values: [String; 2],
    },
    /// The result is the same with and without an injected bug.
    Bug {
        /// Its name.
        name: String,
    },
}

impl fmt::Display for IdleChoice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SAME: &str = "each node gets the same arguments, environment and files";
        match self {
            Self::UnusedSetting { name } => {
                write!(f, "the setting `{name}` changes nothing: no template reads it")
            }
            Self::EqualValues { name, values: [one, other] } => {
                write!(f, "the setting `{name}` changes nothing between `{one}` and `{other}`: {SAME}")
            }
            Self::Bug { name } => write!(f, "the bug `{name}` changes nothing: {SAME} without it"),
        }
    }
}

impl ServerOffer {
    /// The administrative operation that adds a node to the cluster.
    pub const JOIN: &str = "join";

    /// The administrative operation that removes a node from the cluster.
    pub const REMOVE: &str = "remove";

    /// The operations that change the members, in the order in which they replace a node.
    pub const MEMBERSHIP: [&str; 2] = [Self::REMOVE, Self::JOIN];

    /// The key by which a `call` step names a queue.
    pub const QUEUE: &str = "queue";

    /// Returns whether a step can name the leader, from events or by asking the client.
    #[must_use]
    pub fn names_leader(&self) -> bool {
        self.prints_events || self.offers(ClientOperation::Leader)
    }

    /// Returns whether the client has an operation.
    #[must_use]
    pub fn offers(&self, operation: ClientOperation) -> bool {
        self.operations.contains(&operation)
    }

    /// Returns the role with this name.
    #[must_use]
    pub fn role(&self, name: &str) -> Option<&NodeRole> {
        self.roles.iter().find(|role| role.name == name)
    }

    /// Returns whether each voter counts as a replica of all that clients write. Voters that serve no clients
    /// may hold only metadata, and those of a second role may be witnesses.
    #[must_use]
    pub fn voters_hold_all_data(&self) -> bool {
        let mut voting = self.roles.iter().filter(|role| role.votes);
        voting.next().is_none_or(|role| role.serves_clients) && voting.next().is_none()
    }

    /// Returns whether the client has an administrative operation.
    #[must_use]
    pub fn administers(&self, name: &str) -> bool {
        self.administration.iter().any(|own| own == name)
    }

    /// Returns whether the client has keys, a log or a queue. Otherwise it has only commands of its own.
    #[must_use]
    pub fn stores_values(&self) -> bool {
        self.is_log() || self.is_queue() || self.offers(ClientOperation::Put)
    }

    /// Returns whether the server is a log.
    #[must_use]
    pub fn is_log(&self) -> bool {
        self.offers(ClientOperation::Append) || self.offers(ClientOperation::Publish)
    }

    /// Returns whether the server is a queue.
    #[must_use]
    pub fn is_queue(&self) -> bool {
        self.offers(ClientOperation::Enqueue)
    }

    /// Returns the operations that the client lacks, and that would test more of such a server.
    #[must_use]
    pub fn missing_operations(&self) -> Vec<ClientOperation> {
        ClientOperation::ALL.into_iter().filter(|it| !self.offers(*it) && self.would_gain(*it)).collect()
    }

    fn would_gain(&self, operation: ClientOperation) -> bool {
        let row = operation.row();
        let fits = match (row.requires, row.group) {
            // A report suggests `Lease` first, and `Renew` only once the client has that.
            (Some(needed), _) if needed.row().is_suggested => self.offers(needed),
            (_, Group::Keys) => self.offers(ClientOperation::Put),
            (_, Group::Log) => self.is_log(),
            (_, Group::Queue) => self.is_queue(),
            (_, Group::Watches) => self.stores_values() && !self.is_queue(),
            (_, Group::Model) => self.offers(ClientOperation::Execute),
            (_, Group::Cluster) => true,
        };
        row.is_suggested && fits
    }
}
