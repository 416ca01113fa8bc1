//! Connects any Raft implementation to the Seaworthy simulator.
//!
//! A [`Node`] is the Raft state machine of one server. [`Event`]s go in, and it acts through a [`Host`]. The
//! simulator is the rest of the server: the network, timers, a write-ahead log on a disk that fails, a
//! key-value store and its clients.
//!
//! This node elects itself in a cluster of one. `docs/your-raft.md` builds a complete Raft in the same way.
//!
//! ```
//! use seaworthy_node::*;
//!
//! struct Solo {
//!     id: NodeId,
//!     term: Term,
//!     leads: bool,
//! }
//!
//! impl Node for Solo {
//!     type Message = std::convert::Infallible;
//!     type Settings = ();
//!
//!     fn start((): &(), start: &Start, host: &mut impl Host<Self::Message>) -> Self {
//!         let term = start.durable.hard.term.next();
//!         host.persist(&Write { hard: Some(HardState { term, vote: Some(start.id) }), ..Write::default() });
//!         host.report(&Report::Role { role: Role::Candidate, term });
//!         Self { id: start.id, term, leads: false }
//!     }
//!
//!     fn handle(&mut self, event: Event<Self::Message>, host: &mut impl Host<Self::Message>) {
//!         // A vote counts once it is durable.
//!         if let Event::Durable(_) = event {
//!             self.leads = true;
//!             host.report(&Report::Role { role: Role::Leader, term: self.term });
//!         }
//!     }
//!
//!     fn leader(&self) -> Option<NodeId> {
//!         self.leads.then_some(self.id)
//!     }
//!
//!     fn describe(message: &Self::Message) -> MessageFacts {
//!         match *message {}
//!     }
//! }
//!
//! // Pass it to `seaworthy::main` for the command line, or register it for scenarios that name it.
//! register(Implementation::new::<Solo>(Declaration::new("solo", "1.0"), ()));
//! assert_eq!(find("solo").unwrap().declaration().label(), "solo@1.0");
//! ```
//!
//! | type | use |
//! |---|---|
//! | [`Node`] | the trait that you implement, and its rules |
//! | [`Start`], [`Event`] | what goes in |
//! | [`Host`] | what a node can do |
//! | [`Declaration`] | name, version, a node's [`Feature`]s, its [`Convention`]s, and its [`Difference`]s from the Raft paper |
//! | [`Implementation`] | a node type with its declaration, ready to run |
//! | [`ensure`], [`Deadlines`] | what must hold after a call of your library |
//! | [`Tampering`] | bugs to inject around your node, to see that the search finds them |
//! | [`Actions`] | a host that only records, for unit tests and for async code |
//!
//! # Source files
//!
//! | path in `src/` | contents |
//! |---|---|
//! | `node.rs`, `event.rs`, `host/` | the trait, what goes into a node, and what it can do |
//! | `declaration/`, `abilities.rs` | what a node offers, and how it is run |
//! | `implementation/`, `registry.rs` | a node with its types hidden; the nodes of this program, by name |
//! | `postconditions.rs` | what an adapter demands of its library |
//! | `server.rs`, `operations/` | what a server offers; the table of its client's operations |
//! | `field_names.rs` | the usual names of the fields of Raft's messages |
//! | `roles.rs` | the roles of a server's nodes |
//! | `builtin/` | our own node behind the trait |
//! | `guest/` | validates and completes the actions of other nodes, and adapts to their `conventions/` |
//! | `watchdog/` | ends a node that does not return from an event |
//! | `tampering.rs`, `transcript.rs` | bugs around any node; what a node got and answered |
//!
//! A new feature or convention needs its row in `declaration/mod.rs` and in `docs/node-protocol.md`, and its
//! constant in `go/node/`. A feature takes effect in the runner's `fit/` or in an oracle, and has a step in
//! `node_check/steps/declared.rs` of `seaworthy-cli`. A convention takes effect in `guest/conventions/`.

mod abilities;
mod builtin;
mod declaration;
mod event;
#[doc(hidden)]
pub mod field_names;
mod guest;
mod host;
mod implementation;
mod node;
pub mod operations;
mod postconditions;
mod registry;
mod roles;
mod server;
mod tampering;
pub mod transcript;
pub mod watchdog;

pub use declaration::{BUILTIN, Convention, Declaration, Feature, Program, Recognition, Setting};
pub use event::{Event, Start, Ticks};
pub use host::{Action, Actions, Host};
pub use implementation::{FileStore, Implementation, STORED_COPIES, STORED_LIST_MAX};
pub use node::Node;
pub use operations::ClientOperation;
pub use postconditions::{Deadlines, ensure};
pub use registry::{find, register, registered};
pub use roles::NodeRole;
pub use server::FaultTolerance;
pub use server::{IdleChoice, ServerOffer};
pub use tampering::Tampering;

pub use raft_node::{
    BadChange, BadConfiguration, Change, ChangeRequest, Configuration, Durable, Entries, Entry, EntryKind,
    Event as Report, HardState, LocalTime, LogIndex, LogWrite, NodeId, Options, Payload, PersistId, ReadId,
    ReadMode, Refusal, RoleKind as Role, Snapshot, SnapshotMeta, Term, TimeoutRange, Timer, Transition,
    Write,
};
pub use seaworthy_record::raft::Difference;
pub use seaworthy_record::record::MessageFacts;

// For the runner.
pub use abilities::{Abilities, Storage};
pub use builtin::{Builtin, BuiltinSettings};
pub use guest::{Guest, GuestSettings};
pub use implementation::Envelope;
