//! The parts that only the command line needs. A user's tests do not compile them.

pub mod comparison;
mod draw;
mod nearby;
mod replayed;
mod sweep;
mod threads;

pub use draw::scenario_of;
pub use nearby::search_nearby_in_parallel;
pub use replayed::ReplayedFailure;
pub use sweep::{RunsWithoutVerdict, SHOWN_MAX, Sweep};
pub use threads::{FirstRuns, SavedSummary, Threaded};
