//! A deterministic simulator for Raft clusters.
//!
//! Seaworthy runs a whole cluster and its clients in one thread, on a virtual clock. It injects network,
//! disk, clock and process faults from a seed, and checks every safety property of Raft after every event.
//! The same scenario and seed always give the same run.
//!
//! ```
//! use seaworthy::prelude::*;
//!
//! Cluster::builder().nodes(5).run_seeds(0..20, |cluster| {
//!     let old = cluster.wait_for_leader();
//!     cluster.isolate(old);
//!     assert_ne!(cluster.wait_for_leader(), old);
//! });
//! ```
//!
//! | to | use |
//! |---|---|
//! | drive a cluster from a test, with your state machine, Raft or invariants | [`prelude`], [`testing`] |
//! | run your own server, unchanged, in a test | `testing::Server` and `client`, with the feature `servers` |
//! | search for failures with proptest | [`strategy`] |
//! | run a scenario, and observe its records | [`Scenario`], [`Run`], [`Outcome`], [`record`] |
//! | connect your own Raft implementation | [`node`], then `main` for the command line |
//! | simulate another protocol | the crate [`sim-core`](sim_core), and [`oracles`] for Raft's properties |
//!
//! This is the whole API. The crates that it comes from are internal, and change in any version. The program
//! `seaworthy` has commands for campaigns, shrinking, capsules and histories.

#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod cli;
pub mod prelude;
#[cfg(feature = "strategy")]
pub mod strategy;
pub mod testing;

#[cfg(feature = "cli")]
#[doc(inline)]
pub use cli::main;
pub use seaworthy_failure::SIM_VERSION;
pub use seaworthy_outcome::{Outcome, RunStats, RunWarning, RunWarningKind, Verdict, WarningKind};
pub use seaworthy_runner::{Limits, Run, Unavailable};
pub use seaworthy_scenario::Scenario;
pub use sim_core;

/// Tells Seaworthy how to use a server, through the server's own client library.
///
/// Start with [`Client`](client::Client). The crate [`seaworthy_client`] has an example, and the rules for
/// errors.
#[cfg(feature = "servers")]
pub mod client {
    pub use seaworthy_client::{
        Blocking, Client, Found, NoEffect, Node, Result, Transaction, Watcher, block_on, expect, founders,
        output, revision, setting, time_left, users, write_id,
    };
}

/// Connects any Raft implementation to the simulator.
///
/// Implement [`Node`](node::Node). `seaworthy init --adapter rust` writes an example.
pub mod node {
    pub use seaworthy_node::{
        Action, Actions, BUILTIN, BadChange, BadConfiguration, Change, ChangeRequest, Configuration,
        Convention, Deadlines, Declaration, Difference, Durable, Entries, Entry, EntryKind, Event,
        FaultTolerance, Feature, FileStore, HardState, Host, Implementation, LocalTime, LogIndex, LogWrite,
        MessageFacts, Node, NodeId, Options, Payload, PersistId, ReadId, ReadMode, Refusal, Report, Role,
        Setting, Snapshot, SnapshotMeta, Start, Tampering, Term, Ticks, TimeoutRange, Timer, Transition,
        Write, ensure, find, register,
    };
}

/// Checks Raft's safety properties on processes that you write with [`sim_core`].
pub mod oracles {
    pub use seaworthy_checker::oracles::Judge;
}

/// What happens in a run, as an observer receives it.
pub mod record {
    pub use seaworthy_record::record::{
        Action, Call, ClientNote, Directive, Effect, Hash64, Members, MessageFacts, Note, Outcome, ReadKind,
        Record, Refusal, Reply, Return, Role, SnapshotFacts,
    };
}

/// A scenario, and the types of its fields. Write its steps as JSON.
pub mod scenario {
    pub use seaworthy_kv::{Mix, ReadMix, ServerWork, Workload};
    pub use seaworthy_record::text::diagnostics::FileError;
    pub use seaworthy_scenario::{
        ClockOptions, Connectivity, Core, DiskOptions, Drift, Drill, End, Expect, InitialEntry,
        InitialMembers, InitialSnapshot, InitialState, InvalidScenario, Journal, Keep, LinkRule, Live, Name,
        NetworkOptions, NodeKey, Past, Periodic, Pin, ProgramOptions, Quorum, RaftChange, RaftOptions,
        Scenario, Seed, Step, StorageOptions, Target, Verb,
    };
}

/// What a failed run has violated.
pub mod violation {
    pub use seaworthy_record::violation::{Property, RuleId, Signature, Violation};
}

/// The example scenarios, as `build.rs` has listed them.
static EXAMPLES: seaworthy_failure::stored::Examples<'_> = include!(concat!(env!("OUT_DIR"), "/examples.rs"));
