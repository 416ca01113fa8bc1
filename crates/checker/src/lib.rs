//! Checks what a Raft cluster did: the safety properties of its nodes, and whether its clients saw a
//! linearizable store.
//!
//! The crate runs no cluster. It reads what happened: a history of client calls from any system, and events
//! from any Raft implementation. Seaworthy's simulator uses the same checks while a run happens.
//!
//! # Where to start
//!
//! | To check | use |
//! |---|---|
//! | a history of client calls | [`linear::check`] |
//! | the events of any Raft | [`external::judge`] |
//! | records while a run happens | [`oracles::Judge`], an observer of records |
//!
//! [`Property`](seaworthy_record::violation::Property) lists the properties with their sources.
//! [`cluster_state::ClusterState`] is the state of a cluster after the records so far. [`oracles`] says how
//! to add a check.
//!
//! This crate holds the checks, which run for every event, so optimise it in every profile. The types that
//! they read are in `seaworthy-record`, which needs no optimisation.

pub mod cluster_state;
pub mod external;
pub mod linear;
pub mod oracles;
