//! Earlier strategies and checks, kept for the tests that use them.
//! No other code of this package may use them.

mod machine;
mod scenarios;

pub use machine::{StateMachine, check_machine};
pub use scenarios::{
    Proposal, drawn, proposals, proposals_of, raft_options, scenario, scenario_of, shrinking_scenario,
    workload,
};
