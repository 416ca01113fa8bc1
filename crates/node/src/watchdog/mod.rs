//! Ends a Rust node that does not return from an event, and says how to replay that.
//!
//! A loop that calls the host runs into a limit of calls. That is an ordinary death of the node, at the same
//! point on every machine. Nothing can stop a thread in any other loop, or after an abort. So a second
//! thread watches those that run nodes, reports the [`Runaway`], and ends the process. It never changes a run
//! that ends. The built-in node does not come here.
//!
//! | file | job |
//! |---|---|
//! | `call.rs` | marks the time that a thread spends in a node, and counts its host calls |
//! | `post.rs` | what a thread shows to the watchdog; the [`Context`] of its runs |
//! | `patrol.rs`, `probe.rs` | the watchdog's thread and its limits; what the system says about a thread |
//! | `runaway.rs` | the report |

mod call;
mod patrol;
mod post;
mod probe;
mod runaway;

pub(crate) use call::{Call, Occasion, count_clock_reading};
pub use call::{Errand, Inside, check_host_calls, count_host_call};
pub use patrol::set_time_limit;
pub use post::{Context, Scope};
pub use probe::Thread;
pub use runaway::{Runaway, print_error, print_result, report_with};
