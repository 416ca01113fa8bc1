//! The scorecard: how well a Raft serves its clients in a fixed set of situations, and at what cost.
//!
//! A [`Situation`] is a scenario with clients. A [`Trial`] fits it to a node and a [`Variant`] of the
//! options, and measures runs from their records. A [`Scorecard`] holds the results. Must not depend on
//! threads, files or the command line.

mod card;
mod chart;
mod figures;
mod meter;
mod situation;
mod table;
mod trial;
mod variant;

pub use card::{Contender, Score, Scorecard};
pub use chart::chart;
pub use figures::Figures;
pub use meter::Sample;
pub use situation::{Heading, Situation};
pub use table::table;
pub use trial::Trial;
pub use variant::Variant;
