//! The parts of the runner on which other crates of the workspace build. They may change in any version.

pub use crate::advance::SLEEP_MIN;
pub use crate::branch::{BranchPoint, BranchState, pair_hash};
pub use crate::build::keys::{Numbering, numbers as key_numbers};
pub use crate::driver::{Driver, Halt, Memory, all_nodes, hash_of, state_of};
pub use crate::ending::finish;
pub use crate::executor::{BegunStep, Executor};
pub use crate::fault_model::NEEDS_LEASES;
pub use crate::kind::{
    Choices, ClusterKind, Files, ForeignProgram, Inside, InvalidTiming, Kinds, NodeKind, Recovered,
    RunningNode, implementation_of, own_timing, running,
};
pub use crate::liveness::{Core, Liveness};
pub use crate::open_calls::OpenCalls;
