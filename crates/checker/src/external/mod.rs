//! Runs of other Raft implementations: a file of events that any implementation can write. The same oracles
//! and views work for it as for a run of the simulator.
//!
//! Owns the conclusions that events allow, and the verdict. Properties that a file has too few events for are
//! reported as not checked. Must not depend on the simulation: no node runs here. The file format is in
//! docs/formats.md, and [`import`] converts logs into it.

mod ahead;
#[cfg(test)]
mod tests;
mod undeclared;
mod verdict;

pub use seaworthy_import::events::{
    Checked, Covered, EVENTS_MAX, Event, EventError, EventKind, EventReader, Events, FORMAT, FoundOnDisk,
    Header, How, LINE_MAX, Leaders, Leadership, NAME_MAX, NUMBER_MAX, Unit, VERSION, What, inert_name,
};
pub use seaworthy_import::test_logs as import;
pub use undeclared::Undeclared;
pub use verdict::{Cause, Judged, judge, judge_while_reading};
