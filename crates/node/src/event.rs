//! What goes into a node: its start, and the events after it.

use crate::{
    ChangeRequest, Configuration, Durable, LogIndex, NodeId, Options, Payload, PersistId, ReadId, ReadMode,
    TimeoutRange, Timer,
};
#[cfg(doc)]
use crate::{Convention, Feature, Host, Write};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Everything that a node knows when it starts.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Start {
    /// The id of this node. Nodes are numbered from 0, except with [`Convention::IdsFromOne`].
    pub id: NodeId,
    /// The configuration that the cluster was founded with, before the first log entry. A node that joins
    /// later is not in it. The snapshot and the log may hold later ones.
    pub configuration: Configuration,
    /// The options of the scenario. Each [`Feature`] names those that belong to it.
    pub options: Options,
    /// The value of each [setting of the node's own](crate::Declaration::with_setting).
    pub settings: BTreeMap<String, String>,
    /// The term, vote, snapshot and log on the disk.
    pub durable: Durable,
    /// The bytes of [`Host::set_metadata`] on the disk; empty if there are none.
    pub metadata: Vec<u8>,
    /// The bytes of [`Host::set_entry_fields`] for the entries of the log that have some.
    pub entry_fields: BTreeMap<LogIndex, Payload>,
    /// A seed for the node's own randomness. It differs for each node and each start.
    pub seed: u64,
}

impl Start {
    /// Returns the first start of a node, with an empty disk.
    #[must_use]
    pub fn new(id: NodeId, configuration: Configuration, options: Options) -> Self {
        let (settings, durable, metadata, entry_fields) = Default::default();
        Self { id, configuration, options, settings, durable, metadata, entry_fields, seed: 0 }
    }

    /// Returns the timeouts for a node with [`Convention::Ticks`].
    #[must_use]
    pub fn ticks(&self) -> Ticks {
        let tick_ns = self.options.heartbeat_ns.max(1);
        Ticks { tick_ns, heartbeat: 1, election: (self.options.election_timeout_ns.0 / tick_ns).max(2) }
    }

    /// Returns the range for [`Timer::Election`].
    #[must_use]
    pub const fn election_timeout(&self) -> TimeoutRange {
        let (min_ns, max_ns) = self.options.election_timeout_ns;
        TimeoutRange { min_ns, max_ns }
    }

    /// Returns the range for [`Timer::Heartbeat`]. It has one value.
    #[must_use]
    pub const fn heartbeat(&self) -> TimeoutRange {
        TimeoutRange { min_ns: self.options.heartbeat_ns, max_ns: self.options.heartbeat_ns }
    }
}

/// The timeouts of a node that counts ticks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Ticks {
    /// The time that one tick stands for, in nanoseconds.
    pub tick_ns: u64,
    /// The ticks between two heartbeats.
    pub heartbeat: u64,
    /// The shortest election timeout. The node may use up to four times as many ticks, and best uses at least
    /// one more.
    pub election: u64,
}

/// Something that happens to a node. An event that names a [`Feature`] or a [`Convention`] comes only if the
/// node declares it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Event<M> {
    /// A message arrived.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: M,
    },
    /// A timer fired, and is no longer set. A scenario may fire it early.
    Timer(Timer),
    /// A write is durable. Comes once for each write, in order.
    Durable(PersistId),
    /// A client proposes a command. Answer with [`Host::accept`], [`Host::refuse`] or [`Host::forward`].
    Propose(Payload),
    /// An operator asks the node to start an election now. The node may be a leader, or not a voter.
    Campaign,
    /// The state machine has applied everything up to this index. That may be long after [`Host::apply`].
    Applied(LogIndex),
    /// A client reads ([`Feature::Reads`]). Answer, now or later, with [`Host::serve_read`] or
    /// [`Host::refuse_read`].
    Read {
        /// The id for the answer. This node never gets it again, but other nodes may.
        id: ReadId,
        /// What the answer may rely on.
        mode: ReadMode,
    },
    /// An operator asks to transfer the leadership ([`Feature::Transfer`]). Answer only to
    /// [refuse](Host::refuse).
    Transfer {
        /// The new leader.
        to: NodeId,
    },
    /// The leader is about to be shut down, and should choose a successor ([`Feature::HandOver`]). Answer
    /// only to [refuse](Host::refuse).
    HandOver {
        /// The nodes that may become the leader.
        among: Vec<NodeId>,
    },
    /// An operator changes the configuration ([`Feature::ConfigurationChanges`]). Answer with
    /// [`Host::accept`] or [`Host::refuse`]. [`Configuration::changed`] computes the result.
    Change(ChangeRequest),
    /// The state machine took a snapshot ([`Feature::Snapshots`]). Persist it with [`Write::snapshot`], then
    /// compact the log except for the last [`Options::snapshot_keep`] entries that it covers.
    SnapshotTaken {
        /// The last applied index.
        index: LogIndex,
        /// The state machine.
        data: Arc<[u8]>,
    },
    /// An operator asks to drop the entries that the latest snapshot covers ([`Feature::Snapshots`]).
    Compact {
        /// How many of these entries to keep.
        keep: u64,
    },
    /// An operator asks the leader to send its snapshot ([`Feature::SendSnapshot`]). Answer only to
    /// [refuse](Host::refuse).
    SendSnapshot {
        /// The receiver.
        to: NodeId,
    },
    /// An operator asks a follower to forget its leader ([`Feature::ForgetLeader`]).
    ForgetLeader,
    /// The transport could not reach a node ([`Feature::ReportUnreachable`]).
    Unreachable(NodeId),
    /// One tick has passed ([`Convention::Ticks`]).
    Tick,
    /// The connection to a node broke, and there is a new one ([`Convention::OrderedTransport`]): messages in
    /// either direction were lost, or that node has restarted. The sender of a lost message gets this at its
    /// next timer or message once the link works, and the receiver right before the next message.
    Reconnected(NodeId),
    /// The application calls the [operation](crate::Declaration::with_operations) of this name. It has no
    /// answer.
    Administer(Box<str>),
}

impl<M> Event<M> {
    /// Converts the message, if the event has one.
    pub fn map<N>(self, convert: impl FnOnce(M) -> N) -> Event<N> {
        match self {
            Self::Message { from, message } => Event::Message { from, message: convert(message) },
            Self::Timer(timer) => Event::Timer(timer),
            Self::Durable(id) => Event::Durable(id),
            Self::Propose(command) => Event::Propose(command),
            Self::Campaign => Event::Campaign,
            Self::Applied(index) => Event::Applied(index),
            Self::Read { id, mode } => Event::Read { id, mode },
            Self::Transfer { to } => Event::Transfer { to },
            Self::HandOver { among } => Event::HandOver { among },
            Self::Change(request) => Event::Change(request),
            Self::SnapshotTaken { index, data } => Event::SnapshotTaken { index, data },
            Self::Compact { keep } => Event::Compact { keep },
            Self::SendSnapshot { to } => Event::SendSnapshot { to },
            Self::ForgetLeader => Event::ForgetLeader,
            Self::Unreachable(node) => Event::Unreachable(node),
            Self::Administer(name) => Event::Administer(name),
            Self::Tick => Event::Tick,
            Self::Reconnected(node) => Event::Reconnected(node),
        }
    }
}
