//! The interface between the simulator and a node that runs as a whole program, with its own threads, locks
//! and sleeps.
//!
//! An engine implements [`Module`] and [`Instance`]. It runs the program and knows nothing of its protocol.
//! The runner exchanges frames with the program, and knows nothing of the engine.

mod engine;
mod files;
mod site;
mod stalls;
#[doc(hidden)]
pub mod tracing;

pub use engine::{Death, Input, Instance, Module, Output};
pub use files::{FileAction, FileOperation, Lookup, Safeguard, Unsynced, UnsyncedOperation, WantedFile};
pub use site::{Frame, Site, Thread};
pub use stalls::{PlannedStall, RandomLines, RandomStalls, Stall, StallKind, Stalls};
