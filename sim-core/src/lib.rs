#![cfg_attr(any(doc, doctest), doc = include_str!("../README.md"))]
//!
//! # Where to start
//!
//! - [`Process`] is the trait that a protocol implements. It acts through [`Effects`].
//! - [`Simulation`] runs the processes. [`Settings`] describes the network and the disks.
//! - [`Fault`] is one fault, and [`Simulation::inject`] injects it. [`FaultPlan`] draws the faults of a whole
//!   run.
//! - [`Observer`] sees every [`Record`] of a run as it happens. Use one to check invariants or to write a
//!   trace (module `trace`, feature `serde`).
//! - The other types are in the modules [`network`], [`tcp`], [`disk`], [`clock`], [`record`] and
//!   [`inspect`].
//!
//! # Randomness
//!
//! A random decision does not depend on how many were made before it. It is a function of the seed and of
//! what is decided: the latency of the third `Vote` message from process 1 to process 2 in epoch 7, for
//! example. So if you remove a fault or a message from a run, all other messages keep their latency and loss.
//! This makes it possible to shrink a failing run step by step.
//!
//! # Source files
//!
//! | path in `src/` | contents |
//! |---|---|
//! | `simulation/`, `queue.rs` | the event loop, the world that it changes, and the injection of faults |
//! | `network/`, `tcp.rs`, `clock.rs` | the models of links, connections and clocks |
//! | `latency.rs`, `bandwidth.rs` | the speed of links and disks |
//! | `disk/` | the model of a disk; its `tree/` has files and directories |
//! | `fault/`, `plan/` | faults as data, with the steps to add one; random plans of them |
//! | `chance.rs`, `stream.rs` | random draws by key, and in sequence |
//! | `bits.rs`, `ratio.rs`, `ordinals.rs` | numbers from random bits; probabilities; the numbers in the keys of draws |
//! | `record/`, `digest.rs`, `trace/` | what happened, its hash, and its file; a new kind of record starts in `record/` |
//! | `panics/` | how a process dies |
//! | `program/`, `run_state.rs` | the interface to whole programs; a value that all processes of a run share |
//! | `id.rs`, `time.rs`, `stats.rs` | IDs, virtual time, and the counters of a run |
//! | `text.rs`, `order.rs`, `small_map*.rs` | values as text; sorting; small maps and sets |

mod bandwidth;
mod bits;
mod chance;
pub mod clock;
mod digest;
pub mod disk;
mod fault;
mod id;
mod latency;
pub mod network;
#[doc(hidden)]
pub mod order;
mod ordinals;
mod panics;
mod plan;
#[cfg(feature = "serde")]
#[doc(hidden)]
pub mod program;
mod queue;
mod ratio;
pub mod record;
mod run_state;
mod simulation;
#[doc(hidden)]
pub mod small_map;
#[cfg(feature = "serde")]
mod small_map_serde;
mod stats;
mod stream;
pub mod tcp;
#[cfg(feature = "serde")]
#[doc(hidden)]
pub mod text;
mod time;
#[cfg(feature = "serde")]
pub mod trace;

pub use bandwidth::Bandwidth;
pub use digest::{Digest, Encode};
#[doc(inline)]
pub use disk::{DiskQuality, DiskView};
pub use fault::{Fault, InFlight, OperationFault};
pub use id::{FileId, MessageId, ProcessId, TimerId, WriteId, with_names};
pub use latency::{Latency, LinkQuality};
pub use plan::{FaultMix, FaultPlan, PlannedFault};
pub use ratio::Ratio;
pub use record::observer::Reply;
#[doc(inline)]
pub use record::{Observer, Record, Stamp};
pub use simulation::{Effects, FaultError, Label, Process, Settings, Simulation, Step, inspect};
pub use stream::RandomStream;
pub use time::{Span, VirtualTime};

// These are documented in their modules.
#[doc(hidden)]
pub use {
    clock::{ClockChange, LocalTime},
    disk::{CrashKeeps, CrashMode, CrashPoint, DiskError, FsyncMode, Unsynced},
    inspect::{DiskStatus, Due, EventKind, LinkStatus, PendingEvent, Stats, TimerControl, Traffic},
    network::{Fate, MessagePin},
    record::{DeathKind, DropReason, Interest, PanicReport, RecordKind},
};

// These are rarely needed.
#[doc(hidden)]
pub use {
    digest::{Checkpoint, Checkpoints},
    panics::{catch_first, catch_panic, mute_panics, take_last_panic},
    ratio::RatioError,
    time::SpanError,
};
