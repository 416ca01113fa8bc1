//! Property tests with proptest: the search of `seaworthy fuzz` as a strategy, and the check that runs it.
//!
//! ```no_run
//! use seaworthy::prelude::*;
//!
//! proptest! {
//!     #![proptest_config(cases(256))]
//!
//!     #[test]
//!     fn raft_survives_random_faults(scenario in search()) {
//!         check(&scenario)?;
//!     }
//! }
//! ```
//!
//! The simulator shrinks a failure itself, because proptest does not know how events depend on each other.
//!
//! | to test | draw | end with |
//! |---|---|---|
//! | the built-in node with your options | [`search()`] | [`check()`] |
//! | your state machine, Raft or invariants | [`Builder::search`](crate::testing::Builder::search) | [`check()`] |
//! | a [`Cluster`](crate::testing::Cluster) that you drive | [`seeds()`], then your own strategies | your assertions |
//! | a protocol of yours on [`sim_core`] | [`fault_plan`] | [`play`] and your assertions |

mod blocks;
mod calls;
mod check;
mod faults;
mod search;
mod seeds;
mod speed;

pub use crate::testing::FOLDER;
pub use blocks::cases;
pub use check::{check, check_in};
pub use faults::{Disturbance, HORIZON, LASTING_MIN, disturbance, fault_plan, play};
pub use search::{Search, search};
#[doc(inline)]
pub use seaworthy_fuzz::FaultKind;
pub use seeds::seeds;
