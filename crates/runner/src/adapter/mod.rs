//! Connects Raft nodes to the simulator: the only module that knows both.
//!
//! Every process of a run is an [`AnyProcess`]: a Raft node inside our server, a client of its key-value
//! store, or a whole program. Our server gives the node files and a state machine, and decides nothing about
//! Raft.
//!
//! | module | job |
//! |---|---|
//! | `node.rs`, `server.rs` | turn simulator events into events of a node, and its actions into effects |
//! | `store.rs`, `recovered.rs` | the node's files, while it runs and while it is down |
//! | `acknowledgements.rs` | what the peers of a node have acknowledged, for the choice of a successor |
//! | `service.rs`, `model.rs`, `replicas.rs` | the state machine, its independent model, and that of a test |
//! | `client.rs` | a client |
//! | `request.rs`, `running.rs` | what the rest of the runner can tell a process, and ask a node |
//! | `notes.rs`, `facts.rs` | what the records show of a node and of a message |
//! | `catalogue.rs`, `mutations/`, `hooks.rs` | the injected bugs of the server |
//! | `program/` | the interface to a Raft that brings its own server |
//!
//! A new kind of process needs a variant of [`AnyProcess`], and its files and timers in the lists there. A
//! whole program needs neither: its engine implements the traits of `program/` in a crate of its own.

mod acknowledgements;
#[cfg(feature = "mutations")]
mod catalogue;
mod client;
mod facts;
mod hooks;
mod model;
#[cfg(feature = "mutations")]
mod mutations;
mod node;
mod notes;
pub mod program;
mod recovered;
mod replicas;
mod request;
mod running;
mod server;
mod service;
mod store;

pub use acknowledgements::Acknowledgements;
pub use client::{ClientConfig, ClientProcess};
pub(crate) use client::{ClientStatus, scripted_call};
pub(crate) use model::SharedModel;
#[cfg(feature = "mutations")]
pub(crate) use mutations::with_founding_bug;
pub use node::{NodeConfig, NodeProcess, RaftProcess};
pub use notes::{command_hash, members, node_id};
pub use recovered::{RecoveredState, recover_state};
pub(crate) use recovered::{contents, recover_configurations, recover_log};
pub use replicas::{AppliedAt, ClientCommand, Handle, Occasion, Replicas};
pub use request::{Reading, Request};
pub use running::RunningNode;
pub use service::{ServiceOptions, bytes as snapshot_bytes, facts as snapshot_facts};
pub(crate) use service::{machine_in, replayed};
pub use store::{LOG, SNAPSHOT, TAIL, files};

#[cfg(feature = "mutations")]
pub use catalogue::{HostMutation, Mutation, NoSuchMutation};
// The types of the Raft node that other modules need. Only this module imports them from `raft-node`.
pub use raft_node::{
    Change, ChangeRequest, Config, Configuration, Durable, Entry, EntryKind, HardState, LogIndex, NodeId,
    Options as NodeOptions, Payload, Snapshot, Term, Transition,
};

use program::{ForeignConfig, ForeignMessage, ForeignProcess, Segment};
use raft_node::{Entries, Message as Raft};
use seaworthy_kv as kv;
use seaworthy_node::{BuiltinSettings, Envelope, Guest, GuestSettings};
pub use seaworthy_record::record::timers::{APPLY, BATCH, ELECTION, GIVE_UP, HEARTBEAT, THINK, TIMEOUT};
use seaworthy_record::record::{MESSAGE_KINDS, MessageFacts, Note};
use sim_core::tcp::{Event, Header, SocketId};
use sim_core::{DiskError, DiskView, Effects, Label, Process, ProcessId, TimerId, WriteId};
use std::sync::Arc;

/// A message between processes.
#[derive(Clone, Debug)]
pub enum Message {
    /// A Raft message between nodes.
    Raft(raft_node::Message),
    /// A request of a client to a node.
    Asked(Box<kv::Request>),
    /// The answer of a node to a client.
    Answered(Box<Answered>),
    /// A message between nodes of another implementation.
    Guest(Envelope),
    /// A call between programs, or its reply.
    Program(Arc<dyn ForeignMessage>),
    /// A segment of TCP between programs.
    Segment(Arc<Segment>),
}

impl From<raft_node::Message> for Message {
    #[inline(always)]
    fn from(message: raft_node::Message) -> Self {
        Self::Raft(message)
    }
}

impl From<Envelope> for Message {
    fn from(message: Envelope) -> Self {
        Self::Guest(message)
    }
}

/// The answer of a node to a client.
#[derive(Clone, Debug, Hash)]
pub struct Answered {
    /// The request that this answers.
    pub id: kv::RequestId,
    /// The answer.
    pub answer: kv::Answer,
    /// The log index at which the request was applied or read; 0 if it was not.
    pub index: u64,
}

/// The configuration of a process, used at every start.
#[derive(Clone, Debug)]
pub enum ProcessConfig {
    /// A node.
    Node(Box<NodeConfig>),
    /// A client.
    Client(Box<ClientConfig>),
    /// A node of another implementation.
    Guest(Box<(NodeConfig, GuestSettings)>),
    /// A whole program: a node, or a client of a server.
    Program(Arc<dyn ForeignConfig>),
}

/// A process of the simulation. Nodes come first, then clients.
#[derive(Clone, Debug)]
#[expect(
    clippy::large_enum_variant,
    reason = "nearly all are nodes, and a box would cost an indirection for every event"
)]
pub enum AnyProcess {
    /// A node.
    Node(RaftProcess),
    /// A node that refused to start because its disk is corrupt or has failed. It does nothing.
    Refused,
    /// A client.
    Client(Box<ClientProcess>),
    /// A node of another implementation.
    Guest(Box<NodeProcess<Guest>>),
    /// A whole program: a node, or a client of a server.
    Program(Box<dyn ForeignProcess>),
}

impl AnyProcess {
    /// Returns the built-in node, if this is one.
    #[must_use]
    pub const fn node(&self) -> Option<&RaftProcess> {
        match self {
            Self::Node(node) => Some(node),
            Self::Refused | Self::Client(_) | Self::Guest(_) | Self::Program(_) => None,
        }
    }

    /// Returns the node, if this is one of any kind.
    pub(crate) fn running(&self) -> Option<&dyn RunningNode> {
        match self {
            Self::Node(node) => Some(node),
            Self::Guest(node) => Some(&**node),
            Self::Program(program) => program.node(),
            Self::Refused | Self::Client(_) => None,
        }
    }

    /// Returns what the threads of the node do, or `None` if this is no node with threads.
    #[must_use]
    pub fn threads(&self) -> Option<Vec<sim_core::program::Thread>> {
        match self {
            Self::Program(node) => Some(node.threads()),
            Self::Node(_) | Self::Refused | Self::Client(_) | Self::Guest(_) => None,
        }
    }

    /// Returns what gdb can read of the node, if that runs on the real processor.
    #[must_use]
    pub fn traceable(&self) -> Option<&dyn sim_core::program::tracing::Traceable> {
        if let Self::Program(node) = self { node.traceable() } else { None }
    }

    /// Returns what it is doing, if this is a client of any kind.
    #[must_use]
    pub fn client_status(&self) -> Option<ClientStatus> {
        if let Self::Program(program) = self {
            return program.client_status();
        }
        let client = self.client()?.client();
        let has_next = client.has_more_to_do();
        Some(ClientStatus { id: client.id(), is_pending: has_next && client.is_pending(), has_next })
    }

    /// Returns the client, if this is one.
    #[must_use]
    pub const fn client(&self) -> Option<&ClientProcess> {
        match self {
            Self::Client(client) => Some(client),
            Self::Node(_) | Self::Refused | Self::Guest(_) | Self::Program(_) => None,
        }
    }
}

impl Process for AnyProcess {
    type Config = ProcessConfig;
    type Message = Message;
    type Facts = MessageFacts;
    type Note = Note;
    type Request = Request;

    const TIMERS: &'static [&'static str] =
        &["election", "heartbeat", "batch", "apply", "think", "timeout", "give_up"];
    const FILES: &'static [&'static str] = &["log", "tail", "snapshot"];
    const KINDS: &'static [&'static str] = MESSAGE_KINDS;

    #[inline(always)]
    fn label(message: &Message) -> Label {
        facts::label(message)
    }

    #[inline(always)]
    fn facts(message: &Message) -> MessageFacts {
        facts::facts(message)
    }

    #[inline(always)]
    fn position(message: &Message) -> u64 {
        if let Message::Guest(envelope) = message { envelope.position } else { 0 }
    }

    fn carries_data(message: &Message) -> bool {
        matches!(facts::facts(message), MessageFacts::AppendEntries { entries: 1.., .. })
    }

    fn segment(header: Header, tag: Option<&Message>) -> Message {
        Message::Segment(Arc::new(Segment::new(header, tag)))
    }

    #[inline(always)]
    fn is_segment(message: &Message) -> bool {
        matches!(message, Message::Segment(_))
    }

    fn boot(
        _: ProcessId,
        life: u32,
        config: &ProcessConfig,
        disk: &DiskView<'_>,
        fx: &mut Effects<'_, Self>,
    ) -> Self {
        match config {
            ProcessConfig::Node(config) => {
                let settings = |is_repairing| BuiltinSettings { is_repairing, knows_initial_members: true };
                RaftProcess::boot(life, config, settings, false, disk, fx).map_or(Self::Refused, Self::Node)
            }
            ProcessConfig::Guest(guest) => {
                let (config, settings) = &**guest;
                let settings = |is_repairing| GuestSettings { life, is_repairing, ..settings.clone() };
                NodeProcess::boot(life, config, settings, true, disk, fx)
                    .map(Box::new)
                    .map_or(Self::Refused, Self::Guest)
            }
            ProcessConfig::Program(config) => Self::Program(Arc::clone(config).boot(life, disk, fx)),
            ProcessConfig::Client(config) => Self::Client(Box::new(ClientProcess::boot(config, fx))),
        }
    }

    #[inline]
    fn on_message(&mut self, from: ProcessId, mut message: Message, fx: &mut Effects<'_, Self>) {
        // Messages that mean nothing to the receiver are dropped. The frequent ones come first.
        if let Message::Raft(raft) = &mut message {
            if let Self::Node(node) = self {
                node.receive(from, raft, fx);
            }
            // They own no memory by now, and dropping them would need two jump tables.
            if let Raft::AppendEntries { entries: Entries::None, .. } | Raft::AppendEntriesResponse { .. } =
                raft
            {
                core::mem::forget(message);
            }
            return;
        }

        match message {
            Message::Raft(_) | Message::Segment(_) => {}
            Message::Guest(message) => {
                if let Self::Guest(node) = self {
                    node.server.acknowledgements.note(from, message.facts);
                    node.reconnect(fx);
                    node.on_message(from, message, fx);
                }
            }
            Message::Program(packet) => {
                if let Self::Program(node) = self {
                    node.on_message(from, Message::Program(packet), fx);
                }
            }
            Message::Asked(request) => match self {
                Self::Program(node) => node.on_message(from, Message::Asked(request), fx),
                Self::Node(node) => node.on_client(from, *request, fx),
                Self::Guest(node) => node.on_client(from, *request, fx),
                Self::Refused | Self::Client(_) => {}
            },
            Message::Answered(answered) => {
                if let Self::Client(client) = self {
                    client.on_answer(*answered, fx);
                }
            }
        }
    }

    fn on_socket(&mut self, socket: SocketId, event: Event<Message>, fx: &mut Effects<'_, Self>) {
        if let Self::Program(node) = self {
            node.on_socket(socket, &event, fx);
        }
    }

    fn on_timer(&mut self, timer: TimerId, fx: &mut Effects<'_, Self>) {
        match self {
            Self::Node(node) => node.on_timer(timer, fx),
            Self::Guest(node) => {
                node.on_timer(timer, fx);
                node.reconnect(fx);
            }
            Self::Program(node) => node.on_wake(fx),
            Self::Client(client) => client.on_timer(timer, fx),
            Self::Refused => {}
        }
    }

    #[inline]
    fn on_durable(&mut self, write: WriteId, fx: &mut Effects<'_, Self>) {
        if let Self::Node(node) = self {
            node.on_durable(write, fx);
        } else if let Self::Guest(node) = self {
            node.on_durable(write, fx);
        } else if let Self::Program(node) = self {
            node.on_sync(write, Ok(()), fx);
        }
    }

    /// Stops the node: after a failed sync, the state of the data is unknown (PostgreSQL's "fsyncgate", 2018;
    /// etcd stops too). A program decides that itself for its files.
    fn on_write_failed(&mut self, write: WriteId, error: DiskError, fx: &mut Effects<'_, Self>) {
        if let Self::Program(node) = self
            && node.on_sync(write, Err(error), fx)
        {
            return;
        }
        notes::rare(fx, Note::StorageFailed { what: format!("a sync failed: {error}").into() });
        fx.stop();
    }

    fn on_request(&mut self, request: Request, fx: &mut Effects<'_, Self>) {
        match self {
            Self::Node(node) => node.on_request(request, fx),
            Self::Guest(node) => node.on_request(request, fx),
            Self::Program(node) => node.on_request(request, fx),
            Self::Client(client) => client.on_request(&request, fx),
            Self::Refused => {}
        }
    }
}
