//! Raft as a pure state machine: no clock, no randomness, no I/O.
//!
//! [`RaftNode`] implements the rules of Raft. Your program, the *host*, provides the network, the disk, the
//! timers and the replicated state machine. The same node therefore runs in a server and in a deterministic
//! simulator.
//!
//! Besides elections and log replication there are configuration changes with learners and joint consensus,
//! snapshots, linearizable reads with and without leases, pre-vote, quorum checks, leadership transfer,
//! batching and flow control. All of them are off, or set to plain values, in [`Options::default`].
//!
//! # Example
//!
//! Three nodes elect a leader and commit a command. The host is a loop.
//!
//! ```
//! use raft_node::{
//!     Config, Configuration, Durable, Input, LocalTime, NodeId, Options, Output, Outputs, Payload, RaftNode,
//!     RoleKind, Timer,
//! };
//!
//! let voters: Vec<NodeId> = (0..3).map(NodeId).collect();
//! let mut disks = vec![Durable::default(); 3];
//! let mut nodes: Vec<RaftNode> = Vec::new();
//! // Nothing in this example depends on the clock.
//! let now = LocalTime(0);
//! for (id, disk) in voters.iter().zip(&disks) {
//!     let membership = Configuration::of_voters(&voters).unwrap();
//!     let config = Config { id: *id, membership, options: Options::default() };
//!     nodes.push(RaftNode::start(config, disk, now, &mut Outputs::new()));
//! }
//!
//! let mut applied = Vec::new();
//! let mut inbox = vec![(0, Input::TimerFired(Timer::Election))];
//! let mut proposed = false;
//! loop {
//!     while let Some((node, input)) = inbox.pop() {
//!         let mut out = Outputs::new();
//!         nodes[node].step(now, input, &mut out);
//!         for output in out {
//!             match output {
//!                 Output::Send { to, message } => {
//!                     let from = NodeId(u16::try_from(node).unwrap());
//!                     inbox.insert(0, (usize::from(to.0), Input::Message { from, message }));
//!                 }
//!                 Output::Persist { id, write } => {
//!                     disks[node].apply(write);
//!                     inbox.insert(0, (node, Input::Persisted(id)));
//!                 }
//!                 Output::Apply { entry, .. } => applied.push((node, entry.payload().to_vec())),
//!                 Output::SetTimer { .. } | Output::RearmTimer(_) | Output::CancelTimer(_) => {}
//!                 Output::Accepted { .. } | Output::Refused { .. } | Output::Forwarded { .. } => {}
//!                 Output::ReadReady { .. } | Output::ReadRefused { .. } => {}
//!                 Output::Install { .. } | Output::Event(_) => {}
//!             }
//!         }
//!     }
//!     assert_eq!(nodes[0].view().role, RoleKind::Leader);
//!     if applied.len() == 3 {
//!         break;
//!     }
//!     // The followers learn the commit index with the next heartbeat.
//!     inbox.push((0, Input::TimerFired(Timer::Heartbeat)));
//!     if !proposed {
//!         inbox.push((0, Input::Propose(Payload::from("x=1"))));
//!         proposed = true;
//!     }
//! }
//! applied.sort();
//! assert_eq!(applied, [0, 1, 2].map(|node| (node, b"x=1".to_vec())));
//! ```
//!
//! # The contract of a step
//!
//! A node changes only in [`RaftNode::step`]. A step takes the time and one [`Input`], cannot fail, and
//! appends [`Output`]s to a list. The host carries them out in order. Equal nodes with equal inputs have
//! equal outputs.
//!
//! * **Messages** may be lost, delayed, duplicated and reordered.
//! * **Writes.** A step requests at most one write, as its last output. The host applies writes in order,
//!   each of them atomically, and reports [`Input::Persisted`] when one is durable. It may report them in any
//!   order. A node sends a message that promises durable state only after that report, and drops it if its
//!   term is over by then. Responses to heartbeats and reads wait only for the term and the vote. [`wal`]
//!   implements the writes for disks that store bytes.
//! * **Timers.** The node gives a range, and the host draws a delay from it. The node asks for a new delay
//!   when it starts and when its role or term changes. Hearing from the leader or granting a vote restarts
//!   the timer with the same delay; [`WITHOUT_QUORUM`] describes the exception.
//! * **Time** is an argument. It affects only leases, quorum checks, the protection of a live leader, the
//!   timeout of a leadership transfer, repeated reads, and how long a leader keeps entries for a silent
//!   follower. Only leases need an accurate clock to be safe.
//! * **The state machine** belongs to the host. The host applies each [`Output::Apply`] in order, and
//!   replaces the state machine on [`Output::Install`]. It takes a snapshot when it likes and passes it in as
//!   [`Input::Snapshot`]. When the snapshot is durable, the node drops the log entries that it covers,
//!   except those for [`Options::snapshot_keep`] and [`Options::catch_up_keep`].
//! * **Configurations** are log entries, and in force as soon as they are appended. [`Event::Membership`]
//!   reports each one that comes into force, also when a later one is removed from the log.
//! * **Crashes.** The host drops the node, and starts a new one from the durable state with
//!   [`RaftNode::start`]. The new node must not receive reports of writes from before the crash:
//!   [`PersistId`]s start again at 1. [`ReadId`]s must not be reused.
//!
//! # The most important types
//!
//! | Type | Purpose |
//! |---|---|
//! | [`RaftNode`], [`Config`], [`Options`] | the node and its settings |
//! | [`Input`], [`Output`] | everything that goes into a step and comes out of it |
//! | [`Message`] | what nodes send to each other |
//! | [`Durable`], [`Write`] | the state that must survive a crash, and its changes |
//! | [`Configuration`], [`ChangeRequest`] | the voters and learners, and how to change them |
//! | [`NodeView`] | the node's current state, for tests and tools |
//!
//! # Injected bugs
//!
//! With the feature `mutations`, [`Options::mutation`] makes a node misbehave like a known bug of some
//! Raft implementation. Use this to check that your tests find such bugs. Without the feature, none of this
//! code is in the build.
//!
//! # Source files
//!
//! | path in `src/` | contents |
//! |---|---|
//! | `node/` | the rules, one file for each topic |
//! | `step.rs`, `message/` | the inputs and outputs of a step; the messages between nodes |
//! | `role.rs`, `progress.rs` | the state of each role; what a leader knows about another member's log |
//! | `log.rs`, `entry.rs`, `payload.rs`, `types.rs` | the log in memory, its entries and commands; Raft's numbers |
//! | `durability.rs`, `storage.rs`, `wal/` | messages that wait for writes; the durable state; its bytes on a disk |
//! | `membership/` | configurations and their quorums |
//! | `catalogue/`, `mutations/` | the names of the injected bugs; their wrong rules |
//!
//! A new option needs its field in `config.rs` and its rule here, then `raft/` and `steps/checker/raft.rs` of
//! `seaworthy-scenario`, and `build/` of the runner. `mutations/mod.rs` says how to add an injected bug.

#[macro_use]
mod mutations;

mod catalogue;
mod config;
mod durability;
mod entry;
mod log;
mod membership;
mod message;
mod node;
mod payload;
mod progress;
mod role;
mod step;
mod storage;
mod types;
pub mod wal;

pub use catalogue::{Mutation, UnknownMutation};
pub use config::{Config, Options};
pub use entry::{Entries, Entry, EntryKind};
pub use membership::{
    BadChange, BadConfiguration, Change, ChangeRequest, Configuration, MEMBERS_MAX, Transition,
};
pub use message::{
    AppendResult, Conflict, Message, MessageKind, NO_ROUND, STUCK, SUCCESSION, WITHOUT_QUORUM,
};
pub use node::{NodeView, PeerProgress, RaftNode};
pub use payload::Payload;
pub use step::{Event, Input, Output, Outputs, ReadMode, ReadRefusal, Refusal, TimeoutRange, Timer};
pub use storage::{Durable, HardState, LogWrite, Snapshot, SnapshotMeta, Write};
pub use types::{LocalTime, LogIndex, NodeId, PersistId, ReadId, RoleKind, Term};

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
