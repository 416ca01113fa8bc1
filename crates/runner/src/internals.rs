//! The parts of the runner on which other crates of the workspace build. They may change in any version.

pub use crate::branch::{BranchPoint, BranchState, pair_hash, start_recording};
pub use crate::build::{Choices, ForeignProgram, Inside, InvalidTiming, implementation_of, own_timing};
pub use crate::driver::advance::SLEEP_MIN;
pub use crate::driver::cluster_kind::{ClusterKind, Confinement};
pub use crate::driver::fault_model::NEEDS_LEASES;
pub use crate::driver::liveness::{Core, Liveness};
pub use crate::driver::open_calls::OpenCalls;
pub use crate::driver::{Driver, Halt, Kinds, Memory, hash_of};
pub use crate::ending::{finish, require_verdict};
pub use crate::executor::schedule::is_flow;
pub use crate::executor::{BegunStep, Executor};
pub use crate::kind::{Files, NodeKind, Recovered, RunningNode, running};
pub use crate::observers::{all_nodes, state_of};
pub use crate::run::allow_repetition;
pub use crate::setup::keys::{Numbering, numbers as key_numbers};
